/* SPDX-License-Identifier: Apache-2.0
 *
 * step.h - holds one operation while operation.h decides its next step.  Pure. */
#pragma once

#include "daemons/schedd/pass.h"

struct step {
	struct plan *plan;
	const struct world *world;
	struct world_operation *all; /* working copies */
	struct world_operation *one;
	const char *why; /* it has changed; NULL: it has not */
};

static inline void step_enter(struct step *step, enum jaco_operation_phase phase, const char *why)
{
	step->one->phase = phase;
	step->one->since_ms = step->world->now_ms;
	step->why = why;
}

static inline void step_fail(struct step *step, const char *message)
{
	step_enter(step, JACO_PHASE_FAILED, "failed");
	step->one->message = plan_text(step->plan, message);
}

static inline void step_fail_with_node(struct step *step, const struct world_work *work)
{
	step_fail(step, work->error);
	step->one->lacks_room = work->lacks_room;
}

static inline bool step_is_due(const struct step *step, int64_t since_ms, int64_t wait_ms)
{
	return plan_is_due(step->plan, step->world, since_ms + wait_ms);
}

static inline const struct world_service *step_service(const struct step *step, size_t i)
{
	return world_service(step->world, step->one->deployment, step->one->services[i]);
}
