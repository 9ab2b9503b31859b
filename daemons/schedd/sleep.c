/* SPDX-License-Identifier: Apache-2.0
 *
 * sleep.c - stops services with the `idle` setting when they get no requests.
 *
 * A record per service says whether it is asleep.  It wakes when the ingress of a node changes the
 * record, when its deployment changes, or when a service that depends on it runs.
 *
 * The record also keeps the release that ran last.  A service that wakes to another release starts
 * from that one, so an ordinary rollout proves the new release, and has one to return to. */
#include <string.h>

#include "daemons/schedd/data.h"
#include "daemons/schedd/pass.h"

/* Since when all replicas have been settled and running; 0 if any is not. */
static int64_t sleep_settled_since(const struct world *world, const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);
	int64_t since_ms = 0;

	for (size_t i = 0; i < n; i++) {
		const struct world_observed *seen = world_seen(world, &replicas[i]);

		if (replicas[i].phase != WORLD_SETTLED || !seen ||
		    seen->state != JACO_REPLICA_RUNNING)
			return 0;
		since_ms = JACO_MAX(since_ms, JACO_MAX(replicas[i].since_ms, seen->since_ms));
	}
	return since_ms;
}

/* Is a service that depends on @service running, or supposed to run? */
static bool sleep_is_needed(const struct world *world, const struct world_service *service)
{
	for (size_t i = 0; i < world->n_services; i++) {
		const struct world_service *other = &world->services[i];
		const struct world_replica *runs;
		bool is_up;
		size_t n;

		if (strcmp(other->deployment, service->deployment) != 0 || other->is_stopped ||
		    other->is_retired || other->is_deleted || !order_needs(other, service->name))
			continue;
		is_up = !other->job && (other->replicas || other->placement == JACO_PLACE_GLOBAL);
		runs = world_replicas(world, other->deployment, other->name, &n);
		for (size_t k = 0; other->job && k < n; k++)
			is_up |= !runs[k].is_done;
		if (is_up)
			return true;
	}
	return false;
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
	int64_t settled_ms, due_ms;

	if (!stored) {
		sleep_put_awake(plan, service, NULL, "idle applies");
		return;
	}
	if (service->is_asleep) {
		if (sleep_is_needed(world, service))
			sleep_put_awake(plan, service, stored, "another service depends on it");
		return;
	}
	if (stored->since_ms) {
		sleep_put_awake(plan, service, stored, "deployment changed");
		return;
	}
	settled_ms = service->used_ms ? sleep_settled_since(world, service) : 0;
	if (!settled_ms || sleep_is_needed(world, service))
		return; /* a change to either triggers another pass */
	due_ms = JACO_MAX(settled_ms, service->used_ms) + service->sleep_ms;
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
	       last->revision >= JACO_MAX(service->born, service->data_since) &&
	       !data_is_replaced(service, last);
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
