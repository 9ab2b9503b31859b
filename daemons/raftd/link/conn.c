/* SPDX-License-Identifier: Apache-2.0
 *
 * conn.c - frames over TLS: hello first, then notifications, questions and answers. */
#include "daemons/raftd/link/conn.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>

#include "daemons/raftd/link/duplicate.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/base/version.h"
#include "libjaco/io/fs.h"
#include "libjaco/wire/frame.h"

#define FRAME_MAX    (6 * 1024 * 1024) /* a snapshot chunk or a batch of entries, with heads */
#define QUEUE_MAX    (32u * 1024 * 1024)
#define HELLO_MS     10000
#define TCP_GIVE_UP_MS 5000 /* unacknowledged data: the path is gone (tcp(7) TCP_USER_TIMEOUT) */
#define STRANGER_MAX (64 * 1024)       /* a request to join is a few thousand bytes */
#define FRAME_KEEP_MAX (256 * 1024)      /* a larger frame buffer is freed after use */
#define ASKED_MAX    8192 /* questions under way in each direction: twice what submit.c lets wait */

bool conn_is_stranger(const struct link_conn *conn)
{
	return conn->kind->is_accepted && !conn->peer;
}

/* --- sending --- */

static bool may_send(struct link_conn *conn)
{
	if (conn_is_over(conn) || conn->is_choked)
		return false;
	if (jaco_chan_queued(&conn->tls.chan) <= QUEUE_MAX)
		return true;
	conn->is_choked = true;
	jaco_timer_arm(&conn->deadline, 0);
	return false;
}

static void conn_send(struct link_conn *conn, const struct jaco_buf *frame)
{
	if (may_send(conn))
		tls_send(&conn->tls, frame->data, frame->n);
}

void conn_notify(struct link_conn *conn, const char *method, const struct jaco_desc *desc,
		 const void *msg, bool is_queued)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_buf *frame;

	if (!conn)
		return;
	frame = &conn->link->frame;
	jaco_buf_reset(frame);
	jaco_frame_event(frame, 0, method);
	if (jaco_pack(frame, desc, msg, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot encode a message", &err,
				 KV_STR(method, method));
	else if (!is_queued)
		conn_send(conn, frame);
	else if (may_send(conn))
		tls_queue(&conn->tls, frame->data, frame->n);
	if (frame->cap > FRAME_KEEP_MAX)
		jaco_buf_fini(frame);
}

bool conn_may_ask(const struct link_conn *conn)
{
	return conn->n_pendings < ASKED_MAX;
}

void conn_ask(struct link_conn *conn, const char *method, const struct jaco_desc *desc,
	      const void *msg, const struct jaco_desc *out, link_reply_fn *on_reply, void *ctx)
{
	jaco_auto(jaco_buf) struct jaco_buf frame = JACO_BUF_INIT;
	struct link_pending *pending = jaco_alloc(sizeof(*pending));
	struct jaco_err err = JACO_ERR_INIT;

	*pending = (struct link_pending){
		.id = ++conn->next_id, .out = out, .on_reply = on_reply, .ctx = ctx};
	TAILQ_INSERT_TAIL(&conn->pendings, pending, next);
	conn->n_pendings++;
	jaco_frame_request(&frame, pending->id, method);
	if (jaco_pack(&frame, desc, msg, &err) >= 0)
		conn_send(conn, &frame);
	else
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot encode a request", &err,
				 KV_STR(method, method));
}

uint64_t link_call_from(const struct link_call *call)
{
	return call->conn && call->conn->peer ? call->conn->peer->raft_id : 0;
}

void link_answer(struct link_call *call, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf frame = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	if (call->conn) {
		jaco_frame_result(&frame, call->id);
		if (jaco_pack(&frame, desc, msg, &err) < 0) {
			link_refuse(call, &err);
			return;
		}
		conn_send(call->conn, &frame);
		TAILQ_REMOVE(&call->conn->calls, call, next);
		call->conn->n_calls--;
	}
	jaco_free(call);
}

void link_refuse(struct link_call *call, const struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf frame = JACO_BUF_INIT;

	if (call->conn) {
		jaco_frame_error(&frame, call->id, err);
		conn_send(call->conn, &frame);
		TAILQ_REMOVE(&call->conn->calls, call, next);
		call->conn->n_calls--;
	}
	jaco_free(call);
}

void link_asker_begin(struct link_asker *asker, struct link_conn *conn, void (*on_gone)(void *ctx),
		      void *ctx)
{
	*asker = (struct link_asker){.conn = conn, .on_gone = on_gone, .ctx = ctx};
	TAILQ_INSERT_TAIL(&conn->askers, asker, next);
}

void link_asker_end(struct link_asker *asker)
{
	if (asker->conn)
		TAILQ_REMOVE(&asker->conn->askers, asker, next);
	asker->conn = NULL;
}

/* --- receiving --- */

struct conn_method {
	const char *name; /* NULL ends a table */
	const struct jaco_desc *desc;
};

static const struct conn_method conn_requests[] = {
	{"raft.join", &wire_raft_join_desc},
	{"raft.submit", &wire_raft_submit_desc},
	{"raft.transfer", &wire_leader_transfer_desc},
	{"raft.probe", &wire_raft_probe_desc},
	{NULL, NULL},
};

static const struct conn_method conn_notices[] = {
	{"raft.message", &wire_raft_message_desc},
	{"raft.beat", &wire_raft_beat_desc},
	{"raft.duplicate", &wire_raft_duplicate_desc},
	{"raft.gossip", &wire_raft_gossip_desc},
	{"raft.digest", &wire_raft_digest_desc},
	{"raft.ask", &wire_raft_ask_desc},
	{"raft.told", &wire_raft_told_desc},
	{"raft.taken", &wire_raft_taken_desc},
	{NULL, NULL},
};

static const struct jaco_desc *conn_find_desc(const struct conn_method *row, const char *method)
{
	while (row->name && strcmp(row->name, method) != 0)
		row++;
	return row->desc;
}

static void take_reply(struct link_conn *conn, const struct jaco_frame *frame)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct link_pending *pending;
	void *out;

	TAILQ_FOREACH (pending, &conn->pendings, next)
		if (pending->id == frame->id)
			break;
	if (!pending)
		return;
	TAILQ_REMOVE(&conn->pendings, pending, next);
	conn->n_pendings--;
	out = jaco_arena_alloc(&arena, pending->out->size);
	if (frame->error)
		jaco_frame_unpack_error(frame->error, frame->error_bytes, &err);
	else
		(void)jaco_unpack(pending->out, frame->body, frame->body_bytes, &arena, out, &err);
	pending->on_reply(pending->ctx, err.code == JACO_OK ? out : NULL, &err);
	jaco_free(pending);
}

static struct link_call *new_call(struct link_conn *conn, uint32_t id)
{
	struct link_call *call = jaco_alloc(sizeof(*call));

	*call = (struct link_call){.conn = conn, .id = id};
	TAILQ_INSERT_TAIL(&conn->calls, call, next);
	conn->n_calls++;
	return call;
}

/* Unpack what came; a member that breaks the schema is cut off. */
static void *unpack(struct link_conn *conn, const struct jaco_desc *desc,
		    const struct jaco_frame *frame, struct jaco_arena *arena)
{
	void *msg = jaco_arena_alloc(arena, desc->size);
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_unpack(desc, frame->body, frame->body_bytes, arena, msg, &err) >= 0)
		return msg;
	jaco_err_wrap(&err, "%s", frame->method);
	conn_end(conn, &err);
	return NULL;
}

static void take_request(struct link_conn *conn, const struct jaco_frame *frame,
			 struct jaco_arena *arena)
{
	const struct link_events *events = conn->link->events;
	const struct jaco_desc *desc = conn_find_desc(conn_requests, frame->method);
	struct raftd *raftd = conn->link->raftd;
	struct jaco_err err = JACO_ERR_INIT;
	struct link_call *call;
	const void *msg;

	/* guessing costs a handshake each time */
	if (conn_is_stranger(conn) && conn->has_asked) {
		jaco_err_set(&err, JACO_PERMISSION_DENIED, "non-members may send only one request");
		conn_end(conn, &err);
		return;
	}
	if (conn->n_calls >= ASKED_MAX) { /* not one of ours: ours ask fewer */
		jaco_err_set(&err, JACO_TOO_MANY_REQUESTS, "%d requests are in progress",
			     ASKED_MAX);
		conn_end(conn, &err);
		return;
	}
	conn->has_asked = true;
	call = new_call(conn, frame->id);
	if (!conn->peer && desc != &wire_raft_join_desc) {
		jaco_err_set(&err, JACO_PERMISSION_DENIED, "non-members may only join");
		link_refuse(call, &err);
	} else if (desc) {
		msg = unpack(conn, desc, frame, arena);
		if (msg)
			events->on_request(raftd, call, desc, msg);
		else
			link_refuse(call, &err); /* the connection is over: releases it */
	} else if (strcmp(frame->method, "raft.read") == 0) {
		events->on_read(raftd, call);
	} else if (strcmp(frame->method, "raft.survey") == 0) {
		events->on_survey(raftd, call);
	} else if (strcmp(frame->method, "raft.leader") == 0) {
		events->on_leader(conn->link, call);
	} else {
		jaco_err_set(&err, JACO_UNKNOWN_METHOD, "no method %s between members",
			     frame->method);
		link_refuse(call, &err);
	}
}

static void take_beat(struct link_conn *conn, const struct wire_raft_beat *beat)
{
	conn->peer->has_beat = true;
	conn->peer->leader = beat->leader;
	conn->peer->applied = beat->applied;
	conn->peer->commit = beat->commit;
	conn->peer->alive = JACO_MAX(conn->peer->alive, beat->alive);
	conn->peer->skew_ms = jaco_time_skew_ms(beat->clock);
	if (beat->duplicate)
		duplicate_note(conn->link, &conn->link->duplicate, beat->duplicate);
}

static void conn_take_duplicate(struct link_conn *conn, const struct wire_raft_duplicate *notice)
{
	struct link *link = conn->link;
	struct jaco_err err = JACO_ERR_INIT;

	link->disputed = jaco_loop_now(link->loop);
	conn->peer->retry_ms = LINK_BEAT_MS;
	jaco_err_set(&err, JACO_UNAVAILABLE, "%s is still connected to %s at %s", conn->peer->host,
		     link->node->host, notice->address);
	conn_end(conn, &err);
	if (!notice->confirmed)
		return;
	link->events->on_duplicate(link->raftd, notice->address);
	TAILQ_FOREACH(conn, &link->conns, next)
		if (conn->peer)
			conn_end(conn, &err);
}

static void take_notice(struct link_conn *conn, const struct jaco_frame *frame,
			struct jaco_arena *arena)
{
	const struct jaco_desc *desc = conn_find_desc(conn_notices, frame->method);
	const void *msg = desc && conn->peer ? unpack(conn, desc, frame, arena) : NULL;

	if (!msg)
		return;
	if (desc == &wire_raft_beat_desc)
		take_beat(conn, msg);
	else if (desc == &wire_raft_duplicate_desc)
		conn_take_duplicate(conn, msg);
	else
		conn->link->events->on_notice(conn->link->raftd, conn->peer, conn, desc, msg);
}

static void hello_fill(struct link *link, struct wire_raft_hello *hello)
{
	struct node *node = link->node;

	*hello = (struct wire_raft_hello){.protocol = LINK_PROTOCOL,
					  .version = jaco_version,
					  .cluster_id =
						  node->cluster_id[0] ? node->cluster_id : NULL,
					  .epoch = node->epoch,
					  .host = node->host,
					  .clock = (uint64_t)jaco_time_wall_ms(),
					  .peer_addr = node->peer_addr[0] ? node->peer_addr : NULL,
					  .incarnation = node->records.incarnation,
					  .boot_id = jaco_fs_boot_id(),
					  .any_record = true};
	JACO_SET(hello, raft_hello, knows, node->knows);
	hello->duplicate = node->is_duplicate;
	if (node->is_duplicate)
		hello->peer_addr = NULL; /* or members would follow it there */
}

/* Like hello_fill(), but refuses the non-member that sent @theirs.  @text receives the reason. */
static void hello_fill_refusal(struct link *link, const struct wire_raft_hello *theirs,
			       char text[static JACO_TEXT_MAX], struct wire_raft_hello *hello)
{
	struct node *node = link->node;

	if (theirs->epoch && theirs->epoch < node->epoch)
		(void)jaco_str_format(
			text, JACO_TEXT_MAX,
			"cluster %s was recovered without %s and is in epoch %llu, not "
			"%llu; " REMOVED_REMEDY,
			node->cluster_id, theirs->host, (unsigned long long)node->epoch,
			(unsigned long long)theirs->epoch);
	else
		(void)jaco_str_format(text, JACO_TEXT_MAX,
				      "%s was removed from cluster %s; " REMOVED_REMEDY,
				      theirs->host, node->cluster_id);
	hello_fill(link, hello);
	hello->refused = text;
	JACO_SET(hello, raft_hello, revision,
		 node->store.is_open ? node->store.machine.applied : 0);
	jaco_log_info("incoming connection refused", KV_STR(peer, theirs->host),
		      KV_STR(reason, text));
}

/* The connection stays until the other end has read it and closes, or the deadline: closing first
 * could take the answer back from it (RFC 1122 section 4.2.2.13). */
static void refuse(struct link_conn *conn, const struct wire_raft_hello *theirs)
{
	struct wire_raft_hello hello;
	struct jaco_err err = JACO_ERR_INIT;
	char text[JACO_TEXT_MAX];

	if (conn->has_asked) {
		jaco_err_set(&err, JACO_PERMISSION_DENIED, "the peer was already refused");
		conn_end(conn, &err);
		return;
	}
	conn->has_asked = true;
	hello_fill_refusal(conn->link, theirs, text, &hello);
	conn_notify(conn, "raft.hello", &wire_raft_hello_desc, &hello, false);
}

/* False: @conn is refused, and stays open as in refuse(). */
static bool conn_admit_machine(struct link_conn *conn, const struct wire_raft_hello *hello)
{
	struct wire_raft_duplicate notice;
	struct jaco_err err = JACO_ERR_INIT;
	struct link_conn *other;
	const char *loser;

	if (duplicate_is_refused(conn, hello, &notice, &loser)) {
		conn->is_duplicate = true;
		conn->peer = NULL;
		if (notice.address)
			conn_notify(conn, "raft.duplicate", &wire_raft_duplicate_desc, &notice,
				    false);
		return false;
	}
	if (!loser)
		return true;
	jaco_err_set(&err, JACO_UNAVAILABLE, "%s is at %s", hello->host, hello->peer_addr);
	TAILQ_FOREACH(other, &conn->link->conns, next)
		if (other->peer == conn->peer && jaco_str_eq(other->peer_addr, loser))
			conn_end(other, &err);
	return true;
}

static void conn_note_heard(struct link_conn *conn)
{
	conn->heard = jaco_loop_now(conn->link->loop);
	if (conn->peer)
		conn->peer->heard = conn->heard;
}

static void take_hello(struct link_conn *conn, const struct jaco_frame *frame,
		       struct jaco_arena *arena)
{
	struct jaco_err err = JACO_ERR_INIT;
	const struct wire_raft_hello *hello;

	if (frame->kind != JACO_FRAME_NOTIFY || strcmp(frame->method, "raft.hello") != 0) {
		jaco_err_set(&err, JACO_VALIDATION_FAILED, "the first message must be hello");
		conn_end(conn, &err);
		return;
	}
	hello = unpack(conn, &wire_raft_hello_desc, frame, arena);
	if (!hello)
		return;
	if (conn->is_nobody) {
		refuse(conn, hello);
		return;
	}
	if (hello->protocol != LINK_PROTOCOL)
		jaco_err_set(&err, JACO_UNAVAILABLE,
			     "%s speaks protocol %u, not %d: its version is %s", hello->host,
			     hello->protocol, LINK_PROTOCOL, hello->version);
	if (err.code != JACO_OK || conn->kind->check(conn, hello, &err) < 0) {
		conn_end(conn, &err);
		return;
	}
	if (conn->peer && conn->kind->is_accepted && !conn_admit_machine(conn, hello))
		return;
	if (conn->peer && (hello->duplicate || conn->link->node->is_duplicate)) {
		jaco_err_set(&err, JACO_UNAVAILABLE, "a duplicate takes no part in the cluster");
		conn_end(conn, &err);
		return;
	}
	if (hello->peer_addr)
		(void)jaco_str_copy(conn->peer_addr, sizeof(conn->peer_addr), hello->peer_addr);
	conn_note_heard(conn);
	conn->is_ready = true;
	/* a stranger has that long for its one question and its answer, and waits no longer */
	if (!conn_is_stranger(conn) && !conn->joining)
		jaco_timer_disarm(&conn->deadline);
	conn->kind->on_ready(conn, hello);
}

static void take_frame(struct link_conn *conn, const struct jaco_frame *frame)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	if (conn->is_duplicate)
		return;
	if (conn->is_ready)
		conn_note_heard(conn);
	if (!conn->is_ready)
		take_hello(conn, frame, &arena);
	else if (frame->kind == JACO_FRAME_REPLY)
		take_reply(conn, frame);
	else if (frame->kind == JACO_FRAME_REQUEST)
		take_request(conn, frame, &arena);
	else
		take_notice(conn, frame, &arena);
}

static void on_data(struct tls *tls, void *ctx)
{
	struct link_conn *conn = ctx;
	size_t used = 0, max = conn_is_stranger(conn) ? STRANGER_MAX : FRAME_MAX;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_frame frame;
	int rc = 1;

	while (!conn_is_over(conn)) {
		rc = jaco_frame_read(tls->in.data + used, tls->in.n - used, &frame, &err);
		if (rc > 0 && frame.bytes > max)
			rc = jaco_err_set(&err, JACO_MESSAGE_TOO_LARGE, "a message of %zu bytes",
					  frame.bytes);
		if (rc <= 0)
			break;
		take_frame(conn, &frame);
		used += frame.bytes;
	}
	if (conn_is_over(conn))
		return;
	jaco_buf_consume(&tls->in, used);
	if (rc == 0 && tls->in.n > max)
		rc = jaco_err_set(&err, JACO_MESSAGE_TOO_LARGE, "a message exceeds %zu bytes", max);
	if (rc < 0)
		conn_end(conn, &err);
}

static void on_up(struct tls *tls, void *ctx)
{
	struct link_conn *conn = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_raft_hello hello;

	if (!conn->kind->admit(conn, &err)) {
		conn_end(conn, &err);
		return;
	}
	if (conn->is_nobody)
		return; /* its hello is answered with the reason */
	hello_fill(conn->link, &hello);
	conn_notify(conn, "raft.hello", &wire_raft_hello_desc, &hello, false);
}

static void on_end(struct tls *tls, const struct jaco_err *err, void *ctx)
{
	conn_end(ctx, err);
}

static const struct tls_ops tls_ops = {.on_up = on_up, .on_data = on_data, .on_end = on_end};

/* --- life --- */

static void on_deadline(struct jaco_timer *timer, void *ctx)
{
	struct link_conn *conn = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (conn->is_choked)
		jaco_err_set(&err, JACO_UNAVAILABLE, "the peer is not reading");
	else
		jaco_err_set(&err, JACO_UNAVAILABLE, "the handshake timed out after %d s",
			     HELLO_MS / 1000);
	conn_end(conn, &err);
}

static void on_life_over(struct jaco_life *life)
{
	struct link_conn *conn = JACO_CONTAINER_OF(life, struct link_conn, life);

	TAILQ_REMOVE(&conn->link->conns, conn, next);
	tls_close(&conn->tls);
	jaco_free(conn);
}

static void set_options(int fd)
{
	unsigned timeout = CHAOS_NUMBER(link_patience_ms, TCP_GIVE_UP_MS);

	jaco_sock_set_nodelay(fd);
	/* the timeout only ends who has sent something, which one that was called may not have */
	jaco_sock_set_keepalive(fd, (int)timeout / 1000, (int)timeout / 1000, 1);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout, sizeof(timeout));
}

struct link_conn *conn_new(struct link *link, const struct conn_kind *kind,
			   struct ssl_ctx_st *context, int take_fd, bool pending,
			   struct link_peer *peer)
{
	struct link_conn *conn = jaco_alloc(sizeof(*conn));
	struct jaco_err err = JACO_ERR_INIT;

	set_options(take_fd);
	*conn = (struct link_conn){.link = link, .kind = kind, .peer = peer};
	TAILQ_INIT(&conn->pendings);
	TAILQ_INIT(&conn->calls);
	TAILQ_INIT(&conn->askers);
	TAILQ_INSERT_TAIL(&link->conns, conn, next);
	jaco_life_begin(&conn->life, link->loop, on_life_over);
	jaco_life_timer(&conn->life, &conn->deadline, on_deadline, conn);
	jaco_timer_arm(&conn->deadline, CHAOS_NUMBER(link_patience_ms, HELLO_MS));
	if (tls_open(&conn->tls, &conn->life, context, take_fd, !kind->is_accepted, pending,
		     &tls_ops, conn, &err) < 0) {
		jaco_life_end(&conn->life);
		return NULL;
	}
	return conn;
}

void conn_end(struct link_conn *conn, const struct jaco_err *err)
{
	struct link_pending *pending;
	struct link_call *call;
	struct link_asker *asker;
	struct jaco_err lost = JACO_ERR_INIT;

	if (conn_is_over(conn))
		return;
	jaco_life_end(&conn->life);
	TAILQ_FOREACH (call, &conn->calls, next)
		call->conn = NULL;
	TAILQ_INIT(&conn->calls);
	while ((asker = TAILQ_FIRST(&conn->askers))) {
		link_asker_end(asker);
		asker->on_gone(asker->ctx);
	}
	jaco_err_set(&lost, JACO_UNAVAILABLE, "%s", err->text);
	while ((pending = TAILQ_FIRST(&conn->pendings))) {
		TAILQ_REMOVE(&conn->pendings, pending, next);
		pending->on_reply(pending->ctx, NULL, &lost);
		jaco_free(pending);
	}
	conn->kind->on_over(conn, err);
}
