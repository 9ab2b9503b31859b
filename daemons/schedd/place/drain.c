/* SPDX-License-Identifier: Apache-2.0
 *
 * Nodes that are gone or going.
 *
 * A lost node is one that is no member any more, or that gossip calls unreachable for longer than
 * reschedule_after; only then is a replica placed elsewhere without its old container being heard.
 * A node that is heard and whose engine is away for as long gives away what has ended there.
 * A replica without data does not wait if its machine is down, since a spare container is cheap.
 * The verdict may be wrong, so the old container stays until its successor is healthy.
 * Everything gentler - drain, a constraint that no longer holds - moves by rollout steps and is
 * only recognised here.
 *
 * A drain ends in a cordoned node: empty, or with drain_timeout when for a replica's limit none has
 * left.  Its clock is in the node's record, so that a change of leader does not restart it. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/absence.h"
#include "daemons/schedd/place/constraint.h"
#include "daemons/schedd/place/data.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/drain.h"

#define NAMED_MAX 5 /* replicas in a message for people */

#define NO_ENGINE "its container engine is not responding"

static const struct world_node *node_of(const struct plan_pass *pass, const char *host)
{
	return host[0] ? world_node(pass->world, host) : NULL;
}

static bool is_lost(struct plan *plan, const struct world *world, const struct world_node *node)
{
	if (!node)
		return true;
	if (node->is_reachable || world->reschedule_after_ms < 0)
		return false;
	return plan_is_due(plan, world, node->unreachable_since_ms + world->reschedule_after_ms);
}

/* Would a second container of @replica do no harm, and miss no data?  Only its report tells. */
static bool drain_is_spare(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_service *service = pass->service;

	return !service->is_single && !service->is_job && !service->is_tied &&
	       world_seen(pass->world, replica) && !absence_has_data(pass->world, service, replica);
}

/* Has a standby of the deployment replaced data on @host?  A migration there cannot reach it. */
static bool drain_has_taken_over(const struct plan_pass *pass, const struct world_shape *shape)
{
	for (size_t i = 0; i < pass->world->n_operations; i++) {
		const struct world_operation *one = &pass->world->operations[i];

		if (one->abandons && !one->is_orphan && world_is_before(shape, one->switched) &&
		    jaco_str_eq(one->deployment, pass->deployment) &&
		    jaco_str_eq(one->from_node, shape->host))
			return true;
	}
	return false;
}

/* A standby takes over without waiting for reschedule_after. */
static bool drain_has_lost(const struct plan_pass *pass, const struct world_replica *replica,
			   const struct world_shape *shape)
{
	const struct world_node *node = node_of(pass, shape->host);

	return is_lost(pass->plan, pass->world, node) ||
	       (node->is_down && !pass->service->is_one_shot && drain_is_spare(pass, replica)) ||
	       (node->is_down && pass->service->is_job && !pass->service->is_stateful &&
		drain_has_taken_over(pass, shape)) ||
	       (!node->is_reachable && replica_find_takeover(pass, shape));
}

/* Could the container of @shape serve again beside a successor, if its node returns? */
static bool drain_may_revive(const struct plan_pass *pass, const struct world_replica *replica,
			     const struct world_shape *shape)
{
	const struct world_node *node = node_of(pass, shape->host);
	const struct world_replica before = {.id = replica->id, .now = *shape};
	const struct world_observed *seen = world_seen(pass->world, &before);

	return node && !node->is_reachable && !replica->is_global && seen &&
	       (seen->state == JACO_REPLICA_RUNNING || seen->state == JACO_REPLICA_STARTING) &&
	       drain_is_spare(pass, &before) && !data_is_replaced(pass->service, shape) &&
	       !data_is_gone_from(pass->placement, shape);
}

/* Without a check, a container counts as healthy long before its program may be ready. */
static bool drain_may_be_starting(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	return seen && seen->has_no_check && seen->state == JACO_REPLICA_RUNNING &&
	       !plan_is_due(pass->plan, pass->world,
			    replica->now.placed_ms + jaco_deadline_ms(JACO_DEADLINE_WARM_UP,
								      pass->service->timeout));
}

bool drain_doubts_successor(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_node *node = node_of(pass, replica->old.host);

	return node && node->back_ms > replica->now.placed_ms &&
	       !jaco_str_eq(node->name, replica->now.host) &&
	       pass_is_current(pass, &replica->old) && drain_may_be_starting(pass, replica);
}

bool drain_awaits_successor(const struct plan_pass *pass, const struct world_replica *replica)
{
	const char *why;

	return replica->phase == WORLD_STARTING && drain_may_revive(pass, replica, &replica->old) &&
	       !jaco_str_eq(replica->old.host, replica->now.host) &&
	       (!replica_is_running(pass, replica) || drain_may_be_starting(pass, replica)) &&
	       !replica_is_superseded(pass, replica) && !drain_must_move(pass, replica, &why);
}

/* The time of a health gate starts again if the node returns. */
static bool drain_must_suspend(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_node *node = node_of(pass, replica->now.host);

	if (!node || !node->is_down || pass->service->job || replica->is_suspended ||
	    replica->is_global)
		return false;
	return replica->phase == WORLD_GATING ||
	       (pass->service->fails_over && replica->phase != WORLD_LEAVING &&
		replica->phase != WORLD_RETURNING && !world_has_old_container(replica));
}

/* Do the replicas stay where their data is, come what may? */
static bool is_at_home(const struct plan_pass *pass)
{
	return pass->service->is_stateful && !pass->service->is_rescheduled;
}

/* Its node is heard, and the engine there has been away for as long as a node may be.  What runs on
 * without it stays, and so does what may: only its node knows what has ended. */
static bool has_lost_engine(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world *world = pass->world;
	const struct world_node *node = world_node(world, replica->now.host);
	const struct world_observed *observed = world_seen(world, replica);

	if (!node || !node->is_reachable || node->has_engine || !node->no_engine_since_ms ||
	    world->reschedule_after_ms < 0 || replica->is_global || is_at_home(pass) ||
	    replica_is_running(pass, replica) || !observed || !observed->is_gone)
		return false;
	return plan_is_due(pass->plan, world,
			   node->no_engine_since_ms + world->reschedule_after_ms);
}

/* The phase of a container whose predecessor is lost.  That of a release in progress must still
 * pass its gate: the rollout would otherwise complete with a container that never ran. */
static enum world_phase drain_choose_phase(const struct plan_pass *pass,
					   const struct world_replica *replica)
{
	return progress_is_active(pass) && pass->rollout.from_revision &&
			       !pass->service->is_one_shot && !pass->service->job &&
			       pass_is_current(pass, &replica->now) &&
			       !replica_is_running(pass, replica)
		       ? WORLD_GATING
		       : WORLD_SETTLED;
}

/* Place a replica elsewhere.  False: nobody can take it, and it stays on the books of its node,
 * which may come back. */
static bool reschedule(struct plan_pass *pass, size_t i, const char *why)
{
	struct world_replica *replica = &pass->work[i];
	const struct world_node *node = node_of(pass, replica->now.host);
	bool keeps_old =
		replica->phase != WORLD_STOPPING && drain_may_revive(pass, replica, &replica->now);
	struct world_shape old =
		keeps_old ? content_keep(pass, replica) : (struct world_shape){.host = ""};
	struct placement_reasons reasons;
	struct plan_op *op;
	size_t target;

	if (node)
		placement_remove(pass->placement, (size_t)(node - pass->world->nodes));
	target = placement_choose(pass->placement, replica->index, &reasons);
	if (target == PLACEMENT_NONE) {
		if (node)
			placement_add(pass->placement, (size_t)(node - pass->world->nodes));
		return false;
	}
	placement_add(pass->placement, target);
	replica_place(pass, i, target);
	replica->old = old;
	pass_enter(pass, i, keeps_old ? WORLD_STARTING : drain_choose_phase(pass, replica), why);
	op = plan_op(pass->plan, PLAN_AUDIT, why);
	op->audit.type = "replica_rescheduled";
	op->audit.deployment = replica->deployment;
	op->audit.service = replica->service;
	op->audit.replica = replica->id;
	op->audit.host = replica->now.host;
	return true;
}

/* Data that no move or import has brought to a node may be what another replica left there. */
static bool has_had_others(const struct plan_pass *pass)
{
	const struct world_service *service = pass->service;
	const struct world_counter *counter =
		world_counter(pass->world, service->deployment, service->name);

	return !service->job && counter && counter->next > 1;
}

/* Does the replica wait for its node, for its data is there?  Not when a person has moved the data,
 * nor when the node is no member any more and another one has data that can only be its own. */
static bool must_stay(const struct plan_pass *pass, const struct world_replica *replica)
{
	return is_at_home(pass) && !data_is_gone_from(pass->placement, &replica->now) &&
	       (node_of(pass, replica->now.host) || has_had_others(pass) ||
		!placement_finds_data(pass->placement));
}

static void keep_home(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];
	bool is_removed = !node_of(pass, replica->now.host);
	const char *code = is_removed ? "host_removed" : "home_unreachable";

	if (replica->phase == WORLD_PENDING && strcmp(replica->code, code) == 0)
		return;
	replica->old = (struct world_shape){.host = ""};
	pass_enter(pass, i, WORLD_PENDING, "its data node is unavailable");
	replica->code = code;
	replica->message = jaco_arena_printf(pass->plan->arena, "its data is on %s, which is %s",
					     replica->now.host,
					     is_removed ? "no longer a member" : "unreachable");
}

/* It may run there for ever, and goes on when the node is back. */
static void wait_for_unfenced(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];

	if (replica->phase == WORLD_PENDING)
		return;
	replica->old = (struct world_shape){.host = ""};
	pass_enter(pass, i, WORLD_PENDING, "its node has not received single: true yet");
	replica->code = "home_unreachable";
	replica->message = jaco_arena_printf(
		pass->plan->arena,
		"%s is unreachable and may still run it, since it has not received single: true",
		replica->now.host);
}

/* Of what must never run twice the record says first that the lost node is to end it; what that
 * node does when it cannot read this is in jaco-internals(7). */
static bool must_wait(const struct plan_pass *pass, const struct world_replica *replica)
{
	return replica->now.fence_ms &&
	       (replica->phase == WORLD_LEAVING || replica->phase == WORLD_STOPPING) &&
	       !replica_is_fenced_off(pass, replica, &replica->now);
}

static void drain_begin_fence(struct plan_pass *pass, size_t i)
{
	pass->work[i].old = (struct world_shape){.host = ""};
	pass_enter(pass, i, WORLD_STOPPING, "its node is lost and has to stop it first");
}

/* The fence runs while the standby waits, so that a takeover need not wait for it again.  A release
 * on trial keeps its phase: a node that returns must find the way back. */
static void drain_suspend(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];

	if (replica->phase == WORLD_GATING || replica->phase == WORLD_MONITORING)
		pass_enter(pass, i, replica->phase, "its node is down");
	else
		drain_begin_fence(pass, i);
	replica->is_suspended = true;
}

static bool drain_is_taking_over(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->world->n_operations; i++) {
		const struct world_operation *one = &pass->world->operations[i];

		if (one->abandons && one->phase <= JACO_PHASE_SWITCH &&
		    world_is_user(one, pass->deployment, pass->name))
			return true;
	}
	return false;
}

static void drain_check_suspended(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];
	const struct world_node *node = node_of(pass, replica->now.host);

	if (!node || data_is_replaced(pass->service, &replica->now) ||
	    data_is_gone_from(pass->placement, &replica->now)) {
		replica->is_suspended = false;
		replica->phase = WORLD_STOPPING; /* since its suspension */
		replica->old = (struct world_shape){.host = ""};
		pass->why[i] = "it will not continue on its node";
	} else if (node->is_reachable && !drain_is_taking_over(pass)) {
		pass_enter(pass, i,
			   replica->phase == WORLD_STOPPING ? WORLD_SETTLED : replica->phase,
			   "its node is back before a takeover");
	}
}

static void lose_one(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];
	bool has_beside = world_has_old_container(replica) && replica->phase != WORLD_LEAVING;

	if (replica->is_suspended)
		drain_check_suspended(pass, i);
	if (replica->is_done && !replica->is_global && replica->phase != WORLD_PENDING &&
	    !replica_is_outdated(pass, replica))
		return; /* nobody misses a job that is done */

	/* Its data comes back with the node. */
	if (absence_has_data(pass->world, pass->service, replica) &&
	    !replica_find_takeover(pass, &replica->now) &&
	    !data_is_gone_from(pass->placement, &replica->now) && !has_beside &&
	    !is_at_home(pass) &&
	    !plan_is_due(pass->plan, pass->world, absence_due_ms(node_of(pass, replica->now.host))))
		return;
	if (has_beside && drain_has_lost(pass, replica, &replica->old) &&
	    !drain_awaits_successor(pass, replica)) {
		replica->old = (struct world_shape){.host = ""};
		pass_enter(pass, i, drain_choose_phase(pass, replica),
			   "the old one's node is lost");
		has_beside = false;
	}
	if (!drain_has_lost(pass, replica, &replica->now)) {
		if (replica->phase == WORLD_PENDING ||
		    (replica->phase == WORLD_STOPPING && pass->service->job))
			pass_enter(pass, i, WORLD_SETTLED, "its data node is back");
		else if (replica->phase == WORLD_SETTLED && !pass->service->is_single &&
			 has_lost_engine(pass, replica))
			(void)reschedule(pass, i, NO_ENGINE);
		else if (drain_must_suspend(pass, replica))
			drain_suspend(pass, i);
		return;
	}
	if (must_wait(pass, replica) || replica->phase == WORLD_RETURNING)
		return;
	if (replica->phase == WORLD_LEAVING ||
	    (replica->is_global && !node_of(pass, replica->now.host))) {
		pass->is_dropped[i] = true;
		pass->why[i] = "its node is lost";
		return;
	}
	if (replica->phase == WORLD_STARTING && has_beside) {
		replica->now = replica->old;
		replica->old = (struct world_shape){.host = ""};
		pass_enter(pass, i, WORLD_SETTLED, "the new one's node is lost");
	} else if (replica->is_global) {
		return;
	} else if (must_stay(pass, replica)) {
		keep_home(pass, i);
	} else if (replica_is_unfenced(pass, &replica->now)) {
		wait_for_unfenced(pass, i);
	} else if (replica->now.fence_ms && replica->phase != WORLD_STOPPING) {
		drain_begin_fence(pass, i);
	} else if (!is_at_home(pass)) {
		(void)reschedule(pass, i, "node lost");
	} else if (!reschedule(pass, i, "its data is elsewhere") && !replica->now.fence_ms &&
		   !node_of(pass, replica->now.host)) {
		keep_home(pass, i);
	}
}

void drain_lost(struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++)
		if (pass->work[i].now.generation)
			lose_one(pass, i);
}

static bool drain_lacks_data(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	return seen && strcmp(seen->code, JACO_REPLICA_DATA_MISSING) == 0;
}

/* A replica that has never run has no home. */
static bool drain_cannot_start(const struct plan_pass *pass, const struct world_replica *replica,
			       const struct world_node *node)
{
	const struct world_service *service = pass->service;
	bool lacks_need = constraint_find_lack(service, node->name);

	if (service->is_new)
		return lacks_need || !constraint_allows(service, node);
	return lacks_need && !is_at_home(pass) && !replica->is_done &&
	       !replica_is_running(pass, replica);
}

bool drain_must_move(const struct plan_pass *pass, const struct world_replica *replica,
		     const char **out_why)
{
	const struct world_node *node = node_of(pass, replica->now.host);

	if (!node || replica->is_global)
		return false;
	if ((replica_is_outdated(pass, replica) || drain_lacks_data(pass, replica) ||
	     (pass->service->is_drawn && !replica->is_done)) &&
	    data_is_gone_from(pass->placement, &replica->now)) {
		*out_why = "its data was moved";
		return true;
	}
	if (drain_cannot_start(pass, replica, node)) {
		*out_why = "it cannot start on its node";
		return true;
	}
	if (replica->is_done || is_at_home(pass) ||
	    (node->is_absent && absence_has_data(pass->world, pass->service, replica)))
		return false;
	if (absence_find_return(pass->placement, replica) != PLACEMENT_NONE) {
		*out_why = "its node is back";
		return true;
	}
	if (replica->moves) {
		*out_why = "rebalanced";
		return true;
	}
	if (has_lost_engine(pass, replica)) {
		*out_why = NO_ENGINE;
		return true;
	}
	if (node->intent == JACO_NODE_INTENT_DRAINING) {
		*out_why = "node is draining";
		return true;
	}
	if (!constraint_allows(pass->service, node)) {
		*out_why = "node is no longer allowed";
		return true;
	}
	if (placement_is_left(pass->placement, node)) {
		*out_why = "the network it shares is elsewhere";
		return true;
	}
	return false;
}

/* --- planned absences --- */

static bool drain_may_return(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_node *node = world_node(pass->world, replica->returns_to);
	const struct world_service *service = pass->service;

	return node && (node->is_absent || node->intent == JACO_NODE_INTENT_ACTIVE) &&
	       !jaco_str_eq(node->name, replica->now.host) && !replica->moves &&
	       !replica->is_done && constraint_allows(service, node) &&
	       !absence_has_data(pass->world, service, replica) &&
	       !(service->network_of && service->network_of[0]); /* it follows its owner */
}

static bool drain_serves_elsewhere(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_node *node = node_of(pass, pass->work[i].now.host);

		if (node && node->is_reachable && !node->is_absent && !pass->is_dropped[i] &&
		    pass->work[i].phase != WORLD_LEAVING &&
		    replica_is_running(pass, &pass->work[i]))
			return true;
	}
	return false;
}

void drain_follow_absences(struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		struct world_replica *replica = &pass->work[i];
		const struct world_node *node = node_of(pass, replica->now.host);

		if (replica->returns_to && !drain_may_return(pass, replica))
			replica->returns_to = NULL;
		replica->is_withheld =
			node && node->is_absent &&
			(replica->is_global || node->intent != JACO_NODE_INTENT_DRAINING) &&
			drain_serves_elsewhere(pass);
	}
}

/* --- the node's own record --- */

static void put_node(struct plan *plan, const struct world_node *node, const char *why)
{
	plan_op(plan, PLAN_PUT_NODE, why)->node = *node;
}

static void audit_node(struct plan *plan, const char *type, const struct world_node *node,
		       const char *why)
{
	struct plan_op *op = plan_op(plan, PLAN_AUDIT, why);

	op->audit.type = type;
	op->audit.deployment = op->audit.service = op->audit.replica = "-";
	op->audit.host = node->name;
}

static void note_loss(struct plan *plan, const struct world *world, struct world_node *node)
{
	bool lost = is_lost(plan, world, node) && plan_is_due(plan, world, absence_due_ms(node));

	if (lost == (node->lost_ms != 0))
		return;
	node->lost_ms = lost ? world->now_ms : 0;
	put_node(plan, node,
		 lost ? "unreachable for longer than reschedule_after" : "it is reachable again");
	if (lost)
		audit_node(plan, "node_lost", node, "unreachable for longer than reschedule_after");
}

static bool has_container_on(const struct world_replica *replica, const char *host)
{
	return (replica->now.generation && strcmp(replica->now.host, host) == 0) ||
	       (world_has_old_container(replica) && strcmp(replica->old.host, host) == 0);
}

static const char *drain_why_bound(const struct world *world, const struct world_replica *replica,
				   struct jaco_arena *arena)
{
	const struct world_service *service =
		world_service(world, replica->deployment, replica->service);
	const char *host = replica->now.host;
	struct jaco_drain_facts facts;

	if (!service)
		return NULL;
	facts = (struct jaco_drain_facts){
		.has_data = service->is_stateful && !service->is_rescheduled,
		.is_promotable = service->is_promotable,
		.is_tied = service->is_tied &&
			   jaco_str_is_in(host, service->holders, service->n_holders),
		.need = service->rare_need,
		.is_pinned = service->n_hosts > 0};
	for (size_t i = 0; i < service->n_hosts; i++)
		facts.is_pinned &= jaco_str_eq(service->hosts[i], host) ||
				   !world_node(world, service->hosts[i]);
	return jaco_drain_why_bound(facts, arena);
}

const char *drain_find_obstacle(struct placement *placement, const struct world_replica *replica)
{
	const struct world_service *service =
		world_service(placement->world, replica->deployment, replica->service);
	const char *why = drain_why_bound(placement->world, replica, placement->arena);
	struct placement_reasons reasons;

	if (!service || replica->is_global || service->is_promotable)
		return NULL;
	if (why || absence_has_elsewhere(placement, service, replica, &reasons))
		return why;
	if (service->network_of && service->network_of[0])
		return jaco_arena_printf(placement->arena, "it runs next to %s",
					 service->network_of);
	return jaco_arena_printf(placement->arena, "no other node can take it (%s)",
				 placement_explain(placement, &reasons));
}

/* A container whose record has gone, or gone elsewhere, and that has not ended yet. */
static bool is_stopping_on(const struct world *world, const struct world_observed *observed,
			   const struct world_node *node)
{
	if (!node->is_reachable || strcmp(observed->host, node->name) != 0 ||
	    observed->state == JACO_REPLICA_STOPPED || observed->state == JACO_REPLICA_COMPLETED ||
	    observed->state == JACO_REPLICA_FAILED)
		return false;
	for (size_t i = 0; i < world->n_replicas; i++)
		if (strcmp(world->replicas[i].id, observed->id) == 0)
			return !has_container_on(&world->replicas[i], node->name);
	return true;
}

static const char *why_left(const struct world *world, const struct world_node *node,
			    const struct world_replica *replica)
{
	const struct world_service *service =
		world_service(world, replica->deployment, replica->service);

	if (replica->phase != WORLD_SETTLED)
		return "its successor is not ready";
	if (service && service->job)
		return "its run has not ended";
	return service && service->is_single && !node->has_engine ? NO_ENGINE
								  : "no other node can take it";
}

static void name_left(struct jaco_buf *out, unsigned n, const char *id, const char *why)
{
	if (n == NAMED_MAX)
		jaco_buf_add_str(out, ", ...");
	if (n < NAMED_MAX)
		jaco_buf_printf(out, "%s%s (%s)", n ? ", " : "", id, why);
}

/* What is still there and has to go; with force the bound ones are to stay and are listed apart. */
static unsigned count_left(const struct world *world, const struct world_node *node,
			   struct jaco_arena *arena, struct jaco_buf *out_names,
			   struct jaco_buf *out_stay)
{
	struct placement placement;
	unsigned n_stay = 0;
	unsigned n = 0;

	placement_init(&placement, world, arena);
	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *replica = &world->replicas[i];
		const char *why;
		bool is_bound;

		if (replica->is_done || !has_container_on(replica, node->name))
			continue;
		why = node->is_absent && jaco_str_eq(replica->now.host, node->name)
			      ? absence_why_stays(&placement, replica)
			      : NULL;
		if (why) {
			name_left(out_stay, n_stay++, replica->id, why);
			continue;
		}
		is_bound = drain_why_bound(world, replica, arena);
		why = is_bound ? "bound to it" : why_left(world, node, replica);
		if (node->drain_force && is_bound)
			name_left(out_stay, n_stay++, replica->id, why);
		else
			name_left(out_names, n++, replica->id, why);
	}
	for (size_t i = 0; i < world->n_observed; i++)
		if (is_stopping_on(world, &world->observed[i], node))
			name_left(out_names, n++, world->observed[i].id, "stopping");
	for (size_t i = 0; i < world->n_operations; i++)
		if (world->operations[i].source == JACO_SOURCE_STANDBY &&
		    world->operations[i].phase <= JACO_PHASE_WATCH &&
		    strcmp(world->operations[i].from_node, node->name) == 0)
			name_left(out_names, n++, world->operations[i].deployment,
				  "its standby is taking over");
	return n;
}

static void follow_drain(struct plan *plan, const struct world *world, struct world_node *node)
{
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf stay = JACO_BUF_INIT;
	unsigned n = count_left(world, node, plan->arena, &names, &stay);
	int64_t since = JACO_MAX(node->drain_started_ms, node->drain_progress_ms);

	if (n == 0) {
		node->intent = JACO_NODE_INTENT_CORDONED;
		node->drain_left = 0;
		if (node->is_absent)
			node->drain_progress_ms = world->now_ms;
		if (stay.n)
			node->drain_message = jaco_arena_printf(
				plan->arena, "drained, except for %s", jaco_buf_str(&stay));
		put_node(plan, node, "drained");
		audit_node(plan, "node_drain", node, "drained");
	} else if (n != node->drain_left) {
		if (n < node->drain_left)
			node->drain_progress_ms = world->now_ms;
		node->drain_left = n;
		put_node(plan, node, "draining");
	} else if (plan_is_due(plan, world, since + node->drain_limit_ms)) {
		node->intent = JACO_NODE_INTENT_CORDONED;
		node->drain_code = "drain_timeout";
		node->drain_message =
			jaco_arena_printf(plan->arena, "still there: %s", jaco_buf_str(&names));
		put_node(plan, node, "drain_timeout");
		audit_node(plan, "node_drain", node, "drain_timeout");
	}
}

void drain_nodes(struct plan *plan, const struct world *world)
{
	for (size_t i = 0; i < world->n_nodes; i++) {
		struct world_node node = world->nodes[i];
		size_t before = plan->n;

		note_loss(plan, world, &node);
		if (plan->n == before && node.intent == JACO_NODE_INTENT_DRAINING)
			follow_drain(plan, world, &node);
	}
}
