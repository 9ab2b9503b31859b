/* SPDX-License-Identifier: Apache-2.0
 *
 * raftd.h - the whole of raftd: both planes, who follows them, and what answers on its sockets. */
#pragma once

#include <net/if.h>
#include <stdbool.h>
#include <stdint.h>

#include "daemons/raftd/forward/submit.h"
#include "daemons/raftd/gossip/gossip.h"
#include "daemons/raftd/link/face.h"
#include "daemons/raftd/link/link.h"
#include "daemons/raftd/link/port.h"
#include "daemons/raftd/member/caught_up.h"
#include "daemons/raftd/member/integrity.h"
#include "daemons/raftd/member/lag.h"
#include "daemons/raftd/node.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/wire/rpc.h"

#define RAFTD_SEAL_KEY_BYTES 32

struct raftd;

struct raftd_leader_reader {
	TAILQ_ENTRY(raftd_leader_reader) link;
	struct raftd *raftd;
	struct jaco_call *call;
};

/* api/remote.c: people who are not on a node. */
struct raftd_remote {
	struct ssl_ctx_st *context; /* NULL until there is an identity */
	struct jaco_timer review;   /* arm it when an identity or a token has changed */
	uint64_t certificate_ino;   /* of the file that the context was made from */
	int64_t certificate_time;
	bool tokens_changed; /* a change below /token/ was applied */
	uint64_t n_failures; /* tokens refused */
};

/* member/selfcheck.h */
struct raftd_port {
	bool is_taken;                  /* by another program, and tried again */
	char holder[PORT_HOLDER_BYTES]; /* "" not known */
};

struct raftd_selfcheck {
	int (*listen_api)(struct raftd *raftd, struct jaco_err *err);
	struct jaco_timer timer;
	struct jaco_time since; /* this process runs */
	struct raftd_port ports[FACE_USES];
	char iface[IF_NAMESIZE]; /* that has peer_addr; "" not known */
	struct jaco_err trouble;
};

/* api/dashboard.h */
struct raftd_dashboard {
	struct jaco_timer timer; /* armed: its route or file is not as it should be */
	bool is_refused;         /* a deployment has its domain */
};

struct raftd {
	struct node node;
	int lock_fd; /* owned; two processes on one store would destroy it */
	struct caught_up caught_up;
	struct lag lag;
	struct link link;
	struct gossip gossip;
	struct integrity integrity;
	struct submits submits;
	struct jaco_timer member;
	char settings[JACO_SETTINGS_MAX + 1]; /* of jacod.yaml, when it was last valid YAML */
	bool was_member;                      /* /node/ had us */
	bool is_refused; /* this node was put out, and nobody talks to it any more */
	struct jaco_timer cut;
	bool is_publishing;      /* our own /node/ record */
	bool is_going_down;      /* this process has announced the absence of its node */
	bool is_stepping;        /* a change of the voters waits for its commit */
	uint64_t cert_not_after; /* of this node's certificate, ms; 0: not known */
	struct jaco_timer renew;
	int64_t renew_looked_ms, renew_due_ms; /* wall: its last check, and the next */
	bool members_changed;                  /* a change below /node/ was applied */
	bool meta_changed;                     /* of /cluster/meta */
	struct joining *joining;
	struct identity *joining_key; /* see join.c */
	struct recovery *recovery;
	uint64_t n_recoveries;
	TAILQ_HEAD(, leave_wait) waits;
	uint8_t seal_key[RAFTD_SEAL_KEY_BYTES];
	TAILQ_HEAD(, raftd_leader_reader) leader_readers;
	TAILQ_HEAD(, audit_reader) audit_readers;
	TAILQ_HEAD(decided_list, decided) asked, unasked; /* calls of users, for deployd */
	struct jaco_timer retention;
	struct jaco_timer certificates; /* api/certificate.h */
	char api_addr[JACO_ADDR_MAX + 1];
	struct raftd_remote remote;
	struct raftd_dashboard dashboard;
	struct relay *relay;
	struct daemon_health *daemon_health;
	struct raftd_selfcheck selfcheck;
	struct spread *spread;
	struct jaco_metrics_server *metrics; /* of all daemons of the node; NULL: off */
	size_t n_backups;                    /* being sent */
	unsigned tries; /* of the call whose handler runs again after a conflict */
};

/* Declare `struct @type @record`, and read each stored record below @prefix into it, in key order.
 * Afterwards @rc is 0 at the end, 1 if the loop was left early, or the error of store_next().  The
 * outer loop runs once, and only holds the key. */
#define RAFTD_FOREACH(raftd, prefix, type, record, arena, rc, err)                                 \
	for (char key_[JACO_KEY_MAX + 1] = "", *once_ = key_; once_; once_ = NULL)                 \
		for (struct type record;                                                           \
		     ((rc) = store_next(&(raftd)->node.store, prefix, key_, &type##_desc, arena,   \
					&(record), NULL, err)) > 0;)

/* Open what is on disk; make sockets.  @raftd is zeroed but for its lock_fd, which is -1.
 * Errors: INTERNAL - damaged store, INVALID configuration, CONFLICT - another raftd runs on this
 * directory. */
int raftd_open(struct raftd *raftd, struct jaco_daemon *daemon, struct jaco_err *err);
void raftd_close(struct raftd *raftd);

/* The role sockets, the control socket and metrics_addr, after jaco_daemon_serve(). */
int raftd_listen(struct raftd *raftd, struct jaco_err *err);

/* jaco_daemon_spec.facts */
void raftd_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status);

/* jaco_daemon_spec.metrics */
void raftd_metrics(void *self, struct jaco_buf *out);

extern const struct jaco_service_row raftd_methods[];
