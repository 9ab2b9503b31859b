/* SPDX-License-Identifier: Apache-2.0
 *
 * expired.h - edits the cluster's list of snapshots that are to be removed.  Pure.
 *
 * A removal needs the storage for itself.  A job that finds it busy leaves its snapshots on this
 * list instead of waiting, and the next job that gets the storage removes them all. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/wire/wire.h"

#define EXPIRED_MAX 2048 /* as in the record */

/* The ids in @text, one on each line, up to EXPIRED_MAX.  Other lines are left out. */
struct wire_strs expired_read(const char *text, struct jaco_arena *arena);

/* @list with as many of @ids as fit, or without them. */
struct wire_strs expired_add(struct wire_strs list, struct wire_strs ids, struct jaco_arena *arena);
struct wire_strs expired_drop(struct wire_strs list, struct wire_strs ids,
			      struct jaco_arena *arena);
