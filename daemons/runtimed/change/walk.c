/* SPDX-License-Identifier: Apache-2.0
 *
 * walk.c - see walk.h.
 *
 * The times of a file show that it was written.  A deletion shows only in its directory's time,
 * but so does a PID file that came and went.  So a first walk records a hash of the names in each
 * directory, while the engine starts the container.  It does not delay that start: a directory that
 * it reaches too late has no record, and any change counts that no new file explains. */
#include "daemons/runtimed/change/walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/runtimed/change/embedded.h"
#include "daemons/runtimed/volume/peek.h"
#include "libjaco/base/arena.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define RECORDED_MAX 20000 /* names that the first walk reads, unless one directory has more */
#define WALK_MS      4000
#define DEPTH_MAX    48
#define CREATE_MS    1000 /* from the birth of a file until it has its final name */
#define STATX_WANTED (STATX_TYPE | STATX_INO | STATX_SIZE | STATX_MTIME | STATX_CTIME | STATX_BTIME)

struct walk_directory {
	uint64_t inode, names;
};

/* The entries of a directory. */
struct walk_names {
	uint64_t hash;   /* of those that are not new */
	int64_t born_ms; /* of the newest of the others */
};

struct walk {
	atomic_int n_owners; /* the caller, and the thread while it works */
	struct jaco_arena arena;
	struct jaco_pairs places;
	bool *is_shared; /* for each place */
	bool counts_new; /* in the current one */
	struct embedded embedded;
	int64_t since_ms, until_ms; /* wall: the start, and the deadline of this walk */
	bool is_first;
	size_t n_read;
	struct walk_directory *directories;
	size_t n_directories;
	char path[JACO_CHANGE_TEXT_MAX - 20]; /* in the container; a long one is cut */
	struct walk_result result;
};

static int64_t walk_get_ms(struct statx_timestamp time)
{
	return JACO_MAX(JACO_MIN(time.tv_sec, INT64_MAX / 2000), 0) * 1000 + time.tv_nsec / 1000000;
}

static bool walk_is_after(const struct walk *walk, struct statx_timestamp time)
{
	return walk_get_ms(time) >= walk->since_ms;
}

static bool walk_is_new(const struct walk *walk, const struct statx *st)
{
	return (st->stx_mask & STATX_BTIME) && walk_is_after(walk, st->stx_btime);
}

/* An unpacked archive may have left any modification time. */
static bool walk_is_written(const struct walk *walk, const struct statx *st)
{
	return walk_is_after(walk, st->stx_ctime) &&
	       (walk_is_after(walk, st->stx_mtime) || walk_is_new(walk, st));
}

/* Databases give their journals names such as 000003.log. */
bool walk_is_scratch(const char *name, bool is_directory)
{
	static const char *const directories[] = {"log", "logs", "pids"};
	static const char *const ends[] = {".pid", ".sock", ".lock", "-shm"};
	bool is_scratch = (jaco_str_ends(name, ".log") || strstr(name, ".log.")) &&
			  name[strspn(name, "0123456789")] != '.';

	if (is_directory)
		return jaco_str_is_in(name, directories, JACO_ARRAY_SIZE(directories));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(ends); i++)
		is_scratch |= jaco_str_ends(name, ends[i]);
	return is_scratch || jaco_str_eq(name, "pid");
}

/* They come and go with SQLite's connections, which also create empty ones to read. */
static bool walk_is_journal(const char *name)
{
	return jaco_str_ends(name, "-wal") || jaco_str_ends(name, "-journal");
}

static bool walk_is_over(struct walk *walk)
{
	bool is_over = jaco_time_wall_ms() > walk->until_ms || atomic_load(&walk->n_owners) < 2;

	walk->result.is_known &= !is_over;
	return is_over;
}

/* Keep the earliest change.  At the same time, a file says more than its directory. */
static void walk_report(struct walk *walk, const char *kind, const struct statx *st)
{
	int64_t time_ms = walk_is_new(walk, st) ? walk_get_ms(st->stx_btime)
						: JACO_MIN(walk_get_ms(st->stx_mtime),
							   walk_get_ms(st->stx_ctime));
	char *text = walk->result.change;

	if (*text && walk->result.time_ms <= time_ms)
		return;
	walk->result.time_ms = time_ms;
	(void)jaco_str_format(text, sizeof(walk->result.change), "%s %s", kind, walk->path);
	for (char *at = text; *at; at++)
		if ((unsigned char)*at < ' ' || *at == '`')
			*at = '?';
	jaco_str_make_utf8(text);
}

/* @st: the directory after all its names were read. */
static void walk_judge_names(struct walk *walk, const struct statx *st,
			     const struct walk_names *names)
{
	bool is_touched = walk_is_written(walk, st);
	const struct walk_directory *record = NULL;

	if (walk->is_first && !is_touched)
		*JACO_ARENA_APPEND(&walk->arena, walk->directories, walk->n_directories) =
			(struct walk_directory){st->stx_ino, names->hash};
	if (walk->is_first || !is_touched || walk_is_new(walk, st))
		return;
	for (size_t i = 0; i < walk->n_directories; i++) {
		if (walk->directories[i].inode != st->stx_ino)
			continue;
		record = &walk->directories[i];
		if (record->names == names->hash)
			return;
	}
	if (record || names->born_ms + CREATE_MS < walk_get_ms(st->stx_mtime))
		walk_report(walk, "the directory", st);
}

static size_t walk_enter(struct walk *walk, const char *name)
{
	size_t n = strlen(walk->path);

	(void)jaco_str_format(walk->path + n, sizeof(walk->path) - n, "/%s", name);
	return n;
}

static void walk_check_entry(struct walk *walk, int parent, const char *name,
			     struct walk_names *names)
{
	bool is_new, is_covered;
	struct statx st;
	size_t n;

	if (statx(parent, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, STATX_WANTED, &st) < 0) {
		walk->result.is_known &= errno == ENOENT;
		return;
	}
	is_new = walk_is_new(walk, &st);
	if (is_new)
		names->born_ms = JACO_MAX(names->born_ms, walk_get_ms(st.stx_btime));
	if (!(S_ISDIR(st.stx_mode) || S_ISREG(st.stx_mode) || S_ISLNK(st.stx_mode)) ||
	    walk_is_scratch(name, S_ISDIR(st.stx_mode)))
		return;
	n = walk_enter(walk, name);
	is_covered = embedded_covers(&walk->embedded, walk->path);
	if ((!is_new || is_covered) && !walk_is_journal(name))
		names->hash += jaco_hash_text(JACO_HASH_START, name);
	if (!walk->is_first && !S_ISDIR(st.stx_mode) && !is_covered && walk_is_written(walk, &st) &&
	    (walk_is_journal(name) ? st.stx_size > 0 : !is_new || walk->counts_new))
		walk_report(walk, "the file", &st);
	walk->path[n] = '\0';
}

/* NULL at the end, and when the walk is over. */
static const struct dirent *walk_next_entry(struct walk *walk, DIR *dir)
{
	const struct dirent *entry;

	do {
		errno = 0;
		entry = walk_is_over(walk) ? NULL : readdir(dir);
	} while (entry && (jaco_str_eq(entry->d_name, ".") || jaco_str_eq(entry->d_name, "..")));
	walk->result.is_known &= entry || errno == 0;
	return entry;
}

static void walk_read_names(struct walk *walk, DIR *dir)
{
	const struct dirent *entry;
	struct walk_names names = {.hash = 0};
	struct statx st;

	for (; (entry = walk_next_entry(walk, dir)); walk->n_read++)
		walk_check_entry(walk, dirfd(dir), entry->d_name, &names);
	if (statx(dirfd(dir), "", AT_EMPTY_PATH, STATX_WANTED, &st) < 0)
		walk->result.is_known = false;
	else if (!walk_is_over(walk))
		walk_judge_names(walk, &st, &names);
}

/* Only the path of the mount itself, at depth 0, may be a link. */
static void walk_descend(struct walk *walk, int parent, const char *name, unsigned depth)
{
	int fd =
		openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | (depth ? O_NOFOLLOW : 0));
	DIR *dir = fd >= 0 && depth < DEPTH_MAX ? fdopendir(fd) : NULL;
	const struct dirent *entry;

	if (!dir) {
		walk->result.is_known &= depth > 0 && fd < 0 &&
					 (errno == ENOENT || errno == ENOTDIR || errno == ELOOP);
		if (fd >= 0)
			(void)close(fd);
		return;
	}
	walk_read_names(walk, dir);
	rewinddir(dir);
	while ((entry = walk_next_entry(walk, dir)) &&
	       !(walk->is_first && walk->n_read > RECORDED_MAX)) {
		size_t n;

		if ((entry->d_type != DT_DIR && entry->d_type != DT_UNKNOWN) ||
		    walk_is_scratch(entry->d_name, true))
			continue;
		n = walk_enter(walk, entry->d_name);
		walk_descend(walk, fd, entry->d_name, depth + 1);
		walk->path[n] = '\0';
	}
	(void)closedir(dir);
}

/* A file server sets the times by its own clock. */
static void walk_check_place(struct walk *walk, const struct jaco_pair *place)
{
	struct statx st;

	(void)jaco_str_copy(walk->path, sizeof(walk->path), place->key);
	if (statx(AT_FDCWD, place->value, 0, STATX_WANTED, &st) < 0 || peek_is_shared(place->value))
		walk->result.is_known = false;
	else if (S_ISDIR(st.stx_mode))
		walk_descend(walk, AT_FDCWD, place->value, 0);
	else if (S_ISREG(st.stx_mode) && !walk->is_first && walk_is_written(walk, &st) &&
		 !walk_is_scratch(place->key, false))
		walk_report(walk, "the file", &st);
}

static void *walk_run(void *ctx)
{
	struct walk *walk = ctx;

	walk->result = (struct walk_result){.is_known = true};
	for (size_t i = 0; walk->is_first && i < walk->places.n; i++)
		if (!peek_is_shared(walk->places.items[i].value))
			embedded_record(&walk->embedded, &walk->places.items[i], walk->since_ms,
					&walk->arena);
	if (!walk->is_first)
		walk->result.is_known = embedded_compare(&walk->embedded, &walk->result.schema);
	for (size_t i = 0; i < walk->places.n && !walk_is_over(walk); i++) {
		walk->counts_new = !walk->is_shared[i];
		walk_check_place(walk, &walk->places.items[i]);
	}
	walk_free(walk);
	return NULL;
}

static void walk_begin(struct walk *walk, bool is_first)
{
	walk->is_first = is_first;
	walk->until_ms = jaco_time_wall_ms() + WALK_MS;
	walk->result = (struct walk_result){.is_known = false};
	atomic_store(&walk->n_owners, 2);
	if (!peek_start_thread(walk_run, walk))
		atomic_store(&walk->n_owners, 1);
}

struct walk *walk_new(struct runtimed *rt, const struct walk_request *request)
{
	const struct jaco_pairs *places = &request->places;
	struct walk *walk = jaco_alloc(sizeof(*walk));

	walk->since_ms = jaco_time_wall_ms();
	walk->embedded.program = jaco_arena_strdup(&walk->arena, request->program);
	walk->is_shared = jaco_arena_alloc_n(&walk->arena, places->n + 1, sizeof(*walk->is_shared));
	for (size_t i = 0; i < places->n; i++) {
		*JACO_ARENA_APPEND(&walk->arena, walk->places.items, walk->places.n) =
			(struct jaco_pair){jaco_arena_strdup(&walk->arena, places->items[i].key),
					   jaco_arena_strdup(&walk->arena, places->items[i].value)};
		walk->is_shared[i] = jaco_str_is_in(places->items[i].key, request->shared.items,
						    request->shared.n);
	}
	walk_begin(walk, true);
	return walk;
}

bool walk_is_busy(const struct walk *walk)
{
	return atomic_load(&walk->n_owners) > 1;
}

void walk_compare(struct walk *walk)
{
	walk_begin(walk, false);
}

struct walk_result walk_get_result(const struct walk *walk)
{
	return walk->result;
}

void walk_free(struct walk *walk)
{
	if (!walk || atomic_fetch_sub(&walk->n_owners, 1) > 1)
		return;
	embedded_fini(&walk->embedded);
	jaco_arena_fini(&walk->arena);
	jaco_free(walk);
}
