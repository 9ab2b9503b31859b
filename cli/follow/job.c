/* SPDX-License-Identifier: Apache-2.0
 *
 * job.c - jaco job, and jaco run without a command: lists and runs scheduled jobs. */
#include "cli/follow/job.h"

#include <stdio.h>
#include <unistd.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/await.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/schedules.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

#define LOG_TRIES 10 /* after the end of a run: its node may be about to return */

static const char *const prefixes[] = {"/deployment/", "/cron/", "/obs/replica/", NULL};

static const struct out_column job_columns[] = {
	{"JOB", "job"},   {"SCHEDULE", "schedule"}, {"TIMEZONE", "timezone"}, {"NEXT", "next"},
	{"LAST", "last"}, {"RESULT", "result"},     {"REASON", "message"},    {NULL, NULL},
};
static const struct out_column run_columns[] = {
	{"RUN", "replica"}, {"RESULT", "state"}, {"AGE", "started"},    {"TOOK", "took"},
	{"EXIT", "exit"},   {"NODE", "host"},	 {"REASON", "message"}, {NULL, NULL},
};

/* --- jaco job list --- */

static struct wire_job_row job_make_row(const struct jaco_view *view,
					const struct wire_deployment *record,
					const struct wire_service *service,
					struct jaco_arena *arena)
{
	const char *deployment = record->name;
	const struct wire_cron *cron =
		jaco_view_getf(view, "/cron/%s/%s", deployment, service->name);
	const struct wire_job_run *last = cron && cron->runs.n ? &cron->runs.v[cron->runs.n - 1]
							       : NULL;
	struct wire_job_row row = {
		.job = jaco_arena_printf(arena, "%s/%s", deployment, service->name),
		.schedule = service->job->schedule,
		.timezone = service->job->timezone,
		.next = cron ? cron->next : 0,
		.message = cron ? cron->problem : NULL,
		.off = jaco_schedules_is_off(record, service),
	};

	if (row.off)
		row.message = jaco_arena_printf(arena, "off; run jaco job enable %s", row.job);
	if (last) {
		row.last = last->started;
		row.result = jaco_enum_word(&jaco_run_state_enum, (int)last->state);
		row.message = row.message ? row.message : last->message;
	}
	return row;
}

int job_list(struct cli *cli, struct jaco_err *err)
{
	const char *only = cli_arg(cli, 0);
	struct wire_job_row *rows = NULL;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	size_t n = 0;

	if (deployment_view_load(cli, &view, prefixes, only, err) < 0 ||
	    (only && jaco_report_find(&view, only, NULL, err) < 0))
		return -(int)err->code;
	JACO_VIEW_FOREACH_RECORD(&view, "/deployment/", wire_deployment, record) {
		for (size_t i = 0; i < record->services.n; i++) {
			if (!record->services.v[i].job ||
			    (only && !jaco_str_eq(only, record->name)))
				continue;
			*JACO_ARENA_APPEND(&cli->arena, rows, n) =
				job_make_row(&view, record, &record->services.v[i], &cli->arena);
		}
	}
	out_rows(cli, &wire_job_row_desc, rows, n, job_columns);
	return 0;
}

/* --- jaco job history --- */

/* Returns NULL and sets @err on failure. */
static const struct wire_job *job_find(const struct jaco_view *view, const char *deployment,
				       const char *name, struct jaco_err *err)
{
	const struct wire_service *service =
		jaco_records_service(jaco_keys_find_deployment(view, deployment), name);

	if (jaco_report_find(view, deployment, NULL, err) < 0)
		return NULL;
	if (!service)
		jaco_err_set(err, JACO_UNKNOWN_SERVICE, "deployment %s has no job %s", deployment,
			     name ? name : "of that name: write it as DEPLOYMENT/JOB");
	else if (!service->job)
		jaco_err_set(err, JACO_VALIDATION_FAILED,
			     "%s/%s is a service, not a job. To run a command in it: jaco "
			     "run %s/%s -- COMMAND",
			     deployment, name, deployment, name);
	return service ? service->job : NULL;
}

static struct wire_run_row job_make_run_row(const struct wire_job_run *run,
					    struct jaco_arena *arena)
{
	struct wire_run_row row = {
		.replica = run->replica ? run->replica : "-",
		.state = run->state,
		.due = run->due,
		.started = run->started,
		.ended = run->ended,
		.host = run->host,
		.message = run->message,
		.retry = run->retry,
	};
	char took[JACO_DURATION_TEXT_BYTES];

	if (run->ended && run->replica) {
		jaco_duration_render(took, (int64_t)(run->ended - run->started) / 1000 * 1000);
		row.took = jaco_arena_strdup(arena, took);
	}
	if (JACO_HAS(run, job_run, exit_code))
		row.exit = jaco_arena_printf(arena, "%lld", (long long)run->exit_code);
	return row;
}

/* @rows are newest first, and have room for one more. */
static void job_insert_hourly(struct wire_run_row *rows, size_t n, const struct wire_job_run *run,
			      struct jaco_arena *arena)
{
	for (; n > 0 && rows[n - 1].started < run->started; n--)
		rows[n] = rows[n - 1];
	rows[n] = job_make_run_row(run, arena);
	rows[n].hourly = true;
	rows[n].message =
		run->message ? jaco_arena_printf(arena, "hourly: %s", run->message) : "hourly";
}

int job_history(struct cli *cli, struct jaco_err *err)
{
	const char *deployment, *name;
	const struct wire_cron *cron;
	struct wire_run_row *rows;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	size_t n;

	if (cli_split_ref(cli, cli_arg(cli, 0), &deployment, &name, err) < 0 ||
	    deployment_view_load(cli, &view, prefixes, deployment, err) < 0 ||
	    !job_find(&view, deployment, name, err))
		return -(int)err->code;
	cron = jaco_view_getf(&view, "/cron/%s/%s", deployment, name);
	n = cron ? cron->runs.n : 0;
	rows = jaco_arena_alloc_n(&cli->arena, n + 1, sizeof(*rows));
	for (size_t i = 0; i < n; i++)
		rows[i] = job_make_run_row(&cron->runs.v[n - 1 - i], &cli->arena);
	if (jaco_records_hourly_run(cron))
		job_insert_hourly(rows, n++, jaco_records_hourly_run(cron), &cli->arena);
	out_rows(cli, &wire_run_row_desc, rows, n, run_columns);
	return 0;
}

/* --- jaco run DEPLOYMENT/JOB --- */

struct manual {
	struct cli *cli;
	const struct jaco_view *view;
	const char *deployment, *name;
	uint64_t asked; /* sequence number of our run request */
	const char *before; /* the last run that started before ours */
	const char *replica;
	uint64_t logs_start; /* start time of the container whose logs were last read */
	struct wire_logs_query query;
	size_t n_lines, n_printed; /* of this stream; of all streams for this query */
	bool is_unread;            /* some of the query's lines are missing */
	bool was_running; /* when they were read: an engine may then end the stream a line early */
	unsigned n_tries;
};

static const struct wire_cron *job_cron(const struct manual *manual)
{
	return jaco_view_getf(manual->view, "/cron/%s/%s", manual->deployment, manual->name);
}

/* Run requests are served in order, and each gets its own run. */
static const struct wire_job_run *job_find_run(const struct manual *manual)
{
	const struct wire_cron *cron = job_cron(manual);

	for (size_t i = cron ? cron->runs.n : 0; manual->replica && i-- > 0;)
		if (jaco_str_eq(cron->runs.v[i].replica, manual->replica))
			return &cron->runs.v[i];
	return NULL;
}

/* After a lost connection, a retry or a scheduled run may already follow ours. */
static bool job_has_started(struct manual *manual)
{
	const struct wire_cron *cron = job_cron(manual);
	const char *replica;

	if (!cron || cron->runs.n == 0)
		return false;
	replica = cron->runs.v[cron->runs.n - 1].replica;
	if (cron->asked < manual->asked) {
		if (replica && !jaco_str_eq(replica, manual->before))
			manual->before = jaco_arena_strdup(&manual->cli->arena, replica);
		return false;
	}
	for (size_t i = cron->runs.n; i-- > 0;) {
		const struct wire_job_run *run = &cron->runs.v[i];

		if (run->replica && jaco_str_eq(run->replica, manual->before))
			break;
		if (!run->due && !run->retry)
			replica = run->replica;
	}
	manual->replica = jaco_arena_strdup(&manual->cli->arena, replica ? replica : "");
	return true;
}

static bool job_has_ended(struct manual *manual)
{
	const struct wire_job_run *run = job_find_run(manual);

	return !run || run->state != JACO_RUN_RUNNING;
}

/* The start time of the run's container; 0 if it is not running. */
static uint64_t job_running_since(const struct manual *manual)
{
	const struct wire_job_run *run = job_find_run(manual);
	const struct wire_obs_replica *seen =
		run && run->host ? jaco_view_getf(manual->view, "/obs/replica/%s@%s",
						  manual->replica, run->host)
				 : NULL;

	for (size_t i = 0; seen && i < seen->generations.n; i++)
		if (seen->generations.v[i].started)
			return seen->generations.v[i].started;
	return 0;
}

static void job_on_log_line(void *ctx, const void *msg)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_log_line *line = msg;
	struct manual *manual = ctx;
	const struct wire_job_run *run = job_find_run(manual);
	FILE *out = line->is_stderr ? stderr : stdout;

	if (jaco_str_eq(line->replica, manual->replica)) {
		if (++manual->n_lines <= manual->n_printed)
			return;
		manual->n_printed++;
	} else if (run && jaco_str_eq(line->host, run->host) && manual->n_tries < LOG_TRIES) {
		manual->is_unread = true; /* raftd's line about a node that it does not reach */
		return;
	} else if (line->host) {
		fprintf(out, "%s ", line->host);
	}
	fprintf(out, "%s\n",
		isatty(fileno(out)) ? text_log_line(&arena, line->text, manual->cli->has_color)
				    : line->text);
	fflush(out);
}

static int job_exit_status(struct manual *manual, struct jaco_err *err)
{
	const struct wire_job_run *run = job_find_run(manual);

	if (!run)
		return jaco_err_set(err, JACO_REPLICA_NOT_FOUND, "%s is gone", manual->replica);
	if (run->state == JACO_RUN_SUCCEEDED) /* a backup may return JACO_BACKUP_SHRANK */
		return (int)run->exit_code;
	if (JACO_HAS(run, job_run, exit_code) && run->exit_code > 0 && run->exit_code < 256)
		return (int)run->exit_code;
	return jaco_err_set(err, JACO_CONTAINER_EXITED, "%s: %s", manual->replica,
			    run->message ? run->message
					 : jaco_enum_word(&jaco_run_state_enum, (int)run->state));
}

/* The output of jaco run is the user's own.  That of a backup is part of JACO's messages. */
static bool job_is_own(const struct manual *manual)
{
	return jaco_str_starts(manual->cli->command->words, "run");
}

/* Print to stderr, since stdout carries the job's output.  Backups print their own messages. */
static void job_print_notice(const struct manual *manual, const char *what, const char *replica)
{
	if (!manual->cli->is_quiet && job_is_own(manual))
		fprintf(stderr, "%s%s\n", replica, what);
}

/* A stream that broke is requested again, and the lines that were printed are skipped. */
static void job_read_logs(struct manual *manual)
{
	manual->n_tries += job_has_ended(manual);
	manual->was_running = !job_has_ended(manual);
	manual->n_lines = 0;
	manual->is_unread = false;
	if (cli_stream(manual->cli, &wire_runtimed_logs_stream, &manual->query, job_on_log_line,
		       manual, NULL) == -JACO_UNAVAILABLE)
		manual->is_unread = manual->n_tries < LOG_TRIES;
}

/* A run starts again after an interruption, and a drill that lacks disk space continues on another
 * node.  Returns true until it has. */
static bool job_follow_rerun(struct manual *manual)
{
	const struct wire_cron *cron = job_cron(manual);
	const struct wire_job_run *run = job_find_run(manual);

	if (!run || run->state != JACO_RUN_STOPPED)
		return false;
	if (run + 1 < cron->runs.v + cron->runs.n && run[1].replica && !run[1].due) {
		manual->replica = jaco_arena_strdup(&manual->cli->arena, run[1].replica);
		manual->query.replica = NULL;
		manual->logs_start = 0;
		return true;
	}
	return cron->retry != 0;
}

static int job_check(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	struct manual *manual = ctx;
	uint64_t since;

	if (!manual->replica) {
		if (!job_has_started(manual))
			return 0;
		job_print_notice(manual, "", manual->replica);
	}
	manual->is_unread |= manual->was_running && job_has_ended(manual);
	since = job_running_since(manual);
	/* a container that is stopped for a copy of its data restarts afterwards */
	if (job_has_ended(manual) ? !manual->query.replica : since > manual->logs_start) {
		manual->query = (struct wire_logs_query){.replica = manual->replica,
							 .follow = true,
							 .since = manual->logs_start ? since : 0};
		manual->query.masked = !job_is_own(manual);
		manual->logs_start = since;
		manual->n_printed = 0;
		manual->is_unread = true;
	}
	if (manual->is_unread)
		job_read_logs(manual);
	return !manual->is_unread && job_has_ended(manual) && !job_follow_rerun(manual);
}

int job_run(struct cli *cli, const char *ref, struct jaco_err *err)
{
	jaco_auto(await) struct await await = {.cli = cli, .what = "the job", .prefixes = prefixes};
	struct manual manual = {.cli = cli, .view = &await.view};
	const struct wire_cron *cron;
	struct wire_deployment_ref req;
	const struct wire_job *job;
	struct wire_changed got;

	if (cli_split_ref(cli, ref, &manual.deployment, &manual.name, err) < 0 ||
	    deployment_view_load(cli, &await.view, prefixes, manual.deployment, err) < 0)
		return jaco_err_pass(err);
	job = job_find(&await.view, manual.deployment, manual.name, err);
	if (!job)
		return jaco_err_pass(err);
	manual.asked = job->asked + 1;
	(void)job_has_started(&manual); /* to note the run before ours */
	await.deployment = manual.deployment;
	req = (struct wire_deployment_ref){.deployment = manual.deployment, .service = manual.name};
	if (cli_call(cli, &wire_raftd_job_run, &req, &got, err) < 0)
		return jaco_err_pass(err);
	cron = job_cron(&manual);
	if (cron && cron->runs.n && cron->asked < manual.asked &&
	    cron->runs.v[cron->runs.n - 1].state == JACO_RUN_RUNNING)
		job_print_notice(&manual, " is running; this run starts after it",
				 cron->runs.v[cron->runs.n - 1].replica);
	if (await_until(&await, AWAIT_FOREVER, job_check, &manual, err) < 0)
		return jaco_err_pass(err);
	return job_exit_status(&manual, err);
}
