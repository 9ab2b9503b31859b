/* SPDX-License-Identifier: Apache-2.0
 *
 * aside.h - turns one database of a dump (section.h) into the input of single.sh, which loads it
 * under another name.  Pure.
 *
 * No statement may reach the database in use, and no row or stored code may change.
 *
 * PostgreSQL  The name is replaced after the keyword DATABASE and in \connect, but not in strings,
 *             comments and the rows of COPY.
 * MySQL       Views, triggers, routines and events may name their database, and would run.  They
 *             become rows of a table instead: see single_mysql.sh. */
#pragma once

#include "libjaco/model/recipe/section.h"

#define JACO_ASIDE_TAG_BYTES 128 /* of a dollar quote */

struct jaco_aside {
	struct jaco_section section;
	const char *name;
	bool is_unfit; /* the dump has something that cannot be loaded aside */

	struct {
		struct jaco_buf text; /* of the section, before the names are replaced */
		enum jaco_aside_state {
			JACO_ASIDE_CODE,
			JACO_ASIDE_QUOTED,
			JACO_ASIDE_DOLLARS,
			JACO_ASIDE_LINE,    /* a comment or a command of psql */
			JACO_ASIDE_DROPPED, /* the rest of a line that was replaced */
			JACO_ASIDE_NAME,    /* of the database, which is left out */
			JACO_ASIDE_ROWS,
		} state;
		char recent[JACO_ASIDE_TAG_BYTES +
			    1]; /* the current word, or the start of a line */
		size_t n_recent;
		char closer[JACO_ASIDE_TAG_BYTES + 1]; /* of the open quote */
		size_t n_matched;                      /* bytes of it */
		char previous;
		bool is_pending; /* a statement has begun */
		bool is_copy, has_rows, is_name_quoted, is_past_preamble;
	} postgres;
	struct {
		struct jaco_buf code, triggered;
		struct jaco_buf table; /* the quoted name of the last one */
		enum { JACO_ASIDE_NOWHERE, JACO_ASIDE_SERVER, JACO_ASIDE_TEXT, JACO_ASIDE_BOTH } to;
		bool is_definition; /* of a table */
	} mysql;
};

/* @wanted and @name, which needs no quotes, are borrowed. */
void jaco_aside_init(struct jaco_aside *aside, bool is_postgres, const char *wanted,
		     const char *name);
void jaco_aside_fini(struct jaco_aside *aside);
#define jaco_aside_cleanup jaco_aside_fini

/* As jaco_section_feed(): use the output only for a dump that has passed the next function. */
void jaco_aside_feed(struct jaco_aside *aside, const char *data, size_t n, struct jaco_buf *out);

/* Append the end.  Errors: those of jaco_section_finish(). */
int jaco_aside_finish(struct jaco_aside *aside, struct jaco_buf *out, struct jaco_err *err);
