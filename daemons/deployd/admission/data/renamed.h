/* SPDX-License-Identifier: Apache-2.0
 *
 * renamed.h - keeps backups with their data when its service, volume or directory is renamed.
 *
 * Snapshots are tagged with the name of their part, and append-only storage cannot change a tag.
 * So the part's record lists its former names.  New snapshots get the current name, under which a
 * cluster without that record finds them too. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Warn about backups that cannot follow their data, because another part takes their name. */
void renamed_warn(struct apply *apply);

/* Write the records of the parts whose former names change with @apply. */
void renamed_put(struct draft *txn, const struct apply *apply);
