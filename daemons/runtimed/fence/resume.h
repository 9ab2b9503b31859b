/* SPDX-License-Identifier: Apache-2.0
 *
 * resume.h - serves node.resume: lets this node run its services without a majority.
 *
 * Only a person can know that the other nodes are off.  If that is wrong, a standby takes over, and
 * lacks all later writes.  So a file keeps the decision, also across a reboot, until the cluster
 * has recorded it.  That succeeds as soon as there is a majority, and ends it. */
#pragma once

#include "daemons/runtimed/slot/state.h"

bool resume_is_in_force(const struct runtimed *rt);

/* True if commits must not wait for the standby of @record. */
bool resume_releases(const struct runtimed *rt, const struct wire_standby *record);

/* True if the copy of @record may be an original with later writes, and must not be touched. */
bool resume_keeps(const struct runtimed *rt, const struct wire_standby *record);
