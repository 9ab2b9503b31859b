/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/due.h"

#include <stdlib.h>

#include "libjaco/base/mem.h"

/* A walk may free the directory, so its address is only a key. */
struct due_name {
	uintptr_t dir;
	char *name;
};

/* --- adding --- */

static void due_add_name(struct due *due, const struct entry *dir, const char *name)
{
	due->is_all |= due->n == TREE_IDS_MAX;
	if (!due->is_all)
		*JACO_APPEND(due->names, due->n, due->cap) =
			(struct due_name){(uintptr_t)dir, jaco_strdup(name)};
}

static void due_add_file(struct due *due, uint64_t id)
{
	for (struct entry *entry = tree_find_id(due->tree, id); entry && !entry->is_file_due;
	     entry = tree_find_next(entry)) {
		entry->is_file_due = true;
		for (struct entry *step = entry; step->parent && !step->is_due;
		     step = step->parent) {
			step->is_due = true;
			due_add_name(due, step->parent, step->name);
		}
	}
}

static void due_take_ids(struct due *due, struct tree_ids *ids)
{
	due->is_all |= ids->n == TREE_IDS_MAX;
	for (size_t i = 0; i < ids->n; i++)
		due_add_file(due, ids->items[i]);
	tree_ids_fini(ids);
}

static void due_on_event(void *ctx, const struct event *event)
{
	struct due *due = ctx;

	due_add_file(due, event->id);
	if (!event->is_closed && !*event->name)
		return;
	for (struct entry *entry = tree_find_id(due->tree, event->id); entry;
	     entry = tree_find_next(entry)) {
		const struct entry *child = tree_find_child(entry, event->name);

		if (!*event->name)
			tree_distrust_log(entry);
		else if (child)
			due_add_file(due, child->id);
		else
			due_add_name(due, entry, event->name);
	}
}

void due_collect(struct due *due)
{
	due_take_ids(due, &due->kept);
	if (!watch_take(due->watch, due_on_event, due))
		due->is_all = true;
}

void due_keep(struct due *due, uint64_t id)
{
	if (watch_is_on(due->watch))
		tree_ids_add(&due->kept, id);
}

/* --- looking up --- */

static int due_compare_with(const struct due_name *one, uintptr_t dir, const char *name)
{
	return one->dir != dir ? (one->dir < dir ? -1 : 1) : strcmp(one->name, name);
}

static int due_compare(const void *a, const void *b)
{
	const struct due_name *other = b;

	return due_compare_with(a, other->dir, other->name);
}

/* The index of the first one that is not before @name in @dir. */
static size_t due_search(struct due *due, const struct entry *dir, const char *name)
{
	size_t low = 0, high = due->n;

	if (due->n_sorted < due->n)
		qsort(due->names, due->n, sizeof(*due->names), due_compare);
	due->n_sorted = due->n;
	while (low < high) {
		size_t middle = (low + high) / 2;

		if (due_compare_with(&due->names[middle], (uintptr_t)dir, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

bool due_has(struct due *due, const struct entry *dir, const char *name)
{
	size_t i = due_search(due, dir, name);

	return due->is_all ||
	       (i < due->n && due_compare_with(&due->names[i], (uintptr_t)dir, name) == 0);
}

void due_list(struct due *due, const struct entry *dir, struct names *out)
{
	size_t cap = 0;

	for (size_t i = due_search(due, dir, ""); i < due->n && due->names[i].dir == (uintptr_t)dir;
	     i++)
		if (out->n == 0 || strcmp(out->items[out->n - 1], due->names[i].name) != 0)
			*JACO_APPEND(out->items, out->n, cap) = jaco_strdup(due->names[i].name);
}

/* --- after a walk --- */

static void due_clear(struct due *due)
{
	for (size_t i = 0; i < due->n; i++)
		jaco_free(due->names[i].name);
	jaco_free(due->names);
	*due = (struct due){.tree = due->tree, .watch = due->watch, .kept = due->kept};
}

bool due_finish(struct due *due)
{
	bool was_all = due->is_all;

	due_clear(due);
	due->is_all = !watch_is_on(due->watch);
	due_take_ids(due, &due->tree->regrouped);
	return !was_all && (due->is_all || due->n > 0);
}

void due_fini(struct due *due)
{
	due_clear(due);
	tree_ids_fini(&due->kept);
}
