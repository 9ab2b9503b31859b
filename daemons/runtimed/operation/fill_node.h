/* SPDX-License-Identifier: Apache-2.0
 *
 * fill_node.h - the new node's side of a move: relays the stream of volume.send to a copier, and
 * reads the progress that the copier reports.
 *
 * A stream that breaks while the service runs starts again from nothing.  One that breaks later
 * fails the move, so that the service does not stay stopped for a whole copy. */
#pragma once

#include "daemons/runtimed/volume/fill.h"

extern const struct fill_source fill_node_source;
