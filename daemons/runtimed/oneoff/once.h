/* SPDX-License-Identifier: Apache-2.0
 *
 * once.h - runs a command in a one-off container with the image, networks, volumes, environment and
 * isolation of a replica.
 *
 * The container has a slot without a replica record.  It is desired only while a client is
 * attached.  After that, or after runtimed restarts, it is removed like any other unwanted one. */
#pragma once

#include "libjaco/engine/attach.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/wire/wire.h"

struct runtimed;
struct slot;
struct once;

/* A slot for once_begin(), from @arena, with the service as it is in the current revision.  It need
 * not be running, or ever have run on this node.  NULL if there is no such service. */
const struct slot *once_find_service(struct runtimed *rt, const char *deployment, const char *name,
				     struct jaco_arena *arena);

/* The settings for the backup of @part in the current revision, valid until the pass ends; NULL if
 * it has none. */
const struct jaco_backup *once_find_backup(struct runtimed *rt, const char *deployment,
					   const char *part);

/* @spec is copied.  on_end is called once, from the loop, even if the start fails.
 * Without a command, this runs an isolated copy of the service: it has no network, and its volumes
 * are empty and are removed with it. */
struct once *once_begin(const struct slot *of, const struct engine_attach_spec *spec,
			const struct engine_attach_ops *ops, void *ctx);

/* The same for a copy that runs already, in @slot: a previous runtimed has left it. */
struct once *once_adopt(struct slot *slot, const struct slot *of,
			const struct engine_attach_ops *ops, void *ctx);

/* Mount the target of a restore: the new volume @place, called @name in the compose file, or, if
 * @place is a path, its parent directory at ONCE_PARENT.  Only for a backup job, which has no other
 * volumes, and only right after once_begin(). */
#define ONCE_PARENT "/host"
void once_mount_target(struct once *once, const char *name, const char *place);

/* Give a backup job the volume at JACO_BACKUP_COPY.  Only right after once_begin(). */
void once_mount_copy(struct once *once);

/* Accepts NULL. */
bool once_has_copy(const struct once *once);

/* Give a backup job the settings @env, which are copied, instead of the cluster's storage.  Empty
 * ones change nothing.  Only right after once_begin(). */
void once_set_storage(struct once *once, const struct wire_dict *env);

/* Those settings, or NULL.  Accepts NULL. */
const struct wire_backup_storage *once_find_storage(const struct once *once);

/* Mount the data that a backup job saves, for writing.  The start fails if this node lacks it.
 * Only right after once_begin(). */
void once_mount_current(struct once *once);

/* Give a copy volumes or directories that outlive it.  @places maps the sources of its data mounts
 * to engine names or paths, or to "" for a file.  Only right after once_begin(). */
void once_replace_mounts(struct once *once, const struct jaco_pairs *places);

/* Make a copy run nothing itself, so that commands can be run in it.  It keeps the networks of the
 * service, where it has an address but no name.  Only right after once_begin(). */
void once_be_idle(struct once *once);

/* The same without a network. */
void once_be_idle_offline(struct once *once);

/* What a copy does with @mount of @service, given its places and what is on this host. */
enum jaco_mounts_role once_mount_role(const struct once *once, const struct jaco_service *service,
				      const struct jaco_mount *mount);

/* Make the command stand in for a service that has no replica: it must find the service's data as
 * a replica would, and has the anonymous volumes of @replica, which may be "".  It is killed
 * ONCE_GRACE_MS after its end at the latest.  Only right after once_begin(). */
#define ONCE_GRACE_MS 5000
void once_stand_in(struct once *once, const char *replica);

/* Accepts NULL. */
bool once_is_stand_in(const struct once *once);

/* Keep trying to create or adopt the container while a daemon or the engine is away. */
void once_be_patient(struct once *once);

const struct slot *once_slot(const struct once *once);

/* Why the container has not started yet; "" if it has, or no reason is known. */
const char *once_waits_for(const struct once *once);

/* True, with the reason in @err, if its image has not been available for a minute. */
bool once_is_stuck(struct once *once, struct jaco_err *err);

/* Stop the running container and start it again.  once_container() is NULL meanwhile. */
void once_restart(struct once *once, int grace_s);

/* Have the container removed; no callback follows.  Accepts NULL. */
void once_end(struct once *once);

/* The attachment, for input and flow control; NULL before on_start. */
struct engine_attach *once_attached(struct once *once);

/* --- for the slot --- */

/* @service with the overrides of this command. */
const struct jaco_service *once_service(struct once *once, const struct jaco_service *service);

/* True once input and output are attached; the container must not start earlier. */
bool once_is_ready(struct once *once);

/* A step failed: end the command with @err instead of retrying, unless it is patient. */
void once_fail(struct once *once, const struct jaco_err *err);

/* The container id, or NULL if it is not running. */
const char *once_container(const struct once *once);

/* The replica whose anonymous volumes it uses; "": none. */
const char *once_volume_owner(const struct once *once);
