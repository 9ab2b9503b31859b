/* SPDX-License-Identifier: Apache-2.0
 *
 * remembered.h - records the addresses of replaced replicas, and where each of them now leads.
 *
 * Programs such as nginx resolve a name once.  So an address stays with its service for as long as
 * a container that is older than the replacement shares its network.  fwd-nft redirects new
 * connections to the address, and ipamd reuses it only when no other is free.
 * Once a container on an unreachable node has been given up, fwd-nft also resets its connections.
 *
 * Reads the view and allocates in an arena; it has no other effect. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* A client may resolve a name this long before or after its start, as far as clocks tell. */
#define REMEMBERED_SLACK_MS (2 * 60 * 1000)

/* Addresses that a service keeps in addition to one for each replica, and to those that were in use
 * when a client started.  The most recent ones stay. */
#define REMEMBERED_SPARE 8

/* Fill @out with the next changes to /remembered/.  False: there are none. */
bool remembered_build(struct wire_txn *out, const struct jaco_view *view, int64_t now_ms,
		      struct jaco_arena *arena);

/* Does the firewall of @host still lack the latest record of this service? */
bool remembered_is_pending(const struct jaco_view *view, const char *host, const char *deployment,
			   const char *service);
