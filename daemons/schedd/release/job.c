/* SPDX-License-Identifier: Apache-2.0
 *
 * job.c - runs scheduled jobs.
 *
 * Each run is its own replica: it is placed, started, reported and moved off a lost node like any
 * other, and its stopped container is kept for its log.  The next due time and the history share
 * one record that every plan compares, so only one of two overlapping schedulers starts a run.  A
 * run never starts before the previous container has stopped. */
#include <string.h>

#include "daemons/schedd/data/operation.h"
#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/data.h"
#include "daemons/schedd/release/drill.h"
#include "daemons/schedd/release/hourly.h"
#include "daemons/schedd/release/turns.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/base/zone.h"
#include "libjaco/model/cron.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/service.h"

/* A run later than this counts as missed.  The margin allows for a leader change. */
#define LATE_MS 60000

/* Delay before a failed run is retried; doubles with each retry. */
#define RETRY_MS     10000
#define RETRY_MAX_MS 600000

/* A run fails when it has waited this long since the engine last refused to start it. */
#define REFUSED_MS 30000

/* Data may have returned since its node has last looked, which it does within ten seconds. */
#define SURVEY_MS 12000

/* Number of runs whose containers are kept for their logs, plus the last failed run. */
#define LOGS_KEPT 5
#define BACKUP_LOGS_KEPT 2 /* each part has such a job, and all their runs say the same */

/* The state is saved this long after a change, so that one run covers several. */
#define STATE_DELAY_MS 10000

struct jobs {
	struct plan_pass *pass;
	const struct world_job *job;
	struct world_cron cron;
	bool has_changed;
	const char *active; /* replica id of the active run; NULL: none */
};

/* --- the schedule --- */

/* The first scheduled time after @after_ms; 0: never. */
static int64_t job_next_after(struct jobs *jobs, int64_t after_ms)
{
	enum jaco_zone_state zone = jaco_zone_check(jobs->job->zone);
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cron cron;
	int64_t next_ms;

	jobs->cron.problem = "";
	if (jobs->job->is_off || jaco_str_eq(jobs->job->schedule, JACO_CRON_OLDER_DATA))
		return 0;
	if (zone != JACO_ZONE_KNOWN) {
		jobs->cron.problem = jaco_arena_printf(
			jobs->pass->plan->arena,
			"the leading node does not know the time zone %s: install tzdata there",
			jobs->job->zone);
		return 0;
	}
	if (jaco_cron_parse(jobs->job->schedule, &cron, &err) < 0) {
		jobs->cron.problem = jaco_arena_strdup(jobs->pass->plan->arena, err.text);
		return 0;
	}
	next_ms = jaco_cron_next(&cron, jobs->job->zone, after_ms);
	return next_ms == INT64_MAX ? 0 : next_ms;
}

static void job_set_next(struct jobs *jobs, int64_t after_ms)
{
	jobs->cron.next_ms = job_next_after(jobs, after_ms);
	jobs->has_changed = true;
}

static void job_load(struct jobs *jobs)
{
	struct plan_pass *pass = jobs->pass;
	struct jaco_arena *arena = pass->plan->arena;
	const struct world_cron *stored = world_cron(pass->world, pass->deployment, pass->name);
	const char *clock =
		jobs->job->is_off
			? "off"
			: jaco_arena_printf(arena, "%s %s", jobs->job->schedule, jobs->job->zone);
	struct world_cron before;

	jobs->cron = stored ? *stored
			    : (struct world_cron){.deployment = pass->deployment,
						  .service = pass->name,
						  .clock = "",
						  .problem = ""};
	jobs->cron.runs = jaco_arena_alloc_n(arena, WORLD_RUNS_MAX, sizeof(*jobs->cron.runs));
	if (jobs->cron.n_runs)
		memcpy(jobs->cron.runs, stored->runs, stored->n_runs * sizeof(*stored->runs));
	if (strcmp(jobs->cron.clock, clock) == 0 &&
	    (!jobs->cron.problem[0] || jaco_zone_check(jobs->job->zone) != JACO_ZONE_KNOWN))
		return;
	before = jobs->cron;
	jobs->cron.clock = clock;
	jobs->cron.next_ms = job_next_after(jobs, pass->world->now_ms);
	jobs->has_changed |= strcmp(before.clock, clock) != 0 ||
			     strcmp(before.problem, jobs->cron.problem) != 0;
}

/* A clock that was ahead leaves due times that skip runs.  Allow for skew, so that a new leader
 * whose clock is slightly behind does not repeat the last run. */
static void job_correct_due_times(struct jobs *jobs)
{
	struct world_cron *cron = &jobs->cron;
	int64_t now_ms = jobs->pass->world->now_ms, latest_ms;
	const char *problem = cron->problem;

	if (jaco_skew_is_future(cron->retry_ms - RETRY_MAX_MS, now_ms)) {
		cron->retry_ms = now_ms;
		jobs->has_changed = true;
	}
	if (!jaco_skew_is_future(cron->next_ms, now_ms) ||
	    (cron->mod && cron->mod <= jobs->pass->world->checked_revision))
		return;
	latest_ms = job_next_after(jobs, now_ms + JACO_SKEW_MS);
	cron->problem = problem;
	if (latest_ms && cron->next_ms > latest_ms)
		job_set_next(jobs, now_ms);
}

/* --- runs --- */

/* Drop the oldest run, preferring skipped ones.  A skipped drill ends a series of tries, and
 * the entry of an active run tracks its state. */
static void job_drop_oldest_run(struct world_cron *cron)
{
	size_t i = 0;

	while (i < cron->n_runs && (cron->runs[i].state != JACO_RUN_SKIPPED ||
				    cron->runs[i].exit_code == JACO_BACKUP_NO_ROOM))
		i++;
	if (i == cron->n_runs)
		i = 0;
	while (i + 1 < cron->n_runs && cron->runs[i].state == JACO_RUN_RUNNING)
		i++;
	memmove(cron->runs + i, cron->runs + i + 1, (--cron->n_runs - i) * sizeof(*cron->runs));
}

static struct world_run job_make_run(const struct jobs *jobs, enum jaco_run_state state)
{
	return (struct world_run){.state = state,
				  .replica = "",
				  .host = "",
				  .message = "",
				  .exit_code = -1,
				  .started_ms = jobs->pass->world->now_ms};
}

static struct world_run *job_add_run(struct jobs *jobs, enum jaco_run_state state)
{
	struct world_cron *cron = &jobs->cron;

	if (cron->n_runs == WORLD_RUNS_MAX)
		job_drop_oldest_run(cron);
	cron->runs[cron->n_runs] = job_make_run(jobs, state);
	jobs->has_changed = true;
	return &cron->runs[cron->n_runs++];
}

static struct world_run *job_find_run(struct jobs *jobs, const char *replica)
{
	for (size_t i = jobs->cron.n_runs; i-- > 0;)
		if (strcmp(jobs->cron.runs[i].replica, replica) == 0)
			return &jobs->cron.runs[i];
	return hourly_is_run(&jobs->cron, replica) ? &jobs->cron.hourly.run : NULL;
}

static void job_schedule_retry(struct jobs *jobs, const struct world_run *run)
{
	int64_t wait_ms = RETRY_MS << JACO_MIN(run->retry, 10u);

	if (run->state == JACO_RUN_FAILED && run->retry < jobs->job->retries &&
	    run != &jobs->cron.hourly.run)
		jobs->cron.retry_ms =
			jobs->pass->world->now_ms + JACO_MIN(wait_ms, (int64_t)RETRY_MAX_MS);
}

/* End the run: its container is stopped if necessary, and not restarted. */
static void job_end_with_fault(struct jobs *jobs, size_t i, enum jaco_run_state state,
			       int exit_code, const char *message, const struct wire_fault *fault)
{
	struct world_run *run = job_find_run(jobs, jobs->pass->work[i].id);
	bool is_hourly = run == &jobs->cron.hourly.run;

	if (run && run->state == JACO_RUN_RUNNING) {
		run->state = state;
		run->ended_ms = jobs->pass->world->now_ms;
		run->host = jobs->pass->work[i].now.host;
		run->exit_code = exit_code;
		run->message = plan_text(jobs->pass->plan, message);
		run->fault = fault;
		if (state == JACO_RUN_SUCCEEDED && !is_hourly)
			jobs->cron.succeeded_ms = run->ended_ms;
		if (state == JACO_RUN_SUCCEEDED &&
		    jaco_str_eq(jobs->job->schedule, JACO_CRON_OLDER_DATA))
			jobs->cron.passed = jobs->cron.asked;
		job_schedule_retry(jobs, run);
		hourly_note_end(&jobs->cron, run);
		jobs->has_changed = true;
	}
	scale_leave(jobs->pass, i, jaco_enum_word(&jaco_run_state_enum, (int)state));
	if (state == JACO_RUN_FAILED && !is_hourly) { /* `jaco status` reads the replica record */
		jobs->pass->work[i].code = jaco_code_name(JACO_CONTAINER_EXITED);
		jobs->pass->work[i].message = plan_text(jobs->pass->plan, message);
	}
}

static void job_end_run(struct jobs *jobs, size_t i, enum jaco_run_state state, int exit_code,
			const char *message)
{
	job_end_with_fault(jobs, i, state, exit_code, message, NULL);
}

/* The run ends as its node has reported in @seen. */
static void job_end_as_seen(struct jobs *jobs, size_t i, enum jaco_run_state state,
			    const struct world_observed *seen)
{
	job_end_with_fault(jobs, i, state, seen->exit_code, seen->message, seen->fault);
}

static bool job_has_timed_out(struct jobs *jobs, const struct world_replica *replica)
{
	const struct world_run *run = job_find_run(jobs, replica->id);

	return run && jobs->job->timeout_ms &&
	       plan_is_due(jobs->pass->plan, jobs->pass->world,
			   run->started_ms + jobs->job->timeout_ms);
}

static bool job_lacks_data(struct jobs *jobs, const struct world_replica *replica)
{
	const struct world_run *run = job_find_run(jobs, replica->id);

	return jobs->pass->service->lacks_data &&
	       (replica->now.generation || !run ||
		plan_is_due(jobs->pass->plan, jobs->pass->world, run->started_ms + SURVEY_MS));
}

/* A node never stops retrying, and an apply does not correct a run that has begun. */
static bool job_cannot_start(const struct plan_pass *pass, const struct world_observed *seen)
{
	return seen && seen->state == JACO_REPLICA_PENDING &&
	       strcmp(seen->code, jaco_code_name(JACO_DOCKER_ERROR)) == 0 &&
	       plan_is_due(pass->plan, pass->world, seen->since_ms + REFUSED_MS);
}

static bool job_has_replica(const struct plan_pass *pass, const char *replica)
{
	for (size_t i = 0; i < pass->n_work; i++)
		if (!pass->is_dropped[i] && pass->work[i].phase != WORLD_LEAVING &&
		    strcmp(pass->work[i].id, replica) == 0)
			return true;
	return false;
}

/* Fail runs whose replica was removed by an older scheduler that does not support jobs. */
static void job_fail_lost_runs(struct jobs *jobs)
{
	for (size_t i = 0; i <= jobs->cron.n_runs; i++) {
		struct world_run *run =
			i < jobs->cron.n_runs ? &jobs->cron.runs[i] : &jobs->cron.hourly.run;

		if (!run->replica || run->state != JACO_RUN_RUNNING ||
		    job_has_replica(jobs->pass, run->replica))
			continue;
		run->state = JACO_RUN_FAILED;
		run->ended_ms = jobs->pass->world->now_ms;
		run->message = "it was stopped before it finished";
		job_schedule_retry(jobs, run);
		hourly_note_end(&jobs->cron, run);
		jobs->has_changed = true;
	}
}

/* The drill goes to the next node.  After the last one it counts as skipped, not as failed. */
static void job_end_cramped_drill(struct jobs *jobs, size_t i, const struct world_observed *seen)
{
	struct world_run *run = job_find_run(jobs, jobs->pass->work[i].id);

	job_end_as_seen(jobs, i, JACO_RUN_STOPPED, seen);
	if (drill_choose_node(jobs->pass->world, jobs->pass->service, &jobs->cron))
		jobs->cron.retry_ms = jobs->pass->world->now_ms;
	else
		run->state = JACO_RUN_SKIPPED;
}

static void job_place_run(struct jobs *jobs, size_t i)
{
	struct plan_pass *pass = jobs->pass;
	const char *host = hourly_is_run(&jobs->cron, pass->work[i].id)
				   ? hourly_find_sleeper(pass->world, pass->service)
				   : drill_choose_node(pass->world, pass->service, &jobs->cron);

	if (host)
		placement_set_owner(pass->placement, host);
	scale_place(pass, i);
	turns_take(pass, pass->work[i].now.host);
}

/* A retry is a regular run, which may stop writers.  So an hourly one waits for the next hour. */
static void job_repeat_run(struct jobs *jobs, size_t i, int64_t wait_ms)
{
	if (!hourly_is_run(&jobs->cron, jobs->pass->work[i].id))
		jobs->cron.retry_ms = jobs->pass->world->now_ms + wait_ms;
}

/* Update a started run from the observed state of its replica. */
static void job_update_run(struct jobs *jobs, size_t i)
{
	struct plan_pass *pass = jobs->pass;
	struct world_replica *replica = &pass->work[i];
	const struct world_observed *seen = world_seen(pass->world, replica);
	bool is_hourly = hourly_is_run(&jobs->cron, replica->id);

	if (!job_find_run(jobs, replica->id)) /* from before the service became a job */
		scale_leave(pass, i, "it has become a job");
	if (replica->phase == WORLD_LEAVING) {
		if (!replica->is_done && replace_has_ended(pass, replica)) {
			replica->is_done = true;
			pass->why[i] = "ended";
		}
	} else if (seen && seen->state == JACO_REPLICA_COMPLETED) {
		job_end_run(jobs, i, JACO_RUN_SUCCEEDED, seen->exit_code, "");
	} else if (seen && seen->state == JACO_REPLICA_FAILED &&
		   seen->exit_code == JACO_BACKUP_NO_ROOM && drill_is_of_database(pass->service)) {
		job_end_cramped_drill(jobs, i, seen);
	} else if (seen && seen->state == JACO_REPLICA_FAILED &&
		   seen->exit_code == JACO_BACKUP_SKIPPED && is_hourly) {
		job_end_as_seen(jobs, i, JACO_RUN_SKIPPED, seen);
	} else if (seen && seen->state == JACO_REPLICA_FAILED &&
		   seen->exit_code == JACO_BACKUP_UNCHANGED && is_hourly) {
		job_end_run(jobs, i, JACO_RUN_SUCCEEDED, seen->exit_code, "nothing has changed");
	} else if (seen && seen->state == JACO_REPLICA_FAILED &&
		   seen->exit_code == JACO_BACKUP_INTERRUPTED && jobs->job->retries > 0 &&
		   (jobs->job->is_backup || drill_is_of_database(pass->service))) {
		job_end_as_seen(jobs, i, JACO_RUN_STOPPED, seen);
		job_repeat_run(jobs, i, RETRY_MS);
	} else if (seen && seen->state == JACO_REPLICA_FAILED) {
		job_end_as_seen(jobs, i,
				jobs->job->is_backup && seen->exit_code == JACO_BACKUP_SHRANK
					? JACO_RUN_SUCCEEDED
					: JACO_RUN_FAILED,
				seen);
	} else if (replica->now.generation && data_is_gone_from(pass->placement, &replica->now)) {
		job_end_run(jobs, i, JACO_RUN_STOPPED, -1,
			    "its data was moved: it runs again there");
		job_repeat_run(jobs, i, 0);
	} else if (jobs->job->is_backup &&
		   (job_lacks_data(jobs, replica) ||
		    (seen && strcmp(seen->code, JACO_REPLICA_DATA_MISSING) == 0))) {
		job_end_run(jobs, i, JACO_RUN_STOPPED, -1, JACO_RUN_DATA_MISSING);
	} else if (data_is_replaced(pass->service, &replica->now)) {
		job_end_run(jobs, i, JACO_RUN_STOPPED, -1, "its data was replaced: it runs again");
		job_repeat_run(jobs, i, 0);
	} else if (turns_yield_to_restore(pass->world, pass->service)) {
		job_end_run(jobs, i, JACO_RUN_STOPPED, -1, "a restore has begun: it runs again");
		job_repeat_run(jobs, i, 0);
	} else if (hourly_is_update_due(pass->world, pass->service, &jobs->cron.hourly)) {
		/* it would go on reading while the release converts the data */
		job_end_run(jobs, i, JACO_RUN_STOPPED, -1, "an update has begun: it runs again");
		job_repeat_run(jobs, i, 0);
	} else if (is_hourly && hourly_is_too_late(pass->plan, pass->world, &jobs->cron.hourly)) {
		job_end_run(jobs, i, JACO_RUN_STOPPED, -1, "it took longer than a minute");
	} else if (is_hourly &&
		   hourly_must_yield(pass->plan, pass->world, pass->service, &jobs->cron)) {
		job_end_run(jobs, i, JACO_RUN_STOPPED, -1, "other work was waiting for it");
	} else if (job_cannot_start(pass, seen)) {
		job_end_with_fault(jobs, i, JACO_RUN_FAILED, -1, seen->message, seen->fault);
	} else if (job_has_timed_out(jobs, replica)) {
		job_end_run(jobs, i, JACO_RUN_FAILED, -1, "it took longer than its timeout");
	} else if (replica->now.generation == 0 && !pass->service->lacks_data) {
		job_place_run(jobs, i);
	}
	if (!pass->is_dropped[i] && !replica->is_done)
		jobs->active = replica->id;
}

static void job_start_run(struct jobs *jobs, int64_t due_ms, unsigned retry)
{
	size_t i = scale_add(jobs->pass);
	struct world_run *run = job_add_run(jobs, JACO_RUN_RUNNING);

	if (!jobs->pass->service->lacks_data) /* else see job_lacks_data() */
		job_place_run(jobs, i);
	run->replica = jobs->active = jobs->pass->work[i].id;
	run->host = jobs->pass->work[i].now.host;
	run->due_ms = due_ms;
	run->retry = retry;
	jobs->cron.retry_ms = 0;
	jobs->cron.tested = drill_get_tested(jobs->pass->plan, jobs->pass->world,
					     jobs->pass->service, jobs->cron.tested);
}

static void job_start_hourly(struct jobs *jobs, int64_t due_ms)
{
	size_t i = scale_add(jobs->pass);
	struct world_run *run = &jobs->cron.hourly.run;

	*run = job_make_run(jobs, JACO_RUN_RUNNING);
	run->replica = jobs->active = jobs->pass->work[i].id;
	run->due_ms = due_ms;
	job_place_run(jobs, i);
	run->host = jobs->pass->work[i].now.host;
	jobs->has_changed = true;
}

/* --- starting runs --- */

static void job_skip_run(struct jobs *jobs, const char *why)
{
	struct world_run *run = job_add_run(jobs, JACO_RUN_SKIPPED);

	run->due_ms = jobs->cron.next_ms;
	run->ended_ms = run->started_ms;
	run->message = why;
}

/* Apply the overlap policy to a run that is due while another is active.  False: it must wait. */
static bool job_resolve_overlap(struct jobs *jobs)
{
	struct plan_pass *pass = jobs->pass;

	if (hourly_is_run(&jobs->cron, jobs->active))
		return false;
	switch (jobs->job->overlap) {
	case JACO_OVERLAP_SKIP:
	case JACO_OVERLAP_END:
		job_skip_run(jobs, jaco_arena_printf(pass->plan->arena, "%s was still running",
						     jobs->active));
		return true;
	case JACO_OVERLAP_WAIT:
		return false;
	case JACO_OVERLAP_REPLACE:
		break;
	}
	for (size_t i = 0; i < pass->n_work; i++)
		if (!pass->is_dropped[i] && pass->work[i].phase != WORLD_LEAVING)
			job_end_run(jobs, i, JACO_RUN_STOPPED, -1, "the next run was due");
	return false;
}

/* Was there no leader at the due time?  A run that waited for the previous one is not missed. */
static bool job_is_missed(const struct jobs *jobs)
{
	const struct world_cron *cron = &jobs->cron;
	int64_t ended_ms = cron->n_runs ? cron->runs[cron->n_runs - 1].ended_ms : 0;

	if (jaco_skew_is_future(ended_ms, jobs->pass->world->now_ms))
		ended_ms = 0;
	return !jobs->active && ended_ms < cron->next_ms &&
	       jobs->pass->world->now_ms - cron->next_ms > LATE_MS;
}

/* A single run makes up for any number of missed ones. */
static void job_start_scheduled(struct jobs *jobs)
{
	int64_t now_ms = jobs->pass->world->now_ms, due_ms = jobs->cron.next_ms;

	if (jobs->job->skips_missed && job_is_missed(jobs)) {
		due_ms = job_next_after(jobs, now_ms - LATE_MS);
		if (due_ms == 0 || due_ms > now_ms) {
			job_skip_run(jobs, "no node could start it on schedule");
			job_set_next(jobs, now_ms);
			return;
		}
	}
	if (!jobs->active)
		job_start_run(jobs, due_ms, 0);
	else if (!job_resolve_overlap(jobs))
		return;
	job_set_next(jobs, now_ms);
}

/* A stopped run does not use up a retry. */
static void job_start_retry(struct jobs *jobs)
{
	const struct world_cron *cron = &jobs->cron;
	unsigned retry = 1;

	for (size_t i = cron->n_runs; i-- > 0;)
		if (cron->runs[i].state == JACO_RUN_FAILED ||
		    cron->runs[i].state == JACO_RUN_STOPPED) {
			retry = cron->runs[i].retry +
				(cron->runs[i].state == JACO_RUN_FAILED);
			break;
		}
	job_start_run(jobs, 0, retry);
}

static bool job_has_succeeded_once(const struct world_cron *cron)
{
	size_t n = 0;

	for (size_t i = 0; i < cron->n_runs; i++)
		n += cron->runs[i].state == JACO_RUN_SUCCEEDED;
	return n == 1;
}

static bool job_is_unsaved(const struct plan_pass *pass, int64_t changed_ms, int64_t saved_ms)
{
	return changed_ms > saved_ms &&
	       plan_is_due(pass->plan, pass->world, changed_ms + STATE_DELAY_MS);
}

/* Data is useless without the state that it belongs to, and a log saves data each minute.  So the
 * job that saves the state also runs after each change of a deployment, after a switch to other
 * volumes, and after the first backup of any data.  A restored cluster has no runs, and nothing new
 * to save. */
static bool job_is_state_due(struct jobs *jobs)
{
	const struct plan_pass *pass = jobs->pass;
	const struct world *world = pass->world;
	const struct world_cron *own = &jobs->cron;
	int64_t saved_ms = own->n_runs ? own->runs[own->n_runs - 1].started_ms : 0;

	if (!jobs->job->is_backup || !jaco_str_eq(pass->deployment, JACO_BACKUP_DEPLOYMENT))
		return false;
	if (job_is_unsaved(pass, world->changed_ms, saved_ms))
		return true;
	for (size_t i = 0; own->n_runs > 0 && i < world->n_services; i++)
		if (!jaco_str_eq(world->services[i].deployment, pass->deployment) &&
		    job_is_unsaved(pass, world->services[i].applied_ms, saved_ms))
			return true;
	for (size_t i = 0; i < world->n_operations; i++) {
		const struct world_operation *one = &world->operations[i];

		if (one->switched && one->phase != JACO_PHASE_WATCH &&
		    job_is_unsaved(pass, one->since_ms, saved_ms))
			return true;
	}
	for (size_t i = 0; i < world->n_crons; i++) {
		const struct world_cron *cron = &world->crons[i];
		const struct world_service *data;

		if (!job_has_succeeded_once(cron) ||
		    jaco_str_eq(cron->deployment, pass->deployment))
			continue;
		data = world_service(world, cron->deployment, cron->service);
		if (data && data->job && data->job->is_backup &&
		    job_is_unsaved(pass, cron->succeeded_ms, saved_ms))
			return true;
	}
	return false;
}

/* Can a run start that has been due since @due_ms?  With 0, somebody waits for it. */
static bool job_has_turn(struct jobs *jobs, int64_t due_ms)
{
	return !jobs->active && !turns_must_wait(jobs->pass, &jobs->cron, due_ms);
}

static void job_start_due_runs(struct jobs *jobs)
{
	struct plan_pass *pass = jobs->pass;
	struct world_cron *cron = &jobs->cron;
	int64_t now_ms = pass->world->now_ms;

	if (hourly_is_update_due(pass->world, pass->service, &cron->hourly) &&
	    job_has_turn(jobs, 0)) {
		cron->hourly.update_ms = jobs->job->update_ms;
		job_start_hourly(jobs, cron->hourly.update_ms);
	}
	if (cron->next_ms && now_ms >= cron->next_ms &&
	    (jobs->active || job_has_turn(jobs, cron->next_ms)))
		job_start_scheduled(jobs);
	if (cron->asked != jobs->job->asked && job_has_turn(jobs, 0)) {
		job_start_run(jobs, 0, 0);
		cron->asked = jobs->job->asked;
	}
	if (cron->retry_ms && now_ms >= cron->retry_ms && job_has_turn(jobs, cron->retry_ms))
		job_start_retry(jobs);
	if (!jobs->active && job_is_state_due(jobs))
		job_start_run(jobs, 0, 0);
	if (!jobs->active && drill_is_due(pass->plan, pass->world, pass->service, cron->tested) &&
	    job_has_turn(jobs, now_ms))
		job_start_run(jobs, now_ms, 0);
	if (!cron->retry_ms && cron->hourly.next_ms &&
	    plan_is_due(pass->plan, pass->world, cron->hourly.next_ms) &&
	    job_has_turn(jobs, cron->hourly.next_ms))
		job_start_hourly(jobs, cron->hourly.next_ms);
	if (cron->next_ms > now_ms)
		plan_wake(jobs->pass->plan, cron->next_ms);
	if (cron->retry_ms > now_ms)
		plan_wake(jobs->pass->plan, cron->retry_ms);
}

/* By SIGKILL, with its node or engine, or perhaps after a timeout.  It could not clean up then. */
static bool job_was_killed(const struct world_run *run)
{
	return run->exit_code < 0 || run->exit_code == 137 || run->exit_code == 255;
}

/* Remove the containers of older runs, and with them their logs. */
static void job_prune_containers(struct jobs *jobs)
{
	struct plan_pass *pass = jobs->pass;
	bool has_failed = false;
	unsigned n = 0, n_kept = jobs->job->is_backup ? BACKUP_LOGS_KEPT : LOGS_KEPT;

	for (size_t i = pass->n_work; i-- > 0;) {
		const struct world_run *run = job_find_run(jobs, pass->work[i].id);
		bool is_failure =
			run && run != &jobs->cron.hourly.run && run->state == JACO_RUN_FAILED;

		if (pass->is_dropped[i] || !pass->work[i].is_done)
			continue;
		if (!run || (n >= n_kept && (has_failed || !is_failure))) {
			pass->is_dropped[i] = true;
			pass->why[i] = "later runs have ended";
		} else if (data_is_replaced(pass->service, &pass->work[i].now)) {
			pass->is_dropped[i] = true;
			pass->why[i] = "it keeps a replaced volume in use";
		} else if (jobs->job->is_backup && job_was_killed(run)) {
			pass->is_dropped[i] = true;
			pass->why[i] = "it may keep a copy of the data";
		}
		has_failed |= is_failure;
		n++;
	}
}

void job_pass(struct plan_pass *pass)
{
	struct jobs jobs = {.pass = pass, .job = pass->service->job};

	pass->has_rollout = false;
	job_load(&jobs);
	job_correct_due_times(&jobs);
	for (size_t i = 0; i < pass->n_work; i++)
		if (!pass->is_dropped[i])
			job_update_run(&jobs, i);
	job_fail_lost_runs(&jobs);
	jobs.has_changed |= hourly_plan(pass->world, pass->service, &jobs.cron.hourly);
	if (!operation_delays_job(pass->world, pass->service) &&
	    !sleep_delays_job(pass->world, pass->service))
		job_start_due_runs(&jobs);
	job_prune_containers(&jobs);
	if (jobs.has_changed)
		plan_op(pass->plan, PLAN_PUT_CRON, "its runs")->cron = jobs.cron;
}

/* Clear the schedule but keep the history, so that no runs count as missed after a restart. */
static void job_suspend(struct plan *plan, const struct world_cron *cron)
{
	struct world_cron stopped = *cron;

	if (!cron->clock[0])
		return;
	if (jaco_str_starts(cron->clock, JACO_CRON_OLDER_DATA)) /* its service still waits */
		stopped.asked = cron->passed;
	stopped.clock = "";
	stopped.next_ms = stopped.retry_ms = stopped.hourly.next_ms = 0;
	plan_op(plan, PLAN_PUT_CRON, "deployment stopped")->cron = stopped;
}

/* Drop the record of a service that is no longer a job, or whose deployment was deleted. */
void job_drop_orphans(struct plan *plan, const struct world *world)
{
	for (size_t i = 0; i < world->n_crons; i++) {
		const struct world_cron *cron = &world->crons[i];
		const struct world_service *service =
			world_service(world, cron->deployment, cron->service);

		if (service && service->job && service->is_stopped && !service->is_deleted)
			job_suspend(plan, cron);
		else if (!service || !service->job || service->is_retired ||
		    pass_is_of_deleted(world, service))
			plan_op(plan, PLAN_DROP_CRON, "retired")->cron = *cron;
	}
}
