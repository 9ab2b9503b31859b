/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve.h - compose and overlay together: the manifest, with every check that needs both.
 *
 * Internal to the manifest readers. */
#pragma once

#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/overlay/overlay.h"

/* One load in progress. */
struct resolve {
	struct jaco_read *read; /* its path is set by whoever reports */
	const struct overlay *overlay;
	struct compose_doc *compose;
	struct jaco_manifest *manifest;
};

/* Fill resolve->manifest; findings say what is wrong. */
void jaco_resolve_run(struct resolve *resolve);

/* By name among the compose services; NULL when there is none. */
struct compose_service *jaco_resolve_find(const struct resolve *resolve, const char *name);
/* Its place among them. */
struct compose_service **jaco_resolve_place(const struct resolve *resolve, const char *name);

/* By name among the declared volumes; NULL when there is none. */
struct jaco_volume *jaco_resolve_volume(const struct resolve *resolve, const char *name);

/* That of @mount, declared now if it was not; NULL when there are too many. */
struct jaco_volume *jaco_resolve_declare_volume(struct resolve *resolve,
						const struct jaco_mount *mount);

/* Report under services.<name>[.<key>]. */
void jaco_resolve_error(struct resolve *resolve, enum jaco_code code, struct jaco_pos pos,
			const char *service, const char *key, const char *remedy, const char *fmt,
			...) JACO_PRINTF(7, 8);
void jaco_resolve_warn(struct resolve *resolve, struct jaco_pos pos, const char *service,
		       const char *key, const char *fmt, ...) JACO_PRINTF(5, 6);

/* Remove from a preview what jaco.yaml, then what the compose file says about backups, replicas,
 * ports, addresses and data, and last its jobs, which may be services of the compose file
 * (resolve_preview.c). */
void jaco_preview_reduce(struct overlay *overlay);
void jaco_preview_empty(struct jaco_read *read, struct compose_doc *doc);
void jaco_preview_drop_jobs(struct jaco_manifest *manifest);

/* The engine's name for a volume of a preview: "jaco_shop-pr-1_.data".  Other volumes do not begin
 * with a dot, so a preview and a deleted deployment of its name never get each other's data. */
const char *jaco_preview_volume(struct jaco_read *read, const char *volume);

/* What one service is on its own: image, resources, replicas, placement, rollout, volumes, files
 * (resolve_service.c). */
void jaco_resolve_service(struct resolve *resolve, struct compose_service *service,
			  const struct overlay_service *overlay);

/* volumes_from: of all services into their mounts, before anything looks at those; and a warning
 * where services that share volumes may run on different nodes, once they have their places
 * (resolve_volumes_from.c). */
void jaco_resolve_volumes_from(struct resolve *resolve);
void jaco_resolve_volumes_from_place(struct resolve *resolve);

/* "container:NAME" of network_mode, ipc and pid as the service that is meant, before anything looks
 * at those; and what sharing asks of one service (resolve_shared.c). */
void jaco_resolve_containers(struct resolve *resolve);
void jaco_resolve_shared(struct resolve *resolve, struct compose_service *service);

/* ipv4_address of one service, once its number of replicas is known (resolve_address.c). */
void jaco_resolve_addresses(struct resolve *resolve, struct jaco_service *s);

/* certificates: of one service, after its other files (resolve_certificate.c). */
void jaco_resolve_certificates(struct resolve *resolve, struct jaco_service *s,
			       const struct overlay_service *overlay);

/* dns: of one service, once its network mode is known (compose_dns.c). */
void jaco_resolve_dns(struct resolve *resolve, struct compose_service *service);

/* Set the deployment and service of @auth; then, once all routes are known, their identity_headers
 * (resolve_forward_auth.c). */
void jaco_resolve_forward_auth(const struct resolve *resolve, struct jaco_forward_auth *auth);
void jaco_resolve_identity_headers(struct resolve *resolve);

/* Privileged keys of one service (resolve_gate.c). */
void jaco_resolve_gates(struct resolve *resolve, struct compose_service *compose);

/* Ports, routes, networks, dependencies, links between services (resolve_links.c,
 * resolve_routes.c). */
void jaco_resolve_names(struct resolve *resolve);
void jaco_resolve_dependencies(struct resolve *resolve);
void jaco_resolve_sockets(struct resolve *resolve);
void jaco_resolve_networks(struct resolve *resolve);
void jaco_resolve_routes(struct resolve *resolve);
void jaco_resolve_ports(struct resolve *resolve);

/* publish:, once ranges are joined; and a warning for a risky open port (resolve_publish.c). */
void jaco_resolve_publish(struct resolve *resolve, struct jaco_service *s);
void jaco_resolve_warn_published(struct resolve *resolve, const struct jaco_service *s,
				 const struct jaco_port *port);

/* error_pages:, once the routes are known (resolve_pages.c). */
void jaco_resolve_pages(struct resolve *resolve);

/* jobs: among the manifest's services, which are all there by now (resolve_job.c). */
void jaco_resolve_jobs(struct resolve *resolve);

/* idle:, once the jobs are known (resolve_idle.c). */
void jaco_resolve_idle(struct resolve *resolve);

/* standby:, once all services and jobs are known (resolve_standby.c). */
void jaco_resolve_standbys(struct resolve *resolve);

/* backup: becomes a job for each part (resolve_backup.c).  The first function adds the jobs to
 * @overlay before anything is resolved, and returns a copy of @compose with their services.  The
 * second one is called at the end and sets what each job backs up. */
const struct jaco_yaml_node *jaco_backup_add_jobs(struct jaco_read *read, struct overlay *overlay,
						  const struct jaco_yaml_node *compose);
void jaco_resolve_backups(struct resolve *resolve);

/* Complete the databases that have no dump: command (resolve_recipe.c). */
void jaco_resolve_recipes(struct jaco_read *read, struct overlay *overlay,
			  const struct jaco_yaml_node *compose);

/* Published ports of @s that are the ingress's own: left to its routes, or refused
 * (resolve_ingress.c).  Needs the manifest's routes. */
void jaco_resolve_ingress_ports(struct resolve *resolve, struct jaco_service *s);

/* Fill manifest->directories and jaco_mount.directory, once the mounts are resolved. */
void jaco_resolve_directories(struct resolve *resolve);
