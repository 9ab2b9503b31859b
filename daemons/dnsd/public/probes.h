/* SPDX-License-Identifier: Apache-2.0
 *
 * probes.h - tries the public ports of other nodes, in rounds.
 *
 * A round collects the results of the previous one without waiting, so there are no callbacks.
 * It is probes_begin(), probes_try() for each port, and probes_end(). */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/wire/wire.h"

#define PROBES_ROUND_MS 2000

struct probes {
	struct probe *v;
	size_t n, cap;
};

void probes_begin(struct probes *probes);

/* Connect to @target, or send it a DNS query if it is UDP.  @is_up: its node sends heartbeats. */
void probes_try(struct probes *probes, struct wire_edge_probe target, bool is_up);

/* Forget the ports that this round has not tried. */
void probes_end(struct probes *probes);

/* Set out->probes to the results so far; they are valid until the next round. */
void probes_report(const struct probes *probes, struct jaco_arena *arena,
		   struct wire_obs_edge *out);

void probes_fini(struct probes *probes);
