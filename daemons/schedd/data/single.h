/* SPDX-License-Identifier: Apache-2.0
 *
 * single.h - decides what differs in the restore of a single database.  Pure.
 *
 * Its new content is inside the data of a running server, so it goes wherever that data goes.
 * After a takeover or a move, the operation returns to phase fill on the new node.  That finds out
 * how far this copy of the data has got (recipe/single.sh). */
#pragma once

#include "daemons/schedd/data/step.h"

#define SINGLE_STANDBY_MS INT64_C(120000) /* how long the switch waits for a standby's next pass */

/* Give a pending operation the node of its server.  False: that, or a failure, was this step. */
bool single_follow(struct step *step);

/* The same for one that has failed.  False: nothing is left for a node to remove. */
bool single_follow_failed(struct step *step);

/* Phase switch.  It has no time limit, since the database may be unusable until it ends. */
void single_switch(struct step *step);

/* Does the operation @other replace the database of @one, alone or with all others? */
bool single_replaces(const struct world_operation *other, const struct world_operation *one);
