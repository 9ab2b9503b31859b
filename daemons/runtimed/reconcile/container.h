/* SPDX-License-Identifier: Apache-2.0
 *
 * container.h - creates a slot's container, completely or not at all, and keeps it connected. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Create the container.  The slot must have its addresses, networks and image. */
void container_create(struct slot *slot);

/* Reconnect a running container to a network that it was disconnected from. */
void container_reconnect(struct slot *slot);
