/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/change/listing.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define NAMED_MAX 2

/* The objects that differ, in the order of their names. */
struct differences {
	const char *first[NAMED_MAX], *last;
	size_t n;
	bool has_addition, has_break;
};

void listing_add(struct listing *listing, const char *text, size_t n)
{
	struct listing_line line = {.hash = jaco_hash(JACO_HASH_START, text, n)};
	size_t at = 2;

	listing->sum += line.hash;
	listing->is_cut = listing->n == LISTING_LINES_MAX;
	if (listing->is_cut)
		return;
	line.kind = n > 0 ? text[0] : '\0';
	while (at < n && text[at] != ' ' && text[at] != '\t')
		at++;
	for (size_t i = 0; ++at < n && i + 1 < sizeof(line.name); i++)
		line.name[i] =
			(char)((unsigned char)text[at] < ' ' || text[at] == '`' ? '?' : text[at]);
	jaco_str_make_utf8(line.name);
	if ((listing->n & (listing->n - 1)) == 0)
		listing->lines = jaco_realloc(listing->lines, (2 * listing->n + 1) * sizeof(line));
	listing->lines[listing->n++] = line;
}

uint64_t listing_hash(const struct listing *listing)
{
	return (listing->sum >> 12) + 1;
}

static int listing_order(const void *left, const void *right)
{
	const struct listing_line *a = left, *b = right;
	int rc = strcmp(a->name, b->name);

	rc = rc ? rc : a->kind - b->kind;
	return rc ? rc : (a->hash > b->hash) - (a->hash < b->hash);
}

static void listing_note(struct differences *found, const char *name)
{
	if (jaco_str_eq(found->last, name))
		return;
	if (found->n < NAMED_MAX)
		found->first[found->n] = name;
	found->last = name;
	found->n++;
}

/* Does the sorted @listing have a line of the object @name?  With @kind, one of that kind. */
static bool listing_has(const struct listing *listing, const char *name, char kind)
{
	size_t low = 0, high = listing->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		const struct listing_line *line = &listing->lines[middle];
		int rc = strcmp(line->name, name);

		rc = rc || !kind ? rc : line->kind - kind;
		if (rc == 0)
			return true;
		if (rc < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return false;
}

static void listing_note_added(struct differences *found, const struct listing *a,
			       const struct listing *b, const struct listing_line *line)
{
	listing_note(found, line->name);
	if (line->kind == LISTING_APPLIED)
		return;
	found->has_break |= line->kind != LISTING_HARMLESS && listing_has(a, line->name, '\0');
	found->has_addition |= !listing_has(b, line->name, LISTING_APPLIED);
}

static void listing_note_removed(struct differences *found, const struct listing_line *line)
{
	listing_note(found, line->name);
	found->has_break |= line->kind != LISTING_APPLIED;
}

void listing_compare(struct listing *a, struct listing *b, struct listing_change *out)
{
	struct differences found = {.has_break = a->is_cut || b->is_cut};
	char more[32] = "";

	if (a->n > 0)
		qsort(a->lines, a->n, sizeof(*a->lines), listing_order);
	if (b->n > 0)
		qsort(b->lines, b->n, sizeof(*b->lines), listing_order);
	for (size_t i = 0, k = 0; i < a->n || k < b->n;) {
		int rc = i == a->n ? 1 : k == b->n ? -1 : listing_order(&a->lines[i], &b->lines[k]);

		if (rc < 0)
			listing_note_removed(&found, &a->lines[i]);
		else if (rc > 0)
			listing_note_added(&found, a, b, &b->lines[k]);
		i += rc <= 0;
		k += rc >= 0;
	}
	out->is_compatible = found.has_addition && !found.has_break;
	if (found.n > NAMED_MAX)
		(void)jaco_str_format(more, sizeof(more), " and %zu more", found.n - NAMED_MAX);
	if (found.n == 0)
		(void)jaco_str_copy(out->text, sizeof(out->text), "the schema");
	else
		(void)jaco_str_format(out->text, sizeof(out->text), "the schema (%s%s%s%s)",
				      found.first[0], found.n > 1 ? ", " : "",
				      found.n > 1 ? found.first[1] : "", more);
}

void listing_fini(struct listing *listing)
{
	jaco_free(listing->lines);
	*listing = (struct listing){.n = 0};
}
