/* SPDX-License-Identifier: Apache-2.0
 *
 * routes.c - makes a new service or port of a route part of the rollout.
 *
 * The ingress of a container's node tries the new port (libjaco/rules/targets.h).  A container that
 * stays gets the new revision, and so its port and check, once that port answers.  A route leaves
 * its earlier service once a replica of the new one answers.  A port that stays closed fails the
 * rollout.  Without a result from the ingress, the port counts as open. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"

#define UNTRIED_MS 10000 /* for the first result */

enum routes_answer { ROUTES_OPEN, ROUTES_UNKNOWN, ROUTES_CLOSED };

static bool routes_has_answered(const struct world_requests *requests, unsigned port)
{
	for (size_t i = 0; i < WORLD_PORTS_MAX; i++)
		if (requests->ports[i].number == port && !requests->ports[i].is_udp)
			return requests->ports[i].has_answered;
	return false;
}

static int64_t routes_since_ms(const struct plan_pass *pass, const struct world_observed *seen)
{
	return JACO_MAX(seen->since_ms, pass->service->applied_ms);
}

static enum routes_answer routes_ask(const struct plan_pass *pass,
				     const struct world_observed *seen)
{
	bool is_open = true;

	for (size_t i = 0; i < pass->service->n_routes; i++) {
		if (seen->requests.closed_port == pass->service->routes[i].port)
			return ROUTES_CLOSED;
		is_open &= routes_has_answered(&seen->requests, pass->service->routes[i].port);
	}
	return is_open || routes_since_ms(pass, seen) > pass->world->now_ms + UNTRIED_MS ||
			       plan_is_due(pass->plan, pass->world,
					   routes_since_ms(pass, seen) + UNTRIED_MS)
		       ? ROUTES_OPEN
		       : ROUTES_UNKNOWN;
}

/* The container of @replica, if it has the current spec and is healthy; else NULL. */
static const struct world_observed *routes_find_healthy(const struct plan_pass *pass,
							const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	return seen && seen->state == JACO_REPLICA_RUNNING && replica->phase != WORLD_LEAVING &&
			       replica_is_running(pass, replica) &&
			       pass_is_current(pass, &replica->now)
		       ? seen
		       : NULL;
}

bool routes_holds_back(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen =
		pass->service->n_routes ? routes_find_healthy(pass, replica) : NULL;

	return seen && !pass->service->is_undo &&
	       pass->service->on_failure != JACO_ON_FAILURE_CONTINUE &&
	       routes_ask(pass, seen) != ROUTES_OPEN;
}

/* --- the earlier service --- */

static bool routes_runs(const struct world *world, const char *deployment, const char *service)
{
	size_t n;
	const struct world_replica *replicas = world_replicas(world, deployment, service, &n);

	for (size_t i = 0; i < n; i++)
		if (replicas[i].now.generation && !replicas[i].is_done)
			return true;
	return false;
}

bool routes_has_predecessor(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->service->n_routes; i++) {
		const char *name = pass->service->routes[i].from_service;

		if (name && routes_runs(pass->world, pass->deployment, name))
			return true;
	}
	return false;
}

/* Does a service wait to take a route from that of @pass, and not for its reservations? */
static bool routes_has_successor(const struct plan_pass *pass)
{
	bool reserves = pass->service->cpu_milli || pass->service->memory_bytes;
	size_t n;

	ORDER_FOREACH(pass, other) {
		if (!JACO_FIND(other->routes, other->n_routes, .from_service, pass->name))
			continue;
		(void)world_replicas(pass->world, other->deployment, other->name, &n);
		if (n == 0 || !reserves || routes_runs(pass->world, other->deployment, other->name))
			return true;
	}
	return false;
}

/* Could @replica be waiting for the data, a port or a device of a removed service? */
static bool routes_is_blocked(const struct world *world, const struct world_replica *replica)
{
	static const char *const waits[] = {"", "depends_on_unmet", "isolation_pending",
					    JACO_REPLICA_PREPARED};
	const struct world_observed *seen = world_seen(world, replica);

	return replica->phase == WORLD_PENDING ||
	       (seen && seen->state == JACO_REPLICA_PENDING &&
		!jaco_str_is_in(seen->code, waits, JACO_ARRAY_SIZE(waits)));
}

/* Does the successor wait for a dependency, such as its migration, that needs nothing of ours? */
static bool routes_is_successor_delayed(const struct plan_pass *pass)
{
	bool is_delayed = false;

	ORDER_FOREACH(pass, other)
	{
		size_t n;
		const struct world_replica *replicas =
			world_replicas(pass->world, other->deployment, other->name, &n);

		for (size_t i = 0; i < n; i++)
			if (routes_is_blocked(pass->world, &replicas[i]))
				return false;
		is_delayed |=
			JACO_FIND(other->routes, other->n_routes, .from_service, pass->name) &&
			order_delays(pass, other);
	}
	return is_delayed;
}

/* The successors of a removed service may need its data or its ports, and it stops only after the
 * services that depend on it. */
bool routes_keep_removed(const struct plan_pass *pass)
{
	if (!pass->service || !pass->service->is_retired || pass->is_ending ||
	    !routes_has_successor(pass))
		return false;
	ORDER_FOREACH(pass, other)
		if (other->is_retired && (other == pass->service || pass->service->n_depends > 0) &&
		    (other->is_stop_first || other->is_stateful || other->n_host_ports > 0) &&
		    routes_runs(pass->world, other->deployment, other->name))
			return routes_is_successor_delayed(pass);
	return true;
}

/* --- the rollout --- */

/* Why the first container of @replica has not become healthy in time; no text: it has, or may. */
static struct pass_failure routes_find_bad_start(struct plan_pass *pass,
						 const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	if ((seen && jaco_str_eq(seen->code, "depends_on_unmet")) ||
	    facts_judge(pass, replica, VERDICT_START) != VERDICT_BAD)
		return (struct pass_failure){NULL};
	return facts_name_failure(pass, replica);
}

/* Why a route cannot come to @replica, which has no node or was down before; no text: it may. */
static struct pass_failure routes_find_absence(struct plan_pass *pass,
					       const struct world_replica *replica)
{
	int64_t absent_ms = jaco_deadline_ms(JACO_DEADLINE_ABSENT, pass->service->timeout);
	struct pass_failure failure = {NULL};

	if (!routes_has_predecessor(pass) ||
	    !plan_is_due(pass->plan, pass->world, pass->rollout.started_ms + absent_ms))
		return failure;
	for (size_t i = 0; i < pass->n_work; i++)
		if (routes_find_healthy(pass, &pass->work[i]))
			return failure;
	if (replica->now.generation)
		return routes_find_bad_start(pass, replica);
	if (!routes_runs(pass->world, pass->deployment, pass->name))
		failure.text = jaco_arena_printf(pass->plan->arena, "%s has no node: %s",
						 replica->id, replica->message);
	return failure;
}

/* Why the healthy container @seen of @replica will not serve the routes; NULL: it does, or may. */
static const char *routes_find_closed_port(struct plan_pass *pass,
					   const struct world_replica *replica,
					   const struct world_observed *seen)
{
	if (routes_ask(pass, seen) != ROUTES_CLOSED ||
	    facts_judge_port(pass, replica) != VERDICT_BAD)
		return NULL;
	return jaco_arena_printf(pass->plan->arena, "%s on %s: %s", replica->id, replica->now.host,
				 serving_describe_closed(seen, pass->plan->arena));
}

/* A replica that is being replaced is judged by replace.c. */
static void routes_judge(struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work && progress_is_active(pass); i++) {
		const struct world_replica *replica = &pass->work[i];
		bool is_settled =
			replica->phase == WORLD_SETTLED && pass_is_current(pass, &replica->now);
		const struct world_observed *seen;
		enum verdict_action action;
		struct pass_failure reason = {NULL};

		if (pass->is_dropped[i] || !(is_settled || replica->phase == WORLD_PENDING) ||
		    replica->failed_revision == pass->service->revision)
			continue;
		seen = routes_find_healthy(pass, replica);
		if (seen)
			reason.text = routes_find_closed_port(pass, replica, seen);
		else if (replica->now.generation &&
			 replica->now.placed_ms >= pass->rollout.started_ms)
			reason = routes_find_bad_start(pass, replica);
		else
			reason = routes_find_absence(pass, replica);
		action = reason.text ? facts_decide(pass, NULL, pass->rollout.from_revision)
				     : VERDICT_LOOK;
		if (action == VERDICT_RETURN && !pass_forbids_pause(pass) &&
		    facts_may_write(pass, replica))
			action = VERDICT_LEAVE_AND_PAUSE;
		if (action != VERDICT_LOOK)
			progress_fail(pass, i, replica->now.host, facts_add_change(pass, reason),
				      action != VERDICT_RETURN);
	}
}

static bool routes_is_answered(const struct plan_pass *pass)
{
	bool has_replica = false;

	if (pass->service->on_failure == JACO_ON_FAILURE_CONTINUE && progress_is_active(pass) &&
	    pass->rollout.n_failed > 0)
		return true;
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];

		if (pass->is_dropped[i] || replica->phase == WORLD_LEAVING || replica->is_done)
			continue;
		if (routes_find_healthy(pass, replica) && !routes_holds_back(pass, replica))
			return true;
		has_replica = true;
	}
	return !has_replica;
}

/* Does a container have an earlier port, or may one get it again? */
static bool routes_needs_earlier_ports(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];

		if (pass->is_dropped[i] || replica->phase == WORLD_LEAVING ||
		    !replica->now.generation)
			continue;
		if (replica->now.revision != pass->service->revision || replica->old.generation)
			return true;
	}
	return false;
}

bool routes_are_awaited(const struct plan_pass *pass)
{
	if (pass->service->n_routes == 0)
		return false;
	for (size_t i = 0; i < pass->n_work; i++)
		if (!pass->is_dropped[i] && routes_holds_back(pass, &pass->work[i]))
			return true;
	return !routes_is_answered(pass);
}

void routes_pass(struct plan_pass *pass)
{
	const struct world_service *service = pass->service;
	bool is_complete;

	if (service->n_routes == 0)
		return;
	routes_judge(pass);
	if (!routes_is_answered(pass))
		return;
	is_complete = !routes_needs_earlier_ports(pass) && !routes_are_awaited(pass);
	for (size_t i = 0; i < service->n_routes; i++) {
		struct world_route route = service->routes[i];

		route.is_complete = is_complete;
		if (is_complete || route.from_service)
			plan_op(pass->plan, PLAN_SWITCH_ROUTE, "its target answers")->route = route;
	}
}
