/* SPDX-License-Identifier: Apache-2.0
 *
 * revision.h - which revisions of a deployment are kept, and which one a rollback returns to. */
#pragma once

#include "daemons/raftd/request/api.h"

/* Set the rollback target of @out, the revision that follows @old: the last revision that came up,
 * if it is still stored.  If that is not @old, also record why.
 *
 * @restored  for a rollback, the revision whose files @out has; else NULL
 *
 * Errors: internal. */
int revision_previous(struct raftd *raftd, struct jaco_call *call,
		      const struct wire_deployment *old, const struct wire_revision *restored,
		      struct wire_revision *out, struct jaco_err *err);

/* List in @out why a rollback of @now skips the revisions between it and @out->revision.
 *
 * Errors: internal. */
int revision_skipped(struct raftd *raftd, struct jaco_call *call, const struct wire_deployment *now,
		     struct wire_rolled_back *out, struct jaco_err *err);

/* Delete the revisions that drop out of the history when @now is committed.  The rollback target
 * always stays, however many revisions have failed since.
 *
 * @kept  the rollback target of the previous revision; 0: none */
void revision_prune(struct draft *txn, uint64_t kept, const struct wire_deployment *now);
