/* SPDX-License-Identifier: Apache-2.0
 *
 * types.h - what a container engine tells us, in bounded form.
 *
 * An engine's answers are hostile input: every text is cut or refused at the sizes below, and
 * nothing else of the JSON survives parsing (json.h).  Times are wall milliseconds, 0 when
 * the engine has none. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/limits.h"
#include "libjaco/model/faults.h"
#include "libjaco/model/ids.h"

#define ENGINE_ID_BYTES       72  /* 64 hex digits, "sha256:" */
#define ENGINE_NAME_BYTES     256
#define ENGINE_TEXT_BYTES     400 /* one sentence of the engine's, shortened */
#define ENGINE_NETWORKS_MAX   JACO_NETWORKS_PER_SERVICE
#define ENGINE_CONTAINERS_MAX 8192 /* more on one node is refused, not truncated */
#define ENGINE_CLUSTER_BYTES  72
#define ENGINE_LAYERS_MAX     128 /* of an image; engines have 127 */
#define ENGINE_DIGESTS_MAX 8
#define ENGINE_TAGS_MAX       16  /* of an image; those beyond are not told */
#define ENGINE_PORTS_MAX      16  /* exposed by a container; those beyond are not checked */
#define ENGINE_VOLUMES_MAX    16 /* of an image; those beyond are made and named by the engine */
#define ENGINE_CHECK_LATE_MS  3000                  /* the timeout that pg_isready has of its own */
#define ENGINE_CONTAINERD_DIR "/var/lib/containerd" /* its default */
#define ENGINE_PODMAN_BRIDGE  "jaco.bridge" /* label of a network: what its bridge is called */

enum engine_container_state {
	ENGINE_CREATED,    /* never started */
	ENGINE_RUNNING,
	ENGINE_PAUSED,     /* by a person, or by reconcile/pause.h */
	ENGINE_RESTARTING, /* only with a restart policy, which we never set */
	ENGINE_REMOVING,
	ENGINE_EXITED,
	ENGINE_DEAD, /* the engine failed to remove it */
};

enum engine_health {
	ENGINE_HEALTH_NONE,
	ENGINE_HEALTH_STARTING,
	ENGINE_HEALTH_GOOD,
	ENGINE_HEALTH_BAD,
};

/* The labels by which a container is recognised. */
struct engine_labels {
	char cluster_id[ENGINE_CLUSTER_BYTES];
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	char service[JACO_NAME_MAX + 1];
	char replica_id[JACO_REPLICA_ID_BYTES];
	uint64_t epoch;
	char spec_hash[JACO_HASH_MAX + 1];
	uint64_t revision;
	uint64_t generation;
};

struct engine_attachment {
	char network[ENGINE_NAME_BYTES];
	uint32_t address; /* host byte order; 0 while not running */
	char address6[JACO_ADDR_MAX]; /* "": it has none */
};

/* Namespaces that a container may have from another one. */
enum engine_share { ENGINE_SHARE_NETWORK, ENGINE_SHARE_IPC, ENGINE_SHARE_PID, ENGINE_SHARE_END };

struct engine_ports {
	uint16_t v[ENGINE_PORTS_MAX];
	size_t n;
};

#define ENGINE_ANONYMOUS_MAX 8 /* obs_gen.volumes in state.def */

/* The volumes without a name that belong to the container's own replica. */
struct engine_anonymous {
	char directory[ENGINE_NAME_BYTES]; /* that has the engine's volumes, with a final slash */
	struct {
		char suffix[16]; /* of its name, after the id of the replica */
		char target[112]; /* "": too long */
		bool is_scratch;
	} v[ENGINE_ANONYMOUS_MAX];
	size_t n;
};

/* What the variables of an official image say about its PostgreSQL. */
struct engine_postgres {
	uint32_t major;               /* PG_MAJOR; 0: none, or it upgrades the files itself */
	char data[ENGINE_NAME_BYTES]; /* PGDATA */
};

struct engine_container {
	char id[ENGINE_ID_BYTES];
	char name[ENGINE_NAME_BYTES]; /* without the leading slash */
	char image[JACO_IMAGE_MAX + 1];
	char image_id[ENGINE_ID_BYTES];
	enum engine_container_state state;
	enum engine_health health;
	char health_output[ENGINE_TEXT_BYTES];
	bool is_health_late;           /* its last check failed by a timeout */
	char error[ENGINE_TEXT_BYTES]; /* why the last start failed */
	bool keeps_data;               /* in volumes without a name (jaco_replica_volume_render) */
	int pid;                       /* of its first process; 0: none, or not inspected */
	int exit_code;
	bool oom_killed;
	bool is_inspected; /* exit code, times and health are known (a listing has none) */
	int64_t started_ms;
	int64_t finished_ms;
	struct engine_labels labels;
	struct engine_anonymous anonymous;
	struct engine_postgres postgres;
	struct engine_ports exposed;                    /* TCP, with those of its image */
	char shares[ENGINE_SHARE_END][ENGINE_ID_BYTES]; /* whose; "": its own */
	size_t n_networks;
	struct engine_attachment networks[ENGINE_NETWORKS_MAX];
};

struct engine_image {
	char id[ENGINE_ID_BYTES];
	char digest[JACO_IMAGE_MAX + 1]; /* "web@sha256:..."; "": the engine has none for it */
	size_t n_digests;
	char digests[ENGINE_DIGESTS_MAX][JACO_IMAGE_MAX + 1]; /* the same, for each repository */
	char sum[JACO_HASH_MAX + 1]; /* of its layers and settings; "": not said */
	char version[64];            /* from its labels; "": not said */
	bool is_from_registry;           /* and a registry gave it */
	char platform[64];               /* "linux/arm64", "linux/arm/v7"; "": not said */
	uint64_t bytes;
	int64_t created_ms;
	int64_t named_ms; /* when it last got a name here; 0: not said */
	size_t n_layers; /* lowest first, by the digest of what they unpack to */
	char layers[ENGINE_LAYERS_MAX][ENGINE_ID_BYTES];
	bool is_named; /* it has a tag */
	bool has_ports; /* it exposes some */
	struct engine_postgres postgres;
	char mysql[16]; /* its command, if it starts like the official MariaDB or MySQL; or "" */
	size_t n_volumes;
	char volumes[ENGINE_VOLUMES_MAX][ENGINE_NAME_BYTES]; /* paths that it declares */
};

/* One of a listing. */
struct engine_listed_image {
	char id[ENGINE_ID_BYTES];
	char digest[JACO_IMAGE_MAX + 1];
	uint64_t bytes;
	int64_t created_ms;
	size_t n_names;
	char names[ENGINE_TAGS_MAX][JACO_IMAGE_MAX + 1];
};

struct engine_network {
	char name[ENGINE_NAME_BYTES];
	char bridge[JACO_BRIDGE_NAME_BYTES];
	char subnet[JACO_CIDR_MAX];
	char gateway[JACO_ADDR_MAX];
	char subnet6[JACO_CIDR_MAX]; /* of IPv6; "": it has none */
	char cluster_id[ENGINE_CLUSTER_BYTES];
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	char network[JACO_NAME_MAX + 1];
	bool has_masquerade;
	unsigned mtu; /* 0: the engine's default */
	size_t n_containers;
};

enum engine_event_what {
	ENGINE_EVENT_OTHER,
	ENGINE_EVENT_CREATE,
	ENGINE_EVENT_START,
	ENGINE_EVENT_KILL,
	ENGINE_EVENT_STOP, /* a stop has ended, also one of the engine's own shutdown */
	ENGINE_EVENT_DIE,
	ENGINE_EVENT_HEALTH,
	ENGINE_EVENT_DESTROY,
	ENGINE_EVENT_PAUSE, /* begins or ends */
};

struct engine_event {
	enum engine_event_what what;
	char container_id[ENGINE_ID_BYTES];
	char replica_id[JACO_REPLICA_ID_BYTES]; /* "" when it is not ours */
	enum engine_health health;              /* for ENGINE_EVENT_HEALTH */
	int exit_code;                          /* for ENGINE_EVENT_DIE */
};

struct engine_info {
	char server_version[JACO_NAME_MAX + 1]; /* "" until asked */
	unsigned api_major, api_minor;          /* the version we speak with it */
	unsigned api_offered;                   /* the minor one of the newest that it speaks */
	bool is_podman;
	bool is_classic; /* Docker with its classic image store; set by engine_data_dir() */
	char platform[64]; /* what it runs: "linux/amd64" */
	uint32_t first_uid,
		first_gid; /* the host's for a container's 0; 0: the same (userns-remap) */
	char image_dir[ENGINE_NAME_BYTES]; /* containerd's, where images are then; "": in its own */
	bool is_remap_unknown; /* first_uid and first_gid are of before: engine_data_dir() asks */
};

/* Do we speak version 1.@minor with it, or a later one? */
static inline bool engine_has_api(const struct engine_info *engine, unsigned minor)
{
	return engine->api_major > 1 || engine->api_minor >= minor;
}

/* False once it is known that containerd does not store its images. */
static inline bool engine_may_use_containerd(const struct engine_info *engine)
{
	return !engine->is_classic && !engine->is_podman;
}

struct engine_usage {
	uint64_t cpu_ns;       /* since the container started */
	uint64_t memory_bytes; /* without reclaimable page cache */
};

/* What uses most of the engine's disk. */
struct engine_largest {
	enum jaco_faults_id kind;
	char name[ENGINE_NAME_BYTES];
	int64_t bytes;
};

/* A volume, or the files that a container has written outside its volumes. */
struct engine_size {
	char id[ENGINE_ID_BYTES]; /* of a container */
	char name[ENGINE_NAME_BYTES];
	uint64_t bytes;
};

struct engine_sizes {
	struct engine_size *v; /* largest first */
	size_t n;
};

struct engine_disk {
	struct engine_largest largest;
	struct engine_sizes containers, volumes;
	uint64_t images_bytes, cache_bytes;
};

/* One line of an image pull. */
struct engine_pull_line {
	char layer[JACO_NAME_MAX + 1];
	char status[ENGINE_TEXT_BYTES];
	char error[ENGINE_TEXT_BYTES]; /* "" unless the pull failed */
	uint64_t done_bytes, total_bytes;
};

static inline bool engine_container_is_up(const struct engine_container *c)
{
	return c->state == ENGINE_RUNNING || c->state == ENGINE_PAUSED ||
	       c->state == ENGINE_RESTARTING;
}

/* Edits in place a text that may be repeated to users.  @deployment: NULL if it is not known. */
struct engine_filter {
	void (*edit)(void *ctx, const char *deployment, char *text); /* NULL: none */
	void *ctx;
};
