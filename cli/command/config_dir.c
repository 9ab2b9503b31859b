/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/command/config_dir.h"

#include <pwd.h>
#include <stdlib.h>
#include <unistd.h>

void config_dir_set_home(void)
{
	const char *home = getenv("HOME");
	const struct passwd *user = home && *home ? NULL : getpwuid(geteuid());

	if (user && user->pw_dir[0] == '/')
		(void)setenv("HOME", user->pw_dir, 1);
}

const char *config_dir_find(struct jaco_arena *arena)
{
	const char *config = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

	if (config && *config)
		return jaco_arena_printf(arena, "%s/jaco", config);
	return home && *home ? jaco_arena_printf(arena, "%s/.config/jaco", home) : NULL;
}
