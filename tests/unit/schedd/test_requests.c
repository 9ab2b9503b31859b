/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/world/requests.h"

#include "libjaco/wire/wire.h"
#include "tests/lib/test.h"

static void put(struct jaco_view *view, const char *key, const struct jaco_desc *desc,
		const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, msg, &err), &err);
	JT_OK(jaco_view_put(view, key, 1, raw.data, raw.n, &err), &err);
}

/* From @since on, two requests have failed, the replica has hung, and its port has been closed. */
static void report(struct jaco_view *view, const char *key, uint64_t since)
{
	struct wire_request_counts counts = {
		.failed = 2, .first_failed = since, .last_failed = since + 2000};
	struct wire_replica_requests row = {.deployment = "shop",
					    .service = "web",
					    .replica = "shop-web-0",
					    .generation = 1,
					    .port = 80,
					    .counts = &counts,
					    .unreachable = since,
					    .hung = since};

	put(view, key, &wire_obs_requests_desc, &(struct wire_obs_requests){.replicas = {&row, 1}});
}

JT_CASE(times_of_a_node_with_a_wrong_clock_are_corrected)
{
	static const char *const prefixes[] = {"/obs/node/", NULL};
	struct world_node nodes[] = {{.name = "n1", .is_reachable = true},
				     {.name = "n2", .is_reachable = true}};
	struct world_observed seen = {.id = "shop-web-0", .host = "n1", .generation = 1};
	struct world world = {.nodes = nodes, .n_nodes = 2, .observed = &seen, .n_observed = 1};
	struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_client client = {.is_up = false};
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_loop loop;
	struct jaco_view view;

	JT_OK(jaco_loop_open(&loop, &err), &err);
	jaco_view_open(&view, &loop, &client, prefixes, 20, "", NULL, NULL);
	report(&view, "/obs/node/n1/requests", 100000);
	report(&view, "/obs/node/n2/requests", 71000);
	put(&view, "/obs/node/n2/liveness", &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = JACO_LIVENESS_ALIVE, .skew_ms = -30000});
	requests_fill(&world, &view, &arena);
	JT_EQ(seen.requests.failed, 4);
	JT_EQ(seen.requests.span_ms, 2000);
	JT_EQ(seen.requests.first_failed_ms, 100000);
	JT_EQ(seen.requests.last_failed_ms, 103000);
	JT_EQ(seen.requests.hung_ms, 101000);
	JT_EQ(seen.requests.closed_ms, 101000);
	jaco_view_close(&view);
	jaco_loop_close(&loop);
	jaco_arena_fini(&arena);
}

JT_MAIN(JT_RUN(times_of_a_node_with_a_wrong_clock_are_corrected))
