/* SPDX-License-Identifier: Apache-2.0
 *
 * create.h - a compose service as an engine's create request.
 *
 * Pure.  One row per honoured compose key: create_keys() lists
 * them, so that a test can hold the table against the specification.  What never appears in a
 * request:
 * port publishing, restart policies and network aliases - ingress, restarts and names are ours, and
 * an engine's own resolver would answer an alias with its local containers only. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/engine/types.h"
#include "libjaco/model/manifest/manifest.h"

/* One network of the replica, in the order of the service's attachments. */
struct create_network {
	const char *engine_name; /* "jaco_shop_front" */
	uint32_t address;        /* leased; host byte order */
	const char *address6;    /* NULL: none */
	uint32_t gateway;        /* where dnsd listens */
};

struct create_input {
	const char *cluster_id, *deployment;
	const char *replica_id, *replica_index; /* index is the host's name for global services */
	int64_t now_ms;         /* for the volumes that are created with it; 0: not known */
	const char *volumes_of; /* the replica whose volumes without a name it has; NULL: itself;
				 * "": new ones, which are removed with it */
	bool is_once;           /* somebody talks to it, and its input ends with him */
	bool needs_no_copy;     /* a backup job gets no JACO_BACKUP_COPY */
	uint64_t revision, generation;
	uint64_t epoch;        /* of its data */
	const char *spec_hash; /* as decided by schedd */
	const struct jaco_service *service;
	const struct jaco_manifest *manifest; /* volumes' options and labels */
	const struct create_network *networks;
	size_t n_networks;
	const struct engine_info *engine;
	const char *files_dir;   /* of configs and secrets that are bound (prepare/files.h) */
	const char *edits_dir;   /* of files whose changes are kept (prepare/edits.h) */
	const char *resolv_conf; /* to be bound as well; NULL: the engine's own */
	bool (*is_file)(const char *path); /* on this node; NULL: every path is one */
	const struct engine_image *image;
	const char *image_name; /* to make it from; NULL: as the service says */

	/* Container of this node that runs a replica of @service, for network_mode, ipc and pid
	 * "service:<x>"; NULL when there is none. */
	const char *(*container_of)(void *ctx, const char *service);
	void *ctx;
};

/*
 * Append the JSON body of "/containers/create".
 *
 * Only the first network is in it: engines before API 1.44 take one, the others are connected
 * before the start (create_connect_json).
 * Errors: DEPENDS_ON_UNMET - a shared namespace's owner has no container here.
 */
int create_container_json(const struct create_input *in, bool is_pretty, struct jaco_buf *out,
			  struct jaco_err *err);

/* Append the JSON body of "/networks/<n>/connect" for networks[@index]. */
void create_connect_json(const struct create_input *in, size_t index, const char *container_id,
			 struct jaco_buf *out);

/* NULL-terminated names of the compose keys that have a row. */
const char *const *create_keys(void);

/* True for a file of the time zone that this node lacks; the container runs without it. */
bool create_omits_mount(const struct create_input *in, const struct jaco_mount *m);
