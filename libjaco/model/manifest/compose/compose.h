/* SPDX-License-Identifier: Apache-2.0
 *
 * compose.h - the compose document, typed but not yet resolved: what one file says before the
 * overlay and the other services are looked at.
 *
 * Internal to the manifest readers.  Each compose_*.c fills the keys of one subject; the table of
 * service keys in compose_service.c is the list of everything that is understood. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/yaml/read.h"

struct compose_link {
	const char *service;
	const char *alias; /* NULL: none */
	struct jaco_pos pos;
};

struct compose_use { /* a network, config or secret named by a service */
	const char *name;
	struct jaco_pos pos;
};

struct compose_from { /* an element of volumes_from */
	const char *service;
	bool is_read_only;
	struct jaco_pos pos;
};

enum compose_copies { COMPOSE_COPIES_NONE, COMPOSE_COPIES_BEGUN, COMPOSE_COPIES_DONE };

struct compose_service {
	struct jaco_service s;
	const struct jaco_yaml_node *map; /* it was read from: where its keys stand */
	bool has_networks_key;
	const char *container_name;
	struct compose_link *links;
	size_t n_links;
	struct compose_from *volumes_from;
	size_t n_volumes_from;
	enum compose_copies copies;         /* of volumes_from, into s.mounts */
	const struct compose_from *sharing; /* the first of them that gave any; or NULL */
	const char *network_mode;
	struct jaco_pos network_mode_pos;
	struct jaco_pos ports_full_pos; /* of the first published port beyond the limit */
	struct jaco_port *written;      /* of ports: and expose:, ranges in one piece */
	size_t n_written;
	struct jaco_pos dns_pos;
	struct jaco_resources deploy_resources; /* wins over s.resources */
	struct jaco_opt_i64 scale, deploy_replicas;
	struct jaco_pos replicas_pos;
	bool is_global;
	struct jaco_restart deploy_restart;
	struct jaco_strings profiles;
};

struct compose_network {
	struct jaco_network n;
};

/* Top-level config or secret. */
struct compose_blob {
	const char *name;
	bool is_secret;
	bool is_external;
	const char *engine_name;
	const char *host_path;
	const char *environment; /* taken from a variable: folded by the client */
	const uint8_t *content;
	size_t content_bytes;
	const char *sealed; /* its content is for raftd only */
	struct jaco_pos pos;
};

/* Bounds that no real file comes near; searches inside them may be linear. */
#define COMPOSE_VOLUMES_MAX  1000
#define COMPOSE_NETWORKS_MAX 500
#define COMPOSE_BLOBS_MAX    1000
#define COMPOSE_MOUNTS_MAX   1000 /* per service */

struct compose_doc {
	struct compose_service **services;
	size_t n_services;
	struct compose_network *networks;
	size_t n_networks;
	struct jaco_volume *volumes; /* sorted, room for COMPOSE_VOLUMES_MAX once any exists */
	size_t n_volumes;
	struct jaco_directory *directories;
	size_t n_directories;
	struct jaco_node_path *paths;
	size_t n_paths;
	struct compose_blob *blobs;
	size_t n_blobs;
	struct jaco_pairs kept_names; /* x-jaco-volumes */
	struct jaco_pairs protect_notes;
	struct jaco_pairs error_pages;
};

/* The whole document.  Findings tell what is wrong; @out is filled as far as possible. */
void jaco_compose_read(struct jaco_read *read, const struct jaco_yaml_node *root,
		       struct compose_doc *out);

/* Give @volume the engine name that the cluster has recorded for it, if any. */
void jaco_compose_keep_name(const struct compose_doc *doc, struct jaco_volume *volume);

/* One service; every key by its row. */
void jaco_compose_read_service(struct jaco_read *read, const struct jaco_yaml_node *map,
			       struct compose_service *out);

/* The rows themselves, for the table in jaco-compose(5) and its test. */
extern const struct jaco_key_row jaco_compose_service_rows[];

/* Fillers by subject; @out is the compose_service. */
jaco_fill_fn jaco_compose_fill_ports;
/* Keep the ranges that are published in one piece: there is no room for their single ports. */
void jaco_compose_join_ports(struct jaco_read *read, struct compose_service *service);
jaco_fill_fn jaco_compose_fill_expose;
jaco_fill_fn jaco_compose_fill_volumes;
jaco_fill_fn jaco_compose_fill_volumes_from;
jaco_fill_fn jaco_compose_fill_tmpfs;
jaco_fill_fn jaco_compose_fill_devices;
jaco_fill_fn jaco_compose_fill_pages;
bool jaco_compose_is_page_name(const char *name); /* "404.html" */

#define COMPOSE_DIRECTORIES_MAX    64
#define COMPOSE_DIRECTORY_PATH_MAX 255
jaco_fill_fn jaco_compose_fill_directories; /* @out is the compose_doc */
#define COMPOSE_PATHS_MAX 256
jaco_fill_fn jaco_compose_fill_paths;                         /* @out is the compose_doc */
const char *jaco_compose_path_type(enum jaco_path_type type); /* as written: "file" */
jaco_fill_fn jaco_compose_fill_configs;
jaco_fill_fn jaco_compose_fill_secrets;
jaco_fill_fn jaco_compose_fill_networks;
jaco_fill_fn jaco_compose_fill_network_mode;
jaco_fill_fn jaco_compose_fill_links;
jaco_fill_fn jaco_compose_fill_dns;
jaco_fill_fn jaco_compose_fill_dns_search;
jaco_fill_fn jaco_compose_fill_extra_hosts;
jaco_fill_fn jaco_compose_fill_depends_on;
jaco_fill_fn jaco_compose_fill_healthcheck;
jaco_fill_fn jaco_compose_fill_restart;
jaco_fill_fn jaco_compose_fill_gpus;
jaco_fill_fn jaco_compose_fill_ulimits;
/* deploy: and blkio_config: */
extern const struct jaco_key_row jaco_compose_deploy_rows[], jaco_compose_blkio_rows[];
/* post_start: or pre_stop: into a struct jaco_hooks. */
jaco_fill_fn jaco_compose_fill_hooks;
jaco_fill_fn jaco_compose_fill_cpus;

/* A list of "node.labels.disk == ssd"; what says nothing here (node.role) warns and is left out. */
void jaco_compose_read_constraints(struct jaco_read *read, const struct jaco_yaml_node *list,
				   struct jaco_constraint **out, size_t *out_n);

/* What the engine and nodes call an architecture: "amd64" for "x86_64". */
const char *jaco_compose_arch(const char *text);

/* Texts and numbers that are checked for their form (compose_forms.c): into a text, */
jaco_fill_fn jaco_compose_fill_directory;
jaco_fill_fn jaco_compose_fill_signal;
jaco_fill_fn jaco_compose_fill_mac;
jaco_fill_fn jaco_compose_fill_cpuset;
jaco_fill_fn jaco_compose_fill_platform;
/* or into a jaco_opt_i64: -1000..1000, -1..100, 0 and more, -1 and more, bytes, permission bits. */
jaco_fill_fn jaco_compose_fill_oom_score;
jaco_fill_fn jaco_compose_fill_percent;
jaco_fill_fn jaco_compose_fill_natural;
jaco_fill_fn jaco_compose_fill_limit;
jaco_fill_fn jaco_compose_fill_memory;
jaco_fill_fn jaco_compose_fill_anonymous; /* JACO_ANONYMOUS_KEY, after services and volumes */
jaco_fill_fn jaco_compose_fill_owner; /* uid or gid of a file, as a text */
jaco_fill_fn jaco_compose_fill_mode;

/* hostname: and domainname: together, under the path of the service. */
void jaco_compose_check_hostname(struct jaco_read *read, const struct compose_service *service);

/* Templates of docker swarm where its own reader takes them; the same path. */
void jaco_compose_check_templates(struct jaco_read *read, const struct compose_service *service);

/* "arm64" of "linux/arm64", "arm64" and "linux/aarch64"; NULL when @platform names none. */
const char *jaco_compose_platform_arch(const char *platform);

/* content: as text, or decoded where the client sends base64 of bytes that YAML cannot carry.
 * False after a report. */
bool jaco_compose_take_content(struct jaco_read *read, struct jaco_pos pos, const char *text,
			       const char *encoding, const uint8_t **out, size_t *out_n);
/* A copy of @file. */
void jaco_compose_add_file(struct jaco_read *read, struct jaco_service *service,
			   const struct jaco_file *file);

/* Top-level configs and secrets into @doc. */
void jaco_compose_read_blobs(struct jaco_read *read, const struct jaco_yaml_node *map,
			     bool is_secret, struct compose_doc *doc);

/* Walk a list whose elements are written short, as a scalar, or long, as a mapping. */
typedef void (*jaco_compose_form_fn)(struct jaco_read *read, struct jaco_service *service,
				     const struct jaco_yaml_node *node);
void jaco_compose_read_forms(struct jaco_read *read, const struct jaco_yaml_node *list,
			     struct jaco_service *service, jaco_compose_form_fn read_short,
			     jaco_compose_form_fn read_long);

/* Report LIMIT_EXCEEDED and return false when @node has more than @max elements. */
bool jaco_compose_check_count(struct jaco_read *read, const struct jaco_yaml_node *node, size_t max,
			      const char *what);

/* The same for services: of a compose file, or of jaco.yaml. */
bool jaco_compose_check_services(struct jaco_read *read, const struct jaco_yaml_node *node);

/* Lexical cleaning of an absolute path: no "//", "." or "..", no trailing slash. */
const char *jaco_compose_clean_path(struct jaco_arena *arena, const char *path);
