/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/claim.h"

#include <string.h>

#include "libjaco/daemon/keys.h"
#include "libjaco/wire/records.h"

#define PORTS_NAMED_MAX 1024 /* each takes up to three of JACO_TXN_OPS_MAX conditions */

static void take_key(struct draft *txn, struct raftd *raftd, const char *key)
{
	struct jaco_err err = JACO_ERR_INIT;
	uint64_t revision = 0;

	/* absent, or as admission has found it */
	(void)machine_get(&raftd->node.store.machine, KV_TEXT(key), NULL, &revision, &err);
	draft_compare(txn, key, revision);
}

/* The first deployment with a loopback port has the plain key; the others append their name. */
static const char *claim_port_key(struct draft *txn, const struct jaco_port *port, const char *name)
{
	const char *key = jaco_records_tcproute_key(port, txn->arena);
	struct jaco_err ignored = JACO_ERR_INIT; /* admission has just read the record */
	struct wire_tcproute first;
	int rc = store_get(&txn->raftd->node.store, key, &wire_tcproute_desc, txn->arena, &first,
			   NULL, &ignored);

	return rc > 0 && strcmp(first.deployment, name) != 0
		       ? jaco_arena_printf(txn->arena, "%s/%s", key, name)
		       : key;
}

/* Each address has a key of its own.  If the port has any, another deployment can add one, which
 * changes the mark of guard_ranges(). */
static int take_port(struct draft *txn, struct raftd *raftd, const struct jaco_port *port,
		     struct jaco_err *err)
{
	const char *whole = jaco_records_tcproute_prefix(port, txn->arena);
	const char *prefix = jaco_arena_printf(txn->arena, "%s/", whole);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_tcproute any;
	int rc = store_next(&raftd->node.store, prefix, key, &wire_tcproute_desc, txn->arena, &any,
			    NULL, err);

	if (rc < 0)
		return rc;
	if (port->host_ip)
		take_key(txn, raftd, whole);
	if (rc > 0)
		take_key(txn, raftd, jaco_keys_publishing(txn->arena, "ports"));
	else
		draft_compare_empty(txn, prefix);
	return 0;
}

/* A range and a port in it have different keys.  So each kind leaves a mark: ports depend on the
 * ranges that were seen, ranges on both.  Ports do not wait for other ports, but where they are too
 * many to name each. */
static void guard_ranges(struct draft *txn, const struct apply *apply)
{
	static const char ports[] = "/publishing/ports", ranges[] = "/publishing/ranges";
	const struct jaco_manifest *manifest = apply->manifest;
	const struct wire_counter mark = {.next = 0}; /* its revision is what counts */
	size_t n_ranges = 0;

	for (size_t i = 0; i < manifest->n_published; i++)
		n_ranges += manifest->published[i].port.more > 0;
	if (manifest->n_published > 0)
		take_key(txn, apply->raftd, ranges);
	if (n_ranges > 0 || manifest->n_published > PORTS_NAMED_MAX)
		take_key(txn, apply->raftd, ports);
	if (n_ranges > 0)
		draft_put(txn, ranges, &wire_counter_desc, &mark);
	if (n_ranges < manifest->n_published)
		draft_put(txn, ports, &wire_counter_desc, &mark);
}

static int take_ports(struct draft *txn, const struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;

	guard_ranges(txn, apply);
	if (manifest->n_published > PORTS_NAMED_MAX)
		return 0;
	for (size_t i = 0; i < manifest->n_published; i++)
		if (manifest->published[i].port.more == 0 &&
		    take_port(txn, apply->raftd, &manifest->published[i].port, err) < 0)
			return -(int)err->code;
	return 0;
}

int claim_ingress(struct draft *txn, const struct apply *apply, uint64_t revision,
		  struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;
	struct jaco_arena *arena = txn->arena;
	const char **keys = jaco_arena_alloc_n(
		arena, manifest->n_routes + manifest->n_published + 1, sizeof(*keys));
	size_t n = 0;

	for (size_t i = 0; i < manifest->n_routes; i++)
		keys[n++] = jaco_records_route_key(manifest->routes[i].domain,
						   manifest->routes[i].path, arena);
	for (size_t i = 0; i < manifest->n_published; i++)
		keys[n++] = claim_port_key(txn, &manifest->published[i].port, manifest->deployment);
	if (deploy_drop_ingress(txn, apply->raftd, manifest->deployment, keys, n, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < n; i++)
		take_key(txn, apply->raftd, keys[i]);
	if (manifest->n_routes > 0)
		take_key(txn, apply->raftd,
			 jaco_keys_publishing(arena, JACO_RECORDS_DASHBOARD_MARKER));
	if (take_ports(txn, apply, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < manifest->n_routes; i++)
		draft_put(txn, keys[i], &wire_route_desc,
			  jaco_records_route(manifest, i, revision, arena));
	for (size_t i = 0; i < manifest->n_published; i++)
		draft_put(txn, keys[manifest->n_routes + i], &wire_tcproute_desc,
			  jaco_records_tcproute(&manifest->published[i], manifest->deployment,
						arena));
	return 0;
}
