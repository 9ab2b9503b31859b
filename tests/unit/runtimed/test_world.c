/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/world.h"

#include "libjaco/base/str.h"
#include "libjaco/rules/depends.h"
#include "tests/lib/test.h"

static struct jaco_view view;
static bool skips_down;

static void put(const char *key, uint64_t revision, const struct jaco_desc *desc, const void *msg)
{
	struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, msg, &err), &err);
	JT_OK(jaco_view_put(&view, key, revision, raw.data, raw.n, &err), &err);
	jaco_buf_fini(&raw);
}

/* Generation 1 of shop-<service>-0 on n2, as it is wanted. */
static void want(const char *service, const char *spec_hash, enum jaco_replica_intent intent,
		 bool is_done)
{
	struct wire_replica_gen gen = {.generation = 1, .host = "n2", .revision = 1,
				       .spec_hash = spec_hash, .intent = intent};
	struct wire_replica replica = {.deployment = "shop", .service = service, .done = is_done,
				       .generations = {&gen, 1}};
	char id[80], key[120];

	jaco_str_format(id, sizeof(id), "shop-%s-0", service);
	jaco_str_format(key, sizeof(key), "/replica/shop/%s/0", service);
	replica.id = id;
	put(key, 1, &wire_replica_desc, &replica);
}

/* The same as it is seen. */
static void put_replica(const char *service, enum jaco_replica_state state, bool healthy,
			uint64_t started)
{
	struct wire_obs_gen gen = {.generation = 1, .state = state, .healthy = healthy,
				   .since = 1, .started = started};
	struct wire_obs_replica replica = {.deployment = "shop", .service = service, .host = "n2",
					   .generations = {&gen, 1}};
	char id[80], key[120];

	jaco_str_format(id, sizeof(id), "shop-%s-0", service);
	jaco_str_format(key, sizeof(key), "/obs/replica/%s@n2", id);
	replica.id = id;
	put(key, 1, &wire_obs_replica_desc, &replica);
}

/* For web, in a revision where the spec of db has the hash "b". */
static bool unmet_in(uint64_t revision, enum jaco_condition condition, bool required)
{
	struct jaco_dependency d = {.service = "db", .condition = condition, .required = required};
	struct jaco_service services[] = {{.name = "db", .spec_hash = "b"},
					  {.name = "web", .depends_on = &d, .n_depends_on = 1}};
	struct jaco_manifest manifest = {.deployment = "shop", .services = services,
					 .n_services = 2};
	char text[100];
	bool is_unmet = jaco_depends_unmet(&view, &manifest, revision, &services[1], skips_down,
					   text, sizeof(text));

	if (is_unmet)
		JT_NOT_NULL(strstr(text, "db (service_"));
	return is_unmet;
}

static bool unmet(enum jaco_condition condition, bool required)
{
	return unmet_in(1, condition, required);
}

JT_CASE(conditions_ask_for_what_they_say)
{
	view = (struct jaco_view){.loop = NULL};
	JT_TRUE(unmet(JACO_CONDITION_STARTED, true));
	want("db", "b", JACO_INTENT_RUN, false);
	put_replica("db", JACO_REPLICA_STARTING, false, 0);
	JT_TRUE(unmet(JACO_CONDITION_STARTED, true));
	put_replica("db", JACO_REPLICA_STARTING, false, 5);
	JT_FALSE(unmet(JACO_CONDITION_STARTED, true));
	JT_TRUE(unmet(JACO_CONDITION_HEALTHY, true));
	put_replica("db", JACO_REPLICA_RUNNING, true, 5);
	JT_FALSE(unmet(JACO_CONDITION_HEALTHY, true));
	JT_TRUE(unmet(JACO_CONDITION_COMPLETED, true));
	put_replica("db", JACO_REPLICA_COMPLETED, false, 0);
	JT_FALSE(unmet(JACO_CONDITION_COMPLETED, true));
	JT_FALSE(unmet(JACO_CONDITION_STARTED, true));
	jaco_view_close(&view);
}

JT_CASE(the_job_of_another_revision_is_not_the_one_waited_for)
{
	view = (struct jaco_view){.loop = NULL};
	want("db", "a", JACO_INTENT_RUN, true);
	put_replica("db", JACO_REPLICA_COMPLETED, false, 0);
	JT_TRUE(unmet(JACO_CONDITION_COMPLETED, true));
	want("db", "b", JACO_INTENT_RUN, false);
	JT_FALSE(unmet(JACO_CONDITION_COMPLETED, true));
	jaco_view_close(&view);
}

JT_CASE(a_later_migration_stands_in_for_an_earlier_one)
{
	view = (struct jaco_view){.loop = NULL};
	want("db", "a", JACO_INTENT_RUN, false); /* of revision 1 */
	JT_TRUE(unmet_in(0, JACO_CONDITION_COMPLETED, true));
	want("db", "a", JACO_INTENT_RUN, true);
	JT_FALSE(unmet_in(0, JACO_CONDITION_COMPLETED, true));
	jaco_view_close(&view);
}

JT_CASE(a_migration_passes_its_dependencies_on)
{
	struct jaco_dependency on[] = {
		{.service = "db", .condition = JACO_CONDITION_HEALTHY, .required = true},
		{.service = "migrate", .condition = JACO_CONDITION_COMPLETED}};
	struct jaco_service all[] = {
		{.name = "db"},
		{.name = "migrate", .spec_hash = "b", .depends_on = &on[0], .n_depends_on = 1},
		{.name = "web", .depends_on = &on[1], .n_depends_on = 1}};
	struct jaco_manifest manifest = {.deployment = "shop", .services = all, .n_services = 3};
	char text[100];

	view = (struct jaco_view){.loop = NULL};
	want("migrate", "b", JACO_INTENT_RUN, true);
	want("db", "b", JACO_INTENT_RUN, false);
	JT_TRUE(jaco_depends_unmet(&view, &manifest, 1, &all[2], false, text, sizeof(text)));
	JT_NOT_NULL(strstr(text, "db (service_healthy)"));
	put_replica("db", JACO_REPLICA_RUNNING, true, 5);
	JT_FALSE(jaco_depends_unmet(&view, &manifest, 1, &all[2], false, text, sizeof(text)));
	jaco_view_close(&view);
}

JT_CASE(a_job_whose_node_is_gone_stays_done)
{
	struct wire_obs_liveness gone = {.state = JACO_LIVENESS_UNREACHABLE};

	view = (struct jaco_view){.loop = NULL};
	put("/obs/node/n2/liveness", 1, &wire_obs_liveness_desc, &gone);
	want("db", "b", JACO_INTENT_RUN, true);
	JT_FALSE(unmet(JACO_CONDITION_COMPLETED, true));
	want("db", "b", JACO_INTENT_RUN, false);
	JT_TRUE(unmet(JACO_CONDITION_COMPLETED, true));
	jaco_view_close(&view);
}

JT_CASE(a_container_that_nobody_wants_any_more_is_not_waited_for)
{
	view = (struct jaco_view){.loop = NULL};
	put_replica("db", JACO_REPLICA_RUNNING, true, 5); /* of a deployment that was deleted */
	JT_TRUE(unmet(JACO_CONDITION_HEALTHY, true));
	want("db", "b", JACO_INTENT_DRAIN, false);
	JT_TRUE(unmet(JACO_CONDITION_HEALTHY, true));
	jaco_view_close(&view);
}

JT_CASE(a_deployment_applied_again_waits_for_its_own_dependencies)
{
	struct wire_deployment deployment = {.name = "shop", .revision = 1};

	view = (struct jaco_view){.loop = NULL};
	put("/deployment/shop", 1, &wire_deployment_desc, &deployment);
	want("db", "b", JACO_INTENT_RUN, true); /* of revision 1, as all here */
	put_replica("db", JACO_REPLICA_RUNNING, true, 5);
	JT_FALSE(unmet_in(2, JACO_CONDITION_HEALTHY, true));
	JT_FALSE(unmet_in(2, JACO_CONDITION_COMPLETED, true));
	deployment.revision = deployment.born = 2;
	put("/deployment/shop", 2, &wire_deployment_desc, &deployment);
	JT_TRUE(unmet_in(2, JACO_CONDITION_HEALTHY, true));
	JT_TRUE(unmet_in(2, JACO_CONDITION_COMPLETED, true));
	JT_FALSE(unmet_in(1, JACO_CONDITION_HEALTHY, true)); /* it ends with its database */
	jaco_view_close(&view);
}

JT_CASE(an_optional_dependency_that_nobody_wants_is_no_obstacle)
{
	view = (struct jaco_view){.loop = NULL};
	JT_FALSE(unmet(JACO_CONDITION_HEALTHY, false));
	want("db", "b", JACO_INTENT_RUN, false);
	JT_TRUE(unmet(JACO_CONDITION_HEALTHY, false));
	jaco_view_close(&view);
}

JT_CASE(the_gate_is_the_newest_subnet_of_this_host)
{
	struct jaco_attachment nets[] = {{.network = "front"}, {.network = "back"}};
	struct jaco_service web = {.name = "web", .attachments = nets, .n_attachments = 2};
	struct wire_subnet subnet = {.deployment = "shop", .network = "front", .host = "n1",
				     .cidr = "10.0.0.0/24", .gateway = "10.0.0.1", .bridge = "b",
				     .scope = 1};

	view = (struct jaco_view){.loop = NULL};
	JT_EQ(world_gate_revision(&view, "shop", &web, "n1"), 0);
	put("/subnet/shop/front/n1", 7, &wire_subnet_desc, &subnet);
	put("/subnet/shop/back/n1", 5, &wire_subnet_desc, &subnet);
	put("/subnet/shop/back/n2", 9, &wire_subnet_desc, &subnet);
	JT_EQ(world_gate_revision(&view, "shop", &web, "n1"), 7);
	jaco_view_close(&view);
}

static void put_ingress(const char *host, struct wire_drain_ack *serving,
			struct wire_drain_ack *draining)
{
	struct wire_obs_ingress ingress = {.generation = 1};
	char key[80];

	ingress.serving.v = serving;
	ingress.serving.n = serving != NULL;
	ingress.draining.v = draining;
	ingress.draining.n = draining != NULL;
	jaco_str_format(key, sizeof(key), "/obs/node/%s/ingress", host);
	put(key, 1, &wire_obs_ingress_desc, &ingress);
}

JT_CASE(drained_means_every_live_node_has_let_go)
{
	struct wire_node n1 = {.host = "n1", .raft_id = 1}, n2 = {.host = "n2", .raft_id = 2};
	struct wire_obs_liveness gone = {.state = JACO_LIVENESS_UNREACHABLE};
	struct wire_drain_ack mine = {.replica = "shop-web-0", .generation = 1, .in_flight = 1};
	struct wire_obs_dns dns = {.generation = 1, .listeners = 1};

	view = (struct jaco_view){.loop = NULL};
	put("/node/n1", 1, &wire_node_desc, &n1);
	put("/node/n2", 1, &wire_node_desc, &n2);
	JT_TRUE(world_is_drained(&view, "shop-web-0", 1)); /* nobody serves anything */
	put_ingress("n1", &mine, NULL);
	JT_FALSE(world_is_drained(&view, "shop-web-0", 1));
	JT_TRUE(world_is_drained(&view, "shop-web-0", 2));
	put_ingress("n1", NULL, &mine);
	JT_FALSE(world_is_drained(&view, "shop-web-0", 1)); /* a request is in flight */
	mine.in_flight = 0;
	put_ingress("n1", NULL, &mine);
	JT_TRUE(world_is_drained(&view, "shop-web-0", 1));
	mine.in_flight = 3;
	put_ingress("n2", NULL, &mine);
	JT_FALSE(world_is_drained(&view, "shop-web-0", 1));
	put("/obs/node/n2/liveness", 1, &wire_obs_liveness_desc, &gone);
	JT_TRUE(world_is_drained(&view, "shop-web-0", 1)); /* a dead node holds nothing up */
	put("/obs/node/n1/dns", 1, &wire_obs_dns_desc, &dns);
	JT_FALSE(world_is_drained(&view, "shop-web-0", 1));
	dns.draining.v = &mine;
	dns.draining.n = 1;
	put("/obs/node/n1/dns", 1, &wire_obs_dns_desc, &dns);
	JT_TRUE(world_is_drained(&view, "shop-web-0", 1));
	jaco_view_close(&view);
}

JT_CASE(an_abridged_report_must_confirm_the_drain)
{
	struct wire_drain_ack mine = {.replica = "shop-web-0", .generation = 1};
	struct wire_obs_ingress ingress = {.generation = 1, .n_serving = 500};

	view = (struct jaco_view){.loop = NULL};
	put("/node/n1", 1, &wire_node_desc, &(struct wire_node){.host = "n1", .raft_id = 1});
	put("/obs/node/n1/ingress", 1, &wire_obs_ingress_desc, &ingress);
	JT_FALSE(world_is_drained(&view, "shop-web-0", 1));
	ingress.draining.v = &mine;
	ingress.draining.n = 1;
	put("/obs/node/n1/ingress", 1, &wire_obs_ingress_desc, &ingress);
	JT_TRUE(world_is_drained(&view, "shop-web-0", 1));
	jaco_view_close(&view);
}

static struct turn turn_at(int64_t now_ms)
{
	struct jaco_service web = {.name = "web",
				   .rollout = {.timeout_ms = 420000, .patience_ms = 60000}};

	return world_turn(&view, "shop", &web, "shop-web-1", 1000, now_ms);
}

JT_CASE(one_that_fails_its_check_waits_for_the_restart_of_another)
{
	struct wire_obs_liveness gone = {.state = JACO_LIVENESS_UNREACHABLE};

	view = (struct jaco_view){.loop = NULL};
	put_replica("web", JACO_REPLICA_RUNNING, true, 5); /* shop-web-0 on n2 */
	JT_TRUE(turn_at(5000).is_now);
	put_replica("web", JACO_REPLICA_DEGRADED, false, 5); /* fails too, and did first */
	JT_FALSE(turn_at(5000).is_now);
	put_replica("web", JACO_REPLICA_STARTING, false, 4000);
	JT_FALSE(turn_at(5000).is_now);
	JT_EQ(turn_at(5000).next_ms, 64000);
	put("/obs/node/n2/liveness", 1, &wire_obs_liveness_desc, &gone);
	JT_EQ(turn_at(5000).next_ms, 1000 + TURN_LAST_MS); /* the last that is heard */
	JT_TRUE(turn_at(1000 + TURN_LAST_MS).is_now);
	jaco_view_close(&view);
}

JT_CASE(a_replacement_waits_only_for_what_is_starting)
{
	struct wire_obs_liveness gone = {.state = JACO_LIVENESS_UNREACHABLE};

	view = (struct jaco_view){.loop = NULL};
	skips_down = true;
	JT_FALSE(unmet(JACO_CONDITION_HEALTHY, true)); /* scaled to 0 */
	want("db", "b", JACO_INTENT_RUN, false);
	JT_TRUE(unmet(JACO_CONDITION_HEALTHY, true));
	put_replica("db", JACO_REPLICA_STARTING, false, 5);
	JT_TRUE(unmet(JACO_CONDITION_HEALTHY, true));
	put("/obs/node/n2/liveness", 1, &wire_obs_liveness_desc, &gone);
	JT_FALSE(unmet(JACO_CONDITION_HEALTHY, true));
	JT_TRUE(unmet(JACO_CONDITION_COMPLETED, true));
	skips_down = false;
	JT_TRUE(unmet(JACO_CONDITION_HEALTHY, true));
	jaco_view_close(&view);
}

JT_MAIN(JT_RUN(a_replacement_waits_only_for_what_is_starting),
	JT_RUN(conditions_ask_for_what_they_say),
	JT_RUN(the_job_of_another_revision_is_not_the_one_waited_for),
	JT_RUN(a_later_migration_stands_in_for_an_earlier_one),
	JT_RUN(a_migration_passes_its_dependencies_on), JT_RUN(a_job_whose_node_is_gone_stays_done),
	JT_RUN(a_container_that_nobody_wants_any_more_is_not_waited_for),
	JT_RUN(a_deployment_applied_again_waits_for_its_own_dependencies),
	JT_RUN(an_optional_dependency_that_nobody_wants_is_no_obstacle),
	JT_RUN(the_gate_is_the_newest_subnet_of_this_host),
	JT_RUN(drained_means_every_live_node_has_let_go),
	JT_RUN(an_abridged_report_must_confirm_the_drain),
	JT_RUN(one_that_fails_its_check_waits_for_the_restart_of_another))
