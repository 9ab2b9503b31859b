/* SPDX-License-Identifier: Apache-2.0
 *
 * colocate.h - keeps a service that gets a mount from starting on an empty copy of that data.
 *
 * The scheduler replaces a container on its node, and does not know what the old one mounts.  So
 * the apply looks where the data is, and colocate_rule.h decides. */
#pragma once

#include "daemons/raftd/deploy/apply.h"

/* Sets data_node in @apply->after for the services that must change their node, or start
 * on a certain one.  Warns of data on two nodes that no command can bring together.
 * Errors: CONFLICT - a move must come first; INTERNAL. */
int colocate_decide(struct apply *apply, struct jaco_err *err);
