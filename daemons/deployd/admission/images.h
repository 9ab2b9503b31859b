/* SPDX-License-Identifier: Apache-2.0
 *
 * images.h - chooses the exact image for each tag of a revision.  The first rule that fits decides:
 *
 * 1. With --pull or pull_policy: always, all services of a tag get what its registry has now.
 * 2. A tag gets an image that a user has given that name on a node since the last choice.
 * 3. A tag keeps its image.  In a rollback, that is the one of the restored revision.
 * 4. A new tag gets the newest image that a node has under that name.
 * 5. Otherwise the nodes pull the tag, and the first container decides.
 *
 * Only an apply by a user asks the nodes, so rules 1, 2 and 4 apply to no other cause. */
#pragma once

#include "daemons/deployd/admission/plan/plan_rows.h"

/* List in @out what the nodes must be asked before images_decide().  It may stay empty. */
void images_list_questions(const struct apply *apply, struct admission_tags *out);

/* The node that pulls for @service, other than @except, which may be NULL.  NULL: none can. */
const char *images_choose_puller(const struct apply *apply, const char *service,
				 const char *except);

/* Fill @apply->next.images.  Errors: those of --pull. */
int images_decide(struct apply *apply, const struct admission_tags *tags, struct jaco_err *err);

/* Add a row for each tag that gets another image. */
void images_list_changes(const struct apply *apply, struct plan_rows *rows);
