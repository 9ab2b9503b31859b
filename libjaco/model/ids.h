/* SPDX-License-Identifier: Apache-2.0
 *
 * ids.h - identifiers made from names: replicas, containers, engine networks and volumes.
 *
 * Pure.  Rendering answers false only when the result would not fit, which validated names cannot
 * cause. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/limits.h"

#define JACO_REPLICA_ID_BYTES     (JACO_REPLICA_ID_MAX + 1)
#define JACO_CONTAINER_NAME_BYTES (JACO_REPLICA_ID_MAX + 24) /* ".<generation>" */
#define JACO_ENGINE_NAME_BYTES    (JACO_DEPLOYMENT_MAX + JACO_NAME_MAX + 8)
#define JACO_BRIDGE_NAME_BYTES    16 /* IFNAMSIZ */

/* "<deployment>-<service>-<index>". */
bool jaco_replica_id_render(char out[static JACO_REPLICA_ID_BYTES], const char *deployment,
			    const char *service, uint64_t index);

/* "<deployment>-<service>-<host>", for placement global. */
bool jaco_replica_id_render_host(char out[static JACO_REPLICA_ID_BYTES], const char *deployment,
				 const char *service, const char *host);

/* Names may hold hyphens, so an id is not parsed without knowing its deployment and service: true
 * and the rest ("3" or "n1") when @id begins with "<deployment>-<service>-".  Borrowed from @id. */
bool jaco_replica_id_suffix(const char *id, const char *deployment, const char *service,
			    const char **out_suffix);

/* Where the ids of a service's replicas come from. */
struct jaco_replica_names {
	const char *deployment, *service;
	bool is_global; /* the host's name instead of an index */
};

/* Could two services have a replica of one id, as "shop" and "web-api" beside "shop-web" and "api"?
 * The name of a container and the key of what is observed would be one for both. */
bool jaco_replica_names_collide(const struct jaco_replica_names *a,
				const struct jaco_replica_names *b, const char *const *hosts,
				size_t n_hosts);

/* "<replica-id>", with ".<generation>" when @is_coexisting. */
bool jaco_container_name_render(char out[static JACO_CONTAINER_NAME_BYTES], const char *replica_id,
				uint64_t generation, bool is_coexisting);

/* "jaco_<deployment>_<network>", or "jacoi_..." for an internal one.  The engine gives a container
 * the default route of the network whose name sorts first: that must be one with a way out if there
 * is any. */
bool jaco_engine_network_name_render(char out[static JACO_ENGINE_NAME_BYTES],
				     const char *deployment, const char *network,
				     bool is_internal);

/* "jaco_<deployment>_<name>": the engine's volume. */
bool jaco_engine_name_render(char out[static JACO_ENGINE_NAME_BYTES], const char *deployment,
			     const char *name);

/* Did the engine choose this name?  It uses 64 hex digits. */
bool jaco_volume_is_anonymous(const char *engine_name);

/* Code of a replica whose volumes an earlier container is still about to leave. */
#define JACO_REPLICA_DATA_IN_USE "data_in_use"

/* The code of a replica whose data has a backup and is missing; waits_for names that data. */
#define JACO_REPLICA_DATA_MISSING "data_missing"
/* Why a backup was not made. */
#define JACO_RUN_DATA_MISSING "its data is missing, so it is not backed up"

/* The code of a replica that mounts a certificate that does not exist yet; waits_for names the
 * domain. */
#define JACO_REPLICA_CERTIFICATE_MISSING "certificate_missing"

/* Values of a replica's waits_for that mean a fault of its node. */
#define JACO_REPLICA_WAITS_FOR_ENGINE "engine"
#define JACO_REPLICA_WAITS_FOR_DISK   "disk space"

/* Code of a replica that has all but its turn: image, network and container are there. */
#define JACO_REPLICA_PREPARED "prepared"
#define JACO_REPLICA_RESTARTING "restarting" /* JACO itself has stopped it */
#define JACO_REPLICA_LEFT_STOPPED "left_stopped" /* after docker stop */

/* A replica's own volume at a path of its containers, for which nobody has a name:
 * "jaco.<replica>.<digest>", with 12 hex digits of SHA-256 over deployment and path, as two
 * deployments may come to have a replica of one id.  Named volumes have no "." behind "jaco". */
#define JACO_REPLICA_VOLUME_PREFIX "jaco."
#define JACO_REPLICA_VOLUME_BYTES  (JACO_REPLICA_ID_MAX + 20)
void jaco_replica_volume_render(char out[static JACO_REPLICA_VOLUME_BYTES], const char *deployment,
				const char *replica_id, const char *path);

/* "jaco-xxxx-yyyy" from SHA-1 of deployment and network; @extra (0..) tells apart names that
 * collide by using digits further along. */
void jaco_bridge_name_render(char out[static JACO_BRIDGE_NAME_BYTES], const char *deployment,
			     const char *network, unsigned extra);

/* "db-data-1a2b3c4d": the cluster's name for an anonymous volume.  It is the same on a restored
 * cluster.  @is_written: the compose file had that mount, and not only the image. */
void jaco_covered_name_render(char out[static JACO_NAME_MAX + 1], const char *service,
			      const char *path, bool is_written);

/* Has @name that form? */
bool jaco_covered_name_is(const char *name);
