/* SPDX-License-Identifier: Apache-2.0
 *
 * waiter_print.c - prints the progress of a wait, and each piece of news once. */
#include "cli/follow/waiter.h"

#include <stdio.h>
#include <string.h>

#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "cli/terminal/progress.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/neighbours.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"

#define SHOWN_LINES  20
#define PULL_GAP_S   5     /* between two lines about one image on its way */
#define SLOW_STEP_MS 10000 /* a step that takes longer is shown without --verbose */

/* Which of two that go by the same name: " (old)" has another spec than its service has now, "
 * (new)" replaces one. */
static const char *print_age(const struct jaco_view *view, const struct wire_replica_row *row)
{
	const struct wire_service *service = jaco_records_service(
		jaco_keys_find_deployment(view, row->deployment), row->service);

	if (service && !jaco_str_eq(service->spec_hash, row->spec_hash))
		return row->spec_hash ? " (old)" : "";
	return row->generation > 1 ? " (new)" : "";
}

/* How far an image is changes many times a second. */
static bool print_is_too_soon(const struct cli *cli, struct jaco_shown **shown,
			      const struct wire_replica_row *row, struct jaco_arena *arena)
{
	int64_t now_s = jaco_loop_now(&cli->loop).ns / 1000000000;

	return row->state == JACO_REPLICA_PULLING &&
	       !jaco_shown_is_news(
		       shown, jaco_arena_printf(arena, "%s.%u pull", row->id, row->generation),
		       jaco_arena_printf(arena, "%lld", (long long)(now_s / PULL_GAP_S)));
}

/* What fails again and again goes from one state to another and back, with the same words. */
static bool print_is_repeated(struct jaco_shown **shown, const struct wire_replica_row *row,
			      struct jaco_arena *arena)
{
	const char *reason = row->message;

	return reason && !jaco_shown_is_news(shown,
					     jaco_arena_printf(arena, "%s.%u %s", row->id,
							       row->generation, reason),
					     "said");
}

/* Is @row in a state that every start or stop passes through, and not for unusually long? */
static bool print_is_routine(const struct wire_replica_row *row)
{
	static const char *const steps[] = {"", "depends_on_unmet", "isolation_pending",
					    JACO_REPLICA_DATA_IN_USE};

	if (jaco_str_eq(row->code, JACO_REPLICA_PREPARED)) /* it waits for the other replicas */
		return true;
	if (row->code && !jaco_str_is_in(row->code, steps, JACO_ARRAY_SIZE(steps)))
		return false;
	return jaco_report_is_ready(row) ||
	       jaco_time_wall_ms() - (int64_t)row->since < SLOW_STEP_MS;
}

void wait_tell_replica(const struct cli *cli, struct jaco_shown **shown,
		       const struct jaco_view *view, const struct wire_replica_row *row,
		       struct jaco_arena *arena)
{
	const char *key = jaco_arena_printf(arena, "%s.%u", row->id, row->generation);
	const char *text = jaco_arena_printf(arena, "%s@%s%s %s", row->id, row->node,
					     print_age(view, row), jaco_report_state(row, arena));

	if (print_is_routine(row) && !cli_opt(cli, "verbose"))
		return;
	if (!print_is_too_soon(cli, shown, row, arena) && jaco_shown_is_news(shown, key, text) &&
	    !print_is_repeated(shown, row, arena))
		out_say(cli, "%s", text);
}

const char *waiter_describe_stuck(const char *service, const struct jaco_report_progress *p,
				  struct jaco_arena *arena)
{
	if (p->ready < p->wanted && p->worst)
		return jaco_arena_printf(arena, "%s@%s is %s", p->worst->id, p->worst->node,
					 jaco_report_state(p->worst, arena));
	if (p->ready < p->wanted)
		return jaco_arena_printf(arena, "%s: %zu of %zu replicas ready", service, p->ready,
					 p->wanted);
	if (p->old)
		return jaco_arena_printf(arena, "%s: waiting for %zu old replica%s to stop",
					 service, p->old, OUT_S(p->old));
	return jaco_arena_printf(arena, "the rollout of %s is in progress", service);
}

/* A log gets a line when the number of ready replicas changes, unless nothing was awaited. */
static void print_log_service(struct waiter *waiter, const char *name,
			      const struct jaco_report_progress *p, bool is_done,
			      struct jaco_arena *arena)
{
	const char *count =
		jaco_arena_printf(arena, "%zu of %zu", JACO_MIN(p->ready, p->wanted), p->wanted);

	if ((!is_done || jaco_shown_has(waiter->shown, name)) &&
	    jaco_shown_is_news(&waiter->shown, name, count))
		out_say(waiter->cli, "%s: %s %sreplica%s ready", name, count,
			p->old && p->ready < p->wanted ? "new " : "", OUT_S(p->wanted));
}

void waiter_print_service(struct waiter *waiter, const struct wire_service *service,
			  const struct jaco_report_progress *p, bool is_done,
			  struct jaco_arena *arena)
{
	const char *name = jaco_arena_printf(arena, "%s/%s", waiter->deployment, service->name);
	const char *text = "no replicas";

	if (service->job)
		return;
	if (!waiter->progress.cli)
		print_log_service(waiter, name, p, is_done, arena);
	if (!is_done)
		text = jaco_arena_printf(arena, "%zu of %zu ready  %s", p->ready, p->wanted,
					 waiter_describe_stuck(service->name, p, arena));
	else if (p->wanted)
		text = jaco_arena_printf(arena, "%zu ready", p->ready);
	progress_set(&waiter->progress, name, is_done, text);
}

static void print_symptom(struct waiter *waiter, const struct wire_rollout *rollout,
			  struct jaco_arena *arena)
{
	const char *text = jaco_deadline_describe(jaco_deadline_parse(rollout->symptom));
	char limit[JACO_DURATION_TEXT_BYTES];

	if (!text || rollout->state != JACO_ROLLOUT_IN_PROGRESS ||
	    !waiter_is_for(waiter, rollout->service) ||
	    !jaco_shown_is_news(
		    &waiter->shown,
		    jaco_arena_printf(arena, "symptom %s %s", rollout->service, rollout->symptom),
		    "said"))
		return;
	jaco_duration_render(limit, (int64_t)JACO_MIN(rollout->deadline_ms, (uint64_t)UINT32_MAX));
	out_say(waiter->cli, "%s/%s: %s (deadline: %s)", rollout->deployment, rollout->service,
		text, limit);
}

void waiter_print_delays(struct waiter *waiter, const struct jaco_view *view,
			 struct jaco_arena *arena)
{
	struct jaco_conditions list = {.view = view, .arena = arena};
	const char *prefix =
		jaco_keys_rollout(arena, jaco_arena_printf(arena, "%s/", waiter->deployment));
	size_t n_delays;

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_rollout, rollout)
		print_symptom(waiter, rollout, arena);
	jaco_conditions_certificate_add(&list, waiter->deployment);
	jaco_conditions_slow_add(&list, waiter->deployment);
	n_delays = list.n;
	jaco_conditions_replica_add(&list, waiter->deployment);
	for (size_t i = 0; i < list.n; i++) {
		const char *text = jaco_conditions_item_text(&list.v[i], arena);

		if ((i < n_delays || list.v[i].id == JACO_CONDITIONS_FILE_KEPT) &&
		    jaco_shown_is_news(&waiter->shown, list.v[i].key, text))
			out_say(waiter->cli, "%s", text);
	}
}

static void print_missing_backup(const struct waiter *waiter, const char *part,
				 const struct wire_cron *cron, uint64_t update_ms,
				 struct jaco_arena *arena)
{
	const struct wire_job_run *run = jaco_records_hourly_run(cron);
	uint64_t last_ms = jaco_records_last_backup(cron);
	int64_t age_ms = JACO_MAX(jaco_time_wall_ms() - (int64_t)last_ms, INT64_C(60000));
	const char *why = "it could not start";

	if (run && run->due == update_ms)
		why = run->ended && run->message
			      ? jaco_arena_strndup(arena, run->message, strcspn(run->message, "\n"))
			      : "it took longer than a minute";
	fprintf(stderr, "warning: the release continues without a new backup of %s/%s: %s. %s\n",
		waiter->deployment, part, out_printable(arena, why),
		last_ms ? jaco_arena_printf(
				  arena, "Its latest backup is %s old",
				  jaco_standby_format_span(age_ms - age_ms % 60000, arena))
			: "It has no backup");
}

void waiter_print_backups(struct waiter *waiter, const struct jaco_view *view,
			  struct jaco_arena *arena)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(view, waiter->deployment);
	const struct wire_strs *parts = waiter->applied ? &waiter->applied->backups : NULL;
	const char *prefix =
		jaco_keys_rollout(arena, jaco_arena_printf(arena, "%s/", waiter->deployment));
	bool has_begun = false;

	if (!parts || parts->n == 0)
		return;
	if (jaco_shown_is_news(&waiter->shown, "backups", "said"))
		out_say(waiter->cli, "%s: backing up %s before the release", waiter->deployment,
			jaco_neighbours_join(parts, arena));
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_rollout, rollout) {
		if (jaco_str_eq(rollout->code, "backing_up"))
			return;
		has_begun |= rollout->to_revision == waiter->applied->revision;
	}
	for (size_t i = 0; has_begun && i < parts->n; i++) {
		const char *name = jaco_arena_printf(arena, JACO_BACKUP_JOB "%s", parts->v[i]);
		const struct wire_service *job = jaco_records_service(deployment, name);
		const struct wire_cron *cron = jaco_keys_find_cron(
			view, jaco_arena_printf(arena, "%s/%s", waiter->deployment, name));
		uint64_t update_ms = job && job->job ? job->job->update : 0;

		if (update_ms && !(cron && cron->hourly && cron->hourly->saved == update_ms) &&
		    jaco_shown_is_news(&waiter->shown, name, "missing"))
			print_missing_backup(waiter, parts->v[i], cron, update_ms, arena);
	}
}

void waiter_print_tags(struct waiter *waiter, const struct jaco_view *view,
		       struct jaco_arena *arena)
{
	JACO_VIEW_FOREACH_RECORD(view, "/obs/replica/", wire_obs_replica, seen) {
		size_t n = seen->generations.n;
		const struct wire_obs_gen *gen = n ? &seen->generations.v[n - 1] : NULL;

		if (!gen || !gen->tag_moved || !gen->image ||
		    !jaco_str_eq(seen->deployment, waiter->deployment) ||
		    !waiter_is_for(waiter, seen->service) ||
		    !jaco_shown_is_news(&waiter->shown,
					jaco_arena_printf(arena, "tag %s", seen->service), "moved"))
			continue;
		out_say(waiter->cli,
			"%s: %s has changed in the registry. To release the new image, apply "
			"with --pull",
			seen->service, gen->image);
	}
}

void waiter_print_lasting(struct waiter *waiter)
{
	int64_t left = jaco_time_diff_ms(waiter->lasts_at, jaco_loop_now(&waiter->cli->loop));

	if (!waiter->is_done || waiter->is_lasting_told || left <= 0)
		return;
	waiter->is_lasting_told = true;
	progress_clear(&waiter->progress);
	out_say(waiter->cli,
		"%s: waiting %lld s to see that replicas without a health check keep running",
		waiter->deployment, (long long)(left + 999) / 1000);
}

static void print_log_line(void *ctx, const void *msg)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_log_line *line = msg;

	fprintf(stderr, "  [%s@%s] %s\n", line->replica, line->host,
		text_log_line(&arena, line->text, false));
}

void waiter_print_last_lines(struct waiter *waiter)
{
	struct wire_logs_query req = {
		.replica = waiter->replica, .tail = SHOWN_LINES, .masked = true};

	(void)cli_stream(waiter->cli, &wire_runtimed_logs_stream, &req, print_log_line, waiter,
			 NULL);
}
