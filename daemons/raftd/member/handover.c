/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/member/handover.h"

#include "daemons/raftd/forward/daemon_health.h"
#include "daemons/raftd/member/suspect.h"

/* The raft id of the healthy voter with the longest replicated log, or 0. */
static uint64_t handover_choose_voter(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct core_peer_status best = {.id = 0}, at;
	struct link_peer *peer;

	TAILQ_FOREACH(peer, &raftd->link.peers, next)
		if (core_peer(raftd->node.store.core, peer->raft_id, &at) && at.is_voter &&
		    (best.id == 0 || at.match > best.match) &&
		    !daemon_health_has_trouble(&raftd->node, peer->host) &&
		    !suspect_reason(raftd, &arena, peer->host, NULL))
			best = at;
	return best.id;
}

int handover_begin(struct raftd *raftd, const char *to, struct jaco_err *err)
{
	struct link_peer *peer = to ? link_find(&raftd->link, to) : NULL;
	uint64_t id = peer ? peer->raft_id : to ? 0 : handover_choose_voter(raftd);
	struct core_peer_status at;

	if (to && !peer)
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "%s is not another member", to);
	if (peer && store_is_leader(&raftd->node.store) &&
	    !(core_peer(raftd->node.store.core, id, &at) && at.is_voter))
		return jaco_err_set(err, JACO_NODE_NOT_FOUND,
				    "%s is not a voter, so it cannot become the leader; `jaco "
				    "cluster status` shows the voters",
				    to);
	if (id == 0)
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no other voter");
	return store_transfer(&raftd->node.store, id, err);
}
