/* SPDX-License-Identifier: Apache-2.0
 *
 * upgrade.h - handles an apply or a rollback that gives PostgreSQL another major version.
 *
 * Such an apply changes nothing at first.  Its files are stored as JACO_REVISION_STAGED, and an
 * operation converts the data into a new volume.  The operation's switch applies those files with
 * that volume, in one transaction.  The record /upgraded/<deployment>/<service> then leads a
 * rollback to the old data. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Set @apply->upgrade, once the volumes are chosen.  Returns 1 if it has changed them, for a
 * switch or a rollback, and the files must be resolved again; else 0.
 * Errors: VALIDATION_FAILED, with JACO_DETAIL_NEEDS if rollback.discard would allow it. */
int upgrade_decide(struct apply *apply, struct jaco_err *err);

/* Add to @answer what the plan says about the major versions of all databases. */
void upgrade_describe(const struct apply *apply, struct wire_applied *answer);

/* Must a conversion come before @apply, or is one running?  Then it makes no revision. */
bool upgrade_is_in_the_way(const struct apply *apply);

/* In that case: start the conversion in @txn, or follow the running one.  Returns an
 * admission_outcome.
 * Errors: CONFLICT - another operation is running; VALIDATION_FAILED - the user has not agreed. */
int upgrade_start(struct apply *apply, struct wire_applied *answer, struct draft *txn,
		  struct jaco_err *err);

/* Add the records of a switch, or of a return to the old data, to the commit of @now. */
void upgrade_put(struct draft *txn, const struct apply *apply, const struct wire_deployment *now);
