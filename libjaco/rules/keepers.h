/* SPDX-License-Identifier: Apache-2.0
 *
 * keepers.h - chooses the nodes that keep the built images and mounted files of a deployment.
 *
 * The same nodes keep all revisions, so they need only the changed layers.  Pure over a view. */
#pragma once

#include "libjaco/daemon/view.h"

/* Is @host one of the three reachable nodes that keep those of @deployment? */
bool jaco_keepers_has(const struct jaco_view *view, const char *deployment, const char *host);

/* The node that should copy the new image @name from @host before a release uses it, since replicas
 * of its deployment would be unable to leave @host without it.  Borrowed from @view; or NULL. */
const char *jaco_keepers_choose_second(const struct jaco_view *view, const char *name,
				       const char *host);
