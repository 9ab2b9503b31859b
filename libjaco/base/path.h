/* SPDX-License-Identifier: Apache-2.0
 *
 * path.h - compares paths as text, without a look at the file system.  Pure. */
#pragma once

#include <stdbool.h>
#include <string.h>

/* Is @path the first @n bytes of @dir, or below them?  Neither is normalized, and @dir must not
 * end with a slash: "/" contains only itself, and "" contains every absolute path. */
static inline bool jaco_path_is_below_n(const char *path, const char *dir, size_t n)
{
	return strncmp(path, dir, n) == 0 && (path[n] == '\0' || path[n] == '/');
}

/* The same for all of @dir.  If true, @path + strlen(@dir) is "" or starts with a slash. */
static inline bool jaco_path_is_below(const char *path, const char *dir)
{
	return jaco_path_is_below_n(path, dir, strlen(dir));
}

/* The same for any of the @n @dirs. */
static inline bool jaco_path_is_below_any(const char *path, const char *const *dirs, size_t n)
{
	while (n > 0 && !jaco_path_is_below(path, dirs[n - 1]))
		n--;
	return n > 0;
}

/* What follows the last slash, or all of @path if it has none. */
static inline const char *jaco_path_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

/* Does the file at @path only keep an empty directory in Git? */
static inline bool jaco_path_is_placeholder(const char *path)
{
	const char *name = jaco_path_name(path);

	return strcmp(name, ".gitkeep") == 0 || strcmp(name, ".keep") == 0 ||
	       strcmp(name, ".gitignore") == 0;
}
