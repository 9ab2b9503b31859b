/* SPDX-License-Identifier: Apache-2.0
 *
 * when.h - parses and formats times for users, in the local time zone. */
#pragma once

#include "cli/command/cli.h"

#define WHEN_BYTES sizeof("2026-12-22 03:12:04")

/* Parse option --@name into wall-clock ms: "10m" (ago), "03:00" (the most recent), "2026-12-21",
 * "2026-12-21 03:00" or RFC 3339.  Yields 0 if the option is absent.
 * Errors: VALIDATION_FAILED. */
int when_option(const struct cli *cli, const char *name, uint64_t *out_ms, struct jaco_err *err);

void when_render(char out[static WHEN_BYTES], uint64_t ms);
