/* SPDX-License-Identifier: Apache-2.0
 *
 * data.h - restricts the next replica of a service to the nodes that have its data.
 *
 * Pure.  Only the table of data says where data is (rules/sites.h).  If it names holders, only
 * those are eligible.  These rules choose among them, and place services whose data is new.  The
 * first that matches a node applies:
 *
 *   DATA_SHARED    the node of the service's other replicas, if they share one copy of their data
 *   DATA_SHARED    nodes with a service of its group (rules/group.h), this one included;
 *                  services pinned to hosts count only if there are no others, and so
 *                  does, for a reader, a writer that has completed
 *   DATA_LEFT      nodes with a spare copy of the service's data, and no replica
 *   DATA_PREFERRED nodes with a path that it can do without
 *   DATA_ANYWHERE  there is no data, or each replica has its own and no copy is unused
 *
 * Data counts only on nodes that the service may use.  A movable service is not tied to a draining
 * or lost node, and ties no other service to it.  Global and per_host services are exempt. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "daemons/schedd/place/placement.h"

/* Record that @service uses its volumes on @node.  @is_done: it wrote them, and completed. */
void data_add(struct placement *p, const struct world_service *service, size_t node, bool is_done);

/* Select the rule for the current service's next replica.  Call after each placement or removal. */
void data_select(struct placement *p);

/* A node that @service may use and that has its data, if the node of @shape lacks it; else NULL. */
const struct world_node *data_find_new_node(const struct world *world,
					    const struct world_service *service,
					    const struct world_shape *shape);

/* Is there such a node for the current service? */
bool data_is_gone_from(const struct placement *p, const struct world_shape *shape);

/* Does the container of @shape mount a copy that @service has been switched away from? */
bool data_is_replaced(const struct world_service *service, const struct world_shape *shape);

/* Does the selected rule allow @node? */
bool data_allows(const struct placement *p, size_t node);
