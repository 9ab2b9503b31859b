/* SPDX-License-Identifier: Apache-2.0
 *
 * operation.c - serves operation.submit, .database, .plan, .cancel and .switch: the steps of a
 * restore, a move or a promotion that need authorization, an audit record, or a new revision. */
#include <inttypes.h>

#include "daemons/deployd/data/move.h"
#include "daemons/deployd/data/switch.h"
#include "daemons/deployd/deploy/deploy.h"
#include "daemons/deployd/operation/operation_draft.h"
#include "daemons/deployd/operation/promotion.h"
#include "daemons/deployd/operation/rewind.h"
#include "daemons/deployd/operation/rollback_data.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/records.h"

#define OPERATIONS_MAX 100 /* of a deployment; schedd drops ended ones long before */

static const char *operation_kind(const struct wire_operation *operation)
{
	return jaco_enum_word(&jaco_operation_kind_enum, operation->kind);
}

static void operation_audit(struct draft *txn, const char *identity,
			    const struct wire_operation *operation, const char *step)
{
	const char *what = operation->database
				   ? jaco_arena_printf(txn->arena, "%s, database %s",
						       operation->part, operation->database)
				   : operation->part;

	draft_audit(txn, JACO_AUDIT_OPERATION, identity,
		    (const char *const[]){"deployment", operation->deployment, "id",
					  jaco_arena_printf(txn->arena, "%" PRIu64, operation->id),
					  operation_kind(operation), what, "step", step, "node",
					  operation->node ? operation->node : "any",
					  operation->snapshot ? "backup" : NULL,
					  operation->snapshot, NULL});
}

/* --- submit --- */

static bool operation_overlaps(const struct wire_operation *a, const struct wire_operation *b)
{
	for (size_t i = 0; i < a->volumes.n; i++)
		for (size_t k = 0; k < b->volumes.n; k++)
			if (jaco_str_eq(a->volumes.v[i].name, b->volumes.v[k].name) ||
			    jaco_str_eq(a->volumes.v[i].from, b->volumes.v[k].from))
				return true;
	return false;
}

/* Must @b wait for @a?  A move takes its services away, so it also excludes work on their other
 * volumes.  The restore of a single database follows its server, and must not delay a takeover or
 * the restore of a server that no longer starts. */
static bool operation_conflicts(const struct wire_operation *a, const struct wire_operation *b)
{
	bool is_move = !jaco_operation_type(a)->replaces || !jaco_operation_type(b)->replaces;

	if (a->database || b->database)
		return b->database && wire_strs_has(&a->services, b->service);
	for (size_t i = 0; is_move && i < a->services.n; i++)
		if (wire_strs_has(&b->services, a->services.v[i]))
			return true;
	return operation_overlaps(a, b);
}

/* Each import has its own archive. */
static bool operation_is_same(const struct wire_operation *running,
			      const struct wire_operation *asked)
{
	return running->kind == asked->kind && jaco_str_eq(running->part, asked->part) &&
	       running->source != JACO_SOURCE_ARCHIVE &&
	       jaco_str_eq(running->database, asked->database) &&
	       jaco_str_eq(running->backup_of, asked->backup_of) &&
	       (!asked->at || running->at == asked->at) &&
	       (!asked->node || jaco_str_eq(running->node, asked->node)) &&
	       (!asked->snapshot || jaco_str_eq(running->snapshot, asked->snapshot));
}

/* Returns 1 and fills @out if another operation has the data of @asked, else 0. */
static int operation_find_running(const struct api_facts *facts, const struct wire_operation *asked,
				  struct wire_operation_submitted *out, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(facts->arena, "/operation/%s/", asked->deployment);
	int n = 0;

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_operation, other) {
		n++;
		if ((!jaco_operation_is_pending(other) && other->phase != JACO_PHASE_REVERT) ||
		    !operation_conflicts(other, asked))
			continue;
		out->id = other->id;
		out->existing = other->created == asked->created && operation_is_same(other, asked);
		out->busy = !out->existing;
		return 1;
	}
	if (n < OPERATIONS_MAX)
		return 0;
	return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
			    "%s has %d operations that run, or wait for an unreachable node",
			    asked->deployment, n);
}

/* Every submit changes the serial number, so two on the same data cannot both commit. */
int deployd_on_operation_submit(struct deployd *deployd, struct jaco_call *call,
				const struct wire_operation_submit *req, struct jaco_err *err)
{
	struct wire_operation_submitted *answer = jaco_arena_alloc(call->arena, sizeof(*answer));
	struct draft txn = decision_begin(call);
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	const struct wire_counter *last =
		facts ? jaco_view_get(facts->view, JACO_OPERATION_SERIAL) : NULL;
	struct wire_counter serial = last ? *last : (struct wire_counter){.next = 1};
	struct wire_strs questions = {.n = 0};
	uint64_t revision;
	struct wire_deployment deployment;
	struct wire_operation operation = {.id = 0};
	int rc;

	if (call->role == ROLE_SCHEDD && req->kind != JACO_OPERATION_PROMOTE)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "schedd may only promote standbys");
	if (!facts || deploy_read(facts, req->deployment, &deployment, &revision, err) < 0 ||
	    operation_draft(facts, call, req, &deployment, serial.next, &operation, &questions,
			    &answer->warnings, err) < 0)
		return -(int)err->code;
	rc = operation_find_running(facts, &operation, answer, err);
	if (rc == 0 && questions.n > 0 && !req->confirmed) {
		answer->questions = questions;
		rc = 1;
	}
	if (rc != 0)
		return rc < 0 ? rc : decision_reply(call, raftd_operation_submit, answer, err);
	if (operation.standby && promotion_claim(&txn, facts, &operation, err) < 0)
		return -(int)err->code;
	answer->id = serial.next++;
	draft_compare(&txn, deploy_key(call->arena, req->deployment), revision);
	draft_replace(&txn, JACO_OPERATION_SERIAL,
		      api_facts_get_version(facts, JACO_OPERATION_SERIAL), &wire_counter_desc,
		      &serial);
	draft_put(&txn, jaco_operation_key(req->deployment, operation.id, call->arena),
		  &wire_operation_desc, &operation);
	operation_audit(&txn, call->identity, &operation, "start");
	return decision_commit(&txn, call, raftd_operation_submit, answer, err);
}

int deployd_on_operation_database(struct deployd *deployd, struct jaco_call *call,
				  const struct wire_operation_submit *req, struct jaco_err *err)
{
	if (!req->database)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "name the database");
	return deployd_on_operation_submit(deployd, call, req, err);
}

/* The drafts of other kinds tell more than a read-only token may know. */
int deployd_on_operation_plan(struct deployd *deployd, struct jaco_call *call,
			      const struct wire_operation_submit *req, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct wire_strs questions = {.n = 0}, warnings = {.n = 0};
	struct wire_deployment deployment;
	struct wire_operation plan;

	if (req->kind != JACO_OPERATION_PROMOTE)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "only a promotion has a dry run");
	if (!facts || deploy_read(facts, req->deployment, &deployment, NULL, err) < 0 ||
	    operation_draft(facts, call, req, &deployment, 0, &plan, &questions, &warnings, err) <
		    0)
		return jaco_err_pass(err);
	return decision_reply(call, raftd_operation_plan, &plan, err);
}

/* --- cancel and switch --- */

static int operation_read(const struct api_facts *facts, const struct wire_operation_ref *req,
			  struct wire_operation *out, uint64_t *out_revision, struct jaco_err *err)
{
	const struct jaco_view_entry *entry = jaco_view_entry(
		facts->view, jaco_operation_key(req->deployment, req->id, facts->arena));

	if (!entry)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no operation %" PRIu64,
				    req->deployment, req->id);
	*out = *(struct wire_operation *)jaco_view_copy(entry, facts->arena);
	*out_revision = entry->revision;
	return 0;
}

static void operation_fail(struct wire_operation *operation, const char *message)
{
	operation->phase = JACO_PHASE_FAILED;
	operation->since = (uint64_t)jaco_time_wall_ms();
	operation->message = message;
}

static int operation_commit(struct draft *txn, struct jaco_call *call,
			    const struct wire_operation_ref *req,
			    const struct wire_operation *operation, uint64_t revision,
			    struct jaco_err *err)
{
	draft_replace(txn, jaco_operation_key(req->deployment, req->id, call->arena), revision,
		      &wire_operation_desc, operation);
	return decision_commit_changed(txn, call, err);
}

/* The node exchanges directories and databases, and may be half way through in phase switch. */
int deployd_on_operation_cancel(struct deployd *deployd, struct jaco_call *call,
				const struct wire_operation_ref *req, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct draft txn = decision_begin(call);
	struct wire_operation operation = {.id = 0};
	uint64_t revision = 0;

	if (!facts || operation_read(facts, req, &operation, &revision, err) < 0)
		return -(int)err->code;
	if (operation.phase != JACO_PHASE_FAILED &&
	    (operation.switched || (operation.phase == JACO_PHASE_SWITCH &&
				    (operation.standby || operation.group || operation.database ||
				     jaco_operation_is_directory(&operation)))))
		return jaco_err_set(err, JACO_CONFLICT,
				    "the %s of %s/%s cannot be cancelled: it has switched to the "
				    "new data",
				    operation_kind(&operation), req->deployment, operation.part);
	operation_audit(&txn, call->identity, &operation,
			operation.phase == JACO_PHASE_FAILED ? "dismiss" : "cancel");
	if (operation.phase != JACO_PHASE_FAILED)
		operation_fail(&operation,
			       jaco_arena_printf(call->arena, "cancelled by %s", call->identity));
	operation.dismissed = true;
	return operation_commit(&txn, call, req, &operation, revision, err);
}

/* Replicas on several nodes each have a volume of that name, and stay where they are. */
static bool operation_is_per_node(const struct wire_deployment *deployment,
				  const struct wire_operation *operation)
{
	for (size_t i = 0; i < operation->services.n; i++) {
		const struct wire_service *service =
			deploy_service(deployment, operation->services.v[i]);

		if (service && jaco_records_has_copies(service))
			return jaco_str_eq(operation->from_node, operation->node);
	}
	return false;
}

/* Restored files can stay next to their directory, or go to another node than its services. */
static bool operation_keeps_original(struct wire_operation *operation)
{
	const char *path = operation->volumes.v[0].from;

	if (operation->from_node && !jaco_str_eq(operation->from_node, operation->node))
		return true;
	if (operation->source != JACO_SOURCE_FILES)
		return false;
	operation->exchanges = jaco_operation_exchanges(operation);
	operation->result = operation->exchanges ? path : operation->result;
	return !jaco_str_eq(operation->result, path);
}

/* Does @manifest still mount the copies that @operation replaces? */
static int operation_check_copies(const struct api_facts *facts,
				  const struct jaco_manifest *manifest,
				  const struct wire_operation *operation, struct jaco_err *err)
{
	for (size_t i = 0; !jaco_operation_is_directory(operation) && i < operation->volumes.n;
	     i++) {
		const struct wire_operation_volume *one = &operation->volumes.v[i];
		const struct jaco_volume *volume = jaco_manifest_volume(manifest, one->name);

		if (one->deployment
			    ? jaco_records_piece(
				      jaco_keys_find_deployment(facts->view, one->deployment),
				      one->from) != NULL
			    : *one->from == '/' && jaco_manifest_directory(manifest, one->from))
			continue;
		if (!volume || !jaco_str_eq(volume->engine_name, one->from))
			return jaco_err_set(err, JACO_CONFLICT,
					    "volume %s was replaced or removed in the meantime",
					    one->name);
	}
	return 0;
}

static int operation_switch(struct draft *txn, const struct api_facts *facts,
			    struct jaco_call *call, struct wire_operation *operation,
			    struct jaco_err *err)
{
	bool is_directory = jaco_operation_is_directory(operation);
	struct jaco_switch change = jaco_switch_read(operation, call->arena);
	const struct jaco_manifest *manifest;
	struct wire_deployment deployment;

	if (deploy_read(facts, operation->deployment, &deployment, NULL, err) < 0)
		return jaco_err_pass(err);
	if (deployment.created != operation->created)
		return jaco_err_set(err, JACO_CONFLICT, "%s was deleted", operation->deployment);
	operation->switched = deployment.revision;
	if (operation->database) {
		if (rewind_mark(facts, operation))
			switch_prepare_for_older(txn, facts, &deployment, operation->service);
		return 0;
	}
	if (is_directory && operation_keeps_original(operation))
		return 0;
	manifest = deploy_read_manifest(facts, &deployment, err);
	if (!manifest || operation_check_copies(facts, manifest, operation, err) < 0 ||
	    operation_draft_guests(facts, call, &deployment, operation, err) < 0)
		return jaco_err_pass(err);
	if (operation->kind == JACO_OPERATION_MOVE &&
	    move_recheck(facts, operation, &deployment, manifest, err) < 0)
		return jaco_err_pass(err);
	if (operation->standby &&
	    promotion_finish(txn, facts, &deployment, manifest, operation, err) < 0)
		return jaco_err_pass(err);
	if (!is_directory && operation_is_per_node(&deployment, operation))
		change.node = NULL;
	change.is_older = rewind_mark(facts, operation);
	if (switch_put(txn, facts, &deployment, &change, err) < 0)
		return jaco_err_pass(err);
	operation->switched = deployment.revision;
	operation->epoch = deployment.epoch;
	return 0;
}

/* Apply the staged files with the new volume.  That commits the record too, and replies. */
static int operation_switch_upgrade(struct deployd *deployd, const struct api_facts *facts,
				    struct jaco_call *call, const struct wire_operation_ref *req,
				    const struct wire_operation *operation, uint64_t revision,
				    struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY,
				     .upgrade = operation,
				     .upgrade_revision = revision,
				     .req = req};
	struct wire_revision staged;

	if (deploy_read_revision(facts, operation->deployment, JACO_REVISION_STAGED, &staged, err) <
	    0)
		return jaco_err_pass(err);
	cause.is_pooled = staged.pooled;
	cause.author = staged.author;
	return deploy_run(deployd, call,
			  &(struct wire_apply){.jaco = staged.jaco,
					       .compose = staged.compose,
					       .message = staged.message},
			  &cause, err);
}

/* If the way back is refused, the services keep the new data. */
static int operation_switch_back(const struct api_facts *facts, struct jaco_call *call,
				 const struct wire_operation_ref *req,
				 struct wire_operation *operation, uint64_t revision,
				 struct jaco_err *err)
{
	struct wire_operation back = jaco_operation_reverse(operation, call->arena);
	struct draft txn = decision_begin(call);
	const char *message = operation->message;
	struct jaco_err why = JACO_ERR_INIT;

	operation->reverted = operation_switch(&txn, facts, call, &back, &why) >= 0;
	if (operation->reverted) {
		operation_audit(&txn, call->identity, &back, "revert");
	} else {
		txn = decision_begin(call);
		message = jaco_arena_printf(call->arena, "its services do not start, and %.400s",
					    why.text);
	}
	operation_fail(operation, message);
	return operation_commit(&txn, call, req, operation, revision, err);
}

/* The volumes and the record change in one transaction.  A refusal ends the operation. */
int deployd_on_operation_switch(struct deployd *deployd, struct jaco_call *call,
				const struct wire_operation_ref *req, struct jaco_err *err)
{
	struct draft txn = decision_begin(call);
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct jaco_err why = JACO_ERR_INIT;
	struct wire_operation operation = {.id = 0};
	uint64_t revision = 0;

	if (!facts || operation_read(facts, req, &operation, &revision, err) < 0)
		return -(int)err->code;
	if (operation.phase == JACO_PHASE_REVERT && operation.switched && !operation.reverted)
		return operation_switch_back(facts, call, req, &operation, revision, err);
	if (operation.group && operation.phase == JACO_PHASE_HOLD) {
		if (rollback_data_apply(deployd, facts, call, req, &operation, &why) >= 0)
			return 0;
		operation_fail(&operation, jaco_arena_strdup(call->arena, why.text));
		return operation_commit(&txn, call, req, &operation, revision, err);
	}
	if (operation.phase != JACO_PHASE_SWITCH)
		return decision_reply_unchanged(call, facts, err);
	if (operation.kind == JACO_OPERATION_UPGRADE &&
	    operation_switch_upgrade(deployd, facts, call, req, &operation, revision, &why) >= 0)
		return 0;
	if (operation.kind == JACO_OPERATION_UPGRADE ||
	    operation_switch(&txn, facts, call, &operation, &why) < 0) {
		txn = decision_begin(call);
		operation.switched = operation.rewound = 0;
		operation.unrecorded = false;
		operation_fail(&operation, jaco_arena_strdup(call->arena, why.text));
	} else {
		operation.phase = operation.database ? JACO_PHASE_DONE : JACO_PHASE_WATCH;
		operation.since = (uint64_t)jaco_time_wall_ms();
		operation_audit(&txn, call->identity, &operation, "switch");
		rewind_settle_undone(&txn, facts, &operation);
	}
	return operation_commit(&txn, call, req, &operation, revision, err);
}
