/* SPDX-License-Identifier: Apache-2.0
 *
 * introduction.h - a member that was away learns the key of a leader that joined meanwhile.
 *
 * Only the leader can send the record that holds its key, and a certificate proves nothing, since
 * removed members have the CA key.  So this node asks a member that it knows (raft.leader).  The
 * answer counts until this node's own state is as new, and only while that member is one. */
#pragma once

#include "daemons/raftd/link/link.h"

/* Ask @peer about its leader, if this node does not know that one.  Call once a second. */
void introduction_ask(struct link_peer *peer);

/* Answer raft.leader with a list that holds the leader, or is empty. */
void introduction_answer(struct link *link, struct link_call *call);
