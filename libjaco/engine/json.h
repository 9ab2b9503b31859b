/* SPDX-License-Identifier: Apache-2.0
 *
 * json.h - an engine's JSON, parsed into types.h.
 *
 * Pure.  Unknown members are skipped (engines add them freely), a member of the wrong type or a
 * text beyond its bound is an error, and a container that lacks our labels is skipped in a listing.
 * Every parser answers DOCKER_ERROR and what was wrong; outputs are untouched on failure.
 * Reference: Docker Engine API v1.41 and the Podman compatibility layer. */
#pragma once

#include <jansson.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/engine/types.h"

/* "/containers/json": only containers whose jaco.cluster_id is @cluster_id are counted and given to
 * @on_container, one by one. */
int engine_json_container_list(const char *data, size_t n, const char *cluster_id,
			       void (*on_container)(void *ctx, const struct engine_container *c),
			       void *ctx, struct jaco_err *err);

/* "/containers/<id>/json". */
int engine_json_container(const char *data, size_t n, const struct engine_filter *filter,
			  struct engine_container *out_container, struct jaco_err *err);

/* Compare that answer with the @request that has created the container (compare.c).
 * Errors: VALIDATION_FAILED - the engine has dropped a mount or a limit. */
int engine_json_compare(const char *data, size_t n, const char *request, struct jaco_err *err);

/* "/networks/<id>", Docker's or Podman's answer. */
int engine_json_network(const char *data, size_t n, struct engine_network *out_network,
			struct jaco_err *err);

/* "/networks" with a label filter: those whose jaco.cluster_id is @cluster_id. */
int engine_json_network_list(const char *data, size_t n, const char *cluster_id,
			     void (*on_network)(void *ctx, const struct engine_network *net),
			     void *ctx, struct jaco_err *err);

/* "healthy" and its like; NONE for anything else. */
enum engine_health engine_json_health(const char *text);

/* One line of "/events". */
int engine_json_event(const char *data, size_t n, struct engine_event *out_event,
		      struct jaco_err *err);

/* One line of "/images/create". */
int engine_json_pull(const char *data, size_t n, struct engine_pull_line *out_line,
		     struct jaco_err *err);

/* "/images/json". */
int engine_json_image_list(const char *data, size_t n, bool is_podman,
			   void (*each)(void *ctx, const struct engine_listed_image *image),
			   void *ctx, struct jaco_err *err);

/* From the member Config of a container or an image. */
struct engine_postgres engine_json_postgres(const json_t *config);

/* "/images/<name>/json".  @is_podman: digests mean something else there. */
int engine_json_image(const char *data, size_t n, bool is_podman, struct engine_image *out_image,
		      struct jaco_err *err);

/* True if that reply lists @name, such as "web:1@sha256:...", among the image's digests. */
bool engine_json_image_has_digest(const char *data, size_t n, const char *name);

/* Is @listed, an entry of RepoDigests, in the repository of the image name @name? */
bool engine_json_digest_is_of(const char *listed, const char *name);

/* {"Descriptor": {"digest": ...}}: what a tag means in its registry. */
int engine_json_descriptor(const char *data, size_t n, char out_digest[static ENGINE_ID_BYTES],
			   struct jaco_err *err);

/* {"Id": ...} of a create. */
int engine_json_id(const char *data, size_t n, char out_id[static ENGINE_ID_BYTES],
		   struct jaco_err *err);

/* "/version": server version and whether it is Podman. */
int engine_json_version(const char *data, size_t n, struct engine_info *out_info,
			struct jaco_err *err);

/* "/info": @out_dir is where the engine keeps its data.  Even on failure, this sets image_dir of
 * @info and, if its is_remap_unknown is set, first_uid, first_gid and is_classic. */
int engine_json_info(const char *data, size_t n, struct engine_info *info,
		     char out_dir[static ENGINE_NAME_BYTES], struct jaco_err *err);

/* "/system/df".  Malformed entries count as empty, and so does a malformed answer. */
struct engine_disk engine_json_disk(const char *data, size_t n, struct jaco_arena *arena);

/* "/containers/<id>/stats". */
int engine_json_usage(const char *data, size_t n, struct engine_usage *out_usage,
		      struct jaco_err *err);

/* The "message" (or "cause") of an error answer, else its first line, printable and cut. */
void engine_json_message(const char *data, size_t n, const struct engine_filter *filter,
			 char out_text[static ENGINE_TEXT_BYTES]);
