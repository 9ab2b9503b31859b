/* SPDX-License-Identifier: Apache-2.0
 *
 * report.h - combines desired and observed state into status reports.  Pure over a view. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/daemon/view.h"
#include "libjaco/rules/deadline.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/wire/wire.h"

/* "%zu error%s", n, JACO_PLURAL(n) */
#define JACO_PLURAL(n) ((n) == 1 ? "" : "s")

/* Format a past time as "5m", a future one as "in 5m", and 0 as "-".  Less than a minute ahead is
 * "0s", to allow for clock skew between nodes. */
void jaco_report_age(char out[static 16], uint64_t wall_ms);
/* Format a due time: "in 30s", or "now" if it has passed. */
void jaco_report_until(char out[static 16], uint64_t wall_ms);

/* Prefixes a view needs for these reports; NULL-terminated. */
extern const char *const jaco_report_prefixes[];

/* Replicas of @deployment (NULL: all) and @service (NULL: all), by id, newest generation last. */
struct wire_replica_row *jaco_report_replicas(const struct jaco_view *view, const char *deployment,
					      const char *service, struct jaco_arena *arena,
					      size_t *out_n);

struct wire_deployment_row *jaco_report_deployments(const struct jaco_view *view,
						    const char *deployment,
						    struct jaco_arena *arena, size_t *out_n);
struct wire_route_row *jaco_report_routes(const struct jaco_view *view, const char *deployment,
					  struct jaco_arena *arena, size_t *out_n);
/* @deployment NULL: all deployments. */
struct wire_backup_row *jaco_report_backups(const struct jaco_view *view, const char *deployment,
					    struct jaco_arena *arena, size_t *out_n);
/* "shop/db" for the job backup-db. */
const char *jaco_report_backup_part(const char *deployment, const char *job,
				    struct jaco_arena *arena);
struct wire_volume_row *jaco_report_volumes(const struct jaco_view *view, const char *deployment,
					    struct jaco_arena *arena, size_t *out_n);
struct wire_port_row *jaco_report_ports(const struct jaco_view *view, const char *deployment,
					struct jaco_arena *arena, size_t *out_n);
/* Sort @rows by port and merge consecutive ports into ranges for display.  Returns the new number
 * of rows. */
size_t jaco_report_join_ports(struct wire_port_row *rows, size_t n);
/* @facts may be NULL. */
struct wire_status_report jaco_report_status(const struct jaco_view *view, const char *deployment,
					     const char *service, const struct jaco_facts *facts,
					     struct jaco_arena *arena);

/* Format the state and its reason: "running, not healthy yet" or "pending: waits for db". */
const char *jaco_report_state(const struct wire_replica_row *row, struct jaco_arena *arena);

/* How long a container of @service, which may be NULL, may show @symptom. */
int64_t jaco_report_deadline_ms(const struct wire_service *service,
				enum jaco_deadline_symptom symptom);

/* Has the replica completed, or is it running and healthy? */
bool jaco_report_is_ready(const struct wire_replica_row *row);

/* "8080", or "10000-20000" when @last is not 0. */
const char *jaco_report_port_number(uint32_t port, uint32_t last, struct jaco_arena *arena);

/* Describe the problem of a published port. */
const char *jaco_report_port(const struct wire_port_row *port, struct jaco_arena *arena);

/* Describe a service that jaco scale has overridden.  @manifest: the manifest's replica count. */
const char *jaco_report_override(const char *deployment, const struct wire_service *service,
				 uint32_t manifest, struct jaco_arena *arena);

/* Check that @deployment exists, and @service too unless it is NULL.
 * Errors: DEPLOYMENT_NOT_FOUND, UNKNOWN_SERVICE. */
int jaco_report_find(const struct jaco_view *view, const char *deployment, const char *service,
		     struct jaco_err *err);

/* If the service was stopped for being idle, returns the time of its last request, else 0. */
uint64_t jaco_report_asleep(const struct jaco_view *view, const char *deployment,
			    const char *service);

/* A service's progress toward its desired state. */
struct jaco_report_progress {
	size_t wanted;                        /* desired replicas */
	size_t ready;                         /* healthy with the desired spec, or completed */
	size_t old;                           /* containers with another spec, and surplus ones */
	size_t old_ready;                     /* containers with another spec that still serve */
	size_t replaced; /* of the old ones, those on data that a switch has replaced */
	size_t failed;                        /* failed, or cannot start without user action */
	const struct wire_replica_row *worst; /* an unready replica, for its message; may be NULL */
};
struct jaco_report_progress jaco_report_service(const struct jaco_view *view,
						const char *deployment,
						const struct wire_service *service,
						struct jaco_arena *arena);

/* A view of these also shows where services without replicas have their directories. */
extern const char *const jaco_report_data_prefixes[];

/* The rows of jaco_report_volumes() for the directories next to compose files. */
struct wire_volume_row *jaco_report_directories(const struct jaco_view *view,
						const char *deployment, struct jaco_arena *arena,
						size_t *out_n);
