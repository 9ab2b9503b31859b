/* SPDX-License-Identifier: Apache-2.0
 *
 * progress.c - tracks the leader's replication state for one peer: probing, replicating within a
 * window of messages and bytes (thesis 10.2.1, 11.3), or sending a snapshot. */
#include "daemons/raftd/core/internal.h"
#include "libjaco/base/mem.h"

enum { INFLIGHT_FIRST = 16 };

static void inflight_reset(struct inflight *window)
{
	window->n = window->head = 0;
	window->bytes = 0;
}

void progress_probe(struct core *core, struct peer *peer, uint64_t next)
{
	peer->state = CORE_PROBE;
	peer->attempt = ++core->attempts;
	peer->attempt_match = peer->match;
	peer->next = next;
	peer->probing = false;
	inflight_reset(&peer->inflight);
}

void progress_replicate(struct peer *peer)
{
	peer->state = CORE_REPLICATE;
	peer->next = peer->match + 1;
	inflight_reset(&peer->inflight);
}

void progress_snapshot(struct peer *peer)
{
	peer->state = CORE_SNAPSHOT;
	peer->snap_index = 0;
	inflight_reset(&peer->inflight);
}

void progress_forget(struct peer *peer)
{
	jaco_free(peer->inflight.ring);
	peer->inflight = (struct inflight){.ring = NULL};
}

bool progress_is_full(const struct core *core, const struct peer *peer)
{
	return peer->inflight.n >= core->opt.max_inflight ||
	       peer->inflight.bytes >= core->opt.max_inflight_bytes;
}

static void inflight_grow(struct inflight *window)
{
	uint32_t cap = window->cap ? window->cap * 2 : INFLIGHT_FIRST;
	struct flight *ring = jaco_alloc_n(cap, sizeof(*ring));

	for (uint32_t i = 0; i < window->n; i++)
		ring[i] = window->ring[(window->head + i) % window->cap];
	jaco_free(window->ring);
	window->ring = ring;
	window->cap = cap;
	window->head = 0;
}

void progress_sent(struct peer *peer, size_t n, uint32_t bytes)
{
	struct inflight *window = &peer->inflight;

	if (window->n == window->cap)
		inflight_grow(window);
	peer->next += n;
	window->ring[(window->head + window->n++) % window->cap] =
		(struct flight){.last = peer->next - 1, .bytes = bytes};
	window->bytes += bytes;
}

void progress_stored(struct peer *peer)
{
	struct inflight *window = &peer->inflight;

	while (window->n && window->ring[window->head].last <= peer->match) {
		window->bytes -= window->ring[window->head].bytes;
		window->head = (window->head + 1) % window->cap;
		window->n--;
	}
}
