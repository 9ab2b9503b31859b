/* SPDX-License-Identifier: Apache-2.0
 *
 * transfer.h - gives access to the files of a local volume while it is copied or restored.
 *
 * The engine can read and write files only in containers, so the volume is mounted in a helper
 * container that is never started.  Replicas that write to the volume are stopped, unless the copy
 * is live.  They restart as soon as the volume is released, even if this process exits. */
#pragma once

#include <stdbool.h>

struct engine_container;
struct jaco_err;
struct runtimed;
struct slot;
struct transfer;

/* The mount point of the volume in the helper container. */
#define TRANSFER_PARENT "/jaco"
#define TRANSFER_PATH   TRANSFER_PARENT "/data"

struct transfer_spec {
	const char *volume;     /* name in the engine */
	const char *deployment; /* its owner */
	const char *name;       /* name in the compose file; NULL: unknown */
	const char *path;       /* a directory of the node that stands for it; or NULL */
	/* create it, and remove it unless the transfer completes; CONFLICT if it exists */
	bool is_new;
	bool is_directory; /* @volume is a path of the node: only stop its writers */
	bool is_live; /* writers keep running */
	/* for a move: CONFLICT if the data is on a server; no writer is stopped then */
	bool is_leaving;
};

/* @container is ready for reading and writing, unless @err is set.  Called from the loop. */
typedef void transfer_ready_fn(void *ctx, const char *container, const struct jaco_err *err);

struct transfer *transfer_begin(struct runtimed *rt, const struct transfer_spec *spec,
				transfer_ready_fn *ready, void *ctx);

/* Release the volume, at any stage.  @gone, which may be NULL, is called when the cleanup has
 * finished.  Accepts NULL for @transfer. */
void transfer_end(struct transfer *transfer, bool is_whole, void (*gone)(void *ctx), void *ctx);

/* True if @volume is being transferred; only one transfer per volume is allowed. */
bool transfer_is_active(const struct runtimed *rt, const char *volume);
bool transfer_is_any_active(const struct runtimed *rt);

/* True if a one-off command (once.h) writes to @volume.  It could be stopped but not restarted. */
bool transfer_would_end_command(const struct runtimed *rt, const char *deployment,
				const char *volume);

/* True if @slot must be stopped because it writes to a volume that is being copied. */
bool transfer_blocks(const struct slot *slot);

/* Handle a listed container of this cluster that belongs to no replica.  A helper container left by
 * a previous runtimed is removed, along with the volume that it was filling. */
void transfer_on_listed(struct runtimed *rt, const struct engine_container *c);
