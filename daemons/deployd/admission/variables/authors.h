/* SPDX-License-Identifier: Apache-2.0
 *
 * authors.h - records who has changed each variable of the files, and refuses an apply that undoes
 * the change of another person, as an older copy of .env does. */
#pragma once

#include "daemons/deployd/admission/apply.h"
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

/* Is @text that of @variable, or one of its last? */
bool authors_has_had(const struct wire_variable *variable, const char *text,
		     struct jaco_arena *arena);

/* Would the files of @table still read @variable, which may have been removed?  @used: the result
 * of jaco_variables_list_used(). */
bool authors_is_read(const struct wire_variables *table, const struct jaco_strmap *used,
		     const struct wire_variable *variable);

/* Keep in apply->undone what a stale value causes, and not an edit of the compose file.
 * Errors: CONFLICT - the request has not confirmed that. */
int authors_check_undone(struct apply *apply, struct jaco_err *err);
