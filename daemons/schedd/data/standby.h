/* SPDX-License-Identifier: Apache-2.0
 *
 * standby.h - keeps the records of standbys current, and decides when one takes over.
 *
 * A standby is made once its service runs.  It is retired when the service's data is replaced or no
 * longer wants one, and when another node can do better.  A complete copy is never removed while it
 * may be all that is left of the data.
 *
 * A record says synchronous only while the primary cannot acknowledge a commit alone.  The primary
 * waits for its standby from some moment of a round on, and stops only in a later round.  The write
 * that ends a round also clears synchronous, and it conflicts with the start of a promotion. */
#pragma once

#include "daemons/schedd/world/world.h"
#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

#define STANDBY_PATIENCE 5              /* times reschedule_after, for the standby's node */
#define STANDBY_RETRY_MS INT64_C(60000) /* after a broken standby or a failed promotion */
#define STANDBY_CALM_MS  INT64_C(86400000) /* after a takeover, until a failing service moves */

struct standby_plan {
	struct wire_txn txn;
	struct wire_operation_submit *promotions; /* that are due */
	size_t n_promotions;
	int64_t next_ms; /* when time alone changes the plan; INT64_MAX: never */
};

/* Plan for the deployments of @planned, a part of @view, from which @world was filled.  Returns
 * whether @out->txn changes anything. */
bool standby_plan(struct standby_plan *out, const struct jaco_view *view,
		  const struct jaco_view *planned, const struct world *world,
		  struct jaco_arena *arena);

/* Would the same plan follow from both reports of a node?  Mere progress changes none. */
bool standby_is_routine(const struct wire_obs_standbys *a, const struct wire_obs_standbys *b);
