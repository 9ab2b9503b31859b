/* SPDX-License-Identifier: Apache-2.0
 *
 * serving.c - gathers what the ingress reports about new and old replicas, for evidence.c.
 *
 * The figures of the old replicas are stored when the rollout begins, because they may be gone by
 * the time the new one fails.
 *
 * A service behind another one, such as an application behind nginx, gets no requests from the
 * ingress.  It is judged by the errors that its dependents have begun to return. */
#include <inttypes.h>
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/data.h"
#include "daemons/schedd/release/evidence.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/traffic.h"

#define NOTED_MS           60000 /* a doubt that lasts longer is reported */
#define CHECK_WAIT_MS      5000
#define ANY_ERROR          INT64_MIN
#define AWAITED_MIN        3  /* requests of the old replicas that promise one for a new replica */
#define DEPENDENTS_PERCENT 10 /* failures from which dependents count as broken already */

/* Does @replica get another spec or image?  Restarts, moves and restores are no releases. */
static bool serving_is_new_release(const struct plan_pass *pass,
				   const struct world_replica *replica)
{
	const struct world_shape *old = &replica->old, *now = &replica->now;

	if (!old->generation || data_is_replaced(pass->service, old))
		return false;
	return strcmp(old->spec_hash, now->spec_hash) != 0;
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

/* The running container of the previous release that belongs to @replica, or NULL. */
static const struct world_observed *serving_find_old(const struct plan_pass *pass,
						     const struct world_replica *replica)
{
	const struct world_observed *seen = NULL;

	if (replica_is_outdated(pass, replica))
		seen = world_seen(pass->world, replica);
	else if (world_has_old_container(replica))
		seen = world_observed(pass->world, replica->id, replica->old.generation);
	return seen && seen->state == JACO_REPLICA_RUNNING ? seen : NULL;
}

/* Of several closed ports, the sum has @closed_port if that is among them. */
static struct world_requests serving_sum_old(const struct plan_pass *pass, unsigned closed_port)
{
	struct world_requests sum = {.ok = 0};

	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_observed *seen = serving_find_old(pass, &pass->work[i]);

		if (!seen)
			continue;
		world_add_requests(&sum, &seen->requests);
		if (seen->requests.closed_port && (!closed_port || sum.closed_port != closed_port))
			sum.closed_port = seen->requests.closed_port;
	}
	return sum;
}

/* The loopback address on which @seen has the port that the ingress finds closed; or NULL. */
static const char *serving_find_loopback(const struct world_observed *seen)
{
	char end[16];

	(void)jaco_str_format(end, sizeof(end), ":%u", seen->requests.closed_port);
	for (size_t i = 0; i < seen->n_listeners; i++)
		if (jaco_str_ends(seen->listeners[i], end) &&
		    (jaco_str_starts(seen->listeners[i], "127.") ||
		     jaco_str_starts(seen->listeners[i], "[::1]")))
			return seen->listeners[i];
	return NULL;
}

/* Without a check, a container counts as healthy before its program has opened any port. */
static bool serving_has_started(const struct world_observed *seen)
{
	return !seen->has_no_check || seen->n_listeners > 0;
}

/* Does it listen elsewhere than its predecessor did, or than a changed route expects? */
static bool serving_has_wrong_port(const struct world_service *service,
				   const struct world_observed *seen)
{
	bool is_wrong = seen->is_stray && !service->is_job &&
			(seen->listens_elsewhere || seen->requests.closed_port);

	for (size_t i = 0; i < service->n_routes; i++)
		is_wrong |= seen->listens_elsewhere || seen->is_loopback_only ||
			    (seen->is_unhealthy && service->is_stateful) ||
			    (serving_has_started(seen) &&
			     seen->requests.closed_port == service->routes[i].port);
	return is_wrong;
}

/* Restarts, moves, rollbacks and first containers have nothing better to return to. */
bool serving_is_at_fault(const struct plan_pass *pass, const struct world_replica *replica,
			 const struct world_observed *seen)
{
	return (seen->is_erring || (seen->is_loopback_only && !pass->service->is_job)) &&
	       serving_is_new_release(pass, replica) &&
	       !migration_is_rollback(pass->service, replica);
}

enum jaco_deadline_symptom serving_find_symptom(const struct plan_pass *pass,
						const struct world_replica *replica,
						const struct world_observed *seen)
{
	if (!pass->service->is_undo &&
	    (serving_has_wrong_port(pass->service, seen) || serving_find_loopback(seen)))
		return JACO_DEADLINE_UNREACHABLE;
	if (!serving_is_at_fault(pass, replica, seen))
		return JACO_DEADLINE_START;
	return seen->is_erring ? JACO_DEADLINE_ERRING : JACO_DEADLINE_UNREACHABLE;
}

static void serving_add_dependent(struct world_requests its, int64_t since_ms,
				  struct world_requests *sum)
{
	if (!its.is_failing ||
	    (since_ms != ANY_ERROR && (its.first_failed_ms < since_ms || its.status < 500)))
		its.failed = its.sample.regressed = its.sample.failed_clients = 0;
	its.has_waiting = false;
	its.hung_ms = 0;
	world_add_requests(sum, &its);
}

/* The requests of the service's dependents.  Their errors count if they are responses and began at
 * @since_ms or later, or with ANY_ERROR. */
static struct world_requests serving_sum_dependents(const struct plan_pass *pass, int64_t since_ms)
{
	const struct world *world = pass->world;
	struct world_requests sum = {.ok = 0};

	ORDER_FOREACH(pass, other) {
		size_t n;
		const struct world_replica *replicas =
			world_replicas(world, other->deployment, other->name, &n);

		for (size_t k = 0; k < n && order_needs(other, pass->name); k++) {
			const struct world_observed *seen = world_seen(world, &replicas[k]);

			if (seen)
				serving_add_dependent(seen->requests, since_ms, &sum);
		}
	}
	return sum;
}

/* A backend whose dependents already fail takes their figures.  It then no longer counts as a
 * backend, so these errors are never blamed on the release that is meant to fix them. */
struct world_baseline serving_baseline(const struct plan_pass *pass)
{
	struct world_requests old = serving_sum_old(pass, 0);
	struct world_requests dependents = serving_sum_dependents(pass, ANY_ERROR);
	struct world_baseline baseline = evidence_baseline(&old);

	dependents.ok = evidence_recent_ok(&dependents);
	if (baseline.ok + baseline.failed == 0 && dependents.failed &&
	    dependents.failed * 100 >= (dependents.ok + dependents.failed) * DEPENDENTS_PERCENT) {
		baseline.ok = dependents.ok;
		baseline.failed = dependents.failed;
	} else if (migration_is_crossing(pass)) {
		baseline.failed += serving_sum_dependents(pass, 0).failed;
	}
	return baseline;
}

/* Must the dependents' requests stand in for those of @own?  Not for a service that stops first:
 * the gap itself fails requests, and a database must not be downgraded on such evidence.  Old code
 * on migrated data is suspect enough for them to count beside flawless requests of its own.
 * The baseline lacks requests that were reported after the rollout began. */
static bool serving_is_backend(const struct plan_pass *pass, const struct evidence_facts *facts)
{
	const struct world_baseline *old = &facts->baseline;
	const struct world_requests *own = &facts->own;

	if (pass->service->is_stop_first || pass->service->is_stateful)
		return false;
	if (old->ok + old->failed + own->ok + own->failed == 0)
		return !own->has_waiting && !own->hung_ms && !facts->old.ok;
	return !old->failed && !own->is_failing && migration_is_crossing(pass) &&
	       serving_sum_dependents(pass, 0).failed > 0;
}

/* For a @replica whose predecessor still serves. */
static void serving_gather_progress(const struct plan_pass *pass,
				    const struct world_replica *replica,
				    struct evidence_facts *facts)
{
	facts->is_first = facts->is_last = true;
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *other = &pass->work[i];
		const struct world_observed *seen = serving_find_subject(pass, other);

		if (pass->is_dropped[i] || other->phase == WORLD_LEAVING)
			continue;
		if (seen)
			facts->n_sampled += seen->requests.sample.ok +
					    seen->requests.sample.failed +
					    seen->requests.sample.datagrams;
		if (other == replica)
			continue;
		if (seen && other->phase != WORLD_STARTING)
			facts->is_first = false;
		if (other->phase != WORLD_YIELDING && serving_find_old(pass, other))
			facts->is_last = false;
	}
}

/* Failures that end with its first success are those of its start.  The dependents of a backend may
 * serve some requests without it. */
static bool serving_has_served(const struct evidence_facts *facts)
{
	const struct world_requests *own = &facts->own;

	if (facts->is_backend)
		return own->ok && !facts->is_of_proxy;
	return own->first_ok_ms && (!own->failed || own->closed_port || own->hung_ms ||
				    own->last_failed_ms >= own->first_ok_ms + JACO_TRAFFIC_SPAN_MS);
}

static struct evidence_facts serving_gather(const struct plan_pass *pass,
					    const struct world_replica *replica,
					    const struct world_observed *seen)
{
	struct evidence_facts facts = {.now_ms = pass->world->now_ms,
				       .since_ms = serving_since(replica, seen),
				       .monitor_ms = evidence_monitor_ms(pass->service, seen),
				       .timeout = pass->service->timeout,
				       .start = serving_find_symptom(pass, replica, seen),
				       .own = seen->requests,
				       .baseline = pass->rollout.baseline};

	if (replica->phase == WORLD_STARTING) {
		serving_gather_progress(pass, replica, &facts);
		facts.old = serving_sum_old(pass, facts.own.closed_port);
	}
	if (!facts.own.closed_port && serving_is_backend(pass, &facts)) {
		bool is_crossing = migration_is_crossing(pass);

		/* a rollback often follows a release at once, whose start has left errors */
		facts.own =
			serving_sum_dependents(pass, is_crossing ? 0 : pass->rollout.started_ms);
		facts.own.ok = evidence_recent_ok(&facts.own);
		facts.is_of_proxy = facts.own.status == 502 || facts.own.status == 504;
		if (facts.is_of_proxy && pass->service->is_one_shot) /* no remembered address */
			facts.own = (struct world_requests){.ok = 0};
		if (is_crossing || (facts.is_of_proxy && serving_has_started(seen)))
			facts.start = JACO_DEADLINE_WARM_UP;
		else if (facts.is_of_proxy && facts.start == JACO_DEADLINE_START)
			facts.start = JACO_DEADLINE_UNCHECKED;
		facts.is_backend = true;
		facts.own.span_ms =
			JACO_MIN(facts.own.span_ms, facts.own.last_failed_ms - facts.since_ms);
		facts.baseline.ok = 1; /* they did not fail before */
	}
	if (replica->phase != WORLD_STARTING) {
		if (!evidence_has_symptoms(&facts.own))
			return facts; /* the sums take long for many replicas */
		facts.old = serving_sum_old(pass, facts.own.closed_port);
	}
	facts.is_watched = seen->activity.is_watched && !serving_has_served(&facts);
	facts.is_busy = facts.is_watched && work_weigh(pass, seen, &facts.own).is_busy;
	if (facts.own.failed || facts.own.hung_ms) {
		facts.dependencies_ms = cause_find(pass, facts.is_of_proxy).up_ms;
		facts.may_be_migrating = migration_has_files(pass->service, NULL) &&
					 migration_find(pass, pass->rollout.from_revision).is_found;
	}
	return facts;
}

static struct evidence serving_get_evidence(const struct plan_pass *pass,
					    const struct world_replica *replica)
{
	const struct world_observed *seen = serving_find_subject(pass, replica);
	struct evidence_facts facts;
	struct evidence evidence;

	if (!seen)
		return (struct evidence){.fault = EVIDENCE_NONE};
	facts = serving_gather(pass, replica, seen);
	evidence = evidence_judge(&facts);
	if (evidence.wake_ms)
		plan_wake(pass->plan, evidence.wake_ms);
	return evidence;
}

struct verdict serving_judge(const struct plan_pass *pass, const struct world_replica *replica)
{
	struct evidence evidence = serving_get_evidence(pass, replica);

	if (evidence.fault == EVIDENCE_NONE)
		return (struct verdict){VERDICT_GOOD};
	return (struct verdict){evidence.is_proven ? VERDICT_BAD : VERDICT_DOUBTED, 0,
				evidence.symptom};
}

enum verdict_finding serving_compare(const struct plan_pass *pass,
				     const struct world_replica *replica)
{
	return serving_judge(pass, replica).finding;
}

bool serving_may_write(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = serving_find_subject(pass, replica);
	struct evidence_facts facts;

	if (!seen)
		return false;
	facts = serving_gather(pass, replica, seen);
	return facts.is_watched && work_weigh(pass, seen, &facts.own).may_write;
}

bool serving_needs_old(const struct plan_pass *pass, const struct world_replica *replica)
{
	struct evidence evidence = serving_get_evidence(pass, replica);

	for (size_t i = 0; evidence.is_final && i < pass->n_work; i++)
		if (!pass->is_dropped[i] && &pass->work[i] != replica &&
		    serving_compare(pass, &pass->work[i]) != VERDICT_GOOD)
			return true;
	return evidence.needs_old;
}

void serving_conclude(struct plan_pass *pass, const struct world_replica *replica)
{
	if (serving_get_evidence(pass, replica).is_final)
		pass->rollout.baseline.is_set = false;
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

	if (!seen || seen->requests.ok + seen->requests.failed + seen->requests.sample.datagrams)
		return false;
	/* a proxy in front of it may have used the old replicas until the last one left */
	return pass->rollout.baseline.ok >= AWAITED_MIN ||
	       serving_sum_dependents(pass, ANY_ERROR).ok >= AWAITED_MIN;
}

static const char *serving_describe_failures(const struct evidence_facts *facts,
					     struct jaco_arena *arena)
{
	const struct world_requests *own = &facts->own;

	if (facts->is_backend)
		return jaco_arena_printf(arena, "the services that depend on it fail requests (%u)",
					 own->status);
	if (own->hung_ms && own->ok == 0)
		return "it does not respond to requests";
	return jaco_arena_printf(arena, "%" PRIu64 " of %" PRIu64 " requests failed (%s)",
				 own->failed, own->ok + own->failed,
				 own->status ? jaco_arena_printf(arena, "%u", own->status)
					     : "no response");
}

const char *serving_describe_closed(const struct world_observed *seen, struct jaco_arena *arena)
{
	const char *listener = serving_find_loopback(seen);

	if (!listener && seen->n_listeners > 0)
		listener = seen->listeners[0];
	return jaco_arena_printf(
		arena, "the ingress cannot connect to port %u%s%s", seen->requests.closed_port,
		listener ? "; the program listens on " : "", listener ? listener : "");
}

const char *serving_describe(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);
	struct evidence_facts facts = serving_gather(pass, replica, seen);
	struct evidence evidence = evidence_judge(&facts);
	struct jaco_arena *arena = pass->plan->arena;

	switch (evidence.fault) {
	case EVIDENCE_CLOSED_PORT:
		return serving_describe_closed(seen, arena);
	case EVIDENCE_REFUSING_PORT:
		return jaco_arena_printf(arena, "port %u/%s is closed, but open in the old release",
					 evidence.port.number,
					 evidence.port.is_udp ? "udp" : "tcp");
	case EVIDENCE_MISSING_PAGES:
		return jaco_arena_printf(
			arena,
			"%" PRIu64 " requests got 404 or 400 for pages that the old release serves",
			facts.own.sample.missing);
	case EVIDENCE_SLOW:
		return jaco_arena_printf(
			arena, "it is slow: most responses take over %u ms instead of under %u ms",
			evidence.slow_ms, evidence.old_ms);
	case EVIDENCE_FAILURES:
	case EVIDENCE_NONE:
		break;
	}
	return serving_describe_failures(&facts, arena);
}

/* The reason stays as it was first recorded, since each change is a write to the store. */
void serving_note_doubt(struct plan_pass *pass)
{
	static const char code[] = "release_doubted";

	for (size_t i = 0; progress_is_active(pass) && i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];
		const struct world_observed *seen = serving_find_subject(pass, replica);

		if (pass->is_dropped[i] || !pass_is_under_way(replica->phase) || !seen ||
		    serving_compare(pass, replica) != VERDICT_DOUBTED ||
		    !plan_is_due(pass->plan, pass->world, serving_since(replica, seen) + NOTED_MS))
			continue;
		if (!pass->rollout.code[0])
			(void)progress_wait(pass, code,
					    jaco_arena_printf(pass->plan->arena, "%s: %s",
							      replica->id,
							      serving_describe(pass, replica)));
		return;
	}
	(void)progress_wait(pass, code, NULL);
}
