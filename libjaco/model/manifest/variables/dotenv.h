/* SPDX-License-Identifier: Apache-2.0
 *
 * dotenv.h - .env files.
 *
 * Pure.  A line is [export] KEY=VALUE; # begins a comment at the start of a line or after a blank;
 * 'single' quotes are literal but for \', "double" ones take escapes and ${V}; both may span lines.
 * CR before LF and a leading byte order mark are tolerated. */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"
#include "libjaco/model/manifest/variables/vars.h"
#include "libjaco/model/manifest/manifest.h"

/* Read @text into @vars; ${V} sees earlier keys and @vars->outer.  A key without "=" takes its
 * value from there, or stays unset.  @name is the file, for messages. Errors: VALIDATION_FAILED -
 * "load environment file <name>: line N: ...". */
int jaco_dotenv_parse(const char *name, const char *text, size_t n, struct jaco_vars *vars,
		      struct jaco_err *err);

/* The same for a file that a person wrote: PASSWORD=pa$word loses its end, so a variable that is
 * unset and has no default is warned about at its line, once per name across calls with the same
 * @warned.  The name of @file is kept by reference. */
int jaco_dotenv_read(const struct jaco_document *file, struct jaco_vars *vars,
		     struct jaco_vars *warned, struct jaco_findings *findings,
		     struct jaco_err *err);

/* format: raw - KEY=VALUE as it stands, no quotes, no variables. */
int jaco_dotenv_parse_raw(const char *name, const char *text, size_t n, struct jaco_vars *vars,
			  struct jaco_err *err);

/* Append a line from which docker compose, and these readers, get exactly @value. */
void jaco_dotenv_add_line(struct jaco_buf *out, const char *name, const char *value);

struct jaco_dotenv_line {
	const char *name;
	const char *value;   /* NULL: the file must not set it */
	const char *written; /* the same with references to other variables, or NULL */
};

/* Append @file to @out, in UTF-8, so that it gives each of @lines its value.  An assignment that
 * has to change stays as a comment, and all other lines stay as they are.  @shell: what references
 * mean that the file does not set; may be NULL.  Adds the names of the changes to @out_changed.
 * Errors: as jaco_dotenv_parse(). */
int jaco_dotenv_merge(const struct jaco_document *file, const struct jaco_dotenv_line *lines,
		      size_t n, const struct jaco_vars *shell, struct jaco_arena *arena,
		      struct jaco_buf *out, struct jaco_strings *out_changed, struct jaco_err *err);
