/* SPDX-License-Identifier: Apache-2.0
 *
 * protection.h - says how a plan protects data, and warns if that is less than the user expects. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Refuse files that would end the cluster's default protection without saying so. */
int protection_check_default(struct apply *apply, struct jaco_err *err);

/* Add the warnings to the findings of @apply. */
void protection_warn(struct apply *apply);

/* With protect: true, fill @plan->protection. */
void protection_describe(const struct apply *apply, struct wire_applied *plan);
#define PROTECTION_BYTES (128u << 10) /* at most, so that the plan has room in the same answer */
