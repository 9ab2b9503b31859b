/* SPDX-License-Identifier: Apache-2.0
 *
 * passed.c - decides about the calls of runtimed that raftd passes on only after a decision. */
#include "daemons/deployd/data/expected.h"
#include "daemons/deployd/data/ledger.h"
#include "daemons/deployd/operation/operation_draft.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/operation.h"

/* Removing volumes is irreversible and leaves no other trace, so audit it and drop their
 * records.  A deployment that was applied again keeps its data, even on nodes without replicas. */
int deployd_on_volumes_remove(struct deployd *deployd, struct jaco_call *call,
			      const struct wire_volume_query *query, struct jaco_err *err)
{
	struct draft txn = decision_begin(call);
	const struct api_facts *facts = basis_read_facts(deployd, NULL, call->arena, err);
	const char *key = jaco_keys_deployment(call->arena, query->deployment);
	const struct wire_deployment *record;

	if (!facts)
		return jaco_err_pass(err);
	record = jaco_view_get(facts->view, key);
	if (record && !record->deleting)
		return jaco_err_set(err, JACO_CONFLICT, "%s is deployed and keeps its volumes",
				    query->deployment);
	draft_compare(&txn, key, api_facts_get_version(facts, key));
	draft_audit(&txn, JACO_AUDIT_DELETE, call->identity,
		    (const char *const[]){"volumes_of", query->deployment, NULL});
	ledger_forget(&txn, facts, query->deployment);
	expected_delete_volumes(&txn, facts, query->deployment);
	return decision_commit_changed(&txn, call, err);
}

/* Writing a file of a backup needs the rights for a restore of the whole part.  An operation on the
 * same data could drop the file. */
int deployd_on_backup_open(struct deployd *deployd, struct jaco_call *call,
			   const struct wire_backup_open *open, struct jaco_err *err)
{
	const struct wire_operation_submit req = {
		.deployment = open->deployment, .kind = JACO_OPERATION_RESTORE, .part = open->part};
	const struct api_facts *facts =
		basis_read_facts(deployd, open->deployment, call->arena, err);
	struct wire_strs questions = {.n = 0}, warnings = {.n = 0};
	struct wire_deployment deployment;
	struct wire_operation plan;

	if (!facts || deploy_read(facts, open->deployment, &deployment, NULL, err) < 0 ||
	    operation_draft(facts, call, &req, &deployment, 0, &plan, &questions, &warnings, err) <
		    0)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(facts->view, "/operation/", wire_operation, other)
		for (size_t i = 0; jaco_operation_is_pending(other) && i < plan.volumes.n; i++)
			if (JACO_FIND(other->volumes.v, other->volumes.n, .from,
				      plan.volumes.v[i].from))
				return jaco_err_set(
					err, JACO_CONFLICT,
					"the %s of %s/%s is in progress. Try again when it has "
					"ended",
					jaco_enum_word(&jaco_operation_kind_enum, other->kind),
					other->deployment, other->part);
	return decision_reply_unchanged(call, facts, err);
}
