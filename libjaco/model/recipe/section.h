/* SPDX-License-Identifier: Apache-2.0
 *
 * section.h - extracts one database from the dump of a recipe, as a stream.  Pure.
 *
 * The owners of the databases choose the rows, names and code in a dump.  No row can look like a
 * boundary, because both dump programs escape it.  Names and code can, so:
 *
 * PostgreSQL  The recipe numbers the databases.  A number does not count between \restrict and
 *             \unrestrict, whose key is random.  If pg_dump is too old to write these, the numbers
 *             must be exactly those of the preamble, so that any added one is noticed.
 * MySQL       CREATE DATABASE and USE count only between statements, which are split as the client
 *             does.  The wanted database must not have such a line anywhere else. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

#define JACO_SECTION_HEAD_BYTES 1024 /* of a line that are examined */

/* What a line of MySQL's dump is, given the lines before it. */
enum jaco_section_line {
	JACO_SECTION_CONTINUED, /* a part of the statement of the previous line */
	JACO_SECTION_PRELUDE,   /* it sets up the session, before the first database */
	JACO_SECTION_DATABASE,  /* CREATE DATABASE or USE */
	JACO_SECTION_DELIMITED, /* DELIMITER, or a statement that needs it */
	JACO_SECTION_STATEMENT,
};

struct jaco_section {
	bool is_postgres;
	const char *wanted;
	/* For MySQL: where a line of the section goes instead of @out, or NULL.  May be NULL. */
	struct jaco_buf *(*divert)(struct jaco_section *section, enum jaco_section_line kind);
	struct jaco_buf names; /* of the databases, separated by commas; as many as fit */

	char head[JACO_SECTION_HEAD_BYTES + 1];
	size_t n_head;
	bool is_long;         /* the head of this line has been handled */
	struct jaco_buf *to;  /* gets the rest of this line; or NULL */
	struct jaco_buf *out; /* during a call */
	bool has_header, has_end, is_foreign, is_ambiguous;
	bool is_inside;       /* the wanted database */
	unsigned n_databases; /* so far */
	unsigned n_found;     /* with the wanted name */

	struct {
		struct jaco_buf preamble, start; /* delayed until the name is known */
		bool is_past_preamble, is_starting;
		bool has_set; /* the first SET has passed, so it is known whether there are keys */
		bool has_keys, may_set_key, is_restricted;
		char key[128];
		unsigned n_listed;
	} postgres;
	struct {
		uint64_t recent; /* the last bytes, the latest one lowest */
		uint64_t delimiter, mask;
		char closer; /* of the open quote or comment; or 0 */
		bool is_escaped, is_pending;
		bool has_no_escapes, has_ansi_quotes, has_brackets, has_double_bytes;
		unsigned n_uses; /* of the wanted database */
	} mysql;
};

/* @wanted is borrowed. */
void jaco_section_init(struct jaco_section *section, bool is_postgres, const char *wanted);
void jaco_section_fini(struct jaco_section *section);
#define jaco_section_cleanup jaco_section_fini

/* Append to @out what belongs to the wanted database.  Do not use it before the next function has
 * succeeded. */
void jaco_section_feed(struct jaco_section *section, const char *data, size_t n,
		       struct jaco_buf *out);

/* Append the end.  Errors: PATH_NOT_FOUND - the dump has other databases only; PARSE_FAILED - it is
 * not a recipe's, is incomplete, or has something that imitates a boundary. */
int jaco_section_finish(struct jaco_section *section, struct jaco_buf *out, struct jaco_err *err);
