/* SPDX-License-Identifier: Apache-2.0
 *
 * listing.h - the output of recipe/schema.sh: its hash, and which objects differ from another one.
 *
 * Pure.  The database is hostile: names are cut and made printable, and their number is bounded. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/limits.h"

#define LISTING_LINES_MAX 4096 /* later ones count only for the hash */

struct listing_line {
	uint64_t hash;
	char name[56];
};

/* Starts zeroed. */
struct listing {
	struct listing_line *lines;
	size_t n;
	uint64_t sum; /* of all lines, in any order */
};

/* @text is a checksum, a space or tab, and the name of an object. */
void listing_add(struct listing *listing, const char *text, size_t n);

/* Never 0, and exact in JSON. */
uint64_t listing_hash(const struct listing *listing);

/* Describe the objects in which @a and @b differ, as in "the schema (table a, table b and 2
 * more)".  Sorts both. */
void listing_compare(struct listing *a, struct listing *b,
		     char out[static JACO_CHANGE_TEXT_MAX + 1]);

void listing_fini(struct listing *listing);
