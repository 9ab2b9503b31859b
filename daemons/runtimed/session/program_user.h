/* SPDX-License-Identifier: Apache-2.0
 *
 * program_user.h - finds the user that the program of a container runs as.
 *
 * The container's configuration does not tell: many images start as root, and then switch to
 * another user, or start workers that do. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct slot;

/* The ids, inside the container, of its first process that is not root.  False: there is none, or
 * the processes cannot be read. */
bool program_user_find(const struct slot *slot, uint32_t *out_uid, uint32_t *out_gid);
