/* SPDX-License-Identifier: Apache-2.0
 *
 * pieces.h - says which data a mount has, and which services use a piece of data.  Pure.
 *
 * A piece is known by its place: the engine's name of a volume, or a path on the node. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

enum jaco_access { JACO_ACCESS_NONE, JACO_ACCESS_READ, JACO_ACCESS_WRITE };

/* Which mounts of other paths count. */
enum jaco_reach {
	JACO_REACH_EXACT,
	JACO_REACH_INSIDE, /* ./data/db, for ./data */
	JACO_REACH_ABOVE,  /* .:/app, for ./data */
};

/* How @service uses the data at @place.  Either may be NULL. */
enum jaco_access jaco_pieces_access(const struct jaco_service *service, const char *place,
				    enum jaco_reach reach);

/* The most that a service of @manifest, which may be NULL, does to exactly that data. */
enum jaco_access jaco_pieces_access_by_any(const struct jaco_manifest *manifest, const char *place);

/* What the engine mounts; NULL unless @mount is a named volume or a host path. */
const char *jaco_pieces_place(const struct jaco_mount *mount);

/* The name for commands; NULL unless @mount is a named volume or in a relative directory. */
const char *jaco_pieces_name(const struct jaco_mount *mount);

/* The engine name that the compose file gives @volume, with or without name:. */
const char *jaco_pieces_get_written(const struct jaco_volume *volume);

/* The engine name that the revision and the spec hashes have for @volume. */
const char *jaco_pieces_get_bound(const struct jaco_volume *volume);

/* Let all mounts of the volume @name use the copy @engine_name.  Spec hashes stay the same. */
void jaco_pieces_redirect(const struct jaco_manifest *manifest, const char *name,
			  const char *engine_name);

/* Does @place belong to the host itself, such as /run/docker.sock or /var/log? */
bool jaco_pieces_is_system(const char *place);

/* Is @path in a directory that the sandbox of jaco-runtimed replaces with its own? */
bool jaco_pieces_is_hidden(const char *path);

/* A node reports each of its IP addresses as a file with this prefix, which no kernel has. */
#define JACO_PIECES_ADDRESS "/proc/address/"

/* The address that @place, which may be NULL, stands for; or NULL. */
const char *jaco_pieces_find_address(const char *place);

/* --- data that moves together, as lists of such names --- */

enum jaco_access jaco_pieces_access_to_any(const struct jaco_manifest *manifest,
					   const struct jaco_service *service,
					   const struct jaco_strings *names);

/* Add the names of the data of @service that @names lacks.  That of a file server stays. */
void jaco_pieces_add_names(struct jaco_strings *names, const struct jaco_service *service,
			   struct jaco_arena *arena);

/* The service whose network or other namespace @service shares; or NULL. */
const char *jaco_pieces_find_owner(const struct jaco_service *service);

/* Has @service one replica, and a choice of nodes? */
bool jaco_pieces_can_follow(const struct jaco_service *service);

/* A service moves with all its data, and so does every service that shares some, or a namespace.
 * Add all that to @names, but stop early once there are more than @max. */
void jaco_pieces_join(struct jaco_strings *names, const struct jaco_manifest *manifest, size_t max,
		      bool joins_namespaces, struct jaco_arena *arena);
