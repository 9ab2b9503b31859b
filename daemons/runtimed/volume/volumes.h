/* SPDX-License-Identifier: Apache-2.0
 *
 * volumes.h - reports this node's volumes to the scheduler and to users, and serves volume.remove
 * and volumes.remove, the only methods that delete them.  volume.list always lists afresh. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct jaco_err;
struct runtimed;

/* List and publish the volumes.  Called with every container listing, and after creating one. */
void volumes_refresh(struct runtimed *rt);

/* Remove the volumes of previews that were deleted.  Returns when to call again, monotonic ms. */
int64_t volumes_sweep(struct runtimed *rt, int64_t now);

/* True if a docker compose container uses volume @name, or if no listing has completed yet. */
bool volumes_may_be_used(const struct runtimed *rt, const char *name);

void volumes_open(struct runtimed *rt);
void volumes_close(struct runtimed *rt, const struct jaco_err *why);

/* Drop the last listing and all pending requests; volumes_refresh() starts over. */
void volumes_forget(struct runtimed *rt, const struct jaco_err *why);
