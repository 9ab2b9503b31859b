/* SPDX-License-Identifier: Apache-2.0
 *
 * progress.c - tracks a rollout's status: what it waits for, and when failures stop it. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "libjaco/base/str.h"

bool progress_is_active(const struct plan_pass *pass)
{
	return pass->has_rollout && pass->rollout.state == JACO_ROLLOUT_IN_PROGRESS &&
	       pass->rollout.revision == pass->service->revision;
}

static void progress_stop(struct plan_pass *pass, struct pass_failure reason, bool is_migrated)
{
	const struct world_service *service = pass->service;
	struct world_rollout *rollout = &pass->rollout;
	bool can_go_back = rollout->from_revision && rollout->from_revision != service->revision;

	rollout->code = "health_gate_failed";
	rollout->message = reason.text;
	rollout->fault = reason.fault;
	if (service->on_failure == JACO_ON_FAILURE_CONTINUE)
		return;
	if (service->on_failure == JACO_ON_FAILURE_PAUSE || !can_go_back || is_migrated) {
		rollout->is_migrated = is_migrated;
		rollout->state = JACO_ROLLOUT_PAUSED;
		return;
	}
	rollout->state = JACO_ROLLOUT_ROLLED_BACK;
	rollout->message = migration_add_extension(pass, reason.text);
}

/* The failure limit is a share of the replicas, so each replica counts only once. */
void progress_fail(struct plan_pass *pass, size_t i, const char *host, struct pass_failure reason,
		   bool is_migrated)
{
	struct world_rollout *rollout = &pass->rollout;
	uint64_t revision = pass->service->revision;

	rollout->n_failed += pass->work[i].failed_revision != revision;
	pass->work[i].failed_revision = revision;
	rollout->since_ms = pass->world->now_ms;
	rollout->host = host;
	if ((uint64_t)rollout->n_failed * 1000 >
	    (uint64_t)pass->service->max_failure_permille * rollout->n_total)
		progress_stop(pass, reason, is_migrated);
}

void progress_pause(struct plan_pass *pass, const char *host, struct pass_failure reason,
		    bool is_overdue)
{
	if (!progress_is_active(pass))
		return;
	progress_stop(pass, reason, true);
	pass->rollout.host = host;
	pass->rollout.is_overdue = is_overdue;
}

bool progress_wait(struct plan_pass *pass, const char *held, const char *message)
{
	struct world_rollout *rollout = &pass->rollout;
	bool was_held = progress_is_active(pass) && strcmp(rollout->code, held) == 0;

	if (!progress_is_active(pass) || (!was_held && !message))
		return false;
	/* An undo keeps the reason for which its release was rolled back. */
	if (pass->service->is_undo && jaco_str_eq(rollout->code, "health_gate_failed") &&
	    rollout->n_failed == 0 && jaco_str_eq(held, "depends_on_unmet"))
		return false;
	rollout->code = message ? held : "";
	rollout->message = message ? plan_text(pass->plan, message) : "";
	rollout->fault = NULL;
	return !was_held;
}

void progress_hold(struct plan_pass *pass, const char *why)
{
	static const char held[] = "rollout_invariant_hold";
	struct plan_op *op;

	if (!progress_wait(pass, held, why))
		return;
	op = plan_op(pass->plan, PLAN_AUDIT, "a step waits for other replicas");
	op->audit.type = held;
	op->audit.deployment = pass->deployment;
	op->audit.service = pass->name;
	op->audit.replica = op->audit.host = "-";
}

/* A rollout that has stopped keeps the symptom of its failure, which may have awaited a look. */
void progress_note_symptom(struct plan_pass *pass, bool was_active)
{
	bool has_failed = pass_is_stopped(pass);

	for (size_t i = 0; i < pass->n_work; i++)
		has_failed |= pass->work[i].failure != NULL;
	if (!was_active || (has_failed && !pass->symptom))
		return;
	pass->rollout.symptom = pass->symptom;
	pass->rollout.deadline_ms = jaco_deadline_ms(pass->symptom, pass->service->timeout);
}
