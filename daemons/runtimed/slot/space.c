/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/space.h"

#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/str.h"

#define AMPLE_BYTES  (20ULL << 30)
#define AMPLE_INODES 1000000
#define COPYING_MS   60000 /* for the removal of a copy */
#define REPORT_MS    10000 /* every node receives a report, and a pull causes many checks */

void space_note_copy(struct runtimed *rt)
{
	rt->space.copying_ms = runtimed_now(rt) + COPYING_MS;
}

static bool space_has_copy(struct runtimed *rt)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (slot->reserved_bytes && slot->has_container && engine_container_is_up(&slot->c))
			space_note_copy(rt);
	return runtimed_now(rt) < rt->space.copying_ms;
}

/* The highest parent on the same device.  The metrics have it in a label, without escapes. */
static void space_name_disk(struct space_disk *disk, const char *directory)
{
	char parent[sizeof(disk->path)];
	struct stat st;

	(void)jaco_str_copy(parent, sizeof(parent), directory);
	do {
		char *slash = strrchr(parent, '/');

		(void)jaco_str_copy(disk->path, sizeof(disk->path), parent);
		if (!slash || !parent[1])
			break;
		slash[slash == parent] = '\0';
	} while (stat(parent, &st) == 0 && st.st_dev == disk->device);
	for (char *at = disk->path; *at; at++)
		if (*at < ' ' || *at > '~' || *at == '"' || *at == '\\')
			*at = '?';
}

static bool space_is_listed(const struct space *space, size_t n, dev_t device)
{
	for (size_t i = 0; i < n; i++)
		if (space->disks[i].path[0] && space->disks[i].device == device)
			return true;
	return false;
}

static void space_measure(struct runtimed *rt, size_t i, const char *directory, bool has_copy)
{
	struct space_disk *disk = &rt->space.disks[i];
	struct statvfs fs;
	struct stat st;

	if (stat(directory, &st) < 0 || statvfs(directory, &fs) < 0 || fs.f_blocks == 0 ||
	    space_is_listed(&rt->space, i, st.st_dev)) {
		*disk = (struct space_disk){.device = 0};
		return;
	}
	if (!disk->path[0] || disk->device != st.st_dev) {
		*disk = (struct space_disk){.device = st.st_dev};
		space_name_disk(disk, directory);
	}
	gauge_add(&disk->bytes,
		  (struct gauge_level){(fs.f_blocks - JACO_MIN(fs.f_bfree, fs.f_blocks)) *
					       fs.f_frsize,
				       fs.f_bavail * fs.f_frsize},
		  AMPLE_BYTES, has_copy, runtimed_now(rt));
	gauge_add(&disk->inodes,
		  (struct gauge_level){fs.f_files - JACO_MIN(fs.f_ffree, fs.f_files), fs.f_favail},
		  AMPLE_INODES, has_copy, runtimed_now(rt));
}

static struct wire_node_disk space_describe(const struct space_disk *disk)
{
	const struct gauge *bytes = &disk->bytes, *inodes = &disk->inodes;
	struct wire_node_disk out = {.path = disk->path,
				     .used_bytes = bytes->level.used,
				     .free_bytes = bytes->level.left,
				     .used_permille = gauge_permille(bytes->level)};

	if (inodes->level.used)
		JACO_SET(&out, node_disk, inodes_permille, gauge_permille(inodes->level));
	if (bytes->is_low || inodes->is_low) {
		out.low = bytes->is_low ? "space" : "inodes";
	} else if (bytes->full_in_ms || inodes->full_in_ms) {
		out.low = "growth";
		out.full_in_ms =
			(uint64_t)JACO_MIN(bytes->full_in_ms ? bytes->full_in_ms : INT64_MAX,
					   inodes->full_in_ms ? inodes->full_in_ms : INT64_MAX);
	}
	return out;
}

size_t space_list(const struct space *space, struct wire_node_disk out[static SPACE_DISKS])
{
	size_t n = 0;

	for (size_t i = 0; i < SPACE_DISKS; i++)
		if (space->disks[i].path[0])
			out[n++] = space_describe(&space->disks[i]);
	return n;
}

static bool space_update_report(struct space *space, int64_t now_ms)
{
	struct wire_node_disk disks[SPACE_DISKS];
	size_t n = space_list(space, disks);
	bool is_news = n != space->n_report, has_moved = false;

	for (size_t i = 0; i < n && !is_news; i++) {
		const struct wire_node_disk *is = &disks[i], *was = &space->report[i];

		is_news = is->path != was->path ||
			  !jaco_str_eq(is->low ? is->low : "", was->low ? was->low : "");
		has_moved |= is->used_permille != was->used_permille ||
			     is->inodes_permille != was->inodes_permille;
	}
	if (!is_news && !(has_moved && now_ms >= space->report_ms))
		return false;
	memcpy(space->report, disks, n * sizeof(*disks));
	space->n_report = n;
	space->report_ms = now_ms + REPORT_MS;
	return true;
}

bool space_check(struct runtimed *rt, const char *engine_dir)
{
	char volumes[ENGINE_NAME_BYTES + sizeof("/volumes")] = "";
	const char *directories[SPACE_DISKS] = {engine_dir, volumes,
						engine_info(rt->engine)->image_dir,
						rt->daemon->config.data_dir};
	bool has_copy = space_has_copy(rt);

	if (*engine_dir)
		(void)jaco_str_format(volumes, sizeof(volumes), "%s/volumes", engine_dir);
	for (size_t i = 0; i < SPACE_DISKS; i++)
		space_measure(rt, i, directories[i], has_copy);
	return space_update_report(&rt->space, runtimed_now(rt));
}

/* --- metrics --- */

static const struct {
	const char *name, *type, *help;
} families[] = {
	{"jaco_runtimed_disk_used_bytes", "gauge",
	 "Used space of a disk with data of the engine or of JACO."},
	{"jaco_runtimed_disk_free_bytes", "gauge",
	 "Free space of that disk, without the reserve for root."},
	{"jaco_runtimed_disk_used_inodes", "gauge",
	 "Used inodes of that disk; 0 if their number is not fixed."},
	{"jaco_runtimed_disk_free_inodes", "gauge", "Free inodes of that disk."},
};

void space_render(const struct space *space, struct jaco_buf *out)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(families); i++) {
		jaco_metrics_family(out, families[i].name, families[i].type, families[i].help);
		for (size_t k = 0; k < SPACE_DISKS; k++) {
			const struct space_disk *disk = &space->disks[k];
			const uint64_t values[JACO_ARRAY_SIZE(families)] = {
				disk->bytes.level.used, disk->bytes.level.left,
				disk->inodes.level.used, disk->inodes.level.left};
			char label[sizeof(disk->path) + sizeof("path=\"\"")];

			(void)jaco_str_format(label, sizeof(label), "path=\"%s\"", disk->path);
			if (disk->path[0])
				jaco_metrics_sample(out, families[i].name, label,
						    (double)values[i]);
		}
	}
}
