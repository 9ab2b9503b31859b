/* SPDX-License-Identifier: Apache-2.0
 *
 * duplicate.h - tells a cloned machine from a member that has moved.
 *
 * Both say hello from a new address with a known key.  The newcomer is refused while the member is
 * still heard at its previous address.  A member that has moved falls silent there, and a retry
 * succeeds.  If the previous address keeps talking, the refusal is confirmed, and the newcomer
 * records it (member/removed.h).  It then says hello only to show that it is still running, so it
 * cannot take over when the original restarts. */
#pragma once

#include "daemons/raftd/link/link.h"

/* Must the member's incoming connection @conn, which sent @hello, be refused?  @out_notice is then
 * the answer, valid until the next event; without an address there is nothing to send.  Otherwise
 * @out_loser is the address of a machine that has to give way to it, or NULL. */
bool duplicate_is_refused(struct link_conn *conn, const struct wire_raft_hello *hello,
			  struct wire_raft_duplicate *out_notice, const char **out_loser);

/* Record that the machine at @addr exists now. */
void duplicate_note(const struct link *link, struct link_duplicate *duplicate, const char *addr);

/* Its address, or NULL if it has not been seen in the last seconds. */
const char *duplicate_find(const struct link *link, const struct link_duplicate *duplicate);

/* Has a member just refused this node, without a final verdict? */
bool duplicate_is_disputed(const struct link *link);
