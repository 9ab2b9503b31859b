/* SPDX-License-Identifier: Apache-2.0
 *
 * disk_usage.c - answers node.disk with the engine's account of its disk, and the sizes of logs.
 * Callers share one measurement. */
#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/rules/kept_files.h"

#define VOLUMES_MAX    ((size_t)1000) /* as in disk_usage */
#define CONTAINERS_MAX ((size_t)500)
#define NAMES_MAX      4096 /* in a directory of logs */
#define JOURNAL        "/var/log/journal"

struct disk_usage_caller {
	LIST_ENTRY(disk_usage_caller) link;
	struct jaco_call *call;
};

struct disk_usage {
	LIST_HEAD(, disk_usage_caller) callers;
	struct engine_call *call;
};

/* The files in @path and in its directories, down to @depth.  No container can write there. */
static uint64_t disk_usage_sum_logs(const char *path, unsigned depth, struct jaco_arena *arena)
{
	DIR *dir = opendir(path);
	const struct dirent *entry;
	uint64_t bytes = 0;
	struct stat st;

	if (!dir)
		return 0;
	for (size_t i = 0; i < NAMES_MAX && (entry = readdir(dir)); i++) {
		if (entry->d_name[0] == '.' ||
		    fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0)
			continue;
		if (S_ISDIR(st.st_mode) && depth > 0)
			bytes += disk_usage_sum_logs(
				jaco_arena_printf(arena, "%s/%s", path, entry->d_name), depth - 1,
				arena);
		else if (S_ISREG(st.st_mode) &&
			 (strstr(entry->d_name, ".log") || strstr(entry->d_name, ".journal")))
			bytes += (uint64_t)st.st_blocks * 512;
	}
	(void)closedir(dir);
	return bytes;
}

static struct wire_container_size
disk_usage_describe(struct runtimed *rt, const struct engine_size *seen, struct jaco_arena *arena)
{
	bool is_podman = engine_info(rt->engine)->is_podman;
	const struct slot *slot = seen->id[0] ? slot_find_container(rt, seen->id) : NULL;
	const char *top = disk_get_engine_dir(rt);
	const char *dir = jaco_arena_printf(
		arena, "%s/%s/%s", top, is_podman ? "overlay-containers" : "containers", seen->id);
	const char *log = jaco_arena_printf(arena, "%s/%s-json.log", dir, seen->id);
	struct wire_container_size out = {.name = seen->name, .files_bytes = seen->bytes};

	if (slot && !slot->is_once && !slot->is_done) {
		out.deployment = slot->deployment;
		out.service = slot->service_name;
	}
	if (!*top || !seen->id[0])
		return out;
	out.log_bytes = disk_usage_sum_logs(dir, 1, arena);
	out.log_path = jaco_fs_exists(log) ? log : NULL;
	return out;
}

static int disk_usage_compare(const void *a, const void *b)
{
	const struct wire_container_size *x = a, *y = b;
	uint64_t first = x->files_bytes + x->log_bytes, second = y->files_bytes + y->log_bytes;

	return (first < second) - (first > second);
}

static void disk_usage_fill(struct runtimed *rt, const struct engine_disk *seen,
			    struct wire_disk_usage *out, struct jaco_arena *arena)
{
	size_t n = seen->containers.n;

	out->disks.v = jaco_arena_alloc_n(arena, SPACE_DISKS, sizeof(*out->disks.v));
	out->disks.n = space_list(&rt->space, out->disks.v);
	out->kept_path = jaco_arena_printf(arena, JACO_KEPT_FILES_DIR, rt->daemon->state_dir);
	out->images_bytes = seen->images_bytes;
	out->cache_bytes = seen->cache_bytes;
	out->journal_bytes = disk_usage_sum_logs(JOURNAL, 1, arena);
	for (size_t i = 0; i < JACO_MIN(seen->volumes.n, VOLUMES_MAX); i++)
		*JACO_ARENA_APPEND(arena, out->volumes.v, out->volumes.n) = (struct wire_data_size){
			.place = seen->volumes.v[i].name, .bytes = seen->volumes.v[i].bytes};
	out->containers.v = jaco_arena_alloc_n(arena, n + 1, sizeof(*out->containers.v));
	for (size_t i = 0; i < n; i++)
		out->containers.v[i] = disk_usage_describe(rt, &seen->containers.v[i], arena);
	qsort(out->containers.v, n, sizeof(*out->containers.v), disk_usage_compare);
	out->containers.n = JACO_MIN(n, CONTAINERS_MAX);
}

/* Without @result, the calls fail with @why. */
static void disk_usage_finish(struct runtimed *rt, const struct wire_disk_usage *result,
			      const struct jaco_err *why)
{
	struct disk_usage *usage = rt->parts.disk_usage;
	struct disk_usage_caller *caller;

	rt->parts.disk_usage = NULL;
	engine_cancel(usage->call);
	while ((caller = LIST_FIRST(&usage->callers))) {
		struct jaco_err err = JACO_ERR_INIT;

		LIST_REMOVE(caller, link);
		if (!result || jaco_call_event(caller->call, runtimed_node_disk, result, &err) < 0)
			jaco_call_fail(caller->call, result ? &err : why);
		else
			jaco_call_end(caller->call);
	}
	jaco_free(usage);
}

/* If the engine cannot measure, the other numbers still help. */
static void disk_usage_on_measured(void *ctx, const struct engine_disk *seen,
				   const struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_disk_usage result = {.problem = err ? err->text : NULL};
	struct runtimed *rt = ctx;

	rt->parts.disk_usage->call = NULL;
	disk_check(rt);
	disk_usage_fill(rt, seen, &result, &arena);
	disk_usage_finish(rt, &result, NULL);
}

/* End the measurement, and fail its calls. */
static void disk_usage_end(struct runtimed *rt, const struct jaco_err *why)
{
	if (rt->parts.disk_usage)
		disk_usage_finish(rt, NULL, why);
}

/* The measurement continues, since Docker 20.10 refuses a second one meanwhile. */
static void disk_usage_on_cancel(struct jaco_call *call, void *ctx)
{
	struct disk_usage_caller *caller = ctx;

	LIST_REMOVE(caller, link);
}

int runtimed_on_node_disk(struct runtimed *rt, struct jaco_call *call,
			  const struct wire_disk_query *req, struct jaco_err *err)
{
	struct disk_usage_caller *caller = jaco_arena_alloc(call->arena, sizeof(*caller));

	if (runtimed_need_engine(rt, err) < 0)
		return jaco_err_pass(err);
	if (!rt->parts.disk_usage) {
		rt->parts.disk_usage = jaco_alloc(sizeof(*rt->parts.disk_usage));
		rt->parts.disk_usage->call =
			engine_measure_disk(rt->engine, disk_usage_on_measured, rt);
	}
	caller->call = call;
	LIST_INSERT_HEAD(&rt->parts.disk_usage->callers, caller, link);
	jaco_call_on_cancel(call, disk_usage_on_cancel, caller);
	return 0;
}

const struct part disk_usage_part = {.stop = disk_usage_end};
