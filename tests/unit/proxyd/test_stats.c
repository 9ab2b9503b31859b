/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/pass/stats.h"

#include <string.h>

#include "libjaco/base/str.h"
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

struct listing {
	const char *wanted;
	struct ranking_counts counts; /* of that path */
	size_t n;
};

static void count_path(void *ctx, const struct stats_path *path)
{
	struct listing *listing = ctx;

	listing->n++;
	if (jaco_str_eq(path->name, listing->wanted))
		listing->counts = path->counts;
}

static struct listing list(struct stats *stats, const char *deployment, const char *wanted,
			   int64_t now_ms)
{
	struct listing listing = {.wanted = wanted};

	stats_list_paths(stats, deployment, NULL, now_ms, count_path, &listing);
	return listing;
}

/* As observe_path() does. */
static void request(struct route_stats *route, const char *line, uint64_t us, bool is_failure,
		    int64_t now_ms)
{
	uint64_t weight = stats_weigh(route, 0, is_failure || us >= RANKING_SLOW_US, now_ms);
	struct paths_pattern pattern;

	paths_read(line, strlen(line), false, &pattern);
	if (weight)
		stats_note_path(
			route, "shop/web", &pattern,
			&(struct ranking_counts){weight, is_failure * weight, us * weight, us},
			now_ms);
}

JT_CASE(slow_and_failing_paths_outlast_a_flood_of_other_paths)
{
	struct stats *stats = stats_new(1);
	struct route_stats *route = stats_route(stats, "shop.example.com", "", 1);

	stats_set_service(stats, route, "shop/web");
	request(route, "GET /report?key=secret HTTP/1.1", 3000000, false, 1);
	request(route, "GET /report?key=other HTTP/1.1", 1000000, false, 1);
	request(route, "POST /orders/17 HTTP/1.1", 500, true, 1);
	for (int i = 0; i < 10000; i++) {
		char line[32];

		(void)jaco_str_format(line, sizeof(line), "GET /%c%c%c HTTP/1.1", 'a' + i % 26,
				      'a' + i / 26 % 26, 'a' + i / 676);
		request(route, line, 2000, false, i * 20);
	}
	JT_EQ(list(stats, "shop", "", 200000).n, RANKING_PATHS);
	JT_EQ(list(stats, "shop", "GET /report", 200000).counts.total_us, 4000000);
	JT_EQ(list(stats, "shop", "GET /report", 200000).counts.longest_us, 3000000);
	JT_EQ(list(stats, "shop", "POST /orders/*", 2 * RANKING_HALF_MS - 1).counts.failures, 1);
	JT_EQ(list(stats, "shop", "", 2 * RANKING_HALF_MS).n, 0);
	stats_free(stats);
}

JT_CASE(busy_paths_are_estimated_and_rare_failures_are_exact)
{
	struct stats *stats = stats_new(1);
	struct route_stats *route = stats_route(stats, "shop.example.com", "", 1);

	stats_set_service(stats, route, "shop/web");
	for (int i = 0; i < 200000; i++)
		request(route, i % 2 ? "GET /a " : "GET /b ", 900, i % 10000 == 1, i / 20);
	assert_in_range(list(stats, "shop", "GET /a", 10000).counts.requests, 90000, 110000);
	assert_in_range(list(stats, "shop", "GET /b", 10000).counts.requests, 90000, 110000);
	JT_EQ(list(stats, "shop", "GET /a", 10000).counts.failures, 20);
	stats_free(stats);
}

JT_CASE(paths_are_listed_only_for_the_deployment_that_served_them)
{
	struct stats *stats = stats_new(1);
	struct route_stats *route = stats_route(stats, "shop.example.com", "", 1);

	stats_set_service(stats, route, "shop/web");
	request(route, "GET /a ", 1, false, 1);
	JT_EQ(list(stats, "shop", "", 1).n, 1);
	JT_EQ(list(stats, "sho", "", 1).n, 0);
	stats_set_service(stats, route, "new/web");
	request(route, "GET /late ", 1, false, 1); /* it began before the change */
	JT_EQ(list(stats, "new", "", 1).n, 0);
	stats_free(stats);
}

JT_MAIN(JT_RUN(slow_and_failing_paths_outlast_a_flood_of_other_paths),
	JT_RUN(busy_paths_are_estimated_and_rare_failures_are_exact),
	JT_RUN(paths_are_listed_only_for_the_deployment_that_served_them),
	JT_RUN(requests_of_all_workers_are_taken_once_with_their_percentiles),
	JT_RUN(a_new_owner_of_a_route_gets_none_of_the_earlier_requests))
