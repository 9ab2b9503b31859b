/* SPDX-License-Identifier: Apache-2.0
 *
 * peer.c - connects and reconnects to a member, and sends messages to it. */
#include "daemons/raftd/link/peer.h"

#include <errno.h>
#include <string.h>

#include "daemons/raftd/link/conn.h"
#include "daemons/raftd/link/duplicate.h"
#include "daemons/raftd/link/names.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/release.h"

#define RETRY_FIRST_MS  50
#define RETRY_MAX_MS    1000
#define RETRY_NAT_MS    30000 /* while a member behind NAT is reached over its connection */
#define HOSTS_PATH      "/etc/hosts"
#define HOSTS_BYTES_MAX (1024 * 1024)

struct link_peer *link_find(struct link *link, const char *host)
{
	struct link_peer *peer;

	TAILQ_FOREACH(peer, &link->peers, next)
		if (strcmp(peer->host, host) == 0)
			return peer;
	return NULL;
}

struct link_peer *link_find_id(struct link *link, uint64_t raft_id)
{
	struct link_peer *peer;

	TAILQ_FOREACH(peer, &link->peers, next)
		if (peer->raft_id == raft_id)
			return peer;
	return NULL;
}

/* The connection to send on, or NULL if the peer is not connected. */
static struct link_conn *peer_active_conn(const struct link_peer *peer)
{
	if (peer->conn && peer->conn->is_ready && !conn_is_over(peer->conn))
		return peer->conn;
	return peer->back;
}

bool link_is_up(const struct link_peer *peer)
{
	return peer_active_conn(peer) != NULL;
}

bool link_is_dark(const struct link_peer *peer)
{
	return !peer->is_behind && !peer->has_kernel &&
	       (!peer->conn || peer->conn->tls.chan.is_connecting);
}

bool link_is_too_old(const struct link_peer *peer)
{
	return peer->knows >= 0 && jaco_release_is_too_old(peer->knows);
}

bool link_is_heard(const struct link_peer *peer, int64_t ms)
{
	return peer->heard.ns != 0 &&
	       jaco_time_diff_ms(jaco_loop_now(peer->link->loop), peer->heard) <= ms;
}

/* --- notifications and requests --- */

void link_send(struct link_peer *peer, const char *method, const struct jaco_desc *desc,
	       const void *msg)
{
	conn_notify(peer_active_conn(peer), method, desc, msg, false);
}

void link_tell(struct link_conn *conn, const char *method, const struct jaco_desc *desc,
	       const void *msg)
{
	conn_notify(conn, method, desc, msg, false);
}

void link_queue(struct link_peer *peer, const char *method, const struct jaco_desc *desc,
		const void *msg)
{
	conn_notify(peer_active_conn(peer), method, desc, msg, true);
}

void link_flush(struct link *link)
{
	struct link_peer *peer;

	TAILQ_FOREACH(peer, &link->peers, next)
		if (link_is_up(peer))
			tls_flush(&peer_active_conn(peer)->tls);
}

int link_ask(struct link_peer *peer, const char *method, const struct jaco_desc *desc,
	     const void *msg, const struct jaco_desc *out, link_reply_fn *on_reply, void *ctx,
	     struct jaco_err *err)
{
	if (!link_is_up(peer))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not connected", peer->host);
	if (!conn_may_ask(peer_active_conn(peer)))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not responding", peer->host);
	conn_ask(peer_active_conn(peer), method, desc, msg, out, on_reply, ctx);
	return 0;
}

/* A learner keeps its leader however long that is silent, so the core's word is not enough. */
static uint64_t peer_heard_leader(struct link *link)
{
	uint64_t id = store_status(&link->node->store).leader;
	const struct link_peer *leader = link_find_id(link, id);

	return !leader || link_is_heard(leader, LINK_SILENCE_MS) ? id : 0;
}

void peer_send_heartbeat(struct link_peer *peer)
{
	struct store *store = &peer->link->node->store;
	struct wire_raft_beat beat = {.clock = (uint64_t)jaco_time_wall_ms(),
				      .alive = peer->link->node->alive};

	if (store->is_open) {
		beat.applied = store->machine.applied;
		beat.commit = store_status(store).commit;
		beat.leader = peer_heard_leader(peer->link);
	}
	beat.duplicate = duplicate_find(peer->link, &peer->duplicate);
	link_send(peer, "raft.beat", &wire_raft_beat_desc, &beat);
}

/* --- identity --- */

int peer_check_hello(struct link_peer *peer, const struct wire_raft_hello *hello,
		     struct jaco_err *err)
{
	const struct node *node = peer->link->node;

	if (strcmp(hello->host, peer->host) != 0)
		return jaco_err_set(err, JACO_PERMISSION_DENIED, "%s identifies itself as %s",
				    peer->host, hello->host);
	if (node->cluster_id[0] && hello->cluster_id &&
	    strcmp(hello->cluster_id, node->cluster_id) != 0)
		return jaco_err_set(err, JACO_PERMISSION_DENIED, "%s belongs to cluster %s",
				    hello->host, hello->cluster_id);
	/* The epoch is not checked: a lagging member may not know the new one yet.  A node that
	 * stays in an old epoch is not a member, so its certificate is already refused. */
	peer->knows = hello->knows;
	(void)jaco_str_copy(peer->version, sizeof(peer->version), hello->version);
	return jaco_release_check(peer->host, peer->version, hello->knows, err);
}

void peer_learn(struct link_peer *peer, const struct wire_raft_hello *hello)
{
	peer->skew_ms = (int64_t)hello->clock - jaco_time_wall_ms();
	if (peer->incarnation != hello->incarnation)
		peer->incarnation_at = jaco_time_now();
	peer->incarnation = hello->incarnation;
	(void)jaco_str_copy(peer->boot_id, sizeof(peer->boot_id),
			    hello->boot_id ? hello->boot_id : "");
}

/* --- connecting --- */

static bool peer_conn_check_key(struct link_conn *conn, struct jaco_err *err)
{
	char fingerprint[IDENTITY_FINGERPRINT_TEXT];

	if (tls_peer_key(&conn->tls, fingerprint) &&
	    strcmp(fingerprint, conn->peer->fingerprint) == 0)
		return true;
	jaco_err_set(err, JACO_PERMISSION_DENIED, "%s presented a key that is not %s's",
		     conn->peer->addr, conn->peer->host);
	return false;
}

static int peer_conn_check_hello(struct link_conn *conn, const struct wire_raft_hello *hello,
				 struct jaco_err *err)
{
	if (peer_check_hello(conn->peer, hello, err) < 0)
		return -(int)err->code;
	if (!hello->refused)
		return 0;
	conn->link->events->on_refused(conn->link->raftd, hello);
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "%s", hello->refused);
}

static void peer_conn_on_ready(struct link_conn *conn, const struct wire_raft_hello *hello)
{
	struct link_peer *peer = conn->peer;

	peer->back = NULL;
	peer->is_behind = false;
	peer_learn(peer, hello);
	peer->retry_ms = RETRY_FIRST_MS;
	/* the peer may have been found by name: from now on, use the address it reports */
	if (hello->peer_addr)
		(void)jaco_str_copy(peer->addr, sizeof(peer->addr), hello->peer_addr);
	jaco_log_info("connected to a member", KV_STR(peer, peer->host),
		      KV_STR(address, peer->addr));
	peer_send_heartbeat(peer);
	conn->link->events->on_peer_up(conn->link->raftd, peer);
}

/* Reset the backoff and connect now, unless already connected. */
static void peer_reconnect_now(struct link_peer *peer)
{
	peer->retry_ms = RETRY_FIRST_MS;
	jaco_timer_arm(&peer->retry, 0);
}

/* Outbound connections fail: fall back to a connection that the peer opened, if there is one.  That
 * of a dead peer is silent, and outlasts ours by some seconds. */
static void peer_use_inbound(struct link_peer *peer)
{
	struct link_conn *conn;

	if (peer->back || (!peer->is_behind && !link_is_heard(peer, LINK_SILENCE_MS)))
		return;
	TAILQ_FOREACH(conn, &peer->link->conns, next)
		if (conn->peer == peer && conn->kind->is_accepted && conn->is_ready &&
		    !conn_is_over(conn))
			peer->back = conn; /* the last one is the newest */
	if (!peer->back)
		return;
	peer->is_behind = true;
	jaco_log_info("reaching a member over its incoming connection", KV_STR(peer, peer->host),
		      KV_STR(address, peer->addr));
	peer_send_heartbeat(peer);
	peer->link->events->on_peer_up(peer->link->raftd, peer);
}

void peer_on_inbound_closed(struct link_peer *peer, const struct link_conn *conn)
{
	if (peer->back != conn)
		return;
	peer->back = NULL;
	peer->link->events->on_peer_down(peer->link->raftd, peer);
	peer_reconnect_now(peer);
}

static void peer_conn_on_closed(struct link_conn *conn, const struct jaco_err *err)
{
	struct link *link = conn->link;
	struct link_peer *peer = conn->peer;

	if (peer->conn != conn)
		return;
	peer->conn = NULL;
	peer->has_kernel = err->sys_errno != ETIMEDOUT && err->sys_errno != EHOSTUNREACH &&
			   err->sys_errno != ENETUNREACH;
	if (conn->is_ready)
		JACO_LOG_FAILURE(JACO_LOG_INFO, "lost the connection to a member", err,
				 KV_STR(peer, peer->host));
	jaco_timer_arm(&peer->retry,
		       peer->retry_ms / 2 + jaco_random_below((uint32_t)peer->retry_ms / 2 + 1));
	peer->retry_ms = jaco_time_backoff(peer->retry_ms, RETRY_MAX_MS);
	if (conn->is_ready)
		link->events->on_peer_down(link->raftd, peer);
	else
		peer_use_inbound(peer);
	if (peer->back)
		jaco_timer_arm(&peer->retry, RETRY_NAT_MS);
}

static const struct conn_kind to_member = {.admit = peer_conn_check_key,
					   .check = peer_conn_check_hello,
					   .on_ready = peer_conn_on_ready,
					   .on_over = peer_conn_on_closed};

/* Use the last known address.  If that keeps failing, try /etc/hosts on every other attempt. */
static bool peer_find_address(struct link_peer *peer, struct jaco_addr *addr, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf hosts = JACO_BUF_INIT;
	bool is_known = jaco_addr_parse(addr, peer->addr, 0, err) >= 0;
	struct jaco_addr named;

	peer->by_name = !peer->by_name && peer->retry_ms >= RETRY_MAX_MS / 2;
	if (is_known && peer->by_name &&
	    jaco_fs_read(HOSTS_PATH, HOSTS_BYTES_MAX, &hosts, err) >= 0 &&
	    names_find(jaco_buf_str(&hosts), peer->host, jaco_addr_port(addr), &named))
		*addr = named;
	return is_known;
}

static void peer_connect(struct link_peer *peer)
{
	struct link *link = peer->link;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_addr addr, own;
	bool pending = false;
	int fd = -1;

	if (peer->conn || !peer->addr[0])
		return;
	/* bind to our advertised address: a provider may filter packets from the primary address */
	if (peer_find_address(peer, &addr, &err))
		fd = jaco_sock_connect_from(
			jaco_addr_parse(&own, link->node->peer_addr, 0, NULL) >= 0 ? &own : NULL,
			&addr, &pending, &err);
	if (fd < 0) {
		peer->has_kernel = err.sys_errno == ECONNREFUSED;
		jaco_timer_arm(&peer->retry, peer->retry_ms);
		peer->retry_ms = jaco_time_backoff(peer->retry_ms, RETRY_MAX_MS);
		peer_use_inbound(peer);
		return;
	}
	peer->conn = conn_new(link, &to_member, link->context, fd, pending, peer);
}

static void peer_on_retry(struct jaco_timer *timer, void *ctx)
{
	peer_connect(ctx);
}

/* Skip our own backoff and also abort a pending connect(2), since the kernel retransmits a lost SYN
 * only after seconds. */
void peer_on_inbound(struct link_peer *peer)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (peer->is_behind)
		peer_use_inbound(peer);
	if (peer->conn && !peer->conn->tls.chan.is_connecting)
		return;
	jaco_err_set(&err, JACO_UNAVAILABLE, "%s is reachable now", peer->host);
	if (peer->conn)
		conn_end(peer->conn, &err);
	peer_reconnect_now(peer);
}

/* --- lifecycle --- */

struct link_peer *peer_new(struct link *link, const char *host, uint64_t raft_id,
			   const char *fingerprint)
{
	struct link_peer *peer = jaco_alloc(sizeof(*peer));

	*peer = (struct link_peer){.link = link,
				   .raft_id = raft_id,
				   .retry_ms = RETRY_FIRST_MS,
				   .knows = -1,
				   .liveness = JACO_LIVENESS_SUSPECT,
				   .heard = jaco_loop_now(link->loop),
				   .since_ms = jaco_time_wall_ms()};
	(void)jaco_str_copy(peer->host, sizeof(peer->host), host);
	(void)jaco_str_copy(peer->fingerprint, sizeof(peer->fingerprint), fingerprint);
	jaco_timer_init(link->loop, &peer->retry, peer_on_retry, peer);
	TAILQ_INSERT_TAIL(&link->peers, peer, next);
	jaco_timer_arm_if_idle(&link->beat, LINK_BEAT_MS);
	return peer;
}

void peer_forget(struct link_peer *peer)
{
	struct link *link = peer->link;
	struct jaco_err err = JACO_ERR_INIT;
	struct link_conn *conn;

	jaco_err_set(&err, JACO_UNAVAILABLE, "%s is no longer a member", peer->host);
	TAILQ_FOREACH(conn, &link->conns, next)
		if (conn->peer == peer)
			conn_end(conn, &err);
	TAILQ_FOREACH(conn, &link->conns, next)
		if (conn->peer == peer)
			conn->peer = NULL; /* the connection has ended but is not freed yet */
	TAILQ_REMOVE(&link->peers, peer, next);
	jaco_timer_fini(&peer->retry);
	jaco_free(peer);
}

void peer_redirect(struct link_peer *peer, const char *addr)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (!addr || !*addr || strcmp(peer->addr, addr) == 0)
		return;
	(void)jaco_str_copy(peer->addr, sizeof(peer->addr), addr);
	jaco_err_set(&err, JACO_UNAVAILABLE, "%s moved to %s", peer->host, addr);
	if (peer->conn)
		conn_end(peer->conn, &err);
	peer_reconnect_now(peer);
}
