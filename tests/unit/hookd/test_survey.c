/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/survey.h"

#include "libjaco/base/time.h"
#include "tests/unit/cli/world.h"

static const struct jaco_time start = {JACO_S}, much_later = {3600 * JACO_S};

/* A stopped deployment has one condition. */
static void deploy(struct world *world, const char *name, bool is_stopped)
{
	put(world, jaco_arena_printf(&world->arena, "/deployment/%s", name), &wire_deployment_desc,
	    &(struct wire_deployment){.name = name, .revision = 1, .stopped = is_stopped});
}

static size_t count(struct world *world, struct survey *survey, struct jaco_time now)
{
	return survey_list(survey, &world->view, NULL, now, &world->arena).n;
}

static void open_cluster(struct world *world, struct survey *survey)
{
	begin(world);
	world->view.sift = jaco_conditions_sift;
	*survey = (struct survey){.cost_ns = 0};
	deploy(world, "shop", false);
	deploy(world, "blog", true);
	JT_EQ(count(world, survey, start), 1);
}

JT_CASE(changed_deployments_and_those_with_conditions_are_examined)
{
	struct survey survey;
	struct world world;

	open_cluster(&world, &survey);
	JT_EQ(count(&world, &survey, start), 1);
	deploy(&world, "shop", true);
	deploy(&world, "wiki", true);
	JT_EQ(count(&world, &survey, start), 3);
	JT_EQ(count(&world, &survey, start), 3);
	deploy(&world, "blog", false);
	JT_EQ(count(&world, &survey, start), 2);
	survey_fini(&survey);
	end(&world);
}

/* As if the time had given shop a condition. */
static void stop_unnoticed(struct world *world, struct survey *survey)
{
	deploy(world, "shop", true);
	jaco_changes_fini(&world->view.changes);
	JT_EQ(count(world, survey, start), 1);
}

JT_CASE(other_deployments_are_examined_when_the_complete_list_is_due)
{
	struct survey survey;
	struct world world;

	open_cluster(&world, &survey);
	stop_unnoticed(&world, &survey);
	JT_EQ(count(&world, &survey, much_later), 2);
	survey_fini(&survey);
	end(&world);
}

JT_CASE(change_of_a_node_makes_the_list_complete)
{
	struct survey survey;
	struct world world;

	open_cluster(&world, &survey);
	stop_unnoticed(&world, &survey);
	put(&world, "/obs/node/n1/volumes", &wire_obs_volumes_desc,
	    &(struct wire_obs_volumes){.has = 0});
	JT_EQ(count(&world, &survey, start), 2);
	survey_fini(&survey);
	end(&world);
}

JT_CASE(deployment_in_a_report_of_requests_is_always_examined)
{
	struct wire_request_counts counts = {.ok = 0};
	struct wire_replica_requests replica = {
		.deployment = "shop", .service = "web", .replica = "shop-web-0", .counts = &counts};
	struct survey survey;
	struct world world;

	open_cluster(&world, &survey);
	put(&world, "/obs/node/n1/requests", &wire_obs_requests_desc,
	    &(struct wire_obs_requests){.replicas = {&replica, 1}});
	JT_EQ(count(&world, &survey, much_later), 1);
	JT_EQ(count(&world, &survey, much_later), 1);
	deploy(&world, "shop", true);
	jaco_changes_fini(&world.view.changes);
	JT_EQ(count(&world, &survey, much_later), 2);
	survey_fini(&survey);
	end(&world);
}

JT_CASE(report_of_standbys_concerns_only_their_deployments)
{
	struct wire_obs_standby copy = {.deployment = "blog", .id = 1};
	struct wire_obs_standbys report = {.standbys = {&copy, 1}};
	struct survey survey;
	struct world world;

	open_cluster(&world, &survey);
	stop_unnoticed(&world, &survey);
	put(&world, "/obs/node/n1/standbys", &wire_obs_standbys_desc, &report);
	JT_EQ(count(&world, &survey, start), 1);
	copy.deployment = "shop";
	put(&world, "/obs/node/n1/standbys", &wire_obs_standbys_desc, &report);
	JT_EQ(count(&world, &survey, start), 2);
	survey_fini(&survey);
	end(&world);
}

JT_MAIN(JT_RUN(changed_deployments_and_those_with_conditions_are_examined),
	JT_RUN(other_deployments_are_examined_when_the_complete_list_is_due),
	JT_RUN(deployment_in_a_report_of_requests_is_always_examined),
	JT_RUN(report_of_standbys_concerns_only_their_deployments),
	JT_RUN(change_of_a_node_makes_the_list_complete))
