/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback_parts.h - decides the revision, the time and the parts of a rollback with data.  Pure.
 *
 * The data returns to the end of that revision.  Only the parts that later releases may have
 * converted do so; the others keep their writes. */
#pragma once

#include "libjaco/api/api_facts.h"

/* Fill @out for the revision @to of @now, or for the default if that is 0.  @out_target gets the
 * files.  Errors: those of a rollback; VALIDATION_FAILED - no part is concerned; CONFLICT - that
 * revision cannot use one. */
int rollback_parts_plan(const struct api_facts *facts, const struct wire_deployment *now,
			uint64_t to, struct wire_revision *out_target,
			struct wire_rollback_plan *out, struct jaco_err *err);
