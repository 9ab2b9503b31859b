/* SPDX-License-Identifier: Apache-2.0
 *
 * Through random events, each plan for what changed must equal the plan for all. */
#include "daemons/schedd/focus.h"

#include <string.h>

#include "daemons/schedd/commit.h"
#include "daemons/schedd/fill.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define N_NODES       3
#define RESCHEDULE_MS 60000

static struct {
	struct jaco_loop loop;
	struct jaco_client client;
	struct jaco_view view;
	struct jaco_arena arena;
	struct focus focus;
	struct clock clock;
	int64_t now_ms, wake_ms;
	uint64_t random, n_plans;
	unsigned n_deployments;
} sim;

static const char *const hosts[N_NODES] = {"n1", "n2", "n3"};

#define TEXT(...) jaco_arena_printf(&sim.arena, __VA_ARGS__)

static unsigned pick(unsigned n)
{
	sim.random = sim.random * 6364136223846793005u + 1442695040888963407u;
	return (unsigned)(sim.random >> 33) % n;
}

static void put_raw(const char *key, const void *raw, size_t n)
{
	const struct jaco_view_entry *old = jaco_view_entry(&sim.view, key);
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_view_equals(old, raw, n))
		return;
	sim.view.revision += !jaco_str_starts(key, "/obs/");
	JT_OK(jaco_view_put(&sim.view, key, sim.view.revision, raw, n, &err), &err);
}

static void put(const char *key, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, msg, &err), &err);
	put_raw(key, raw.data, raw.n);
}

/* Some names begin with another one. */
static const char *name_of(unsigned i)
{
	return i % 3 == 1 ? TEXT("d%u-web", i - 1) : TEXT("d%u", i);
}

static void put_node(const char *host, enum jaco_node_intent intent)
{
	put(TEXT("/node/%s", host), &wire_node_desc,
	    &(struct wire_node){.host = host,
				.intent = intent,
				.drain_started = (uint64_t)sim.now_ms,
				.cpus = 2,
				.memory_bytes = 1000});
}

static void put_liveness(const char *host, enum jaco_liveness state)
{
	put(TEXT("/obs/node/%s/liveness", host), &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = state, .since = (uint64_t)sim.now_ms});
}

/* The ingress and DNS of @host have applied everything. */
static void confirm(const char *host)
{
	put(TEXT("/obs/node/%s/ingress", host), &wire_obs_ingress_desc,
	    &(struct wire_obs_ingress){.generation = sim.view.revision});
	put(TEXT("/obs/node/%s/dns", host), &wire_obs_dns_desc,
	    &(struct wire_obs_dns){.generation = sim.view.revision});
}

/* With @reserves, the memory of the nodes does not hold all replicas. */
static void apply(unsigned i, unsigned replicas, bool is_new_spec, bool reserves)
{
	const char *name = name_of(i), *key = TEXT("/deployment/%s", name);
	const struct wire_deployment *old = jaco_view_get(&sim.view, key);
	uint64_t revision = old ? old->revision + 1 : 1;
	struct wire_job job = {.schedule = "*/10 * * * *", .timezone = "UTC"};
	struct wire_service services[] = {
		{.name = "app",
		 .spec_hash = old && !is_new_spec ? old->services.v[0].spec_hash
						  : TEXT("h%u", (unsigned)revision),
		 .replicas = replicas,
		 .placement = i % 5 == 4 ? JACO_PLACE_GLOBAL : JACO_PLACE_SPREAD,
		 .reserve_memory = reserves ? 400 : 0},
		{.name = "sweep", .spec_hash = "j", .one_shot = true, .job = &job}};

	put(key, &wire_deployment_desc,
	    &(struct wire_deployment){.name = name,
				      .revision = revision,
				      .updated = (uint64_t)sim.now_ms,
				      .services = {services, i % 4 == 2 ? 2 : 1}});
}

static void report_on(const struct wire_replica *replica, const char *host, bool is_failed)
{
	const char *key = TEXT("/obs/replica/%s@%s", replica->id, host);
	struct wire_obs_gen gens[2];
	struct wire_obs_replica seen = {.id = replica->id,
					.deployment = replica->deployment,
					.service = replica->service,
					.host = host,
					.generations.v = gens};

	for (size_t i = 0; i < replica->generations.n; i++) {
		const struct wire_replica_gen *gen = &replica->generations.v[i];
		enum jaco_replica_state state =
			gen->intent == JACO_INTENT_DRAIN         ? JACO_REPLICA_STOPPED
			: is_failed                              ? JACO_REPLICA_FAILED
			: jaco_str_eq(replica->service, "sweep") ? JACO_REPLICA_COMPLETED
								 : JACO_REPLICA_RUNNING;

		if (jaco_str_eq(gen->host, host))
			gens[seen.generations.n++] = (struct wire_obs_gen){
				.generation = gen->generation,
				.state = state,
				.healthy = state == JACO_REPLICA_RUNNING,
				.code = is_failed ? "restart_exhausted" : NULL,
				.since = gen->placed};
	}
	if (seen.generations.n)
		put(key, &wire_obs_replica_desc, &seen);
	else
		jaco_view_remove(&sim.view, key);
}

/* The nodes report the replicas of a deployment; with @is_failed, one has given up. */
static void report(unsigned i, bool is_failed)
{
	const char *prefix = TEXT("/replica/%s/", name_of(i));

	for (size_t k = 0;
	     jaco_view_below(&sim.view, jaco_view_lower(&sim.view, prefix) + k, prefix); k++) {
		const void *replica = sim.view.v[jaco_view_lower(&sim.view, prefix) + k]->msg;

		for (size_t h = 0; h < N_NODES; h++)
			report_on(replica, hosts[h], is_failed && k == 0);
	}
}

static void commit(const struct plan *plan, const struct world *world)
{
	struct wire_txn txn;
	size_t n_done;

	if (!commit_build(&txn, &n_done, plan, world, &sim.view, &sim.arena))
		return;
	for (size_t i = 0; i < txn.puts.n; i++)
		put_raw(txn.puts.v[i].key, txn.puts.v[i].value.data, txn.puts.v[i].value.n);
	for (size_t i = 0; i < txn.deletes.n; i++)
		jaco_view_remove(&sim.view, txn.deletes.v[i]);
	sim.view.revision++;
}

/* Returns the number of operations. */
static size_t plan_once(bool is_written)
{
	jaco_auto(jaco_buf) struct jaco_buf some = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf all = JACO_BUF_INIT;
	struct focus_input in = {.self = "n1",
				 .now_ms = sim.now_ms,
				 .reschedule_after_ms = RESCHEDULE_MS,
				 .clock = &sim.clock};
	struct world world, whole;
	struct plan plan, expected;

	jaco_arena_reset(&sim.arena);
	(void)focus_plan(&sim.focus, &sim.view, &in, &world, &plan, &sim.arena);
	fill_world(&whole, &sim.view, "n1", sim.now_ms, RESCHEDULE_MS, &sim.arena);
	plan_make(&expected, &whole, &sim.arena);
	plan_render(&plan, &some);
	plan_render(&expected, &all);
	JT_STR(jaco_buf_str(&some), jaco_buf_str(&all));
	JT_TRUE(plan.next_ms <= expected.next_ms);
	JT_EQ(world.has_storage, whole.has_storage);
	sim.wake_ms = plan.next_ms;
	sim.n_plans++;
	if (is_written)
		commit(&plan, &world);
	return plan.n;
}

static void settle(void)
{
	for (int round = 0; round < 10; round++) {
		for (unsigned i = 0; i < sim.n_deployments; i++)
			report(i, false);
		for (size_t h = 0; h < N_NODES; h++)
			confirm(hosts[h]);
		sim.now_ms += 3000;
		(void)plan_once(true);
	}
	JT_EQ(plan_once(true), 0);
}

static void on_record(struct jaco_view *view, const struct jaco_view_entry *before,
		      const struct jaco_view_entry *after)
{
	focus_sift(&sim.focus, view, before, after);
}

static void sim_begin(unsigned n_deployments, uint64_t seed)
{
	struct jaco_err err = JACO_ERR_INIT;

	memset(&sim, 0, sizeof(sim));
	JT_OK(jaco_loop_open(&sim.loop, &err), &err);
	jaco_view_open(&sim.view, &sim.loop, &sim.client, fill_prefixes, 20, "", NULL, NULL);
	sim.view.sift = on_record;
	sim.now_ms = 1800000000000;
	sim.random = seed;
	sim.n_deployments = n_deployments;
	for (size_t h = 0; h < N_NODES; h++) {
		put_node(hosts[h], JACO_NODE_INTENT_ACTIVE);
		put_liveness(hosts[h], JACO_LIVENESS_ALIVE);
		put(TEXT("/obs/node/%s/firewall", hosts[h]), &wire_obs_firewall_desc,
		    &(struct wire_obs_firewall){.ready = true});
		put(TEXT("/obs/node/%s/engine", hosts[h]), &wire_obs_engine_desc,
		    &(struct wire_obs_engine){.state = "ready"});
	}
	for (unsigned i = 0; i < n_deployments; i++)
		apply(i, 2, true, false);
	settle();
}

static void sim_end(void)
{
	focus_fini(&sim.focus);
	jaco_view_close(&sim.view);
	jaco_loop_close(&sim.loop);
	jaco_arena_fini(&sim.arena);
}

static void random_event(void)
{
	unsigned what = pick(200), i = pick(sim.n_deployments);
	const char *host = hosts[1 + pick(N_NODES - 1)];

	if (what < 8)
		apply(i, pick(5), pick(2), pick(4) == 0);
	else if (what < 9)
		jaco_view_remove(&sim.view, TEXT("/deployment/%s", name_of(i)));
	else if (what < 11)
		put_liveness(host, pick(4) ? JACO_LIVENESS_ALIVE : JACO_LIVENESS_UNREACHABLE);
	else if (what < 13)
		put_node(host, pick(4) ? JACO_NODE_INTENT_ACTIVE : JACO_NODE_INTENT_DRAINING);
	else if (what < 16)
		report(i, true);
	else if (what < 120)
		report(i, false);
	else if (what < 160)
		confirm(hosts[pick(N_NODES)]);
	else
		sim.now_ms = JACO_MAX(sim.now_ms, JACO_MIN(sim.wake_ms, sim.now_ms + pick(20000)));
}

JT_CASE(a_plan_for_what_changed_equals_the_plan_for_all)
{
	uint64_t n_partial = 0;

	for (uint64_t seed = 1; seed <= 20; seed++) {
		sim_begin(10, seed);
		for (int step = 0; step < 500; step++) {
			random_event();
			(void)plan_once(pick(5) != 0);
		}
		n_partial += sim.n_plans - sim.focus.n_full;
		sim_end();
	}
	JT_TRUE(n_partial > 2000);
}

JT_CASE(a_report_plans_only_its_own_deployment)
{
	struct wire_job job = {.schedule = "0 0 29 2 *", .timezone = "UTC", .backup = true};
	struct wire_service state = {.name = "backup-state", .spec_hash = "s", .job = &job};
	uint64_t n_full, n_services;

	sim_begin(30, 1);
	put("/deployment/jaco-backup", &wire_deployment_desc,
	    &(struct wire_deployment){
		    .name = "jaco-backup", .revision = 1, .services = {&state, 1}});
	while (plan_once(true) > 0)
		continue;
	n_full = sim.focus.n_full;
	n_services = sim.focus.n_services;
	confirm("n1");
	jaco_view_remove(&sim.view, "/obs/replica/d0-app-0@n1");
	jaco_view_remove(&sim.view, "/obs/replica/d0-app-0@n2");
	jaco_view_remove(&sim.view, "/obs/replica/d0-app-0@n3");
	(void)plan_once(true);
	JT_EQ(sim.focus.n_full, n_full);
	JT_EQ(sim.focus.n_services, n_services + 1);
	sim_end();
}

JT_CASE(scaling_up_plans_only_its_own_deployment)
{
	uint64_t n_full;

	sim_begin(30, 1);
	n_full = sim.focus.n_full;
	apply(0, 7, false, false);
	JT_TRUE(plan_once(true) >= 5);
	JT_EQ(plan_once(true), 0);
	JT_EQ(sim.focus.n_full, n_full);
	sim_end();
}

JT_MAIN(JT_RUN(a_plan_for_what_changed_equals_the_plan_for_all),
	JT_RUN(a_report_plans_only_its_own_deployment),
	JT_RUN(scaling_up_plans_only_its_own_deployment))
