/* SPDX-License-Identifier: Apache-2.0
 *
 * report_operation.h - describes a restore or a move to users. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* What the node of @operation reports about it; NULL if it reports nothing, or is lost. */
const struct wire_obs_operation *jaco_report_operation_work(const struct jaco_view *view,
							    const struct wire_operation *operation);

/* What it is doing: "filling on n1: 12.0 MB of 80.5 MB". */
const char *jaco_report_operation_step(const struct jaco_view *view,
				       const struct wire_operation *operation,
				       struct jaco_arena *arena);

/* The command that cancels it, or dismisses its failure. */
const char *jaco_report_operation_cancel(const struct wire_operation *operation,
					 struct jaco_arena *arena);

/* For a promotion, move or restore that is done: "shop/db now runs on n2; nothing was lost". */
const char *jaco_report_operation_outcome(const struct wire_operation *operation,
					  struct jaco_arena *arena);
