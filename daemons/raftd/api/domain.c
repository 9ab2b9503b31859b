/* SPDX-License-Identifier: Apache-2.0
 *
 * domain.c - serves cluster.domain, which turns the public zone on and off. */
#include <libpsl.h>
#include <string.h>

#include "daemons/raftd/raftd.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/domain.h"
#include "libjaco/model/name.h"
#include "libjaco/wire/records.h"

/* These leave room for the names of the servers and the challenges. */
#define ZONE_MAX  180
#define LABEL_MAX 30

static int domain_check_ports(struct draft *txn, const char *name, struct jaco_err *err)
{
	struct jaco_port port;
	int rc;

	RAFTD_FOREACH(txn->raftd, jaco_keys_tcproute(txn->arena, ""), wire_tcproute, route,
		      txn->arena, rc, err)
		if (jaco_records_ports(&route, &port) && jaco_domain_conflicts(&port))
			return jaco_err_set(err, JACO_PORT_CONFLICT,
					    "cannot serve %s: %s/%s publishes port 53, which the "
					    "nodes need for it. Remove that port first",
					    name, route.deployment, route.service);
	return rc;
}

/* The delegation would hide all other records of the name, such as those for mail. */
static int domain_check_new(struct draft *txn, const char *name, struct jaco_err *err)
{
	const char *registered = psl_registrable_domain(psl_builtin(), name);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_route route;
	int rc = store_next(&txn->raftd->node.store,
			    jaco_keys_route(txn->arena, jaco_arena_printf(txn->arena, "%s/", name)),
			    key, &wire_route_desc, txn->arena, &route, NULL, err);

	if (rc > 0 || !registered || jaco_str_eq(registered, name))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "cannot serve %s: it %s. Use a subdomain that has no other "
				    "use, such as edge.%s",
				    name, rc > 0 ? "has a route" : "is a registered domain",
				    registered ? registered : "example.com");
	if (strlen(name) > ZONE_MAX || strcspn(name, ".") > LABEL_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the name is too long: use at most %d characters, and %d "
				    "before the first dot",
				    ZONE_MAX, LABEL_MAX);
	return rc;
}

static int domain_check_name(struct draft *txn, const char *name, const char *current,
			     struct jaco_err *err)
{
	if (jaco_name_check_domain(name, false, err) < 0 ||
	    (!jaco_str_eq(current, name) && domain_check_new(txn, name, err) < 0))
		return jaco_err_pass(err);
	if (current && !jaco_str_eq(current, name))
		return jaco_err_set(
			err, JACO_CONFLICT,
			"the cluster already serves %s, and names that point there would "
			"stop resolving. To replace it, first run: jaco cluster domain "
			"--off",
			current);
	return domain_check_ports(txn, name, err);
}

int raftd_on_cluster_domain(struct raftd *raftd, struct jaco_call *call,
			    const struct wire_domain_change *req, struct jaco_err *err)
{
	const char *key = jaco_keys_cluster_domain(call->arena, "");
	char *name = jaco_arena_strdup(call->arena, req->name ? req->name : "");
	uint64_t applied = raftd->node.store.machine.applied, revision = 0;
	struct wire_cluster_domain old = {.name = NULL}, record = {.name = name};
	struct draft txn = api_begin(raftd, call);

	jaco_name_fold_domain(name);
	if (req->off == (req->name != NULL))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "give either name or off");
	if (store_get(&raftd->node.store, key, &wire_cluster_domain_desc, call->arena, &old,
		      &revision, err) < 0 ||
	    (!req->off && domain_check_name(&txn, name, old.name, err) < 0))
		return jaco_err_pass(err);
	if (req->off && !old.name) {
		api_reply_changed(raftd, call, applied, NULL);
		return 0;
	}
	record.serial = JACO_MAX(applied, old.serial + 1); /* not reused after --off either */
	if (req->off)
		draft_delete(&txn, key);
	else
		draft_replace(&txn, key, revision, &wire_cluster_domain_desc, &record);
	if (req->off || !old.name)
		draft_audit(&txn, JACO_AUDIT_CLUSTER_DOMAIN, call->identity,
			    (const char *const[]){"domain", req->off ? old.name : name, "state",
						  req->off ? "off" : "on", NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}
