/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/changes.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

/* Is @deployment at *@out_at?  If not, that is its place. */
static bool changes_find(const struct jaco_changes *changes, const char *deployment, size_t *out_at)
{
	*out_at = JACO_LOWER_BOUND(changes->v, changes->n, , deployment);
	return *out_at < changes->n && strcmp(changes->v[*out_at], deployment) == 0;
}

void jaco_changes_add(struct jaco_changes *changes, const char *deployment)
{
	size_t at;

	if (changes->is_all || changes_find(changes, deployment, &at))
		return;
	if (changes->n == JACO_CHANGES_MAX) {
		jaco_changes_add_all(changes);
		return;
	}
	JACO_INSERT(changes->v, changes->n, changes->cap, at, jaco_strdup(deployment));
}

void jaco_changes_add_all(struct jaco_changes *changes)
{
	jaco_changes_fini(changes);
	changes->is_all = true;
}

void jaco_changes_merge(struct jaco_changes *changes, const struct jaco_changes *more)
{
	if (more->is_all)
		jaco_changes_add_all(changes);
	for (size_t i = 0; i < more->n; i++)
		jaco_changes_add(changes, more->v[i]);
}

bool jaco_changes_has(const struct jaco_changes *changes, const char *deployment)
{
	size_t at;

	return changes->is_all || changes_find(changes, deployment, &at);
}

struct jaco_changes jaco_changes_take(struct jaco_changes *changes)
{
	struct jaco_changes taken = *changes;

	*changes = (struct jaco_changes){.n = 0};
	return taken;
}

void jaco_changes_fini(struct jaco_changes *changes)
{
	for (size_t i = 0; i < changes->n; i++)
		jaco_free(changes->v[i]);
	jaco_free(changes->v);
	*changes = (struct jaco_changes){.n = 0};
}
