/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/room.h"

#include <errno.h>
#include <string.h>
#include <sys/statvfs.h>

#include "libjaco/base/str.h"

#define KEEP_BYTES  (1ull << 30) /* reserve; 1/KEEP_PART of a small disk */
#define KEEP_PART   33
#define KEEP_INODES 10000
#define TIGHT_BYTES (20ull << 30)
#define TIGHT_PART  7
#define COPY_BYTES  (2ull << 30) /* reserve beside a copy, well above KEEP_BYTES */
#define COPY_PART   10
#define MIB         (1ull << 20)

bool engine_room_is_full(uint64_t free_bytes, uint64_t total_bytes, bool was_full)
{
	uint64_t keep = JACO_MIN(total_bytes / KEEP_PART, KEEP_BYTES);

	return total_bytes > 0 && free_bytes < keep * (was_full ? 2 : 1);
}

bool engine_room_lacks_inodes(uint64_t n_free, uint64_t n_total, bool was_full)
{
	return n_free < JACO_MIN(n_total / KEEP_PART, (uint64_t)KEEP_INODES) * (was_full ? 2 : 1);
}

bool engine_room_is_tight(uint64_t free_bytes, uint64_t total_bytes)
{
	return total_bytes > 0 && free_bytes < JACO_MIN(total_bytes / TIGHT_PART, TIGHT_BYTES);
}

uint64_t engine_room_lacks_for_copy(uint64_t free_bytes, uint64_t total_bytes, uint64_t copy_bytes)
{
	uint64_t needed = copy_bytes + JACO_MIN(total_bytes / COPY_PART, COPY_BYTES);

	return needed - JACO_MIN(needed, free_bytes);
}

bool engine_room_is_no_space_error(const struct jaco_err *err)
{
	static const char *const words[] = {"no space left on device", "disk quota exceeded",
					    "disk is full"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		if (strcasestr(err->text, words[i]))
			return true;
	return false;
}

/* Below a closed directory, assume the disk of that directory. */
static bool room_measure(const char *path, struct statvfs *out)
{
	char visible[JACO_PATH_MAX + 1], *slash;

	(void)jaco_str_copy(visible, sizeof(visible), path);
	while (statvfs(visible, out) < 0) {
		slash = strrchr(visible, '/');
		if (errno != EACCES || !slash)
			return false;
		*slash = '\0';
	}
	return true;
}

bool engine_room_check(struct engine_room *room, const char *whose, const char *path, long fake)
{
	bool was_full = room->full[0], is_full, lacks_space;
	struct statvfs fs;
	uint64_t total;

	if (!room_measure(path, &fs))
		return false; /* the engine's files are not visible to this process */
	total = (uint64_t)fs.f_blocks * fs.f_frsize;
	room->free_bytes = fake >= 0 ? (uint64_t)fake : (uint64_t)fs.f_bavail * fs.f_frsize;
	room->is_tight = engine_room_is_tight(room->free_bytes, total);
	lacks_space = engine_room_is_full(room->free_bytes, total, was_full);
	is_full = lacks_space || engine_room_lacks_inodes(fs.f_favail, fs.f_files, was_full);
	if (is_full == was_full)
		return false;
	room->full[0] = '\0';
	if (is_full)
		jaco_str_format(
			room->full, sizeof(room->full), "%s disk is full: %llu %s are left for %s",
			whose,
			(unsigned long long)(lacks_space ? room->free_bytes / MIB : fs.f_favail),
			lacks_space ? "MiB" : "inodes", path);
	return true;
}

int engine_room_check_copy(const char *path, const char *host, uint64_t bytes, struct jaco_err *err)
{
	struct statvfs fs;
	uint64_t lack;

	if (!room_measure(path, &fs))
		return 0;
	lack = engine_room_lacks_for_copy((uint64_t)fs.f_bavail * fs.f_frsize,
					  (uint64_t)fs.f_blocks * fs.f_frsize, bytes);
	if (lack == 0)
		return 0;
	if (bytes == 0)
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s has no room for the rest of the copy: only a reserve of "
				    "%llu MB is free",
				    host, (unsigned long long)fs.f_bavail * fs.f_frsize / 1000000);
	return jaco_err_set(err, JACO_CONFLICT, "%s lacks %llu MB of disk space for the copy", host,
			    (unsigned long long)(lack + 999999) / 1000000);
}
