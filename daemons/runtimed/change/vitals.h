/* SPDX-License-Identifier: Apache-2.0
 *
 * vitals.h - reads from the kernel how much CPU time a container's program has used, and when its
 * files last changed.  The simulator replaces these functions. */
#pragma once

#include "daemons/runtimed/change/activity.h"
#include "daemons/runtimed/slot/slot.h"

struct vitals_search;

/* Wall times; 0: not since the search's @since_ms. */
struct vitals_files {
	bool is_known;      /* false: some file could not be inspected in time */
	int64_t written_ms; /* to a file that is older than that */
	int64_t created_ms; /* or renamed, or deleted */
};

/* Of its first process and all descendants.  The engine is the parent of commands and checks, so
 * they do not count.  False: its processes cannot be seen. */
bool vitals_read_cpu(const struct slot *slot, uint64_t *out_ms);

/* Search @places, as in a walk_request, for changes since the wall time @since_ms, except
 * during @checks.  Uses a thread. */
struct vitals_search *vitals_begin_search(const struct slot *slot, const struct jaco_pairs *places,
					  int64_t since_ms, const struct activity_checks *checks);

/* False: it has not ended yet. */
bool vitals_read_search(const struct vitals_search *search, struct vitals_files *out);

/* Release @search, which may be NULL, or still running. */
void vitals_end_search(struct vitals_search *search);
