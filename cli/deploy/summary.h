/* SPDX-License-Identifier: Apache-2.0
 *
 * summary.h - joins the routine rows in the plan of a deployment with protect. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

/* Replace the @rows that add similar objects of @manifest with one row each.  A row with a hint, or
 * with an effect that is not routine, stays as it is.  Returns the new number of rows. */
size_t summary_join(struct wire_change *rows, size_t n, const struct jaco_manifest *manifest,
		    struct jaco_arena *arena);
