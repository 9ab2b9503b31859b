/* SPDX-License-Identifier: Apache-2.0
 *
 * symptom_report.h - puts the symptoms of a route into its published record. */
#pragma once

#include "daemons/proxyd/replica/outcome.h"
#include "libjaco/base/arena.h"
#include "libjaco/wire/wire.h"

/* Has the ingress or a login service lately turned away clients?  The tally omits these. */
bool symptom_report_has_refusals(struct outcome *outcome, int64_t now_ms);

/* @offset_ms is the wall clock minus the monotonic one. */
void symptom_report_fill(struct outcome *outcome, int64_t now_ms, int64_t offset_ms,
			 struct jaco_arena *arena, struct wire_route_requests *out);
