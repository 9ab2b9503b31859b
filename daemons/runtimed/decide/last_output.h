/* SPDX-License-Identifier: Apache-2.0
 *
 * last_output.h - keeps the last output lines of a container for its failure reason.
 *
 * "exited with status 1" does not explain the failure, and a rollback removes the container.  So
 * its last lines are copied into the reason while they can still be read.
 *
 * Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define LAST_OUTPUT_BYTES 256
#define LAST_OUTPUT_MS    200 /* how long a restart waits for these lines */

/* Append a line of @n bytes to @words, unless it repeats the last one.  False if the line is empty
 * or only a progress meter ("0 0 --:--").  The oldest lines are dropped first, and @keep ("": none)
 * last: an error on stderr is often followed by buffered stdout.
 * Of a line that overwrites itself, only the final text is kept.  Control characters become spaces;
 * in a line that is not UTF-8, non-ASCII bytes become question marks. */
bool last_output_add(char words[static LAST_OUTPUT_BYTES], const char *keep, const char *text,
		     size_t n);

/* Make @line printable in place, as last_output_add() does. */
void last_output_sanitize(char *line);

/* The end of a program's output without its stack traces, and with the line that states the error.
 * Starts zeroed. */
struct last_output {
	char words[LAST_OUTPUT_BYTES];
	char error[LAST_OUTPUT_BYTES]; /* the line of @words that is dropped last */
	unsigned rank;                 /* how likely that line states the error */
	unsigned age;                  /* lines since then */
	bool only_errors;              /* set by the caller: other lines are left out */
	bool is_in_trace;
	bool is_traceback; /* Python's: the error follows the frames */
};

/* Add the next line, of @n bytes.  A long one loses its middle. */
void last_output_take(struct last_output *output, bool is_stderr, const char *text, size_t n);

/* The line that was added last. */
const char *last_output_line(const char *words);
