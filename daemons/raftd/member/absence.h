/* SPDX-License-Identifier: Apache-2.0
 *
 * absence.h - begins and ends the planned absence of a node in its record.
 *
 * An absence is a drain that leaves data in place (schedd's place/absence.c).  It lasts as long as
 * the raftd that announced it: the next one ends it, once its node can run containers again. */
#pragma once

#include "daemons/raftd/raftd.h"

/* Remove what a drain or an absence has left in @node, and give it @intent. */
void absence_reset_node(struct wire_node *node, enum jaco_node_intent intent);

/* Make @node absent from now on. */
void absence_begin(struct wire_node *node);

/* End the absence in @node, this node's own record.  False: the node is not ready yet. */
bool absence_end(struct raftd *raftd, struct jaco_arena *arena, struct wire_node *node);
