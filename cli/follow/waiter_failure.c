/* SPDX-License-Identifier: Apache-2.0
 *
 * waiter_failure.c - decides when a replica, a rollout or a move has failed, so that a wait ends
 * early. */
#include "cli/follow/waiter.h"

#include <stdlib.h>
#include <string.h>

#include "cli/follow/rebuilt.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/older_data.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/remedy.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/report_rollback.h"
#include "libjaco/wire/records.h"

#define RETRY_PATIENCE_MS 5000
#define JOB_RETRY_MS      25000 /* a wait includes the first two retries of a job */
#define EXITS_MAX         3     /* in a row */

static const char *failure_key_before(const struct wire_replica_row *row, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%s.%u %d %llu before", row->id, row->generation,
				 (int)row->state, (unsigned long long)row->since);
}

static void failure_note_rollouts(struct waiter *waiter, const struct jaco_view *view,
				  const struct wire_deployment *deployment)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_rollout *rollout = jaco_view_getf(
			view, "/rollout/%s/%s", deployment->name, deployment->services.v[i].name);

		if (rollout && rollout->state == JACO_ROLLOUT_IN_PROGRESS && !rollout->code)
			waiter->rolled_at = waiter->stalled_at = jaco_loop_now(&waiter->cli->loop);
	}
}

/* A failure from before the command may be what the command fixes.  A missing image is requested
 * again within seconds.  A failed replica may be replaced only after its dependencies. */
static bool failure_is_earlier(const struct waiter *waiter, const struct wire_replica_row *row,
			       struct jaco_arena *arena)
{
	struct jaco_time from =
		row->state == JACO_REPLICA_FAILED ? waiter->rolled_at : waiter->began;

	return jaco_shown_has(waiter->shown, failure_key_before(row, arena)) &&
	       jaco_time_before(jaco_loop_now(&waiter->cli->loop),
				jaco_time_add_ms(from, RETRY_PATIENCE_MS));
}

static bool failure_is_blocked(enum jaco_replica_state state, const char *code)
{
	static const char *const errors[] = {"docker_error", "image_pull_failed", "path_not_found"};

	return state == JACO_REPLICA_PENDING && code &&
	       jaco_str_is_in(code, errors, JACO_ARRAY_SIZE(errors));
}

/* A rollout may be about to replace a container that its node refuses. */
static bool failure_is_refused(const struct waiter *waiter, const struct wire_service *service,
			       const struct wire_replica_row *row)
{
	struct jaco_time now = jaco_loop_now(&waiter->cli->loop);

	if (jaco_str_eq(row->code, jaco_code_name(JACO_NEEDS_UNMET)))
		return jaco_time_diff_ms(now, waiter->began) >=
		       jaco_report_deadline_ms(service, JACO_DEADLINE_LACKS);
	return jaco_str_eq(row->code, jaco_code_name(JACO_VALIDATION_FAILED)) &&
	       jaco_time_diff_ms(now, waiter->rolled_at) >= RETRY_PATIENCE_MS;
}

/* A failing replica may only lack a service that is pulled or starts, or the end of a migration. */
static void failure_note_progress(struct waiter *waiter, const struct jaco_view *view,
				  const struct wire_deployment *deployment)
{
	bool is_failing = false, is_working = false;

	waiter->has_unchecked = false;
	JACO_VIEW_FOREACH_RECORD(view, "/obs/replica/", wire_obs_replica, seen) {
		const struct wire_service *service =
			jaco_records_service(deployment, seen->service);

		if (!jaco_str_eq(seen->deployment, deployment->name) || !service || service->job ||
		    jaco_liveness_is_lost(view, seen->host))
			continue;
		for (size_t i = 0; i < seen->generations.n; i++) {
			const struct wire_obs_gen *gen = &seen->generations.v[i];
			bool runs = gen->state == JACO_REPLICA_RUNNING;

			/* a refused container has no code while it is tried again */
			if (gen->failures >= EXITS_MAX ||
			    failure_is_blocked(gen->state, gen->code) ||
			    (gen->state == JACO_REPLICA_PENDING && !gen->code)) {
				is_failing = true;
				continue;
			}
			waiter->has_unchecked |= runs && gen->unchecked;
			is_working |= gen->state == JACO_REPLICA_PULLING ||
				      gen->state == JACO_REPLICA_STARTING ||
				      (runs && service->one_shot && !service->max_restarts);
		}
	}
	if (is_working || !is_failing)
		waiter->stalled_at = jaco_loop_now(&waiter->cli->loop);
}

/* No rollout judges a first or an added replica, and its restart policy may never give up.  Only a
 * new exit counts: the next restart may find the database that the last one lacked. */
static bool failure_is_hopeless(struct waiter *waiter, const struct wire_service *service,
				const struct wire_replica_row *row, struct jaco_arena *arena)
{
	int64_t ms = jaco_time_diff_ms(jaco_loop_now(&waiter->cli->loop), waiter->stalled_at);
	enum jaco_deadline_symptom exits =
		waiter->has_unchecked ? JACO_DEADLINE_EXCUSED_EXITS : JACO_DEADLINE_FIRST_EXITS;

	if (row->state == JACO_REPLICA_PENDING && failure_is_refused(waiter, service, row))
		return true;
	if (failure_is_blocked(row->state, row->code))
		return waiter->applied && ms >= RETRY_PATIENCE_MS &&
		       ms >= jaco_report_deadline_ms(service, JACO_DEADLINE_ABSENT);
	return row->state == JACO_REPLICA_DEGRADED && row->failures >= EXITS_MAX &&
	       jaco_str_eq(row->code, "container_exited") &&
	       jaco_shown_is_news(&waiter->shown, jaco_arena_printf(arena, "%s exits", row->id),
				  jaco_arena_printf(arena, "%u", row->failures)) &&
	       ms >= jaco_report_deadline_ms(service, exits);
}

static void failure_note_replica(struct waiter *waiter, const struct wire_replica_row *row)
{
	waiter->has_failed = true;
	(void)jaco_str_copy(waiter->replica, sizeof(waiter->replica), row->id);
	jaco_err_set(&waiter->failure, jaco_code_find(row->code ? row->code : "container_exited"),
		     "%s: %s", row->id, row->message ? row->message : "failed");
	jaco_err_detail(&waiter->failure, "replica", "%s", row->id);
}

void waiter_observe(struct waiter *waiter, const struct jaco_view *view,
		    const struct wire_deployment *deployment, const struct wire_replica_row *rows,
		    size_t n, struct jaco_arena *arena)
{
	for (size_t i = 0; i < n && !waiter->has_looked; i++)
		(void)jaco_shown_is_news(&waiter->shown, failure_key_before(&rows[i], arena), "");
	failure_note_rollouts(waiter, view, deployment);
	failure_note_progress(waiter, view, deployment);
}

/* @service stays down if its job with @older-data has failed, and no other run is due soon. */
static void failure_check_job(struct waiter *waiter, const struct jaco_view *view,
			      const struct wire_deployment *deployment, const char *service)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *job = jaco_older_data_read(view, deployment, service).job;
	const struct wire_cron *cron =
		job ? jaco_keys_find_cron(view,
					  jaco_arena_printf(&arena, "%s/%s", deployment->name, job))
		    : NULL;
	const struct wire_job_run *run =
		cron && cron->runs.n ? &cron->runs.v[cron->runs.n - 1] : NULL;

	if (!run || run->state != JACO_RUN_FAILED ||
	    (cron->retry && cron->retry < (uint64_t)jaco_time_wall_ms() + JOB_RETRY_MS) ||
	    cron->asked != jaco_records_service(deployment, job)->job->asked)
		return;
	waiter->has_failed = true;
	jaco_err_set(&waiter->failure, JACO_CONTAINER_EXITED,
		     "%s/%s waits for job %s, whose last run failed: %.200s. Once that is fixed, "
		     "run: jaco run %s/%s",
		     deployment->name, service, job, run->message ? run->message : "see its log",
		     deployment->name, job);
}

void waiter_check_service(struct waiter *waiter, const struct jaco_view *view,
			  const struct wire_deployment *deployment,
			  const struct wire_service *service, const struct jaco_report_progress *p,
			  struct jaco_arena *arena)
{
	bool is_final;

	if (p->ready >= p->wanted || waiter->has_failed)
		return;
	is_final = p->failed && !failure_is_earlier(waiter, p->worst, arena) &&
		   !(waiter->applied && rebuilt_may_retry(view, deployment, p->worst, arena));
	if (is_final || (p->worst && failure_is_hopeless(waiter, service, p->worst, arena)))
		failure_note_replica(waiter, p->worst);
	else
		failure_check_job(waiter, view, deployment, service->name);
}

/* A replica cannot start on a node that does not receive it; NULL: it failed on another node. */
static const char *failure_explain_behind(const struct jaco_view *view,
					  const struct wire_rollout *rollout,
					  struct jaco_arena *arena)
{
	const struct jaco_conditions list = jaco_conditions_list(view, NULL, NULL, arena);

	for (size_t i = 0; i < list.n; i++)
		if (list.v[i].id == JACO_CONDITIONS_NODE_BEHIND &&
		    jaco_str_eq(rollout->host, list.v[i].host))
			return jaco_conditions_item_text(&list.v[i], arena);
	return NULL;
}

/* In the hook of a repository (deploy/pushed.h), the user has run git push. */
static const char *failure_fit_to_push(const char *remedy, struct jaco_arena *arena)
{
	static const char apply[] = "run `jaco apply` again";
	const char *at = getenv("JACO_REPOSITORY") ? strstr(remedy, apply) : NULL;

	return at ? jaco_arena_printf(arena, "%.*spush again%s", (int)(at - remedy), remedy,
				      at + strlen(apply))
		  : remedy;
}

bool waiter_is_rolling(struct waiter *waiter, const struct jaco_view *view,
		       const struct wire_deployment *deployment, const char *service,
		       struct jaco_arena *arena)
{
	const struct wire_rollout *rollout =
		jaco_view_getf(view, "/rollout/%s/%s", waiter->deployment, service);
	const char *text, *remedy;

	if (!rollout || rollout->state == JACO_ROLLOUT_COMPLETED)
		return false;
	if (rollout->state == JACO_ROLLOUT_IN_PROGRESS)
		return true;
	if (waiter->applied && waiter->applied->revision == deployment->revision &&
	    deployment->undoes && rollout->state == JACO_ROLLOUT_ROLLED_BACK &&
	    (!rollout->from_revision || rollout->to_revision < deployment->revision))
		return false; /* that is the failure which this revision takes back */
	if (rollout->updated >= waiter->started_ms && !waiter->has_failed) {
		const char *behind = failure_explain_behind(view, rollout, arena);

		text = jaco_report_rollout(view, deployment, rollout, &remedy, arena);
		if (waiter->applied && rollout->state == JACO_ROLLOUT_ROLLED_BACK)
			/* the hint has the rest */
			remedy = "correct the image or the settings, and run `jaco apply` again";
		if (waiter->applied && jaco_report_needs_choice(deployment, rollout))
			remedy = "it was not rolled back";
		remedy = failure_fit_to_push(remedy, arena);
		waiter->has_failed = true;
		jaco_err_set(&waiter->failure,
			     jaco_code_find(rollout->code ? rollout->code : "health_gate_failed"),
			     "%s; %s", text,
			     behind ? behind : jaco_remedy_for(deployment, remedy, arena));
	}
	return false;
}

bool waiter_is_move_blocked(struct waiter *waiter, const struct wire_replica_row *rows, size_t n)
{
	bool is_given_up = waiter->moving[0];

	for (size_t i = 0; i < n; i++) {
		const struct wire_replica_row *row = &rows[i];

		if (jaco_str_eq(row->id, waiter->moving) &&
		    row->generation >= waiter->moving_generation)
			is_given_up = false;
		if (i == 0 || !jaco_str_eq(row->id, row[-1].id) || !row->code ||
		    jaco_str_eq(row->node, row[-1].node) ||
		    !jaco_str_eq(row->spec_hash, row[-1].spec_hash))
			continue;
		(void)jaco_str_copy(waiter->moving, sizeof(waiter->moving), row->id);
		waiter->moving_generation = row->generation;
		jaco_err_set(&waiter->move_failure, jaco_code_find(row->code),
			     "%s cannot move from %s to %s: %s", row->id, row[-1].node, row->node,
			     row->message ? row->message : row->code);
		(void)jaco_str_copy(waiter->stuck, sizeof(waiter->stuck),
				    waiter->move_failure.text);
		return true;
	}
	if (is_given_up && !waiter->has_failed) {
		waiter->has_failed = true;
		waiter->failure = waiter->move_failure;
	}
	return is_given_up;
}
