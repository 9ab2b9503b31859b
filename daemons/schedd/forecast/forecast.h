/* SPDX-License-Identifier: Apache-2.0
 *
 * forecast.h - predicts what becomes of a node's replicas if it fails, is drained or hands over.
 *
 * It has no rules of its own.  It marks the node in a copy of the view, and runs the scheduler's
 * passes there until the replicas have left or nothing changes.  Pure. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* As for fill_world(). */
struct forecast_input {
	const struct jaco_view *view;
	const char *self;
	int64_t now_ms, reschedule_after_ms;
};

/* @query->host must be a member.  The answer borrows from the view and @arena. */
struct wire_without_answer forecast_answer(const struct forecast_input *in,
					   const struct wire_without_query *query,
					   struct jaco_arena *arena);
