/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/terminal/text.h"

#include <string.h>

#include "libjaco/base/control.h"
#include "libjaco/base/str.h"

/* Append the character at @text, or its replacement.  Returns its length. */
static size_t text_add_printable(struct jaco_buf *out, const char *text)
{
	uint32_t code;
	size_t n = jaco_control_length(text, &code);

	if (n == 0)
		jaco_buf_add_char(out, *text);
	else if (code == '\n' || code == '\r' || code == '\t')
		jaco_buf_add_char(out, ' ');
	else
		jaco_buf_add_str(out, code >= 0x80 && code < 0xa0 ? "??" : "?");
	return n ? n : 1;
}

/* A terminal may take a byte outside of UTF-8 for a C1 control. */
static char *text_finish(struct jaco_arena *arena, const struct jaco_buf *text)
{
	char *copy = jaco_arena_strdup(arena, jaco_buf_str(text));

	jaco_str_make_utf8(copy);
	return copy;
}

char *out_printable(struct jaco_arena *arena, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	while (*text)
		text += text_add_printable(&out, text);
	return text_finish(arena, &out);
}

char *text_lines(struct jaco_arena *arena, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	while (*text)
		if (*text == '\n')
			jaco_buf_add_char(&out, *text++);
		else
			text += text_add_printable(&out, text);
	return text_finish(arena, &out);
}

char *text_log_line(struct jaco_arena *arena, const char *text, bool has_color)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	bool is_styled = false;

	while (*text) {
		bool is_color = false;
		size_t n = jaco_control_style_length(text, &is_color);

		if (is_color && has_color) {
			jaco_buf_add(&out, text, n);
			is_styled = true;
		}
		text += n ? n : text_add_printable(&out, text);
	}
	if (is_styled)
		jaco_buf_add_str(&out, "\033[0m");
	return text_finish(arena, &out);
}

size_t text_width(const char *text)
{
	size_t n = 0;

	for (; *text; text++)
		n += ((unsigned char)*text & 0xc0) != 0x80;
	return n;
}

/* The length in bytes of the first @width characters of @text. */
static size_t text_cut_at(const char *text, size_t width)
{
	size_t at = 0;

	while (text[at] && (width > 0 || ((unsigned char)text[at] & 0xc0) == 0x80)) {
		width -= ((unsigned char)text[at] & 0xc0) != 0x80;
		at++;
	}
	return at;
}

/* Like text_cut_at(), but breaks between words unless the first word is too long. */
static size_t text_wrap_at(const char *text, size_t width)
{
	size_t end = text_cut_at(text, width), at = end;

	while (text[end] && at > 0 && text[at] != ' ')
		at--;
	return text[end] && at > 0 ? at : end;
}

void text_add(struct jaco_buf *out, const char *text, size_t width, size_t n_lines, size_t indent)
{
	for (; text_width(text) > width && n_lines > 1; n_lines--) {
		size_t n = text_wrap_at(text, width);

		jaco_buf_add(out, text, n);
		jaco_buf_printf(out, "\n%*s", (int)indent, "");
		text += n + (text[n] == ' ');
	}
	if (text_width(text) <= width)
		jaco_buf_add_str(out, text);
	else
		jaco_buf_printf(out, "%.*s…", (int)text_cut_at(text, width - 1), text);
}
