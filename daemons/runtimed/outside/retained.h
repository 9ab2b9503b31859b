/* SPDX-License-Identifier: Apache-2.0
 *
 * retained.h - keeps a stopped container for a week, if its files could not be archived.
 *
 * The usual cause is a full disk, so the container's new name is the only record. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Rename the container of @slot, which then belongs to no slot. */
struct engine_call *retained_begin(struct slot *slot, engine_done_fn *done, void *ctx);

/* For each such container of a listing, and at the end of that listing. */
void retained_on_listed(struct runtimed *rt, const struct engine_container *c);
void retained_on_listing_end(struct runtimed *rt);

void retained_fill(const struct runtimed *rt, struct wire_obs_engine *record,
		   struct jaco_arena *arena);

/* The name of the container @id, or with 0 of any; NULL if there is none.
 *  Valid until the next event. */
const char *retained_find(const struct runtimed *rt, const char *deployment, uint64_t id);

/* Is an earlier container of the service of @slot kept? */
bool retained_has_service(const struct slot *slot);
