/* SPDX-License-Identifier: Apache-2.0
 *
 * lag.h - notices that this node does not receive the changes that other members have.
 *
 * The node judges itself by the heartbeats of the others, and reports the cause and the remedy in
 * /obs/node/<host>/daemons.  Gossip delivers that record even if raft does not work.  A leader that
 * cannot reach a member hands its role to a voter that can. */
#pragma once

#include <stdint.h>

#include "libjaco/io/loop.h"

struct raftd;

struct lag {
	struct jaco_timer timer;      /* armed while there are peers */
	uint64_t target;              /* a revision that another member had */
	uint64_t applied, received;   /* revision and snapshot bytes at the last check */
	unsigned n_short;             /* consecutive checks that found this node below it */
	unsigned n_cut_off;           /* consecutive checks in which only others heard the leader */
	struct jaco_time handover_at; /* no handover before this time */
};

void lag_init(struct raftd *raftd);

/* Start checking.  Call when a peer connects. */
void lag_poke(struct raftd *raftd);
