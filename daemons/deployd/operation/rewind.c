/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/operation/rewind.h"

#include <inttypes.h>

#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/deployment.h"
#include "libjaco/rules/former.h"
#include "libjaco/rules/operation.h"

/* A deployment that gets the backup of another one is a copy, such as staging.  Only a restore and
 * a takeover know which writes they drop, so only they raise an alarm.  A record in the storage
 * would make all databases of a lost server return to the backup from which one was restored. */
bool rewind_mark(const struct api_facts *facts, struct wire_operation *operation)
{
	bool is_restore = operation->kind == JACO_OPERATION_RESTORE;
	bool is_older = operation->abandons ? !operation->lossless
					    : jaco_operation_type(operation)->rewinds;

	if (!is_older || operation->backup_of || operation->reverted)
		return false;
	operation->rewound = facts->now_ms;
	operation->settled |= !is_restore && !operation->abandons;
	operation->unrecorded = is_restore && !operation->database;
	return true;
}

/* The storage gets a record without a backup, or a loss of the data would repeat that restore. */
void rewind_settle_undone(struct draft *txn, const struct api_facts *facts,
			  struct wire_operation *undo)
{
	const char *key = jaco_operation_key(undo->deployment, undo->undoes, txn->arena);
	const struct wire_operation *stored = jaco_view_get(facts->view, key);
	struct wire_operation done;

	if (!stored || stored->kind != JACO_OPERATION_RESTORE || !stored->rewound)
		return;
	done = *stored;
	done.settled = true;
	undo->unrecorded = undo->rewound && !undo->database;
	draft_replace(txn, key, api_facts_get_version(facts, key), &wire_operation_desc, &done);
}

/* Read the record, and make @txn fail if that changes first. */
static int rewind_read(struct deployd *deployd, struct draft *txn, const char *deployment,
		       const char *key, struct wire_operation *out, struct jaco_err *err)
{
	const struct api_facts *facts = basis_read_facts(deployd, deployment, txn->arena, err);
	const struct wire_operation *stored = facts ? jaco_view_get(facts->view, key) : NULL;

	if (!facts)
		return jaco_err_pass(err);
	if (!stored || !stored->rewound)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "there is no such loss");
	*out = *stored;
	out->has = 0; /* what is cleared is left out */
	draft_compare(txn, key, api_facts_get_version(facts, key));
	return 0;
}

int deployd_on_loss_dismiss(struct deployd *deployd, struct jaco_call *call,
			    const struct wire_operation_ref *req, struct jaco_err *err)
{
	const char *key = jaco_operation_key(req->deployment, req->id, call->arena);
	struct draft txn = decision_begin(call);
	struct wire_operation operation = {.id = 0};

	if (rewind_read(deployd, &txn, req->deployment, key, &operation, err) < 0)
		return jaco_err_pass(err);
	operation.settled = true;
	draft_put(&txn, key, &wire_operation_desc, &operation);
	draft_audit(&txn, JACO_AUDIT_OPERATION, call->identity,
		    (const char *const[]){"deployment", req->deployment, "id",
					  jaco_arena_printf(call->arena, "%" PRIu64, req->id),
					  "loss", operation.part, "step", "dismiss", NULL});
	return decision_commit_changed(&txn, call, err);
}

int deployd_on_loss_report(struct deployd *deployd, struct jaco_call *call,
			   const struct wire_loss_report *req, struct jaco_err *err)
{
	const char *key = jaco_operation_key(req->deployment, req->id, call->arena);
	struct draft txn = decision_begin(call);
	struct wire_operation operation = {.id = 0};

	if (rewind_read(deployd, &txn, req->deployment, key, &operation, err) < 0)
		return jaco_err_pass(err);
	if (req->difference)
		operation.difference = req->difference;
	operation.settled |= jaco_former_is_equal(&operation);
	operation.removes &= !req->removed;
	operation.unrecorded &= !req->recorded;
	operation.problem = req->problem;
	draft_put(&txn, key, &wire_operation_desc, &operation);
	return decision_commit_changed(&txn, call, err);
}
