/* SPDX-License-Identifier: Apache-2.0
 *
 * switch.h - computes what a switch to other copies of data changes in a deployment.  Pure.
 *
 * deployd stores the result (data/switch.h), with all that needs the deployment's files.  schedd's
 * forecast applies it to a copy of its view. */
#pragma once

#include "libjaco/rules/copies.h"

struct jaco_switch {
	/* The engine name of each current copy, with that of the new one.  A directory keeps its
	 * path. */
	struct wire_dict places;
	const char *node; /* has the new copies, and their users go there; NULL: they stay */
	bool is_in_place; /* the node has exchanged directories, with their containers stopped */
	bool leaves_rest; /* the deployment's services go there without the rest of their data */
	bool is_alone;    /* other deployments keep the copies so far, as their own data */
	bool keeps_old;   /* a rollback can return to the copies so far */
	bool is_older;    /* so jobs with the schedule @older-data run first */
};

/* The switch that @operation makes. */
struct jaco_switch jaco_switch_read(const struct wire_operation *operation,
				    struct jaco_arena *arena);

/* The epoch for the switches of one transaction. */
uint64_t jaco_switch_make_epoch(const struct jaco_view *view, uint64_t now_ms);

/* Those of the @places of @owner that @other, which may be NULL, switches too. */
struct wire_dict jaco_switch_select(const struct jaco_view *view,
				    const struct wire_deployment *owner,
				    const struct wire_deployment *other,
				    const struct wire_dict *places, struct jaco_arena *arena);

/* The part of @change that concerns @other, another deployment than its @owner. */
struct jaco_switch jaco_switch_share(const struct jaco_view *view,
				     const struct wire_deployment *owner,
				     const struct wire_deployment *other,
				     const struct jaco_switch *change, struct jaco_arena *arena);

/* Give @epoch to the services of @deployment that mount the replaced copies, and return their
 * names.  @manifest, which may be NULL, adds the mounts that the record does not list. */
struct wire_strs jaco_switch_services(struct wire_deployment *deployment,
				      const struct jaco_manifest *manifest,
				      const struct jaco_switch *change, uint64_t epoch,
				      struct jaco_arena *arena);

/* @users have older data: run the jobs with the schedule @older-data.  False: there is none. */
bool jaco_switch_require_jobs(struct wire_deployment *deployment, const struct wire_strs *users);

/* Record @change in @copies, which has its members, and the deployment with the new places.
 * Returns those places. */
struct wire_strs jaco_switch_copies(struct jaco_copies *copies, const struct jaco_switch *change);

/* Does @service of @deployment mount one of @places? */
bool jaco_switch_uses_any(const struct wire_deployment *deployment, const char *service,
			  const struct wire_strs *places);
