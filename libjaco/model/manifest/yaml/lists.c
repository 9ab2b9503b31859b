/* SPDX-License-Identifier: Apache-2.0
 *
 * lists.c - adds to, sorts and searches lists of strings and of key-value pairs. */
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

void jaco_strings_add(struct jaco_arena *arena, struct jaco_strings *list, const char *text)
{
	*JACO_ARENA_APPEND(arena, list->items, list->n) = text;
}

void jaco_strings_sort(struct jaco_strings *list, bool is_unique)
{
	size_t kept = 0;

	jaco_sort_by_text(list->items, list->n, sizeof(*list->items), 0);
	if (!is_unique)
		return;
	for (size_t i = 0; i < list->n; i++)
		if (kept == 0 || strcmp(list->items[kept - 1], list->items[i]) != 0)
			list->items[kept++] = list->items[i];
	list->n = kept;
}

bool jaco_strings_has(const struct jaco_strings *list, const char *text)
{
	return jaco_str_is_in(text, list->items, list->n);
}

static int pairs_compare_keys(const void *a, const void *b)
{
	const struct jaco_pair *left = a;
	const struct jaco_pair *right = b;

	return strcmp(left->key, right->key);
}

/* qsort() is not stable, so the original position breaks ties between equal keys. */
struct indexed_pair {
	struct jaco_pair pair;
	size_t order;
};

static int pairs_compare_stable(const void *a, const void *b)
{
	const struct indexed_pair *left = a;
	const struct indexed_pair *right = b;
	int by_key = pairs_compare_keys(&left->pair, &right->pair);

	if (by_key != 0)
		return by_key;
	return left->order < right->order ? -1 : 1;
}

void jaco_pairs_sort(struct jaco_pairs *pairs)
{
	jaco_auto(jaco_ptr) struct indexed_pair *indexed = NULL;
	size_t kept = 0;

	if (pairs->n < 2)
		return;
	indexed = jaco_alloc_n(pairs->n, sizeof(*indexed));
	for (size_t i = 0; i < pairs->n; i++)
		indexed[i] = (struct indexed_pair){pairs->items[i], i};
	qsort(indexed, pairs->n, sizeof(*indexed), pairs_compare_stable);
	for (size_t i = 0; i < pairs->n; i++) {
		bool is_last = i + 1 == pairs->n ||
			       strcmp(indexed[i].pair.key, indexed[i + 1].pair.key) != 0;

		if (is_last)
			pairs->items[kept++] = indexed[i].pair;
	}
	pairs->n = kept;
}

const char *jaco_pairs_get(const struct jaco_pairs *pairs, const char *key)
{
	struct jaco_pair wanted = {.key = key};
	const struct jaco_pair *found;

	if (pairs->n == 0)
		return NULL;
	found = bsearch(&wanted, pairs->items, pairs->n, sizeof(wanted), pairs_compare_keys);
	return found ? found->value : NULL;
}
