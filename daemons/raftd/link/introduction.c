/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/link/introduction.h"

#include "daemons/raftd/link/members.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"

/* Does @peer, whose state is at @revision, follow a leader that is too new for this node? */
static bool introduction_is_needed(const struct link_peer *peer, uint64_t revision)
{
	const struct store *store = &peer->link->node->store;

	return store->is_open && revision > store->machine.applied && peer->leader != 0 &&
	       peer->leader != store->raft_id && !link_find_id(peer->link, peer->leader) &&
	       !members_is_introduced(peer->link, peer->host);
}

static void introduction_on_answer(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_raft_peers *list = out;
	const struct link_peer *peer = ctx; /* may be freed if the request failed */
	const struct wire_raft_peer *leader;
	struct link_introduction *kept;

	(void)err; /* the next heartbeat asks again */
	if (!list || list->peers.n != 1 || !introduction_is_needed(peer, list->revision))
		return;
	leader = &list->peers.v[0];
	if (leader->raft_id != peer->leader || jaco_str_eq(leader->host, peer->host))
		return;
	kept = &peer->link->introduction;
	*kept = (struct link_introduction){
		.by = peer->raft_id, .revision = list->revision, .raft_id = leader->raft_id};
	(void)jaco_str_copy(kept->host, sizeof(kept->host), leader->host);
	(void)jaco_str_copy(kept->addr, sizeof(kept->addr),
			    leader->peer_addr ? leader->peer_addr : "");
	(void)jaco_str_copy(kept->fingerprint, sizeof(kept->fingerprint), leader->fingerprint);
	jaco_log_notice("learned the leader's key from a member", KV_STR(peer, peer->host),
			KV_STR(host, leader->host));
	link_sync(peer->link);
}

void introduction_ask(struct link_peer *peer)
{
	struct wire_nothing nothing = {.has = 0};
	struct jaco_err ignored = JACO_ERR_INIT;

	if (introduction_is_needed(peer, peer->applied))
		(void)link_ask(peer, "raft.leader", &wire_nothing_desc, &nothing,
			       &wire_raft_peers_desc, introduction_on_answer, peer, &ignored);
}

void introduction_answer(struct link *link, struct link_call *call)
{
	const struct store *store = &link->node->store;
	const struct link_peer *leader =
		link->node->is_initialised ? link_find_id(link, store_status(store).leader) : NULL;
	struct wire_raft_peers list = {.has = 0};
	struct wire_raft_peer entry;

	/* pass on only what this node's own state says */
	if (leader && !members_is_introduced(link, leader->host)) {
		entry = (struct wire_raft_peer){.host = leader->host,
						.raft_id = leader->raft_id,
						.peer_addr = leader->addr[0] ? leader->addr : NULL,
						.fingerprint = leader->fingerprint};
		list.peers.v = &entry;
		list.peers.n = 1;
		list.revision = store->machine.applied;
	}
	link_answer(call, &wire_raft_peers_desc, &list);
}
