/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/change/vitals.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/runtimed/change/walk.h"
#include "daemons/runtimed/decide/procfs.h"
#include "daemons/runtimed/slot/diagnose.h"
#include "daemons/runtimed/volume/peek.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define SEARCH_MS 4000

struct vitals_search {
	atomic_int n_owners; /* the caller, and the thread while it works */
	struct jaco_arena arena;
	char **paths; /* the last is NULL */
	size_t n_paths;
	int64_t since_ms, until_ms;
	struct activity_checks checks;
	struct vitals_files found;
};

/* --- processes --- */

static bool vitals_read_process(int proc, const char *name, struct procfs_process *out)
{
	jaco_auto(jaco_fd) int fd = -1;
	char path[32], text[1024];
	ssize_t n;

	if (*name < '1' || *name > '9' || !jaco_str_format(path, sizeof(path), "%s/stat", name))
		return false;
	fd = openat(proc, path, O_RDONLY | O_CLOEXEC);
	n = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
	text[JACO_MAX(n, 0)] = '\0';
	return procfs_parse_process(text, out);
}

/* Not every kernel lists the children of a process, so this reads all processes. */
bool vitals_read_cpu(const struct slot *slot, uint64_t *out_ms)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	DIR *proc = diagnose_has_process(slot) ? opendir("/proc") : NULL;
	struct procfs_process *all = NULL, one;
	const struct dirent *entry;
	size_t n = 0;

	if (!proc)
		return false;
	while ((entry = readdir(proc)))
		if (vitals_read_process(dirfd(proc), entry->d_name, &one))
			*JACO_ARENA_APPEND(&arena, all, n) = one;
	(void)closedir(proc);
	*out_ms = procfs_sum_ticks(all, n, (uint64_t)slot->c.pid) * 1000 /
		  (uint64_t)JACO_MAX(sysconf(_SC_CLK_TCK), 1L);
	return true;
}

/* --- files --- */

static int64_t vitals_convert_time(struct statx_timestamp time)
{
	return JACO_MAX(JACO_MIN(time.tv_sec, INT64_MAX / 2000), 0) * 1000 + time.tv_nsec / 1000000;
}

/* A new owner or mode counts too: many images set those on all files when they start. */
static void vitals_check_entry(struct vitals_search *search, const FTSENT *entry)
{
	struct vitals_files *found = &search->found;
	struct statx st;
	int64_t changed_ms;
	bool is_new;

	if (statx(AT_FDCWD, entry->fts_path, entry->fts_level ? AT_SYMLINK_NOFOLLOW : 0,
		  STATX_TYPE | STATX_CTIME | STATX_BTIME, &st) < 0) {
		found->is_known &= errno == ENOENT;
		return;
	}
	changed_ms = vitals_convert_time(st.stx_ctime);
	is_new = (st.stx_mask & STATX_BTIME) &&
		 vitals_convert_time(st.stx_btime) >= search->since_ms;
	if (changed_ms < search->since_ms || activity_is_of_check(&search->checks, changed_ms) ||
	    !(S_ISDIR(st.stx_mode) || S_ISREG(st.stx_mode)))
		return;
	if (is_new || S_ISDIR(st.stx_mode))
		found->created_ms = JACO_MAX(found->created_ms, changed_ms);
	else
		found->written_ms = JACO_MAX(found->written_ms, changed_ms);
}

static void vitals_visit(struct vitals_search *search, FTS *tree, FTSENT *entry)
{
	bool is_directory = entry->fts_info == FTS_D;

	if (entry->fts_info == FTS_DP) /* the second visit of a directory */
		return;
	if (entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR || entry->fts_info == FTS_NS)
		search->found.is_known &= entry->fts_errno == ENOENT && entry->fts_level > 0;
	else if ((entry->fts_level > 0 || !is_directory) &&
		 walk_is_scratch(entry->fts_name, is_directory))
		(void)fts_set(tree, entry, FTS_SKIP);
	else
		vitals_check_entry(search, entry);
}

/* A file server sets the times by its own clock. */
static void *vitals_run_search(void *ctx)
{
	struct vitals_search *search = ctx;
	FTS *tree = fts_open(search->paths, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_NOSTAT,
			     NULL);
	FTSENT *entry;

	search->found.is_known = tree != NULL;
	for (size_t i = 0; search->paths[i]; i++)
		search->found.is_known &= !peek_is_shared(search->paths[i]);
	while (search->found.is_known && (entry = fts_read(tree))) {
		vitals_visit(search, tree, entry);
		search->found.is_known &= jaco_time_wall_ms() <= search->until_ms &&
					  atomic_load(&search->n_owners) > 1;
	}
	if (tree)
		(void)fts_close(tree);
	vitals_end_search(search);
	return NULL;
}

struct vitals_search *vitals_begin_search(const struct slot *slot, const struct jaco_pairs *places,
					  int64_t since_ms, const struct activity_checks *checks)
{
	struct vitals_search *search = jaco_alloc(sizeof(*search));

	search->since_ms = since_ms;
	search->checks = *checks;
	search->until_ms = jaco_time_wall_ms() + SEARCH_MS;
	for (size_t i = 0; i <= places->n; i++)
		*JACO_ARENA_APPEND(&search->arena, search->paths, search->n_paths) =
			i < places->n ? jaco_arena_strdup(&search->arena, places->items[i].value)
				      : NULL;
	atomic_store(&search->n_owners, 2);
	if (!peek_start_thread(vitals_run_search, search))
		atomic_store(&search->n_owners, 1);
	return search;
}

bool vitals_read_search(const struct vitals_search *search, struct vitals_files *out)
{
	if (atomic_load(&search->n_owners) > 1)
		return false;
	*out = search->found;
	return true;
}

void vitals_end_search(struct vitals_search *search)
{
	if (!search || atomic_fetch_sub(&search->n_owners, 1) > 1)
		return;
	jaco_arena_fini(&search->arena);
	jaco_free(search);
}
