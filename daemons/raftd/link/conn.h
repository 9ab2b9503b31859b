/* SPDX-License-Identifier: Apache-2.0
 *
 * conn.h - inside link/: one connection, its hello, its questions under way. */
#pragma once

#include "daemons/raftd/link/link.h"
#include "libjaco/io/life.h"
#include "libjaco/io/sock.h"

struct link_conn;

struct link_pending {
	TAILQ_ENTRY(link_pending) next;
	uint32_t id;
	const struct jaco_desc *out;
	link_reply_fn *on_reply;
	void *ctx;
};

/* Who is at the other end, and what follows: one for members that are called (peer.c), for whoever
 * calls (accept.c), and for the member that a stranger asks to be taken in (joining.c). */
struct conn_kind {
	bool is_accepted; /* they called */
	/* Its certificate is known.  False: whoever this is, it is not the one that was meant. */
	bool (*admit)(struct link_conn *conn, struct jaco_err *err);
	int (*check)(struct link_conn *conn, const struct wire_raft_hello *hello,
		     struct jaco_err *err);
	void (*on_ready)(struct link_conn *conn, const struct wire_raft_hello *hello);
	void (*on_over)(struct link_conn *conn, const struct jaco_err *err);
};

struct link_conn {
	TAILQ_ENTRY(link_conn) next;
	struct jaco_life life;
	struct link *link;
	struct tls tls;
	const struct conn_kind *kind;
	struct link_peer *peer; /* who called: once the certificate is known; NULL: a stranger */
	bool is_ready;          /* hello came and was good */
	bool is_choked;         /* it reads too little: ends with the next pass */
	bool is_nobody;         /* a certificate of this cluster's CA that is no member's */
	bool has_asked;         /* a stranger: its one question came; nobody: it was told why */
	bool is_duplicate;      /* refused as a member's second machine: its frames are ignored */
	char peer_addr[JACO_ADDR_MAX + 1]; /* from its hello; "": none */
	struct jaco_time heard;            /* its last frame */
	size_t n_pendings, n_calls;
	char from[JACO_ADDR_TEXT_BYTES]; /* who called: the address without the port */
	uint32_t next_id;
	TAILQ_HEAD(, link_pending) pendings;
	TAILQ_HEAD(, link_call) calls;
	TAILQ_HEAD(, link_asker) askers;
	struct link_joining *joining;
	struct jaco_timer deadline; /* of the handshake and hello; of a join's answer too */
};

/* Take over @take_fd; NULL when TLS cannot be had. */
struct link_conn *conn_new(struct link *link, const struct conn_kind *kind,
			   struct ssl_ctx_st *context, int take_fd, bool pending,
			   struct link_peer *peer);

/* Whoever called and has not shown the key of a member. */
bool conn_is_stranger(const struct link_conn *conn);

/* Its questions are answered with @err, its peer and its joining hear of it; nothing follows.  Not
 * from inside a function that sends: whoever sends goes on with what the callbacks may undo. */
void conn_end(struct link_conn *conn, const struct jaco_err *err);

static inline bool conn_is_over(const struct link_conn *conn)
{
	return jaco_life_is_over(&conn->life);
}
/* Send a notification; if @is_queued, only with tls_flush().  @conn may be NULL: it is lost. */
void conn_notify(struct link_conn *conn, const char *method, const struct jaco_desc *desc,
		 const void *msg, bool is_queued);
bool conn_may_ask(const struct link_conn *conn); /* fewer are under way than there may be */
void conn_ask(struct link_conn *conn, const char *method, const struct jaco_desc *desc,
	      const void *msg, const struct jaco_desc *out, link_reply_fn *on_reply, void *ctx);

/* accept.c */
void link_unlisten(struct link *link);
