/* SPDX-License-Identifier: Apache-2.0
 *
 * reversal.h - describes the standby that the old primary becomes after a promotion.  Pure.
 *
 * deployd stores it with the switch.  The promoted PostgreSQL needs its name before that, to keep
 * the WAL for it. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/wire/wire.h"

/* The path or engine name for a new copy of @data, which is called @name in the compose file. */
const char *jaco_reversal_name_copy(const char *deployment, const char *name, const char *data,
				    uint64_t id, struct jaco_arena *arena);

/* The successor of @standby.  A volume keeps its name; a directory leaves its path. */
struct wire_standby jaco_reversal_make(const struct wire_standby *standby,
				       const struct wire_operation *promotion,
				       struct jaco_arena *arena);
