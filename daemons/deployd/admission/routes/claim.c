/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/routes/claim.h"

#include "daemons/deployd/admission/routes/override.h"
#include "daemons/deployd/admission/routes/retarget.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/records.h"

#define PORTS_NAMED_MAX 1024 /* each takes up to three of JACO_TXN_OPS_MAX conditions */

/* The key must stay absent, or as admission has found it. */
static void claim_key(struct draft *txn, const struct api_facts *facts, const char *key)
{
	draft_compare(txn, key, api_facts_get_version(facts, key));
}

/* The first deployment with a loopback port has the plain key; the others append their name. */
static const char *claim_port_key(const struct api_facts *facts, const struct jaco_port *port,
				  const char *name)
{
	const char *key = jaco_records_tcproute_key(port, facts->arena);
	const struct wire_tcproute *first = jaco_view_get(facts->view, key);

	return first && !jaco_str_eq(first->deployment, name)
		       ? jaco_arena_printf(facts->arena, "%s/%s", key, name)
		       : key;
}

/* Each address has a key of its own.  If the port has any, another deployment can add one, which
 * changes the mark of claim_guard_ranges(). */
static void claim_port(struct draft *txn, const struct api_facts *facts,
		       const struct jaco_port *port)
{
	const char *whole = jaco_records_tcproute_prefix(port, txn->arena);
	const char *prefix = jaco_arena_printf(txn->arena, "%s/", whole);

	if (port->host_ip)
		claim_key(txn, facts, whole);
	if (jaco_view_count(facts->view, prefix) > 0)
		claim_key(txn, facts, jaco_keys_publishing(txn->arena, "ports"));
	else
		draft_compare_empty(txn, prefix);
}

/* A range and a port in it have different keys.  So each kind leaves a mark: ports depend on the
 * ranges that were seen, ranges on both.  Ports do not wait for other ports, but where they are too
 * many to name each. */
static void claim_guard_ranges(struct draft *txn, const struct api_facts *facts,
			       const struct jaco_manifest *manifest)
{
	static const char ports[] = "/publishing/ports", ranges[] = "/publishing/ranges";
	const struct wire_counter mark = {.next = 0}; /* its revision is what counts */
	size_t n_ranges = 0;

	for (size_t i = 0; i < manifest->n_published; i++)
		n_ranges += manifest->published[i].port.more > 0;
	if (manifest->n_published > 0)
		claim_key(txn, facts, ranges);
	if (n_ranges > 0 || manifest->n_published > PORTS_NAMED_MAX)
		claim_key(txn, facts, ports);
	if (n_ranges > 0)
		draft_put(txn, ranges, &wire_counter_desc, &mark);
	if (n_ranges < manifest->n_published)
		draft_put(txn, ports, &wire_counter_desc, &mark);
}

static void claim_ports(struct draft *txn, const struct api_facts *facts,
			const struct jaco_manifest *manifest)
{
	claim_guard_ranges(txn, facts, manifest);
	if (manifest->n_published > PORTS_NAMED_MAX)
		return;
	for (size_t i = 0; i < manifest->n_published; i++)
		if (manifest->published[i].port.more == 0)
			claim_port(txn, facts, &manifest->published[i].port);
}

void claim_release(struct draft *txn, const struct api_facts *facts, const char *deployment,
		   const struct wire_strs *keep)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, "/route/", entry)
		if (jaco_str_eq(((const struct wire_route *)entry->msg)->deployment, deployment) &&
		    !wire_strs_has(keep, entry->key))
			draft_delete(txn, entry->key);
	JACO_VIEW_FOREACH(facts->view, "/tcproute/", entry)
		if (jaco_str_eq(((const struct wire_tcproute *)entry->msg)->deployment,
				deployment) &&
		    !wire_strs_has(keep, entry->key))
			draft_delete(txn, entry->key);
}

/* jaco maintenance may end before the rollout does, so the route keeps its earlier targets. */
static void claim_put_route(struct draft *txn, const struct apply *apply,
			    const struct wire_deployment *deployment, const char *key, size_t index)
{
	const struct jaco_view_entry *entry = jaco_view_entry(apply->facts->view, key);
	struct wire_route *old = entry ? jaco_view_copy(entry, txn->arena) : NULL;
	struct wire_route *route =
		jaco_records_route(apply->manifest, index, deployment->revision, txn->arena);

	if (old && override_has_maintenance(&apply->env))
		old->maintenance = false;
	override_add_login(&apply->env, route, txn->arena);
	retarget_route(apply, deployment, old, route);
	override_add_maintenance(&apply->env, route);
	draft_put(txn, key, &wire_route_desc, route);
}

void claim_ingress(struct draft *txn, const struct apply *apply,
		   const struct wire_deployment *deployment)
{
	const struct jaco_manifest *manifest = apply->manifest;
	const struct api_facts *facts = apply->facts;
	struct jaco_arena *arena = txn->arena;
	const char **keys = jaco_arena_alloc_n(
		arena, manifest->n_routes + manifest->n_published + 1, sizeof(*keys));
	size_t n = 0;

	for (size_t i = 0; i < manifest->n_routes; i++)
		keys[n++] = jaco_records_route_key(manifest->routes[i].domain,
						   manifest->routes[i].path, arena);
	for (size_t i = 0; i < manifest->n_published; i++)
		keys[n++] =
			claim_port_key(facts, &manifest->published[i].port, manifest->deployment);
	claim_release(txn, facts, manifest->deployment, &(struct wire_strs){keys, n});
	for (size_t i = 0; i < n; i++)
		claim_key(txn, facts, keys[i]);
	if (manifest->n_routes > 0)
		claim_key(txn, facts, jaco_keys_publishing(arena, JACO_RECORDS_DASHBOARD_MARKER));
	claim_ports(txn, facts, manifest);
	for (size_t i = 0; i < manifest->n_routes; i++)
		claim_put_route(txn, apply, deployment, keys[i], i);
	for (size_t i = 0; i < manifest->n_published; i++)
		draft_put(txn, keys[manifest->n_routes + i], &wire_tcproute_desc,
			  jaco_records_tcproute(&manifest->published[i], manifest->deployment,
						arena));
}
