/* SPDX-License-Identifier: Apache-2.0
 *
 * screen.h - shows live, scrollable text on the terminal's alternate screen. */
#pragma once

#include <termios.h>

#include "cli/command/cli.h"
#include "libjaco/base/buf.h"

struct screen {
	const char *keys;             /* key help for the last line: "s sort"; may be "" */
	void (*on_key)(void *, char); /* called for keys that do not scroll; 0: window resized */
	void *ctx;
	bool is_done; /* set by q or a signal */

	struct cli *cli; /* NULL: not open */
	struct jaco_buf text;
	size_t first; /* index of the top visible line */
	struct jaco_io input;
	struct jaco_signal signals[5];
	struct termios before;
	bool has_keys;
};

/* The caller has set the first three members; everything else is zeroed. */
void screen_open(struct screen *screen, struct cli *cli);
void screen_show(struct screen *screen, const struct jaco_buf *text);

/* Return to the normal screen.  Harmless if it was never opened. */
void screen_close(struct screen *screen);
