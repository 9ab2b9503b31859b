/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/disk.h"

#include <sys/statvfs.h>

#include "daemons/runtimed/slot/shortage.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/faults.h"

#define FILLER_PART 10     /* what uses less of a disk is not what fills it */
#define FILLER_MS   300000 /* between measurements, which read all directories */
#define MIB         (1ull << 20)

struct disk {
	struct engine_call *call;
	char path[ENGINE_NAME_BYTES];                      /* "" until the engine reports it */
	struct engine_room engine, store, ours;            /* store: containerd's */
	struct jaco_err info_error;                       /* of "docker info" */
	struct engine_call *measure;
	int64_t measure_ms;     /* monotonic: when the next one is due */
	struct jaco_err filler; /* what fills the engine's disk, if known */
};

/* The engine is still used for containers, and the query is repeated with the next listing. */
static void disk_set_info_error(struct runtimed *rt, const struct jaco_err *err)
{
	struct disk *disk = rt->parts.disk;
	bool was_failing = disk->info_error.code, is_failing = err && err->code != JACO_UNAVAILABLE;

	if (is_failing == was_failing)
		return;
	jaco_err_clear(&disk->info_error);
	if (is_failing)
		(void)jaco_faults_set(&disk->info_error, JACO_FAULTS_ENGINE_INFO_FAILS,
				      JACO_VALUES("output", err->text));
	if (is_failing)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot query the engine's status", err);
	rt->is_engine_dirty = true;
}

static void disk_check_paths(struct runtimed *rt);

/* An engine that names no directory is asked again with the next listing. */
static void disk_on_data_dir(void *ctx, const char *path, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;

	rt->parts.disk->call = NULL;
	disk_set_info_error(rt, err);
	runtimed_poke(rt); /* starts wait for it */
	if (err)
		return;
	jaco_str_copy(rt->parts.disk->path, sizeof(rt->parts.disk->path), path);
	rt->is_engine_dirty = true;
	disk_check_paths(rt);
}

static void disk_check_path(struct runtimed *rt, struct engine_room *room, const char *whose,
			    const char *path, long fake)
{
	if (!engine_room_check(room, whose, path, fake))
		return;
	jaco_log_warning(room->full[0] ? "a disk is full; starting nothing new"
				       : "the disk has free space again",
			 KV_STR(path, path), KV_INT(bytes, (int64_t)room->free_bytes));
	rt->is_engine_dirty = true;
	runtimed_poke(rt);
}

static void disk_check_paths(struct runtimed *rt)
{
	struct disk *disk = rt->parts.disk;
	const char *store = engine_info(rt->engine)->image_dir;

	disk_check_path(rt, &disk->ours, "JACO's own", rt->daemon->config.data_dir, -1);
	if (disk->path[0])
		disk_check_path(rt, &disk->engine, "the engine's", disk->path,
				CHAOS_NUMBER(engine_free_bytes, -1));
	if (*store)
		disk_check_path(rt, &disk->store, "containerd's", store, -1);
	if (space_check(rt, disk->path))
		shortage_check(rt);
}

static void disk_on_largest(void *ctx, const struct engine_disk *seen, const struct jaco_err *err)
{
	const struct engine_largest *largest = &seen->largest;
	struct runtimed *rt = ctx;
	struct disk *disk = rt->parts.disk;
	uint64_t bytes = (uint64_t)largest->bytes;
	struct statvfs fs;

	disk->measure = NULL;
	jaco_err_clear(&disk->filler);
	if (statvfs(disk->path, &fs) == 0 && bytes > fs.f_blocks * fs.f_frsize / FILLER_PART &&
	    !engine_room_lacks_inodes(fs.f_favail, fs.f_files, true))
		(void)jaco_faults_set(&disk->filler, largest->kind,
				      JACO_VALUES("node", rt->daemon->host, "name", largest->name,
						  "mib", JACO_FAULTS_NUMBER(bytes / MIB)));
	rt->is_engine_dirty = true;
	runtimed_poke(rt);
}

void disk_check(struct runtimed *rt)
{
	struct disk *disk = rt->parts.disk ? rt->parts.disk : jaco_alloc(sizeof(*disk));

	rt->parts.disk = disk;
	if (!disk->call && (!disk->path[0] || engine_info(rt->engine)->is_remap_unknown))
		disk->call = engine_data_dir(rt->engine, disk_on_data_dir, rt);
	disk_check_paths(rt);
	if (!disk->engine.full[0]) {
		jaco_err_clear(&disk->filler);
		disk->measure_ms = 0;
	} else if (!disk->measure && runtimed_now(rt) >= disk->measure_ms) {
		disk->measure_ms = runtimed_now(rt) + FILLER_MS;
		disk->measure = engine_measure_disk(rt->engine, disk_on_largest, rt);
	}
}

const char *disk_full(const struct runtimed *rt)
{
	return !rt->parts.disk                  ? NULL
	       : rt->parts.disk->engine.full[0] ? rt->parts.disk->engine.full
	       : rt->parts.disk->store.full[0]  ? rt->parts.disk->store.full
						: NULL;
}

bool disk_is_exhausted(const struct runtimed *rt)
{
	struct statvfs fs;

	return statvfs(disk_get_engine_dir(rt), &fs) == 0 &&
	       (uint64_t)fs.f_bfree * fs.f_frsize < MIB;
}

int disk_need_room(struct runtimed *rt, struct jaco_err *err)
{
	disk_check(rt);
	return disk_full(rt) ? jaco_err_set(err, JACO_IMAGE_PULL_FAILED, "%s", disk_full(rt)) : 0;
}

const char *disk_get_engine_dir(const struct runtimed *rt)
{
	return rt->parts.disk ? rt->parts.disk->path : "";
}

int disk_check_copy(struct runtimed *rt, const char *directory, uint64_t bytes,
		    struct jaco_err *err)
{
	const char *path = directory ? directory : disk_get_engine_dir(rt);

	if (bytes == 0)
		space_note_copy(rt);
	return engine_room_check_copy(path, rt->daemon->host, bytes, err);
}

const char *disk_any_full(const struct runtimed *rt)
{
	return disk_full(rt)                                    ? disk_full(rt)
	       : rt->parts.disk && rt->parts.disk->ours.full[0] ? rt->parts.disk->ours.full
								: NULL;
}

const struct jaco_err *disk_fault(const struct runtimed *rt)
{
	if (!rt->parts.disk)
		return NULL;
	return disk_any_full(rt) ? &rt->parts.disk->filler : &rt->parts.disk->info_error;
}

bool disk_is_info_pending(const struct runtimed *rt)
{
	return engine_info(rt->engine)->is_remap_unknown && rt->parts.disk &&
	       rt->parts.disk->call && !rt->parts.disk->info_error.code;
}

static void disk_fini(struct runtimed *rt, const struct jaco_err *why)
{
	if (!rt->parts.disk)
		return;
	engine_cancel(rt->parts.disk->call);
	engine_cancel(rt->parts.disk->measure);
	jaco_free(rt->parts.disk);
	rt->parts.disk = NULL;
}

const struct part disk_part = {.stop = disk_fini};
