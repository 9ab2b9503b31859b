/* SPDX-License-Identifier: Apache-2.0
 *
 * sources.h - says what a service has at a path of its containers: a copy, data, or a path of the
 * node.  The plan, the check for data that is left behind, and the next apply all ask here. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

#define JACO_SOURCES_LEFT_MAX 64 /* applied.left in raftd.def */
#define JACO_SOURCES_ANONYMOUS "-" /* name and place of an anonymous volume; no engine allows it */

enum jaco_use_kind {
	JACO_USE_NOTHING, /* the image's own files, a tmpfs, or an anonymous volume */
	JACO_USE_COPY,    /* files that the client sent; they belong to the revision */
	JACO_USE_DATA,    /* a volume, or a directory or file that services write to */
	JACO_USE_PATH,    /* any other path of the node */
};

struct jaco_use {
	enum jaco_use_kind kind;
	const struct jaco_service *service;
	const struct jaco_mount *mount;    /* NULL for nothing, and for a copy in the document */
	const struct jaco_node_path *path; /* of a bind mount that has one; else NULL */
	/* Of data: "db", "./data" or "/srv/data"; and its engine volume or path on the node. */
	const char *name, *place;
};

/* Has @manifest, which may be NULL, few enough mounts to compare each with every other one? */
bool jaco_sources_are_few(const struct jaco_manifest *manifest);

/* @service, which may be NULL, belongs to @manifest. */
struct jaco_use jaco_sources_get(const struct jaco_manifest *manifest,
				 const struct jaco_service *service, const char *target);

/* The same, but an anonymous volume counts as data. */
struct jaco_use jaco_sources_get_data(const struct jaco_manifest *manifest,
				      const struct jaco_service *service, const char *target);

/* Does @manifest mount exactly the data of @use, at any target? */
bool jaco_sources_is_known(const struct jaco_manifest *manifest, const struct jaco_use *use);

/* Does a container see the same at @target with both? */
bool jaco_sources_are_same(const struct jaco_use *a, const struct jaco_use *b, const char *target);

/* A service that mounts the data at @place, or a directory above it; one that writes if there is
 * any.  Jobs come last.  NULL if there is none, or no @manifest. */
const struct jaco_service *jaco_sources_find_user(const struct jaco_manifest *manifest,
						  const char *place);

/* The same, but only a service that writes and is no job. */
const struct jaco_service *jaco_sources_find_writer(const struct jaco_manifest *manifest,
						    const char *place);

/* The data of @use under another name in @manifest; its kind is JACO_USE_NOTHING if it has none. */
struct jaco_use jaco_sources_find_alias(const struct jaco_manifest *manifest,
					const struct jaco_use *use);

/* Is @use data that its service writes to?  Logs and the like do not count, nor do jobs. */
bool jaco_sources_is_precious(const struct jaco_use *use);
