/* SPDX-License-Identifier: Apache-2.0
 *
 * json_cursor.h - reads the engine's JSON through a cursor with a sticky error.  `struct
 * json_cursor` points to one object, each function copies a member into a bounded field, and the
 * first error is kept with its path.  Descriptive text that is too long is truncated.  An
 * identifier that is too long is rejected, because a truncated one could name something else.
 *
 * Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "libjaco/base/err.h"

struct json_cursor {
	const json_t *object; /* NULL: absent, so every member reads as empty */
	const char *where;
	struct jaco_err *err; /* sticky */
};

bool json_cursor_is_ok(const struct json_cursor *at);
void json_cursor_fail(const struct json_cursor *at, const char *member, const char *what);

/* Absent members are NULL, 0, false or "". */
struct json_cursor json_cursor_enter(const struct json_cursor *at, const char *member);
const json_t *json_cursor_array(const struct json_cursor *at, const char *member);
int64_t json_cursor_int(const struct json_cursor *at, const char *member);
bool json_cursor_bool(const struct json_cursor *at, const char *member);

/* RFC 3339, as wall milliseconds. */
int64_t json_cursor_time(const struct json_cursor *at, const char *member);

/* An identifier: rejected if it is too long or not printable. */
void json_cursor_name(const struct json_cursor *at, const char *member, char *out, size_t bytes);

/* Descriptive text, as one printable line.  A long one loses its middle. */
void json_cursor_text(const struct json_cursor *at, const char *member, char *out, size_t bytes);

/* Like json_cursor_text(), but only the last line. */
void json_cursor_last_line(const struct json_cursor *at, const char *member, char *out,
			   size_t bytes);
void json_cursor_copy_line(char *out, size_t bytes, const char *text, size_t n);

/* NULL if @data is not JSON or has another type. */
json_t *json_cursor_load_object(const char *data, size_t n, struct jaco_err *err);
json_t *json_cursor_load_list(const char *data, size_t n, struct jaco_err *err);
