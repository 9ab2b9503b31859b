/* SPDX-License-Identifier: Apache-2.0
 *
 * link.c - begins and ends.  Who the members are: members.c; what is said to them: peer.c; who may
 * call: accept.c. */
#include "daemons/raftd/link/link.h"

#include "daemons/raftd/link/conn.h"
#include "daemons/raftd/link/introduction.h"
#include "daemons/raftd/link/peer.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/life.h"
#include "libjaco/wire/tls.h"

static void on_beat(struct jaco_timer *timer, void *ctx)
{
	struct link *link = ctx;
	struct link_peer *peer;

	TAILQ_FOREACH (peer, &link->peers, next) {
		peer_send_heartbeat(peer);
		introduction_ask(peer);
	}
	if (!TAILQ_EMPTY(&link->peers))
		jaco_timer_arm(timer, LINK_BEAT_MS);
}

static int load(struct link *link, struct ssl_ctx_st **out_context, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf ca = JACO_BUF_INIT, cert = JACO_BUF_INIT,
					    key = JACO_BUF_SECRET(0);

	if (identity_read(link->node->dir, "ca.crt", &ca, err) < 0 ||
	    identity_read(link->node->dir, "node.crt", &cert, err) < 0 ||
	    identity_read(link->node->dir, "node.key", &key, err) < 0)
		return jaco_err_pass(err);
	return tls_context_new(out_context, jaco_buf_str(&cert), jaco_buf_str(&key),
			       jaco_buf_str(&ca), err);
}

int link_start(struct link *link, struct jaco_err *err)
{
	if (link->context)
		return 0;
	if (load(link, &link->context, err) < 0)
		return -(int)err->code;
	link_sync(link);
	return 0;
}

int link_renew(struct link *link, struct jaco_err *err)
{
	struct ssl_ctx_st *old = link->context;

	if (!old)
		return 0;
	if (load(link, &link->context, err) < 0)
		return jaco_err_pass(err);
	jaco_tls_context_free(old); /* connections hold a reference of their own */
	return 0;
}

void link_stop(struct link *link)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct link_conn *conn;

	jaco_err_set(&err, JACO_UNAVAILABLE, "this node is no longer a member");
	while (!TAILQ_EMPTY(&link->peers))
		peer_forget(TAILQ_FIRST(&link->peers));
	TAILQ_FOREACH (conn, &link->conns, next)
		if (!conn->joining)
			conn_end(conn, &err);
	jaco_tls_context_free(link->context);
	link->context = NULL;
	link->introduction.by = 0;
	jaco_timer_disarm(&link->beat);
}

int link_open(struct link *link, struct node *node, const struct link_events *events,
	      struct raftd *raftd, struct jaco_err *err)
{
	char path[640];

	*link = (struct link){.node = node,
			      .raftd = raftd,
			      .loop = &node->daemon->loop,
			      .events = events,
			      .listen_fd = -1};
	TAILQ_INIT(&link->peers);
	TAILQ_INIT(&link->conns);
	jaco_timer_init(link->loop, &link->beat, on_beat, link);
	(void)jaco_str_format(path, sizeof(path), "%s/node.crt", node->dir);
	return jaco_fs_exists(path) ? link_start(link, err) : 0;
}

void link_close(struct link *link)
{
	struct link_conn *conn;
	struct link_peer *peer;
	struct jaco_err err = JACO_ERR_INIT;

	if (!link->loop)
		return;
	jaco_err_set(&err, JACO_UNAVAILABLE, "raftd is stopping");
	link_unlisten(link);
	TAILQ_FOREACH (conn, &link->conns, next)
		conn_end(conn, &err);
	while ((peer = TAILQ_FIRST(&link->peers)))
		peer_forget(peer);
	jaco_life_settle(link->loop);
	jaco_timer_fini(&link->beat);
	jaco_tls_context_free(link->context);
	jaco_buf_fini(&link->frame);
	link->loop = NULL;
}
