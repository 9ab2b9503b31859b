/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/pass.h"

#include <string.h>

#include "libjaco/base/str.h"

struct plan_op *plan_op(struct plan *plan, enum plan_what what, const char *why)
{
	plan->ops = jaco_arena_append(plan->arena, plan->ops, plan->n, sizeof(*plan->ops));
	plan->ops[plan->n] = (struct plan_op){.what = what, .why = why};
	return &plan->ops[plan->n++];
}

void plan_wake(struct plan *plan, int64_t ms)
{
	plan->next_ms = JACO_MIN(plan->next_ms, ms);
}

bool plan_is_due(struct plan *plan, const struct world *world, int64_t due_ms)
{
	if (world->now_ms < due_ms)
		plan_wake(plan, due_ms);
	return world->now_ms >= due_ms;
}

const char *plan_text(struct plan *plan, const char *text)
{
	char *cut;

	if (strlen(text) <= JACO_TEXT_MAX)
		return text;
	cut = jaco_arena_strndup(plan->arena, text, JACO_TEXT_MAX);
	jaco_str_make_utf8(cut); /* truncation may split a character */
	return cut;
}

void pass_enter(struct plan_pass *pass, size_t i, enum world_phase phase, const char *why)
{
	struct world_replica *replica = &pass->work[i];

	replica->phase = phase;
	replica->is_compared = replica->is_suspended = false;
	replica->failure = NULL;
	replica->since_ms = pass->world->now_ms;
	pass->why[i] = why;
	if (phase != WORLD_PENDING)
		replica->code = replica->message = "";
	replica->near = replica->hurdle = replica->unmet = "";
}

bool pass_is_under_way(enum world_phase phase)
{
	switch (phase) {
	case WORLD_STARTING:
	case WORLD_YIELDING:
	case WORLD_PREPARING:
	case WORLD_STOPPING:
	case WORLD_GATING:
	case WORLD_MONITORING:
	case WORLD_RETURNING:
		return true;
	case WORLD_PENDING:
	case WORLD_SETTLED:
	case WORLD_LEAVING:
		return false;
	}
	return false;
}

bool pass_is_of_deleted(const struct world *world, const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);

	for (size_t i = 0; i < n; i++)
		if (replicas[i].now.generation && replicas[i].now.revision < service->born)
			return true;
	return service->is_deleted || service->is_stopped;
}

bool pass_is_current(const struct plan_pass *pass, const struct world_shape *shape)
{
	return world_is_current(pass->service, shape);
}

bool pass_is_stopped(const struct plan_pass *pass)
{
	if (!pass->has_rollout || pass->rollout.revision != pass->service->revision)
		return false;
	return pass->rollout.state == JACO_ROLLOUT_PAUSED ||
	       pass->rollout.state == JACO_ROLLOUT_ABORTED ||
	       pass->rollout.state == JACO_ROLLOUT_ROLLED_BACK;
}

bool pass_forbids_pause(const struct plan_pass *pass)
{
	const struct world_service *service = pass->service;

	return (service->is_on_failure_written && service->on_failure != JACO_ON_FAILURE_PAUSE) ||
	       service->on_failure == JACO_ON_FAILURE_CONTINUE;
}
