/* SPDX-License-Identifier: Apache-2.0
 *
 * link.h - the members' connections to each other: who is there, and what they say.
 *
 * Every node connects to every other member and speaks on the connection it made; what it is asked
 * on a connection that it accepted is answered there.  To a member behind NAT, which nobody can
 * connect to, the others speak on the connection that it made.  A certificate whose key is no
 * member's is refused, so removing a node revokes it; the answer to its hello says why, and nothing
 * else follows.  A stranger without a certificate may ask for one thing, raft.join, once; strangers
 * are few, in all and from one address: the oldest of them makes room, a member never does.
 *
 * Identity is the key, not the address: a peer that says hello from elsewhere is followed there,
 * and one that is not where it was is looked for by its name (names.h).  A second machine with the
 * same key is refused (duplicate.h). */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "daemons/raftd/kv/doubt.h"
#include "daemons/raftd/link/tls.h"
#include "daemons/raftd/node.h"
#include "libjaco/base/limits.h"
#include "libjaco/base/repeat.h"
#include "libjaco/io/loop.h"
#include "libjaco/model/faults.h"
#include "libjaco/wire/wire.h"

#define LINK_PROTOCOL    1
#define LINK_BEAT_MS     1000
#define LINK_SILENCE_MS  2500 /* a connected member is heard more often */
#define LINK_STRANGERS_MAX         64
#define LINK_STRANGERS_PER_ADDRESS 16
#define LINK_SKEW_MAX_MS 60000

/* The advice at the end of a refusal. */
#define REMOVED_REMEDY JACO_REMEDY_REJOIN("it")

struct raftd;
struct link_conn;

/* A second machine with the identity of a member. */
struct link_duplicate {
	char addr[JACO_ADDR_MAX + 1];
	struct jaco_time seen; /* .ns 0: never */
};

struct link_peer {
	TAILQ_ENTRY(link_peer) next;
	struct link *link;
	char host[JACO_HOST_MAX + 1];
	uint64_t raft_id;
	char addr[JACO_ADDR_MAX + 1];     /* tried first */
	char recorded[JACO_ADDR_MAX + 1]; /* in /node/, as last seen */
	bool by_name;                     /* the present try is */
	char fingerprint[IDENTITY_FINGERPRINT_TEXT]; /* of its key */
	struct link_conn *conn; /* the one we made; NULL while there is none */
	struct link_conn *back; /* one that it made, while none of ours gets there; else NULL */
	bool is_behind;         /* NAT, as the last try has shown */
	bool has_kernel;        /* something answered when the last connection ended */
	struct jaco_timer retry;
	int64_t retry_ms;
	bool is_marked; /* still a member */
	struct link_duplicate claim;     /* the last hello from a second address */
	struct jaco_time claimed_since;  /* the first of these in a row */
	struct link_duplicate duplicate; /* a machine that has accepted its refusal */
	/* what is known of it */
	struct jaco_time heard; /* .ns 0: never */
	struct jaco_time vouched; /* others heard it then */
	bool is_indirect;         /* only others hear it */
	bool is_down;             /* as in its liveness record */
	uint64_t alive;           /* its number, raised when it is doubted */
	int64_t skew_ms;
	struct jaco_repeat outages;
	int64_t published_skew_ms; /* these three as in its liveness record */
	uint32_t published_outages;
	bool published_too_old;
	bool has_beat; /* the next three are from its last heartbeat */
	uint64_t applied, commit;
	uint64_t leader;
	uint64_t incarnation;
	struct jaco_time incarnation_at; /* when we learned it */
	int64_t knows;                   /* as node.knows, by what it said itself; -1: nothing */
	char boot_id[65];
	char version[33];
	enum jaco_liveness liveness;
	enum doubt_verdict verdict; /* integrity.c */
	int64_t since_ms;
	bool is_published;
	/* how long it has been close to the end of the log (leader) */
	struct jaco_time close_since;
	uint64_t close_commit; /* the commit index at that time */
};
TAILQ_HEAD(link_peers, link_peer);

/* A question of a peer that waits for its answer.  Answer exactly once; a conn that went away is
 * answered in silence. */
struct link_call {
	TAILQ_ENTRY(link_call) next;
	struct link_conn *conn;
	uint32_t id;
};

/* The member that asked; 0: it went away. */
uint64_t link_call_from(const struct link_call *call);

/* @out is NULL on failure, borrowed for the call. */
typedef void link_reply_fn(void *ctx, const void *out, const struct jaco_err *err);

/* Who asked for what takes many answers.  They go back on the connection on which it was asked:
 * when that ends, both ends know that nothing more will come. */
struct link_asker {
	TAILQ_ENTRY(link_asker) next;
	struct link_conn *conn; /* NULL: it is gone */
	void (*on_gone)(void *ctx);
	void *ctx;
};

struct link_events {
	/* A notification or question of a member.  @msg is unpacked, and borrowed for the call.
	 * Its type, @desc, tells the method: see the tables in conn.c. */
	void (*on_notice)(struct raftd *raftd, struct link_peer *peer, struct link_conn *conn,
			  const struct jaco_desc *desc, const void *msg);
	void (*on_request)(struct raftd *raftd, struct link_call *call,
			   const struct jaco_desc *desc, const void *msg);
	/* The questions without a message. */
	void (*on_read)(struct raftd *raftd, struct link_call *call);
	void (*on_survey)(struct raftd *raftd, struct link_call *call);
	void (*on_leader)(struct link *link, struct link_call *call);
	/* A member whose certificate was checked says that this node is none. */
	void (*on_refused)(struct raftd *raftd, const struct wire_raft_hello *hello);
	/* A member says that the machine at @addr has this node's identity, and came first. */
	void (*on_duplicate)(struct raftd *raftd, const char *addr);
	void (*on_peer_up)(struct raftd *raftd, struct link_peer *peer);
	void (*on_peer_down)(struct raftd *raftd, struct link_peer *peer);
};

/* A leader that joined after this node's state was current, as another member describes it. */
struct link_introduction {
	uint64_t by;       /* raft id of that member; 0: there is no introduction */
	uint64_t revision; /* of that member's state */
	uint64_t raft_id;
	char host[JACO_HOST_MAX + 1];
	char addr[JACO_ADDR_MAX + 1];
	char fingerprint[IDENTITY_FINGERPRINT_TEXT];
};

struct link {
	struct node *node;
	struct raftd *raftd; /* for the events */
	struct jaco_loop *loop;
	const struct link_events *events;
	struct ssl_ctx_st *context; /* NULL until there is an identity */
	struct jaco_io listener;
	int listen_fd; /* -1 */
	struct link_peers peers;
	TAILQ_HEAD(, link_conn) conns;
	struct jaco_timer beat; /* armed while there are peers */
	struct jaco_timer rest; /* armed: no descriptor was free, accepting goes on when it fires */
	struct jaco_buf frame;  /* a notice while it is packed */
	struct link_duplicate duplicate; /* of this node, as members report it */
	struct jaco_time disputed;       /* when a member last refused this node as a duplicate */
	struct link_introduction introduction;
};

/* With an identity on disk, start to connect. */
int link_open(struct link *link, struct node *node, const struct link_events *events,
	      struct raftd *raftd, struct jaco_err *err);

/* Listen on cluster_addr; node->peer_addr is where peers find us.  Errors: those of
 * face_resolve(); INTERNAL with sys_errno - the address is not available. */
int link_listen(struct link *link, struct jaco_err *err);
void link_close(struct link *link);

/* Did a join leave the list of members? */
bool link_has_peers_file(const struct link *link);

/* The revision at which that join made this node a member; UINT64_MAX: not known. */
uint64_t link_joined_at(const struct link *link);

/* Read ca.crt, node.crt and node.key and begin to talk (after init, join or at start). */
int link_start(struct link *link, struct jaco_err *err);

/* Use what is in node.crt and node.key now for every new connection; those that stand keep theirs.
 * Before link_start(): nothing. */
int link_renew(struct link *link, struct jaco_err *err);

/* Talk to nobody any more, until link_start().  Not from inside a callback of link_events. */
void link_stop(struct link *link);

/* Follow the members: /node/ when this node has it, else the list that the join left; and an
 * introduced leader. */
void link_sync(struct link *link);

struct link_peer *link_find(struct link *link, const char *host);
struct link_peer *link_find_id(struct link *link, uint64_t raft_id);

/* Was anything heard of it within @ms? */
bool link_is_heard(const struct link_peer *peer, int64_t ms);
bool link_is_up(const struct link_peer *peer);

/* Was its last hello refused, because its release does not work with this one? */
bool link_is_too_old(const struct link_peer *peer);

/* Does its machine answer nothing?  The kernel of a slow one acknowledges what it receives, and
 * that of one without raftd refuses connections. */
bool link_is_dark(const struct link_peer *peer);

/* Queue a notification; lost when there is no connection. */
void link_send(struct link_peer *peer, const char *method, const struct jaco_desc *desc,
	       const void *msg);

/* The same to who asked on @conn; NULL: lost. */
void link_tell(struct link_conn *conn, const char *method, const struct jaco_desc *desc,
	       const void *msg);

/* From now until link_asker_end(), @on_gone is called when @conn ends.  It must not send. */
void link_asker_begin(struct link_asker *asker, struct link_conn *conn, void (*on_gone)(void *ctx),
		      void *ctx);
void link_asker_end(struct link_asker *asker);

/* The same without hurry: it leaves with link_flush(). */
void link_queue(struct link_peer *peer, const char *method, const struct jaco_desc *desc,
		const void *msg);
void link_flush(struct link *link);

/* Ask; @on_reply is called exactly once, never from inside.  Errors: UNAVAILABLE - no
 * connection. */
int link_ask(struct link_peer *peer, const char *method, const struct jaco_desc *desc,
	     const void *msg, const struct jaco_desc *out, link_reply_fn *on_reply, void *ctx,
	     struct jaco_err *err);

void link_answer(struct link_call *call, const struct jaco_desc *desc, const void *msg);
void link_refuse(struct link_call *call, const struct jaco_err *err);

/* --- a stranger's side of a join --- */

struct link_joining;

/* Connect to @addr, whose certificate the CA with @ca_fingerprint must have made, and ask @req.
 * @on_reply as for link_ask().  A clock more than a minute apart is refused before anything secret
 * is sent. */
struct link_joining *link_join(struct link *link, const char *addr, const char *ca_fingerprint,
			       const struct wire_raft_join *req, link_reply_fn *on_reply, void *ctx,
			       struct jaco_err *err);

/* Did the question leave?  Then it may have been granted whatever was heard. */
bool link_join_is_asked(const struct link_joining *joining);
void link_join_cancel(struct link_joining *joining);
