/* SPDX-License-Identifier: Apache-2.0
 *
 * constraint.h - checks a node against the hosts, constraints and platform of a service. */
#pragma once

#include "daemons/schedd/place/placement.h"

/* The first rule that rejects @node, or PLACEMENT_N_RULES if none does. */
enum placement_rule constraint_check(const struct world_service *service,
				     const struct world_node *node);

/* The first constraint that @node fails, as written in the manifest; NULL if it meets all. */
const char *constraint_unmet(const struct world_service *service, const struct world_node *node);

/* Does @node meet @constraint, such as "node.labels.disk==ssd"? */
bool constraint_holds(const char *constraint, const struct world_node *node);

/* May the service run on @node at all?  Temporary conditions (cordon, load, reachability) are
 * ignored, because they do not evict running replicas. */
bool constraint_allows(const struct world_service *service, const struct world_node *node);

/* What @host lacks to start a container of @service; or NULL.  That evicts no running replica. */
const char *constraint_find_lack(const struct world_service *service, const char *host);
