/* SPDX-License-Identifier: Apache-2.0
 *
 * walk.h - finds a file that was written, created, renamed or deleted since a container started.
 *
 * It reads only names and times, on a thread.  A new owner or mode is no change, since many images
 * set those at each start; nor are logs, sockets, locks and PID files. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/limits.h"
#include "libjaco/model/manifest/service.h"

struct runtimed;
struct walk;

struct walk_result {
	bool is_known;                         /* false: some file could not be inspected in time */
	char change[JACO_CHANGE_TEXT_MAX + 1]; /* "": none */
};

/* Call just before the start.  @places: paths of the node, by where the container has them. */
struct walk *walk_new(struct runtimed *rt, const struct jaco_pairs *places);

/* Is its thread at work?  Nothing else but walk_free() may be called then. */
bool walk_is_busy(const struct walk *walk);

void walk_compare(struct walk *walk);

/* That of the last walk_compare(). */
struct walk_result walk_get_result(const struct walk *walk);

/* Accepts NULL. */
void walk_free(struct walk *walk);
