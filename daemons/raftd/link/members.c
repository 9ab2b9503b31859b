/* SPDX-License-Identifier: Apache-2.0
 *
 * members.c - the list of peers follows /node/, or what the join left before there is one. */
#include "daemons/raftd/link/members.h"

#include <string.h>

#include "daemons/raftd/link/peer.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define PEERS_BYTES_MAX (256 * 1024)

bool members_is_introduced(const struct link *link, const char *host)
{
	const struct link_introduction *leader = &link->introduction;

	return leader->by != 0 && link->node->store.machine.applied < leader->revision &&
	       jaco_str_eq(leader->host, host);
}

static void keep_peer(struct link *link, const char *host, uint64_t raft_id, const char *addr,
		      const char *fingerprint)
{
	struct link_peer *peer = link_find(link, host);

	if (!fingerprint || strcmp(host, link->node->host) == 0)
		return;
	if (peer && (peer->raft_id != raft_id || strcmp(peer->fingerprint, fingerprint) != 0)) {
		peer_forget(peer); /* removed and joined again */
		peer = NULL;
	}
	if (!peer)
		peer = peer_new(link, host, raft_id, fingerprint);
	peer->is_marked = true;
	/* what the record says counts when it changes: the member itself may have told better
	 * since */
	if (addr && strcmp(peer->recorded, addr) != 0) {
		(void)jaco_str_copy(peer->recorded, sizeof(peer->recorded), addr);
		peer_redirect(peer, addr);
	}
}

static void sync_from_store(struct link *link)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct core_status status = store_status(&link->node->store);
	char key[JACO_KEY_MAX + 1] = "";
	struct jaco_err err = JACO_ERR_INIT;
	struct link_peer *peer;
	struct wire_node node;
	int rc;

	while ((rc = store_next(&link->node->store, "/node/", key, &wire_node_desc, &arena, &node,
				NULL, &err)) > 0)
		if (!members_is_introduced(link, node.host))
			keep_peer(link, node.host, node.raft_id, node.peer_addr,
				  node.key_fingerprint);
	/* a member that is leaving must still hear how raft lets it go */
	TAILQ_FOREACH (peer, &link->peers, next)
		if (rc < 0 || core_conf_find(status.conf, peer->raft_id))
			peer->is_marked = true;
}

bool link_has_peers_file(const struct link *link)
{
	char path[640];

	(void)jaco_str_format(path, sizeof(path), "%s/peers", link->node->dir);
	return jaco_fs_exists(path);
}

/* False: there is none. */
static bool read_file(const struct link *link, struct jaco_arena *arena,
		      struct wire_raft_peers *out)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	char path[640];

	if (!link_has_peers_file(link))
		return false;
	(void)jaco_str_format(path, sizeof(path), "%s/peers", link->node->dir);
	if (jaco_fs_read(path, PEERS_BYTES_MAX, &packed, &err) >= 0 &&
	    jaco_unpack(&wire_raft_peers_desc, packed.data, packed.n, arena, out, &err) >= 0)
		return true;
	JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot read the peer list saved by the join", &err);
	return false;
}

uint64_t link_joined_at(const struct link *link)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_raft_peers list;

	return read_file(link, &arena, &list) && list.revision ? list.revision : UINT64_MAX;
}

static void sync_from_file(struct link *link)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_raft_peers list;

	if (!read_file(link, &arena, &list))
		return;
	for (size_t i = 0; i < list.peers.n; i++)
		if (!members_is_introduced(link, list.peers.v[i].host))
			keep_peer(link, list.peers.v[i].host, list.peers.v[i].raft_id,
				  list.peers.v[i].peer_addr, list.peers.v[i].fingerprint);
}

static void members_mark(struct link *link)
{
	struct link_peer *peer;

	TAILQ_FOREACH (peer, &link->peers, next)
		peer->is_marked = false;
	if (link->node->is_initialised)
		sync_from_store(link);
	else
		sync_from_file(link);
}

static void members_mark_introduced(struct link *link)
{
	struct link_introduction *leader = &link->introduction;
	const struct link_peer *by = link_find_id(link, leader->by);

	if (by && by->is_marked && members_is_introduced(link, leader->host)) {
		keep_peer(link, leader->host, leader->raft_id, leader->addr, leader->fingerprint);
		return;
	}
	leader->by = 0;
	members_mark(link); /* this node's own record of that host counts again */
}

void link_sync(struct link *link)
{
	struct link_peer *peer, *following;

	if (!link->context)
		return;
	members_mark(link);
	if (link->introduction.by != 0)
		members_mark_introduced(link);
	for (peer = TAILQ_FIRST(&link->peers); peer; peer = following) {
		following = TAILQ_NEXT(peer, next);
		if (!peer->is_marked)
			peer_forget(peer);
	}
}
