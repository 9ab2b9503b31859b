/* SPDX-License-Identifier: Apache-2.0
 *
 * guard.h - decides what follows when a revision would harm data: a question, a warning or a
 * refusal.  The guards only find the harm, whatever has caused the revision. */
#pragma once

#include "daemons/deployd/admission/apply.h"

#define GUARD_QUESTIONS_MAX 128 /* applied.questions in raftd.def */

enum guard {
	GUARD_LEFT,        /* a service no longer finds its data, which is kept: plan_left.c */
	GUARD_OVERWRITTEN, /* a database ignores its files, and replaces them: database_files.h */
	GUARD_UNSEEN,      /* it may do so, and its node cannot tell */
	GUARD_FOREIGN,     /* it cannot start on them */
	GUARD_ORIGINAL,    /* a copy writes to the data of its original: original.h */
	GUARD_SPLIT,       /* a service needs data from two nodes: colocate.h */
	GUARD_HELD,        /* it mounts a standby, or data that is being filled: held.h */
	GUARD_EDITED,      /* it replaces a file that its containers have changed: edits.h */
	GUARD_END,
};

/* Does a finding of @guard only warn? */
bool guard_warns(const struct apply *apply, enum guard guard);

/* @guard has found the harm in @err.  Passes it up as a refusal, or else clears it, and notes a
 * question or a warning. */
int guard_judge(struct apply *apply, enum guard guard, struct jaco_err *err);

/* Judge @plan->left, and add all questions and warnings to @plan.
 * Errors: VALIDATION_FAILED, with JACO_DETAIL_QUESTION - an answer is missing, and this is no dry
 * run; CONFLICT; LIMIT_EXCEEDED. */
int guard_conclude(struct apply *apply, struct wire_applied *plan, struct jaco_err *err);
