/* SPDX-License-Identifier: Apache-2.0
 *
 * spread.h - fans a call out to the same daemon on every member and merges the replies, for example
 * to collect logs or remove volumes.  A call that names a node, such as exec, goes only there.
 *
 * Requests travel over the peer links.  Events come back with flow control: at most SPREAD_WINDOW
 * bytes per call are in flight, so a busy log neither fills memory nor delays raft. */
#pragma once

#include "daemons/raftd/link/link.h"

#define SPREAD_WINDOW      65536
#define SPREAD_BULK_WINDOW (512 * 1024) /* for images: 25 MB/s at 20 ms round trip */

struct spread;

struct spread *spread_new(struct node *node, struct link *link);
void spread_free(struct spread *spread);

/* Is @method sent to other members at all?  Is it sent only to the one named in its parameters? */
bool spread_takes(const char *method);
bool spread_takes_one(const char *method);

/* Send @call to every member including this one, or to the one other member it names, and finish it
 * when all have replied.  If a member fails, a stream gets a line that reports this; any other call
 * fails.
 * Errors: UNAVAILABLE - the daemon is not running here, or a member is unreachable;
 * NODE_NOT_FOUND. */
int spread_call(struct spread *spread, struct jaco_call *call, const char *daemon,
		const void *params, size_t n, struct jaco_err *err);

/* Is this call a `jaco run` in the service of @query, without a replica? */
bool spread_is_run(const char *method, struct wire_bin params,
		   const struct wire_secrets_query *query);

/* Is such a call of another member open on this node? */
bool spread_has_run(const struct spread *spread, const struct wire_secrets_query *query);

/* Link event handlers.  @spread is NULL during shutdown. */
void spread_on_ask(struct spread *spread, struct link_peer *peer, struct link_conn *conn,
		   const struct wire_raft_ask *msg);
void spread_on_told(struct spread *spread, struct link_peer *peer,
		    const struct wire_raft_told *msg);
void spread_on_taken(struct spread *spread, struct link_peer *peer,
		     const struct wire_raft_taken *msg);
void spread_peer_down(struct spread *spread, struct link_peer *peer);
