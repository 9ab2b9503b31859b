/* SPDX-License-Identifier: Apache-2.0
 *
 * caught_up.h - hides this node's state from its daemons until the state has caught up.
 *
 * A log replay shows deployments that were deleted long ago.  A daemon that acted on them would
 * create networks in subnets that others use now.  So watches are paused from opening the store
 * until it holds what the leader had committed by then, and daemons keep their last known state.
 * After CAUGHT_UP_MS without a leader, the local state is used as it is, except on a node that has
 * joined and never caught up: its state was never complete. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/io/loop.h"

#define CAUGHT_UP_MS 5000

struct raftd;

struct caught_up {
	bool is_waiting;
	bool has_joined; /* joined, but never caught up; survives restarts */
	uint64_t target; /* for a leader: last log index at open; 0: unknown */
	struct jaco_time since;
	struct jaco_timer timer;
};

void caught_up_init(struct raftd *raftd);

/* Mark this node as joining.  Call before its raft group is created. */
int caught_up_join(struct raftd *raftd, struct jaco_err *err);

/* Pause watches.  Call after opening the store. */
void caught_up_begin(struct raftd *raftd);

/* Resume watches if the state has caught up.  Call after applying entries. */
void caught_up_check(struct raftd *raftd);

/* Has this node applied everything that the leader has committed? */
bool caught_up_with_leader(struct raftd *raftd);

/* Why this node has no current state, and what to do. */
const char *caught_up_explain(const struct raftd *raftd, struct jaco_arena *arena);

/* Did this node join, but never receive any state?  Then it must not create a cluster. */
bool caught_up_has_no_state(const struct raftd *raftd);
#define CAUGHT_UP_NO_STATE                                                                         \
	"is a member but has not received the cluster state yet: start the other members"
