/* SPDX-License-Identifier: Apache-2.0
 *
 * changes.h - the set of deployments that a daemon must look at again.
 *
 * A set that grows too large becomes "everything", which is always correct, only slower. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define JACO_CHANGES_MAX 1024

/* Zero-initialized: empty. */
struct jaco_changes {
	bool is_all; /* everything, also what belongs to no deployment; @v is then empty */
	char **v;    /* sorted */
	size_t n, cap;
};

void jaco_changes_add(struct jaco_changes *changes, const char *deployment);
void jaco_changes_add_all(struct jaco_changes *changes);
void jaco_changes_merge(struct jaco_changes *changes, const struct jaco_changes *more);
bool jaco_changes_has(const struct jaco_changes *changes, const char *deployment);

static inline bool jaco_changes_is_empty(const struct jaco_changes *changes)
{
	return !changes->is_all && changes->n == 0;
}

/* Return the set and leave it empty.  The caller owns the result. */
struct jaco_changes jaco_changes_take(struct jaco_changes *changes);

/* Leaves it empty and usable. */
void jaco_changes_fini(struct jaco_changes *changes);
#define jaco_changes_cleanup jaco_changes_fini
