/* SPDX-License-Identifier: Apache-2.0
 *
 * text.h - sanitizes, measures and wraps text for a terminal. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/buf.h"

/* A copy of @text that cannot move the cursor, change colors, reverse or break a row: control
 * characters (libjaco/base/control.h) and invalid UTF-8 become '?', newlines and tabs a space.
 * Container output is untrusted. */
char *out_printable(struct jaco_arena *arena, const char *text);

/* The same, but newlines stay. */
char *text_lines(struct jaco_arena *arena, const char *text);

/* The same for a line of a container's log.  Its colors end with the line; without @has_color they
 * are removed. */
char *text_log_line(struct jaco_arena *arena, const char *text, bool has_color);

/* Counts characters, not bytes, so that columns with non-ASCII names stay aligned. */
size_t text_width(const char *text);

/* Append @text in at most @n_lines lines of @width characters; later lines start at @indent. */
void text_add(struct jaco_buf *out, const char *text, size_t width, size_t n_lines, size_t indent);
