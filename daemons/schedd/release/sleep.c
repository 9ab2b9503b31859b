/* SPDX-License-Identifier: Apache-2.0
 *
 * sleep.c - stops services with the `idle` setting when they get no requests.
 *
 * A record per service says whether it is asleep.  It wakes when the ingress of a node changes the
 * record, when its deployment changes, or when a service or job that depends on it runs.
 *
 * The record also keeps the release that ran last.  A service that wakes to another release starts
 * from that one, so an ordinary rollout proves the new release, and has one to return to. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/data.h"
#include "daemons/schedd/release/hourly.h"
#include "libjaco/base/str.h"

/* Since when all replicas have been settled and running; 0 if any is not, or a user works in it. */
static int64_t sleep_settled_since(const struct world *world, const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);
	int64_t since_ms = 0;

	for (size_t i = 0; i < n; i++) {
		const struct world_observed *seen = world_seen(world, &replicas[i]);

		if (replicas[i].phase != WORLD_SETTLED || !seen ||
		    seen->state != JACO_REPLICA_RUNNING || seen->is_attended)
			return 0;
		since_ms = JACO_MAX(since_ms, JACO_MAX(replicas[i].since_ms, seen->since_ms));
	}
	return since_ms;
}

static bool sleep_is_job_due(const struct world *world, const struct world_service *job)
{
	const struct world_cron *cron = world_cron(world, job->deployment, job->name);

	return cron && (cron->asked != job->job->asked ||
			(cron->next_ms && world->now_ms >= cron->next_ms) ||
			(cron->retry_ms && world->now_ms >= cron->retry_ms));
}

/* Has the service, or the job, no work left?  A migration stays in place after it has completed. */
static bool sleep_is_finished(const struct world *world, const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);

	if (!service->job && !service->replicas && service->placement != JACO_PLACE_GLOBAL)
		return true;
	if (service->job ? sleep_is_job_due(world, service) : n == 0)
		return false;
	for (size_t i = 0; i < n; i++)
		if (!replicas[i].is_done &&
		    !hourly_is_run(world_cron(world, service->deployment, service->name),
				   replicas[i].id))
			return false;
	return true;
}

/* When a service that does not run was last in use; 0: unknown. */
static int64_t sleep_last_use(const struct world *world, const struct world_service *service)
{
	const struct world_cron *cron = world_cron(world, service->deployment, service->name);
	const struct world_sleep *sleep = world_sleep(world, service->deployment, service->name);

	if (service->job)
		return cron && cron->n_runs ? cron->runs[cron->n_runs - 1].ended_ms : 0;
	return sleep && service->is_asleep ? sleep->since_ms - service->sleep_ms : 0;
}

static bool sleep_depends_on(const struct world_service *service, const char *name)
{
	return order_needs(service, name) ||
	       (service->job && jaco_str_is_in(name, service->job->needs, service->job->n_needs));
}

/* When the dependents of @service last used it; INT64_MAX: one runs, or is supposed to.  The search
 * continues through completed migrations. */
static int64_t sleep_needed_until(struct jaco_arena *arena, const struct world *world,
				  const struct world_service *service)
{
	const struct world_service *first = service, *end = service;
	size_t n = 0, *queue;
	int64_t until_ms = 0;
	bool *is_queued;

	while (first > world->services && strcmp(first[-1].deployment, service->deployment) == 0)
		first--;
	while (end < world->services + world->n_services &&
	       strcmp(end->deployment, service->deployment) == 0)
		end++;
	queue = jaco_arena_alloc_n(arena, (size_t)(end - first) + 1, sizeof(*queue));
	is_queued = jaco_arena_alloc_n(arena, (size_t)(end - first), sizeof(*is_queued));
	queue[n++] = (size_t)(service - first);
	for (size_t at = 0; at < n; at++) {
		for (const struct world_service *other = first; other < end; other++) {
			if (other->is_retired || other->is_deleted || is_queued[other - first] ||
			    !sleep_depends_on(other, first[queue[at]].name))
				continue;
			if (!other->is_stopped && !sleep_is_finished(world, other))
				return INT64_MAX;
			until_ms = JACO_MAX(until_ms, sleep_last_use(world, other));
			is_queued[other - first] = true;
			queue[n++] = (size_t)(other - first);
		}
	}
	return until_ms;
}

static void sleep_put_awake(struct plan *plan, const struct world_service *service,
			    const struct world_sleep *stored, const char *why)
{
	struct world_sleep sleep = {.deployment = service->deployment, .service = service->name};

	if (stored)
		sleep = *stored;
	sleep.since_ms = 0;
	sleep.of = 0;
	plan_op(plan, PLAN_PUT_SLEEP, why)->sleep = sleep;
}

/* All replicas of @service are running. */
static void sleep_put_asleep(struct plan *plan, const struct world *world,
			     const struct world_service *service, const struct world_sleep *stored)
{
	struct world_sleep sleep = *stored;
	size_t n;
	const struct world_replica *first =
		world_replicas(world, service->deployment, service->name, &n);
	const struct world_observed *seen = world_seen(world, first);

	sleep.since_ms = world->now_ms;
	sleep.of = service->written_at;
	sleep.last = first->now;
	if (seen)
		sleep.last.content = seen->content;
	plan_op(plan, PLAN_PUT_SLEEP, "no requests")->sleep = sleep;
}

static void sleep_check_service(struct plan *plan, const struct world *world,
				const struct world_service *service)
{
	const struct world_sleep *stored = world_sleep(world, service->deployment, service->name);
	int64_t needed_ms = sleep_needed_until(plan->arena, world, service), settled_ms, due_ms;

	if (!stored) {
		sleep_put_awake(plan, service, NULL, "idle applies");
		return;
	}
	if (service->is_asleep) {
		if (needed_ms == INT64_MAX)
			sleep_put_awake(plan, service, stored, "another service depends on it");
		return;
	}
	if (stored->since_ms) {
		sleep_put_awake(plan, service, stored, "deployment changed");
		return;
	}
	settled_ms = service->used_ms ? sleep_settled_since(world, service) : 0;
	if (!settled_ms || needed_ms == INT64_MAX)
		return; /* a change to either triggers another pass */
	/* a job's end may be dated by a leader whose clock was ahead */
	due_ms = JACO_MAX(settled_ms, service->used_ms);
	due_ms = JACO_MAX(due_ms, needed_ms > world->now_ms ? 0 : needed_ms) + service->sleep_ms;
	if (due_ms > world->now_ms)
		plan_wake(plan, due_ms);
	else
		sleep_put_asleep(plan, world, service, stored);
}

/* The ingress holds requests for a service with a record, so one that must not run gets none. */
static bool sleep_is_allowed(const struct world_service *service)
{
	return service->sleep_ms && !service->is_retired && !service->is_deleted &&
	       (service->is_asleep || !service->is_stopped) &&
	       (service->replicas > 0 || service->placement == JACO_PLACE_GLOBAL);
}

/* Until a replica runs, or waiting would not help. */
static bool sleep_is_waking(const struct world *world, const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);

	for (size_t i = 0; i < n && !service->is_asleep; i++) {
		const struct world_observed *seen = world_seen(world, &replicas[i]);

		if (replicas[i].phase == WORLD_LEAVING)
			continue;
		if (replicas[i].phase == WORLD_PENDING ||
		    (seen &&
		     (seen->state == JACO_REPLICA_RUNNING || seen->failures ||
		      seen->state == JACO_REPLICA_DEGRADED || seen->state == JACO_REPLICA_FAILED ||
		      seen->state == JACO_REPLICA_COMPLETED)))
			return false;
	}
	return true;
}

bool sleep_delays_job(const struct world *world, const struct world_service *job)
{
	for (size_t i = 0; i < job->job->n_needs; i++) {
		const struct world_service *service =
			world_service(world, job->deployment, job->job->needs[i]);

		if (service && sleep_is_allowed(service) && sleep_is_waking(world, service))
			return sleep_is_job_due(world, job);
	}
	return false;
}

void sleep_pass(struct plan *plan, const struct world *world)
{
	for (size_t i = 0; i < world->n_sleeps; i++) {
		const struct world_sleep *sleep = &world->sleeps[i];
		const struct world_service *service =
			world_service(world, sleep->deployment, sleep->service);

		if (!service || !sleep_is_allowed(service))
			plan_op(plan, PLAN_DROP_SLEEP, "idle does not apply")->sleep = *sleep;
	}
	for (size_t i = 0; i < world->n_services; i++) {
		const struct world_service *service = &world->services[i];

		if (sleep_is_allowed(service))
			sleep_check_service(plan, world, service);
	}
}

/* Can the service start from @last?  Only the files of recent revisions are certain to be kept, and
 * a release never starts on volumes that were replaced. */
static bool sleep_can_resume(const struct plan_pass *pass, const struct world_shape *last)
{
	const struct world_service *service = pass->service;

	return last->generation && !pass_is_current(pass, last) &&
	       (last->revision + 1 == service->revision ||
		last->revision == service->previous_revision) &&
	       last->revision >= service->born && !data_is_replaced(service, last);
}

void sleep_resume(struct plan_pass *pass)
{
	const struct world_sleep *sleep = world_sleep(pass->world, pass->deployment, pass->name);

	/* If it is still marked as asleep, its old replicas may not have left yet. */
	pass->has_woken = sleep && (pass->n_before == 0 || sleep->since_ms) &&
			  sleep_can_resume(pass, &sleep->last);
	for (size_t i = pass->n_before; pass->has_woken && i < pass->n_work; i++) {
		struct world_shape *now = &pass->work[i].now;

		if (!now->generation)
			continue;
		now->spec_hash = sleep->last.spec_hash;
		now->image = sleep->last.image;
		now->content = sleep->last.content;
		now->revision = sleep->last.revision;
		pass->why[i] = NULL; /* it may be replaced in this pass, before it starts */
	}
}
