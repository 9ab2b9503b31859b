/* SPDX-License-Identifier: Apache-2.0
 *
 * read.c - typed values out of a YAML tree. */
#include "libjaco/model/manifest/yaml/read.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"

/* -- path and reports --------------------------------------------------------------------- */

void jaco_read_push(struct jaco_read *read, const char *key)
{
	JACO_ASSERT(read->depth < JACO_ARRAY_SIZE(read->path));
	read->path[read->depth].key = key;
	read->path[read->depth++].index = 0;
}

void jaco_read_push_item(struct jaco_read *read, const struct jaco_yaml_node *list, size_t i)
{
	jaco_read_push(read, i < list->n ? list->entries[i].key : NULL);
	read->path[read->depth - 1].index = i;
}

void jaco_read_pop(struct jaco_read *read)
{
	JACO_ASSERT(read->depth > 0);
	read->depth--;
}

bool jaco_read_next(struct jaco_read *read, const struct jaco_yaml_node *node,
		    const struct jaco_yaml_entry **entry)
{
	size_t i = *entry ? (size_t)(*entry - node->entries) + 1 : 0;

	if (*entry)
		jaco_read_pop(read);
	if (i >= node->n)
		return false;
	jaco_read_push_item(read, node, i);
	*entry = &node->entries[i];
	return true;
}

const char *jaco_read_path(struct jaco_read *read)
{
	char text[512];
	size_t used = 0;

	text[0] = '\0';
	for (size_t i = 0; i < read->depth && used < sizeof(text); i++) {
		int n;

		if (read->path[i].key)
			n = snprintf(text + used, sizeof(text) - used, "%s%.120s", i ? "." : "",
				     read->path[i].key);
		else
			n = snprintf(text + used, sizeof(text) - used, "[%zu]",
				     read->path[i].index);
		used += (size_t)n;
	}
	return jaco_arena_strdup(read->arena, text);
}

bool jaco_read_error_code(struct jaco_read *read, enum jaco_code code, struct jaco_pos pos,
			  const char *remedy, const char *fmt, ...)
{
	const char *path = jaco_findings_has_room(read->findings, code) ? jaco_read_path(read) : "";
	va_list args;

	va_start(args, fmt);
	jaco_findings_addv(read->findings, code, pos, path, remedy, fmt, args);
	va_end(args);
	return false;
}

bool jaco_read_error_empty(struct jaco_read *read, const struct jaco_yaml_node *node,
			   const char *remedy, const char *fmt, ...)
{
	struct jaco_finding finding = {.code = JACO_VALIDATION_FAILED,
				       .severity = JACO_SEVERITY_ERROR,
				       .pos = node->pos,
				       .path = "",
				       .message = "",
				       .remedy = remedy};
	char text[480];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (jaco_findings_has_room(read->findings, finding.code)) {
		finding.path = jaco_read_path(read);
		finding.message = jaco_arena_printf(
			read->arena, "%s%s%.100s%s", text, node->empty ? ": variable " : "",
			node->empty ? node->empty : "", node->empty ? " is empty" : "");
	}
	if (node->empty) {
		finding.detail_key = JACO_DETAIL_VARIABLE;
		finding.detail_value = node->empty;
	}
	jaco_findings_add(read->findings, &finding);
	return false;
}

void jaco_read_skip_empty(struct jaco_read *read, const struct jaco_yaml_node *node)
{
	if (node->empty)
		jaco_read_warn(read, node->pos, "variable %.100s is empty: the element is left out",
			       node->empty);
	else if (read->is_client) /* a server reads what the client has checked */
		jaco_read_error(read, node->pos, "remove it or write a value",
				"an element is empty");
}

/* -- scalars ------------------------------------------------------------------------------ */

bool jaco_read_is_unset(const struct jaco_yaml_node *node)
{
	return jaco_yaml_is_null(node) || (node->kind == JACO_YAML_SCALAR && !*node->text);
}

static const char *kind_name(const struct jaco_yaml_node *node)
{
	if (node->kind == JACO_YAML_SCALAR)
		return jaco_yaml_is_null(node) ? "nothing" : "a scalar";
	return node->kind == JACO_YAML_SEQ ? "a list" : "a mapping";
}

bool jaco_read_is_scalar(struct jaco_read *read, const struct jaco_yaml_node *node)
{
	return node->kind == JACO_YAML_SCALAR ||
	       jaco_read_error(read, node->pos, "write one value",
			       "one value is needed here, not %s", kind_name(node));
}

bool jaco_read_is_map(struct jaco_read *read, const struct jaco_yaml_node *node)
{
	return node->kind == JACO_YAML_MAP ||
	       jaco_read_error(read, node->pos, "write \"key: value\" lines",
			       "a mapping is needed here, not %s", kind_name(node));
}

bool jaco_read_is_seq(struct jaco_read *read, const struct jaco_yaml_node *node)
{
	return node->kind == JACO_YAML_SEQ ||
	       jaco_read_error(read, node->pos, "write \"- value\" lines",
			       "a list is needed here, not %s", kind_name(node));
}

bool jaco_read_text(struct jaco_read *read, const struct jaco_yaml_node *node, const char **out)
{
	if (!jaco_read_is_scalar(read, node))
		return false;
	*out = jaco_yaml_is_null(node) ? NULL : node->text;
	return true;
}

bool jaco_read_parse_bool(const char *text, bool *out)
{
	static const char *const yes[] = {"true", "yes", "on", "y", "1", "t"};
	static const char *const no[] = {"false", "no", "off", "n", "0", "f"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(yes); i++) {
		if (!jaco_str_eq_nocase(text, yes[i]) && !jaco_str_eq_nocase(text, no[i]))
			continue;
		*out = jaco_str_eq_nocase(text, yes[i]);
		return true;
	}
	return false;
}

bool jaco_read_is_off(const struct jaco_yaml_node *node)
{
	bool is_on;

	return node && node->kind == JACO_YAML_SCALAR && jaco_read_parse_bool(node->text, &is_on) &&
	       !is_on;
}

bool jaco_read_bool(struct jaco_read *read, const struct jaco_yaml_node *node, bool *out)
{
	if (!jaco_read_is_scalar(read, node))
		return false;
	if (jaco_read_parse_bool(node->text, out))
		return true;
	return jaco_read_error(read, node->pos, "write true or false",
			       "\"%.60s\" is neither true nor false", node->text);
}

static bool parse_i64(const char *text, int64_t *out)
{
	bool is_negative = *text == '-';
	uint64_t value;
	const char *digits = text + (*text == '-' || *text == '+');

	if (strncmp(digits, "0x", 2) == 0 || strncmp(digits, "0o", 2) == 0) {
		char *end;
		int base = digits[1] == 'x' ? 16 : 8;

		if (!jaco_ascii_is_alnum(digits[2]) || strlen(digits) > 18)
			return false;
		value = strtoull(digits + 2, &end, base);
		if (*end)
			return false;
	} else if (!jaco_str_to_u64(digits, INT64_MAX, &value)) {
		/* 1.0 and 1e3 are integers to YAML's number readers */
		char *end;
		double number;

		if (!jaco_ascii_is_digit(*digits) ||
		    strspn(digits, "0123456789.eE+") != strlen(digits))
			return false;
		number = strtod(digits, &end);
		if (*end || number != floor(number) || number > 9e15)
			return false;
		value = (uint64_t)number;
	}
	if (value > INT64_MAX)
		return false;
	*out = is_negative ? -(int64_t)value : (int64_t)value;
	return true;
}

bool jaco_read_i64(struct jaco_read *read, const struct jaco_yaml_node *node, int64_t min,
		   int64_t max, int64_t *out)
{
	int64_t value;

	if (!jaco_read_is_scalar(read, node))
		return false;
	if (!parse_i64(node->text, &value))
		return jaco_read_error(read, node->pos, "write a whole number",
				       "\"%.60s\" is not a whole number", node->text);
	if (value < min || value > max)
		return jaco_read_error(read, node->pos, NULL, "%lld is outside %lld..%lld",
				       (long long)value, (long long)min, (long long)max);
	*out = value;
	return true;
}

bool jaco_read_port(struct jaco_read *read, const struct jaco_yaml_node *node, uint16_t *out)
{
	int64_t value;

	if (!jaco_read_i64(read, node, 1, 65535, &value))
		return false;
	*out = (uint16_t)value;
	return true;
}

bool jaco_read_decimal(struct jaco_read *read, const struct jaco_yaml_node *node, double *out)
{
	char *end;
	double value;

	if (!jaco_read_is_scalar(read, node))
		return false;
	value = strtod(node->text, &end);
	if (end == node->text || *end ||
	    strspn(node->text, "0123456789.eE+-") != strlen(node->text) || !isfinite(value) ||
	    value < 0)
		return jaco_read_error(read, node->pos, "write a number such as 0.5",
				       "\"%.60s\" is not a number", node->text);
	*out = value;
	return true;
}

bool jaco_read_parse_size(const char *text, int64_t *out_bytes)
{
	static const char units[] = "bkmgtp";
	char *end;
	double value;
	const char *unit;
	double factor = 1;

	if (!jaco_ascii_is_digit(*text) && *text != '.')
		return false;
	if (strlen(text) > 40 || text[1] == 'x' || text[1] == 'X')
		return false;
	value = strtod(text, &end);
	if (end == text)
		return false;
	while (*end == ' ')
		end++;
	if (*end) {
		unit = strchr(units, jaco_ascii_lower(*end));
		if (!unit)
			return false;
		for (const char *u = units; u < unit; u++)
			factor *= 1024;
		end++;
		if (factor > 1 && jaco_ascii_lower(*end) == 'i')
			end++;
		if (factor > 1 && jaco_ascii_lower(*end) == 'b')
			end++;
		if (*end)
			return false;
	}
	if (!isfinite(value) || value * factor > 9e18)
		return false;
	*out_bytes = (int64_t)(value * factor);
	return true;
}

bool jaco_read_size(struct jaco_read *read, const struct jaco_yaml_node *node, int64_t *out)
{
	if (!jaco_read_is_scalar(read, node))
		return false;
	if (!jaco_read_parse_size(node->text, out))
		return jaco_read_error(read, node->pos, "write a size such as 64m or 1g",
				       "\"%.60s\" is not a size", node->text);
	return true;
}

bool jaco_read_parse_duration(const char *text, bool bare_seconds, int64_t *out_ms)
{
	static const struct {
		const char *name;
		double ms;
	} units[] = {{"ns", 1e-6}, {"us", 1e-3}, {"\xc2\xb5s", 1e-3}, {"ms", 1},     {"s", 1e3},
		     {"m", 6e4},   {"h", 3.6e6}, {"d", 8.64e7},       {"w", 6.048e8}};
	double total = 0;
	bool has_unit = false;

	if (strlen(text) > 40)
		return false;
	if (*text == '+')
		text++;
	if (!*text)
		return false;
	while (*text) {
		char *end;
		double value;
		size_t n;
		size_t unit;

		if (!jaco_ascii_is_digit(*text) && *text != '.')
			return false;
		n = strspn(text, "0123456789.");
		value = strtod(text, &end);
		if (end != text + n)
			return false;
		text = end;
		if (!*text && !has_unit && (bare_seconds || value == 0)) {
			total = value * 1e3;
			break;
		}
		n = strcspn(text, "0123456789.");
		for (unit = 0; unit < JACO_ARRAY_SIZE(units); unit++)
			if (strlen(units[unit].name) == n &&
			    strncmp(units[unit].name, text, n) == 0)
				break;
		if (unit == JACO_ARRAY_SIZE(units))
			return false;
		total += value * units[unit].ms;
		text += n;
		has_unit = true;
	}
	if (total > 9e15)
		return false;
	*out_ms = (int64_t)(total + 0.5);
	return true;
}

bool jaco_read_duration(struct jaco_read *read, const struct jaco_yaml_node *node, int64_t *out_ms)
{
	if (!jaco_read_is_scalar(read, node))
		return false;
	if (!jaco_read_parse_duration(node->text, true, out_ms))
		return jaco_read_error(read, node->pos, "write a duration such as 30s or 1m30s",
				       "\"%.60s\" is not a duration", node->text);
	return true;
}

/* -- lists and maps ----------------------------------------------------------------------- */

bool jaco_read_strings(struct jaco_read *read, const struct jaco_yaml_node *node,
		       struct jaco_strings *out)
{
	struct jaco_strings list = {0};

	if (jaco_yaml_is_null(node)) {
		*out = list;
		return true;
	}
	if (node->kind == JACO_YAML_SCALAR) {
		if (*node->text)
			jaco_strings_add(read->arena, &list, node->text);
		*out = list;
		return true;
	}
	if (!jaco_read_is_seq(read, node))
		return false;
	for (size_t i = 0; i < node->n; i++) {
		const struct jaco_yaml_node *item = node->entries[i].value;
		bool ok;

		jaco_read_push_item(read, node, i);
		ok = jaco_read_is_scalar(read, item);
		jaco_read_pop(read);
		if (!ok)
			return false;
		if (!jaco_yaml_is_null(item))
			jaco_strings_add(read->arena, &list, item->text);
	}
	*out = list;
	return true;
}

static bool pair_from_item(struct jaco_read *read, const struct jaco_yaml_node *item,
			   struct jaco_pair *out)
{
	const char *equals;

	if (item->kind == JACO_YAML_MAP && item->n == 1 &&
	    item->entries[0].value->kind == JACO_YAML_SCALAR) {
		/* "- KEY: value", a slip that compose refuses; the meaning is plain */
		return jaco_read_error(read, item->pos,
				       "write KEY=value, or a mapping without dashes",
				       "a list element must be KEY=value");
	}
	if (!jaco_read_is_scalar(read, item))
		return false;
	equals = strchr(item->text, '=');
	out->key =
		equals ? jaco_arena_strndup(read->arena, item->text, (size_t)(equals - item->text))
		       : item->text;
	out->value = equals ? equals + 1 : "";
	return true;
}

bool jaco_read_pairs(struct jaco_read *read, const struct jaco_yaml_node *node,
		     struct jaco_pairs *out)
{
	struct jaco_pairs pairs = {0};
	bool ok = true;

	if (jaco_yaml_is_null(node)) {
		*out = pairs;
		return true;
	}
	if (node->kind == JACO_YAML_SCALAR)
		return jaco_read_error(read, node->pos, "write a mapping or a list of KEY=value",
				       "a mapping or a list is needed here, not a scalar");
	pairs.items = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*pairs.items));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		struct jaco_pair *pair = &pairs.items[pairs.n];
		bool item_ok;

		if (entry->key) {
			pair->key = entry->key;
			pair->value = "";
			item_ok = jaco_read_is_scalar(read, entry->value);
			if (item_ok && !jaco_yaml_is_null(entry->value))
				pair->value = entry->value->text;
		} else {
			if (jaco_read_is_unset(entry->value)) {
				jaco_read_skip_empty(read, entry->value);
				continue;
			}
			item_ok = pair_from_item(read, entry->value, pair);
		}
		if (item_ok)
			pairs.n++;
		ok = ok && item_ok;
	}
	jaco_pairs_sort(&pairs);
	*out = pairs;
	return ok;
}

/* One word of a shell line at *cursor into @word; false at an unfinished quote. */
static bool next_word(const char **cursor, struct jaco_buf *word)
{
	const char *c = *cursor;
	char quote = '\0';

	for (; *c; c++) {
		if (quote == '\'') {
			if (*c == quote)
				quote = '\0';
			else
				jaco_buf_add_char(word, *c);
		} else if (quote == '"') {
			if (*c == quote)
				quote = '\0';
			else if (*c == '\\' && c[1] && strchr("\"\\$`", c[1]))
				jaco_buf_add_char(word, *++c);
			else if (*c == '\\' && c[1] == '\n')
				c++;
			else
				jaco_buf_add_char(word, *c);
		} else if (*c == '\'' || *c == '"') {
			quote = *c;
		} else if (*c == '\\') {
			if (!c[1])
				return false;
			if (*++c != '\n')
				jaco_buf_add_char(word, *c);
		} else if (jaco_ascii_is_space(*c)) {
			break;
		} else {
			jaco_buf_add_char(word, *c);
		}
	}
	*cursor = c;
	return quote == '\0';
}

bool jaco_read_split_words(struct jaco_arena *arena, const char *text, struct jaco_strings *out)
{
	jaco_auto(jaco_buf) struct jaco_buf word = JACO_BUF_INIT;
	struct jaco_strings words = {0};

	for (;;) {
		while (jaco_ascii_is_space(*text) || (text[0] == '\\' && text[1] == '\n'))
			text += *text == '\\' ? 2 : 1;
		if (!*text)
			break;
		jaco_buf_reset(&word);
		if (!next_word(&text, &word))
			return false;
		jaco_strings_add(arena, &words, jaco_arena_strdup(arena, jaco_buf_str(&word)));
	}
	*out = words;
	return true;
}

bool jaco_read_argv(struct jaco_read *read, const struct jaco_yaml_node *node,
		    struct jaco_argv *out)
{
	struct jaco_strings words = {0};

	if (jaco_yaml_is_null(node)) {
		*out = (struct jaco_argv){0};
		return true;
	}
	if (node->kind == JACO_YAML_SCALAR) {
		if (!jaco_read_split_words(read->arena, node->text, &words))
			return jaco_read_error(read, node->pos,
					       "close the quote, or write the words as a list",
					       "the line ends inside a quote");
	} else if (!jaco_read_strings(read, node, &words)) {
		return false;
	}
	*out = (struct jaco_argv){.is_set = true, .items = words.items, .n = words.n};
	return true;
}
