/* SPDX-License-Identifier: Apache-2.0
 *
 * exposed.h - finds out whether a container can be expected to open a port of its image. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Note what the other containers of the service did, on any node.  A different command may be a
 * different program, so such containers prove nothing.  Call it as soon as the service is known:
 * with stop-first, the predecessor is gone before the container starts. */
void exposed_inherit(struct slot *slot);

/* What an earlier run of the container did, or else the other containers. */
struct health_image_port exposed_recall(struct slot *slot);
