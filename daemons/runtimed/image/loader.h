/* SPDX-License-Identifier: Apache-2.0
 *
 * loader.h - loads a received archive into the engine, and supplies the layers that it omits.
 *
 * Docker's classic store reads a layer's file only if it lacks the layer.  Podman needs all files.
 * The containerd store would run the image without them, but could not export it.  So those two
 * also get the files of the local image that has the omitted layers (splice.h). */
#pragma once

#include "daemons/runtimed/engine/engine.h"

struct runtimed;
struct loader;

/* The callbacks are those of engine_image_load(); the loader is gone when @done is called.
 *
 * @base  id of the local image that has the omitted layers; "": the archive is complete */
struct loader *loader_begin(struct runtimed *rt, const char *base, void (*on_room)(void *ctx),
			    engine_id_fn *done, void *ctx);
void loader_feed(struct loader *loader, const void *data, size_t n);
void loader_feed_end(struct loader *loader);

/* True while the engine lags.  Wait for @on_room then. */
bool loader_is_full(const struct loader *loader);

/* Discard the archive; no callback follows.  Accepts NULL. */
void loader_cancel(struct loader *loader);
