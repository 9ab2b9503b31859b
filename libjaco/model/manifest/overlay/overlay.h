/* SPDX-License-Identifier: Apache-2.0
 *
 * overlay.h - jaco.yaml, typed: a closed schema.
 *
 * Internal to the manifest readers. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/yaml/read.h"

struct overlay_service {
	const char *name;
	struct jaco_pos pos; /* of the name */
	struct jaco_opt_i64 replicas, per_host;
	struct jaco_pos replicas_pos;
	bool placement_is_set;
	enum jaco_placement placement;
	struct jaco_pos placement_pos;
	struct jaco_strings hosts;
	struct jaco_pos hosts_pos;
	struct jaco_strings networks;
	struct jaco_pos networks_pos;
	struct jaco_constraint *constraints;
	size_t n_constraints;
	struct jaco_probe probe;
	struct jaco_rollout rollout; /* fields below say which were written */
	struct jaco_opt_i64 parallel, timeout_ms, drain_ms, monitor_ms, delay_ms;
	bool on_failure_is_set;
	bool failover_is_set;
	bool failover_stay;
	int64_t max_loss_ms; /* 0: not written */
	bool is_single;
	bool has_standby;
	bool is_copied; /* standby: copy */
	struct jaco_pairs publish;
	bool proxy_protocol;
	const char *reload_signal;
	struct jaco_file *certificates; /* the target of each is its directory */
	size_t n_certificates;
	int64_t sleep_ms; /* idle; 0: not written */
	struct jaco_pos sleep_pos;
	int64_t follow_ms; /* 0: not written */
	struct jaco_pos follow_pos;
};

struct overlay_job {
	const char *name, *service; /* service NULL: the one of that name */
	struct jaco_pos pos, service_pos;
	struct jaco_argv command; /* not set: the service's own */
	const char *user;         /* NULL: the service's own */
	struct jaco_job job;
};

struct overlay_backup {
	struct overlay_job job;       /* schedule, timezone and retries of every part */
	struct overlay_job drill;     /* schedule of drills; NULL: none */
	struct jaco_strings keep;     /* options of `restic forget` */
	int64_t log_ms;               /* point_in_time; 0: none */
	struct jaco_pos log_pos;
	bool is_log_off;
	struct jaco_backup *parts;
	size_t n_parts;
	bool has_state;
	bool has_schedule; /* a written one */
	bool is_written;
};

struct overlay_preview {
	const char *domain;       /* where previews of this deployment are */
	const char *of;           /* this is one, of that deployment */
	struct jaco_opt_i64 keep; /* ms */
};

struct overlay {
	struct jaco_pos pos;
	const char *deployment;
	const char *environment;
	const char *error_pages; /* a directory; NULL: none */
	struct jaco_pos error_pages_pos;
	bool acme;
	const char *acme_email;
	bool default_backend;
	bool has_binary_log; /* the compose file has JACO_BINARY_LOG_KEY */
	bool is_protected;
	struct jaco_strings protect_exclude;
	struct jaco_route *routes; /* in the order of the file */
	bool *tls_is_set;          /* per route */
	size_t n_routes;
	struct overlay_service *services;
	size_t n_services;
	struct overlay_job *jobs;
	size_t n_jobs;
	struct overlay_backup backup;
	struct overlay_preview preview;
};

/* The keys of each level, ended by a NULL key. */
extern const struct jaco_key_row jaco_overlay_document_rows[];
extern const struct jaco_key_row jaco_overlay_route_rows[];
extern const struct jaco_key_row jaco_overlay_service_rows[];
extern const struct jaco_key_row jaco_overlay_rollout_rows[];

void jaco_overlay_read(struct jaco_read *read, const struct jaco_yaml_node *root,
		       struct overlay *out);

/* misplaced.c: a remedy for a key that is unknown where the reader stands, NULL when it is unknown
 * everywhere. */
const char *jaco_misplaced_in_overlay(struct jaco_read *read, const struct jaco_yaml_entry *entry);
const char *jaco_misplaced_in_compose(struct jaco_read *read, const struct jaco_yaml_entry *entry);

/* Keys of the overlay that have files of their own (overlay_route.c, overlay_job.c,
 * overlay_backup.c, overlay_certificate.c). */
jaco_fill_fn jaco_overlay_fill_certificates;
jaco_fill_fn jaco_overlay_fill_routes;
jaco_fill_fn jaco_overlay_fill_forward_auth; /* a struct jaco_forward_auth */
jaco_fill_fn jaco_overlay_fill_clients;      /* addresses and networks, as jaco_strings */
jaco_fill_fn jaco_overlay_fill_jobs;
jaco_fill_fn jaco_overlay_fill_backup;

/* Fill struct overlay_job, also as the first member of another. */
jaco_fill_fn jaco_overlay_fill_schedule;
jaco_fill_fn jaco_overlay_fill_timezone;
jaco_fill_fn jaco_overlay_fill_retries;

/* A list of things with a name: what to write is said where somebody wrote a mapping, as the
 * compose file has it. */
bool jaco_overlay_is_list(struct jaco_read *read, const struct jaco_yaml_node *node);

/* One of @words, by its value; -1: none is written, or after a report. */
int jaco_overlay_choose(struct jaco_read *read, const struct jaco_yaml_node *node,
			const struct jaco_enum *words, const char *remedy);

/* health: of a service or a route into @probe. */
void jaco_overlay_read_probe(struct jaco_read *read, const struct jaco_yaml_node *node,
			     bool is_route, struct jaco_probe *probe);

/* Name a host directory after its path: "/srv/uploads" becomes "srv-uploads". */
bool jaco_overlay_backup_name_directory(struct jaco_read *read, struct jaco_backup *part);
