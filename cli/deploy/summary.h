/* SPDX-License-Identifier: Apache-2.0
 *
 * summary.h - joins the routine rows in the plan of a deployment with protect. */
#pragma once

#include "libjaco/wire/wire.h"

/* Replace the @rows of each routine with one.  Returns the new number of rows. */
size_t summary_join(struct wire_change *rows, size_t n, struct jaco_arena *arena);
