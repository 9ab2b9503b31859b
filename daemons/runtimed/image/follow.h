/* SPDX-License-Identifier: Apache-2.0
 *
 * follow.h - implements follow_tag: reports a new image under a service's tag to the cluster.
 *
 * The node of the first replica checks for all replicas.  raftd creates a revision with the new
 * image (deploy.follow), unless that image was tried before. */
#pragma once

#include "libjaco/wire/wire.h"

struct slot;

/* Set gen->not_followed after repeated failures; the string is borrowed. */
void follow_fill(const struct slot *slot, struct wire_obs_gen *gen);
