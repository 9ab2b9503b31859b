/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/change/embedded.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/sock.h"
#include "libjaco/io/proc.h"

#define MAGIC       "SQLite format 3"
#define DEPTH_MAX   3   /* of directories below a volume */
#define NAMES_MAX   500 /* that are read of each; uploads have more */
#define SEARCH_MS   1000
#define START_MS    100 /* no engine starts a program sooner */
#define READS_MAX   4
#define LISTING_MAX (4u << 20)

struct embedded_search {
	struct embedded *embedded;
	const struct jaco_pair *place;
	int64_t since_ms;
	struct jaco_arena *arena;
	const char **directories; /* each is "" or ends with a slash */
	size_t n_directories;
};

/* The directory that contains @inner.  A container writes these files, so no link is followed. */
static int embedded_open_directory(const char *root, const char *inner)
{
	int fd = open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	for (const char *end; fd >= 0 && (end = strchr(inner, '/')); inner = end + 1) {
		jaco_auto(jaco_fd) int parent = fd;
		char name[NAME_MAX + 1];

		(void)jaco_str_format(name, sizeof(name), "%.*s", (int)(end - inner), inner);
		fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	}
	return fd;
}

/* Opening a device can have an effect, so only a regular file is opened. */
static int embedded_open_file(int directory, const char *name, const char *suffix)
{
	char path[NAME_MAX + sizeof("-wal")];
	struct stat st;

	(void)jaco_str_format(path, sizeof(path), "%s%s", name, suffix);
	if (fstatat(directory, path, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(st.st_mode))
		return -1;
	return openat(directory, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
}

/* The program does not inherit the capability to open these files. */
static bool embedded_read_once(const char *program, const struct embedded_database *database,
			       struct listing *out)
{
	const char *name = jaco_path_name(database->inner), *argv[] = {program, "schema", NULL};
	jaco_auto(jaco_fd) int directory = embedded_open_directory(database->root, database->inner);
	jaco_auto(jaco_fd) int file = embedded_open_file(directory, name, "");
	jaco_auto(jaco_fd) int wal = embedded_open_file(directory, name, "-wal");
	jaco_auto(jaco_fd) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	jaco_auto(jaco_buf) struct jaco_buf text = {.max = LISTING_MAX};
	struct jaco_proc_options options = {.argv = argv,
					    .in_fd = file,
					    .err_fd = null,
					    .fds = &wal,
					    .n_fds = wal > STDERR_FILENO,
					    .fd_names = "wal"};
	struct jaco_err err = JACO_ERR_INIT;

	if (file <= 0 || null < 0 || jaco_proc_run(&options, &text, &err) != 0)
		return false;
	for (const char *at = jaco_buf_str(&text), *end; (end = strchr(at, '\n')); at = end + 1)
		listing_add(out, at, (size_t)(end - at));
	return true;
}

/* The program takes no lock, so only a result that repeats is believed. */
static bool embedded_read(const char *program, const struct embedded_database *database,
			  struct listing *out)
{
	uint64_t last = 0;

	for (unsigned i = 0, n_failed = 0; i < READS_MAX && n_failed < READS_MAX / 2; i++) {
		bool is_read = embedded_read_once(program, database, out);

		if (is_read && listing_hash(out) == last)
			return true;
		last = is_read ? listing_hash(out) : 0;
		n_failed += !is_read;
		listing_fini(out);
	}
	return false;
}

/* Only such files are opened, since that is slow for thousands. */
static bool embedded_has_usual_name(const char *name)
{
	static const char *const ends[] = {".db",     ".db3",     ".s3db",
					   ".sqlite", ".sqlite3", ".sqlitedb"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(ends); i++)
		if (jaco_str_ends(name, ends[i]))
			return true;
	return false;
}

static bool embedded_is_database(int directory, const char *name)
{
	jaco_auto(jaco_fd) int fd = embedded_open_file(directory, name, "");
	char header[sizeof(MAGIC)];

	return fd >= 0 && read(fd, header, sizeof(header)) == sizeof(header) &&
	       memcmp(header, MAGIC, sizeof(MAGIC)) == 0;
}

static bool embedded_is_written(int directory, const char *name, int64_t since_ms)
{
	struct stat st;

	return fstatat(directory, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	       st.st_mtim.tv_sec >= since_ms / 1000 &&
	       (st.st_mtim.tv_sec > since_ms / 1000 ||
		st.st_mtim.tv_nsec / 1000000 >= since_ms % 1000);
}

/* A schema that is read too late may already be the new one. */
static void embedded_add(struct embedded_search *search, int directory, const char *inner)
{
	struct embedded *embedded = search->embedded;
	struct embedded_database *database = &embedded->v[embedded->n];
	const char *name = jaco_path_name(inner);

	*database = (struct embedded_database){
		.root = search->place->value,
		.inner = inner,
		.path = jaco_arena_printf(search->arena, "%s/%s", search->place->key, inner)};
	if (!embedded_read(embedded->program, database, &database->before))
		return;
	if (jaco_time_wall_ms() > search->since_ms + START_MS &&
	    (embedded_is_written(directory, name, search->since_ms) ||
	     embedded_is_written(directory, jaco_arena_printf(search->arena, "%s-wal", name),
				 search->since_ms)))
		listing_fini(&database->before);
	else
		embedded->n++;
}

static size_t embedded_get_depth(const char *inner)
{
	size_t depth = 0;

	for (; *inner; inner++)
		depth += *inner == '/';
	return depth;
}

/* The files at the top of a volume may have any name. */
static void embedded_search_directory(struct embedded_search *search, const char *inner)
{
	int fd = embedded_open_directory(search->place->value, inner);
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
	const struct dirent *entry;

	if (!dir) {
		jaco_fd_close(&fd);
		return;
	}
	for (size_t n = 0;
	     n < NAMES_MAX && search->embedded->n < EMBEDDED_MAX && (entry = readdir(dir)); n++) {
		const char *name = entry->d_name;

		if (jaco_str_eq(name, ".") || jaco_str_eq(name, ".."))
			continue;
		if (entry->d_type != DT_DIR &&
		    (embedded_has_usual_name(name) || (!*inner && !strchr(name, '.'))) &&
		    embedded_is_database(fd, name))
			embedded_add(search, fd,
				     jaco_arena_printf(search->arena, "%s%s", inner, name));
		else if ((entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN) &&
			 embedded_get_depth(inner) < DEPTH_MAX && search->n_directories < NAMES_MAX)
			*JACO_ARENA_APPEND(search->arena, search->directories,
					   search->n_directories) =
				jaco_arena_printf(search->arena, "%s%s/", inner, name);
	}
	(void)closedir(dir);
}

/* Breadth first, since databases are near the top. */
void embedded_record(struct embedded *embedded, const struct jaco_pair *place, int64_t since_ms,
		     struct jaco_arena *arena)
{
	struct embedded_search search = {embedded, place, since_ms, arena};

	embedded_search_directory(&search, "");
	for (size_t i = 0; i < search.n_directories && jaco_time_wall_ms() < since_ms + SEARCH_MS;
	     i++)
		embedded_search_directory(&search, search.directories[i]);
}

bool embedded_compare(struct embedded *embedded, struct listing_change *out)
{
	bool is_known = true;

	*out = (struct listing_change){.is_compatible = false};
	for (size_t i = 0; i < embedded->n; i++) {
		struct embedded_database *database = &embedded->v[i];
		struct listing_change change;
		struct listing now = {.n = 0};

		database->is_read = embedded_read(embedded->program, database, &now);
		is_known &= database->is_read;
		if (database->is_read && listing_hash(&now) != listing_hash(&database->before)) {
			listing_compare(&database->before, &now, &change);
			if (!out->text[0] || (out->is_compatible && !change.is_compatible))
				*out = change;
		}
		listing_fini(&now);
	}
	return is_known;
}

bool embedded_covers(const struct embedded *embedded, const char *path)
{
	static const char *const ends[] = {"", "-wal", "-journal"};

	for (size_t i = 0; i < embedded->n; i++) {
		const struct embedded_database *database = &embedded->v[i];

		if (database->is_read && jaco_str_starts(path, database->path) &&
		    jaco_str_is_in(path + strlen(database->path), ends, JACO_ARRAY_SIZE(ends)))
			return true;
	}
	return false;
}

void embedded_fini(struct embedded *embedded)
{
	for (size_t i = 0; i < embedded->n; i++)
		listing_fini(&embedded->v[i].before);
	embedded->n = 0;
}
