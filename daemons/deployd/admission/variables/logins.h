/* SPDX-License-Identifier: Apache-2.0
 *
 * logins.h - keeps a route from losing its basic_auth because a variable is missing. */
#pragma once

#include "daemons/deployd/admission/apply.h"
#include "libjaco/rules/variables.h"

/* @now is what @use expands to.  Only ${NAME:-} says that a route may be without a password.
 * Errors: VALIDATION_FAILED - it would have none because a variable is missing. */
int logins_check_use(const struct apply *apply, struct jaco_values *values,
		     const struct wire_variable_use *use, const struct jaco_expansion *now,
		     struct jaco_err *err);
