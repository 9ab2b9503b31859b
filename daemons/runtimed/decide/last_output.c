/* SPDX-License-Identifier: Apache-2.0
 *
 * last_output.c - shortens the output of a container to fit a failure reason. */
#include "daemons/runtimed/decide/last_output.h"

#include <stddef.h>
#include <string.h>

#include "libjaco/base/control.h"
#include "libjaco/base/str.h"

#define SEPARATOR  " | "
#define LINE_BYTES ((LAST_OUTPUT_BYTES - sizeof(SEPARATOR)) / 2) /* two lines always fit */

/* The reason is quoted in messages and sent to hooks, where colors would be noise. */
static void words_sanitize(char *line)
{
	bool is_utf8 = jaco_str_is_utf8(line, strlen(line));
	char *out = line;

	while (*line) {
		size_t style = jaco_control_style_length(line, NULL);
		size_t control = jaco_control_length(line, NULL);

		if (style) {
			line += style;
		} else if (control) {
			*out++ = ' ';
			line += control;
		} else {
			*out++ = !is_utf8 && (unsigned char)*line >= 0x80 ? '?' : *line;
			line++;
		}
	}
	*out = '\0';
}

/* A program that fails repeatedly prints the same line each time. */
static bool words_is_repeat(const char *words, size_t used, const char *line)
{
	size_t n = strlen(line), separator = strlen(SEPARATOR);

	return used >= n && strcmp(words + used - n, line) == 0 &&
	       (used == n || (used >= n + separator &&
			      memcmp(words + used - n - separator, SEPARATOR, separator) == 0));
}

/* curl and similar tools print progress on one line, separated by carriage returns. */
static bool words_skip_meter(const char **text, size_t *n)
{
	const char *last;

	while (*n > 0 && (*text)[*n - 1] == '\r')
		(*n)--;
	last = memrchr(*text, '\r', *n);
	if (!last)
		return false;
	*n -= (size_t)(last + 1 - *text);
	*text = last + 1;
	for (size_t i = 0; i < *n; i++)
		if (jaco_ascii_is_alnum((*text)[i]) && !jaco_ascii_is_digit((*text)[i]))
			return false;
	return true;
}

/* Drop the oldest line, or the second oldest if the oldest is @keep. */
static void words_drop_line(char *words, const char *keep)
{
	size_t n = strlen(keep), separator = strlen(SEPARATOR);
	char *from = words, *next;

	if (n && strncmp(words, keep, n) == 0 && strncmp(words + n, SEPARATOR, separator) == 0)
		from = words + n + separator;
	next = strstr(from, SEPARATOR);
	if (next)
		memmove(from, next + separator, strlen(next + separator) + 1);
	else if (from != words)
		from[-(ptrdiff_t)separator] = '\0';
	else
		*words = '\0';
}

bool last_output_add(char words[static LAST_OUTPUT_BYTES], const char *keep, const char *text,
		     size_t n)
{
	char line[LAST_OUTPUT_BYTES];
	size_t room, used = strlen(words);

	if (words_skip_meter(&text, &n))
		return false;
	jaco_str_format(line, sizeof(line), "%.*s", (int)JACO_MIN(n, LINE_BYTES), text);
	words_sanitize(line);
	if (!line[0] || words_is_repeat(words, used, line))
		return line[0];
	room = LAST_OUTPUT_BYTES - 1 - strlen(line) - strlen(SEPARATOR);
	while (used > room) {
		words_drop_line(words, keep);
		used = strlen(words);
	}
	jaco_str_format(words + used, LAST_OUTPUT_BYTES - used, "%s%s", used ? SEPARATOR : "",
			line);
	return true;
}

static bool words_is_inside_character(char byte)
{
	return ((unsigned char)byte & 0xc0) == 0x80;
}

void last_output_shorten(char out[static LAST_OUTPUT_BYTES], const char *text, size_t n)
{
	size_t head = LINE_BYTES / 3, tail;

	if (n <= LINE_BYTES) {
		(void)jaco_str_format(out, LAST_OUTPUT_BYTES, "%.*s", (int)n, text);
		return;
	}
	tail = n - (LINE_BYTES - head - strlen("..."));
	while (head > 0 && words_is_inside_character(text[head]))
		head--;
	while (tail < n && words_is_inside_character(text[tail]))
		tail++;
	(void)jaco_str_format(out, LAST_OUTPUT_BYTES, "%.*s...%.*s", (int)head, text,
			      (int)(n - tail), text + tail);
}

const char *last_output_line(const char *words)
{
	const char *next;

	while ((next = strstr(words, SEPARATOR)))
		words = next + strlen(SEPARATOR);
	return words;
}
