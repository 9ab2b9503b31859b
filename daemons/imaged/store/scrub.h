/* SPDX-License-Identifier: Apache-2.0
 *
 * scrub.h - reads a local image in full, to find out whether a power cut has damaged it.
 *
 * Podman and Docker's classic store check each unpacked file when they save an image.  containerd
 * saves the layers that it has downloaded, so those are compared with the files of a container.
 * Creating that container also tests the engine's metadata.  It is never started. */
#pragma once

#include "libjaco/engine/engine.h"

struct imaged;
struct scrub;

/* One at a time.  @bytes is the image's size.  The scrub is gone when @done is called.
 * Errors: VALIDATION_FAILED - the image is damaged; others - there is no verdict. */
struct scrub *scrub_begin(struct imaged *im, const char *id, uint64_t bytes, engine_done_fn *done,
			  void *ctx);

/* No callback follows.  Accepts NULL. */
void scrub_cancel(struct scrub *scrub);

/* True if @err, from saving or mounting an image, proves that it is damaged.  Pure. */
bool scrub_is_damage(const struct jaco_err *err);
