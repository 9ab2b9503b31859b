/* SPDX-License-Identifier: Apache-2.0
 *
 * dotenv.c - .env files. */
#include "libjaco/model/manifest/variables/dotenv.h"

#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/variables/interpolate.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/manifest/yaml/textfile.h"

#define ROUNDS 6 /* bounds the chains of references that appended lines keep */

struct cursor {
	const char *name;
	const char *at;
	const char *end;
	unsigned line;
	struct jaco_vars *vars;
	struct jaco_vars *warned;       /* names */
	struct jaco_findings *findings; /* NULL: nobody wants to know */
	const char *written;            /* the current value, if it has variables */
	size_t total; /* bytes of values, bounded: a value may repeat an earlier one */
};

static int fail(const struct cursor *cursor, const char *what, struct jaco_err *err)
{
	jaco_err_set(err, JACO_VALIDATION_FAILED, "load environment file %.200s: line %u: %s",
		     cursor->name, cursor->line, what);
	if (err) {
		jaco_err_detail(err, "file", "%s", cursor->name);
		jaco_err_detail(err, "line", "%u", cursor->line);
	}
	return -(int)JACO_VALIDATION_FAILED;
}

static bool is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\v' || c == '\f';
}

/* Bytes of the blank that ends at @end; 0: none.  As in docker compose, U+0085 and the no-break
 * space count too. */
static size_t blank_before(const char *start, const char *end)
{
	if (end - start >= 2 && end[-2] == '\xc2' && (end[-1] == '\xa0' || end[-1] == '\x85'))
		return 2;
	return end > start && is_blank(end[-1]);
}

static void skip_blanks(struct cursor *cursor)
{
	while (cursor->at < cursor->end) {
		if (is_blank(*cursor->at))
			cursor->at++;
		else if (cursor->end - cursor->at >= 2 &&
			 blank_before(cursor->at, cursor->at + 2) == 2)
			cursor->at += 2;
		else
			return;
	}
}

static void skip_line(struct cursor *cursor)
{
	while (cursor->at < cursor->end && *cursor->at != '\n')
		cursor->at++;
}

/* What a backslash and @c say between double quotes. */
static void add_escape(struct jaco_buf *out, char c)
{
	static const char from[] = "nrtabfv\\\"'";
	static const char to[] = "\n\r\t\a\b\f\v\\\"'";
	const char *found = strchr(from, c);

	if (c == '$') {
		/* kept apart from a variable until interpolation has run */
		jaco_buf_add_str(out, "$$");
	} else if (found) {
		jaco_buf_add_char(out, to[found - from]);
	} else {
		jaco_buf_add_char(out, '\\');
		jaco_buf_add_char(out, c);
	}
}

static void on_unset(void *ctx, const char *name)
{
	const struct cursor *cursor = ctx;

	if (!cursor->findings || jaco_vars_get(cursor->warned, name))
		return;
	jaco_vars_set(cursor->warned, name, "");
	jaco_findings_warn(cursor->findings,
			   (struct jaco_pos){cursor->name, .line = cursor->line, .column = 1}, "",
			   "for a literal $ write $$, or quote the value with '",
			   JACO_INTERPOLATE_UNSET, name);
}

static int expand(struct cursor *cursor, struct jaco_buf *raw, struct jaco_err *err)
{
	struct jaco_buf out = JACO_BUF_BOUND(JACO_INTERPOLATE_BYTES_MAX);
	struct jaco_err inner = JACO_ERR_INIT;
	int rc = jaco_interpolate_text(&out, jaco_buf_str(raw), cursor->vars, true, on_unset,
				       cursor, &inner);

	if (rc == 0) {
		if (strchr(jaco_buf_str(raw), '$'))
			cursor->written = jaco_arena_strdup(cursor->vars->arena, jaco_buf_str(raw));
		jaco_buf_fini(raw);
		*raw = out;
		return 0;
	}
	jaco_buf_fini(&out);
	return fail(cursor, inner.text, err);
}

/* A byte of a code page would be refused much later, where nobody knows this file. */
static int set(struct cursor *cursor, const char *key, const char *value, struct jaco_err *err)
{
	if (!jaco_str_is_utf8(value, strlen(value)))
		return fail(cursor, "the value is not UTF-8; save the file as UTF-8", err);
	jaco_vars_set_line(cursor->vars, key, value,
			   (struct jaco_vars_line){cursor->name, cursor->written});
	cursor->written = NULL;
	return 0;
}

/* Copy up to @quote or the end of the file, and count lines. */
static void copy_quoted(struct cursor *cursor, char quote, struct jaco_buf *out)
{
	for (; cursor->at < cursor->end && *cursor->at != quote; cursor->at++) {
		char next = cursor->at + 1 < cursor->end ? cursor->at[1] : '\n';

		if (*cursor->at == '\n')
			cursor->line++;
		if (*cursor->at == '\r' && next == '\n')
			continue;
		if (*cursor->at != '\\' || next == '\n' || next == '\r') {
			jaco_buf_add_char(out, *cursor->at);
			continue;
		}
		cursor->at++;
		if (quote == '"') {
			add_escape(out, next);
			continue;
		}
		if (next != quote)
			jaco_buf_add_char(out, '\\');
		jaco_buf_add_char(out, next);
	}
}

static int read_quoted(struct cursor *cursor, struct jaco_buf *out, struct jaco_err *err)
{
	char quote = *cursor->at++;
	unsigned first_line = cursor->line;
	unsigned last_line;
	int rc;

	copy_quoted(cursor, quote, out);
	last_line = cursor->line;
	if (cursor->at >= cursor->end) {
		cursor->line = first_line;
		return fail(cursor, "unterminated quoted value", err);
	}
	cursor->at++;
	skip_blanks(cursor);
	if (cursor->at < cursor->end && *cursor->at != '\n' && *cursor->at != '#')
		return fail(cursor, "text after the closing quote", err);
	skip_line(cursor);
	if (quote != '"')
		return 0;
	cursor->line = first_line;
	rc = expand(cursor, out, err);
	cursor->line = last_line;
	return rc;
}

static int read_plain(struct cursor *cursor, struct jaco_buf *out, struct jaco_err *err)
{
	const char *start = cursor->at;
	const char *end;

	skip_line(cursor);
	end = cursor->at;
	for (const char *c = start; c < end; c++)
		if (*c == '#' && (c == start ? c > start : is_blank(c[-1]))) {
			end = c;
			break;
		}
	while (blank_before(start, end))
		end -= blank_before(start, end);
	jaco_buf_add(out, start, (size_t)(end - start));
	return expand(cursor, out, err);
}

static size_t key_length(const struct cursor *cursor)
{
	size_t n = 0;

	while (cursor->at + n < cursor->end && (jaco_ascii_is_alnum(cursor->at[n]) ||
						(cursor->at[n] && strchr("_.-[]", cursor->at[n]))))
		n++;
	return n;
}

/* The key at the cursor, copied; NULL after a report. */
static const char *read_key(struct cursor *cursor, struct jaco_err *err)
{
	size_t n = key_length(cursor);
	const char *key;

	if (n == 6 && strncmp(cursor->at, "export", 6) == 0 && cursor->at + 6 < cursor->end &&
	    (cursor->at[6] == ' ' || cursor->at[6] == '\t')) {
		cursor->at += 6;
		skip_blanks(cursor);
		n = key_length(cursor);
	}
	if (n == 0) {
		(void)fail(cursor, "a line must be KEY=value", err);
		return NULL;
	}
	key = jaco_arena_strndup(cursor->vars->arena, cursor->at, n);
	cursor->at += n;
	skip_blanks(cursor);
	return key;
}

static int read_line(struct cursor *cursor, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf value = JACO_BUF_BOUND(JACO_INTERPOLATE_BYTES_MAX);
	const char *key = read_key(cursor, err);
	int rc;

	if (!key)
		return -(int)JACO_VALIDATION_FAILED;
	if (cursor->at >= cursor->end || *cursor->at == '\n' || *cursor->at == '#') {
		const char *known = jaco_vars_get(cursor->vars, key);

		if (known)
			jaco_vars_set_line(cursor->vars, key, known,
					   (struct jaco_vars_line){cursor->name});
		skip_line(cursor);
		return 0;
	}
	if (*cursor->at != '=' && *cursor->at != ':')
		return fail(cursor, "a line must be KEY=value", err);
	cursor->at++;
	{
		const char *start = cursor->at;

		skip_blanks(cursor);
		if (cursor->at > start && cursor->at < cursor->end && *cursor->at == '#') {
			skip_line(cursor);
			return set(cursor, key, "", err);
		}
	}
	if (cursor->at < cursor->end && (*cursor->at == '"' || *cursor->at == '\''))
		rc = read_quoted(cursor, &value, err);
	else
		rc = read_plain(cursor, &value, err);
	if (rc < 0)
		return rc;
	cursor->total += value.n;
	if (cursor->total > JACO_INTERPOLATE_BYTES_MAX)
		return fail(cursor, "the values are too long", err);
	return set(cursor, key, jaco_buf_str(&value), err);
}

static int begin(struct cursor *cursor, const char *name, const char *text, size_t n,
		 struct jaco_vars *vars, struct jaco_err *err)
{
	*cursor = (struct cursor){.name = name, .line = 1, .vars = vars};
	if (n > JACO_YAML_BYTES_MAX)
		return fail(cursor, "the file is larger than 1 MiB", err);
	jaco_textfile_decode(vars->arena, &text, &n);
	if (memchr(text, '\0', n))
		return fail(cursor, "the file contains a NUL character", err);
	cursor->at = text;
	cursor->end = text + n;
	return 0;
}

static int read_lines(struct cursor *cursor, struct jaco_err *err)
{
	int rc = 0;

	while (rc == 0 && cursor->at < cursor->end) {
		skip_blanks(cursor);
		if (cursor->at >= cursor->end)
			break;
		if (*cursor->at == '#')
			skip_line(cursor);
		else if (*cursor->at != '\n')
			rc = read_line(cursor, err);
		if (cursor->at < cursor->end && *cursor->at == '\n') {
			cursor->at++;
			cursor->line++;
		}
	}
	return rc;
}

int jaco_dotenv_parse(const char *name, const char *text, size_t n, struct jaco_vars *vars,
		      struct jaco_err *err)
{
	struct cursor cursor;
	int rc = begin(&cursor, name, text, n, vars, err);

	return rc < 0 ? rc : read_lines(&cursor, err);
}

int jaco_dotenv_read(const struct jaco_document *file, struct jaco_vars *vars,
		     struct jaco_vars *warned, struct jaco_findings *findings, struct jaco_err *err)
{
	struct cursor cursor;
	int rc = begin(&cursor, file->name, file->data, file->n, vars, err);

	cursor.warned = warned;
	cursor.findings = findings;
	return rc < 0 ? rc : read_lines(&cursor, err);
}

int jaco_dotenv_parse_raw(const char *name, const char *text, size_t n, struct jaco_vars *vars,
			  struct jaco_err *err)
{
	struct cursor cursor;
	int rc = begin(&cursor, name, text, n, vars, err);

	for (; rc == 0 && cursor.at < cursor.end; cursor.line++) {
		const char *start = cursor.at;
		const char *equals;
		size_t length;
		char *line;

		skip_line(&cursor);
		length = (size_t)(cursor.at - start);
		if (length > 0 && start[length - 1] == '\r')
			length--;
		line = jaco_arena_strndup(vars->arena, start, length);
		equals = strchr(line, '=');
		if (*line != '#' && equals && equals > line)
			rc = set(&cursor,
				 jaco_arena_strndup(vars->arena, line, (size_t)(equals - line)),
				 equals + 1, err);
		if (cursor.at < cursor.end)
			cursor.at++;
	}
	return rc;
}

/* Shells and all versions of docker compose agree on single quotes, but not on escapes in them. */
static void dotenv_add_quoted(struct jaco_buf *out, const char *name, const char *text,
			      const char *escaped)
{
	jaco_buf_printf(out, "%s=\"", name);
	for (; *text; text++) {
		if (strchr(escaped, *text))
			jaco_buf_add_char(out, '\\');
		jaco_buf_add_char(out, *text == '\n' ? 'n' : *text == '\r' ? 'r' : *text);
	}
	jaco_buf_add_str(out, "\"\n");
}

void jaco_dotenv_add_line(struct jaco_buf *out, const char *name, const char *value)
{
	size_t n = 0;

	while (value[n] && (jaco_ascii_is_alnum(value[n]) || strchr("_.,:/@%+=-", value[n])))
		n++;
	if (!value[n] || !strpbrk(value, "'\\\r")) {
		jaco_buf_printf(out, value[n] ? "%s='%s'\n" : "%s=%s\n", name, value);
		return;
	}
	dotenv_add_quoted(out, name, value, "\\\"$\n\r");
}

/* Append a line that keeps the references in @written, if @earlier lines make @value of it. */
static bool dotenv_add_written(struct jaco_buf *out, const char *name, const char *written,
			       const char *value, struct jaco_vars *earlier)
{
	jaco_auto(jaco_buf) struct jaco_buf line = JACO_BUF_SECRET(0);
	jaco_auto(jaco_vars) struct jaco_vars read = JACO_VARS_INIT(earlier->arena);

	read.last = earlier;
	dotenv_add_quoted(&line, name, written, "\\\"\n\r");
	if (jaco_dotenv_parse(name, jaco_buf_str(&line), line.n, &read, &JACO_ERR_INIT) < 0 ||
	    !jaco_str_eq(jaco_vars_get(&read, name), value))
		return false;
	jaco_buf_add(out, line.data, line.n);
	return true;
}

/* --- merging --- */

struct dotenv_merge {
	struct jaco_buf *out;
	struct jaco_vars vars;     /* what @out sets so far */
	struct jaco_strmap wanted; /* by name: the lines that are not settled yet */
	struct jaco_strmap last;   /* by name: where the file assigns it last */
	struct jaco_strings *changed;
	bool is_crlf;
};

static void dotenv_merge_cleanup(struct dotenv_merge *merge)
{
	jaco_vars_fini(&merge->vars);
	jaco_strmap_fini(&merge->wanted);
	jaco_strmap_fini(&merge->last);
}

/* Returns false if that would lose the references of @line, and @may_flatten is false. */
static bool dotenv_merge_put(struct dotenv_merge *merge, const struct jaco_dotenv_line *line,
			     bool may_flatten)
{
	struct jaco_buf *out = merge->out;

	if (!line->written ||
	    !dotenv_add_written(out, line->name, line->written, line->value, &merge->vars)) {
		if (line->written && !may_flatten)
			return false;
		jaco_dotenv_add_line(out, line->name, line->value);
	}
	if (merge->is_crlf) {
		out->n--;
		jaco_buf_add_str(out, "\r\n");
	}
	jaco_vars_set(&merge->vars, line->name, line->value);
	return true;
}

static void dotenv_merge_end_line(struct dotenv_merge *merge)
{
	if (merge->out->n > 0 && merge->out->data[merge->out->n - 1] != '\n')
		jaco_buf_add_str(merge->out, merge->is_crlf ? "\r\n" : "\n");
}

static void dotenv_merge_replace(struct dotenv_merge *merge, const struct jaco_dotenv_line *line,
				 const char *start, const char *end)
{
	const char *first = start + strspn(start, " \t");

	for (const char *at = start; at < end; at++) {
		if (at == start || at[-1] == '\n')
			jaco_buf_add_str(merge->out, "# ");
		jaco_buf_add_char(merge->out, *at);
	}
	dotenv_merge_end_line(merge);
	if (!jaco_strings_has(merge->changed, line->name))
		jaco_strings_add(merge->vars.arena, merge->changed, line->name);
	if (!line->value)
		return;
	if (jaco_str_starts(first, "export "))
		jaco_buf_add_str(merge->out, "export ");
	(void)dotenv_merge_put(merge, line, true);
}

/* Read one assignment, comment or empty line.  @out_key: what it assigns, or NULL. */
static int dotenv_merge_step(struct cursor *cursor, const char **out_key, struct jaco_err *err)
{
	struct cursor peek;

	*out_key = NULL;
	skip_blanks(cursor);
	peek = *cursor;
	if (cursor->at < cursor->end && *cursor->at != '#' && *cursor->at != '\n') {
		if (read_line(cursor, err) < 0)
			return jaco_err_pass(err);
		*out_key = read_key(&peek, err);
	}
	skip_line(cursor);
	cursor->at += cursor->at < cursor->end;
	cursor->line++;
	return 0;
}

static int dotenv_merge_find_last(struct dotenv_merge *merge, struct cursor cursor,
				  struct jaco_err *err)
{
	jaco_auto(jaco_vars) struct jaco_vars vars = {.arena = merge->vars.arena,
						      .last = merge->vars.last};

	cursor.vars = &vars;
	while (cursor.at < cursor.end) {
		const char *start = cursor.at, *key;

		if (dotenv_merge_step(&cursor, &key, err) < 0)
			return jaco_err_pass(err);
		if (key)
			jaco_strmap_put(&merge->last, key, (void *)start);
	}
	return 0;
}

static int dotenv_merge_next(struct dotenv_merge *merge, struct cursor *cursor,
			     struct jaco_err *err)
{
	jaco_auto(jaco_vars) struct jaco_vars own = {.arena = merge->vars.arena,
						     .last = &merge->vars};
	const char *start = cursor->at, *key, *value;
	const struct jaco_dotenv_line *line = NULL;
	const struct jaco_vars_line *text;

	cursor->vars = &own;
	if (dotenv_merge_step(cursor, &key, err) < 0)
		return jaco_err_pass(err);
	value = key ? jaco_strmap_find(&own.entries, key) : NULL;
	text = value ? jaco_strmap_find(&own.lines, key) : NULL;
	line = key ? jaco_strmap_find(&merge->wanted, key) : NULL;
	if (line && line->value)
		line = jaco_strmap_find(&merge->last, key) == start
			       ? jaco_strmap_remove(&merge->wanted, key)
			       : NULL;
	if (line && (!jaco_str_eq(value, line->value) ||
		     (line->written && !jaco_str_eq(text ? text->written : NULL, line->written)))) {
		dotenv_merge_replace(merge, line, start, cursor->at);
		return 0;
	}
	jaco_buf_add(merge->out, start, (size_t)(cursor->at - start));
	if (value)
		jaco_vars_set(&merge->vars, key, value);
	return 0;
}

/* A URL keeps its ${PASSWORD}, or a later value would miss it.  So it follows that line. */
static void dotenv_merge_append(struct dotenv_merge *merge, const struct jaco_dotenv_line *lines,
				size_t n)
{
	for (int round = 0; round <= ROUNDS; round++)
		for (size_t i = 0; i < n; i++) {
			if (!lines[i].value || (lines[i].written && round == 0) ||
			    jaco_strmap_find(&merge->wanted, lines[i].name) != &lines[i])
				continue;
			dotenv_merge_end_line(merge);
			if (!dotenv_merge_put(merge, &lines[i], round == ROUNDS))
				continue;
			(void)jaco_strmap_remove(&merge->wanted, lines[i].name);
			jaco_strings_add(merge->vars.arena, merge->changed, lines[i].name);
		}
}

int jaco_dotenv_merge(const struct jaco_document *file, const struct jaco_dotenv_line *lines,
		      size_t n, const struct jaco_vars *shell, struct jaco_arena *arena,
		      struct jaco_buf *out, struct jaco_strings *out_changed, struct jaco_err *err)
{
	jaco_auto(dotenv_merge) struct dotenv_merge merge = {
		.out = out, .vars = {.arena = arena, .last = shell}, .changed = out_changed};
	const char *text = jaco_arena_alloc(arena, file->n + 1); /* it ends with a NUL */
	struct cursor cursor;

	if (file->n > 0)
		memcpy((char *)text, file->data, file->n);
	if (begin(&cursor, file->name, text, file->n, &merge.vars, err) < 0 ||
	    dotenv_merge_find_last(&merge, cursor, err) < 0)
		return jaco_err_pass(err);
	merge.is_crlf = strstr(cursor.at, "\r\n");
	for (size_t i = 0; i < n; i++)
		if (!jaco_strmap_find(&merge.wanted, lines[i].name))
			jaco_strmap_put(&merge.wanted, lines[i].name, (void *)&lines[i]);
	while (cursor.at < cursor.end)
		if (dotenv_merge_next(&merge, &cursor, err) < 0)
			return jaco_err_pass(err);
	dotenv_merge_append(&merge, lines, n);
	return 0;
}
