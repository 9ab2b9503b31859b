/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/pass/stats.h"

#include "tests/lib/test.h"

static void keep(void *ctx, const struct stats_load *load)
{
	*(struct stats_load *)ctx = *load;
}

static struct stats_load take(struct stats *stats)
{
	struct stats_load load = {.requests = 0};

	stats_take(stats, keep, &load);
	return load;
}

JT_CASE(requests_of_all_workers_are_taken_once_with_their_percentiles)
{
	struct stats *stats = stats_new(2);
	struct route_stats *route = stats_route(stats, "shop.example.com", "", 1);
	struct stats_load load;

	stats_set_service(stats, route, "shop/web");
	for (unsigned i = 0; i < 100; i++)
		stats_request(route, i % 2, i < 3 ? 503 : 200, i < 90 ? 20000000 : 700000000, 0, 0);
	load = take(stats);
	JT_STR(load.service, "shop/web");
	JT_EQ(load.requests, 100);
	JT_EQ(load.errors, 3);
	assert_in_range(load.median_us, 10000, 25000);
	assert_in_range(load.slow_us, 500000, 1000000);
	JT_EQ(take(stats).requests, 0);
	stats_request(route, 0, 101, UINT64_C(3600000000000), 0, 0);
	JT_EQ(take(stats).slow_us, 300000000);
	stats_request(route, 0, 200, UINT64_C(30000000000), 0, 0);
	assert_in_range(take(stats).slow_us, 25000000, 35000000);
	stats_free(stats);
}

JT_CASE(a_new_owner_of_a_route_gets_none_of_the_earlier_requests)
{
	struct stats *stats = stats_new(1);
	struct route_stats *route = stats_route(stats, "shop.example.com", "", 1);

	stats_set_service(stats, route, "old/web");
	stats_request(route, 0, 200, 1, 0, 0);
	stats_set_service(stats, route, "new/web");
	stats_request(route, 0, 200, 1, 0, 0);
	stats_set_service(stats, route, "new/web");
	JT_EQ(take(stats).requests, 1);
	stats_free(stats);
}

JT_MAIN(JT_RUN(requests_of_all_workers_are_taken_once_with_their_percentiles),
	JT_RUN(a_new_owner_of_a_route_gets_none_of_the_earlier_requests))
