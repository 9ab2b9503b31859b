/* SPDX-License-Identifier: Apache-2.0
 *
 * duplicate.c - decides which of two machines with one key is the member. */
#include "daemons/raftd/link/duplicate.h"

#include "daemons/raftd/link/conn.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"

#define CONFIRM_MS 3000 /* frames that an ended process has left behind arrive sooner */
#define HOLD_MS    5000 /* a busy member may be silent this long without losing its place */
#define RECENT_MS  5000 /* a refused machine retries every second */

static bool duplicate_is_recent(const struct link *link, struct jaco_time time, int64_t ms)
{
	return time.ns != 0 && jaco_time_diff_ms(jaco_loop_now(link->loop), time) <= ms;
}

void duplicate_note(const struct link *link, struct link_duplicate *duplicate, const char *addr)
{
	(void)jaco_str_copy(duplicate->addr, sizeof(duplicate->addr), addr);
	duplicate->seen = jaco_loop_now(link->loop);
}

const char *duplicate_find(const struct link *link, const struct link_duplicate *duplicate)
{
	return duplicate_is_recent(link, duplicate->seen, RECENT_MS) ? duplicate->addr : NULL;
}

bool duplicate_is_disputed(const struct link *link)
{
	return !link->node->is_duplicate && duplicate_is_recent(link, link->disputed, RECENT_MS);
}

/* The live connection on which @peer was last heard with an address other than @addr, or NULL. */
static const struct link_conn *duplicate_find_holder(const struct link_peer *peer, const char *addr)
{
	const struct link_conn *conn, *holder = NULL;

	TAILQ_FOREACH(conn, &peer->link->conns, next)
		if (conn->peer == peer && conn->is_ready && !conn_is_over(conn) &&
		    conn->peer_addr[0] && !jaco_str_eq(conn->peer_addr, addr) &&
		    duplicate_is_recent(peer->link, conn->heard, HOLD_MS) &&
		    (!holder || jaco_time_before(holder->heard, conn->heard)))
			holder = conn;
	return holder;
}

bool duplicate_is_refused(struct link_conn *conn, const struct wire_raft_hello *hello,
			  struct wire_raft_duplicate *out_notice, const char **out_loser)
{
	struct link *link = conn->link;
	struct link_peer *peer = conn->peer;
	const struct link_conn *holder =
		hello->peer_addr ? duplicate_find_holder(peer, hello->peer_addr) : NULL;

	*out_notice = (struct wire_raft_duplicate){.address = NULL};
	*out_loser = NULL;
	if (hello->duplicate) {
		if (!duplicate_find(link, &peer->duplicate))
			jaco_log_warning("a second machine has the identity of a member",
					 KV_STR(peer, peer->host), KV_STR(address, conn->from));
		duplicate_note(link, &peer->duplicate, conn->from);
		return true;
	}
	if (!holder)
		return false;
	/* If both start together, members may meet them in different orders; the record decides. */
	if (jaco_str_eq(hello->peer_addr, peer->recorded)) {
		*out_loser = holder->peer_addr;
		return false;
	}
	if (!jaco_str_eq(duplicate_find(link, &peer->claim), hello->peer_addr))
		peer->claimed_since = jaco_loop_now(link->loop);
	duplicate_note(link, &peer->claim, hello->peer_addr);
	out_notice->address = holder->peer_addr;
	out_notice->confirmed = jaco_str_eq(holder->peer_addr, peer->recorded) &&
				jaco_time_diff_ms(holder->heard, peer->claimed_since) >= CONFIRM_MS;
	return true;
}
