/* SPDX-License-Identifier: Apache-2.0
 *
 * subview.h - a view that has the records of only some deployments.
 *
 * Code that reads a whole view runs unchanged on a subview, at the cost of these deployments. */
#pragma once

#include "libjaco/daemon/view.h"

/* Fill @out with the records of the @chosen deployments, and with all that have no deployment in
 * their key, such as nodes and routes.  It is for reading only, and borrows from @view and @arena.
 *
 * False: the whole view is needed.  @chosen is everything, or has a member of a shared network. */
bool jaco_subview_select(struct jaco_view *out, const struct jaco_view *view,
			 const struct jaco_changes *chosen, struct jaco_arena *arena);

/* The same for one deployment, without the other members of its shared networks. */
void jaco_subview_of(struct jaco_view *out, const struct jaco_view *view, const char *deployment,
		     struct jaco_arena *arena);
