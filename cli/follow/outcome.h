/* SPDX-License-Identifier: Apache-2.0
 *
 * outcome.h - tells what became of a revision: it is current, was replaced, or was rolled back. */
#pragma once

#include "libjaco/daemon/view.h"

/* Check that @revision of the deployment @name, or one with the same files, is still to run.
 * Errors: HEALTH_GATE_FAILED - it was rolled back; CONFLICT - it was replaced, stopped or
 * deleted. */
int outcome_check(const struct jaco_view *view, const char *name, uint64_t revision,
		  struct jaco_err *err);

/* After a failure of @revision: add to @err whether it was rolled back, and which revision serves.
 * Returns false if that may change within moments; call it again then. */
bool outcome_explain(const struct jaco_view *view, const char *name, uint64_t revision,
		     struct jaco_err *err);
