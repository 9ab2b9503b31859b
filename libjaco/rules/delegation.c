/* SPDX-License-Identifier: Apache-2.0
 *
 * delegation.c - judges the parent zone by the newest check that a reachable member reports.
 *
 * The delegation is missing without any NS record, and stale if a record is lacking or surplus.
 * Whatever records a silent member has count as correct, since it may only be down. */
#include "libjaco/rules/delegation.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"

static void delegation_add(struct jaco_delegation_records *list, struct wire_dns_record record,
			   struct jaco_arena *arena)
{
	*JACO_ARENA_APPEND(arena, list->v, list->n) = record;
}

static bool delegation_has(struct jaco_delegation_records list,
			   const struct wire_dns_record *record)
{
	for (size_t i = 0; i < list.n; i++)
		if (jaco_str_eq(list.v[i].name, record->name) &&
		    jaco_str_eq(list.v[i].value, record->value))
			return true;
	return false;
}

static struct jaco_delegation_records delegation_subtract(struct jaco_delegation_records from,
							  struct jaco_delegation_records what,
							  struct jaco_arena *arena)
{
	struct jaco_delegation_records rest = {.n = 0};

	for (size_t i = 0; i < from.n; i++)
		if (!delegation_has(what, &from.v[i]))
			delegation_add(&rest, from.v[i], arena);
	return rest;
}

/* The check of the newest serial, and of those a successful one. */
static bool delegation_is_better(const struct wire_obs_delegation *check,
				 const struct wire_obs_delegation *best)
{
	if (check->serial != best->serial)
		return check->serial > best->serial;
	return !check->unknown && (best->unknown || best->unresolved);
}

static const struct wire_obs_delegation *
delegation_find_check(const struct jaco_view *view, const struct jaco_edge *edge, const char *zone)
{
	const struct wire_obs_delegation *best = NULL;

	for (size_t i = 0; i < edge->n; i++) {
		const struct wire_obs_delegation *check =
			jaco_liveness_topic(view, edge->v[i].node->host, "delegation");

		if (check && jaco_str_eq(check->name, zone) &&
		    (!best || delegation_is_better(check, best)))
			best = check;
	}
	return best;
}

/* A member without a report may be down, so whatever records it has count as correct. */
static void delegation_add_server(struct jaco_delegation *out, const struct jaco_edge_node *one,
				  const char *zone, struct jaco_delegation_records found,
				  struct jaco_arena *arena)
{
	const char *name = jaco_domain_server(zone, one->node->host, arena);
	struct wire_dns_record ns = {.name = zone, .type = "NS", .value = name};

	if (one->report ? one->report->addresses.n == 0 : !delegation_has(found, &ns))
		return;
	out->hosts[out->n_hosts++] = one->node->host;
	delegation_add(&out->needed, ns, arena);
	for (size_t i = 0; one->report && i < one->report->addresses.n; i++) {
		const char *address = one->report->addresses.v[i];

		delegation_add(&out->needed,
			       (struct wire_dns_record){.name = name,
							.type = strchr(address, ':') ? "AAAA" : "A",
							.value = address},
			       arena);
	}
	for (size_t i = 0; !one->report && i < found.n; i++)
		if (jaco_str_eq(found.v[i].name, name))
			delegation_add(&out->needed, found.v[i], arena);
}

static enum jaco_delegation_state delegation_judge(const struct jaco_delegation *delegation,
						   const struct wire_obs_delegation *check)
{
	bool has_ns = false;

	if (check->unknown)
		return JACO_DELEGATION_UNKNOWN;
	for (size_t i = 0; i < check->records.n; i++)
		has_ns |= jaco_str_eq(check->records.v[i].type, "NS");
	if (!has_ns)
		return JACO_DELEGATION_MISSING;
	if (delegation->missing.n || delegation->stale.n)
		return JACO_DELEGATION_STALE;
	return check->unresolved ? JACO_DELEGATION_UNRESOLVED : JACO_DELEGATION_OK;
}

struct jaco_delegation jaco_delegation_read(const struct jaco_view *view,
					    const struct jaco_edge *edge, const char *zone,
					    struct jaco_arena *arena)
{
	const struct wire_obs_delegation *check = delegation_find_check(view, edge, zone);
	struct jaco_delegation out = {.state = JACO_DELEGATION_PENDING};
	struct jaco_delegation_records found = {.n = 0};

	if (check)
		found = (struct jaco_delegation_records){check->records.v, check->records.n};
	for (size_t i = 0; i < edge->n && out.n_hosts < JACO_DOMAIN_SERVERS; i++)
		delegation_add_server(&out, &edge->v[i], zone, found, arena);
	if (!check)
		return out;
	if (!check->unknown) {
		out.missing = delegation_subtract(out.needed, found, arena);
		out.stale = delegation_subtract(found, out.needed, arena);
	}
	out.serial = check->serial;
	out.state = delegation_judge(&out, check);
	return out;
}

struct jaco_delegation jaco_delegation_of(const struct jaco_view *view, struct jaco_arena *arena)
{
	const struct wire_cluster_domain *domain = jaco_keys_find_cluster_domain(view, "");
	struct jaco_edge edge;

	if (!domain)
		return (struct jaco_delegation){.state = JACO_DELEGATION_PENDING};
	jaco_edge_read(view, &edge);
	return jaco_delegation_read(view, &edge, domain->name, arena);
}

const char *jaco_delegation_format(const struct wire_dns_record *record, int width,
				   struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%-*s %-*s %s%s", width,
				 jaco_arena_printf(arena, "%s.", record->name), width ? 5 : 0,
				 record->type, record->value, record->type[0] == 'A' ? "" : ".");
}
