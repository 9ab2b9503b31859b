/* SPDX-License-Identifier: Apache-2.0
 *
 * cgroup.h - uses cgroups to tell whether a container still runs while the engine is down.
 *
 * The engine keeps a container's processes in a cgroup named after its id, and the kernel shows
 * when that is empty.  The cgroup is located while the container runs.  Nothing can be concluded if
 * it was never found, or if a start was requested since, which the engine may run late. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call at every visit; locates and saves the cgroup of a running container. */
void cgroup_locate(struct slot *slot);

/* Forget the cgroup; call it before asking the engine to start the container. */
void cgroup_reset(struct slot *slot);

/* True if the engine is down, and the container certainly has no processes and no pending start. */
bool cgroup_proves_stopped(const struct slot *slot);

/* Find the cgroup of container @id below @root.  False: there is none with processes. */
bool cgroup_find(const char *root, const char *id, char out[static SLOT_GROUP_BYTES]);

/* True if the cgroup at @path, below @root, is empty or gone. */
bool cgroup_is_empty(const char *root, const char *path);
