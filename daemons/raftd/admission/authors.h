/* SPDX-License-Identifier: Apache-2.0
 *
 * authors.h - records who has changed each variable of the files, and notices an apply that undoes
 * the change of another person, as an older copy of .env does. */
#pragma once

#include "libjaco/rules/variables.h"

struct authors {
	const struct wire_variables *old; /* of the current revision */
	const char *person;
	uint64_t now_ms;
	struct jaco_arena *arena;
};

/* Complete the variables of @table, which a request has sent, and add those that it removes.
 * Returns each name that gets an earlier value again, with the person who had changed it. */
struct wire_dict authors_update(const struct authors *authors, struct wire_variables *table);
