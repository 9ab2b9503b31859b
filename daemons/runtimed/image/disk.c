/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/disk.h"

#include <string.h>
#include <sys/statvfs.h>

#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/faults.h"

#define KEEP_BYTES  (1ull << 30) /* reserve; 1/KEEP_PART of a small disk */
#define KEEP_PART   33
#define KEEP_INODES 10000
#define TIGHT_BYTES (20ull << 30)
#define TIGHT_PART  7
#define COPY_BYTES  (2ull << 30) /* reserve beside a copy, well above KEEP_BYTES */
#define COPY_PART   10
#define FILLER_PART 10     /* what uses less of a disk is not what fills it */
#define FILLER_MS   300000 /* between measurements, which read all directories */
#define MIB         (1ull << 20)

struct disk {
	struct engine_call *call;
	char path[ENGINE_NAME_BYTES];                      /* "" until the engine reports it */
	char full[ENGINE_TEXT_BYTES + ENGINE_NAME_BYTES];  /* message for users; "": not full */
	char store[ENGINE_TEXT_BYTES + ENGINE_NAME_BYTES]; /* same for containerd's disk */
	bool is_tight;
	char ours[ENGINE_TEXT_BYTES + ENGINE_NAME_BYTES]; /* same for JACO's disk */
	struct jaco_err info_error;                       /* of "docker info" */
	struct engine_call *measure;
	int64_t measure_ms;     /* monotonic: when the next one is due */
	struct jaco_err filler; /* what fills the engine's disk, if known */
};

bool disk_is_full(uint64_t free_bytes, uint64_t total_bytes, bool was_full)
{
	uint64_t keep = JACO_MIN(total_bytes / KEEP_PART, KEEP_BYTES);

	return total_bytes > 0 && free_bytes < keep * (was_full ? 2 : 1);
}

bool disk_lacks_inodes(uint64_t n_free, uint64_t n_total, bool was_full)
{
	return n_free < JACO_MIN(n_total / KEEP_PART, (uint64_t)KEEP_INODES) * (was_full ? 2 : 1);
}

bool disk_is_tight(uint64_t free_bytes, uint64_t total_bytes)
{
	return total_bytes > 0 && free_bytes < JACO_MIN(total_bytes / TIGHT_PART, TIGHT_BYTES);
}

uint64_t disk_lacks_for_copy(uint64_t free_bytes, uint64_t total_bytes, uint64_t copy_bytes)
{
	uint64_t needed = copy_bytes + JACO_MIN(total_bytes / COPY_PART, COPY_BYTES);

	return needed - JACO_MIN(needed, free_bytes);
}

bool disk_is_no_space_error(const struct jaco_err *err)
{
	static const char *const words[] = {"no space left on device", "disk quota exceeded",
					    "disk is full"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		if (strcasestr(err->text, words[i]))
			return true;
	return false;
}

/* The engine is still used for containers, and the query is repeated with the next listing. */
static void disk_set_info_error(struct runtimed *rt, const struct jaco_err *err)
{
	struct disk *disk = rt->disk;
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

	rt->disk->call = NULL;
	disk_set_info_error(rt, err);
	runtimed_poke(rt); /* starts wait for it */
	if (err)
		return;
	jaco_str_copy(rt->disk->path, sizeof(rt->disk->path), path);
	rt->is_engine_dirty = true;
	disk_check_paths(rt);
}

/* Check the free space at @path, and update @message when the disk becomes full or recovers. */
static void disk_check_path(struct runtimed *rt, const char *whose, const char *path, long fake,
			    char message[static ENGINE_TEXT_BYTES + ENGINE_NAME_BYTES])
{
	bool was_full = message[0], is_full, lacks_space;
	struct statvfs fs;
	uint64_t left;

	if (statvfs(path, &fs) < 0)
		return; /* the engine's files are not visible to this process */
	left = fake >= 0 ? (uint64_t)fake : (uint64_t)fs.f_bavail * fs.f_frsize;
	lacks_space = disk_is_full(left, (uint64_t)fs.f_blocks * fs.f_frsize, was_full);
	is_full = lacks_space || disk_lacks_inodes(fs.f_favail, fs.f_files, was_full);
	if (message != rt->disk->ours)
		rt->disk->is_tight |= disk_is_tight(left, (uint64_t)fs.f_blocks * fs.f_frsize);
	if (is_full == was_full)
		return;
	message[0] = '\0';
	if (is_full)
		jaco_str_format(message, ENGINE_TEXT_BYTES + ENGINE_NAME_BYTES,
				"%s disk is full: %llu %s are left for %s", whose,
				(unsigned long long)(lacks_space ? left / MIB : fs.f_favail),
				lacks_space ? "MiB" : "inodes", path);
	jaco_log_warning(is_full ? "a disk is full; starting nothing new"
				 : "the disk has free space again",
			 KV_STR(path, path), KV_INT(bytes, (int64_t)left));
	rt->is_engine_dirty = true;
	runtimed_poke(rt);
}

static void disk_check_paths(struct runtimed *rt)
{
	struct disk *disk = rt->disk;
	const char *store = engine_info(rt->engine)->image_dir;

	disk->is_tight = false;
	disk_check_path(rt, "JACO's own", rt->daemon->config.data_dir, -1, disk->ours);
	if (disk->path[0])
		disk_check_path(rt, "the engine's", disk->path, CHAOS_NUMBER(engine_free_bytes, -1),
				disk->full);
	if (*store)
		disk_check_path(rt, "containerd's", store, -1, disk->store);
	if (space_check(rt, disk->path))
		shortage_check(rt);
}

static void disk_on_largest(void *ctx, const struct engine_disk *seen, const struct jaco_err *err)
{
	const struct engine_largest *largest = &seen->largest;
	struct runtimed *rt = ctx;
	struct disk *disk = rt->disk;
	uint64_t bytes = (uint64_t)largest->bytes;
	struct statvfs fs;

	disk->measure = NULL;
	jaco_err_clear(&disk->filler);
	if (statvfs(disk->path, &fs) == 0 && bytes > fs.f_blocks * fs.f_frsize / FILLER_PART &&
	    !disk_lacks_inodes(fs.f_favail, fs.f_files, true))
		(void)jaco_faults_set(&disk->filler, largest->kind,
				      JACO_VALUES("node", rt->daemon->host, "name", largest->name,
						  "mib", JACO_FAULTS_NUMBER(bytes / MIB)));
	rt->is_engine_dirty = true;
	runtimed_poke(rt);
}

void disk_check(struct runtimed *rt)
{
	struct disk *disk = rt->disk ? rt->disk : jaco_alloc(sizeof(*disk));

	rt->disk = disk;
	if (!disk->call && (!disk->path[0] || engine_info(rt->engine)->is_remap_unknown))
		disk->call = engine_data_dir(rt->engine, disk_on_data_dir, rt);
	disk_check_paths(rt);
	if (!disk->full[0]) {
		jaco_err_clear(&disk->filler);
		disk->measure_ms = 0;
	} else if (!disk->measure && runtimed_now(rt) >= disk->measure_ms) {
		disk->measure_ms = runtimed_now(rt) + FILLER_MS;
		disk->measure = engine_measure_disk(rt->engine, disk_on_largest, rt);
	}
}

const char *disk_full(const struct runtimed *rt)
{
	return !rt->disk	   ? NULL
	       : rt->disk->full[0]  ? rt->disk->full
	       : rt->disk->store[0] ? rt->disk->store
				    : NULL;
}

bool disk_is_exhausted(const struct runtimed *rt)
{
	struct statvfs fs;

	return statvfs(disk_get_engine_dir(rt), &fs) == 0 &&
	       (uint64_t)fs.f_bfree * fs.f_frsize < MIB;
}

bool disk_wants_room(const struct runtimed *rt)
{
	return rt->disk && rt->disk->is_tight;
}

int disk_need_room(struct runtimed *rt, struct jaco_err *err)
{
	disk_check(rt);
	return disk_full(rt) ? jaco_err_set(err, JACO_IMAGE_PULL_FAILED, "%s", disk_full(rt)) : 0;
}

const char *disk_get_engine_dir(const struct runtimed *rt)
{
	return rt->disk ? rt->disk->path : "";
}

int disk_check_copy(struct runtimed *rt, const char *directory, uint64_t bytes,
		    struct jaco_err *err)
{
	const char *path = directory ? directory : disk_get_engine_dir(rt);
	struct statvfs fs;
	uint64_t lack;

	if (bytes == 0)
		space_note_copy(rt);
	if (statvfs(path, &fs) < 0)
		return 0;
	lack = disk_lacks_for_copy((uint64_t)fs.f_bavail * fs.f_frsize,
				   (uint64_t)fs.f_blocks * fs.f_frsize, bytes);
	if (lack == 0)
		return 0;
	if (bytes == 0)
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s has no room for the rest of the copy: only a reserve of "
				    "%llu MB is free",
				    rt->daemon->host,
				    (unsigned long long)fs.f_bavail * fs.f_frsize / 1000000);
	return jaco_err_set(err, JACO_CONFLICT, "%s lacks %llu MB of disk space for the copy",
			    rt->daemon->host, (unsigned long long)(lack + 999999) / 1000000);
}

const char *disk_any_full(const struct runtimed *rt)
{
	return disk_full(rt)                   ? disk_full(rt)
	       : rt->disk && rt->disk->ours[0] ? rt->disk->ours
					       : NULL;
}

const struct jaco_err *disk_fault(const struct runtimed *rt)
{
	if (!rt->disk)
		return NULL;
	return disk_any_full(rt) ? &rt->disk->filler : &rt->disk->info_error;
}

bool disk_is_info_pending(const struct runtimed *rt)
{
	return engine_info(rt->engine)->is_remap_unknown && rt->disk && rt->disk->call &&
	       !rt->disk->info_error.code;
}

void disk_fini(struct runtimed *rt)
{
	if (!rt->disk)
		return;
	engine_cancel(rt->disk->call);
	engine_cancel(rt->disk->measure);
	jaco_free(rt->disk);
	rt->disk = NULL;
}
