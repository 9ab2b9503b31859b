/* SPDX-License-Identifier: Apache-2.0
 *
 * absence.h - what a planned absence of a node, such as a reboot, means for its replicas.
 *
 * Pure.  The node is drained, with two differences: no replica leaves its data behind, and the
 * others move back afterwards.  raftd begins and ends the absence in the node's record. */
#pragma once

#include "daemons/schedd/place/placement.h"

/* When the absence of @node is overdue; 0 if it is not absent. */
int64_t absence_due_ms(const struct world_node *node);

/* Has @replica data that it would lose on another node? */
bool absence_has_data(const struct world *world, const struct world_service *service,
		      const struct world_replica *replica);

/* Would another node take @replica?  This changes the service at hand of @placement. */
bool absence_has_elsewhere(struct placement *placement, const struct world_service *service,
			   const struct world_replica *replica,
			   struct placement_reasons *out_reasons);

/* Why @replica would stay on its node during an absence; NULL if it moves, or its standby takes
 * over.  This changes the service at hand of @placement. */
const char *absence_why_stays(struct placement *placement, const struct world_replica *replica);

/* The node that @replica has left for an absence, if it can move back now; or PLACEMENT_NONE. */
size_t absence_find_return(struct placement *placement, const struct world_replica *replica);
