/* SPDX-License-Identifier: Apache-2.0
 *
 * embedded.h - finds the SQLite databases in a container's volumes, and compares their schemas.
 *
 * It blocks, so it runs on the thread of a walk.  Only `jaco-files schema` parses a database. */
#pragma once

#include "daemons/runtimed/change/listing.h"
#include "libjaco/base/arena.h"
#include "libjaco/model/manifest/service.h"

#define EMBEDDED_MAX 16

struct embedded_database {
	const char *root, *inner; /* its volume on the node, and its path there */
	const char *path;         /* in the container */
	struct listing before;
	bool is_read; /* by the last comparison */
};

/* Starts zeroed, apart from @program. */
struct embedded {
	const char *program; /* the path of jaco-files */
	struct embedded_database v[EMBEDDED_MAX];
	size_t n;
};

/* Record the schemas in @place, of a container that starts at the wall time @since_ms. */
void embedded_record(struct embedded *embedded, const struct jaco_pair *place, int64_t since_ms,
		     struct jaco_arena *arena);

/* Describe the weightiest change in @out.  Returns false if a database cannot be read any more. */
bool embedded_compare(struct embedded *embedded, struct listing_change *out);

/* Is the container's @path a database that the last comparison has judged, or its journal? */
bool embedded_covers(const struct embedded *embedded, const char *path);

void embedded_fini(struct embedded *embedded);
