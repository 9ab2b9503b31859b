/* SPDX-License-Identifier: Apache-2.0
 *
 * node.h - this node's identity and its copies of the replicated and the observed state. */
#pragma once

#include "daemons/raftd/observed/record.h"
#include "daemons/raftd/store/store.h"
#include "daemons/raftd/store/watch.h"
#include "libjaco/base/limits.h"
#include "libjaco/daemon/daemon.h"

struct node {
	struct jaco_daemon *daemon;
	char host[JACO_HOST_MAX + 1];
	char dir[512];                     /* raftd's directory below data_dir */
	char peer_addr[JACO_ADDR_MAX + 1]; /* where members connect; "" while not listening */
	uint32_t knows;                    /* its level (libjaco/model/release.h) */
	bool is_initialised;               /* /cluster/meta exists */
	char cluster_id[37];
	uint64_t epoch;              /* cluster epoch; 0: none yet */
	char removed[JACO_TEXT_MAX]; /* why this node was removed; "" if it was not */
	bool is_duplicate;           /* with @removed: another machine has its identity */
	char duplicate[JACO_ADDR_MAX + 1]; /* address of a refused machine with its identity */
	struct jaco_err behind;            /* why it receives no changes (member/lag.h) */
	char via[JACO_HOST_MAX + 1]; /* with @behind: a voter that reaches it and the leader */
	uint64_t alive;              /* incremented to refute a suspicion that this node is down */
	struct store store;      /* open once this node belongs to a raft group */
	struct records records;
	struct watch_hub hub;
};
