/* SPDX-License-Identifier: Apache-2.0
 *
 * selftest.h - three packets that show the loaded table at work: one within a scope must pass; one
 * between two scopes and one from outside must not.  The same over IPv6 while subnets have it.
 *
 * They enter and leave this host by devices made for it (tun.h).  What the table did is told by
 * counters just before and just after our chain, not by arrival: an engine's own filter may drop
 * strangers later.
 *
 * The scopes are made for it too, of the highest free blocks of the pool: the caller loads them,
 * runs the test and takes them away. */
#pragma once

#include <stdbool.h>

#include "daemons/fwd-nft/rules/ruleset.h"
#include "libjaco/base/arena.h"

#define SELFTEST_TABLE "jaco-selftest" /* the counters; ends with the socket that made it */
#define SELFTEST_ENDS  3

struct selftest {
	struct ruleset_input input;                   /* the real one and the subnets of the test */
	struct ruleset_subnet ends[SELFTEST_ENDS];    /* sender, one of its scope, one of another */
};

/* Pure: choose the subnets for @input; memory from @arena.  False when the pool has no room. */
bool selftest_plan(struct selftest *test, const struct ruleset_input *input,
		   struct jaco_arena *arena);

/* Send the packets of one family; test->input is loaded.  Takes milliseconds, at most a second.
 * Errors: ISOLATION_SELF_TEST_FAILED - what passed or did not, or why nothing can be said. */
int selftest_run(const struct selftest *test, bool is_v4, struct jaco_err *err);
