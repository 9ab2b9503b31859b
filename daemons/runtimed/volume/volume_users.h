/* SPDX-License-Identifier: Apache-2.0
 *
 * volume_users.h - finds the docker compose containers that use a volume which JACO takes over.
 *
 * Two databases in one directory would corrupt it.  So a replica with such a volume starts only
 * when no other container uses the volume, including after a reboot. */
#pragma once

#include <stdbool.h>

struct slot;

/* True if a non-JACO container uses a volume that @slot took over, or if that is not known yet. */
bool volume_users_block(const struct slot *slot);
