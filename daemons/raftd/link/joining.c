/* SPDX-License-Identifier: Apache-2.0
 *
 * joining.c - a stranger's side of a join: believe the certificate, compare clocks, then ask. */
#include <string.h>

#include "daemons/raftd/link/conn.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/release.h"
#include "libjaco/wire/tls.h"

struct link_joining {
	struct link_conn *conn;
	struct ssl_ctx_st *context;
	char ca_fingerprint[IDENTITY_FINGERPRINT_TEXT];
	const struct wire_raft_join *req; /* the caller's; good until answered */
	link_reply_fn *on_reply;
	void *ctx;
	bool is_asked;
	struct jaco_addr at;
};

static bool admit(struct link_conn *conn, struct jaco_err *err)
{
	if (tls_is_vouched_by(&conn->tls, conn->joining->ca_fingerprint))
		return true;
	jaco_err_set(err, JACO_PERMISSION_DENIED,
		     "that server has no certificate from the cluster that issued the token; "
		     "nothing was sent");
	return false;
}

static void on_answer(void *ctx, const void *out, const struct jaco_err *err)
{
	struct link_joining *joining = ctx;
	link_reply_fn *on_reply = joining->on_reply;

	joining->on_reply = NULL;
	if (on_reply)
		on_reply(joining->ctx, out, err); /* may cancel, which releases us */
}

/* A member may join its own cluster again once that was recovered without it, in a later epoch. */
static int check(struct link_conn *conn, const struct wire_raft_hello *hello, struct jaco_err *err)
{
	const struct node *node = conn->link->node;
	int64_t skew = jaco_time_skew_ms(hello->clock);

	if (jaco_release_check(hello->host, hello->version, hello->knows, err) < 0)
		return jaco_err_pass(err);
	if (skew > LINK_SKEW_MAX_MS || skew < -LINK_SKEW_MAX_MS)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the clock of %s is %lld s %s this node's: set the clocks "
				    "(chrony, systemd-timesyncd) and join again",
				    hello->host, (long long)(skew < 0 ? -skew : skew) / 1000,
				    skew < 0 ? "behind" : "ahead of");
	if (node->is_initialised && !node->removed[0] &&
	    (!jaco_str_eq(hello->cluster_id, node->cluster_id) || hello->epoch <= node->epoch))
		return jaco_err_set(err, JACO_CLUSTER_ALREADY_INITIALIZED,
				    "this node already belongs to cluster %s: run `jaco node "
				    "remove %s` on another member first",
				    node->cluster_id, node->host);
	return 0;
}

static void on_ready(struct link_conn *conn, const struct wire_raft_hello *hello)
{
	struct link_joining *joining = conn->joining;

	joining->is_asked = true;
	conn_ask(conn, "raft.join", &wire_raft_join_desc, joining->req, &wire_raft_joined_desc,
		 on_answer, joining);
}

/* A refused or lost connection says neither where to nor what to do. */
static void say_unreachable(const struct link_joining *joining, struct jaco_err *err)
{
	char at[JACO_ADDR_TEXT_BYTES];
	int reason = err->sys_errno;

	jaco_addr_render(at, &joining->at);
	jaco_err_set(err, JACO_UNAVAILABLE,
		     "cannot reach the cluster at %s: %s. Start jaco-raftd there, open TCP port %u "
		     "in the firewalls between the two, then join again",
		     at, strerror(reason), (unsigned)jaco_addr_port(&joining->at));
}

static void on_over(struct link_conn *conn, const struct jaco_err *err)
{
	struct link_joining *joining = conn->joining;
	struct jaco_err why = *err;

	if (!joining)
		return;
	if (!joining->is_asked && why.sys_errno)
		say_unreachable(joining, &why);
	conn->joining = NULL;
	joining->conn = NULL;
	if (!joining->is_asked && joining->on_reply)
		on_answer(joining, NULL, &why);
	jaco_tls_context_free(joining->context);
	jaco_free(joining);
}

static const struct conn_kind as_stranger = {
	.admit = admit, .check = check, .on_ready = on_ready, .on_over = on_over};

struct link_joining *link_join(struct link *link, const char *addr, const char *ca_fingerprint,
			       const struct wire_raft_join *req, link_reply_fn *on_reply, void *ctx,
			       struct jaco_err *err)
{
	struct link_joining *joining;
	struct ssl_ctx_st *context;
	struct jaco_addr at;
	bool pending = false;
	int fd;

	if (jaco_addr_parse(&at, addr, 0, err) < 0 ||
	    tls_context_new(&context, NULL, NULL, NULL, err) < 0)
		return NULL;
	fd = jaco_sock_connect(&at, &pending, err);
	if (fd < 0) {
		jaco_tls_context_free(context);
		return NULL;
	}
	joining = jaco_alloc(sizeof(*joining));
	*joining = (struct link_joining){
		.context = context, .req = req, .on_reply = on_reply, .ctx = ctx, .at = at};
	(void)jaco_str_copy(joining->ca_fingerprint, sizeof(joining->ca_fingerprint),
			    ca_fingerprint);
	joining->conn = conn_new(link, &as_stranger, context, fd, pending, NULL);
	if (!joining->conn) {
		jaco_tls_context_free(context);
		jaco_free(joining);
		jaco_err_set(err, JACO_UNAVAILABLE, "cannot set up TLS");
		return NULL;
	}
	joining->conn->joining = joining;
	return joining;
}

bool link_join_is_asked(const struct link_joining *joining)
{
	return joining->is_asked;
}

void link_join_cancel(struct link_joining *joining)
{
	struct jaco_err err = JACO_ERR_INIT;

	joining->on_reply = NULL;
	jaco_err_set(&err, JACO_UNAVAILABLE, "cancelled");
	if (joining->conn)
		conn_end(joining->conn, &err);
}
