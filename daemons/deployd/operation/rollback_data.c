/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/operation/rollback_data.h"

#include <inttypes.h>

#include "daemons/deployd/deploy/deploy.h"
#include "daemons/deployd/operation/operation_draft.h"
#include "daemons/deployd/operation/rollback_parts.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/rules/left.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/way_back.h"

#define WARNINGS_MAX 256 /* rollback_plan.warnings */

static const char *rollback_data_prefix(const struct api_facts *facts, const char *deployment)
{
	return jaco_keys_operation(facts->arena,
				   jaco_arena_printf(facts->arena, "%s/", deployment));
}

/* Let admission decide the rollback to @target.  @apply has the options. */
static int rollback_data_admit(struct deployd *deployd, struct jaco_call *call,
			       const struct wire_revision *target, struct wire_apply apply,
			       struct deploy_cause cause, struct jaco_err *err)
{
	cause.audit = JACO_AUDIT_ROLLBACK;
	cause.restored = target;
	cause.is_pooled = target->pooled;
	cause.rolled_back = jaco_arena_alloc(call->arena, sizeof(*cause.rolled_back));
	cause.rolled_back->revision = target->release ? target->release : target->number;
	apply.jaco = target->jaco;
	apply.compose = target->compose;
	apply.message = jaco_arena_printf(call->arena, "rollback to revision %" PRIu64 " with data",
					  cause.rolled_back->revision);
	return deploy_run(deployd, call, &apply, &cause, err);
}

/* --- the plan and the operations --- */

struct submission {
	const struct deploy_result *result;
	const struct wire_rollback_data *req;
	struct wire_deployment now;
	struct wire_revision target;
	struct wire_rollback_plan plan;
	struct wire_operation *operations; /* one for each part */
};

/* Returns 1 with the plan of the same rollback, if that is in progress. */
static int rollback_data_find_running(const struct api_facts *facts,
				      const struct wire_rollback_data *req,
				      struct wire_rollback_plan *out, struct jaco_err *err)
{
	const char *prefix = rollback_data_prefix(facts, req->deployment);

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_operation, one) {
		const struct wire_revision *target =
			deploy_find_revision(facts, one->deployment, one->to_revision);
		uint64_t release = target && target->release ? target->release : one->to_revision;

		if (!jaco_operation_is_pending(one) && one->phase != JACO_PHASE_REVERT)
			continue;
		if (!one->group || (req->to && req->to != release && req->to != one->to_revision))
			return jaco_err_set(err, JACO_CONFLICT,
					    "the %s of %s/%s is in progress. Try again when it has "
					    "ended",
					    jaco_enum_word(&jaco_operation_kind_enum, one->kind),
					    one->deployment, one->part);
		out->revision = release;
		out->current = one->from_revision;
		*JACO_ARENA_APPEND(facts->arena, out->parts.v, out->parts.n) =
			(struct wire_rollback_part){.name = one->part, .operation = one->id};
	}
	return out->parts.n > 0;
}

/* The switch would be refused after the rollback, or would replace the data of another part. */
static int submission_check_data(const struct submission *sub, size_t at, struct jaco_err *err)
{
	const struct api_facts *facts = sub->result->facts;
	const struct jaco_manifest *then = deploy_manifest(&sub->target, facts->arena, err);
	const struct wire_operation *operation = &sub->operations[at];

	if (!then)
		return jaco_err_pass(err);
	deploy_resolve(facts->view, &sub->now, then, facts->arena);
	for (size_t i = 0; i < operation->volumes.n; i++) {
		const struct wire_operation_volume *one = &operation->volumes.v[i];
		const struct jaco_volume *volume = jaco_manifest_volume(then, one->name);

		if (*one->from != '/' && !(volume && jaco_str_eq(volume->engine_name, one->from)))
			return jaco_err_set(err, JACO_CONFLICT,
					    "revision %" PRIu64 " does not use volume %.200s of %s",
					    sub->plan.revision, one->from, operation->part);
		for (const struct wire_operation *other = sub->operations; other < operation;
		     other++)
			for (size_t k = 0; k < other->volumes.n; k++)
				if (jaco_path_is_below(one->from, other->volumes.v[k].from) ||
				    jaco_path_is_below(other->volumes.v[k].from, one->from))
					return jaco_err_set(
						err, JACO_CONFLICT,
						"%s and %s cannot return together: both "
						"have %.200s",
						other->part, operation->part, one->from);
	}
	return 0;
}

static void submission_warn(struct submission *sub, const struct wire_strs *texts)
{
	for (size_t i = 0; i < texts->n && sub->plan.warnings.n < WARNINGS_MAX; i++)
		wire_strs_add(&sub->plan.warnings, texts->v[i], sub->result->call->arena);
}

static int submission_draft(struct submission *sub, size_t at, uint64_t group, struct jaco_err *err)
{
	const struct deploy_result *result = sub->result;
	const struct wire_rollback_part *part = &sub->plan.parts.v[at];
	const struct wire_rollback_part *chosen =
		JACO_FIND(sub->req->parts.v, sub->req->parts.n, .name, part->name);
	struct wire_operation_submit req = {.deployment = sub->now.name,
					    .kind = part->kept ? JACO_OPERATION_UNDO
							       : JACO_OPERATION_RESTORE,
					    .part = part->name,
					    .snapshot = chosen ? chosen->snapshot : NULL,
					    .at = chosen ? chosen->at : 0};
	struct wire_strs questions = {.n = 0}, warnings = {.n = 0};
	struct wire_operation *operation = &sub->operations[at];

	if (sub->req->parts.n > 0 &&
	    (sub->req->current != sub->now.revision || !(part->kept || req.snapshot || req.at)))
		return jaco_err_set(err, JACO_CONFLICT, "%s has changed in the meantime. Try again",
				    sub->now.name);
	if (operation_draft(result->facts, result->call, &req, &sub->now, group + at, operation,
			    &questions, &warnings, err) < 0) {
		if (!jaco_err_get_detail(err, "hint"))
			jaco_err_detail(err, "hint",
					"to return only the code, leave out --with-data");
		return jaco_err_pass(err);
	}
	operation->group = group;
	operation->from_revision = sub->now.revision;
	operation->to_revision = sub->target.number;
	operation->author = result->call->identity;
	if (!part->kept) /* the plan says that already */
		submission_warn(sub, &questions);
	submission_warn(sub, &warnings);
	return submission_check_data(sub, at, err);
}

/* Kept data is what the services had before, so it undoes only the rollback that left it. */
static int submission_check_restores(const struct submission *sub, struct jaco_err *err)
{
	const struct api_facts *facts = sub->result->facts;
	const struct wire_rollback_data *req = sub->req;
	struct jaco_rollback_part *parts = NULL;
	struct jaco_rollback_facts data = {.n_parts = 0};
	const struct jaco_rollback_part *obstacle;
	char restored[JACO_RFC3339_BYTES];

	for (size_t i = 0; i < req->parts.n + req->chosen.n; i++) {
		const struct wire_rollback_part *one =
			i < req->parts.n ? &req->parts.v[i] : &req->chosen.v[i - req->parts.n];

		if (one->at || one->time)
			*JACO_ARENA_APPEND(facts->arena, parts, data.n_parts) =
				jaco_way_back_read_part(facts->view, &sub->now, one->name,
							one->at ? one->at : one->time,
							sub->plan.time);
	}
	data.parts = parts;
	obstacle = jaco_rollback_decide(&data).obstacle;
	if (!obstacle)
		return 0;
	jaco_rfc3339_render(restored, (int64_t)obstacle->restored_ms);
	jaco_err_set(
		err, JACO_CONFLICT,
		"nothing was changed: that would undo the restore of %s/%s at %s, since its last "
		"backup before the release is older",
		sub->now.name, obstacle->name, restored);
	jaco_err_detail(err, "hint",
			"leave out --with-data, and then choose the data with jaco backup restore");
	return jaco_err_pass(err);
}

/* As in operation.submit, the serial number keeps two requests from both committing. */
static int submission_commit(struct submission *sub, struct wire_counter serial,
			     struct jaco_err *err)
{
	const struct api_facts *facts = sub->result->facts;
	struct jaco_call *call = sub->result->call;
	const char *key = deploy_key(call->arena, sub->now.name), *parts = "";
	struct draft *txn = sub->result->txn;

	for (size_t i = 0; i < sub->plan.parts.n; i++) {
		sub->plan.parts.v[i].operation = serial.next;
		draft_put(txn, jaco_operation_key(sub->now.name, serial.next++, call->arena),
			  &wire_operation_desc, &sub->operations[i]);
		parts = jaco_arena_printf(call->arena, "%s%s%s", parts, i ? "," : "",
					  sub->plan.parts.v[i].name);
	}
	draft_compare(txn, key, api_facts_get_version(facts, key));
	draft_replace(txn, JACO_OPERATION_SERIAL,
		      api_facts_get_version(facts, JACO_OPERATION_SERIAL), &wire_counter_desc,
		      &serial);
	draft_audit(txn, JACO_AUDIT_OPERATION, call->identity,
		    (const char *const[]){
			    "deployment", sub->now.name, "id",
			    jaco_arena_printf(call->arena, "%" PRIu64, sub->operations->group),
			    "restore", jaco_arena_printf(call->arena, "%.400s", parts), "step",
			    "start", "revision",
			    jaco_arena_printf(call->arena, "%" PRIu64, sub->plan.revision), NULL});
	return decision_commit(txn, call, raftd_deploy_rollback_data, &sub->plan, err);
}

static int rollback_data_check_answers(const struct wire_applied *plan, struct jaco_err *err)
{
	for (size_t i = 0; i < plan->questions.n; i++) {
		if (!plan->questions.v[i].open)
			continue;
		jaco_err_set(err, JACO_VALIDATION_FAILED, "%s", plan->questions.v[i].text);
		jaco_err_detail(err, JACO_DETAIL_QUESTION, "%s", plan->questions.v[i].id);
		return jaco_err_pass(err);
	}
	return 0;
}

/* The caller may apply that revision.  Nodes may have been asked, so the facts are new. */
static int rollback_data_on_checked(const struct deploy_result *result, struct jaco_err *err)
{
	const struct api_facts *facts = result->facts;
	const struct wire_counter *last = jaco_view_get(facts->view, JACO_OPERATION_SERIAL);
	struct wire_counter serial = last ? *last : (struct wire_counter){.next = 1};
	struct submission sub = {result, result->cause->req};
	int is_running = rollback_data_find_running(facts, sub.req, &sub.plan, err);

	if (is_running < 0 || rollback_data_check_answers(result->plan, err) < 0)
		return jaco_err_pass(err);
	if (!is_running &&
	    (deploy_read(facts, sub.req->deployment, &sub.now, NULL, err) < 0 ||
	     rollback_parts_plan(facts, &sub.now, sub.req->to, &sub.target, &sub.plan, err) < 0))
		return jaco_err_pass(err);
	sub.operations =
		jaco_arena_alloc_n(facts->arena, sub.plan.parts.n + 1, sizeof(*sub.operations));
	for (size_t i = 0; !is_running && i < sub.plan.parts.n; i++)
		if (submission_draft(&sub, i, serial.next, err) < 0)
			return jaco_err_pass(err);
	if (!is_running && submission_check_restores(&sub, err) < 0)
		return jaco_err_pass(err);
	sub.plan.rolled_back = result->plan->rolled_back;
	if (!is_running && sub.req->parts.n > 0 && sub.plan.parts.n > 0)
		return submission_commit(&sub, serial, err);
	return decision_reply(result->call, raftd_deploy_rollback_data, &sub.plan, err);
}

int deployd_on_deploy_rollback_data(struct deployd *deployd, struct jaco_call *call,
				    const struct wire_rollback_data *req, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct wire_rollback_plan plan = {.has = 0};
	struct wire_deployment now;
	struct deploy_cause cause = {.req = req, .finish = rollback_data_on_checked};
	struct wire_revision target;
	int is_running;

	if (!facts ||
	    deploy_read(facts, req->deployment, &now, NULL, err) < 0)
		return jaco_err_pass(err);
	is_running = rollback_data_find_running(facts, req, &plan, err);
	if (is_running < 0 ||
	    (!is_running && rollback_parts_plan(facts, &now, req->to, &target, &plan, err) < 0))
		return jaco_err_pass(err);
	if (is_running || plan.parts.n == 0)
		return decision_reply(call, raftd_deploy_rollback_data, &plan, err);
	for (size_t i = 0; i < plan.parts.n; i++)
		wire_strs_add(&cause.replaced, jaco_arena_strdup(call->arena, plan.parts.v[i].name),
			      call->arena);
	return rollback_data_admit(deployd, call, &target,
				   (struct wire_apply){.dry_run = true, .answers = req->answers},
				   cause, err);
}

/* --- the revision --- */

/* From here on, the operations can no longer be cancelled. */
static int rollback_data_on_admitted(const struct deploy_result *result, struct jaco_err *err)
{
	const struct wire_operation_ref *req = result->cause->req;
	const struct api_facts *facts = result->facts;
	const char *prefix = rollback_data_prefix(facts, req->deployment);
	const struct jaco_view_entry *entry;

	if (result->outcome != ADMISSION_REVISION)
		return jaco_err_set(err, JACO_CONFLICT, "a database is being upgraded");
	JACO_VIEW_FOREACH(facts->view, prefix, entry) {
		struct wire_operation one = *(const struct wire_operation *)entry->msg;

		if (one.group != result->cause->group)
			continue;
		one.phase = JACO_PHASE_SWITCH;
		one.since = facts->now_ms;
		draft_replace(result->txn, entry->key, entry->revision, &wire_operation_desc, &one);
	}
	return decision_commit_changed(result->txn, result->call, err);
}

/* Restored files can stay next to their directory, or be on another node than its services. */
static bool rollback_data_can_switch(const struct wire_operation *one)
{
	if (!jaco_operation_is_directory(one))
		return true;
	return (!one->from_node || jaco_str_eq(one->from_node, one->node)) &&
	       (jaco_operation_exchanges(one) || jaco_str_eq(one->result, one->volumes.v[0].from));
}

int rollback_data_apply(struct deployd *deployd, const struct api_facts *facts,
			struct jaco_call *call, const struct wire_operation_ref *req,
			const struct wire_operation *operation, struct jaco_err *err)
{
	const char *prefix = rollback_data_prefix(facts, req->deployment);
	struct deploy_cause cause = {.group = operation->group,
				     .author = operation->author,
				     .req = req,
				     .finish = rollback_data_on_admitted};
	struct wire_deployment now;
	struct wire_revision target;

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_operation, one) {
		if (one->group != operation->group)
			continue;
		if (one->phase != JACO_PHASE_HOLD) /* schedd has yet to see that */
			return decision_reply_unchanged(call, facts, err);
		if (!rollback_data_can_switch(one))
			return jaco_err_set(err, JACO_CONFLICT,
					    "%s cannot replace directory %.200s", one->node,
					    one->volumes.v[0].from);
		wire_strs_add(&cause.replaced, one->part, call->arena);
	}
	if (deploy_read(facts, req->deployment, &now, NULL, err) < 0 ||
	    deploy_refuse_stopped(&now, err) < 0 ||
	    deploy_read_revision(facts, now.name, operation->to_revision, &target, err) < 0)
		return jaco_err_pass(err);
	if ((now.release ? now.release : now.revision) > operation->from_revision && !now.undoes)
		return jaco_err_set(err, JACO_CONFLICT,
				    "revision %" PRIu64 " was applied in the meantime",
				    now.revision);
	return rollback_data_admit(deployd, call, &target, (struct wire_apply){.has = 0}, cause,
				   err);
}
