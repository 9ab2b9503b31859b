/* SPDX-License-Identifier: Apache-2.0
 *
 * group.h - finds the services that must be on one node, in all deployments.  Pure over a view.
 *
 * 1. Services that share a piece of data or a namespace form a group.
 * 2. Two deployments share a piece if they use its place on the same node.
 *
 * Admission stores what these rules read: deployment.pieces and deployment.sharers.  Placement,
 * moves and promotions take whole groups. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* Does @piece tie @service to its other users?  If @piece is NULL: does a namespace? */
typedef bool jaco_group_ties_fn(const void *ctx, const struct wire_piece *piece,
				const struct wire_service *service);

/* For each service of @deployment, the index of the one that stands for its group. */
size_t *jaco_group_divide(const struct wire_deployment *deployment, jaco_group_ties_fn *ties,
			  const void *ctx, struct jaco_arena *arena);

/* The members that a group has in one deployment. */
struct jaco_group_part {
	const struct wire_deployment *deployment;
	struct wire_strs services; /* and jobs */
};

struct jaco_group {
	struct jaco_group_part *v;
	size_t n;
};

/* All that changes its node together with @services of @deployment, whose part comes first. */
struct jaco_group jaco_group_find(const struct jaco_view *view,
				  const struct wire_deployment *deployment,
				  struct wire_strs services, struct jaco_arena *arena);

/* Can @piece be moved, and does a member of @part mount it? */
bool jaco_group_has_piece(const struct jaco_group_part *part, const struct wire_piece *piece);

/* The other deployments that mount a volume or directory of @deployment, on whatever node.  This
 * looks at all of them. */
struct wire_strs jaco_group_list_sharers(const struct jaco_view *view,
					 const struct wire_deployment *deployment,
					 struct jaco_arena *arena);

/* The services and jobs of @deployment that mount @place, or a path below it. */
struct wire_strs jaco_group_list_users(const struct wire_deployment *deployment, const char *place,
				       struct jaco_arena *arena);

/* Does @deployment, which may be NULL, write to a volume @place on several nodes?  It then follows
 * no switch, since its other replicas would get a new, empty volume. */
bool jaco_group_is_spread(const struct jaco_view *view, const struct wire_deployment *deployment,
			  const char *place);

/* Does @other, which may be NULL, use the data that @own has at @place? */
bool jaco_group_shares(const struct jaco_view *view, const struct wire_deployment *own,
		       const struct wire_deployment *other, const char *place);

/* The service of another deployment whose standby covers data that @service of *@deployment writes;
 * then *@deployment becomes that other one.  NULL: there is none. */
const struct wire_service *jaco_group_find_protector(const struct jaco_view *view,
						     const struct wire_deployment **deployment,
						     const char *service);
