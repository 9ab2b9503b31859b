/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/subview.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

#define REPORTS "/obs/replica/"

struct selection {
	struct jaco_view *out;
	const struct jaco_view *view;
	const char *const *names;
	size_t n_names;
	struct jaco_arena *arena;
};

static void subview_copy(const struct selection *s, size_t begin, size_t end)
{
	struct jaco_view *out = s->out;

	if (begin == end)
		return;
	out->v = jaco_arena_grow(s->arena, out->v, &out->cap, out->n + end - begin,
				 sizeof(struct jaco_view_entry *));
	memcpy(out->v + out->n, s->view->v + begin,
	       (end - begin) * sizeof(struct jaco_view_entry *));
	out->n += end - begin;
}

/* The id of a replica begins with its deployment and a dash, which names may contain too. */
static void subview_copy_own(const struct selection *s, const char *space, const char *deployment)
{
	const char *end = jaco_str_eq(space, "/deployment/") ? ""
			  : jaco_str_eq(space, REPORTS)      ? "-"
							     : "/";
	const char *prefix = jaco_arena_printf(s->arena, "%s%s%s", space, deployment, end);
	char owner[JACO_DEPLOYMENT_MAX + 1];

	for (size_t i = jaco_view_lower(s->view, prefix); jaco_view_below(s->view, i, prefix);
	     i++) {
		if (jaco_str_eq(jaco_view_owner(s->view->v[i], owner), deployment))
			subview_copy(s, i, i + 1);
		if (!*end)
			break;
	}
}

static int subview_compare(const void *a, const void *b)
{
	const struct jaco_view_entry *const *x = a, *const *y = b;

	return strcmp((*x)->key, (*y)->key);
}

/* Returns the index of the first entry after @space. */
static size_t subview_copy_space(const struct selection *s, const char *space, size_t at)
{
	size_t begin = jaco_view_lower(s->view, space), first;
	char *after;

	subview_copy(s, at, begin);
	if (!jaco_view_below(s->view, begin, space))
		return begin;
	first = s->out->n;
	for (size_t i = 0; i < s->n_names; i++)
		subview_copy_own(s, space, s->names[i]);
	if (s->out->n > first + 1) /* "a-b/" comes before "a/" */
		qsort(s->out->v + first, s->out->n - first, sizeof(struct jaco_view_entry *),
		      subview_compare);
	after = jaco_arena_strdup(s->arena, space);
	after[strlen(after) - 1]++;
	return jaco_view_lower(s->view, after);
}

static void subview_fill(const struct selection *s)
{
	const struct jaco_view *view = s->view;
	size_t at = 0;

	*s->out = (struct jaco_view){.revision = view->revision,
				     .generation = view->generation,
				     .is_current = view->is_current,
				     .is_live = view->is_live,
				     .is_loaded = view->is_loaded};
	for (const char *const *space = jaco_view_owned_spaces; *space; space++)
		at = subview_copy_space(s, *space, at);
	subview_copy(s, at, view->n);
}

bool jaco_subview_select(struct jaco_view *out, const struct jaco_view *view,
			 const struct jaco_changes *chosen, struct jaco_arena *arena)
{
	if (chosen->is_all)
		return false;
	for (size_t i = 0; i < chosen->n; i++)
		if (jaco_view_is_shared(jaco_keys_find_deployment(view, chosen->v[i])))
			return false;
	subview_fill(
		&(struct selection){out, view, (const char *const *)chosen->v, chosen->n, arena});
	return true;
}

void jaco_subview_of(struct jaco_view *out, const struct jaco_view *view, const char *deployment,
		     struct jaco_arena *arena)
{
	subview_fill(&(struct selection){out, view, &deployment, 1, arena});
}
