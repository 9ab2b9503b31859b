/* SPDX-License-Identifier: Apache-2.0
 *
 * config_dir.h - finds the directory of the user's own files, which is outside every project. */
#pragma once

#include "libjaco/base/arena.h"

/* Without HOME, as in a unit of systemd, set it from the user's account, if there is one.  Other
 * programs and ~ in compose files need it too. */
void config_dir_set_home(void);

/* $XDG_CONFIG_HOME/jaco or ~/.config/jaco, which need not exist; NULL if HOME is not set. */
const char *config_dir_find(struct jaco_arena *arena);
