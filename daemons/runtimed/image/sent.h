/* SPDX-License-Identifier: Apache-2.0
 *
 * sent.h - obtains the images of mounted files, and keeps spare copies of those and of built ones.
 *
 * The client sends such an image to one node, and no registry has it. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct runtimed;

/* Why mounted files are not ready.  The texts are borrowed until the next event. */
struct sent_wait {
	const char *error;    /* of the last attempt; NULL: none has failed */
	const char *progress; /* NULL: nothing is in progress */
	int64_t retry_ms;     /* monotonic; 0: a pass follows anyway */
};

/* True if @name is present.  Otherwise fill @out and, if @may_start, copy it from another node.
 * Call this in every pass until then. */
bool sent_obtain(struct runtimed *rt, const char *name, bool may_start, struct sent_wait *out);
