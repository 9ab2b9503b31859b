/* SPDX-License-Identifier: Apache-2.0
 *
 * zone_build.c - builds the zone snapshot of zone.h from its spec.
 *
 * Each name goes into the zone's hash table with its prebuilt answer records, all in the snapshot's
 * arena.  A name that two services share (the same alias) gets the union of their replicas.  The
 * four forms of a name share one set of replicas through `struct group`, so memory grows with the
 * number of services, not of forms. */
#include "daemons/dnsd/zone/zone_table.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/short_name.h"

/* A set of replicas, shared by all the names that resolve to it. */
struct group {
	struct zone_member *members;
	size_t n;
	struct zone_records a, aaaa; /* built on first use */
};

struct builder {
	struct zone *zone;
	const struct zone_spec *spec;
	struct jaco_arena *arena; /* the table's */
	bool is_swarm;            /* currently binding Docker Swarm names */
	/* while binding the names of a neighbour in a shared network: */
	uint16_t owner;              /* its number, from 1 */
	const struct zone *reserved; /* the names of the zone's deployment in its other networks */
	bool omits_ipv6;             /* the zone's containers could not use its IPv6 addresses */
};

static bool zone_member_has_addr6(const struct zone_member *member)
{
	static const struct jaco_netmatch_ip none;

	return memcmp(&member->addr6, &none, sizeof(none)) != 0;
}

static void zone_put_address_record(uint8_t *p, enum packet_type type,
				    const struct zone_member *member)
{
	packet_put16(p, 0xc000 | PACKET_HEADER_BYTES);
	packet_put16(p + 2, type);
	packet_put16(p + 4, PACKET_CLASS_IN);
	packet_put32(p + 6, ZONE_TTL_S);
	packet_put16(p + 10, type == PACKET_TYPE_A ? 4 : 16);
	if (type == PACKET_TYPE_A)
		packet_put32(p + 12, member->addr);
	else
		memcpy(p + 12, &member->addr6, 16);
}

/* Move the replicas on this node to the front. */
static void zone_order_members(struct zone_member *members, size_t n)
{
	size_t n_near = 0;

	for (size_t i = 0; i < n; i++) {
		struct zone_member member = members[i];

		if (!member.is_near)
			continue;
		members[i] = members[n_near];
		members[n_near++] = member;
	}
}

static struct zone_records zone_make_records(struct jaco_arena *arena, enum packet_type type,
					     const struct zone_member *members, size_t n)
{
	const size_t bytes = type == PACKET_TYPE_A ? ZONE_A_BYTES : ZONE_AAAA_BYTES;
	struct zone_records out = {.n = 0};
	uint8_t *body = NULL;

	for (size_t i = 0; i < n; i++) {
		if (type == PACKET_TYPE_AAAA && !zone_member_has_addr6(&members[i]))
			continue;
		if (!body)
			body = jaco_arena_alloc(arena, 2 * (n - i) * bytes);
		zone_put_address_record(body + out.n++ * bytes, type, &members[i]);
		out.n_near += members[i].is_near;
	}
	if (body)
		memcpy(body + out.n * bytes, body, out.n * bytes);
	out.body = body;
	return out;
}

static bool zone_members_have(const struct zone_member *members, size_t n, uint32_t addr)
{
	for (size_t i = 0; i < n; i++)
		if (members[i].addr == addr)
			return true;
	return false;
}

/* Merge @group into a name that is already bound, without duplicate addresses. */
static void zone_merge_group(struct builder *b, struct zone_entry *e, const struct group *group)
{
	struct zone_member *all = jaco_arena_alloc_n(b->arena, e->a.n + group->n + 1, sizeof(*all));
	size_t n = e->a.n;

	if (n > 0)
		memcpy(all, e->members, n * sizeof(*all));
	for (size_t i = 0; i < group->n; i++)
		if (!zone_members_have(all, n, group->members[i].addr))
			all[n++] = group->members[i];
	zone_order_members(all, n);
	e->members = all;
	e->a = zone_make_records(b->arena, PACKET_TYPE_A, all, n);
	e->aaaa = zone_make_records(b->arena, PACKET_TYPE_AAAA, all, n);
}

/* Find or add the entry for @text.  Returns NULL if @text is not a valid name, or reserved. */
static struct zone_entry *zone_put_entry(struct builder *b, const char *text)
{
	uint8_t name[PACKET_NAME_MAX + PACKET_SLACK];
	size_t n = packet_name_from_text(text, name);

	if (n && b->reserved && zone_find(b->reserved, name, n))
		return NULL;
	return n ? names_put(&b->zone->names, b->arena, name, n) : NULL;
}

static void zone_bind_name(struct builder *b, const char *text, struct group *group)
{
	struct zone_entry *e = zone_put_entry(b, text);

	if (!e)
		return;
	if (e->kind == ZONE_ADDRESSES && e->owner != b->owner &&
	    !(e->is_swarm && !b->is_swarm && strchr(text, '.')))
		return; /* only tasks.shop of an earlier owner gives way, to the real one of shop */
	if (e->kind == ZONE_ADDRESSES && b->is_swarm && !e->is_swarm)
		return;
	if (e->kind == ZONE_ADDRESSES && b->is_swarm == e->is_swarm) {
		if (e->members != group->members)
			zone_merge_group(b, e, group);
		return;
	}
	if (!group->a.body) {
		zone_order_members(group->members, group->n);
		group->a = zone_make_records(b->arena, PACKET_TYPE_A, group->members, group->n);
		group->aaaa =
			zone_make_records(b->arena, PACKET_TYPE_AAAA, group->members, group->n);
	}
	e->kind = ZONE_ADDRESSES;
	e->is_swarm = b->is_swarm;
	e->owner = b->owner;
	e->members = group->members;
	e->a = group->a;
	e->aaaa = group->aaaa;
}

/* May a name end in @label?  With a dot, a neighbour could choose its last part freely. */
static bool zone_may_append(const struct builder *b, const char *label)
{
	return b->owner == 0 || !strchr(label, '.');
}

/* Bind @label in the four forms listed in zone.h. */
static void zone_bind_forms(struct builder *b, const char *label, struct group *group)
{
	char text[PACKET_NAME_MAX + 1];
	const char *d = b->spec->deployment;
	bool has_short_forms = zone_may_append(b, label) &&
			       jaco_short_name_may_own(label, d, b->owner != 0 && b->spec->is_copy);

	if (has_short_forms)
		zone_bind_name(b, label, group);
	if (jaco_str_format(text, sizeof(text), "%s.%s", label, d))
		zone_bind_name(b, text, group);
	if (jaco_str_format(text, sizeof(text), "%s.%s.%s", label, d, ZONE_DOMAIN))
		zone_bind_name(b, text, group);
	if (has_short_forms && jaco_str_format(text, sizeof(text), "%s.%s", label, ZONE_DOMAIN))
		zone_bind_name(b, text, group);
}

/* Build the wire-format name that SRV and PTR answers point to; clients resolve it in this zone.
 * It is not <slot>.<service>, because databases that look up their clients treat a name that starts
 * with a number and a dot as a forged address. */
static void zone_make_target(struct builder *b, const struct zone_replica_spec *replica,
			     struct zone_member *out_member)
{
	char text[PACKET_NAME_MAX + 1];
	uint8_t name[PACKET_NAME_MAX + PACKET_SLACK];
	size_t n = 0;

	if (jaco_str_format(text, sizeof(text), "%s.%s.%s", replica->id, b->spec->deployment,
			    ZONE_DOMAIN))
		n = packet_name_from_text(text, name);
	*out_member = (struct zone_member){.addr = replica->addr,
					   .addr6 = replica->addr6,
					   .target_n = (uint16_t)n,
					   .is_near = replica->is_near};
	if (b->omits_ipv6)
		out_member->addr6 = (struct jaco_netmatch_ip){.b = {0}};
	if (n > 0)
		out_member->target = jaco_arena_memdup(b->arena, name, n);
}

static bool zone_replica_is_listed(const struct zone_replica_spec *replica, bool also_started)
{
	return replica->addr != 0 &&
	       (replica->is_eligible || (also_started && replica->is_started));
}

static struct group zone_select_replicas(struct builder *b, const struct zone_service_spec *service,
					 const struct zone_member *members, const char *host,
					 bool also_started)
{
	struct group group = {.n = 0};
	size_t cap = 0;

	for (size_t i = 0; i < service->n_replicas; i++) {
		const struct zone_replica_spec *replica = &service->replicas[i];

		if (!zone_replica_is_listed(replica, also_started) ||
		    (host && !jaco_str_eq_nocase(replica->host, host)) ||
		    zone_members_have(group.members, group.n, replica->addr))
			continue;
		group.members = jaco_arena_grow(b->arena, group.members, &cap, group.n + 1,
						sizeof(*group.members));
		group.members[group.n++] = members[i];
	}
	return group;
}

/* The service's eligible replicas on @host (NULL: all hosts), or else its started ones. */
static struct group zone_make_group(struct builder *b, const struct zone_service_spec *service,
				    const struct zone_member *members, const char *host)
{
	struct group group = zone_select_replicas(b, service, members, host, false);

	return group.n > 0 ? group : zone_select_replicas(b, service, members, host, true);
}

static void zone_bind_ptr(struct builder *b, const char *text, const struct zone_member *member)
{
	uint8_t name[PACKET_NAME_MAX + PACKET_SLACK];
	struct zone_entry *e =
		names_put(&b->zone->names, b->arena, name, packet_name_from_text(text, name));

	e->kind = ZONE_POINTER;
	e->members = jaco_arena_memdup(b->arena, member, sizeof(*member));
}

static void zone_bind_ptrs(struct builder *b, const struct zone_member *member)
{
	static const char digits[] = "0123456789abcdef", tail[] = "ip6.arpa";
	uint32_t a = member->addr;
	char text[4 * sizeof(member->addr6) + sizeof(tail)], *to = text;

	if (a == 0 || member->target_n == 0)
		return;
	(void)jaco_str_format(text, sizeof(text), "%u.%u.%u.%u.in-addr.arpa", a & 255, a >> 8 & 255,
			      a >> 16 & 255, a >> 24); /* always fits */
	zone_bind_ptr(b, text, member);
	if (!zone_member_has_addr6(member))
		return;
	for (size_t i = sizeof(member->addr6); i-- > 0;) {
		*to++ = digits[member->addr6.b[i] & 15];
		*to++ = '.';
		*to++ = digits[member->addr6.b[i] >> 4];
		*to++ = '.';
	}
	memcpy(to, tail, sizeof(tail));
	zone_bind_ptr(b, text, member);
}

/* Bind the service's name and aliases to @group, each with an optional @prefix. */
static void zone_bind_service_names(struct builder *b, const struct zone_service_spec *service,
				    const char *prefix, struct group *group)
{
	char text[PACKET_NAME_MAX + 1];

	for (size_t i = 0; i <= service->n_aliases; i++) {
		const char *name = i == 0 ? service->name : service->aliases[i - 1];

		if (!prefix)
			zone_bind_forms(b, name, group);
		else if (jaco_str_format(text, sizeof(text), "%s.%s", prefix, name))
			zone_bind_forms(b, text, group);
	}
}

/* Bind the names that Docker Swarm gives a service, for applications that expect them.  Real names
 * take precedence: a service "tasks" in deployment "web" keeps tasks.web. */
static void zone_bind_swarm_names(struct builder *b, const struct zone_service_spec *service,
				  struct group *group)
{
	char text[PACKET_NAME_MAX + 1];

	b->is_swarm = true;
	zone_bind_service_names(b, service, "tasks", group);
	if (zone_may_append(b, service->name)) {
		const char *d = b->spec->deployment;

		if (jaco_str_format(text, sizeof(text), "%s_%s", d, service->name))
			zone_bind_name(b, text, group);
		if (jaco_str_format(text, sizeof(text), "tasks.%s_%s", d, service->name))
			zone_bind_name(b, text, group);
	}
	b->is_swarm = false;
}

static void zone_bind_host(struct builder *b, const struct zone_service_spec *service,
			   const char *host, struct group *group)
{
	char text[PACKET_NAME_MAX + 1];

	for (size_t i = 0; i <= service->n_aliases; i++) {
		const char *name = i == 0 ? service->name : service->aliases[i - 1];

		if (jaco_str_format(text, sizeof(text), "%s.%s.%s.%s", host, name,
				    b->spec->deployment, ZONE_DOMAIN))
			zone_bind_name(b, text, group);
	}
}

/* Names in the alias zone are single labels, so services with a dot in their name are skipped. */
static void zone_bind_alias_zone(struct builder *b, const struct zone_service_spec *service,
				 const char *alias_zone, const char *host, struct group *group)
{
	char text[PACKET_NAME_MAX + 1];

	if (alias_zone && !strchr(service->name, '.') &&
	    jaco_str_format(text, sizeof(text), "%s-%s%s%s.%s", b->spec->deployment, service->name,
			    host ? "-" : "", host ? host : "", alias_zone))
		zone_bind_name(b, text, group);
}

/* Does an earlier replica have the same host?  Each host gets only one group. */
static bool zone_is_host_done(const struct zone_service_spec *service, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (jaco_str_eq_nocase(service->replicas[i].host, service->replicas[at].host))
			return true;
	return false;
}

/* The names of the replica's container in docker compose, which counts from 1: shop-db-1, and
 * shop_db_1 in its first version.  A project my_shop is the deployment my-shop.  Like the names of
 * Swarm, these give way to all others, such as the id of the next replica. */
static void zone_bind_compose_names(struct builder *b, const char *service, const char *slot,
				    struct group *one)
{
	char project[PACKET_NAME_MAX + 1], text[PACKET_NAME_MAX + 1];
	uint64_t index;

	if (!jaco_str_to_u64(slot, UINT32_MAX, &index) || !zone_may_append(b, service))
		return;
	(void)jaco_str_copy(project, sizeof(project), b->spec->deployment);
	b->is_swarm = true;
	for (;;) {
		for (const char *mark = "-_"; *mark; mark++)
			if (jaco_str_format(text, sizeof(text), "%s%c%s%c%u", project, *mark,
					    service, *mark, (unsigned)index + 1))
				zone_bind_name(b, text, one);
		if (!strchr(project, '-'))
			break;
		for (char *dash = project; (dash = strchr(dash, '-'));)
			*dash = '_';
	}
	b->is_swarm = false;
}

/* During a start-first rollout two replicas share a slot; zone_bind_name() merges them. */
static void zone_bind_replica(struct builder *b, const struct zone_service_spec *service,
			      const struct zone_replica_spec *replica, struct zone_member *member)
{
	struct group one = {.members = member, .n = zone_replica_is_listed(replica, true) ? 1 : 0};

	zone_bind_forms(b, replica->id, &one);
	zone_bind_service_names(b, service, replica->slot, &one);
	zone_bind_compose_names(b, service->name, replica->slot, &one);
	zone_bind_ptrs(b, member);
}

static void zone_build_service(struct builder *b, const struct zone_service_spec *service,
			       const char *alias_zone)
{
	struct zone_member *members =
		jaco_arena_alloc_n(b->arena, service->n_replicas + 1, sizeof(*members));
	struct group all;

	for (size_t i = 0; i < service->n_replicas; i++)
		zone_make_target(b, &service->replicas[i], &members[i]);
	all = zone_make_group(b, service, members, NULL);
	zone_bind_service_names(b, service, NULL, &all);
	zone_bind_swarm_names(b, service, &all);
	zone_bind_alias_zone(b, service, alias_zone, NULL, &all);
	for (size_t i = 0; i < service->n_replicas; i++) {
		const char *host = service->replicas[i].host;
		struct group on_host;

		zone_bind_replica(b, service, &service->replicas[i], &members[i]);
		if (zone_is_host_done(service, i))
			continue;
		on_host = zone_make_group(b, service, members, host);
		zone_bind_host(b, service, host, &on_host);
		zone_bind_alias_zone(b, service, alias_zone, host, &on_host);
	}
}

/* Bind a name that exists only as the parent of other names, unless it has records of its own. */
static void zone_bind_empty(struct builder *b, const char *text, enum zone_kind kind)
{
	struct zone_entry *e = zone_put_entry(b, text);

	if (e && e->kind == ZONE_NOTHING)
		e->kind = (uint8_t)kind;
}

static void zone_build_scope(struct zone_table *table, struct zone *zone,
			     const struct zone_spec *spec, const char *alias_zone)
{
	struct builder b = {.zone = zone, .spec = spec, .arena = &table->arena};
	char text[PACKET_NAME_MAX + 1];
	size_t n_expected = 4;

	for (size_t i = 0; i < spec->n_services; i++)
		n_expected +=
			(1 + spec->services[i].n_aliases) * (8 + 5 * spec->services[i].n_replicas) +
			2 + 5 * spec->services[i].n_replicas;
	zone->table = table;
	zone->deployment = jaco_arena_strdup(&table->arena, spec->deployment);
	zone->network = jaco_arena_strdup(&table->arena, spec->network);
	zone->is_internal = spec->is_internal;
	names_init(&zone->names, &table->arena, n_expected);
	for (size_t i = 0; i < spec->n_services; i++)
		zone_build_service(&b, &spec->services[i], alias_zone);
	zone_bind_empty(&b, ZONE_DOMAIN, ZONE_APEX);
	if (alias_zone)
		zone_bind_empty(&b, alias_zone, ZONE_APEX);
	if (jaco_str_format(text, sizeof(text), "%s.%s", spec->deployment, ZONE_DOMAIN))
		zone_bind_empty(&b, text, ZONE_EMPTY);
}

static bool zone_specs_are_neighbours(const struct zone_spec *a, const struct zone_spec *b)
{
	return a->shared && jaco_str_eq(a->shared, b->shared) &&
	       !jaco_str_eq(a->deployment, b->deployment);
}

static int zone_compare_ranks(const void *a, const void *b)
{
	const struct zone_spec *const *x = a, *const *y = b;

	if ((*x)->rank != (*y)->rank)
		return (*x)->rank < (*y)->rank ? -1 : 1;
	return strcmp((*x)->deployment, (*y)->deployment);
}

/* Collect the names that the deployment of @own has in its other networks, on any node.  A query
 * for one of them falls through to the client's other zones; it never gets a neighbour instead, not
 * even before the client's addresses are known. */
static void zone_build_reserved(struct zone *reserved, struct jaco_arena *arena,
				const struct zone_table_spec *spec, const struct zone_spec *own)
{
	names_init(&reserved->names, arena, 16);
	for (size_t i = 0; i < spec->n_scopes; i++) {
		struct builder b = {.zone = reserved, .spec = &spec->scopes[i], .arena = arena};

		if (b.spec == own || !jaco_str_eq(b.spec->deployment, own->deployment))
			continue;
		for (size_t k = 0; k < b.spec->n_services; k++)
			zone_build_service(&b, &b.spec->services[k], spec->alias_zone);
	}
}

static void zone_bind_neighbour(struct builder *b, const char *alias_zone)
{
	struct zone *zone = b->zone;
	char text[PACKET_NAME_MAX + 1];

	for (size_t i = 0; i < b->spec->n_services; i++)
		zone_build_service(b, &b->spec->services[i], alias_zone);
	if (jaco_str_format(text, sizeof(text), "%s.%s", b->spec->deployment, ZONE_DOMAIN))
		zone_bind_empty(b, text, ZONE_EMPTY);
	for (size_t i = 0; i < b->spec->n_subnets; i++) {
		zone->neighbours = jaco_arena_append(b->arena, zone->neighbours, zone->n_neighbours,
						     sizeof(*zone->neighbours));
		zone->neighbours[zone->n_neighbours++] = b->spec->subnets[i];
	}
}

/* Add the names of the other members of its shared network to the @zone of @own. */
static void zone_bind_neighbours(struct zone *zone, const struct zone_table_spec *spec,
				 const struct zone_spec *own)
{
	jaco_auto(jaco_arena) struct jaco_arena scratch = JACO_ARENA_INIT;
	const struct zone_spec **others =
		jaco_arena_alloc_n(&scratch, spec->n_scopes, sizeof(const struct zone_spec *));
	struct zone reserved = {.table = zone->table};
	struct builder b = {.zone = zone,
			    .arena = &zone->table->arena,
			    .reserved = &reserved,
			    .omits_ipv6 = !own->has_ipv6};
	size_t n = 0;

	for (size_t i = 0; i < spec->n_scopes; i++)
		if (zone_specs_are_neighbours(own, &spec->scopes[i]))
			others[n++] = &spec->scopes[i];
	qsort(others, n, sizeof(const struct zone_spec *), zone_compare_ranks);
	zone_build_reserved(&reserved, &scratch, spec, own);
	for (size_t i = 0; i < n; i++) {
		b.spec = others[i];
		b.owner = (uint16_t)JACO_MIN(i + 1, (size_t)UINT16_MAX);
		zone_bind_neighbour(&b, spec->alias_zone);
	}
}

static void zone_add_foreign(struct zone_table *table, const char *text)
{
	uint8_t name[PACKET_NAME_MAX + PACKET_SLACK];
	size_t n = packet_name_from_text(text, name);

	if (n > 0)
		names_put(&table->foreign, &table->arena, name, n)->kind = ZONE_REFUSED;
}

/* Add the scope's names that lie outside our own domains, so that other scopes are refused them. */
static void zone_add_foreign_scope(struct zone_table *table, const struct zone_spec *spec)
{
	char text[PACKET_NAME_MAX + 1];

	for (size_t i = 0; i < spec->n_services; i++) {
		const struct zone_service_spec *service = &spec->services[i];

		for (size_t j = 0; j <= service->n_aliases; j++) {
			const char *name = j == 0 ? service->name : service->aliases[j - 1];

			if (jaco_str_format(text, sizeof(text), "%s.%s", name, spec->deployment))
				zone_add_foreign(table, text);
			if (jaco_str_format(text, sizeof(text), "tasks.%s.%s", name,
					    spec->deployment))
				zone_add_foreign(table, text);
		}
		for (size_t j = 0; j < service->n_replicas; j++) {
			const struct zone_replica_spec *replica = &service->replicas[j];

			if (jaco_str_format(text, sizeof(text), "%s.%s.%s", replica->slot,
					    service->name, spec->deployment))
				zone_add_foreign(table, text);
			if (jaco_str_format(text, sizeof(text), "%s.%s", replica->id,
					    spec->deployment))
				zone_add_foreign(table, text);
		}
	}
}

static bool zone_is_in_pool(const struct zone_table_spec *spec, const struct jaco_netmatch *net)
{
	for (size_t i = 0; i < spec->n_pool; i++)
		if (spec->pool[i].bits <= net->bits &&
		    jaco_netmatch_contains(&spec->pool[i], &net->ip))
			return true;
	return false;
}

static void zone_add_ranges(struct zone_table *table, const struct zone_table_spec *spec)
{
	size_t n = spec->n_pool;

	for (size_t i = 0; i < spec->n_scopes; i++)
		n += spec->scopes[i].n_subnets;
	table->ranges = jaco_arena_alloc_n(&table->arena, n + 1, sizeof(*table->ranges));
	for (size_t i = 0; i < spec->n_pool; i++)
		table->ranges[table->n_ranges++] = spec->pool[i];
	for (size_t i = 0; i < spec->n_scopes; i++)
		for (size_t j = 0; j < spec->scopes[i].n_subnets; j++)
			if (!zone_is_in_pool(spec, &spec->scopes[i].subnets[j]))
				table->ranges[table->n_ranges++] = spec->scopes[i].subnets[j];
}

/* Append the address of every replica in one served scope to @specs. */
static void zone_collect_sources(const struct zone_spec *spec, const struct zone *zone,
				 struct source_spec **specs, size_t *n, size_t *cap)
{
	for (size_t i = 0; i < spec->n_services; i++) {
		const struct zone_service_spec *service = &spec->services[i];

		for (size_t j = 0; j < service->n_replicas; j++) {
			const struct zone_replica_spec *replica = &service->replicas[j];

			if (replica->addr == 0)
				continue;
			*specs = jaco_grow(*specs, cap, *n + 1, sizeof(**specs));
			(*specs)[(*n)++] = (struct source_spec){spec->deployment, replica->id,
								replica->host, zone, replica->addr};
		}
	}
}

static void zone_build_sources(struct zone_table *table, const struct zone_table_spec *spec)
{
	jaco_auto(jaco_ptr) struct source_spec *specs = NULL;
	size_t n = 0, cap = 0, n_zones = 0;

	for (size_t i = 0; i < spec->n_scopes; i++)
		if (spec->scopes[i].is_served)
			zone_collect_sources(&spec->scopes[i], &table->zones[n_zones++], &specs, &n,
					     &cap);
	sources_build(&table->sources, &table->arena, specs, n);
}

static void zone_collect_resolvers(const struct zone_service_spec *service,
				   struct resolver_spec **specs, size_t *n, size_t *cap)
{
	for (size_t i = 0; i < service->n_replicas; i++) {
		if (service->replicas[i].addr == 0)
			continue;
		*specs = jaco_grow(*specs, cap, *n + 1, sizeof(**specs));
		(*specs)[(*n)++] = (struct resolver_spec){
			{service->resolvers, service->n_resolvers}, service->replicas[i].addr};
	}
}

static bool zone_spec_has_resolvers(const struct zone_table_spec *spec)
{
	for (size_t i = 0; i < spec->n_scopes; i++)
		for (size_t j = 0; j < spec->scopes[i].n_services; j++)
			if (spec->scopes[i].services[j].n_resolvers > 0)
				return true;
	return false;
}

/* Map the address of every replica in a served scope to the DNS servers of its service. */
static void zone_build_resolvers(struct zone_table *table, const struct zone_table_spec *spec)
{
	jaco_auto(jaco_ptr) struct resolver_spec *specs = NULL;
	size_t n = 0, cap = 0;

	if (!zone_spec_has_resolvers(spec))
		return;
	for (size_t i = 0; i < spec->n_scopes; i++)
		for (size_t j = 0; spec->scopes[i].is_served && j < spec->scopes[i].n_services; j++)
			zone_collect_resolvers(&spec->scopes[i].services[j], &specs, &n, &cap);
	resolvers_build(&table->resolvers, &table->arena, specs, n);
}

bool zone_table_is_separable(const struct zone_table_spec *spec)
{
	for (size_t i = 0; i < spec->n_scopes; i++) {
		if (spec->scopes[i].shared)
			return false;
		for (size_t j = 0; j < spec->scopes[i].n_subnets; j++)
			if (!zone_is_in_pool(spec, &spec->scopes[i].subnets[j]))
				return false;
	}
	return !zone_spec_has_resolvers(spec);
}

static int zone_check_spec(const struct zone_table_spec *spec, struct jaco_err *err)
{
	uint8_t name[PACKET_NAME_MAX + PACKET_SLACK];

	if (spec->alias_zone && packet_name_from_text(spec->alias_zone, name) == 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "alias zone \"%s\" is not a name",
				    spec->alias_zone);
	for (size_t i = 0; i < spec->n_scopes; i++)
		for (size_t j = 0; j < i && spec->scopes[i].is_served; j++)
			if (spec->scopes[j].is_served &&
			    jaco_str_eq(spec->scopes[i].deployment, spec->scopes[j].deployment) &&
			    jaco_str_eq(spec->scopes[i].network, spec->scopes[j].network))
				return jaco_err_set(
					err, JACO_VALIDATION_FAILED, "scope %s/%s is given twice",
					spec->scopes[i].deployment, spec->scopes[i].network);
	return 0;
}

int zone_table_build(const struct zone_table_spec *spec, struct zone_table **out_table,
		     struct jaco_err *err)
{
	struct zone_table *table;

	if (zone_check_spec(spec, err) < 0)
		return -(int)err->code;
	table = jaco_alloc(sizeof(*table));
	table->arena = jaco_arena_sized(1024); /* all that most tables without a zone need */
	table->serial = spec->serial;
	table->directory = spec->directory;
	table->domain_n = packet_name_from_text(ZONE_DOMAIN, table->domain);
	if (spec->alias_zone)
		table->alias_zone_n = packet_name_from_text(spec->alias_zone, table->alias_zone);
	names_init(&table->foreign, &table->arena, 16);
	zone_add_ranges(table, spec);
	table->zones = jaco_arena_alloc_n(&table->arena, spec->n_scopes + 1, sizeof(*table->zones));
	for (size_t i = 0; i < spec->n_scopes; i++) {
		zone_add_foreign_scope(table, &spec->scopes[i]);
		if (!spec->scopes[i].is_served)
			continue;
		zone_build_scope(table, &table->zones[table->n_zones], &spec->scopes[i],
				 spec->alias_zone);
		if (spec->scopes[i].shared)
			zone_bind_neighbours(&table->zones[table->n_zones], spec, &spec->scopes[i]);
		table->n_zones++;
	}
	zone_build_sources(table, spec);
	zone_build_resolvers(table, spec);
	*out_table = table;
	return 0;
}

void zone_table_free(struct zone_table *table)
{
	if (!table)
		return;
	jaco_arena_fini(&table->arena);
	jaco_free(table);
}
