/* SPDX-License-Identifier: Apache-2.0
 *
 * plan_mounts.h - the part of a plan that is about mounts and their data. */
#pragma once

#include "daemons/deployd/admission/plan/plan_rows.h"
#include "libjaco/model/manifest/data/sources.h"

struct mount_plan {
	const struct apply *apply;
	const struct jaco_manifest *old, *now; /* @old may be NULL */
	struct jaco_arena *arena;
	const struct jaco_copies *copies;
	struct plan_rows *rows;
};

/* Add the rows of new, changed and removed mounts.  Returns false if there are too many mounts. */
bool mounts_list_changes(struct mount_plan *plan);

/* Fill @out->kept_data with the data that has no row. */
void mounts_list_kept(struct mount_plan *plan, struct wire_applied *out);

/* Give the data of @use a row, unless it has one. */
void mounts_add_changed(struct mount_plan *plan, const struct jaco_use *use, const char *effect);

/* How the user has written that mount; NULL if the request does not say. */
const struct wire_mount_source *mounts_find_source(const struct mount_plan *plan,
						   const char *service, const char *target);

/* The node of the data at @place, or NULL. */
const char *mounts_find_place(struct mount_plan *plan, const char *place);

/* What @service of @manifest, which may be NULL, has at @target. */
struct jaco_use mounts_get_use(const struct mount_plan *plan, const struct jaco_manifest *manifest,
			       const char *service, const char *target);

/* Would a service that had its data on @old_node find no files in @use? */
bool mounts_starts_empty(struct mount_plan *plan, const struct jaco_use *use, const char *old_node);

/* Fill @out->left, and add rows for the data that is hidden or shifted (plan_left.c). */
void plan_left_list(struct mount_plan *plan, struct wire_applied *out);
