/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/cgroup_usage.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define FILE_MAX   16384
#define PATH_BYTES 512

/* Read the number in the first line of @file that starts with @key.  cgroup v1 has one hierarchy
 * per @controller, and @group is the path in that of pids. */
static bool cgroup_usage_read_number(const char *group, const char *controller, const char *file,
				     const char *key, uint64_t *out)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	const char *tree = controller ? strstr(group, "/pids/") : NULL;
	char path[PATH_BYTES], *line, *rest;

	if (tree)
		(void)jaco_str_format(path, sizeof(path), "%.*s/%s%s/%s", (int)(tree - group),
				      group, controller, tree + strlen("/pids"), file);
	else
		(void)jaco_str_format(path, sizeof(path), "%s/%s", group, file);
	if (jaco_fs_read(path, FILE_MAX, &text, NULL) < 0)
		return false;
	for (rest = text.data; (line = strsep(&rest, "\n"));)
		if (jaco_str_starts(line, key))
			return jaco_str_to_u64(line + strlen(key), UINT64_MAX, out);
	return false;
}

bool cgroup_usage_read(const char *group, struct cgroup_usage *out)
{
	uint64_t used = 0, cache = 0;

	if (cgroup_usage_read_number(group, NULL, "cpu.stat", "usage_usec ", &out->cpu_us)) {
		(void)cgroup_usage_read_number(group, NULL, "memory.current", "", &used);
		(void)cgroup_usage_read_number(group, NULL, "memory.stat", "inactive_file ",
					       &cache);
	} else if (cgroup_usage_read_number(group, "cpuacct", "cpuacct.usage", "", &out->cpu_us)) {
		out->cpu_us /= 1000;
		(void)cgroup_usage_read_number(group, "memory", "memory.usage_in_bytes", "", &used);
		(void)cgroup_usage_read_number(group, "memory", "memory.stat",
					       "total_inactive_file ", &cache);
	} else {
		return false;
	}
	out->memory_bytes = used > cache ? used - cache : used;
	return true;
}
