/* SPDX-License-Identifier: Apache-2.0
 *
 * serving.c - judges a new replica by the requests that the ingress has sent to it.
 *
 * The old replicas are the standard, so that a partial fix can replace a broken release, and an
 * outage that hits both is not blamed on the new one.  Their figures are stored when the rollout
 * begins, because they may be gone by the time the new one fails.
 *
 * A service behind another one, such as an application behind nginx, gets no requests from the
 * ingress.  It is judged by the errors that its dependents have begun to return.
 *
 * Only evidence delays a rollout: a replica without failures, or without reports, passes.
 * jaco-schedd(8) documents the thresholds. */
#include <inttypes.h>
#include <string.h>

#include "daemons/schedd/data.h"
#include "daemons/schedd/pass.h"

#define FAILURES_MIN  3
#define FAILING_MS    10000 /* from the first failure to the last; a warm-up may be shorter */
#define HANG_MS       40000 /* a single-threaded program may be busy with one request */
#define RECENT_MS     5000  /* a failure this shortly before the timeout says that it still fails */
#define DOUBT_MS      30000 /* beyond monitor, for enough requests to arrive */
#define WINDOW_MS     60000 /* that the ingress reports */
#define CHECK_WAIT_MS 5000
#define PERCENT_MIN   20 /* of its requests, in addition to twice the old replicas' share */

static uint64_t serving_failed_percent(uint64_t ok, uint64_t failed)
{
	return failed ? failed * 100 / (ok + failed) : 0;
}

/* Does @replica get another spec or image?  Restarts, moves and restores are no releases. */
static bool serving_is_new_release(const struct plan_pass *pass,
				   const struct world_replica *replica)
{
	const struct world_shape *old = &replica->old, *now = &replica->now;

	if (!old->generation || data_is_replaced(pass->service, old))
		return false;
	return strcmp(old->spec_hash, now->spec_hash) != 0 ||
	       (old->content && *old->content && now->content && *now->content &&
		strcmp(old->content, now->content) != 0);
}

/* The running container of @replica, if its requests decide the rollout; else NULL. */
static const struct world_observed *serving_find_subject(const struct plan_pass *pass,
							 const struct world_replica *replica)
{
	const struct world_observed *seen;

	if (!progress_is_active(pass) || !pass->rollout.baseline.is_set || pass->service->is_undo ||
	    pass->service->on_failure == JACO_ON_FAILURE_CONTINUE ||
	    replica_is_outdated(pass, replica) || !serving_is_new_release(pass, replica))
		return NULL;
	seen = world_seen(pass->world, replica);
	return seen && seen->state == JACO_REPLICA_RUNNING ? seen : NULL;
}

static int64_t serving_since(const struct world_replica *replica, const struct world_observed *seen)
{
	return JACO_MAX(seen->since_ms, replica->now.placed_ms);
}

/* Does an old container have @closed_port too or, if that is 0, fail since @since_ms? */
static bool serving_old_fails_too(const struct plan_pass *pass, unsigned closed_port,
				  int64_t since_ms)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];
		const struct world_observed *seen = NULL;
		const struct world_requests *old;

		if (replica_is_outdated(pass, replica))
			seen = world_seen(pass->world, replica);
		else if (world_has_old_container(replica))
			seen = world_observed(pass->world, replica->id, replica->old.generation);
		if (!seen || seen->state != JACO_REPLICA_RUNNING)
			continue;
		old = &seen->requests;
		if (closed_port
			    ? old->closed_port == closed_port
			    : old->hung_ms || (old->is_failing && old->last_failed_ms >= since_ms))
			return true;
	}
	return false;
}

/* Has a replica of @service been up without interruption since @since_ms? */
static bool serving_was_up(const struct world *world, const struct world_service *service,
			   int64_t since_ms)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);

	for (size_t i = 0; i < n; i++) {
		const struct world_replica *replica = &replicas[i];
		const struct world_node *node = world_node(world, replica->now.host);
		const struct world_observed *seen = world_seen(world, replica);

		if (node && node->is_reachable && seen && seen->state == JACO_REPLICA_RUNNING &&
		    seen->since_ms <= since_ms)
			return true;
	}
	return n == 0;
}

/* Many compose files do not list their database in depends_on, so any stateful service counts. */
static bool serving_dependency_was_down(const struct plan_pass *pass, int64_t since_ms)
{
	for (size_t i = 0; i < pass->world->n_services; i++) {
		const struct world_service *other = &pass->world->services[i];

		if (other != pass->service && !other->job && !other->is_one_shot &&
		    !other->is_retired && strcmp(other->deployment, pass->deployment) == 0 &&
		    (other->is_stateful || order_needs(pass->service, other->name)) &&
		    !serving_was_up(pass->world, other, since_ms))
			return true;
	}
	return false;
}

/* 502 and 504 say that a proxy cannot reach the service, for example because it has cached the
 * address of a replaced replica.  That would be the same with any release. */
static bool serving_is_new_error(const struct plan_pass *pass, const struct world_requests *its)
{
	return its->first_failed_ms >= pass->rollout.started_ms && its->status >= 500 &&
	       its->status != 502 && its->status != 504;
}

static void serving_add_failures(const struct world_requests *its, struct world_requests *sum)
{
	sum->span_ms = JACO_MAX(sum->span_ms, its->span_ms);
	sum->last_failed_ms = JACO_MAX(sum->last_failed_ms, its->last_failed_ms);
	sum->failed += its->failed;
	sum->status = its->status;
	sum->is_failing = true;
}

/* The requests of the service's dependents, estimated for the time since they began to fail. */
static struct world_requests serving_sum_dependents(const struct plan_pass *pass, bool only_new)
{
	const struct world *world = pass->world;
	struct world_requests sum = {.ok = 0};

	for (size_t i = 0; i < world->n_services; i++) {
		const struct world_service *other = &world->services[i];
		const struct world_replica *replicas;
		size_t n;

		if (strcmp(other->deployment, pass->deployment) != 0 ||
		    !order_needs(other, pass->name))
			continue;
		replicas = world_replicas(world, other->deployment, other->name, &n);
		for (size_t k = 0; k < n; k++) {
			const struct world_observed *seen = world_seen(world, &replicas[k]);

			if (!seen)
				continue;
			sum.ok += seen->requests.ok;
			if (seen->requests.is_failing &&
			    (!only_new || serving_is_new_error(pass, &seen->requests)))
				serving_add_failures(&seen->requests, &sum);
		}
	}
	sum.ok = sum.ok * (uint64_t)JACO_MIN(JACO_MAX(sum.span_ms, 1000), WINDOW_MS) / WINDOW_MS;
	return sum;
}

/* A backend whose dependents already fail takes their figures.  It then no longer counts as a
 * backend, so these errors are never blamed on the release that is meant to fix them. */
struct world_baseline serving_baseline(const struct plan_pass *pass)
{
	struct world_baseline baseline = {.is_set = true};
	struct world_requests dependents = serving_sum_dependents(pass, false);

	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];
		const struct world_observed *seen = world_seen(pass->world, replica);

		if (!seen || !replica_is_outdated(pass, replica))
			continue;
		baseline.ok += seen->requests.ok;
		baseline.failed += seen->requests.failed;
		baseline.has_closed_port |= seen->requests.closed_port != 0;
	}
	if (baseline.ok + baseline.failed == 0 &&
	    2 * serving_failed_percent(dependents.ok, dependents.failed) >= PERCENT_MIN) {
		baseline.ok = dependents.ok;
		baseline.failed = dependents.failed;
	}
	return baseline;
}

/* Must the dependents' requests stand in for those of @own?  Not for a service that stops first:
 * the gap itself fails requests, and a database must not be downgraded on such evidence. */
static bool serving_is_backend(const struct plan_pass *pass, const struct world_requests *own)
{
	const struct world_baseline *old = &pass->rollout.baseline;

	return !pass->service->is_stop_first && !pass->service->is_stateful &&
	       old->ok + old->failed + own->ok + own->failed == 0 && !own->has_waiting &&
	       !own->hung_ms;
}

static bool serving_is_silent(const struct world_requests *now)
{
	return now->ok == 0 && (now->has_waiting || now->hung_ms);
}

/* If the old replicas had no requests, only a replica that serves none at all is worse. */
static bool serving_is_worse(const struct world_baseline *old, const struct world_requests *now)
{
	uint64_t percent =
		serving_is_silent(now) ? 100 : serving_failed_percent(now->ok, now->failed);

	if (!now->is_failing && !serving_is_silent(now))
		return false;
	if (old->ok + old->failed == 0)
		return now->ok == 0;
	return percent >= 2 * serving_failed_percent(old->ok, old->failed) + PERCENT_MIN;
}

static bool serving_has_hung(const struct plan_pass *pass, const struct world_requests *now,
			     int64_t for_ms)
{
	return now->hung_ms && now->ok == 0 &&
	       plan_is_due(pass->plan, pass->world, now->hung_ms + for_ms);
}

static bool serving_keeps_failing(const struct world_requests *now)
{
	return now->failed >= FAILURES_MIN && now->span_ms >= FAILING_MS;
}

static bool serving_is_to_blame(const struct plan_pass *pass, const struct world_requests *now)
{
	bool hangs = serving_has_hung(pass, now, FAILING_MS);
	int64_t since_ms = (hangs ? pass->world->now_ms : now->last_failed_ms) - FAILING_MS;

	return (hangs || serving_keeps_failing(now)) && !serving_old_fails_too(pass, 0, since_ms) &&
	       !serving_dependency_was_down(pass, since_ms);
}

/* A program that is still starting refuses connections, lets them wait, or returns 502 to 504; some
 * serve static files meanwhile.  A stateful one may be migrating its data, whatever it returns. */
static bool serving_may_be_starting(const struct plan_pass *pass, const struct world_requests *now)
{
	return pass->service->is_stateful || !serving_keeps_failing(now) || now->status == 0 ||
	       (now->status >= 502 && now->status <= 504);
}

/* Earlier failures stay in the reports for a minute, even if the program has started since. */
static bool serving_still_fails(const struct plan_pass *pass, const struct world_requests *now,
				int64_t at_ms)
{
	return plan_is_due(pass->plan, pass->world, at_ms) &&
	       (serving_has_hung(pass, now, HANG_MS) ||
		(serving_keeps_failing(now) && now->last_failed_ms >= at_ms - RECENT_MS));
}

/* A health check may pass before the program listens, so it has the rollout's timeout for that. */
static enum serving_verdict serving_judge_port(const struct plan_pass *pass,
					       const struct world_requests *now, int64_t since_ms)
{
	int64_t due_ms =
		JACO_MAX(since_ms + pass->service->timeout_ms, now->closed_ms + FAILING_MS);

	if (pass->rollout.baseline.has_closed_port ||
	    serving_old_fails_too(pass, now->closed_port, 0))
		return SERVING_GOOD;
	return plan_is_due(pass->plan, pass->world, due_ms) ? SERVING_BAD : SERVING_DOUBTED;
}

/* The replica serves worse than the old ones. */
static enum serving_verdict serving_judge_failures(const struct plan_pass *pass,
						   const struct world_requests *now,
						   int64_t since_ms)
{
	int64_t end_ms = since_ms + pass->service->monitor_ms;
	int64_t timeout_ms = since_ms + pass->service->timeout_ms;

	if (serving_is_to_blame(pass, now)) {
		if (!serving_may_be_starting(pass, now) ||
		    serving_still_fails(pass, now, timeout_ms))
			return SERVING_BAD;
		end_ms = JACO_MAX(end_ms, timeout_ms);
	}
	return plan_is_due(pass->plan, pass->world, end_ms + DOUBT_MS) ? SERVING_GOOD
								       : SERVING_DOUBTED;
}

enum serving_verdict serving_judge(const struct plan_pass *pass,
				   const struct world_replica *replica)
{
	const struct world_observed *seen = serving_find_subject(pass, replica);
	struct world_baseline old = pass->rollout.baseline;
	struct world_requests now;
	int64_t since_ms;

	if (!seen)
		return SERVING_GOOD;
	since_ms = serving_since(replica, seen);
	now = seen->requests;
	if (now.closed_port)
		return serving_judge_port(pass, &now, since_ms);
	if (serving_is_backend(pass, &now)) {
		now = serving_sum_dependents(pass, true);
		now.span_ms = JACO_MIN(now.span_ms, now.last_failed_ms - since_ms);
		old.ok = 1; /* they did not fail before */
	}
	return serving_is_worse(&old, &now) ? serving_judge_failures(pass, &now, since_ms)
					    : SERVING_GOOD;
}

/* The wait is part of the monitor time.  Of several replicas, the last old one stays anyway. */
bool serving_awaits_check(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = serving_find_subject(pass, replica);
	int64_t wait_ms = JACO_MIN(pass->service->monitor_ms, CHECK_WAIT_MS);

	return seen && seen->requests.is_check_due && pass->rollout.n_total == 1 &&
	       !plan_is_due(pass->plan, pass->world, serving_since(replica, seen) + wait_ms);
}

bool serving_awaits_requests(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = serving_find_subject(pass, replica);

	return seen && pass->rollout.baseline.ok >= FAILURES_MIN &&
	       seen->requests.ok + seen->requests.failed == 0;
}

const char *serving_describe(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);
	const struct world_requests *requests = &seen->requests;
	struct jaco_arena *arena = pass->plan->arena;

	if (requests->closed_port)
		return jaco_arena_printf(arena, "the ingress cannot connect to port %u%s%s",
					 requests->closed_port,
					 seen->listener ? "; the program listens on " : "",
					 seen->listener ? seen->listener : "");
	if (serving_is_backend(pass, requests))
		return jaco_arena_printf(arena, "the services that depend on it fail requests (%u)",
					 serving_sum_dependents(pass, true).status);
	if (requests->hung_ms && requests->ok == 0)
		return "it does not respond to requests";
	return jaco_arena_printf(arena, "%" PRIu64 " of %" PRIu64 " requests failed (%s)",
				 requests->failed, requests->ok + requests->failed,
				 requests->status ? jaco_arena_printf(arena, "%u", requests->status)
						  : "no response");
}
