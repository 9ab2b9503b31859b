/* SPDX-License-Identifier: Apache-2.0
 *
 * json_cursor.h - reads the engine's JSON through a cursor with a sticky error.  `struct at` points to one
 * object, each function copies a member into a bounded field, and the first error is kept with its
 * path.  Descriptive text that is too long is truncated.  An identifier that is too long is
 * rejected, because a truncated one could name something else.
 *
 * Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "libjaco/base/err.h"

struct at {
	const json_t *object; /* NULL: absent, so every member reads as empty */
	const char *where;
	struct jaco_err *err; /* sticky */
};

static inline void json_ref_cleanup(json_t **ref)
{
	json_decref(*ref);
}

bool at_is_ok(const struct at *at);
void at_fail(const struct at *at, const char *member, const char *what);

/* Absent members are NULL, 0, false or "". */
struct at at_enter(const struct at *at, const char *member);
const json_t *at_array(const struct at *at, const char *member);
int64_t at_int(const struct at *at, const char *member);
bool at_bool(const struct at *at, const char *member);

/* RFC 3339, as wall milliseconds. */
int64_t at_time(const struct at *at, const char *member);

/* An identifier: rejected if it is too long or not printable. */
void at_name(const struct at *at, const char *member, char *out, size_t bytes);

/* Descriptive text, as one printable line.  A long one loses its middle. */
void at_text(const struct at *at, const char *member, char *out, size_t bytes);

/* Like at_text(), but only the last line. */
void at_last_line(const struct at *at, const char *member, char *out, size_t bytes);
void at_copy_line(char *out, size_t bytes, const char *text, size_t n);

/* NULL if @data is not JSON or has another type. */
json_t *at_load_object(const char *data, size_t n, struct jaco_err *err);
json_t *at_load_list(const char *data, size_t n, struct jaco_err *err);
