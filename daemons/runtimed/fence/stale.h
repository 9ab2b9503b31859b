/* SPDX-License-Identifier: Apache-2.0
 *
 * stale.h - keeps writers stopped while this node's view is older than the last hold of a move.
 *
 * After a power cut, the saved view and raftd's state may both be from before the hold.  A node
 * that cannot reach the others would then start a database whose data has moved away. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/err.h"

struct runtimed;
struct slot;

/* Store on disk that views before @revision must not start writers. */
int stale_set(struct runtimed *rt, uint64_t revision, struct jaco_err *err);

/* True if @slot must not start: it writes to data that can move, and the view is too old. */
bool stale_blocks(const struct slot *slot);
