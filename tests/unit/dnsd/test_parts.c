/* SPDX-License-Identifier: Apache-2.0
 *
 * Tables that are updated by deployment must answer like one that is built from everything. */
#include "daemons/dnsd/cluster/parts.h"

#include <string.h>

#include "daemons/dnsd/packet.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define N_DEPLOYMENTS 6

static struct {
	struct jaco_loop loop;
	struct jaco_client client;
	struct jaco_view view;
	struct jaco_arena arena;
	struct jaco_netmatch pool;
	struct parts parts;
	struct scopes_memory memory;
	uint64_t random;
} sim;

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
	JT_OK(jaco_view_put(&sim.view, key, 1, raw.data, raw.n, &err), &err);
}

/* The last deployment has a subnet outside the pool. */
static unsigned net_of(unsigned i)
{
	return i == N_DEPLOYMENTS - 1 ? 99 : 0;
}

static void report(unsigned i, bool is_healthy)
{
	struct wire_replica_address address = {.network = "default",
					       .address = TEXT("10.%u.%u.2", net_of(i), i)};
	struct wire_obs_gen gen = {.generation = 1,
				   .state = JACO_REPLICA_RUNNING,
				   .healthy = is_healthy,
				   .since = 1,
				   .addresses = {&address, 1}};

	put(TEXT("/obs/replica/d%u-s%u-0@n1", i, i), &wire_obs_replica_desc,
	    &(struct wire_obs_replica){.id = TEXT("d%u-s%u-0", i, i),
				       .deployment = TEXT("d%u", i),
				       .service = TEXT("s%u", i),
				       .host = "n1",
				       .generations = {&gen, 1}});
}

static void apply(unsigned i, bool is_shared, bool has_dns)
{
	const char *name = TEXT("d%u", i), *dns[] = {"192.0.2.53"};
	struct wire_service_network attached = {.name = "default"};
	struct wire_network network = {.name = "default", .shared = is_shared ? "both" : NULL};
	struct wire_service service = {.name = TEXT("s%u", i),
				       .spec_hash = "x",
				       .networks = {&attached, 1},
				       .dns = {dns, has_dns}};
	struct wire_replica_gen gen = {.generation = 1, .host = "n1", .spec_hash = "x"};

	put(TEXT("/deployment/%s", name), &wire_deployment_desc,
	    &(struct wire_deployment){
		    .name = name, .services = {&service, 1}, .networks = {&network, 1}});
	put(TEXT("/subnet/%s/default/n1", name), &wire_subnet_desc,
	    &(struct wire_subnet){.deployment = name,
				  .network = "default",
				  .host = "n1",
				  .cidr = TEXT("10.%u.%u.0/24", net_of(i), i),
				  .gateway = TEXT("10.%u.%u.1", net_of(i), i),
				  .bridge = "b"});
	put(TEXT("/replica/%s/s%u/0", name, i), &wire_replica_desc,
	    &(struct wire_replica){.id = TEXT("%s-s%u-0", name, i),
				   .deployment = name,
				   .service = service.name,
				   .generations = {&gen, 1}});
	report(i, true);
}

static void remove_deployment(unsigned i)
{
	jaco_view_remove(&sim.view, TEXT("/deployment/d%u", i));
	jaco_view_remove(&sim.view, TEXT("/subnet/d%u/default/n1", i));
	jaco_view_remove(&sim.view, TEXT("/replica/d%u/s%u/0", i, i));
	jaco_view_remove(&sim.view, TEXT("/obs/replica/d%u-s%u-0@n1", i, i));
}

static void update(void)
{
	jaco_auto(jaco_changes) struct jaco_changes changes = jaco_changes_take(&sim.view.changes);
	struct parts_input in = {.view = &sim.view, .host = "n1", .pool = &sim.pool, .n_pool = 1};
	struct jaco_err err = JACO_ERR_INIT;

	JT_TRUE(parts_update(&sim.parts, &changes, &in, &err) >= 0);
}

static const char *answer(const struct zone *zone, const char *text)
{
	uint8_t name[PACKET_NAME_MAX + PACKET_SLACK] = {0};
	size_t n = packet_name_from_text(text, name);
	const struct zone_entry *entry = zone_find(zone, name, n);
	unsigned n_labels = 1;

	for (const char *at = text; *at; at++)
		n_labels += *at == '.';
	if (!entry)
		return TEXT("%s: %d", text, zone_classify(zone, name, n, n_labels));
	return TEXT("%s: %d %x", text, entry->kind, entry->a.n ? entry->members[0].addr : 0);
}

static void compare_zones(const struct zone *zone, const struct zone *expected)
{
	for (unsigned i = 0; i < N_DEPLOYMENTS; i++) {
		const char *names[] = {TEXT("s%u", i), TEXT("s%u.D%u", i, i), TEXT("other.d%u", i),
				       TEXT("9.%u.%u.10.in-addr.arpa", i, net_of(i))};

		for (size_t k = 0; k < JACO_ARRAY_SIZE(names); k++)
			JT_STR(answer(zone, names[k]), answer(expected, names[k]));
	}
}

static void compare(void)
{
	struct zone_table_spec spec = {.pool = &sim.pool, .n_pool = 1};
	struct jaco_err err = JACO_ERR_INIT;
	struct zone_table *whole;
	struct scopes scopes;

	scopes_read(&sim.view, "n1", 0, &sim.memory, &sim.arena, &scopes);
	spec.scopes = scopes.scopes;
	spec.n_scopes = scopes.n_scopes;
	JT_OK(zone_table_build(&spec, &whole, &err), &err);
	for (unsigned i = 0; i < N_DEPLOYMENTS; i++) {
		const struct part *part = jaco_strmap_find(&sim.parts.by_name, TEXT("d%u", i));
		const struct zone *zone =
			part ? parts_find_zone(&sim.parts, part, "default") : NULL;
		const struct zone *expected = zone_table_find(whole, TEXT("d%u", i), "default");
		uint32_t source = 10u << 24 | net_of(i) << 16 | i << 8 | 2;

		JT_EQ(zone != NULL, expected != NULL);
		JT_EQ(part ? part->n_listeners : 0, expected != NULL);
		if (!zone)
			continue;
		compare_zones(zone, expected);
		JT_EQ(zone_resolver(zone, source), zone_resolver(expected, source));
	}
	zone_table_free(whole);
}

static void set_up(void)
{
	static const char *const prefixes[] = {NULL};
	struct jaco_err err = JACO_ERR_INIT;

	memset(&sim, 0, sizeof(sim));
	JT_OK(jaco_loop_open(&sim.loop, &err), &err);
	JT_OK(jaco_netmatch_parse("10.0.0.0/16", &sim.pool, &err), &err);
	jaco_view_open(&sim.view, &sim.loop, &sim.client, prefixes, 20, "", NULL, NULL);
	for (unsigned i = 0; i < N_DEPLOYMENTS; i++)
		apply(i, false, false);
	update();
}

static void tear_down(void)
{
	parts_fini(&sim.parts);
	scopes_memory_fini(&sim.memory);
	jaco_view_close(&sim.view);
	jaco_loop_close(&sim.loop);
	jaco_arena_fini(&sim.arena);
}

JT_CASE(updated_tables_answer_like_one_built_from_everything)
{
	set_up();
	for (int step = 0; step < 500; step++) {
		unsigned what = pick(4), i = pick(N_DEPLOYMENTS);

		if (what == 0)
			apply(i, pick(3) == 0, pick(4) == 0);
		else if (what == 1)
			remove_deployment(i);
		else
			report(i, pick(2));
		update();
		compare();
		jaco_arena_reset(&sim.arena);
	}
	tear_down();
}

JT_CASE(a_change_rebuilds_one_table_and_a_full_pass_none)
{
	uint64_t before;

	set_up();
	before = sim.parts.n_built;
	report(0, false);
	update();
	JT_EQ(sim.parts.n_built, before + 1);
	jaco_changes_add_all(&sim.view.changes);
	update();
	JT_EQ(sim.parts.n_built, before + 1);
	tear_down();
}

JT_MAIN(JT_RUN(updated_tables_answer_like_one_built_from_everything),
	JT_RUN(a_change_rebuilds_one_table_and_a_full_pass_none))
