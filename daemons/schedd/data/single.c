/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/data/single.h"

#include "libjaco/base/str.h"

#define POLL_MS 500 /* the passes of a standby do not wake the scheduler */

bool single_replaces(const struct world_operation *other, const struct world_operation *one)
{
	if (!world_is_user(other, one->deployment, one->service))
		return false;
	if (other->database)
		return jaco_str_eq(other->database, one->database);
	return !other->has_hold && other->switched;
}

static const struct world_service *single_find_server(const struct step *step)
{
	const struct world_service *service =
		world_service(step->world, step->one->deployment, step->one->service);

	return service && !service->is_retired && !step->one->is_orphan ? service : NULL;
}

/* Has the server got other data, without the work of this operation? */
static bool single_is_overtaken(const struct step *step)
{
	for (size_t i = 0; i < step->world->n_operations; i++) {
		const struct world_operation *other = &step->all[i];

		if (other->id > step->one->id && !other->database &&
		    single_replaces(other, step->one))
			return true;
	}
	return false;
}

/* Returns whether the node has changed. */
static bool single_move(struct step *step, const struct world_service *service)
{
	struct world_operation *one = step->one;
	size_t n;
	const struct world_replica *replicas =
		world_replicas(step->world, service->deployment, service->name, &n);
	const char *host = NULL;

	for (size_t i = 0; i < n; i++)
		if (replicas[i].phase != WORLD_LEAVING &&
		    (!host || jaco_str_eq(replicas[i].now.host, one->node)))
			host = replicas[i].now.host;
	if (!host || jaco_str_eq(host, one->node))
		return false;
	one->node = host;
	one->worker = NULL;
	one->work = (struct world_work){.worker = NULL};
	step->why = "its server is on another node";
	return true;
}

bool single_follow(struct step *step)
{
	const struct world_service *service = single_find_server(step);
	struct world_operation *one = step->one;
	const char *trouble = NULL;

	if (!service) {
		trouble = "was removed";
	} else if (single_is_overtaken(step)) {
		trouble = "has got other data in the meantime";
	} else if (single_move(step, service)) {
		one->exchanged_ms = 0;
		step_enter(step, JACO_PHASE_FILL, step->why);
	} else if (one->phase == JACO_PHASE_FILL && (service->is_stopped || !one->node)) {
		trouble = "is not running. Start it first";
	} else {
		return true;
	}
	if (trouble)
		step_fail(step,
			  jaco_arena_printf(step->plan->arena, "%s %s", one->service, trouble));
	return false;
}

bool single_follow_failed(struct step *step)
{
	const struct world_service *service = single_find_server(step);

	if (!service)
		return false;
	(void)single_move(step, service);
	return true;
}

/* Until the standby has the exchange, a takeover would take it back. */
static bool single_awaits_standby(const struct step *step)
{
	const struct world_operation *one = step->one;

	if (!one->standby_ms || one->standby_ms >= one->exchanged_ms ||
	    step_is_due(step, one->exchanged_ms, SINGLE_STANDBY_MS))
		return false;
	(void)step_is_due(step, step->world->now_ms, POLL_MS);
	return true;
}

void single_switch(struct step *step)
{
	struct world_operation *one = step->one;
	const struct world_node *node = world_node(step->world, one->node);
	const struct world_work *work = &one->work;

	if (one->exchanged_ms) {
		if (node && node->is_reachable && !single_awaits_standby(step))
			plan_op(step->plan, PLAN_SWITCH, "its database is exchanged")->operation =
				*one;
	} else if (!work->worker || work->phase != JACO_PHASE_SWITCH) {
		return;
	} else if (work->error) {
		step_fail_with_node(step, work);
	} else if (work->is_finished) {
		one->exchanged_ms = step->world->now_ms;
		one->keeps = work->keeps;
		one->result = work->result;
		step->why = "its node has exchanged the database";
	}
}
