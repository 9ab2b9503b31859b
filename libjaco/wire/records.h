/* SPDX-License-Identifier: Apache-2.0
 *
 * records.h - a loaded manifest as the records that the other daemons follow.  Pure. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

/* The manifest of a stored revision, with its volumes.  As jaco_manifest_load(). */
int jaco_records_manifest(const struct wire_revision *revision, struct jaco_findings *findings,
			  const struct jaco_manifest **out_manifest, struct jaco_err *err);

/* Services in dependency order, networks; revision, times and overrides are the caller's. */
struct wire_deployment *jaco_records_deployment(const struct jaco_manifest *manifest,
						struct jaco_arena *arena);

/* The service @name of @deployment, which may be NULL; NULL: there is none. */
const struct wire_service *jaco_records_service(const struct wire_deployment *deployment,
						const char *name);

/* The network @name of @deployment, which may be NULL; NULL: there is none. */
const struct wire_network *jaco_records_network(const struct wire_deployment *deployment,
						const char *name);

/* The same, also among its former networks, but NULL unless it is in a shared network. */
const struct wire_network *jaco_records_membership(const struct wire_deployment *deployment,
						   const char *name);

/* May the replicas of @service be on several nodes, each with its own copy of their volumes? */
bool jaco_records_has_copies(const struct wire_service *service);

/* Can all replicas of @service use one copy of their data, on one node?  Readers can. */
bool jaco_records_fits_one_node(const struct wire_service *service);

/* Set the table of data, as jaco_records_deployment() does. */
void jaco_records_set_pieces(struct wire_deployment *out, const struct jaco_manifest *manifest,
			     struct jaco_arena *arena);

/* Set the list of needs, as jaco_records_deployment() does. */
void jaco_records_set_needs(struct wire_service *out, const struct jaco_manifest *manifest,
			    const struct jaco_service *service, struct jaco_arena *arena);

/* The row for @place in the table of @deployment, which may be NULL; NULL: there is none. */
const struct wire_piece *jaco_records_piece(const struct wire_deployment *deployment,
					    const char *place);

/* User number @i of @piece, writers first; NULL after the last one. */
const struct wire_service *jaco_records_get_user(const struct wire_deployment *deployment,
						 const struct wire_piece *piece, size_t i);

/* Does @service read or write @piece, which may be NULL? */
bool jaco_records_is_user(const struct wire_piece *piece, const char *service);

/* Iterate over the distinct images of a deployment, for all platforms.  @at starts at 0.  NULL
 * after the last one. */
const char *jaco_records_next_image(const struct wire_deployment *deployment, size_t *at);

/* Of manifest->routes[@index]; the first one carries the error pages of all. */
struct wire_route *jaco_records_route(const struct jaco_manifest *manifest, size_t index,
				      uint64_t revision, struct jaco_arena *arena);
struct wire_tcproute *jaco_records_tcproute(const struct jaco_published *published,
					    const char *deployment, struct jaco_arena *arena);

/* Owner of the route to the team dashboard; no deployment can have this name. */
#define JACO_RECORDS_DASHBOARD "jaco dashboard"

/* Below /publishing/; written with that route, so that a concurrent apply cannot use its domain. */
#define JACO_RECORDS_DASHBOARD_MARKER "dashboard"

/* How @deployment uses the certificate of @domain.  NULL: it does not mount it, is being deleted,
 * or is NULL. */
const struct wire_cert_use *jaco_records_cert_use(const struct wire_deployment *deployment,
						  const char *domain);

/* "/route/<domain><path>"; from @arena, like the keys below. */
const char *jaco_records_route_key(const char *domain, const char *path, struct jaco_arena *arena);

/* What @route publishes, with its target, a range in one piece; false: nothing that makes sense.
 * The address is borrowed. */
bool jaco_records_ports(const struct wire_tcproute *route, struct jaco_port *out);

/* "/tcproute/<port>/<protocol>", of a range "<first>-<last>", and behind it "/<address>" for one of
 * several addresses that share the port. */
const char *jaco_records_tcproute_key(const struct jaco_port *port, struct jaco_arena *arena);

/* What all keys of that port, or range, begin with. */
const char *jaco_records_tcproute_prefix(const struct jaco_port *port, struct jaco_arena *arena);

/* Does the program of @seen keep failing, or has it failed and is not restarted? */
bool jaco_records_is_crashing(const struct wire_obs_gen *seen);

/* Does another service wait until the service @name has completed? */
bool jaco_records_is_migration(const struct wire_deployment *deployment, const char *name);

/* When the last backup of either kind, regular or hourly, ended; 0: never.  @cron may be NULL. */
uint64_t jaco_records_last_backup(const struct wire_cron *cron);

/* The message of that backup if it has found that the data shrank; else NULL.  Its values go
 * to @out_fault.  Both arguments may be NULL. */
const char *jaco_records_find_shrink(const struct wire_cron *cron,
				     const struct wire_fault **out_fault);

/* The latest hourly run, or NULL.  @cron may be NULL. */
const struct wire_job_run *jaco_records_hourly_run(const struct wire_cron *cron);

/* The service whose namespace @guest shares, so that both need one node; or NULL. */
const struct wire_service *jaco_records_find_owner(const struct wire_deployment *deployment,
						   const struct wire_service *guest);

/* Check the settings of a storage for backups, which become shell variables.
 * Errors: VALIDATION_FAILED. */
int jaco_records_check_storage(const struct wire_dict *env, struct jaco_err *err);

/* rollout.timeout of @service, which may be NULL, and whether the user has written it. */
int64_t jaco_records_timeout_ms(const struct wire_service *service, bool *out_is_written);
