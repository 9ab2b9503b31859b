/* SPDX-License-Identifier: Apache-2.0
 *
 * share.h - who may have how much of what all containers of a node share.
 *
 * Pure.  Places are counted for a network and, in it, for each container: somebody gets one more as
 * long as both together hold less than is free.  So there always is something free for who asks
 * little, however many are greedy: one container gets a third of all places, one network half, and
 * no part lies idle for who is not there (dynamic thresholds: Choudhury and Hahne, IEEE/ACM
 * Transactions on Networking 6(2), 1998).
 *
 * The network is what the kernel vouches for; a container that may send raw frames can ask in the
 * name of its neighbours, and then has what their network has.  Counting networks alone, it would
 * need no such trick to silence them. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#define SHARE_SLOTS 256 /* containers are told apart by the end of their address */

struct share {
	uint32_t n;
	uint16_t by_source[SHARE_SLOTS];
};

/* What a network has of everything; its listener owns it. */
struct shares {
	struct share flights;     /* questions at the upstreams */
	struct share clients;     /* who waits for their answers */
	struct share connections; /* by TCP */
};

/* Whose share @peer asks from: its IPv4 address, host byte order; 0 when it has none. */
uint32_t share_source(const struct sockaddr *peer);

/* What counts against @source (its IPv4 address): its own places and those of its network. */
size_t share_held(const struct share *share, uint32_t source);

/* May @source have one of the @n_free places? */
bool share_admits(const struct share *share, uint32_t source, size_t n_free);

void share_take(struct share *share, uint32_t source);
void share_give(struct share *share, uint32_t source);
