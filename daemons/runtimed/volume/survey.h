/* SPDX-License-Identifier: Apache-2.0
 *
 * survey.h - reports what this node has at the paths that deployments mount, and in the anonymous
 * volumes of its containers.  Also serves volume.look and volume.peek. */
#pragma once

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/rules/copies.h"

/* Look again soon at the paths of the deployments in @changes.  Call this in each pass. */
void survey_follow(struct runtimed *rt, const struct jaco_changes *changes);

/* Watch the data of the container of @slot, closely after each start.  Call this in each visit. */
void survey_watch(struct slot *slot);

/* The result of a look at @path that began at the monotonic time @since_ms or later.  While there
 * is none, it is pending: ask again. */
struct jaco_copies_found survey_look(struct runtimed *rt, const char *path, int64_t since_ms);
