/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/command/config_dir.h"

#include <stdlib.h>

const char *config_dir_find(struct jaco_arena *arena)
{
	const char *config = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

	if (config && *config)
		return jaco_arena_printf(arena, "%s/jaco", config);
	return home && *home ? jaco_arena_printf(arena, "%s/.config/jaco", home) : NULL;
}
