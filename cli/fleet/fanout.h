/* SPDX-License-Identifier: Apache-2.0
 *
 * fanout.h - runs one task on many hosts in parallel, each in a child process.  Output is printed
 * as it arrives, with each line prefixed by its host. */
#pragma once

#include "cli/command/cli.h"

#define FANOUT_MAX 64

struct fanout_host {
	const char *host;
	const char *node;   /* NULL: unknown */
	int64_t probe_ms;   /* it is probably dead, so it fails unless it answers this soon */
	const char *result; /* set by fanout_set_result(), or NULL */
	bool has_failed;    /* the reason has been printed */
	enum jaco_code code; /* of that failure */
};

typedef int fanout_fn(struct cli *cli, const char *host, void *ctx, struct jaco_err *err);

/* Run @fn for each host and wait for all.  Returns the number that failed, or a local error. */
int fanout_run(struct cli *cli, struct fanout_host *members, size_t n, fanout_fn *fn, void *ctx,
	       struct jaco_err *err);

/* Inside @fn: print a line for the user, or set the result (one line; the last call wins). */
void fanout_print(const char *fmt, ...) JACO_PRINTF(1, 2);
void fanout_set_result(const char *fmt, ...) JACO_PRINTF(1, 2);
