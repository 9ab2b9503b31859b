/* SPDX-License-Identifier: Apache-2.0
 *
 * inherit.h - carries the state of a deployment over to its next revision. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* `jaco scale` holds until an apply changes the number; restart counts go on. */
void inherit_overrides(const struct apply *apply, struct wire_deployment *deployment);

/* What the revision takes over from the one before. */
void inherit_revision(struct apply *apply, struct wire_deployment *deployment, struct draft *txn);

/* Who causes the new revision, and its commit: that of the request, or of the files that it has. */
struct wire_provenance *inherit_provenance(const struct apply *apply);
