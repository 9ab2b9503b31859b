/* SPDX-License-Identifier: Apache-2.0
 *
 * commit.h - adds the records of an admitted apply to its transaction. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Store the files as a new revision, and make it the current one.  Errors: NODE_NOT_FOUND. */
int commit_revision(struct apply *apply, struct wire_applied *answer, struct draft *txn,
		    struct jaco_err *err);

/* The same text once more: what stopped on the way to it goes on, since the reason may be gone. */
void commit_resume(struct apply *apply, struct wire_applied *answer, struct draft *txn);
