/* SPDX-License-Identifier: Apache-2.0
 *
 * cgroup_usage.h - reads the CPU time and the memory of a container from its cgroup, which costs
 * far less than a call to the engine. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct cgroup_usage {
	uint64_t cpu_us;       /* since the container started */
	uint64_t memory_bytes; /* without the page cache that can be freed; 0: not accounted */
};

/* @group: as cgroup_find() returns it, in cgroup v1 or v2.  False: the cgroup is gone. */
bool cgroup_usage_read(const char *group, struct cgroup_usage *out);
