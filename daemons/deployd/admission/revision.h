/* SPDX-License-Identifier: Apache-2.0
 *
 * revision.h - which revisions of a deployment are kept, and which one a rollback returns to. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Set the rollback target of @out, the revision that follows @old: the last revision that came up
 * and that nobody has rejected, if it is still stored.  If @old did not come up, also record why.
 *
 * @restored  for a rollback, the revision whose files @out has; else NULL */
void revision_previous(const struct api_facts *facts, const struct wire_deployment *old,
		       const struct wire_revision *restored, struct wire_revision *out);

/* List in @out why a rollback of @now skips the revisions between it and @out->revision. */
void revision_skipped(const struct api_facts *facts, const struct wire_deployment *now,
		      struct wire_rolled_back *out);

/* Delete the revisions that drop out of the history when @now is committed.  Only releases count,
 * not switches of data.  The rollback target stays, however many revisions have failed since.  So
 * does @restored, which may be NULL: the command that restores a kept value names it. */
void revision_prune(struct draft *txn, const struct api_facts *facts,
		    const struct wire_deployment *now, const struct wire_revision *restored);

/* The newest switch of data that continues @release, or else @release. */
uint64_t revision_find_last(const struct api_facts *facts, const char *deployment,
			    uint64_t release);

/* Did @restored come up, as far as is known?  Then its migrations have completed. */
bool revision_came_up(const struct api_facts *facts, const struct wire_revision *restored);

/* Does @apply take back a rollback, to a revision whose migrations were the last to run?  They run
 * again then, since older data may have been restored. */
bool revision_leads_forward(const struct apply *apply);

/* List in @out the services whose data may be too new for the revision that @apply restores. */
void revision_find_crossed(const struct apply *apply, struct wire_rolled_back *out);
