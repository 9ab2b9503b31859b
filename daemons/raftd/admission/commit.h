/* SPDX-License-Identifier: Apache-2.0
 *
 * commit.h - writes an admitted apply as one transaction, then replies with @answer. */
#pragma once

#include "daemons/raftd/admission/apply.h"

/* Store the files as a new revision, and make it the current one. */
int commit_revision(struct apply *apply, struct wire_applied *answer, struct jaco_err *err);

/* The same text once more: what stopped on the way to it goes on, since the reason may be gone. */
int commit_resume(struct apply *apply, struct wire_applied *answer, struct jaco_err *err);
