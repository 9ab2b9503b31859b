/* SPDX-License-Identifier: Apache-2.0
 *
 * disk.h - monitors free disk space, so that nothing new starts on a full disk. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/engine/room.h"

struct jaco_err;
struct runtimed;

/* Check the disks and publish changes; called with every container listing.  The first call also
 * queries the engine's data directory in the background. */
void disk_check(struct runtimed *rt);

/* The engine's data directory; "" until it is known. */
const char *disk_get_engine_dir(const struct runtimed *rt);

/* A message for users if an engine disk was full at the last check; else NULL. */
const char *disk_full(const struct runtimed *rt);

/* Is the engine's disk so full right now that even its small writes may fail? */
bool disk_is_exhausted(const struct runtimed *rt);

/* Check while files are unpacked that running containers keep enough space.
 * Errors: IMAGE_PULL_FAILED. */
int disk_need_room(struct runtimed *rt, struct jaco_err *err);

/* engine_room_check_copy() for @directory, or for volumes if it is NULL.  Call this with the size
 * of a copy before it begins, and then every DISK_COPY_MS with 0.  Errors: CONFLICT. */
#define DISK_COPY_MS 100
int disk_check_copy(struct runtimed *rt, const char *directory, uint64_t bytes,
		    struct jaco_err *err);

/* Like disk_full(), but including JACO's own disk, which is needed to lease addresses. */
const char *disk_any_full(const struct runtimed *rt);

/* What fills the engine's disk; if no disk is full, why "docker info" fails.  Or clear, or NULL. */
const struct jaco_err *disk_fault(const struct runtimed *rt);

/* True while the engine's userns-remap settings are being queried.  Containers wait for them,
 * unless the query has failed before. */
bool disk_is_info_pending(const struct runtimed *rt);
