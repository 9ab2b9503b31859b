/* SPDX-License-Identifier: Apache-2.0
 *
 * shortage.h - finds overloaded nodes, so that new replicas go to others.  Pure over a view. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* The shortage that @host or another node on the same kernel reports; NULL: none.  Nodes that are
 * containers on one host are overloaded together; otherwise the last one to report would get all
 * new replicas. */
const struct wire_obs_pressure *jaco_shortage_find(const struct jaco_view *view, const char *host);

/* The same, but only if new replicas avoid @host because of it.  Returns NULL if @host accepts no
 * replicas anyway, or if all nodes that do are overloaded. */
const struct wire_obs_pressure *jaco_shortage_diverts(const struct jaco_view *view,
						      const char *host);
