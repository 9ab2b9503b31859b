/* SPDX-License-Identifier: Apache-2.0
 *
 * fetch.h - copies a missing image from another node.
 *
 * All nodes are queried, and the newest image of that name wins.  Its archive is streamed over the
 * cluster's connections straight into the engine.  An interrupted transfer resumes from the next
 * node that has the image, or from the same one when it is back. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/err.h"

struct imaged;
struct image_fetch;

struct image_fetch_spec {
	const char *image;    /* name, digest or id */
	const char *platform; /* "os/arch"; "": the engine's own */
	bool only_built;      /* ignore pulled images: the registry may have a newer one */
};

/* @id: the local id of the image, valid even if the engine does not have the requested name.
 * Errors: IMAGE_NOT_FOUND - no node has it; the message is a clause ("no other member has it").
 * Others - the transfer failed; @id is the remote id if this node is at fault, else NULL. */
typedef void image_fetch_fn(void *ctx, const char *id, const struct jaco_err *err);

/* @on_progress: @total is an estimate; @node is NULL while waiting to resume. */
struct image_fetch *image_fetch(struct imaged *im, const struct image_fetch_spec *spec,
				void (*on_progress)(void *ctx, const char *node, uint64_t done,
						    uint64_t total),
				image_fetch_fn *done, void *ctx);

/* Cancel the copy; no callback follows.  Accepts NULL. */
void image_fetch_cancel(struct image_fetch *fetch);

/* True if the cluster has other nodes. */
bool image_fetch_is_possible(const struct imaged *im);
