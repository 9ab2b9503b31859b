/* SPDX-License-Identifier: Apache-2.0
 *
 * readings.h - finds the routes that a path could belong to, however a server reads it.
 *
 * Pure.  Servers differ in whether and how often they decode, whether "\" separates, whether they
 * cut at ";", "?" or "#", resolve "..", merge slashes, take "//host" for an authority, trim blanks
 * and fold ASCII case, and in the order of all that.  A chain of servers combines these.
 *
 * So the readings are not enumerated.  One pass splits the path wherever any server would, and
 * follows a tree of the routes both with and without each name that some server drops.  It may find
 * a route that no real server would choose, but misses none. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/proxyd/decide/http1.h"
#include "daemons/proxyd/decide/slots.h"

#define READINGS_MAX 128

struct readings {
	uint32_t routes[READINGS_MAX]; /* without duplicates */
	size_t n;
};

/* Add @route, whose @path has at most HTTP1_LINE_MAX bytes.  @root identifies its domain. */
void readings_add(struct slots *tree, uint64_t root, struct http1_span path, uint32_t route);

/*
 * Find the routes of @path, which begins with '/'.  Its first @literal_n bytes spell a route
 * exactly, which hides the shorter routes unless ".." leaves it.  The cost is linear in the path.
 * False: the path has too many readings, or a segment is longer than HTTP1_LINE_MAX.
 */
bool readings_find(const struct slots *tree, uint64_t root, struct http1_span path,
		   size_t literal_n, struct readings *out);
