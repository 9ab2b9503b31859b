/* SPDX-License-Identifier: Apache-2.0
 *
 * daemons.h - the table of daemons.def. */
#pragma once

#include <stdint.h>

struct jaco_daemons_row {
	const char *name;
	uint32_t role;
};

#define DAEMON(name, role) +1 /* NOLINT(bugprone-macro-parentheses): a term of the sum */
enum {
	JACO_DAEMONS = 0
#include "libjaco/wire/daemons.def"
};
#undef DAEMON

extern const struct jaco_daemons_row jaco_daemons[JACO_DAEMONS];

/* All but raftd, which is the first. */
#define JACO_DAEMONS_PEERS (JACO_DAEMONS - 1)
#define jaco_daemons_peers (jaco_daemons + 1)

/* NULL if @name or @role is not that of a daemon. */
const struct jaco_daemons_row *jaco_daemons_find(const char *name);
const struct jaco_daemons_row *jaco_daemons_find_role(uint32_t role);
