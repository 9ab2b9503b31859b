/* SPDX-License-Identifier: Apache-2.0
 *
 * gate.h - reports which revision the firewall and DNS of this node have applied.
 *
 * While raftd is up, their observed records provide it.  Without raftd those records are stale, and
 * wrong after a reboot, so the two daemons are then polled on their own sockets. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct runtimed;

struct gate_state {
	uint64_t firewall_revision, dns_revision;
	bool firewall_is_ready;
};

/* The current state.  Starts or stops polling the daemons as needed. */
struct gate_state gate_read(struct runtimed *rt);
