/* SPDX-License-Identifier: Apache-2.0
 *
 * peer.h - one member and this node's connection to it.  Private to link/; other code sends
 * messages through link.h. */
#pragma once

#include "daemons/raftd/link/link.h"

struct link_peer *peer_new(struct link *link, const char *host, uint64_t raft_id,
			   const char *fingerprint);
void peer_forget(struct link_peer *peer);

void peer_redirect(struct link_peer *peer, const char *addr); /* NULL or "": no change */

/* The peer has just connected to this node, so retry the outbound connection now. */
void peer_on_inbound(struct link_peer *peer);

/* The peer's inbound connection @conn has ended. */
void peer_on_inbound_closed(struct link_peer *peer, const struct link_conn *conn);

/* Send a heartbeat with this node's clock and its applied and commit indexes. */
void peer_send_heartbeat(struct link_peer *peer);

/* Check that @hello has the certificate's host name and our cluster id, note its version, and check
 * that too.  Errors: PERMISSION_DENIED; those of jaco_release_check(). */
int peer_check_hello(struct link_peer *peer, const struct wire_raft_hello *hello,
		     struct jaco_err *err);
void peer_learn(struct link_peer *peer, const struct wire_raft_hello *hello);
