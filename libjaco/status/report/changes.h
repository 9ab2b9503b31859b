/* SPDX-License-Identifier: Apache-2.0
 *
 * changes.h - condenses the list of changes of an apply for display. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/wire/wire.h"

#define JACO_CHANGES_FIELDS 8 /* fields listed per object */

/* @row with its subject and name, even if the previous release has made it. */
struct wire_change jaco_changes_read(const struct wire_change *row);

/* The row of @plan about @service, or NULL. */
const struct wire_change *jaco_changes_find_service(const struct wire_applied *plan,
						    const char *service);

/* Merge consecutive added or removed ports into one row, and truncate long lists of fields.
 * Returns the new number of rows, which are as from jaco_changes_read(). */
size_t jaco_changes_join(struct wire_change *rows, size_t n, struct jaco_arena *arena);

/* "a, b, c", or "a, b and 7 more" if that is wider than about @width.  @n is at least 1. */
const char *jaco_changes_list(const char *const *names, size_t n, size_t width,
			      struct jaco_arena *arena);
