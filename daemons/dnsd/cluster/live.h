/* SPDX-License-Identifier: Apache-2.0
 *
 * live.h - dnsd as a daemon of a node: names from raftd's view, listeners on this host's
 * gateways. */
#pragma once

#include "daemons/dnsd/cluster/deleted.h"
#include "daemons/dnsd/cluster/parts.h"
#include "daemons/dnsd/dnsd.h"
#include "daemons/dnsd/public/public.h"
#include "libjaco/daemon/daemon.h"

struct live {
	struct jaco_daemon *daemon;
	struct dnsd dnsd;
	struct parts parts;
	struct public_zone public_zone;
	struct jaco_timer hold; /* until a held replica must go */
	struct jaco_timer unknown; /* until new unknown names are published */
	struct deleted deleted;
	struct jaco_arena arena;
	bool has_table; /* false: all tables must be built again */
	bool is_ipv6_only;
	uint32_t n_snapshots; /* of the view; a new one may be of another cluster, with its pool */
	uint64_t generation;    /* the last revision that was served whole */
	int64_t resolv_mtime_ns; /* of the resolv.conf in force */
	uint16_t port;
};

#define LIVE_INIT ((struct live){.daemon = NULL})

int live_open(struct live *live, struct jaco_daemon *daemon, struct jaco_err *err);
void live_close(struct live *live);
#define live_cleanup live_close

/* The view changed: build, put in force, then say which revision answers reflect. */
void live_on_view(struct jaco_view *view, void *ctx);

/* Hooks of the daemon's specification. */
void live_sift(struct jaco_view *view, const struct jaco_view_entry *before,
	       const struct jaco_view_entry *after);
void live_metrics(void *self, struct jaco_buf *out);
void live_reloaded(void *self);
void live_fault(void *self, struct jaco_err *out);
void live_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status);
