/* SPDX-License-Identifier: Apache-2.0
 *
 * hello.h - the handshake message that each end of a peer connection sends first. */
#pragma once

#include "daemons/raftd/link/link.h"
#include "libjaco/model/faults.h"

/* The advice at the end of a refusal. */
#define REMOVED_REMEDY JACO_REMEDY_REJOIN("it")

void hello_fill(struct link *link, struct wire_raft_hello *hello);

/* Like hello_fill(), but refuses the non-member that sent @theirs.  @text receives the reason. */
void hello_fill_refusal(struct link *link, const struct wire_raft_hello *theirs,
			char text[static JACO_TEXT_MAX], struct wire_raft_hello *hello);
