/* SPDX-License-Identifier: Apache-2.0
 *
 * plan_rows.h - the rows of a plan that need more than the two manifests. */
#pragma once

#include "daemons/deployd/admission/apply.h"
#include "libjaco/base/str.h"

struct plan_rows {
	struct wire_change *v;
	size_t n;
};

static inline const struct wire_change *plan_rows_find(const struct plan_rows *rows,
						       const char *object)
{
	return JACO_FIND(rows->v, rows->n, .object, object);
}

/* The row is valid until the next one is added. */
static inline struct wire_change *plan_rows_add(struct plan_rows *rows, struct jaco_arena *arena,
						enum jaco_difference kind, const char *object,
						const char *effect)
{
	struct wire_change *row = JACO_ARENA_APPEND(arena, rows->v, rows->n);

	*row = (struct wire_change){
		.kind = kind, .object = object, .effect = effect, .subject = JACO_SUBJECT_OTHER};
	return row;
}

/* plan_neighbours.c: rows for the names and login services that other deployments use. */
void plan_neighbours_list(const struct apply *apply, struct plan_rows *rows);
