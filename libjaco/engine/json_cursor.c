/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/json_cursor.h"

#include <string.h>

#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define SHORTENED_MIN 64 /* smaller buffers are simply truncated */

bool json_cursor_is_ok(const struct json_cursor *at)
{
	return at->err->code == JACO_OK;
}

void json_cursor_fail(const struct json_cursor *at, const char *member, const char *what)
{
	if (json_cursor_is_ok(at))
		jaco_err_set(at->err, JACO_DOCKER_ERROR, "engine answer: %s%s%s %s", at->where,
			     *at->where ? "." : "", member, what);
}

static const json_t *json_cursor_member(const struct json_cursor *at, const char *member)
{
	const json_t *value = at->object ? json_object_get(at->object, member) : NULL;

	return json_is_null(value) ? NULL : value;
}

struct json_cursor json_cursor_enter(const struct json_cursor *at, const char *member)
{
	const json_t *value = json_cursor_member(at, member);

	if (value && !json_is_object(value)) {
		json_cursor_fail(at, member, "is not an object");
		value = NULL;
	}
	return (struct json_cursor){.object = value, .where = member, .err = at->err};
}

const json_t *json_cursor_array(const struct json_cursor *at, const char *member)
{
	const json_t *value = json_cursor_member(at, member);

	if (value && !json_is_array(value)) {
		json_cursor_fail(at, member, "is not a list");
		return NULL;
	}
	return value;
}

void json_cursor_name(const struct json_cursor *at, const char *member, char *out, size_t bytes)
{
	const json_t *value = json_cursor_member(at, member);
	const char *text = json_string_value(value);

	out[0] = '\0';
	if (!value)
		return;
	if (!text) {
		json_cursor_fail(at, member, "is not a string");
		return;
	}
	for (const char *p = text; *p; p++)
		if ((unsigned char)*p < 0x20 || *p == 0x7f) {
			json_cursor_fail(at, member, "contains a control character");
			return;
		}
	if (json_string_length(value) != strlen(text) || !jaco_str_copy(out, bytes, text)) {
		out[0] = '\0';
		json_cursor_fail(at, member, "is too long");
	}
}

static size_t json_cursor_copy_printable(char *out, const char *text, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		unsigned char c = (unsigned char)text[i];

		out[i] = c < 0x20 || c == 0x7f ? ' ' : (char)c;
	}
	return n;
}

static bool json_cursor_is_utf8_continuation(char c)
{
	return ((unsigned char)c & 0xc0) == 0x80;
}

/* Engine errors begin with the location and end with the cause, so omit the middle. */
void json_cursor_copy_line(char *out, size_t bytes, const char *text, size_t n)
{
	static const char gap[] = " ... ";
	size_t head, used, end;

	while (n > 0 && (text[n - 1] == '\n' || text[n - 1] == ' '))
		n--;
	head = n < bytes ? n : bytes < SHORTENED_MIN ? bytes - 1 : bytes / 4;
	while (head > 0 && head < n && json_cursor_is_utf8_continuation(text[head]))
		head--;
	used = json_cursor_copy_printable(out, text, head);
	if (n >= bytes && bytes >= SHORTENED_MIN) {
		used += json_cursor_copy_printable(out + used, gap, strlen(gap));
		end = n - (bytes - 1 - used);
		while (end < n && json_cursor_is_utf8_continuation(text[end]))
			end++;
		used += json_cursor_copy_printable(out + used, text + end, n - end);
	}
	while (used > 0 && !jaco_str_is_utf8(out, used))
		used--;
	out[used] = '\0';
}

void json_cursor_text(const struct json_cursor *at, const char *member, char *out, size_t bytes)
{
	const json_t *value = json_cursor_member(at, member);

	out[0] = '\0';
	if (value && !json_is_string(value))
		json_cursor_fail(at, member, "is not a string");
	else if (value)
		json_cursor_copy_line(out, bytes, json_string_value(value),
				      json_string_length(value));
}

void json_cursor_last_line(const struct json_cursor *at, const char *member, char *out,
			   size_t bytes)
{
	const char *value = json_string_value(json_cursor_member(at, member));
	const char *text = value ? value : "", *line;
	size_t n = strlen(text);

	while (n > 0 && jaco_ascii_is_space(text[n - 1]))
		n--;
	for (line = text + n; line > text && line[-1] != '\n' && line[-1] != '\r'; line--)
		;
	json_cursor_copy_line(out, bytes, line, (size_t)(text + n - line));
}

int64_t json_cursor_int(const struct json_cursor *at, const char *member)
{
	const json_t *value = json_cursor_member(at, member);

	if (value && !json_is_integer(value)) {
		json_cursor_fail(at, member, "is not an integer");
		return 0;
	}
	return value ? (int64_t)json_integer_value(value) : 0;
}

bool json_cursor_bool(const struct json_cursor *at, const char *member)
{
	const json_t *value = json_cursor_member(at, member);

	if (value && !json_is_boolean(value)) {
		json_cursor_fail(at, member, "is not a boolean");
		return false;
	}
	return json_is_true(value);
}

/* Docker writes the year 1 for "never". */
int64_t json_cursor_time(const struct json_cursor *at, const char *member)
{
	char text[JACO_NAME_MAX + 1];
	int64_t ms = 0;

	json_cursor_name(at, member, text, sizeof(text));
	if (text[0] && !jaco_str_starts(text, "0001-") && !jaco_rfc3339_parse(text, &ms))
		json_cursor_fail(at, member, "is not a time");
	return ms;
}

static json_t *json_cursor_load(const char *data, size_t n, json_type type, const char *what,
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

json_t *json_cursor_load_object(const char *data, size_t n, struct jaco_err *err)
{
	return json_cursor_load(data, n, JSON_OBJECT, "an object", err);
}

json_t *json_cursor_load_list(const char *data, size_t n, struct jaco_err *err)
{
	return json_cursor_load(data, n, JSON_ARRAY, "a list", err);
}
