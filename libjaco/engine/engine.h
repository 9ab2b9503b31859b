/* SPDX-License-Identifier: Apache-2.0
 *
 * engine.h - the client for the Docker Engine API, or Podman's compatible API, on a unix socket.
 *
 * Every call is asynchronous and calls back exactly once, from the loop, unless it is cancelled;
 * @err is NULL on success.  Ids and names are escaped, so they may be untrusted.  Errors of all
 * calls: UNAVAILABLE - no connection; TIMEOUT; DOCKER_ERROR - the engine rejected the request, with
 * its message.  Other errors are listed with each call. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"
#include "libjaco/engine/demux.h"
#include "libjaco/engine/types.h"
#include "libjaco/io/loop.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/manifest/service.h"

#define ENGINE_API_MINOR_MIN 40 /* Docker 19.03, Podman 3 */
#define ENGINE_API_MINOR_MAX 48 /* Docker 28; a newer API is needed only */
#define ENGINE_API_ORIGINS   53 /* for the origin of an image (Docker 29.2) */

struct engine;
struct engine_call;

typedef void engine_done_fn(void *ctx, const struct jaco_err *err);
typedef void engine_id_fn(void *ctx, const char *id, const struct jaco_err *err);
/* If both @container and @err are NULL, the container does not exist. */
typedef void engine_container_fn(void *ctx, const struct engine_container *container,
				 const struct jaco_err *err);
typedef void engine_image_fn(void *ctx, const struct engine_image *image,
			     const struct jaco_err *err);
typedef void engine_flag_fn(void *ctx, bool is_set, const struct jaco_err *err);
typedef void engine_network_fn(void *ctx, const struct engine_network *network,
			       const struct jaco_err *err);

struct engine *engine_new(struct jaco_loop *loop, const char *socket_path);

/* Cancels all pending calls.  Do not call it from a callback. */
void engine_free(struct engine *engine);

/* As of the last engine_hello(). */
const struct engine_info *engine_info(const struct engine *engine);
const char *engine_socket(const struct engine *engine);

/* Use @socket_path for all later calls. */
void engine_set_socket(struct engine *engine, const char *socket_path);

/* The socket to try first, for the values of engine_socket and engine in jacod.yaml. */
const char *engine_choose_socket(const char *path, const char *kind);

/* Switch between Docker and Podman.  False if those values do not allow it, or the other one is
 * not installed. */
bool engine_try_other_socket(struct engine *engine, const char *path, const char *kind);

/* The engine's errors and the output of its health checks pass @filter before they are cut. */
void engine_set_filter(struct engine *engine, struct engine_filter filter);

/* Cancel the call; no callback follows.  Accepts NULL. */
void engine_cancel(struct engine_call *call);

/* Negotiate the API version with /_ping, then query /version.  Errors: DOCKER_ERROR - no common
 * version; the message names both. */
struct engine_call *engine_hello(struct engine *engine, engine_done_fn *done, void *ctx);

/* Query the engine's data directory: @done gets the path instead of an id.  Also updates the
 * userns-remap settings in engine_info(). */
struct engine_call *engine_data_dir(struct engine *engine, engine_id_fn *done, void *ctx);

/* Its last result; "" before the first. */
const char *engine_get_data_dir(const struct engine *engine);

/* Call @each for every container whose jaco.cluster_id is @cluster_id, then @done. */
struct engine_call *engine_container_list(struct engine *engine, const char *cluster_id,
					  void (*each)(void *ctx, const struct engine_container *c),
					  engine_done_fn *done, void *ctx);
struct engine_call *engine_container_inspect(struct engine *engine, const char *id,
					     engine_container_fn *done, void *ctx);

/* Errors: VALIDATION_FAILED - the container lacks a mount or a limit of the @request for it. */
struct engine_call *engine_container_compare(struct engine *engine, const char *id,
					     const struct jaco_buf *request, engine_done_fn *done,
					     void *ctx);

typedef void engine_usage_fn(void *ctx, const struct engine_usage *usage,
			     const struct jaco_err *err);
struct engine_call *engine_container_usage(struct engine *engine, const char *id,
					   engine_usage_fn *done, void *ctx);

/* @body comes from create_container_json() for @service.  Errors: IMAGE_NOT_FOUND; CONFLICT - name
 * in use; DOCKER_ERROR - also for a missing external volume, which the engine would create. */
struct engine_call *engine_container_create(struct engine *engine, const char *name,
					    const struct jaco_service *service,
					    const struct jaco_buf *body, engine_id_fn *done,
					    void *ctx);
struct engine_call *engine_container_start(struct engine *engine, const char *id,
					   engine_done_fn *done, void *ctx);

/* Send the container's stop signal, and SIGKILL after @grace_s (< 0: the container's own setting).
 * Succeeds if the container is stopped or missing. */
struct engine_call *engine_container_stop(struct engine *engine, const char *id, int grace_s,
					  engine_done_fn *done, void *ctx);

/* Freeze its processes, or let them continue.  Fails if it is in that state already. */
struct engine_call *engine_container_pause(struct engine *engine, const char *id, bool on,
					   engine_done_fn *done, void *ctx);

/* Succeeds if the container is missing.  Errors: CONFLICT - it is not running. */
struct engine_call *engine_container_signal(struct engine *engine, const char *id,
					    const char *signal, engine_done_fn *done, void *ctx);

/* Succeeds if the container is missing. */
struct engine_call *engine_container_rename(struct engine *engine, const char *id, const char *name,
					    engine_done_fn *done, void *ctx);

/* Force-remove the container; named volumes are kept.  Succeeds if it is missing. */
struct engine_call *engine_container_remove(struct engine *engine, const char *id,
					    engine_done_fn *done, void *ctx);

/* Unpack a tar archive at "/" of a container, running or not. */
struct engine_call *engine_container_put(struct engine *engine, const char *id,
					 const struct jaco_buf *tar, engine_done_fn *done,
					 void *ctx);

/* Stream the files of a container as a tar archive (docker export). */
struct engine_call *engine_container_export(struct engine *engine, const char *id,
					    void (*on_data)(void *ctx, const void *data, size_t n),
					    engine_done_fn *done, void *ctx);

/* List the files and directories that the container has added or modified outside its mounts
 * (docker diff).  The engine may compare all files of the image for that. */
typedef void engine_change_fn(void *ctx, const char *path, bool is_added);
struct engine_call *engine_container_changes(struct engine *engine, const char *id,
					     engine_change_fn *each, engine_done_fn *done,
					     void *ctx);

/* Call @each if @path is a regular file.  Errors: PATH_NOT_FOUND. */
struct engine_call *engine_container_stat(struct engine *engine, const char *id, const char *path,
					  void (*each)(void *ctx, int64_t modified_ms),
					  engine_done_fn *done, void *ctx);

/* The desired configuration of a JACO network in the engine. */
struct engine_network_spec {
	const char *cluster_id, *deployment, *network;
	const char *engine_name; /* jaco_engine_network_name_render() */
	const char *bridge;      /* jaco_bridge_name_render() */
	struct jaco_cidr subnet;
	uint32_t gateway;
	const char *subnet6, *gateway6; /* NULL: IPv4 only */
	unsigned mtu;                   /* 0: the engine's default */
};

struct engine_call *engine_network_inspect(struct engine *engine, const char *name,
					   engine_network_fn *done, void *ctx);
struct engine_call *engine_network_create(struct engine *engine,
					  const struct engine_network_spec *spec,
					  engine_done_fn *done, void *ctx);
struct engine_call *engine_network_list(struct engine *engine, const char *cluster_id,
					void (*each)(void *ctx, const struct engine_network *net),
					engine_done_fn *done, void *ctx);

/* Succeeds if the network is missing.  Errors: CONFLICT - containers are attached. */
struct engine_call *engine_network_remove(struct engine *engine, const char *name,
					  engine_done_fn *done, void *ctx);

/* The JSON body that creates the network in Docker; podman.c has the one for Podman. */
void engine_network_json(const struct engine_network_spec *spec, const struct engine_info *engine,
			 struct jaco_buf *out);

/* True if @net matches @spec; else @out_what names the first difference. */
bool engine_network_matches(const struct engine_network_spec *spec,
			    const struct engine_network *net, const char **out_what);

struct engine_call *engine_network_disconnect(struct engine *engine, const char *name,
					      const char *container_id, engine_done_fn *done,
					      void *ctx);

/* Does the container @name, which need not be JACO's, run or wait for its automatic restart? */
struct engine_call *engine_container_is_running(struct engine *engine, const char *name,
						engine_flag_fn *done, void *ctx);

/* Disconnect all containers from the network, including those not managed by JACO. */
struct engine_call *engine_network_empty(struct engine *engine, const char *name,
					 engine_done_fn *done, void *ctx);

/* @body from create_connect_json(). */
struct engine_call *engine_network_connect(struct engine *engine, const char *name,
					   const struct jaco_buf *body, engine_done_fn *done,
					   void *ctx);

/* Podman ignores the repository of a name with a digest.  Errors: IMAGE_NOT_FOUND. */
struct engine_call *engine_image_inspect(struct engine *engine, const char *image,
					 engine_image_fn *done, void *ctx);

/* Like engine_image_inspect(), but a digest finds only an image of the named repository. */
struct engine_call *engine_image_inspect_strict(struct engine *engine, const char *image,
						engine_image_fn *done, void *ctx);

/* @auth: the value of X-Registry-Auth, or NULL.  @progress may be NULL.  Errors: IMAGE_PULL_FAILED,
 * with the registry's message. */
struct engine_call *engine_image_pull(struct engine *engine, const char *image,
				      const char *platform, const char *auth,
				      void (*progress)(void *ctx,
						       const struct engine_pull_line *line),
				      engine_done_fn *done, void *ctx);

/* Resolve the tag of @image in its registry: @done gets "sha256:...".  @auth as above.  Podman does
 * not support this.  Docker fetches the manifest, which Docker Hub counts as a pull. */
struct engine_call *engine_image_digest(struct engine *engine, const char *image, const char *auth,
					engine_id_fn *done, void *ctx);

/* Stream the archive of @image (docker save); engine_pause() pauses it.  Errors:
 * IMAGE_NOT_FOUND. */
struct engine_call *engine_image_save(struct engine *engine, const char *image,
				      void (*on_data)(void *ctx, const void *data, size_t n),
				      engine_done_fn *done, void *ctx);

/* Load the archive passed to engine_feed() (docker load).  @on_room is called when the engine has
 * consumed all data so far, and may feed more.  @done gets the id of an untagged image, else "".
 * Errors: DOCKER_ERROR; its detail "broken" names an image that the engine has kept anyway. */
struct engine_call *engine_image_load(struct engine *engine, void (*on_room)(void *ctx),
				      engine_id_fn *done, void *ctx);
void engine_feed(struct engine_call *call, const void *data, size_t n);
void engine_feed_end(struct engine_call *call);

/* Add the tag @name to image @id. */
struct engine_call *engine_image_tag(struct engine *engine, const char *id, const char *name,
				     engine_done_fn *done, void *ctx);

/* Errors: CONFLICT - a container uses it. */
struct engine_call *engine_image_remove(struct engine *engine, const char *image,
					engine_done_fn *done, void *ctx);

struct engine_call *engine_image_list(struct engine *engine,
				      void (*each)(void *ctx,
						   const struct engine_listed_image *image),
				      engine_done_fn *done, void *ctx);

/* Bytes fed to @call that the engine has not read yet. */
size_t engine_unsent(const struct engine_call *call);

/* Stream container events until the connection closes; @done then gets the reason. */
struct engine_call *engine_events(struct engine *engine, const char *cluster_id,
				  void (*on_event)(void *ctx, const struct engine_event *event),
				  engine_done_fn *done, void *ctx);

struct engine_logs_options {
	bool follow;
	int64_t since_s; /* 0: from the beginning */
	int64_t tail;    /* lines; < 0: all */
	bool is_raw;     /* the container has a terminal */
	int64_t timeout_ms; /* 0: none */
};

/* Stream log lines, each prefixed with the engine's timestamp (demux_time_prefix()). */
struct engine_call *engine_logs(struct engine *engine, const char *id,
				const struct engine_logs_options *options, demux_line_fn *on_line,
				engine_done_fn *done, void *ctx);

/* Run @hook in a running container until it exits, and pass on its output line by line.  Errors:
 * CONTAINER_EXITED - non-zero exit status. */
struct engine_call *engine_exec(struct engine *engine, const char *container,
				const struct jaco_hook *hook, demux_line_fn *each_line,
				engine_done_fn *done, void *ctx);

/* Run the container's health check like engine_exec().  The engine does not count the result. */
struct engine_call *engine_check(struct engine *engine, const char *container,
				 demux_line_fn *each_line, engine_done_fn *done, void *ctx);

/* Pause a stream while its reader is slow. */
void engine_pause(struct engine_call *call, bool on);

/* Errors: PATH_NOT_FOUND - no such volume. */
struct engine_call *engine_volume_find(struct engine *engine, const char *name,
				       engine_done_fn *done, void *ctx);

/* @done gets the volume's directory on the node instead of an id.  Errors: PATH_NOT_FOUND. */
struct engine_call *engine_volume_path(struct engine *engine, const char *name, engine_id_fn *done,
				       void *ctx);

/* If the volume's data is not stored on this node, call @each with "nfs" or with the name of the
 * volume plugin, which may store it anywhere.  Errors: PATH_NOT_FOUND. */
struct engine_call *engine_volume_remote(struct engine *engine, const char *name,
					 void (*each)(void *ctx, const char *remote),
					 engine_done_fn *done, void *ctx);

/* A local volume, and the labels that tell whose it is. */
struct engine_volume_spec {
	const char *name, *cluster_id, *deployment;
	const char *volume; /* its name in the compose file */
	int64_t created_ms;
	bool is_preview;
};

/* Succeeds if the volume exists. */
struct engine_call *engine_volume_create(struct engine *engine,
					 const struct engine_volume_spec *spec,
					 engine_done_fn *done, void *ctx);

/* Fails if the volume is in use; succeeds if it is missing. */
struct engine_call *engine_volume_remove(struct engine *engine, const char *name,
					 engine_done_fn *done, void *ctx);

#define ENGINE_EMPTY_IMAGE "jaco/nothing:1" /* of helper containers */

/* Create an empty image.  @name includes the tag. */
struct engine_call *engine_image_make_empty(struct engine *engine, const char *name,
					    engine_done_fn *done, void *ctx);

/* @created_ms: wall time; 0: not known. */
typedef void engine_volume_fn(void *ctx, const char *name, const char *deployment,
			      int64_t created_ms, bool is_preview);

/* Call @each if a deployment of the cluster created the volume @name.  Errors: PATH_NOT_FOUND. */
struct engine_call *engine_volume_inspect(struct engine *engine, const char *cluster_id,
					  const char *name, engine_volume_fn *each,
					  engine_done_fn *done, void *ctx);

/* List the volumes that the cluster's deployments created. */
struct engine_call *engine_volumes_list(struct engine *engine, const char *cluster_id,
					engine_volume_fn *each, engine_done_fn *done, void *ctx);

/* Measure the images, the containers' own files, the volumes and the build cache.  The engine reads
 * them all, which can take minutes.  After an error, @seen is empty. */
typedef void engine_disk_fn(void *ctx, const struct engine_disk *seen, const struct jaco_err *err);
struct engine_call *engine_measure_disk(struct engine *engine, engine_disk_fn *done, void *ctx);

/* --- flush.c: the engine's disks --- */

/* Write all images, containers and local volumes to disk.  Errors: INTERNAL. */
struct engine_call *engine_flush(struct engine *engine, engine_done_fn *done, void *ctx);

/* The same without a separate disk of volumes, whose failure must not block any image. */
struct engine_call *engine_flush_images(struct engine *engine, engine_done_fn *done, void *ctx);

/* Write the content of the file at @path to disk. */
struct engine_call *engine_flush_content(struct engine *engine, const char *path,
					 engine_done_fn *done, void *ctx);

/* jaco_fs_replace() for a private file, without blocking the loop. */
struct engine_call *engine_flush_file(struct engine *engine, const char *path,
				      const struct jaco_buf *text, engine_done_fn *done, void *ctx);

/* --- guard.c: which images count as present --- */

struct engine_guard {
	/* An inspection has found the image @id.  1: it succeeds; 0: it waits; < 0: it fails. */
	int (*admit)(void *ctx, const char *id, struct jaco_err *err);
	/* A pull, load or import begins, or has ended in any way. */
	void (*on_write)(void *ctx, bool begins);
};

/* @guard is borrowed; NULL: every image counts. */
void engine_set_guard(struct engine *engine, const struct engine_guard *guard, void *ctx);

/* Ask the guard again for each waiting inspection.  With @failure, those without a verdict fail. */
void engine_resume_inspections(struct engine *engine, const struct jaco_err *failure);

/* --- compose.c: volumes and containers of docker compose --- */

/* List volumes with their project and their name in it.  Both are NULL for a named volume that
 * belongs to no project.  @device is the path or device of the node that it mounts, or NULL. */
struct engine_call *engine_compose_volumes(struct engine *engine,
					   void (*each)(void *ctx, const char *name,
							const char *project, const char *volume,
							bool is_stack, const char *device),
					   engine_done_fn *done, void *ctx);

/* List running containers that are not the cluster's and mount @volume.  If @volume is NULL, list
 * every volume of every compose or stack container. */
struct engine_call *engine_volume_users(struct engine *engine, const char *cluster_id,
					const char *volume,
					void (*each)(void *ctx, const char *volume,
						     const char *container),
					engine_done_fn *done, void *ctx);

/* Change the restart policy so that the engine does not restart the stopped container. */
struct engine_call *engine_container_disable_restart(struct engine *engine, const char *name,
						     engine_done_fn *done, void *ctx);

/* --- podman.c: differences of Podman --- */

/* Podman's compatible API cannot disable its DNS and masquerading, so networks are created with the
 * native API.  These are the path and the body of that request. */
#define ENGINE_PODMAN_NETWORK_PATH "/v4.0.0/libpod/networks/create"
/* Only the native API reports the health check of a container. */
#define ENGINE_PODMAN_CONTAINERS "/v4.0.0/libpod/containers/"
void engine_podman_network_json(const struct engine_network_spec *spec, struct jaco_buf *out);

/* The status that Docker would return.  Podman often returns 500 for an object that is missing or
 * in use, and gives the cause at the end of its message. */
int engine_podman_status(int status, const char *message);

/* Append @image with an explicit tag: without one, the engine would pull all tags. */
void engine_image_tagged(const char *image, struct jaco_buf *out);
