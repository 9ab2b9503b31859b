/* SPDX-License-Identifier: Apache-2.0
 *
 * listing.h - the output of recipe/schema.sh: its hash, and how it differs from another one.
 *
 * Pure.  The database is hostile: names are cut and made printable, and their number is bounded. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/limits.h"

#define LISTING_FORMAT    2     /* of the hash; older versions reported none */
#define LISTING_LINES_MAX 32768 /* later ones count only for the hash */

/* The first letter of a line. */
enum listing_kind {
	LISTING_HARMLESS =
		'a', /* code can ignore it: a plain index, or a column that needs no value */
	LISTING_APPLIED = 'm', /* the rows of a table of applied migrations */
	LISTING_STRICT = 's',  /* any other part of an object */
};

struct listing_line {
	uint64_t hash;
	char kind;
	char name[55];
};

struct listing_change {
	char text[JACO_CHANGE_TEXT_MAX + 1]; /* "the schema (table a, table b and 2 more)" */
	bool is_compatible;                  /* code for the old schema can use the new one */
};

/* Starts zeroed. */
struct listing {
	struct listing_line *lines;
	size_t n;
	bool is_cut;  /* it had more lines */
	uint64_t sum; /* of all lines, in any order */
};

/* @text is a kind, a checksum and the name of an object, separated by a space or tab. */
void listing_add(struct listing *listing, const char *text, size_t n);

/* Never 0, and exact in JSON. */
uint64_t listing_hash(const struct listing *listing);

/* Describe the change from @a to @b, and sort both.  It is compatible if it only adds parts, and
 * strict ones only to new objects.  Applied migrations may change too, but not alone: such a
 * migration has converted rows. */
void listing_compare(struct listing *a, struct listing *b, struct listing_change *out);

void listing_fini(struct listing *listing);
