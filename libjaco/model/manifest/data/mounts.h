/* SPDX-License-Identifier: Apache-2.0
 *
 * mounts.h - decides which mounts of a database a restore replaces.  Restores and drills share
 * these rules, so that a drill passes only if the restore would work. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

enum jaco_mounts_role {
	JACO_MOUNTS_INPUT,     /* configuration: the load gets the real one, read-only */
	JACO_MOUNTS_DATA,      /* replaced: named volumes or, if there are none, host directories */
	JACO_MOUNTS_SCRATCH,   /* logs and sockets: what the load writes there is dropped */
	JACO_MOUNTS_ANONYMOUS, /* dropped too, so it must not be the only place with files */
	JACO_MOUNTS_FOREIGN,   /* a directory that stays: the load must write nothing there */
};

enum jaco_mounts_role jaco_mounts_role(const struct jaco_service *service,
				       const struct jaco_mount *mount);

/* Is @mount a writable named volume with configuration?  A program may keep keys there. */
bool jaco_mounts_is_configuration(const struct jaco_mount *mount);

/* Does the database @service write files to @mount that its dump lacks?  Logs and sockets do not
 * count. */
bool jaco_mounts_is_outside_dump(const struct jaco_service *service,
				 const struct jaco_mount *mount);

/* The name of @mount's volume or directory under backup.volumes. */
const char *jaco_mounts_backup_name(const struct jaco_mount *mount);

/* Is @target, a path in a container, a place for logs, sockets or temporary files? */
bool jaco_mounts_is_scratch(const char *target);

/* Is @target, a path in a container, a place for configuration? */
bool jaco_mounts_is_input(const char *target);

/* Is @path one of the two files of the time zone, which not every distribution has? */
bool jaco_mounts_is_time_zone(const char *path);

/* "nginx.conf", but neither "data", ".cache" nor "conf.d". */
bool jaco_mounts_is_named_like_file(const char *path);

/* The type of the file server that the compose file names for @volume, such as "nfs"; or NULL. */
const char *jaco_mounts_find_server(const struct jaco_volume *volume);

/* The directory of the node that @volume, which may be NULL, binds by its driver_opts; or NULL. */
const char *jaco_mounts_find_bound(const struct jaco_volume *volume);

/* Check that plain volumes or directories can replace the data of @service.
 * Errors: VALIDATION_FAILED, with a remedy. */
int jaco_mounts_check(const struct jaco_manifest *manifest, const struct jaco_service *service,
		      struct jaco_err *err);

/* The same for the restore of a dump, which can also exchange the directory of one bound volume. */
int jaco_mounts_check_load(const struct jaco_manifest *manifest, const struct jaco_service *service,
			   struct jaco_err *err);

/* The mount with JACO_MOUNTS_DATA; NULL if @service has none or several. */
const struct jaco_mount *jaco_mounts_find_only_data(const struct jaco_service *service);

/* The mount that has all files of the database @service; NULL if they may be in several. */
const struct jaco_mount *jaco_mounts_find_database(const struct jaco_service *service);
