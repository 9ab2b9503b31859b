/* SPDX-License-Identifier: Apache-2.0
 *
 * loader.h - loads a received archive into the engine, and supplies the layers that it omits.
 *
 * Every archive takes this path, from users and from other nodes, and is verified on it (splice.h).
 *
 * Docker's classic store reads a layer's file only if it lacks the layer.  Podman needs all files.
 * The containerd store would run the image without them, but could not export it.  So those two
 * also get the files of the local image that has the omitted layers. */
#pragma once

#include "libjaco/engine/engine.h"

struct imaged;
struct loader;

/* All of it is copied. */
struct loader_spec {
	const char *only_id;        /* the one image that a confined sender may load; NULL: any */
	const char *const *offered; /* the lowest layers, which the archive may omit */
	size_t n_offered;
	const char *base; /* id of the local image that has them */
};

/* The callbacks are those of engine_image_load(), and are called from the loop.  The loader is gone
 * when @done is called.  Errors: VALIDATION_FAILED - the archive is not what it claims to be. */
struct loader *loader_begin(struct imaged *im, const struct loader_spec *spec,
			    void (*on_room)(void *ctx), engine_id_fn *done, void *ctx);
void loader_feed(struct loader *loader, const void *data, size_t n);
void loader_feed_end(struct loader *loader);

/* True while the hashing or the engine lags.  Wait for @on_room then. */
bool loader_is_full(const struct loader *loader);

/* Discard the archive; no callback follows.  Accepts NULL. */
void loader_cancel(struct loader *loader);
