/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/engine/json_cursor.h"

#include <string.h>

#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define SHORTENED_MIN 64 /* smaller buffers are simply truncated */

bool at_is_ok(const struct at *at)
{
	return at->err->code == JACO_OK;
}

void at_fail(const struct at *at, const char *member, const char *what)
{
	if (at_is_ok(at))
		jaco_err_set(at->err, JACO_DOCKER_ERROR, "engine answer: %s%s%s %s", at->where,
			     *at->where ? "." : "", member, what);
}

static const json_t *at_member(const struct at *at, const char *member)
{
	const json_t *value = at->object ? json_object_get(at->object, member) : NULL;

	return json_is_null(value) ? NULL : value;
}

struct at at_enter(const struct at *at, const char *member)
{
	const json_t *value = at_member(at, member);

	if (value && !json_is_object(value)) {
		at_fail(at, member, "is not an object");
		value = NULL;
	}
	return (struct at){.object = value, .where = member, .err = at->err};
}

const json_t *at_array(const struct at *at, const char *member)
{
	const json_t *value = at_member(at, member);

	if (value && !json_is_array(value)) {
		at_fail(at, member, "is not a list");
		return NULL;
	}
	return value;
}

void at_name(const struct at *at, const char *member, char *out, size_t bytes)
{
	const json_t *value = at_member(at, member);
	const char *text = json_string_value(value);

	out[0] = '\0';
	if (!value)
		return;
	if (!text) {
		at_fail(at, member, "is not a string");
		return;
	}
	for (const char *p = text; *p; p++)
		if ((unsigned char)*p < 0x20 || *p == 0x7f) {
			at_fail(at, member, "contains a control character");
			return;
		}
	if (json_string_length(value) != strlen(text) || !jaco_str_copy(out, bytes, text)) {
		out[0] = '\0';
		at_fail(at, member, "is too long");
	}
}

static size_t at_copy_printable(char *out, const char *text, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		unsigned char c = (unsigned char)text[i];

		out[i] = c < 0x20 || c == 0x7f ? ' ' : (char)c;
	}
	return n;
}

static bool at_is_utf8_continuation(char c)
{
	return ((unsigned char)c & 0xc0) == 0x80;
}

/* Engine errors begin with the location and end with the cause, so omit the middle. */
void at_copy_line(char *out, size_t bytes, const char *text, size_t n)
{
	static const char gap[] = " ... ";
	size_t head, used, end;

	while (n > 0 && (text[n - 1] == '\n' || text[n - 1] == ' '))
		n--;
	head = n < bytes ? n : bytes < SHORTENED_MIN ? bytes - 1 : bytes / 4;
	while (head > 0 && head < n && at_is_utf8_continuation(text[head]))
		head--;
	used = at_copy_printable(out, text, head);
	if (n >= bytes && bytes >= SHORTENED_MIN) {
		used += at_copy_printable(out + used, gap, strlen(gap));
		end = n - (bytes - 1 - used);
		while (end < n && at_is_utf8_continuation(text[end]))
			end++;
		used += at_copy_printable(out + used, text + end, n - end);
	}
	while (used > 0 && !jaco_str_is_utf8(out, used))
		used--;
	out[used] = '\0';
}

void at_text(const struct at *at, const char *member, char *out, size_t bytes)
{
	const json_t *value = at_member(at, member);

	out[0] = '\0';
	if (value && !json_is_string(value))
		at_fail(at, member, "is not a string");
	else if (value)
		at_copy_line(out, bytes, json_string_value(value), json_string_length(value));
}

void at_last_line(const struct at *at, const char *member, char *out, size_t bytes)
{
	const char *value = json_string_value(at_member(at, member));
	const char *text = value ? value : "", *line;
	size_t n = strlen(text);

	while (n > 0 && jaco_ascii_is_space(text[n - 1]))
		n--;
	for (line = text + n; line > text && line[-1] != '\n' && line[-1] != '\r'; line--)
		;
	at_copy_line(out, bytes, line, (size_t)(text + n - line));
}

int64_t at_int(const struct at *at, const char *member)
{
	const json_t *value = at_member(at, member);

	if (value && !json_is_integer(value)) {
		at_fail(at, member, "is not an integer");
		return 0;
	}
	return value ? (int64_t)json_integer_value(value) : 0;
}

bool at_bool(const struct at *at, const char *member)
{
	const json_t *value = at_member(at, member);

	if (value && !json_is_boolean(value)) {
		at_fail(at, member, "is not a boolean");
		return false;
	}
	return json_is_true(value);
}

/* Docker writes the year 1 for "never". */
int64_t at_time(const struct at *at, const char *member)
{
	char text[JACO_NAME_MAX + 1];
	int64_t ms = 0;

	at_name(at, member, text, sizeof(text));
	if (text[0] && !jaco_str_starts(text, "0001-") && !jaco_rfc3339_parse(text, &ms))
		at_fail(at, member, "is not a time");
	return ms;
}

static json_t *at_load(const char *data, size_t n, json_type type, const char *what,
		       struct jaco_err *err)
{
	json_error_t why;
	json_t *root = json_loadb(data, n, JSON_ALLOW_NUL, &why);

	if (!root) {
		jaco_err_set(err, JACO_DOCKER_ERROR, "engine answer is not JSON: %.120s", why.text);
		return NULL;
	}
	if (json_typeof(root) == type) {
		jaco_err_clear(err);
		return root;
	}
	json_decref(root);
	jaco_err_set(err, JACO_DOCKER_ERROR, "engine answer is not %s", what);
	return NULL;
}

json_t *at_load_object(const char *data, size_t n, struct jaco_err *err)
{
	return at_load(data, n, JSON_OBJECT, "an object", err);
}

json_t *at_load_list(const char *data, size_t n, struct jaco_err *err)
{
	return at_load(data, n, JSON_ARRAY, "a list", err);
}
