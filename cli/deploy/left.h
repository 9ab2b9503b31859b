/* SPDX-License-Identifier: Apache-2.0
 *
 * left.h - takes along the data that an apply would leave behind, or says how to. */
#pragma once

#include "cli/deploy/manifest.h"
#include "libjaco/rules/left.h"

/* Add to @files->kept_paths the directories of @manifest that a deleted deployment of its name had
 * adopted.  Returns 1 if the files must be read again, else 0. */
int left_recall(struct cli *cli, struct manifest_request *files,
		const struct jaco_manifest *manifest, struct jaco_err *err);

bool left_can_take(const struct jaco_left *left);

/* The data stays where it is, and the new name refers to it: a volume is added to @req, and a
 * directory to @files->kept_paths.  Returns whether the files must be read again. */
bool left_take(struct cli *cli, const struct jaco_left *left, struct manifest_request *files,
	       struct wire_apply *req);

/* The user's choices.  @accept and @adopt say how to answer, as in "add --adopt"; NULL: no way. */
const char *left_advise(struct cli *cli, const struct jaco_left *left, const char *accept,
			const char *adopt);
