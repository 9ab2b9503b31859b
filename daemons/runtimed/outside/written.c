/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/outside/written.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"

#define NAME_BYTES 256

/* clang-format off */
static const char *const system_trees[] = {
	"/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/proc", "/run", "/sbin", "/sys",
	"/usr/bin", "/usr/include", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/sbin",
	"/usr/local/bin", "/usr/local/etc", "/usr/local/include", "/usr/local/lib",
	"/usr/local/sbin", "/usr/local/bundle", "/usr/share/doc", "/usr/share/man",
	"/var/lib/apache2", "/var/lib/apk", "/var/lib/apt", "/var/lib/dpkg", "/var/lib/logrotate",
	"/var/lib/nginx", "/var/lib/php", "/var/lib/rpm", "/var/lib/sudo", "/var/lock", "/var/run",
	"/var/spool/cron", "/.dockerenv"};
static const char *const scratch_directories[] = {
	"tmp", ".tmp", "temp", "log", "logs", "pids", "sessions", "node_modules", "site-packages",
	".npm", ".next", ".m2", ".gradle", ".composer", ".pm2", ".gunicorn"};
static const char *const scratch_ends[] = {
	".log", ".pid", ".sock", ".socket", ".lock", ".pyc", ".pyo", ".tmp", ".temp", ".swp",
	".cache", "_history", "-hsts"};
static const char *const scratch_files[] = {"pid", "core", "nohup.out", ".viminfo", ".lesshst"};
static const char *const data_directories[] = {
	"uploads", "upload", "media", "attachments", "files", "data", "storage"};
static const char *const program_directories[] = {
	"", "app", "application", "src", "code", "srv", "opt", "usr", "local", "share", "var",
	"lib", "home", "root", "www", "html", "htdocs", "public", "static", "dist", "build",
	"config", "conf", "vendor"};
/* clang-format on */

#define WRITTEN_IS_IN(name, list) jaco_str_is_in(name, list, JACO_ARRAY_SIZE(list))

/* Copy the name that follows the slash at @at in lower case, and return its end. */
static const char *written_take_name(const char *at, char name[static NAME_BYTES])
{
	size_t n = strcspn(++at, "/");

	for (size_t i = 0; i < n && i < NAME_BYTES - 1; i++)
		name[i] = jaco_ascii_lower(at[i]);
	name[JACO_MIN(n, (size_t)NAME_BYTES - 1)] = '\0';
	return at + n;
}

static bool written_is_scratch_directory(const char *name)
{
	return WRITTEN_IS_IN(name, scratch_directories) || jaco_str_ends(name, "cache") ||
	       jaco_str_ends(name, "caches") || jaco_str_eq(name, "__pycache__") ||
	       jaco_str_ends(name, "_temp") || jaco_str_ends(name, "_tmp");
}

static bool written_is_scratch_file(const char *name)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(scratch_ends); i++)
		if (jaco_str_ends(name, scratch_ends[i]))
			return true;
	return WRITTEN_IS_IN(name, scratch_files) || strstr(name, ".log.");
}

bool written_is_data(const char *path)
{
	char name[NAME_BYTES] = "";

	if (*path != '/' || strstr(path, "/storage/framework/") /* Laravel's compiled views */ ||
	    jaco_path_is_below_any(path, system_trees, JACO_ARRAY_SIZE(system_trees)))
		return false;
	while (*path) {
		path = written_take_name(path, name);
		if (written_is_scratch_directory(name))
			return false;
	}
	return !written_is_scratch_file(name);
}

bool written_is_late(const struct written_starts *starts, int64_t modified_ms)
{
	int64_t second = modified_ms / 1000;

	return (!starts->ready_ms || second > starts->ready_ms / 1000) &&
	       (!starts->settled_ms || second < starts->started_ms / 1000 ||
		second > starts->settled_ms / 1000);
}

void written_add(struct written *written, const char *path, bool is_added)
{
	struct written_path *one;

	if (*path != '/' || written_find(written, path))
		return;
	one = jaco_arena_alloc(&written->arena, sizeof(*one));
	*one = (struct written_path){.path = jaco_arena_strdup(&written->arena, path),
				     .is_added = is_added};
	*JACO_ARENA_APPEND(&written->arena, written->v, written->n) = one;
	jaco_strmap_put(&written->by_path, one->path, one);
}

const struct written_path *written_find(const struct written *written, const char *path)
{
	return jaco_strmap_find(&written->by_path, path);
}

/* The entry for the first @n bytes of @path, or NULL. */
static struct written_path *written_find_start(const struct written *written, const char *path,
					       size_t n)
{
	char start[JACO_PATH_MAX + 1];

	return jaco_str_format(start, sizeof(start), "%.*s", (int)n, path)
		       ? jaco_strmap_find(&written->by_path, start)
		       : NULL;
}

/* Not a date, a hash prefix or anything that a compose file would have to quote. */
static bool written_is_plain_name(const char *name, bool is_top)
{
	size_t n = strlen(name);

	return n == strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789._-") &&
	       (is_top || (n > 2 && !jaco_ascii_is_digit(*name)) || jaco_str_eq(name, "db"));
}

/* The length of the first directory of @path that is named like data or that the container has
 * created; otherwise of the last one with a plain name. */
static size_t written_measure_directory(const struct written *written, const char *path)
{
	char name[NAME_BYTES];
	size_t n = 0;

	for (const char *at = written_take_name(path, name);
	     *at && at - path <= WRITTEN_DIRECTORY_MAX && written_is_plain_name(name, n == 0);
	     at = written_take_name(at, name)) {
		const struct written_path *known;

		n = (size_t)(at - path);
		known = written_find_start(written, path, n);
		if (WRITTEN_IS_IN(name, data_directories) ||
		    (known && known->is_added && !WRITTEN_IS_IN(name, program_directories)))
			break;
	}
	return n;
}

static void written_count(struct written *written, struct jaco_strmap *by_directory,
			  struct written_path *file)
{
	size_t n = JACO_MAX(written_measure_directory(written, file->path), (size_t)1);
	char path[WRITTEN_DIRECTORY_MAX + 1];
	struct written_directory *directory;

	(void)jaco_str_format(path, sizeof(path), "%.*s", (int)n, file->path);
	directory = jaco_strmap_find(by_directory, path);
	if (!directory) {
		directory = jaco_arena_alloc(&written->arena, sizeof(*directory));
		directory->path = jaco_arena_strdup(&written->arena, path);
		jaco_strmap_put(by_directory, directory->path, directory);
		*JACO_ARENA_APPEND(&written->arena, written->directories, written->n_directories) =
			*directory;
	}
	directory->n_files++;
	file->directory = directory->path;
	written->n_files++;
}

static struct written_path *written_find_parent(const struct written *written,
						const struct written_path *one)
{
	return written_find_start(written, one->path,
				  (size_t)(strrchr(one->path, '/') - one->path));
}

static int written_compare_directories(const void *a, const void *b)
{
	const struct written_directory *x = a, *y = b;

	return x->n_files != y->n_files ? (x->n_files < y->n_files ? 1 : -1)
					: strcmp(x->path, y->path);
}

void written_select(struct written *written, const struct jaco_strings *mounts)
{
	jaco_auto(jaco_strmap) struct jaco_strmap by_directory = JACO_STRMAP_INIT;

	for (size_t i = 0; i < written->n; i++) {
		struct written_path *parent = written_find_parent(written, written->v[i]);

		if (parent)
			parent->has_children = true;
	}
	for (size_t i = 0; i < written->n; i++) {
		struct written_path *one = written->v[i];

		if (one->has_children || !written_is_data(one->path) ||
		    jaco_path_is_below_any(one->path, mounts->items, mounts->n))
			continue;
		written_count(written, &by_directory, one);
		for (; one && !one->is_wanted; one = written_find_parent(written, one))
			one->is_wanted = true;
	}
	for (size_t i = 0; i < written->n_directories; i++)
		written->directories[i] = *(struct written_directory *)jaco_strmap_find(
			&by_directory, written->directories[i].path);
	if (written->n_directories > 1)
		qsort(written->directories, written->n_directories, sizeof(*written->directories),
		      written_compare_directories);
}

void written_note_late(struct written *written, const char *directory)
{
	struct written_path *one = jaco_strmap_find(&written->by_path, directory);

	if (one && written_suits_volume(directory))
		one->is_late = true;
}

bool written_has_late_parent(const struct written *written, const char *path)
{
	const struct written_path *one = written_find(written, path);

	while (one && !one->is_late)
		one = written_find_parent(written, one);
	return one != NULL;
}

bool written_suits_volume(const char *directory)
{
	return !WRITTEN_IS_IN(jaco_path_name(directory), program_directories);
}

void written_fini(struct written *written)
{
	jaco_strmap_fini(&written->by_path);
	jaco_arena_fini(&written->arena);
	*written = (struct written){.n = 0};
}
