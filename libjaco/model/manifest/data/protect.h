/* SPDX-License-Identifier: Apache-2.0
 *
 * protect.h - chooses how to back up the data of a mount, and finds what prevents a standby.  Pure.
 *
 * load/derive.c turns these answers into the keys that protect: true stands for. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

/* Of two ways for one piece of data, the later one counts. */
enum jaco_protect_way {
	JACO_PROTECT_NONE,    /* it is no data of the service */
	JACO_PROTECT_SCRATCH, /* its loss costs nothing */
	JACO_PROTECT_DUMP,
	JACO_PROTECT_FILES,   /* stop: auto */
	JACO_PROTECT_STOPPED, /* the files of a database, which stops if they cannot be copied */
};

/* *@out_why is the reason for SCRATCH and STOPPED. */
enum jaco_protect_way jaco_protect_choose(const struct jaco_manifest *manifest,
					  const struct jaco_service *service,
					  const struct jaco_mount *mount, const char **out_why);

/* Is @service a Redis that saves nothing?  @by_default is the answer if it has no such setting. */
bool jaco_protect_is_cache(const struct jaco_service *service, bool by_default);

/* Does a service write data to @mount that is neither a volume nor a directory? */
bool jaco_protect_is_uncovered(const struct jaco_mount *mount);

/* Has every server its own @path, which a takeover must not set aside? */
bool jaco_protect_is_of_host(const char *path);

/* Is @mount an absolute path that can be covered as a directory? */
bool jaco_protect_is_path(const struct jaco_service *service, const struct jaco_mount *mount);

/* The same for a single file, which gets only backups. */
bool jaco_protect_is_file(const struct jaco_service *service, const struct jaco_mount *mount);

/* Is @service a database server, of which two would damage one copy of the data? */
bool jaco_protect_is_exclusive(const struct jaco_service *service);

/* May two containers of @service write to its data at once, if the user asks for that? */
bool jaco_protect_may_share(const struct jaco_service *service);

/* Do the files let replicas of @service run on several nodes?  If not, the cluster may still have
 * such replicas, see deployd's together.h. */
bool jaco_protect_has_copies(const struct jaco_service *service);

/* Why the data of @service can have no standby, or NULL. */
const char *jaco_protect_find_obstacle(const struct jaco_service *service,
				       struct jaco_arena *arena);

/* What @service uses of its own node, so that it may not work on another one; or NULL. */
const char *jaco_protect_find_local(const struct jaco_service *service);

/* Has @service at most one replica? */
bool jaco_protect_is_single(const struct jaco_service *service);

/* Does the cluster name and protect the anonymous volumes of @service? */
bool jaco_protect_covers(const struct jaco_manifest *manifest, const struct jaco_service *service);

/* An item of protect.exclude without the slashes at its end, as mounts have it. */
const char *jaco_protect_trim(struct jaco_arena *arena, const char *item);

/* Does protect: leave the data of @mount out on purpose? */
bool jaco_protect_is_excluded(const struct jaco_manifest *manifest, const struct jaco_mount *mount);

/* Was the absolute @path on a network file system when @manifest got its keys?  Revisions store
 * that as this note. */
#define JACO_PROTECT_LOG_DAYS 7 /* of point_in_time */

#define JACO_PROTECT_SHARED "it is on a file server, which needs its own backup"
bool jaco_protect_was_shared(const struct jaco_manifest *manifest, const char *path);

/* Does @service mount something in /docker-entrypoint-initdb.d? */
bool jaco_protect_has_init_scripts(const struct jaco_service *service);
