/* SPDX-License-Identifier: Apache-2.0
 *
 * facts.c - reads from the world what verdict.h needs to know about a replica. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/constraint.h"
#include "daemons/schedd/place/data.h"
#include "daemons/schedd/release/evidence.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"

#define FRESH_MS 10000 /* a look serves for this long, if the failure that needs it lasts */

/* --- the container --- */

bool facts_is_starting(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	if (replica->is_compared || replica->failure ||
	    (replica->phase != WORLD_STARTING && replica->phase != WORLD_GATING))
		return false;
	if (!seen) /* its node may only be cut off */
		return replica->phase == WORLD_GATING && pass->service->is_stateful;
	return seen->state == JACO_REPLICA_STARTING;
}

/* What its node lacks to start the new container of @replica; or NULL. */
static const char *facts_find_lack(const struct plan_pass *pass,
				   const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);
	bool has_started =
		seen && seen->state != JACO_REPLICA_PENDING && seen->state != JACO_REPLICA_PULLING;

	return !has_started && pass_is_current(pass, &replica->now)
		       ? constraint_find_lack(pass->service, replica->now.host)
		       : NULL;
}

/* Has the node of its predecessor failed? */
static bool facts_is_orphan(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_node *node = world_node(pass->world, replica->old.host);

	return replica->old.generation ? !node || !node->is_reachable
				       : replica->phase == WORLD_GATING && !pass->service->is_job;
}

/* After a switch or the loss of a node, a dependency may be down for any time.  The
 * steps that follow such a wait are not late either. */
static bool facts_awaits_others(const struct plan_pass *pass, const struct world_replica *replica,
				const struct world_observed *seen)
{
	static const char *const waits[] = {"depends_on_unmet", "isolation_pending", ""};

	return pass->service->n_depends > 0 &&
	       (data_is_replaced(pass->service, &replica->old) || facts_is_orphan(pass, replica) ||
		pass->service->restored_ms > replica->now.placed_ms) &&
	       jaco_str_is_in(seen->code, waits, JACO_ARRAY_SIZE(waits));
}

static enum verdict_state facts_read_pending(const struct plan_pass *pass,
					     const struct world_replica *replica,
					     const struct world_observed *seen)
{
	/* it may not start before an older one has stopped, or without its files */
	static const char *const waits[] = {JACO_REPLICA_DATA_IN_USE, JACO_REPLICA_DATA_MISSING,
					    JACO_REPLICA_CERTIFICATE_MISSING};

	if (jaco_str_is_in(seen->code, waits, JACO_ARRAY_SIZE(waits)) ||
	    facts_awaits_others(pass, replica, seen))
		return VERDICT_EXCUSED;
	if (replica->phase == WORLD_PREPARING && jaco_str_eq(seen->code, JACO_REPLICA_PREPARED))
		return VERDICT_HEALTHY;
	if ((replica->phase == WORLD_PREPARING || replica->phase == WORLD_STARTING) &&
	    jaco_str_eq(seen->code, jaco_code_name(JACO_VALIDATION_FAILED)))
		return VERDICT_FAILED; /* its node will not change its mind */
	return VERDICT_ABSENT;
}

static enum verdict_state facts_read_state(const struct plan_pass *pass,
					   const struct world_replica *replica,
					   const struct world_observed *seen)
{
	const struct world_node *node = world_node(pass->world, replica->now.host);

	if (node && node->is_down && !replica->is_global)
		return VERDICT_EXCUSED; /* drain.c ends that wait */
	if (facts_find_lack(pass, replica))
		return VERDICT_LACKING;
	if (!seen)
		return facts_is_starting(pass, replica) ? VERDICT_STARTING : VERDICT_ABSENT;
	if ((pass->service->awaits_job && jaco_str_eq(seen->code, "depends_on_unmet")) ||
	    jaco_str_eq(seen->code, JACO_REPLICA_LEFT_STOPPED))
		return VERDICT_EXCUSED;
	switch (seen->state) {
	case JACO_REPLICA_RUNNING:
		return pass->service->is_job ? VERDICT_EXCUSED : VERDICT_HEALTHY;
	case JACO_REPLICA_COMPLETED:
		return VERDICT_HEALTHY;
	case JACO_REPLICA_FAILED:
		return VERDICT_FAILED;
	case JACO_REPLICA_PULLING:
		return VERDICT_EXCUSED;
	case JACO_REPLICA_PENDING:
		return facts_read_pending(pass, replica, seen);
	case JACO_REPLICA_END:
		return VERDICT_ABSENT;
	case JACO_REPLICA_DEGRADED:
		return seen->failures >= 2 || (seen->failures && seen->restarts >= 2)
			       ? VERDICT_EXITING
			       : VERDICT_STARTING;
	case JACO_REPLICA_STARTING:
	case JACO_REPLICA_UPDATING:
	case JACO_REPLICA_DRAINING:
	case JACO_REPLICA_STOPPED:
		break;
	}
	return VERDICT_STARTING;
}

/* Until a person has restored the data, a container that is not up says nothing about its release.
 * Even its image may exist only in a backup. */
static enum verdict_state facts_excuse_restore(const struct plan_pass *pass,
					       enum verdict_state state)
{
	bool is_late =
		state == VERDICT_ABSENT || state == VERDICT_STARTING || state == VERDICT_EXITING;

	return is_late && pass->service->awaits_restore ? VERDICT_EXCUSED : state;
}

/* The wait for a certificate, a job with @older-data, a restore or its node does not count. */
static int64_t facts_find_start_ms(const struct plan_pass *pass,
				   const struct world_replica *replica)
{
	const struct world_node *node = world_node(pass->world, replica->now.host);
	const int64_t ends[] = {pass->service->certified_ms, pass->service->prepared_ms,
				pass->service->restored_ms, node ? node->back_ms : 0};
	int64_t from_ms = replica->since_ms;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(ends); i++)
		if (!jaco_skew_is_future(ends[i], pass->world->now_ms))
			from_ms = JACO_MAX(from_ms, ends[i]);
	return from_ms;
}

/* Only a release brings new work: the program of a restart or a move has had this data before. */
static struct verdict_work facts_weigh_work(const struct plan_pass *pass,
					    const struct world_replica *replica,
					    const struct world_observed *seen)
{
	if (replica->old.generation &&
	    jaco_str_eq(replica->old.spec_hash, replica->now.spec_hash) &&
	    !content_is_new(replica, seen))
		return (struct verdict_work){.is_busy = false};
	return work_weigh(pass, seen, &seen->requests);
}

static void facts_add_container(const struct plan_pass *pass, const struct world_replica *replica,
				const struct world_observed *seen, struct verdict_facts *facts)
{
	bool is_down = seen->state == JACO_REPLICA_DEGRADED || seen->state == JACO_REPLICA_FAILED;

	facts->started_ms = JACO_MAX(facts->started_ms, seen->since_ms);
	facts->symptom = serving_find_symptom(pass, replica, seen);
	facts->is_busy = facts_weigh_work(pass, replica, seen).is_busy;
	facts->has_relapsed = (facts->stage != VERDICT_START || replica->is_compared) &&
			      (is_down || seen->state == JACO_REPLICA_STARTING) &&
			      !jaco_str_eq(seen->code, JACO_REPLICA_LEFT_STOPPED) &&
			      !jaco_str_eq(seen->code, jaco_code_name(JACO_QUORUM_LOST));
	facts->is_attended = seen->is_attended;
	facts->is_own_fault = seen->failures > 0;
	facts->is_crashing = seen->is_crashing;
	facts->down_ms = is_down ? JACO_MAX(seen->since_ms, seen->ended_ms) : 0;
	if (seen->failures || seen->is_crashing || seen->requests.is_failing || facts->has_relapsed)
		facts->cause = cause_find(pass, false);
	/* The errors may be those of a database that is down, or has been. */
	if (facts->symptom == JACO_DEADLINE_ERRING &&
	    cause_find(pass, false).excuses_ms > facts->started_ms)
		facts->symptom = JACO_DEADLINE_START;
}

static struct verdict_facts facts_gather(const struct plan_pass *pass,
					 const struct world_replica *replica,
					 enum verdict_stage stage)
{
	const struct world_service *service = pass->service;
	const struct world_observed *seen = world_seen(pass->world, replica);
	enum verdict_state state = facts_read_state(pass, replica, seen);
	struct verdict_facts facts = {.stage = stage,
				      .state = facts_excuse_restore(pass, state),
				      .now_ms = pass->world->now_ms,
				      .placed_ms = facts_find_start_ms(pass, replica),
				      .timeout = service->timeout,
				      .symptom = JACO_DEADLINE_START,
				      .is_final =
					      !pass->has_rollout || !pass->rollout.from_revision};

	facts.started_ms = facts.placed_ms;
	if (seen)
		facts_add_container(pass, replica, seen, &facts);
	if (stage != VERDICT_START || replica->phase == WORLD_STARTING)
		facts.requests = serving_judge(pass, replica);
	return facts;
}

/* Every container is absent and then starts, so these two are no news until they are late. */
static enum verdict_finding facts_conclude(struct plan_pass *pass,
					   const struct verdict_facts *facts)
{
	struct verdict verdict = verdict_judge(facts);
	bool is_routine =
		verdict.finding == VERDICT_OPEN &&
		(verdict.symptom == JACO_DEADLINE_ABSENT || verdict.symptom == JACO_DEADLINE_START);

	if (verdict.wake_ms)
		plan_wake(pass->plan, verdict.wake_ms);
	if (!is_routine && (!pass->symptom || verdict.finding == VERDICT_BAD))
		pass->symptom = verdict.symptom;
	return verdict.finding;
}

enum verdict_finding facts_judge(struct plan_pass *pass, const struct world_replica *replica,
				 enum verdict_stage stage)
{
	struct verdict_facts facts;

	if (replica->failure)
		return VERDICT_BAD;
	facts = facts_gather(pass, replica, stage);
	return facts_conclude(pass, &facts);
}

/* The container may be older than the route, and its own deadline long over. */
enum verdict_finding facts_judge_port(struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);
	struct verdict_facts facts = {.state = VERDICT_STARTING,
				      .now_ms = pass->world->now_ms,
				      .started_ms = seen->since_ms,
				      .timeout = pass->service->timeout,
				      .symptom = serving_find_symptom(pass, replica, seen),
				      .is_attended = seen->is_attended,
				      .is_busy = facts_weigh_work(pass, replica, seen).is_busy};

	if (facts.started_ms + jaco_deadline_ms(facts.symptom, facts.timeout) <
	    pass->rollout.started_ms + jaco_deadline_ms(JACO_DEADLINE_KEPT_PORT, facts.timeout)) {
		facts.started_ms = pass->rollout.started_ms;
		facts.symptom = JACO_DEADLINE_KEPT_PORT;
	}
	return facts_conclude(pass, &facts);
}

bool facts_is_troubled(const struct plan_pass *pass, const struct world_replica *replica,
		       bool fails_requests)
{
	struct verdict_facts facts = facts_gather(pass, replica, VERDICT_TRIAL);

	if (fails_requests)
		facts.cause = cause_find(pass, false);
	return verdict_is_troubled(&facts, fails_requests);
}

/* --- its failure --- */

/* The container of the old release that @replica still has in service; or NULL. */
static const struct world_observed *facts_find_old(const struct plan_pass *pass,
						   const struct world_replica *replica)
{
	if (replica->phase == WORLD_STARTING || replica->phase == WORLD_PREPARING)
		return world_observed(pass->world, replica->id, replica->old.generation);
	return replica->phase == WORLD_SETTLED && replica_is_outdated(pass, replica)
		       ? world_seen(pass->world, replica)
		       : NULL;
}

static bool facts_serves(const struct world_requests *requests)
{
	return !requests->closed_port && (requests->ok || !(requests->failed || requests->hung_ms));
}

static void facts_add_old(const struct plan_pass *pass, const struct world_replica *replica,
			  const struct world_requests *own, struct verdict_failure *failure)
{
	failure->serves = facts_serves(own);
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_observed *old = facts_find_old(pass, &pass->work[i]);

		if (!old || pass->is_dropped[i])
			continue;
		failure->has_other_old |= &pass->work[i] != replica;
		if (old->state != JACO_REPLICA_RUNNING)
			continue;
		failure->has_serving_old |= facts_serves(&old->requests);
		failure->has_better_old |= evidence_old_works(&old->requests, own);
	}
}

/* With the image that it had, a program that listens is not converting data.  A check that fails
 * after a change of the port probably still has the old one. */
static bool facts_has_wrong_port(const struct plan_pass *pass, const struct world_replica *replica,
				 const struct world_observed *seen)
{
	bool is_at_fault = seen->is_stray || serving_is_at_fault(pass, replica, seen);

	if (content_is_new(replica, seen))
		return is_at_fault && !migration_is_unseen(pass, pass->service);
	return is_at_fault ||
	       (pass->service->n_routes > 0 && (seen->listens_elsewhere || seen->is_unhealthy));
}

/* A rollout that has paused for a start has not looked at the data since, so it stays paused. */
bool facts_may_write(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	if (!seen || !facts_weigh_work(pass, replica, seen).may_write)
		return seen && pass->rollout.is_overdue && facts_is_starting(pass, replica);
	if (replica->phase == WORLD_SETTLED && !replica->old.generation) /* for routes.c */
		return true;
	return facts_is_starting(pass, replica) ||
	       (!seen->failures && serving_may_write(pass, replica));
}

static void facts_add_replica(const struct plan_pass *pass, const struct world_replica *replica,
			      struct verdict_failure *failure)
{
	const struct world_service *service = pass->service;
	const struct world_observed *seen = world_seen(pass->world, replica);
	bool is_move = replica->old.generation && pass_is_current(pass, &replica->old) &&
		       strcmp(replica->old.host, replica->now.host) != 0;

	failure->is_pinned = migration_pins_replica(pass, replica);
	/* nobody has seen what the container on the lost node did to these files */
	failure->is_migrated |= !replica->old.generation && facts_is_orphan(pass, replica) &&
				migration_has_files(service, seen);
	failure->may_be_at_work =
		facts_is_starting(pass, replica) && !is_move &&
		(service->is_undo || !migration_is_rollback(service, replica)) &&
		(failure->is_pinned || service->is_job || migration_has_files(service, seen));
	failure->may_write = facts_may_write(pass, replica);
	failure->has_wrong_port = seen && facts_has_wrong_port(pass, replica, seen);
	failure->is_old_up = replica->phase == WORLD_STARTING || replica->phase == WORLD_PREPARING;
	failure->is_running = seen && serving_compare(pass, replica) == VERDICT_BAD;
	failure->is_running |= failure->may_write && !facts_is_starting(pass, replica);
	if (seen && failure->is_running)
		facts_add_old(pass, replica, &seen->requests, failure);
}

/* A failure that may pass is recorded in its replica, and needs a look from after it. */
static int64_t facts_choose_look(const struct plan_pass *pass, const struct world_replica *replica)
{
	if (!replica || facts_is_starting(pass, replica))
		return pass->world->now_ms - FRESH_MS;
	return replica->failure ? 0 : pass->world->now_ms;
}

enum verdict_action facts_decide(struct plan_pass *pass, const struct world_replica *replica,
				 uint64_t revision)
{
	const struct world_service *service = pass->service;
	struct verdict_failure failure = {
		.must_return = pass_forbids_pause(pass) ||
			       (replica && (data_is_replaced(service, &replica->old) ||
					    replica_keeps_release(pass, replica)))};

	if (failure.must_return)
		return verdict_decide(&failure);
	failure.awaits_look =
		revision && migration_awaits_look(pass, facts_choose_look(pass, replica));
	failure.is_migrated =
		migration_find(pass, revision).is_found || (revision && work_is_elsewhere(pass));
	if (replica)
		facts_add_replica(pass, replica, &failure);
	return verdict_decide(&failure);
}

/* --- words --- */

struct pass_failure facts_describe(const struct plan_pass *pass,
				   const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);
	bool was_healthy = replica->is_compared || replica->phase == WORLD_YIELDING ||
			   replica->phase == WORLD_MONITORING || replica->phase == WORLD_SETTLED;

	if (replica->failure)
		return (struct pass_failure){replica->failure, replica->fault};
	if (facts_find_lack(pass, replica))
		return (struct pass_failure){jaco_arena_printf(
			pass->plan->arena, "this node lacks %s", facts_find_lack(pass, replica))};
	if (serving_compare(pass, replica) == VERDICT_BAD)
		return (struct pass_failure){serving_describe(pass, replica)};
	if (seen && seen->message[0] && seen->errors && !seen->failures)
		return (struct pass_failure){jaco_arena_printf(pass->plan->arena,
							       "%s; it logged: %s", seen->message,
							       seen->errors),
					     seen->fault};
	if (seen && seen->message[0])
		return (struct pass_failure){seen->message, seen->fault};
	return (struct pass_failure){was_healthy ? "it was healthy, but did not keep running"
						 : "not healthy in time"};
}

struct pass_failure facts_name_failure(const struct plan_pass *pass,
				       const struct world_replica *replica)
{
	struct pass_failure failure = facts_describe(pass, replica);

	failure.text = jaco_arena_printf(
		pass->plan->arena, "%s on %s%s: %s", replica->id, replica->now.host,
		migration_is_half_done(pass, replica)
			? " may have changed part of the data before it failed"
			: "",
		failure.text);
	return failure;
}

struct pass_failure facts_add_change(const struct plan_pass *pass, struct pass_failure reason)
{
	const char *change = migration_find(pass, pass->rollout.from_revision).change;

	if (change)
		reason.text = jaco_arena_printf(pass->plan->arena, "%s; %s", change, reason.text);
	reason.text = plan_text(pass->plan, reason.text);
	return reason;
}
