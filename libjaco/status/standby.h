/* SPDX-License-Identifier: Apache-2.0
 *
 * standby.h - finds the standby of a service, with what its two nodes report.  Pure over a view. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

#define JACO_STANDBY_LATE_MS 180000 /* an older copy has missed two passes */

struct jaco_standby_seen {
	const struct wire_standby *record; /* NULL: there is none, and the rest is not set */
	/* The last reports of from_node and of node; empty if there is none. */
	struct wire_obs_standby primary, copy;
	bool is_primary_away, is_copy_away; /* its node is unreachable, or no longer a member */
	bool is_original_missing;           /* the service does not start for that reason */
};

struct jaco_standby_seen jaco_standby_see(const struct jaco_view *view,
					  const struct wire_standby *record);

/* The standby that covers the data of @service and is not retired. */
struct jaco_standby_seen jaco_standby_find(const struct jaco_view *view,
					   const struct wire_deployment *deployment,
					   const char *service);

/* The promotion that has given @service its data and waits for it to run; or NULL.  The record of
 * its standby is gone by then. */
const struct wire_operation *jaco_standby_find_promotion(const struct jaco_view *view,
							 const char *deployment,
							 const char *service);

/* Is the copy all that is left of the data, as far as anyone can tell? */
bool jaco_standby_is_last(const struct jaco_standby_seen *seen);

/* What a promotion loses if the primary's node is gone: "nothing", "the changes of the last 2m". */
const char *jaco_standby_loss(const struct jaco_standby_seen *seen, struct jaco_arena *arena);

/* One row for each service with a standby, of @deployment or, if that is NULL, of all. */
struct wire_standby_row *jaco_standby_rows(const struct jaco_view *view, const char *deployment,
					   struct jaco_arena *arena, size_t *out_n);
