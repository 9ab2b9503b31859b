/* SPDX-License-Identifier: Apache-2.0
 *
 * standby.h - describes standbys for users.  Pure over a view. */
#pragma once

#include "libjaco/rules/standby.h"

/* What the promotion of a copy from the time @copied loses: "the changes of the last 2m". */
const char *jaco_standby_loss(bool is_lossless, uint64_t copied, struct jaco_arena *arena);

/* One row for each service with a standby, of @deployment or, if that is NULL, of all. */
struct wire_standby_row *jaco_standby_rows(const struct jaco_view *view, const char *deployment,
					   struct jaco_arena *arena, size_t *out_n);

/* Why no second member can run the services of @owner's standby; NULL if one can. */
const char *jaco_standby_describe_tie(const struct jaco_copies *copies,
				      const struct wire_service *owner);

/* Rounded up to seconds: "1m10s". */
const char *jaco_standby_format_span(int64_t ms, struct jaco_arena *arena);
