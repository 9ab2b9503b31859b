/* SPDX-License-Identifier: Apache-2.0
 *
 * walk.h - finds the first file that was written, created, renamed or deleted since a container
 * started.
 *
 * It reads only names and times, on a thread.  A new owner or mode is no change, since many images
 * set those at each start; nor are logs, sockets, locks and PID files.  An SQLite database is
 * judged by its schema instead (embedded.h). */
#pragma once

#include <stdbool.h>

#include "daemons/runtimed/change/listing.h"
#include "libjaco/model/manifest/service.h"

struct runtimed;
struct walk;

struct walk_request {
	struct jaco_pairs places;   /* paths of the node, by where the container has them */
	struct jaco_strings shared; /* the keys of those in which others create files too */
	const char *program;        /* the path of jaco-files */
};

struct walk_result {
	bool is_known;                         /* false: some file could not be inspected in time */
	char change[JACO_CHANGE_TEXT_MAX + 1]; /* of a file or directory; "": none */
	int64_t time_ms;                       /* wall: of that change, or of a later one there */
	struct listing_change schema;          /* its text is "" if none has changed */
};

/* Call just before the start. */
struct walk *walk_new(struct runtimed *rt, const struct walk_request *request);

/* Is its thread at work?  Nothing else but walk_free() may be called then. */
bool walk_is_busy(const struct walk *walk);

void walk_compare(struct walk *walk);

/* That of the last walk_compare(). */
struct walk_result walk_get_result(const struct walk *walk);

/* Accepts NULL. */
void walk_free(struct walk *walk);

/* Is a file or directory with this name no data, such as a log or a lock? */
bool walk_is_scratch(const char *name, bool is_directory);
