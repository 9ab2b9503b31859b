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
};

void listing_add(struct listing *listing, const char *text, size_t n)
{
	struct listing_line line = {.hash = jaco_hash(JACO_HASH_START, text, n)};
	size_t at = 0;

	listing->sum += line.hash;
	if (listing->n == LISTING_LINES_MAX)
		return;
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

void listing_compare(struct listing *a, struct listing *b,
		     char out[static JACO_CHANGE_TEXT_MAX + 1])
{
	struct differences found = {.n = 0};
	char more[32] = "";

	if (a->n > 0)
		qsort(a->lines, a->n, sizeof(*a->lines), listing_order);
	if (b->n > 0)
		qsort(b->lines, b->n, sizeof(*b->lines), listing_order);
	for (size_t i = 0, k = 0; i < a->n || k < b->n;) {
		int rc = i == a->n ? 1 : k == b->n ? -1 : listing_order(&a->lines[i], &b->lines[k]);

		if (rc != 0)
			listing_note(&found, rc < 0 ? a->lines[i].name : b->lines[k].name);
		i += rc <= 0;
		k += rc >= 0;
	}
	if (found.n > NAMED_MAX)
		(void)jaco_str_format(more, sizeof(more), " and %zu more", found.n - NAMED_MAX);
	if (found.n == 0)
		(void)jaco_str_copy(out, JACO_CHANGE_TEXT_MAX + 1, "the schema");
	else
		(void)jaco_str_format(out, JACO_CHANGE_TEXT_MAX + 1, "the schema (%s%s%s%s)",
				      found.first[0], found.n > 1 ? ", " : "",
				      found.n > 1 ? found.first[1] : "", more);
}

void listing_fini(struct listing *listing)
{
	jaco_free(listing->lines);
	*listing = (struct listing){.n = 0};
}
