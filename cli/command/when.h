/* SPDX-License-Identifier: Apache-2.0
 *
 * when.h - parses and formats times for users. */
#pragma once

#include "cli/command/cli.h"

#define WHEN_BYTES sizeof("2026-12-22 03:12:04 +0530 ")

struct when {
	int64_t ms;
	int64_t end_ms; /* of the day, if no time of day was written; else the same */
};

/* Parse what jaco(1) lists under "Times".  Without a zone, a time is local.  Without a day or a
 * year, it is the latest one up to @now_ms.  Pure but for the local time zone. */
bool when_parse(const char *text, int64_t now_ms, struct when *out);

/* Parse @text, the value of --@name.  Errors: VALIDATION_FAILED. */
int when_read(const char *name, const char *text, struct when *out, struct jaco_err *err);

/* The same for the start of option --@name; yields 0 if it is absent. */
int when_option(const struct cli *cli, const char *name, uint64_t *out_ms, struct jaco_err *err);

/* "2026-12-20 14:02:00 CET", which when_parse() reads. */
void when_render(char out[static WHEN_BYTES], uint64_t ms);
