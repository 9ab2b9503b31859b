/* SPDX-License-Identifier: Apache-2.0
 *
 * domain.c - serves cluster.domain, which turns the public zone on and off. */
#include "daemons/raftd/deploy/feature_gate.h"
#include "daemons/raftd/raftd.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/domain.h"
#include "libjaco/model/name.h"
#include "libjaco/wire/records.h"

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

static int domain_check_name(struct draft *txn, const char *name, const char *current,
			     struct jaco_err *err)
{
	if (jaco_domain_check(name, err) < 0 ||
	    feature_gate_require(txn->raftd, txn->arena, JACO_FEATURE_DOMAIN, err) < 0)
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
