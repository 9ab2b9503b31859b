/* SPDX-License-Identifier: Apache-2.0
 *
 * expected.h - decides whether data that has a backup is still where it was.  Pure over a view.
 *
 * The record /expected/<deployment>/<part> lists the volumes and directories of a part that are
 * known to have existed.  schedd keeps it current, runtimed creates no container without them, and
 * status reports what is missing.  raftd removes the entries that a person gives up or replaces. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* A database, volume or host directory under backup:.  Borrowed from the view. */
struct jaco_expected {
	const struct jaco_view *view;
	const struct wire_deployment *deployment;
	const struct wire_service *job; /* that backs it up */
	const char *part;
	const struct wire_expected *record; /* NULL: it has never had a backup */
};

/* Iterate over the parts of @deployment, which may be NULL.  *@at starts at 0. */
bool jaco_expected_next(const struct jaco_view *view, const struct wire_deployment *deployment,
			size_t *at, struct jaco_expected *out);

/* False if @deployment does not back up @part. */
bool jaco_expected_find(const struct jaco_view *view, const char *deployment, const char *part,
			struct jaco_expected *out);

/* The entry for an engine name or a path; NULL if that data is not expected. */
const struct wire_expected_data *jaco_expected_entry(const struct jaco_expected *one,
						     const char *name);

/* When its last complete backup ended; 0: none is known. */
uint64_t jaco_expected_saved(const struct jaco_expected *one);

enum jaco_expected_state {
	JACO_EXPECTED_PRESENT, /* or not expected at all */
	JACO_EXPECTED_AWAY,    /* on a member that is unreachable */
	JACO_EXPECTED_UNSURE,  /* a node has yet to report */
	JACO_EXPECTED_MISSING,
};

/* The worst state of its data.  @out_node is where that data was; NULL: on an earlier server. */
enum jaco_expected_state jaco_expected_check(const struct jaco_expected *one,
					     const char **out_node);

/* What a node finds under the name of an entry. */
struct jaco_expected_found {
	enum { JACO_FOUND_NOTHING, JACO_FOUND_EMPTY, JACO_FOUND_DATA, JACO_FOUND_UNKNOWN } what;
	uint64_t created; /* label of a volume; 0: none */
};

/* May @service get a container on @host, which has @found for @entry? */
bool jaco_expected_admits(const struct jaco_expected *one, const struct wire_expected_data *entry,
			  const char *service, const char *host, struct jaco_expected_found found);

/* What the record should be now.  Its texts are borrowed.  False: there should be none yet. */
bool jaco_expected_update(const struct jaco_expected *one, uint64_t now_ms,
			  struct jaco_arena *arena, struct wire_expected *out);
