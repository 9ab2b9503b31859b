/* SPDX-License-Identifier: Apache-2.0
 *
 * revision.h - which revisions of a deployment are kept, and which one a rollback returns to. */
#pragma once

#include "daemons/raftd/admission/apply.h"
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

/* Did @restored come up, as far as is known?  Then its migrations have completed. */
bool revision_came_up(struct raftd *raftd, struct jaco_call *call,
		      const struct wire_revision *restored);

/* Does @apply take back a rollback, to a revision whose migrations were the last to run?  They run
 * again then, since older data may have been restored. */
bool revision_leads_forward(const struct apply *apply);

/* List in @out the services whose data may be too new for the revision that @apply restores. */
void revision_find_crossed(const struct apply *apply, struct wire_rolled_back *out);
