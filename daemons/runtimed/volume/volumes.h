/* SPDX-License-Identifier: Apache-2.0
 *
 * volumes.h - reports this node's volumes to the scheduler and to users, and serves volume.remove
 * and volumes.remove, the only methods that delete them.  volume.list always lists afresh. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct runtimed;

/* List and publish the volumes.  Called with every container listing, and after creating one. */
void volumes_refresh(struct runtimed *rt);

/* True if a docker compose container uses volume @name, or if no listing has completed yet. */
bool volumes_may_be_used(const struct runtimed *rt, const char *name);
