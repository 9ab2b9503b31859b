/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "daemons/runtimed/slot/memory.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define GROUPS    "/sys/fs/cgroup"
#define DEPTH_MAX 8
#define TEXT_MAX  4096

/* cgroup v1 has one hierarchy per controller; use the one that counts processes. */
static const char *cgroup_root(void)
{
	return jaco_fs_exists(GROUPS "/cgroup.controllers") ? GROUPS : GROUPS "/pids";
}

/* Match only the engines' names for the container's own cgroup.  The cgroups of its monitor
 * process, health checks and mounts contain the id too. */
static bool cgroup_is_container_name(const char *name, const char *id)
{
	static const struct {
		const char *before, *after;
	} forms[] = {{"", ""}, {"docker-", ".scope"}, {"libpod-", ""}, {"libpod-", ".scope"}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(forms); i++) {
		char own[SLOT_GROUP_BYTES];

		if (jaco_str_format(own, sizeof(own), "%s%s%s", forms[i].before, id,
				    forms[i].after) &&
		    jaco_str_eq(name, own))
			return true;
	}
	return false;
}

/* True if the cgroup's file @name starts with @text. */
static bool cgroup_file_starts(const char *path, const char *name, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf got = JACO_BUF_INIT;
	char file[SLOT_GROUP_BYTES + 32];

	(void)jaco_str_format(file, sizeof(file), "%s/%s", path, name);
	return jaco_fs_read(file, TEXT_MAX, &got, NULL) >= 0 &&
	       strstr(jaco_buf_str(&got), text) == jaco_buf_str(&got);
}

/* Includes processes in child cgroups. */
static bool cgroup_has_processes(const char *path)
{
	return cgroup_file_starts(path, "cgroup.events", "populated 1\n") ||
	       (cgroup_file_starts(path, "pids.current", "") &&
		!cgroup_file_starts(path, "pids.current", "0\n"));
}

static bool cgroup_search(const char *dir, const char *id, unsigned depth,
			  char out[static SLOT_GROUP_BYTES])
{
	DIR *list = opendir(dir);
	const struct dirent *entry;
	bool is_found = false;

	while (list && !is_found && (entry = readdir(list))) {
		char path[SLOT_GROUP_BYTES];

		if (entry->d_type != DT_DIR || entry->d_name[0] == '.' ||
		    !jaco_str_format(path, sizeof(path), "%s/%s", dir, entry->d_name))
			continue;
		is_found =
			cgroup_is_container_name(entry->d_name, id) && cgroup_has_processes(path);
		if (is_found)
			(void)jaco_str_copy(out, SLOT_GROUP_BYTES, path);
		else if (depth < DEPTH_MAX)
			is_found = cgroup_search(path, id, depth + 1, out);
	}
	if (list)
		(void)closedir(list);
	return is_found;
}

bool cgroup_find(const char *root, const char *id, char out[static SLOT_GROUP_BYTES])
{
	return *id && cgroup_search(root, id, 1, out);
}

static bool cgroup_is_gone(const char *path)
{
	struct stat st;

	return stat(path, &st) < 0 && errno == ENOENT;
}

bool cgroup_is_empty(const char *root, const char *path)
{
	char procs[SLOT_GROUP_BYTES];

	if (!jaco_str_format(procs, sizeof(procs), "%s/cgroup.procs", root) ||
	    !jaco_fs_exists(procs))
		return false; /* cgroups are not visible to this process */
	return cgroup_is_gone(path) || cgroup_file_starts(path, "cgroup.events", "populated 0\n") ||
	       cgroup_file_starts(path, "pids.current", "0\n");
}

/* The engine keeps its cgroups under one parent, so try a known one before scanning thousands. */
static bool cgroup_search_siblings(struct slot *slot)
{
	const struct slot *other;
	char parent[SLOT_GROUP_BYTES], *end;

	TAILQ_FOREACH(other, &slot->rt->slots, entry)
		if (other->group[0])
			break;
	if (!other)
		return false;
	(void)jaco_str_copy(parent, sizeof(parent), other->group);
	end = strrchr(parent, '/');
	if (!end)
		return false; /* a damaged path from the cache file */
	*end = '\0';
	return cgroup_search(parent, slot->c.id, DEPTH_MAX, slot->group);
}

void cgroup_locate(struct slot *slot)
{
	if (slot->is_group_sought || !slot->rt->is_engine_up || slot->busy != PLAN_NOTHING ||
	    !slot->has_container || !slot->c.is_inspected || !engine_container_is_up(&slot->c))
		return;
	slot->is_group_sought = true;
	slot->group[0] = '\0';
	if (cgroup_search_siblings(slot) || cgroup_find(cgroup_root(), slot->c.id, slot->group))
		memory_note(slot);
}

void cgroup_reset(struct slot *slot)
{
	slot->is_begun = true;
	slot->is_group_sought = false;
	slot->load_cpu_us = 0;
	slot->group[0] = '\0';
	memory_flush(slot);
}

bool cgroup_proves_stopped(const struct slot *slot)
{
	const struct runtimed *rt = slot->rt;

	if (rt->is_engine_up || slot->busy != PLAN_NOTHING)
		return false;
	if (slot->group[0])
		return cgroup_is_empty(cgroup_root(), slot->group);
	return rt->was_engine_up && !slot->is_begun && !slot->has_container && !slot->is_listed;
}

const struct part cgroup_part = {.check = cgroup_locate};
