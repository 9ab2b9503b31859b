/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/image/recovery_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/command/config_dir.h"
#include "cli/command/program.h"
#include "cli/terminal/out.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"

#define IGNORE_BYTES_MAX ((size_t)1024 * 1024)
#define MOVE_IT          "Move it out of the project, for example to ~/.config/jaco/"

const char *recovery_file_choose(struct cli *cli, const char *cluster, const char **out_first,
				 struct jaco_err *err)
{
	const char *dir = config_dir_find(&cli->arena), *path;

	if (!dir) {
		jaco_err_set(err, JACO_VALIDATION_FAILED,
			     "HOME is not set. Name the recovery file with --recovery FILE");
		return NULL;
	}
	if (jaco_fs_mkdirs(dir, 0700, err) < 0)
		return NULL;
	if (!cluster || strchr(cluster, '/'))
		cluster = "jaco";
	/* an existing file may be the only key to older backups */
	path = *out_first = jaco_arena_printf(&cli->arena, "%s/%s.recovery", dir, cluster);
	for (unsigned i = 2; jaco_fs_exists(path); i++)
		path = jaco_arena_printf(&cli->arena, "%s/%s-%u.recovery", dir, cluster, i);
	return path;
}

static const char *recovery_file_dir(struct cli *cli, const char *path)
{
	const char *name = jaco_path_name(path);

	return name == path ? "."
			    : jaco_arena_strndup(&cli->arena, path,
						 JACO_MAX((size_t)(name - path) - 1, (size_t)1));
}

bool recovery_file_is(const char *path)
{
	char start[64] = "";
	jaco_auto(jaco_fd) int fd = -1;
	struct stat st;

	if (!strstr(jaco_path_name(path), "recovery") || lstat(path, &st) < 0 ||
	    !S_ISREG(st.st_mode))
		return false;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	return fd >= 0 && read(fd, start, sizeof(start) - 1) > 0 &&
	       strstr(start, RECOVERY_FILE_MARK);
}

/* Does the .dockerignore of @dir exclude its file @name?  The last matching line decides. */
static bool recovery_file_is_ignored(struct cli *cli, const char *dir, const char *name)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	bool is_ignored = false;
	char *lines, *save = NULL;

	if (jaco_fs_read(jaco_arena_printf(&cli->arena, "%s/.dockerignore", dir), IGNORE_BYTES_MAX,
			 &text, NULL) < 0)
		return false;
	lines = jaco_arena_strdup(&cli->arena, jaco_buf_str(&text));
	for (char *line = strtok_r(lines, "\r\n", &save); line;
	     line = strtok_r(NULL, "\r\n", &save)) {
		const char *pattern = line + (*line == '!');

		while (*pattern == '/' || jaco_str_starts(pattern, "./") ||
		       jaco_str_starts(pattern, "**/"))
			pattern = strchr(pattern, '/') + 1;
		if (fnmatch(pattern, name, 0) == 0)
			is_ignored = *line != '!';
	}
	return is_ignored;
}

/* The path of a recovery file in @dir, or NULL.  With @is_context, only one that a build sees. */
static const char *recovery_file_find(struct cli *cli, const char *dir, bool is_context)
{
	DIR *entries = opendir(dir);
	const struct dirent *entry;
	const char *found = NULL;

	while (entries && !found && (entry = readdir(entries))) {
		const char *path = jaco_arena_printf(&cli->arena, "%s/%s", dir, entry->d_name);

		if (recovery_file_is(path) &&
		    !(is_context && recovery_file_is_ignored(cli, dir, entry->d_name)))
			found = path;
	}
	if (entries)
		(void)closedir(entries);
	return found;
}

/* Also shown with --quiet. */
static void recovery_file_warn(struct cli *cli, const char *path)
{
	fprintf(stderr,
		"Warning: %s has the keys to all backups, and can get into Git and into images. "
		MOVE_IT ". If it was ever committed or built into an image, see jaco-data(7)\n",
		out_printable(&cli->arena, path));
}

void recovery_file_warn_beside(struct cli *cli, const char *neighbour)
{
	const char *path = recovery_file_find(cli, recovery_file_dir(cli, neighbour), false);

	if (path)
		recovery_file_warn(cli, path);
}

void recovery_file_warn_written(struct cli *cli, const char *path)
{
	const char *dir = recovery_file_dir(cli, path);
	const char *const argv[] = {"git", "-C", dir, "rev-parse", "--show-toplevel", NULL};
	char top[8];

	if (jaco_fs_exists(jaco_arena_printf(&cli->arena, "%s/jaco.yaml", dir)) ||
	    program_first_line(argv, top, sizeof(top)))
		recovery_file_warn(cli, path);
}

int recovery_file_check_context(struct cli *cli, const char *context, struct jaco_err *err)
{
	const char *path = recovery_file_find(cli, context, true);

	return !path ? 0
		     : jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "cannot build: %.200s has the keys to all backups, and could "
				    "be copied into the image. " MOVE_IT,
				    path);
}
