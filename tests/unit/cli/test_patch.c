/* SPDX-License-Identifier: Apache-2.0
 *
 * The dashboard sends what changed, whatever the size of the cluster. */
#include "cli/dashboard/patch.h"

#include "cli/dashboard/state.h"
#include "libjaco/wire/print.h"
#include "tests/unit/cli/world.h"

static void gives(const char *before_text, const char *after_text, const char *expected_text)
{
	json_t *before = json_loads(before_text, 0, NULL), *after = json_loads(after_text, 0, NULL);
	json_t *expected = json_loads(expected_text, 0, NULL), *patch = patch_make(before, after);

	JT_EQ(expected ? json_equal(patch, expected) : !patch, true);
	json_decref(before);
	json_decref(after);
	json_decref(expected);
	json_decref(patch);
}

JT_CASE(a_patch_has_only_the_differences)
{
	gives("{\"a\":[1]}", "{\"a\":[1]}", "");
	gives("", "[1]", "{\"value\":[1]}");
	gives("{\"a\":1,\"b\":2}", "{\"a\":1,\"c\":3}",
	      "{\"keys\":{\"c\":{\"value\":3}},\"gone\":[\"b\"]}");
	gives("[1,2,3,4,5]", "[9,1,2,4,5]", "{\"items\":[{\"value\":9},[0,2],[3,2]]}");
	gives("[1,1]", "[1,1,1]", "{\"items\":[[0,2],{\"value\":1}]}");
	gives("[1]", "[]", "{\"items\":[]}");
}

static void report(struct world *world, const char *deployment, bool is_up)
{
	const char *id = jaco_arena_printf(&world->arena, "%s-web-0", deployment);
	struct wire_obs_gen gen = {.generation = 1,
				   .state = is_up ? JACO_REPLICA_RUNNING : JACO_REPLICA_STARTING,
				   .healthy = is_up};
	struct wire_obs_replica seen = {.id = id,
					.deployment = deployment,
					.service = "web",
					.host = "n1",
					.generations = {&gen, 1}};

	put(world, jaco_arena_printf(&world->arena, "/obs/replica/%s@n1", id),
	    &wire_obs_replica_desc, &seen);
}

static void deploy(struct world *world, const char *name)
{
	struct wire_service web = {.name = "web", .spec_hash = "a", .replicas = 1};
	struct wire_deployment deployment = {.name = name, .revision = 1, .services = {&web, 1}};
	struct wire_replica_gen gen = {
		.generation = 1, .host = "n1", .revision = 1, .spec_hash = "a"};
	struct wire_replica replica = {.id = jaco_arena_printf(&world->arena, "%s-web-0", name),
				       .deployment = name,
				       .service = "web",
				       .generations = {&gen, 1}};

	put(world, jaco_arena_printf(&world->arena, "/deployment/%s", name), &wire_deployment_desc,
	    &deployment);
	put(world, jaco_arena_printf(&world->arena, "/replica/%s/web/0", name), &wire_replica_desc,
	    &replica);
	report(world, name, true);
}

/* @calm may be NULL. */
static json_t *make(const struct world *world, struct calm *calm)
{
	struct calm none = {.rows.n = 0};
	json_t *state = state_make(&world->view, &(struct wire_cluster_info){.has = 0},
				   &(struct wire_caller){.identity = "ann"}, calm ? calm : &none);

	calm_fini(&none);
	return state;
}

static void equals_a_new_state(struct world *world, struct calm *calm)
{
	json_t *kept, *fresh = make(world, NULL);

	calm_forget(calm, &world->view.changes);
	jaco_changes_fini(&world->view.changes);
	kept = make(world, calm);
	JT_TRUE(json_equal(kept, fresh));
	json_decref(kept);
	json_decref(fresh);
}

JT_CASE(calm_deployments_are_kept_until_a_change_concerns_them)
{
	struct calm calm = {.rows.n = 0};
	struct world world;
	json_t *rows;

	begin(&world);
	world.view.sift = jaco_conditions_sift;
	deploy(&world, "blog");
	deploy(&world, "wiki");
	equals_a_new_state(&world, &calm);
	rows = json_incref(calm_find_replicas(&calm, "blog"));
	report(&world, "wiki", false);
	put(&world, "/obs/node/n1/dns", &wire_obs_dns_desc,
	    &(struct wire_obs_dns){.generation = 9});
	equals_a_new_state(&world, &calm);
	JT_TRUE(rows && rows == calm_find_replicas(&calm, "blog"));
	assert_null(calm_find_replicas(&calm, "wiki"));
	put(&world, "/obs/node/n1/liveness", &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = JACO_LIVENESS_UNREACHABLE});
	equals_a_new_state(&world, &calm);
	assert_null(calm_find_replicas(&calm, "blog"));
	json_decref(rows);
	calm_fini(&calm);
	end(&world);
}

static size_t bytes_of_a_restart(size_t n_deployments)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	json_t *before, *after, *patch;
	struct world world;

	begin(&world);
	for (size_t i = 0; i < n_deployments; i++)
		deploy(&world, jaco_arena_printf(&world.arena, "app%04zu", i));
	before = make(&world, NULL);
	report(&world, "app0005", false);
	after = make(&world, NULL);
	patch = patch_make(before, after);
	assert_non_null(patch);
	jaco_json_print_compact(&text, patch);
	json_decref(before);
	json_decref(after);
	json_decref(patch);
	end(&world);
	return text.n;
}

JT_CASE(a_restart_among_1000_deployments_sends_at_most_twice_the_bytes_as_among_10)
{
	assert_in_range(bytes_of_a_restart(1000), 1, 2 * bytes_of_a_restart(10));
}

JT_MAIN(JT_RUN(a_patch_has_only_the_differences),
	JT_RUN(calm_deployments_are_kept_until_a_change_concerns_them),
	JT_RUN(a_restart_among_1000_deployments_sends_at_most_twice_the_bytes_as_among_10))
