/* SPDX-License-Identifier: Apache-2.0
 *
 * manifest.h - a deployment read from its pair of files: the one implementation used by the CLI, by
 * deployd's admission, by schedd, runtimed and proxyd, and by tests/tools/jaco-probe.
 *
 *   client   jaco_manifest_resolve()  files on disk -> manifest + the bytes to send
 *   server   jaco_manifest_load()     the bytes that were sent -> the same manifest
 *            jaco_manifest_admit()    what only the cluster knows: hosts, owners, rights
 *
 * Pure: no clock, log or descriptor; files come through a callback.  All memory belongs to the
 * arena.  Findings are collected for both files; a manifest is returned only when none is an
 * error. */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/enums.h"
#include "libjaco/model/manifest/finding.h"
#include "libjaco/model/manifest/service.h"

/* The network of services that name none. */
#define JACO_DEFAULT_NETWORK  "_default"
/* Where the client puts error pages into the compose document. */
#define JACO_PAGES_KEY        "x-jaco-pages"
/* Where the cluster stores the digests that follow_tag found, by service. */
#define JACO_FOLLOWED_KEY     "x-jaco-images"
/* Where the cluster mounts anonymous volumes that were imported: name -> "<service>:<path>". */
#define JACO_ANONYMOUS_KEY    "x-jaco-anonymous"
#define JACO_IMAGES_KEY       "x-jaco-platforms" /* images of a service, by platform */
#define JACO_DIRECTORIES_KEY  "x-jaco-directories" /* struct jaco_directory, by name */
#define JACO_PATHS_KEY        "x-jaco-paths"       /* struct jaco_node_path, by source */
#define JACO_READ_KEY         "x-jaco-read"        /* read-only directories: client_protect.c */
#define JACO_PROTECT_KEY      "x-jaco-protect"     /* the keys that protect: true stands for */
#define JACO_DERIVED_KEY      "x-jaco-derived"     /* the same from the cluster, which wins */
/* The cluster adds this key at an apply.  Without it, no database restarts for its binary log. */
#define JACO_BINARY_LOG_KEY   "x-jaco-binary-log"
#define JACO_STANDBY_NO_DATA  "the service writes to no data that a standby can cover"
#define JACO_SENT_TYPE        "x-jaco-files"       /* of a mount whose files the client sent */
#define JACO_ENCODING_KEY     "x-jaco-encoding" /* of content: base64, or */
#define JACO_SEALED           "sealed"          /* a secret as deployd stores it */
#define JACO_PRIVILEGED_LABEL "jaco.io/allow-privileged"
#define JACO_PRIVILEGED_REMEDY                                                                     \
	"use a token issued with --allow-privileged, or run jaco apply on a node"

const char *jaco_tls_mode_name(enum jaco_tls_mode mode); /* "auto", "off", "cert" */
enum jaco_balance {
	JACO_BALANCE_LEAST,
	JACO_BALANCE_ROUND,
	JACO_BALANCE_RANDOM,
	JACO_BALANCE_HASH_HEADER,
	JACO_BALANCE_HASH_IP,
};
const char *jaco_balance_name(enum jaco_balance balance); /* "least", ... "hash(ip)" */

struct jaco_header_edit {
	struct jaco_pairs set;
	struct jaco_strings remove;
};

struct jaco_basic_user {
	const char *user;
	const char *password_hash; /* crypt(3) text; secret: never logged */
};

/* The login service of a route. */
struct jaco_forward_auth {
	const char *host;                 /* as in the URL; NULL: the route has none */
	const char *deployment, *service; /* what @host means */
	const char *path;                 /* with its query */
	uint16_t port;
	bool https;
	struct jaco_strings headers; /* in lower case, sorted */
	struct jaco_strings exempt;  /* networks of clients that need no login */
	const char *sign_in;         /* where browsers go after a bare 401; NULL: nowhere */
};

struct jaco_route {
	const char *domain;             /* folded; may begin with "*."; "*": any, with ask */
	const char *path;               /* "/" when not written; no trailing slash otherwise */
	const char *service;            /* NULL with a redirect */
	uint16_t port;                  /* 0 with a redirect */
	uint16_t weight;                /* of 100 clients, while it is read; 0: not written */
	const char *canary_service;     /* a second route with a weight; NULL: none */
	uint16_t canary_port, canary_weight;
	const char *ask_service; /* domain "*": who says which names are served */
	const char *ask_path;    /* and where it is asked */
	uint16_t ask_port;
	enum jaco_tls_mode tls;         /* acme: off already folded in */
	const char *tls_cert, *tls_key; /* JACO_TLS_CERT: absolute paths on every node */
	bool lacks_tls;                 /* a wildcard for which nobody has chosen tls */
	bool strip_path;
	const char *redirect_to; /* NULL: none */
	uint16_t redirect_code;  /* 308 unless written */
	struct jaco_header_edit request_headers, response_headers;
	struct jaco_basic_user *basic_auth;
	size_t n_basic_auth;
	struct jaco_forward_auth forward_auth;
	struct jaco_strings
		identity_headers;  /* of all routes to its services; no client sets them */
	struct jaco_strings allow; /* networks of clients, as jaco_netmatch_render() writes them */
	struct jaco_strings cors; /* origins whose pages may call it; "*": any */
	struct jaco_opt_i64 max_body_bytes;
	const char *rate; /* of one client, "20/s"; NULL: no bound */
	struct jaco_opt_i64 connect_ms, response_ms, idle_ms;
	struct jaco_opt_i64 hold_ms; /* for a replica, when there is none; 0: not at all */
	enum jaco_balance balance;
	const char *balance_header; /* hash(<name>) */
	const char *sticky_cookie;  /* NULL: off */
	int64_t sticky_ttl_ms;
	const char *sticky_same_site; /* "Strict" or "None"; NULL: Lax */
	bool sticky_secure;
	bool has_health;
	struct jaco_probe health; /* active check by proxyd (JACO_PROBE_HTTP) */
	bool maintenance;
	const char *maintenance_text; /* HTML; NULL: the default */
	bool compress; /* responses */
	bool h2c; /* HTTP/2 cleartext to the replica */
	bool https;         /* TLS to the replica */
	enum jaco_tri wake; /* false: its requests do not count for idle */
	struct jaco_pos pos;
};

/* Does it pass requests to @service? */
bool jaco_route_has(const struct jaco_route *route, const char *service);

struct jaco_network {
	const char *name;
	bool is_internal; /* no route out */
	bool has_ipv6;    /* enable_ipv6: true; else only on nodes without IPv4 */
	struct jaco_cidr subnet; /* of ipam:, host bits zero; bits 0: any */
	const char *subnet6;     /* the same of IPv6, canonical; NULL: any */
	const char *binding;     /* host_binding_ipv4, unless it is 0.0.0.0; or NULL */
	bool is_pooled;          /* admission removed its written subnets and addresses */
	const char *public_name; /* name:, by which deployments share it; NULL: it has none */
	bool is_external;        /* it asks to join @public_name, instead of declaring it */
	bool is_shared;          /* the cluster has made it a member of @public_name */
	struct jaco_pos subnet_pos; /* of one of them, IPv4 first */
	struct jaco_pairs labels;
	struct jaco_pos pos;
};

struct jaco_volume {
	const char *name;        /* compose key */
	const char *engine_name; /* "jaco_<deployment>_<name>", or name: literally */
	bool is_external;
	bool has_name; /* name: is written, even if it is the default */
	bool is_kept; /* engine_name is another one, of data that was taken over */
	bool is_undeclared;    /* only a mount names it, or a preview ignores its declaration */
	const char *said_name; /* while it is kept: what engine_name would be without that */
	const char *bound_name;   /* the engine_name in spec hashes, if a switch has replaced it */
	const char *anonymous_at; /* "<service>:<path>" of JACO_ANONYMOUS_KEY; or NULL */
	struct jaco_pairs driver_opts;
	struct jaco_pairs labels;
	struct jaco_pos pos;
};

enum jaco_path_type {
	JACO_PATH_DIRECTORY, /* the node creates it if it is missing */
	JACO_PATH_FILE,      /* the same; it starts empty */
	JACO_PATH_REQUIRED,  /* a file whose content was not sent: the node must have it */
	JACO_PATH_IMPORTED,  /* programs of the node may update it, so it is never sent */
};

/* A source next to the compose file that is mounted by its path, and needs more than that path. */
struct jaco_node_path {
	const char *source; /* relative to jaco.yaml: "./app.db" */
	const char *path;   /* on the node */
	enum jaco_path_type type;
	uint32_t uid, gid, mode; /* of what is created */
	const char *node;        /* JACO_PATH_IMPORTED: the node that has it */
};

/* A cluster-wide or host port with the service behind it. */
struct jaco_published {
	const char *service;
	struct jaco_port port;
	bool proxy_protocol; /* the container is told the client's address */
};

struct jaco_manifest {
	const char *deployment;
	const char *environment;       /* path of the env file, NULL when none */
	bool acme;                     /* false: acme: off */
	const char *acme_email;        /* NULL: cluster default */
	struct jaco_service *services; /* sorted by name; jobs too */
	size_t n_services;
	struct jaco_route *routes; /* sorted by domain, path */
	size_t n_routes;
	struct jaco_pairs error_pages; /* by file name, "404.html" */
	struct jaco_strings certificates; /* domains that services mount; none in a preview */
	struct jaco_network *networks; /* all that some service uses, sorted by name */
	size_t n_networks;
	struct jaco_volume *volumes; /* all declared, sorted by name */
	size_t n_volumes;
	struct jaco_directory *directories; /* all that some service writes to */
	size_t n_directories;
	struct jaco_node_path *paths; /* those that some service mounts, parents first */
	size_t n_paths;
	struct jaco_published *published; /* sorted by published port, protocol */
	size_t n_published;
	bool has_backup;    /* backup: is written, also as off */
	bool is_protected;  /* protect: is on */
	struct jaco_strings protect_exclude;
	struct jaco_pairs protect_notes; /* why it leaves something out, by volume or path */
	const char *preview_of; /* the deployment that it previews; NULL: it is none */
	int64_t preview_ms;     /* it is deleted so long after its last apply */
};

/* One document. */
struct jaco_document {
	const char *name; /* shown in findings: "compose.yaml" */
	const char *data;
	size_t n;
};

/*
 * Read a jaco.yaml and an already resolved compose document; no interpolation happens.
 *
 * @out_manifest  set only on success, owned by the arena of @findings
 *
 * Returns 0, or -code of the first error with @err filled from it (jaco_findings_to_err()); all
 * findings, warnings too, are in @findings, sorted.
 */
int jaco_manifest_load(const struct jaco_document *jaco, const struct jaco_document *compose,
		       struct jaco_findings *findings, const struct jaco_manifest **out_manifest,
		       struct jaco_err *err);

/* The same with @volumes, the engine names that the cluster has chosen, by compose name. */
int jaco_manifest_load_volumes(const struct jaco_document *jaco,
			       const struct jaco_document *compose, struct jaco_pairs volumes,
			       struct jaco_findings *findings,
			       const struct jaco_manifest **out_manifest, struct jaco_err *err);

/* Read the file @path (relative to the current directory or absolute) whole into @out, which the
 * callee allocates from @arena.  Return 0, -JACO_UNAVAILABLE when there is no such file, or another
 * negative code; @err gets the sentence. */
typedef int (*jaco_manifest_read_fn)(void *ctx, const char *path, struct jaco_arena *arena,
				     struct jaco_document *out, struct jaco_err *err);

struct jaco_file_info {
	uint64_t bytes;
	uint32_t mode; /* permission bits */
	uint32_t uid, gid;
};

/* What a service of the deployed revision has at a place in its containers. */
enum jaco_mounted { JACO_MOUNTED_NOTHING, JACO_MOUNTED_PATH, JACO_MOUNTED_COPY };

/* Which nodes have a file at a path, or a directory with files. */
enum jaco_holders {
	JACO_HOLDERS_UNASKED, /* there is no cluster to ask */
	JACO_HOLDERS_UNKNOWN, /* none of those that answered */
	JACO_HOLDERS_NONE,
	JACO_HOLDERS_SOME,
};

/* The image that was made of a service's build:. */
struct jaco_built {
	const char *service, *image;
	const char *platform; /* the only one that it runs on; NULL: that of all nodes */
	struct jaco_pairs images; /* of build.platforms, by platform; @image is one of them */
};

struct jaco_builts {
	struct jaco_built *items;
	size_t n;
};

/* What containers mount instead of a path of the checkout. */
struct jaco_place {
	const char *path, *source;
	const char *host; /* the only node that has @source; NULL: any node may create it */
	bool is_device;   /* of a volume, not of a bind mount */
	bool is_data;     /* all revisions share @source */
};

struct jaco_places {
	struct jaco_place *items;
	size_t n;
};

/* Files of the client that are sent to the nodes as an image. */
struct jaco_parcel {
	const char *deployment;
	const char *path; /* a directory or a file */
	bool is_seed; /* only the files that Git tracks, for a directory that starts with them */
	/* Mount points below @path, relative to it.  They are sent empty, also if they are missing;
	 * "name/" is a directory. */
	struct jaco_strings holes;
};

struct jaco_packed {
	const char *image;    /* NULL: nothing is sent, or the command needs no name */
	const char *obstacle; /* why it cannot be sent: "it is empty"; NULL: it can */
	bool has_untracked;   /* of a seed: it has files, and Git tracks none of them */
};

/* A variable of the files, or one that the cluster has. */
struct jaco_variable {
	const char *name, *value;
	const char *written; /* its text, if that has other variables; else NULL */
	const char *file;    /* relative to jaco.yaml; NULL: it is from none */
	enum jaco_variable_origin origin;
	bool is_passed;  /* by env_file to containers; else it is for interpolation */
	bool is_project; /* that env_file is the .env of the project */
	bool is_kept;    /* the file is missing, and the cluster has provided the value */
};

struct jaco_variables {
	struct jaco_variable *items;
	size_t n;
};

struct jaco_manifest_options {
	const char *jaco_path;            /* required */
	const char *const *compose_paths; /* several -f files; n 0: looked for beside jaco_path */
	size_t n_compose_paths;
	const char *compose_stdin; /* NULL, or the whole document for "-f -" */
	size_t compose_stdin_bytes;
	const char *const *env_files; /* --env-file, later wins, over the overlay's environment: */
	size_t n_env_files;
	const char *const *set; /* --set K=V */
	size_t n_set;
	const char *const *host_env; /* environ(7) with --host-env, else NULL */
	const char *const *shell;    /* environ(7), which wins over a .env that nobody names, and is
				      * for advice; may be NULL */
	const char *const *profiles; /* --profile; "*" = all */
	size_t n_profiles;
	const char
		*cwd; /* absolute: relative bind sources become absolute; NULL: they are refused */
	const char *home; /* what ~ means in bind sources; NULL: they are refused */
	const char *name;    /* --name; NULL: the one in jaco.yaml */
	const char *commit;  /* default of JACO_COMMIT; may be NULL */
	const char *preview; /* --preview: "pr-42"; NULL: the deployment itself */
	bool is_strict;   /* warnings are errors */
	bool is_building; /* resolve build.args and build.secrets; the result must not be sent */
	bool is_at_home;  /* the only node has the caller's files */
	bool is_remote;   /* no node has them */
	const char *imported_on; /* the node on which docker compose has run the files, or NULL */
	/* Sources whose data is that of the deployed revision at another path: "./new" -> path. */
	struct jaco_pairs kept_paths;
	/* The files may be those of a revision.  Its compose file has what environment: and
	 * error_pages: of jaco.yaml named, so these are not read. */
	bool has_no_directory;
	const struct jaco_builts *built;
	jaco_manifest_read_fn read;
	void *read_ctx; /* of all of these */
	/* Where @read finds @path, for a builder that reads it itself.  Needed if is_building. */
	const char *(*locate)(void *ctx, const char *path);
	/* Asked of files without :ro, which stay what they are.  NULL: nothing is deployed. */
	enum jaco_mounted (*mounted)(void *ctx, const char *deployment, const char *service,
				     const char *target);
	/* 1: a file is at @path, 0: something else is, -1: nothing.  NULL: names tell. */
	int (*look)(void *ctx, const char *path, struct jaco_file_info *out_info);
	/* Names in the directory @path, sorted, without "." and "..".  Negative: it cannot be read.
	 * NULL: directories stay where they are. */
	int (*list)(void *ctx, const char *path, struct jaco_arena *arena,
		    struct jaco_strings *out_names);
	/* With imported_on: are the files at @path those of a Git checkout, and unchanged? */
	bool (*is_tracked)(void *ctx, const char *path);
	/* The node that has the caller's files, or NULL.  The callback may be NULL too. */
	const char *(*find_own_node)(void *ctx);
	/* The deployed revision, or NULL.  The callback may be NULL too. */
	const struct jaco_manifest *(*deployed)(void *ctx, const char *deployment);
	/* Those that were set, and those that stand in for missing files.  May be NULL. */
	struct jaco_variables (*stored)(void *ctx, const char *deployment);
	/* For protect: the number of servers, 0 if unknown, and whether a node has @path on a
	 * network file system, or as a single file.  Each may be NULL. */
	size_t (*count_servers)(void *ctx);
	bool (*is_shared)(void *ctx, const char *path);
	bool (*is_node_file)(void *ctx, const char *path);
	enum jaco_holders (*find_holders)(void *ctx, const char *path); /* may be NULL */
	bool is_derived_later; /* the cluster will add the keys that protect stands for */
	/* Is protect the default of the cluster?  NULL: no. */
	bool (*protects_all)(void *ctx);
	/* NULL: only small files are sent, in the document.  Errors: LIMIT_EXCEEDED, and others. */
	int (*pack)(void *ctx, const struct jaco_parcel *parcel, struct jaco_packed *out,
		    struct jaco_err *err);
	/* A temporary directory that containers must not mount; may be NULL.  @place returns a
	 * place for each of its paths in @binds and @devices, and may add places below them. */
	const char *checkout;
	int (*place)(void *ctx, const char *deployment, const struct jaco_strings *binds,
		     const struct jaco_strings *devices, struct jaco_places *out,
		     struct jaco_err *err);
};

/* A bind mount of what is next to the compose file, whatever has become of it. */
struct jaco_source {
	const char *service, *target;
	const char *source; /* relative to jaco.yaml: "./data" */
	const char *path;   /* on this machine */
};

struct jaco_resolved {
	const struct jaco_manifest *manifest;
	struct jaco_document jaco; /* literal bytes of jaco.yaml: send this */
	struct jaco_document
		compose; /* resolved compose as YAML: send this, print with jaco config */
	const struct jaco_yaml_entry **lines; /* what stands on each line of it */
	size_t n_lines;
	struct jaco_yaml_node *tree; /* the same, as it was rendered from */
	struct jaco_yaml_node *jaco_tree;
	const char *env; /* which variables are from a .env that nobody names; NULL: none */
	const char *original; /* the name in jaco.yaml, if --name is another one; else NULL */
	struct jaco_strings profiles; /* of chosen services: service, profile, service, ... */
	struct jaco_strings unchosen; /* if no profile is chosen: the services that need one */
	struct jaco_source *sources;
	size_t n_sources;
	struct jaco_variables variables;  /* that the files use, without those that were set */
	struct jaco_strings open;         /* services whose env_file is the .env of the project */
	struct jaco_pairs built, applied; /* names in builds; in mounts, domains and the like */
	bool lacks_env;                   /* the project has no .env here */
};

/* Where people wrote what stands at @line and @column of the resolved compose document; file NULL
 * when there is no such line.  A server's findings have places of that document. */
struct jaco_pos jaco_resolved_place(const struct jaco_resolved *resolved, uint32_t line,
				    uint32_t column);

/* Is @key a switch of a route?  Its variables need no files, so the cluster can fill them in. */
bool jaco_manifest_is_switch(const char *key);

/* The names looked for beside jaco.yaml, in order, ended by NULL. */
extern const char *const jaco_manifest_compose_names[];

/* The whole client side: read, interpolate, include, extend, merge, fold env_file, configs and
 * secrets, choose profiles, load.  Findings carry positions of the files people wrote.  Returns as
 * jaco_manifest_load(); Errors: also PARSE_FAILED, UNAVAILABLE (a named file is missing). */
int jaco_manifest_resolve(const struct jaco_manifest_options *options,
			  struct jaco_findings *findings, struct jaco_resolved *out,
			  struct jaco_err *err);

/* NULL when there is none; borrowed. */
const struct jaco_service *jaco_manifest_service(const struct jaco_manifest *manifest,
						 const char *name);
const struct jaco_network *jaco_manifest_network(const struct jaco_manifest *manifest,
						 const char *name);
const struct jaco_volume *jaco_manifest_volume(const struct jaco_manifest *manifest,
					       const char *name);

/* The key of @volume in the list of engine names that a revision has. */
const char *jaco_manifest_volume_key(const struct jaco_volume *volume, struct jaco_arena *arena);

/* @name may also be its path, or its source. */
const struct jaco_directory *jaco_manifest_directory(const struct jaco_manifest *manifest,
						     const char *name);

/* @name is its source or its path. */
const struct jaco_node_path *jaco_manifest_path(const struct jaco_manifest *manifest,
						const char *name);

/* A member's engine, as far as its node has told. */
struct jaco_engine_fact {
	const char *host;
	bool is_podman;
	unsigned api_minor; /* of 1.x */
};

/* What constraints ask of a member. */
struct jaco_node_fact {
	const char *host;
	struct jaco_pairs labels; /* in any order */
	const char *arch;	  /* "amd64"; NULL or "": not known yet */
};

/* What only the cluster knows.  Every callback may be NULL (no check).  Owners are deployment names
 * borrowed for the call; NULL = free, or owned by this deployment. */
struct jaco_cluster_facts {
	const char *const *hosts; /* members; NULL: do not check */
	size_t n_hosts;
	const uint16_t
		*reserved_ports; /* the nodes' own API, peer, mesh ports; 80 and 443 always are */
	size_t n_reserved_ports;
	const uint16_t *node_ports; /* of the ingress and the metrics: not for confined tokens */
	size_t n_node_ports;
	const char *public_zone;      /* of jaco cluster domain; NULL: none */
	const struct jaco_cidr *pool; /* ipam_pool; NULL: do not check */
	const struct jaco_engine_fact *engines;
	size_t n_engines;
	const struct jaco_node_fact *nodes; /* beside @hosts; those not in it may have any label */
	size_t n_nodes;
	const char *(*port_owner)(void *ctx, const struct jaco_port *port); /* of any of a range */
	bool is_renamed; /* the files also serve a deployment of another name */
	bool (*is_copy)(void *ctx, const char *deployment); /* the same for the files of another */
	/* a node whose sshd has @port, or one of its range, which is stored in @out_number */
	const char *(*sshd_host)(void *ctx, const struct jaco_port *port, uint16_t *out_number);
	const char *(*route_owner)(void *ctx, const char *domain, const char *path);
	/* another deployment with a route for @domain, above or below it by a wildcard, or NULL */
	const char *(*domain_owner)(void *ctx, const char *domain);
	/* the deployment outside @scope that serves @domain because it has no route, or NULL;
	 * @out_is_customer: it has confirmed that name */
	const char *(*fallback_owner)(void *ctx, const char *domain, bool *out_is_customer);
	/* another deployment in whose network @address lies, or NULL */
	const char *(*address_owner)(void *ctx, const char *address);
	/* may a caller with @scope use @auth, a service of another deployment? */
	bool (*allows_forward_auth)(void *ctx, const struct jaco_manifest *manifest,
				    const struct jaco_forward_auth *auth);
	/* TLS mode another deployment uses for @domain, or NULL */
	const enum jaco_tls_mode *(*domain_tls)(void *ctx, const char *domain);
	/* a node where @network keeps running without the IPv6 that it now asks for, or NULL */
	const char *(*without_ipv6)(void *ctx, const char *network);
	void *ctx;
	const struct jaco_replica_names *others; /* services of other deployments */
	size_t other_services;			 /* how many, also for the cluster's limits */
	bool may_privileged;           /* caller's token allows it, or the caller is local */
	const struct jaco_strings *scope; /* the caller's deployments; NULL: all */
	/* Paths of the deployment's data that the caller may keep without privileges.  A value
	 * other than "" says why it may not. */
	struct jaco_pairs own_paths;
	bool is_pooled; /* the files came from a caller that may not choose addresses */
	bool exposes_storage_password; /* backup jobs send it over plain HTTP; only with @scope */
	bool require_privileged_label; /* jacod.yaml */
};

/* Check @manifest against the cluster; adds findings (unknown_host, port_conflict, route_conflict,
 * replicas_exceed_pinned_hosts, permission_denied, limit_exceeded, reserved_port, route_tls_mixed,
 * validation_failed - replicas would have the names of another service's;
 * warnings of what an engine is too old for, and of constraints that no member meets) and returns
 * as jaco_manifest_load().  Subnets and addresses that the caller may not choose are taken out of
 * @manifest, with a warning.  @findings must use an arena that outlives the manifest. */
int jaco_manifest_admit(const struct jaco_manifest *manifest,
			const struct jaco_cluster_facts *facts, struct jaco_findings *findings,
			struct jaco_err *err);

/* Warn of subnets and addresses that a cluster of several nodes does not keep. */
void jaco_manifest_tell_addresses(const struct jaco_manifest *manifest,
				  struct jaco_findings *findings);

/* The canonical form of what shapes the container: sorted pairs "environment.KEY" -> value.  Equal
 * pairs, equal spec_hash. */
struct jaco_pairs jaco_service_canon(const struct jaco_service *service, struct jaco_arena *arena);

/* The rest of a service that a person would call a change: replicas, placement, health, rollout,
 * ports, names.  Same form. */
struct jaco_pairs jaco_service_canon_place(const struct jaco_service *service,
					   struct jaco_arena *arena);

/* SHA-256 in hex over all services, routes, ports, networks, volumes and seeds. */
void jaco_manifest_hash(const struct jaco_manifest *manifest, char out[static JACO_HASH_MAX + 1]);

enum jaco_change { JACO_CHANGE_ADDED, JACO_CHANGE_REMOVED, JACO_CHANGE_CHANGED };
enum jaco_change_kind {
	JACO_CHANGE_SERVICE,
	JACO_CHANGE_JOB,
	JACO_CHANGE_ROUTE,
	JACO_CHANGE_PORT,
	JACO_CHANGE_NETWORK,
	JACO_CHANGE_VOLUME,
	JACO_CHANGE_PAGE,
	JACO_CHANGE_DIRECTORY,
};

/* One line of a semantic diff; fields of a changed service are the keys that differ, a list as one,
 * in the words of the files. */
struct jaco_field_change {
	const char *key;
	const char *before, *after; /* NULL: absent.  Values of environment and files are masked */
};
struct jaco_change_item {
	enum jaco_change_kind kind;
	enum jaco_change change;
	const char *name; /* service, job, "domain/path", "5432/tcp", network, "./data", ... */
	bool recreates;   /* service: its containers are replaced */
	const struct jaco_port *port; /* of a port; borrowed from its manifest */
	struct jaco_field_change *fields;
	size_t n_fields;
};
struct jaco_diff {
	struct jaco_change_item *items;
	size_t n;
};

/* @before NULL: everything is added.  Memory from @arena. */
struct jaco_diff jaco_manifest_diff(const struct jaco_manifest *before,
				    const struct jaco_manifest *after, struct jaco_arena *arena);

/* The hash `apply --plan` demands: of the state it was made against and of what it will become.
 * @revision is the deployment's current revision, 0 for none. */
void jaco_plan_hash(const struct jaco_manifest *after, uint64_t revision,
		    char out[static JACO_HASH_MAX + 1]);
