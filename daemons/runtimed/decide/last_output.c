/* SPDX-License-Identifier: Apache-2.0
 *
 * last_output.c - shortens the output of a container to fit a failure reason. */
#include "daemons/runtimed/decide/last_output.h"

#include <string.h>

#include "libjaco/base/control.h"
#include "libjaco/base/str.h"

#define SEPARATOR  " | "
#define LINE_BYTES ((LAST_OUTPUT_BYTES - sizeof(SEPARATOR)) / 2) /* two lines always fit */
#define LONG_BYTES 176 /* of a line that may state the error; the next one gets the rest */
#define ERROR_AGE  12 /* lines that may follow an error; initdb prints this many */

/* The rank of a line is the sum of these. */
enum { RANK_WORD = 1, RANK_STDERR = 2, RANK_TRACE = 4 };

/* The reason is quoted in messages and sent to hooks, where colors would be noise. */
void last_output_sanitize(char *line)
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

static bool words_append(char words[static LAST_OUTPUT_BYTES], const char *keep, char *line)
{
	size_t room, used = strlen(words);

	last_output_sanitize(line);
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

bool last_output_add(char words[static LAST_OUTPUT_BYTES], const char *keep, const char *text,
		     size_t n)
{
	char line[LAST_OUTPUT_BYTES];

	if (words_skip_meter(&text, &n))
		return false;
	jaco_str_format(line, sizeof(line), "%.*s", (int)JACO_MIN(n, LINE_BYTES), text);
	return words_append(words, keep, line);
}

static bool words_is_inside_character(char byte)
{
	return ((unsigned char)byte & 0xc0) == 0x80;
}

/* Shorten @text to @max bytes.  A message has its cause at the end, so its middle is left out; but
 * first the escaped stack trace or the PHP file that follows the message. */
static void words_shorten(char out[static LAST_OUTPUT_BYTES], const char *text, size_t max)
{
	static const char *const ends[] = {"\\n    at ", "\\n\\tat ", ",\"stacktrace\":", " in /"};
	size_t n = strlen(text), head = max / 2, tail;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(ends) && n > max; i++) {
		const char *end = strstr(text, ends[i]);

		if (end && (*end != ' ' || strstr(end, ".php")))
			n = JACO_MIN(n, (size_t)(end - text));
	}
	if (n <= max) {
		(void)jaco_str_format(out, LAST_OUTPUT_BYTES, "%.*s", (int)n, text);
		return;
	}
	tail = n - (max - head - strlen("..."));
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

/* Indented: Node.js, Java, .NET and Rust; Ruby; Python; Java's "... 12 more".  Not indented: PHP's
 * "#0 /app/index.php(3)", and Ruby's "app.rb:9:in 'run'". */
static bool trace_is_frame(const char *line)
{
	static const char *const starts[] = {"at ", "from ", "File \"", "... "};
	size_t indent = strspn(line, " \t");

	for (size_t i = 0; indent > 0 && i < JACO_ARRAY_SIZE(starts); i++)
		if (jaco_str_starts(line + indent, starts[i]))
			return true;
	return (line[0] == '#' && jaco_ascii_is_digit(line[1]) && strstr(line, ".php(")) ||
	       (strstr(line, ".rb:") && jaco_str_ends(line, "'") && !strstr(line, "': "));
}

/* Go, PHP, Rust, and Python between two traces. */
static bool trace_is_heading(const char *line)
{
	return (jaco_str_starts(line, "goroutine ") && jaco_str_ends(line, "]:")) ||
	       jaco_str_eq(line, "Stack trace:") || jaco_str_eq(line, "stack backtrace:") ||
	       jaco_str_eq(line, "[stacktrace]") || strcasestr(line, "the above exception");
}

/* Besides indented lines: "#0 /app/index.php(3)", and Go's "main.run(0x1, 0x2)". */
static bool trace_continues(const char *line)
{
	return strchr(" \t", line[0]) || jaco_str_eq(line, "}") ||
	       (line[0] == '#' && jaco_ascii_is_digit(line[1])) ||
	       (line[strcspn(line, " (")] == '(' && jaco_str_ends(line, ")")) ||
	       jaco_str_starts(line, "created by ");
}

static bool last_output_is_error(const char *line)
{
	static const char *const words[] = {"error",  "exception", "fatal",    "panic",
					    "fail",   "cannot",    "can't",    "refused",
					    "denied", "timed out", "no space", "read-only",
					    "] DETAIL: "};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		if (strcasestr(line, words[i]))
			return true;
	return false;
}

static void output_keep_last_line(struct last_output *output, unsigned rank)
{
	(void)jaco_str_copy(output->error, sizeof(output->error), last_output_line(output->words));
	output->rank = rank;
	output->age = 0;
}

/* True if @line is part of a stack trace.  The error that precedes a trace is the likeliest one. */
static bool output_skip_trace(struct last_output *output, const char *line)
{
	if (jaco_str_ends(line, "Traceback (most recent call last):"))
		return output->is_in_trace = output->is_traceback = true;
	if (!trace_is_frame(line) && !trace_is_heading(line))
		return output->is_in_trace && trace_continues(line);
	if (output->is_in_trace)
		return true;
	if (last_output_is_error(last_output_line(output->words)))
		output_keep_last_line(output, RANK_TRACE);
	else if (output->rank & RANK_WORD)
		output->rank = RANK_TRACE;
	return output->is_in_trace = true;
}

void last_output_take(struct last_output *output, bool is_stderr, const char *text, size_t n)
{
	char line[16 * LAST_OUTPUT_BYTES], shown[LAST_OUTPUT_BYTES];
	const char *keep;
	unsigned rank;

	if (words_skip_meter(&text, &n))
		return;
	(void)jaco_str_format(line, sizeof(line), "%.*s", (int)JACO_MIN(n, sizeof(line) - 1), text);
	if (!line[0] || output_skip_trace(output, line))
		return;
	if (output->age >= ERROR_AGE) {
		output->error[0] = '\0';
		output->rank = 0;
	}
	rank = output->is_traceback || jaco_str_starts(line, "Caused by: ")
		       ? RANK_TRACE
		       : RANK_STDERR * is_stderr + RANK_WORD * last_output_is_error(line);
	output->is_in_trace = output->is_traceback = false;
	keep = rank >= output->rank ? "" : output->error;
	words_shorten(shown, line,
		      JACO_MIN(LAST_OUTPUT_BYTES - sizeof(SEPARATOR) - strlen(keep), LONG_BYTES));
	if ((output->only_errors && !rank) || !words_append(output->words, keep, shown))
		return;
	output->age++;
	if (rank > 0 && rank >= output->rank)
		output_keep_last_line(output, rank);
}
