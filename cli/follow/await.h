/* SPDX-License-Identifier: Apache-2.0
 *
 * await.h - the loop in which commands wait for the cluster.  A command supplies the condition.
 *
 * The loop reconnects for up to a minute, to any server of the context.  It checks the condition
 * only on a node that has all that the command has written or seen.  Ctrl-C says what continues,
 * and then ends the process as usual: no caller mistakes it for a failure and undoes something. */
#pragma once

#include "cli/command/cli.h"

#define AWAIT_FOREVER (-1)

/* Returns 1 if the condition holds, 0 if not yet.  It runs after each change of the view, and twice
 * a second.  An error ends the wait, unless a lost connection or an election has caused it. */
typedef int await_fn(const struct jaco_view *view, void *ctx, struct jaco_err *err);

struct await {
	struct cli *cli;
	const char *what; /* continues without the command: "the drain of n2"; NULL: nothing */
	const char *hint; /* how to follow that after Ctrl-C; NULL: with jaco status */
	const char *const *prefixes; /* of the view; NULL: those of a report */
	const char *deployment;      /* the view may lack all others; NULL: it has all */
	bool is_polling;             /* there is no view: the condition makes calls */
	struct jaco_view view;       /* opened by the first wait, unless the command has done so */
	struct jaco_signal interrupt;
	bool has_changed;
};

/* Returns 1 when @is_reached does, or 0 after @timeout_ms.
 * Errors: those of @is_reached and of cli_view(); UNAVAILABLE - the connection did not return;
 * TIMEOUT - the node has not caught up; those of a token that is no longer accepted. */
int await_until(struct await *await, int64_t timeout_ms, await_fn *is_reached, void *ctx,
		struct jaco_err *err);

void await_fini(struct await *await);
#define await_cleanup await_fini
