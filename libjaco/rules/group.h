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

/* The other deployments that mount a volume or directory of @deployment, on whatever node.  This
 * looks at all of them. */
struct wire_strs jaco_group_list_sharers(const struct jaco_view *view,
					 const struct wire_deployment *deployment,
					 struct jaco_arena *arena);

/* The services and jobs of @deployment that mount @place, or a path below it. */
struct wire_strs jaco_group_list_users(const struct wire_deployment *deployment, const char *place,
				       struct jaco_arena *arena);

/* Does @other, which may be NULL, use the data that @own has at @place? */
bool jaco_group_shares(const struct jaco_view *view, const struct wire_deployment *own,
		       const struct wire_deployment *other, const char *place);

/* The service of another deployment whose standby covers data that @service of *@deployment writes;
 * then *@deployment becomes that other one.  NULL: there is none. */
const struct wire_service *jaco_group_find_protector(const struct jaco_view *view,
						     const struct wire_deployment **deployment,
						     const char *service);
