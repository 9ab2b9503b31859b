/* SPDX-License-Identifier: Apache-2.0
 *
 * left.h - describes data that a revision leaves behind.  deployd asks with this sentence, and the
 * command adds its options. */
#pragma once

#include "libjaco/model/manifest/data/sources.h"
#include "libjaco/wire/wire.h"

/* The detail of an error that the same request avoids if its answers have this id. */
#define JACO_DETAIL_QUESTION "question"

struct jaco_left {
	const struct wire_left_data *data;
	const char *deployment;
	struct jaco_use now;          /* what replaces it; with data->from, it may have no mount */
	bool is_volume, is_anonymous; /* the old data */

	/* With data->from: */
	bool is_shifted;  /* the same data is at another path */
	bool is_orphan;   /* the anonymous volume of a service that is removed */
	const char *path; /* whose files the service no longer finds, or words for an unknown one */
};

/* False if @manifest, the new one, has no data in its place. */
bool jaco_left_read(const struct jaco_manifest *manifest, const struct wire_left_data *data,
		    struct jaco_left *out);

/* @verb: "would" or "will". */
const char *jaco_left_describe(const struct jaco_left *left, const char *verb,
			       struct jaco_arena *arena);
