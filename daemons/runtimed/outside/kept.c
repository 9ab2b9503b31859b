/* SPDX-License-Identifier: Apache-2.0
 *
 * Each archive is ID.tar, beside its packed record ID.  An archive without a record is the remains
 * of an interrupted attempt, whose container still exists. */
#include "daemons/runtimed/outside/kept.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "daemons/runtimed/image/disk.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/rules/kept_files.h"

#define DISK_PART    10
#define SMALL_BYTES  (16u << 20)
#define RECORD_MAX   4096
#define CLOCK_MS     3600000 /* the wall clock may be set meanwhile */

struct kept_item {
	struct jaco_arena arena;
	struct wire_kept_files record;
};

struct kept {
	char dir[PATH_MAX - 32];
	struct kept_item v[KEPT_MAX + 1]; /* oldest first */
	size_t n;

	/* the new archive */
	uint64_t id; /* 0: none */
	struct jaco_buf packed;
	struct engine_call *call;
	engine_done_fn *done;
	void *ctx;
};

static const char *kept_path(const struct kept *kept, uint64_t id, const char *suffix,
			     char out[static PATH_MAX])
{
	(void)jaco_str_format(out, PATH_MAX, "%s/%" PRIu64 "%s", kept->dir, id, suffix);
	return out;
}

static const struct wire_kept_files *kept_find(const struct kept *kept, uint64_t id)
{
	for (size_t i = 0; i < kept->n; i++)
		if (kept->v[i].record.id == id)
			return &kept->v[i].record;
	return NULL;
}

/* The next process removes whatever stays. */
static void kept_unlink(const struct kept *kept, uint64_t id)
{
	char path[PATH_MAX];

	(void)unlink(kept_path(kept, id, "", path));
	(void)unlink(kept_path(kept, id, ".tar", path));
}

static void kept_remove(struct runtimed *rt, size_t index, const char *reason)
{
	struct kept *kept = rt->parts.kept;
	struct kept_item *item = &kept->v[index];

	jaco_log_info("removed the kept files of a container",
		      KV_STR(deployment, item->record.deployment),
		      KV_STR(service, item->record.service), KV_STR(reason, reason));
	kept_unlink(kept, item->record.id);
	jaco_arena_fini(&item->arena);
	memmove(item, item + 1, (--kept->n - index) * sizeof(*item));
	rt->is_engine_dirty = true;
}

/* A service that is restarted often must not displace the others. */
static size_t kept_choose_victim(const struct kept *kept)
{
	size_t victim = 0, most = 0;

	for (size_t i = 0; i < kept->n; i++) {
		const struct wire_kept_files *one = &kept->v[i].record;
		size_t n = 0;

		for (size_t k = 0; k < kept->n; k++)
			n += jaco_str_eq(kept->v[k].record.deployment, one->deployment) &&
			     jaco_str_eq(kept->v[k].record.service, one->service);
		if (n > most || (n == most && one->bytes < kept->v[victim].record.bytes)) {
			most = n;
			victim = i;
		}
	}
	return victim;
}

static void kept_add(struct runtimed *rt, uint64_t id, const struct jaco_buf *packed)
{
	struct kept *kept = rt->parts.kept;
	struct kept_item item = {.arena = JACO_ARENA_INIT};
	size_t at = kept->n;

	if (jaco_unpack(&wire_kept_files_desc,
			jaco_arena_memdup(&item.arena, jaco_buf_str(packed), packed->n), packed->n,
			&item.arena, &item.record, NULL) < 0 ||
	    item.record.id != id) {
		jaco_arena_fini(&item.arena);
		return;
	}
	for (; at > 0 && kept->v[at - 1].record.id > id; at--)
		kept->v[at] = kept->v[at - 1];
	kept->v[at] = item;
	if (++kept->n > KEPT_MAX)
		kept_remove(rt, kept_choose_victim(kept), "too many");
}

static void kept_load(struct runtimed *rt, const char *name)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	char path[PATH_MAX];
	uint64_t id;

	if (jaco_str_to_u64(name, INT64_MAX / 2, &id) && !kept_find(rt->parts.kept, id) &&
	    jaco_fs_read(kept_path(rt->parts.kept, id, "", path), RECORD_MAX, &packed, NULL) >= 0)
		kept_add(rt, id, &packed);
}

/* Read what earlier processes have kept. */
static void kept_open(struct runtimed *rt)
{
	struct kept *kept = rt->parts.kept = jaco_alloc(sizeof(*kept));
	const struct dirent *file;
	DIR *dir;

	(void)jaco_str_format(kept->dir, sizeof(kept->dir), JACO_KEPT_FILES_DIR,
			      rt->daemon->state_dir);
	dir = opendir(kept->dir);
	if (!dir)
		return;
	while ((file = readdir(dir)))
		kept_load(rt, file->d_name);
	for (rewinddir(dir); (file = readdir(dir));) {
		char number[24];
		uint64_t id;

		(void)jaco_str_format(number, sizeof(number), "%.*s",
				      (int)strcspn(file->d_name, "."), file->d_name);
		if (jaco_str_to_u64(number, INT64_MAX, &id) && !kept_find(kept, id))
			(void)unlinkat(dirfd(dir), file->d_name, 0);
	}
	(void)closedir(dir);
	jaco_fs_sweep(kept->dir);
}

static void kept_close(struct runtimed *rt)
{
	if (!rt->parts.kept)
		return;
	kept_end(rt);
	for (size_t i = 0; i < rt->parts.kept->n; i++)
		jaco_arena_fini(&rt->parts.kept->v[i].arena);
	jaco_free(rt->parts.kept);
	rt->parts.kept = NULL;
}

static int64_t kept_get_time_left(const struct wire_kept_files *record)
{
	return (int64_t)record->id + CHAOS_NUMBER(kept_files_ms, JACO_KEPT_FILES_MS) -
	       jaco_time_wall_ms();
}

const char *kept_find_end(const struct runtimed *rt, const struct wire_kept_files *record)
{
	if (kept_get_time_left(record) <= 0)
		return "expired";
	if (rt->view->is_current && jaco_keys_find_node(rt->view, rt->daemon->host) &&
	    !jaco_kept_files_belong(record,
				    jaco_keys_find_deployment(rt->view, record->deployment)))
		return "deployment deleted";
	return NULL;
}

/* Remove the archives that have expired, and those of deleted deployments; forget those that are
 * gone.  Returns the next due time, or INT64_MAX. */
static int64_t kept_expire(struct runtimed *rt, int64_t now_ms)
{
	size_t n = rt->parts.kept->n;
	int64_t due = INT64_MAX;

	for (size_t i = n; i-- > 0;) {
		const struct wire_kept_files *one = &rt->parts.kept->v[i].record;
		const char *reason = kept_find_end(rt, one);
		int64_t left = kept_get_time_left(one);
		char path[PATH_MAX];

		if (reason)
			kept_remove(rt, i, reason);
		else if (access(kept_path(rt->parts.kept, one->id, ".tar", path), F_OK) < 0 &&
			 errno == ENOENT)
			kept_remove(rt, i, "deleted by hand");
		else
			due = JACO_MIN(due, now_ms + JACO_MIN(left, (int64_t)CLOCK_MS));
	}
	return rt->parts.kept->n < n ? now_ms : due; /* the next pass publishes a removal */
}

void kept_fill(const struct runtimed *rt, struct wire_obs_engine *record, struct jaco_arena *arena)
{
	for (size_t i = rt->parts.kept ? rt->parts.kept->n : 0;
	     i-- > 0 && record->kept.n < KEPT_MAX;)
		*JACO_ARENA_APPEND(arena, record->kept.v, record->kept.n) =
			rt->parts.kept->v[i].record;
}

int kept_open_archive(const struct runtimed *rt, const char *deployment, uint64_t id,
		      struct jaco_err *err)
{
	const struct wire_kept_files *record = kept_find(rt->parts.kept, id);
	char path[PATH_MAX];
	int fd = record && jaco_str_eq(record->deployment, deployment)
			 ? open(kept_path(rt->parts.kept, id, ".tar", path), O_RDONLY | O_CLOEXEC)
			 : -1;

	return fd >= 0 ? fd
		       : jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s no longer has these files",
				      rt->daemon->host);
}

/* --- a new archive --- */

bool kept_is_writing(const struct runtimed *rt)
{
	return rt->parts.kept->id != 0;
}

int kept_begin(struct runtimed *rt, struct jaco_err *err)
{
	struct kept *kept = rt->parts.kept;
	char path[PATH_MAX];
	int fd;

	kept->id = (uint64_t)jaco_time_wall_ms();
	while (kept_find(kept, kept->id))
		kept->id++;
	if (jaco_fs_mkdirs(kept->dir, 0700, err) < 0)
		return jaco_err_pass(err);
	fd = open(kept_path(kept, kept->id, ".tar", path), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
		  0600);
	return fd >= 0 ? fd : jaco_err_errno(err, "cannot create %s", path);
}

/* The removal of the container frees as much as its archive takes, and its caches too.  So a small
 * archive is worth writing on a disk that counts as full. */
bool kept_has_room(const struct runtimed *rt, uint64_t written, uint64_t bytes)
{
	uint64_t all = bytes, total, left;
	struct statvfs fs;

	if (statvfs(rt->parts.kept->dir, &fs) < 0)
		return false;
	total = (uint64_t)fs.f_blocks * fs.f_frsize;
	left = (uint64_t)fs.f_bavail * fs.f_frsize;
	left -= JACO_MIN(left, bytes - written);
	for (size_t i = 0; i < rt->parts.kept->n; i++)
		all += rt->parts.kept->v[i].record.bytes;
	return bytes <= (uint64_t)CHAOS_NUMBER(kept_files_bytes, (long)left) &&
	       (bytes <= SMALL_BYTES || (all <= JACO_MAX(total / DISK_PART, left) &&
					 !engine_room_is_full(left, total, false)));
}

static void kept_on_recorded(void *ctx, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;
	struct kept *kept = rt->parts.kept;

	kept->call = NULL;
	if (!err) {
		kept_add(rt, kept->id, &kept->packed);
		rt->is_engine_dirty = true;
		runtimed_poke_awake(rt);
	}
	kept->done(kept->ctx, err);
}

static void kept_on_flushed(void *ctx, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;
	struct kept *kept = rt->parts.kept;
	char path[PATH_MAX];

	if (err)
		kept_on_recorded(rt, err);
	else
		kept->call = engine_flush_file(rt->engine, kept_path(kept, kept->id, "", path),
					       &kept->packed, kept_on_recorded, rt);
}

void kept_commit(struct runtimed *rt, const struct wire_kept_files *record, engine_done_fn *done,
		 void *ctx)
{
	struct wire_kept_files own = *record;
	struct kept *kept = rt->parts.kept;
	char path[PATH_MAX];

	own.id = kept->id;
	kept->done = done;
	kept->ctx = ctx;
	kept->packed = JACO_BUF_INIT;
	(void)jaco_pack(&kept->packed, &wire_kept_files_desc, &own, NULL); /* all is bounded */
	kept->call = engine_flush_content(rt->engine, kept_path(kept, kept->id, ".tar", path),
					  kept_on_flushed, rt);
}

void kept_end(struct runtimed *rt)
{
	struct kept *kept = rt->parts.kept;

	engine_cancel(kept->call);
	kept->call = NULL;
	jaco_buf_fini(&kept->packed);
	if (kept->id && !kept_find(kept, kept->id))
		kept_unlink(kept, kept->id);
	kept->id = 0;
}

static void kept_sweep(struct runtimed *rt, struct pass *pass)
{
	part_wake_at(pass, kept_expire(rt, pass->now_ms));
}

const struct part kept_part = {.open = kept_open, .sweep = kept_sweep, .close = kept_close};
