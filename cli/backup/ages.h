/* SPDX-License-Identifier: Apache-2.0
 *
 * ages.h - prints how old the parts of a restore are, and offers one time for all. */
#pragma once

#include "cli/backup/backups.h"

/* jaco restore runs the restore on a server, and names the user's context in this variable. */
#define AGES_CONTEXT "JACO_CALLER_CONTEXT"

struct ages_choice {
	const struct backup_part *part;
	const char *id; /* NULL: the latest backup */
	uint64_t at;    /* instead: a time in the log */
};

void ages_say(struct cli *cli, const struct backup_part *part, uint64_t ms);

/* Print the age of each part of one deployment, of which @choices are restored.  *@out_advice is a
 * text for the user if the parts do not fit together, or else NULL.
 *
 * Returns false, and prints nothing, for a deployment with one part or with unreadable backups. */
bool ages_compare(struct cli *cli, const struct ages_choice *choices, size_t n,
		  const char **out_advice);
