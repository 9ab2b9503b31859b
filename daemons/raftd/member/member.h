/* SPDX-License-Identifier: Apache-2.0
 *
 * member.h - the leader keeps the raft membership in sync with /node/, using member_plan.h. */
#pragma once

#include <stdint.h>

struct raftd;

#define MEMBER_MS 200

void member_init(struct raftd *raftd);

/* Reconcile now.  Call when the leader, the members or this node's own details have changed. */
void member_poke(struct raftd *raftd);

/* The level of this release, for node.knows. */
uint32_t member_get_level(void);

/* Read this node's jacod.yaml, for node.settings.  The result is @raftd->settings, or NULL. */
const char *member_read_settings(struct raftd *raftd);

/* Call after entries were committed.  If they complete a membership change, the next one starts at
 * once: growing from one voter to three passes through two, where any failure stops the cluster. */
void member_applied(struct raftd *raftd);
