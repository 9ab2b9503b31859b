/* SPDX-License-Identifier: Apache-2.0
 *
 * Through random events, reading what changed in a trimmed view must give the same backends as
 * reading all of a whole one. */
#include "daemons/proxyd/control/backends.h"

#include <string.h>

#include "daemons/proxyd/control/requests.c"
#include "daemons/proxyd/control/tables.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

static struct {
	struct jaco_loop loop;
	struct jaco_client client;
	struct jaco_view view, whole;
	struct jaco_arena arena;
	struct jaco_config config;
	struct backends backends;
	uint64_t random, revision;
	int64_t now_ms;
} sim;

static const char *const prefixes[] = {"/replica/", NULL};
static const char *const services[] = {"web", "worker"};

#define TEXT(...) jaco_arena_printf(&sim.arena, __VA_ARGS__)

static unsigned pick(unsigned n)
{
	sim.random = sim.random * 6364136223846793005u + 1442695040888963407u;
	return (unsigned)(sim.random >> 33) % n;
}

static void put(const char *key, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, msg, &err), &err);
	JT_OK(jaco_view_put(&sim.view, key, ++sim.revision, raw.data, raw.n, &err), &err);
	JT_OK(jaco_view_put(&sim.whole, key, sim.revision, raw.data, raw.n, &err), &err);
}

static void drop(const char *key)
{
	jaco_view_remove(&sim.view, key);
	jaco_view_remove(&sim.whole, key);
}

static void desire(const char *name, const char *service, unsigned index, const char *phase)
{
	struct wire_replica_gen gen = {.generation = 1, .host = "n1", .spec_hash = "h"};
	struct wire_replica replica = {.id = TEXT("%s-%s-%u", name, service, index),
				       .deployment = name,
				       .service = service,
				       .phase = phase,
				       .generations = {&gen, 1}};

	gen.intent = jaco_str_eq(phase, "leaving") ? JACO_INTENT_DRAIN : JACO_INTENT_RUN;
	put(TEXT("/replica/%s/%s/%u", name, service, index), &wire_replica_desc, &replica);
}

static void observe(const char *name, const char *service, unsigned index, bool is_healthy,
		    unsigned address)
{
	struct wire_replica_address at = {.network = "a", .address = TEXT("10.0.0.%u", address)};
	struct wire_obs_gen gen = {.generation = 1,
				   .state = JACO_REPLICA_RUNNING,
				   .healthy = is_healthy,
				   .since = sim.revision,
				   .addresses = {&at, 1}};
	struct wire_obs_replica seen = {.id = TEXT("%s-%s-%u", name, service, index),
					.deployment = name,
					.service = service,
					.host = "n1",
					.generations = {&gen, 1}};

	JACO_SET(&seen, obs_replica, index, index);
	put(TEXT("/obs/replica/%s@n1", seen.id), &wire_obs_replica_desc, &seen);
}

static struct backends_input input_of(const struct jaco_view *view)
{
	return (struct backends_input){.view = view, .host = "n1", .now_ms = sim.now_ms};
}

static void update(void)
{
	jaco_auto(jaco_changes) struct jaco_changes changes = jaco_changes_take(&sim.view.changes);
	struct backends_input in = input_of(&sim.view);

	backends_update(&sim.backends, &changes, &in);
}

static void render_backend(struct jaco_buf *out, const char *what, const struct backend *r)
{
	char ip[JACO_NETMATCH_TEXT_BYTES];

	(void)jaco_netmatch_ip_render(ip, &r->ip);
	jaco_buf_printf(out, "%s %s %s %d %d\n", what, r->id, ip, r->is_healthy, r->is_unsettled);
}

static const char *render(const struct backends *backends)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	for (size_t i = 0; i < backends->n; i++) {
		const struct backends_part *part = backends->v[i];

		for (size_t s = 0; s < part->n_services; s++) {
			const struct backends_service *service = &part->services[s];

			jaco_buf_printf(&out, "%s/%s %d %llx\n", part->deployment, service->name,
					service->is_staying, (unsigned long long)service->digest);
			for (size_t k = 0; k < service->n_serving; k++) {
				JT_STR(service->serving[k].service, service->name);
				render_backend(&out, "serves", &service->serving[k]);
			}
		}
		for (size_t k = 0; k < part->n_draining; k++)
			render_backend(&out, "drains", &part->draining[k]);
		for (size_t k = 0; k < part->n_undesired; k++)
			jaco_buf_printf(&out, "undesired %s\n", part->undesired[k].replica);
	}
	return TEXT("%s", jaco_buf_str(&out));
}

static void sim_begin(void)
{
	struct jaco_err err = JACO_ERR_INIT;

	memset(&sim, 0, sizeof(sim));
	JT_OK(jaco_loop_open(&sim.loop, &err), &err);
	jaco_view_open(&sim.view, &sim.loop, &sim.client, prefixes, 20, "", NULL, NULL);
	sim.view.trim = tables_trim;
	sim.view.host = "n1";
	sim.now_ms = 1000000;
}

static void sim_end(void)
{
	backends_fini(&sim.backends);
	jaco_view_close(&sim.view);
	jaco_view_close(&sim.whole);
	jaco_loop_close(&sim.loop);
	jaco_arena_fini(&sim.arena);
}

static void random_event(void)
{
	static const char *const names[] = {"a", "a-b", "b", "c"};
	static const char *const phases[] = {NULL, NULL, "starting", "leaving"};
	const char *name = names[pick(4)], *service = services[pick(2)];
	unsigned what = pick(20), index = pick(3);
	enum jaco_liveness state = pick(3) ? JACO_LIVENESS_ALIVE : JACO_LIVENESS_UNREACHABLE;

	if (what < 6)
		desire(name, service, index, phases[pick(4)]);
	else if (what < 15)
		observe(name, service, index, pick(3) > 0, 2 + pick(2));
	else if (what < 17)
		drop(TEXT("/replica/%s/%s/%u", name, service, index));
	else if (what < 19)
		drop(TEXT("/obs/replica/%s-%s-%u@n1", name, service, index));
	else
		put("/obs/node/n1/liveness", &wire_obs_liveness_desc,
		    &(struct wire_obs_liveness){.state = state});
}

JT_CASE(reading_what_changed_equals_reading_all)
{
	sim_begin();
	for (int step = 0; step < 3000; step++) {
		jaco_auto(backends) struct backends all = {.n = 0};
		struct backends_input in = input_of(&sim.whole);

		jaco_arena_reset(&sim.arena);
		for (unsigned n = 1 + pick(3); n > 0; n--)
			random_event();
		update();
		backends_update(&all, &(struct jaco_changes){.is_all = true}, &in);
		JT_STR(render(&sim.backends), render(&all));
	}
	sim_end();
}

/* Each deployment has a web replica with a route, and a worker. */
static void fill(unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		const char *name = TEXT("d%u", i);

		put(TEXT("/route/%s.test/", name), &wire_route_desc,
		    &(struct wire_route){
			    .deployment = name, .domain = name, .path = "/", .service = "web"});
		for (size_t s = 0; s < JACO_ARRAY_SIZE(services); s++) {
			desire(name, services[s], 0, "settled");
			observe(name, services[s], 0, true, 2);
		}
	}
	update();
}

static bool table_has_changed(uint8_t digest[static JACO_SHA256_BYTES])
{
	struct backends_input in = input_of(&sim.view);
	struct tables tables;
	bool has_changed;

	update();
	tables_read(&sim.backends, &in, &sim.config, &sim.arena, &tables);
	has_changed = memcmp(digest, tables.digest, sizeof(tables.digest)) != 0;
	memcpy(digest, tables.digest, sizeof(tables.digest));
	return has_changed;
}

JT_CASE(only_a_change_of_a_routed_service_changes_the_table)
{
	uint8_t digest[JACO_SHA256_BYTES] = {0};
	uint64_t n_read;

	sim_begin();
	fill(20);
	JT_TRUE(table_has_changed(digest));
	n_read = sim.backends.n_read;
	observe("d1", "worker", 0, false, 3);
	JT_FALSE(table_has_changed(digest));
	JT_EQ(sim.backends.n_read, n_read + 1);
	observe("d1", "web", 0, true, 3);
	JT_TRUE(table_has_changed(digest));
	desire("d1", "web", 0, "leaving");
	JT_TRUE(table_has_changed(digest));
	desire("d1", "web", 1, NULL); /* requests now wait for it */
	JT_TRUE(table_has_changed(digest));
	sim_end();
}

JT_CASE(a_large_cluster_lists_only_the_awaited_replicas)
{
	struct wire_obs_ingress brief = {.has = 0};

	sim_begin();
	fill(100);
	sim.now_ms += 60000;
	desire("d7", "web", 0, "starting");
	update();
	JT_TRUE(backends_list_serving(&sim.backends, sim.now_ms, &sim.arena, &brief));
	JT_EQ(brief.n_serving, 200);
	JT_EQ(brief.serving.n, 1);
	JT_STR(brief.serving.v[0].replica, "d7-web-0");
	sim_end();
}

/* A replica without a route is judged by the requests of older services in front of it. */
JT_CASE(requests_are_reported_promptly_while_any_replica_is_monitored)
{
	static const struct proxy proxy;
	struct ledger_entry entry = {.key = NULL}, *entries = &entry;
	struct ledger ledger = {.v = &entries, .n = 1};
	struct requests requests = {.proxy = &proxy, .ledger = &ledger, .backends = &sim.backends};

	sim_begin();
	fill(1);
	JT_FALSE(requests_update(&requests, sim.now_ms));
	desire("d0", "worker", 0, "monitoring");
	update();
	JT_TRUE(requests_update(&requests, sim.now_ms));
	desire("d0", "worker", 0, "settled");
	update();
	JT_FALSE(requests_update(&requests, sim.now_ms));
	sim_end();
}

JT_MAIN(JT_RUN(reading_what_changed_equals_reading_all),
	JT_RUN(only_a_change_of_a_routed_service_changes_the_table),
	JT_RUN(requests_are_reported_promptly_while_any_replica_is_monitored),
	JT_RUN(a_large_cluster_lists_only_the_awaited_replicas))
