/* SPDX-License-Identifier: Apache-2.0
 *
 * fence.h - stops a container that must never run twice when this node loses the cluster.
 *
 * Its record has fence_ms: once this node has been silent for that long, another node may start it.
 * So runtimed keeps checking, with a linearizable read, that the record still assigns it here.
 * Without a confirmation, the container is stopped after permit_stop_ms() (monotonic clock).  A
 * confirmation counts from the time its request was sent.  If runtimed or the engine fails to do
 * that, fence/watchdog.h kills it shortly before the fence ends.
 *
 * After a restart, a running container keeps the confirmation in its permit, and gets at least a
 * sixth of fence_ms.  Adding a fence to a container that had none counts as a confirmation. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct slot;

#define FENCE_MAX_MS 86400000

/* Set fence_ms from the replica's record. */
void fence_set(struct slot *slot, int64_t ms);

/* Count as confirmed, unless the cluster has said otherwise.  For as long as no other node can
 * start the service, or a person accepts that; call it at every visit then. */
void fence_waive(struct slot *slot, int64_t now_ms);

/* When the fence expires without a new confirmation; monotonic. */
int64_t fence_expiry_ms(const struct slot *slot);

/* True if the fence has expired: the container must be stopped or paused, and must not start. */
bool fence_is_expired(const struct slot *slot, int64_t now_ms);

/* The grace period for stopping the container, in seconds; -1: the container's own. */
int fence_grace_s(const struct slot *slot);
