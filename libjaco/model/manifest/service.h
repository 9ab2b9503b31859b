/* SPDX-License-Identifier: Apache-2.0
 *
 * service.h - one service of a deployment, typed: the compose keys that shape its container and the
 * overlay keys that shape its place.
 *
 * All memory belongs to the arena given to jaco_manifest_load().  Texts are NUL-terminated UTF-8;
 * a NULL text, an `is_set` of false, JACO_TRI_UNSET and an empty list all mean "not written: leave
 * it to the image or the engine".  Lists whose order means nothing are sorted, so equal manifests
 * give equal structs. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/limits.h"
#include "libjaco/model/manifest/finding.h"
#include "libjaco/model/enums.h"

struct jaco_strings {
	const char **items;
	size_t n;
};

/* command and entrypoint: not written (image's own), or a list that may be empty ("clear it"). */
struct jaco_argv {
	bool is_set;
	const char **items;
	size_t n;
};

struct jaco_pair {
	const char *key;
	const char *value; /* "" for an empty value; NULL never appears in a loaded manifest */
};

/* Sorted by key, keys unique. */
struct jaco_pairs {
	struct jaco_pair *items;
	size_t n;
};

struct jaco_opt_i64 {
	bool is_set;
	int64_t value;
};

enum jaco_tri { JACO_TRI_UNSET, JACO_TRI_FALSE, JACO_TRI_TRUE };

enum jaco_proto { JACO_PROTO_TCP, JACO_PROTO_UDP }; /* as enum jaco_protocol has them */
const char *jaco_proto_name(enum jaco_proto proto); /* "tcp", "udp" */

/* One port, or a range of them one to one.  A range is in one piece where a service publishes more
 * than JACO_PORTS_PER_SERVICE ports; else it is expanded, one struct per pair. */
enum jaco_port_mode {
	JACO_PORT_EXPOSED, /* "80": documents a container port, publishes nothing */
	JACO_PORT_CLUSTER, /* "8080:80", mode ingress: a listener on every node */
	JACO_PORT_HOST,    /* "IP:8080:80", mode host: on the replica's own node only */
};
struct jaco_port {
	enum jaco_port_mode mode;
	enum jaco_proto proto;
	uint16_t target;     /* in the container */
	uint16_t published;  /* on nodes; 0 for JACO_PORT_EXPOSED */
	uint16_t more;       /* of a range: so many follow, published and target; else 0 */
	uint16_t last;       /* "8000-8005:80": until resolved, any up to this one; else 0 */
	uint16_t written;    /* @published as in the compose file, before publish: */
	const char *host_ip; /* JACO_PORT_HOST only: address to bind, NULL = all */
	bool is_ipv4_only;   /* written with 0.0.0.0: all IPv4 addresses, and no IPv6 */
	bool is_unpublished; /* of ports:, without a host port: compose would choose one */
	struct jaco_pos pos;
};

/* The first number that two published ports or ranges share; 0: none. */
uint16_t jaco_port_shared(const struct jaco_port *a, const struct jaco_port *b);

/* Is @port published at a loopback address, which every node has for itself? */
bool jaco_port_is_loopback(const struct jaco_port *port);

/* Format of a remedy: the service, the written port, and its new number or "off". */
#define JACO_PORT_ADVICE "merge into jaco.yaml: services: [{name: %s, publish: {%s%u: %s}}]"

/* "8080", "10000-20000": @more ports follow @first. */
const char *jaco_port_text(uint16_t first, uint16_t more, struct jaco_arena *arena);

/* Published on TCP 80 or 443, where JACO's ingress listens. */
bool jaco_port_is_of_ingress(const struct jaco_port *port);

enum jaco_mount_type {
	JACO_MOUNT_BIND,
	JACO_MOUNT_VOLUME, /* named; anonymous when source is NULL */
	JACO_MOUNT_TMPFS,
	JACO_MOUNT_IMAGE, /* the files of another image, read-only */
};

/* A directory next to the compose file that containers write to.  It is data, like a volume. */
struct jaco_directory {
	const char *name;   /* for commands: "db-data" */
	const char *source; /* relative to jaco.yaml: "./db/data" */
	const char *path;   /* on the node */
	const char *seed;   /* the image with its files from Git; NULL: none */
	bool is_edited;     /* these have changed since its first revision */
	struct jaco_pos pos;
};

/* Precedes its name in the key of the record of its move, since a volume may get that name. */
#define JACO_DIRECTORY_MARK "_"

struct jaco_mount {
	enum jaco_mount_type type;
	const char *source; /* bind: absolute host path; volume: compose key; NULL: anonymous;
			       image: its reference */
	const char *engine_name; /* volume: the engine's name ("jaco_shop_data"); else NULL */
	const char *target;      /* absolute path in the container, cleaned */
	bool is_external;        /* volume: must exist already */
	bool is_remote;          /* volume: a file server has it */
	bool is_covered;         /* volume: anonymous, and named by the cluster to protect it */
	bool is_withdrawn;       /* covered: the file had it; now only the image may declare it */
	bool is_sent;            /* image: it has files that the client sent (imageref.h) */
	const struct jaco_directory *directory; /* bind: the one that contains the source */
	const char *written_at; /* bind in a preview: where its writer has a volume instead */
	bool read_only;
	bool no_copy;            /* volume.nocopy */
	const char *subpath;     /* volume.subpath, image.subpath */
	const char *propagation; /* bind.propagation: rprivate, rslave, ... */
	const char *selinux;     /* "z" or "Z" */
	bool create_host_path;   /* bind: make a missing source directory (short form: true) */
	struct jaco_opt_i64 tmpfs_bytes;
	struct jaco_opt_i64 tmpfs_mode; /* permission bits */
	uint32_t order;			/* as written: of two for one target the last counts */
	struct jaco_pos pos;
};

/* `tmpfs:` key: target and the engine's option text ("size=64m,mode=1777"), "" for none. */
struct jaco_tmpfs {
	const char *target;
	const char *options;
};

struct jaco_device {
	const char *source; /* on the host; CDI names ("nvidia.com/gpu=all") have no target */
	const char *target;
	const char *permissions; /* "rwm" unless written */
	bool is_cdi;
};

/* Docker's HostConfig.DeviceRequests (gpus, deploy.resources.reservations.devices). */
struct jaco_device_request {
	const char *driver; /* NULL: engine's choice */
	int64_t count;      /* -1 all; 0 when device_ids are given */
	struct jaco_strings device_ids;
	struct jaco_strings capabilities;
	struct jaco_pairs options;
};

struct jaco_ulimit {
	const char *name;
	int64_t soft; /* -1 unlimited */
	int64_t hard;
};

struct jaco_blkio_device {
	const char *path;
	uint64_t value; /* bytes/s, operations/s or weight */
};
struct jaco_blkio_list {
	struct jaco_blkio_device *items;
	size_t n;
};
struct jaco_blkio {
	uint16_t weight; /* 0 = unset */
	struct jaco_blkio_list weight_device;
	struct jaco_blkio_list read_bps, write_bps, read_iops, write_iops;
};

/* healthcheck: of compose, run by the engine. */
enum jaco_health_kind {
	JACO_HEALTHCHECK_INHERIT,  /* not written, or only timings: the image's test */
	JACO_HEALTHCHECK_DISABLED, /* disable: true, or test NONE */
	JACO_HEALTHCHECK_CMD,      /* argv */
	JACO_HEALTHCHECK_SHELL,    /* argv[0] is a command line for the container's shell */
};
struct jaco_healthcheck {
	bool is_set;
	enum jaco_health_kind kind;
	struct jaco_strings test; /* without the leading CMD, CMD-SHELL */
	struct jaco_opt_i64 interval_ms, timeout_ms, start_period_ms, start_interval_ms;
	struct jaco_opt_i64 retries;
};

/* health: of jaco.yaml, run by runtimed; absent: the compose file's check, or a port. */
enum jaco_probe_kind { JACO_PROBE_NONE, JACO_PROBE_HTTP, JACO_PROBE_TCP, JACO_PROBE_CMD };
struct jaco_probe {
	enum jaco_probe_kind kind;
	const char *path;                /* http */
	uint16_t port;                   /* http, tcp; 0: first routed, published or exposed port */
	uint16_t expect_min, expect_max; /* http status, 200..399 unless written */
	struct jaco_strings command;     /* cmd */
	int64_t interval_ms, timeout_ms; /* 2000 and 5000 unless written */
	uint32_t retries;                /* failures in a row until degraded; 3 unless written */
	bool is_left_running;            /* restart: false, whoever asks: unhealthy, it runs on */
	bool is_restarted;               /* restart: true, also for a database */
	bool is_written;                 /* health: is in jaco.yaml, if only with restart: */
};

/* as enum jaco_depend_condition has them */
enum jaco_condition {
	JACO_CONDITION_STARTED,
	JACO_CONDITION_HEALTHY,
	JACO_CONDITION_COMPLETED,
};
const char *jaco_condition_name(enum jaco_condition condition); /* "service_started" */
struct jaco_dependency {
	const char *service;
	enum jaco_condition condition;
	bool required;
	bool restart;
	bool is_implied; /* by links: and the like, which only give an order to start in */
	struct jaco_pos pos;
};

struct jaco_attachment {
	const char *network;         /* name in the deployment ("_default", "front") */
	struct jaco_strings aliases; /* extra names of the service in this network */
	const char *mac_address;
	uint32_t address;     /* ipv4_address that it is to keep; 0: any */
	const char *address6; /* ipv6_address that it is to keep, canonical; NULL: any */
	struct jaco_pos address_pos, address6_pos;
	int64_t priority;
	int64_t gw_priority;
	struct jaco_pairs driver_opts;
	struct jaco_pos pos;
};

/* configs: and secrets: as files in the container; so is what volumes: has with content:. */
struct jaco_file {
	const char *name; /* key under top-level configs or secrets */
	bool is_secret;
	bool is_kept;            /* a mount that containers change, data/edits.h */
	bool is_read_only;       /* with is_kept: only the containers of other mounts do */
	const char *source;      /* with is_kept: in the project, "./a.yml"; NULL for content: */
	bool is_external;        /* content is `jaco secret` value engine_name of this deployment */
	const char *engine_name; /* top-level name:, else name */
	const char *target;      /* absolute path in the container */
	const char *uid, *gid;   /* NULL: 0 */
	uint32_t mode;           /* permission bits; 0444 unless written */
	const uint8_t *content;  /* literal bytes once folded by the client; NULL when external */
	size_t content_bytes;
	const char *sealed;    /* a secret as it is stored: raftd has the content */
	const char *domain;    /* of a certificate, which raftd has; name is one of the two below */
	const char *host_path; /* file: not folded yet (client side only); NULL afterwards */
	struct jaco_pos pos;
};
#define JACO_COPY_DOMAIN "copy.invalid" /* belongs to nobody, and its certificates are untrusted */
#define JACO_FILE_CHAIN "fullchain.pem"
#define JACO_FILE_KEY   "privkey.pem"

/* A command run in the container, once it has started or before it stops. */
struct jaco_hook {
	struct jaco_strings command;
	const char *user, *working_dir; /* NULL: those of the container */
	bool privileged;
	struct jaco_pairs environment; /* over that of the container */
};
struct jaco_hooks { /* in their order */
	struct jaco_hook *items;
	size_t n;
};

struct jaco_logging {
	const char *driver; /* NULL: default of JACO (json-file, 10 MB x 3) */
	struct jaco_pairs options;
};

enum jaco_network_mode {
	JACO_NETMODE_NETWORKS, /* attachments[] */
	JACO_NETMODE_NONE,
	JACO_NETMODE_HOST,
	JACO_NETMODE_SERVICE, /* shares network_service's namespace, same node */
};

enum jaco_restart_kind {
	JACO_RESTART_ALWAYS, /* default; unless-stopped and any */
	JACO_RESTART_ON_FAILURE,
	JACO_RESTART_NO,
};
struct jaco_restart {
	enum jaco_restart_kind kind;
	bool is_set;           /* written in compose */
	bool obeys_stop;       /* unless-stopped */
	uint32_t max_attempts; /* 0: without end */
};

enum jaco_pull_policy { JACO_PULL_MISSING, JACO_PULL_ALWAYS, JACO_PULL_NEVER };

struct jaco_resources {
	struct jaco_opt_i64 nano_cpus;    /* limit; 1e9 = one CPU */
	struct jaco_opt_i64 memory_bytes; /* limit */
	struct jaco_opt_i64
		memory_reservation; /* bytes; HostConfig.MemoryReservation and scheduling */
	struct jaco_opt_i64 reserved_nano_cpus; /* scheduling only */
	struct jaco_opt_i64 memswap_bytes;      /* -1 unlimited */
	struct jaco_opt_i64 mem_swappiness;     /* 0..100 */
	struct jaco_opt_i64 pids;               /* -1 unlimited */
	struct jaco_opt_i64 cpu_shares, cpu_quota_us, cpu_period_us, cpu_rt_runtime_us,
		cpu_rt_period_us;
	const char *cpuset;
};

/* build: is never run by apply; it tells which image a service without image: has. */
struct jaco_build {
	bool is_set;
	const char *context, *dockerfile, *target;
	struct jaco_pairs args;
};

const char *jaco_placement_name(enum jaco_placement placement); /* "spread" */

/* node.hostname == n1; node.labels.disk != ssd; node.platform.arch == arm64 */
enum jaco_constraint_subject {
	JACO_CONSTRAINT_HOSTNAME,
	JACO_CONSTRAINT_LABEL,
	JACO_CONSTRAINT_ARCH,
};
struct jaco_constraint {
	enum jaco_constraint_subject subject;
	const char *label; /* for LABEL */
	bool is_negated;
	const char *value; /* arch in the engine's spelling: amd64, arm64 */
	struct jaco_pos pos; /* file NULL: platform: says so */
};

struct jaco_rollout {
	enum jaco_rollout_order order; /* resolved: stop-first when stateful unless written */
	bool order_is_set;
	uint32_t parallel;        /* 0: all at once */
	int64_t timeout_ms;       /* 10 min, or what the healthcheck gives a start */
	int64_t patience_ms;      /* 60 s, or the timeout as written: for all but a first start */
	int64_t drain_ms;         /* 10 s */
	bool drain_is_written;    /* then connections to published ports are waited for, too */
	int64_t monitor_ms;       /* 5 s */
	int64_t delay_ms;         /* 0 */
	double max_failure_ratio; /* 0 */
	enum jaco_on_failure on_failure;
	bool on_failure_is_written, monitor_is_written, timeout_is_written;
};

/* A key that needs a token with allows_privileged. */
struct jaco_gate {
	const char *key; /* "privileged", "volumes[2]", "cap_add" */
	const char *why; /* "bind mount of /var/run/docker.sock" */
	struct jaco_pos pos;
	/* It only leads out of the deployment: whoever acts on the whole cluster needs no right. */
	bool is_of_scope;
	bool is_of_node; /* and to files of the nodes: so every token needs it */
	bool is_of_engine; /* only the engine acts on it: the container itself gains nothing */
	const char *bound; /* the source of a bind mount that is_of_scope; else NULL */
	const char *owner; /* the deployment that it leads to, whose tokens may use it; or NULL */
};

/* Does a token without the right to run privileged services have to do without it?
 *
 * @scope  the deployments of the token; NULL: all */
bool jaco_gate_is_shut(const struct jaco_gate *gate, const struct jaco_strings *scope);

/* May a token for all deployments mount the clean @path of a node without that right?
 *
 * @deployment  that mounts it; NULL: any */
bool jaco_gate_is_free_path(const char *path, const char *deployment);

/* Is a volume with the driver_opts type and o on a file server or in memory?  Both may be NULL. */
bool jaco_gate_is_free_type(const char *type, const char *options);

/* jobs: of jaco.yaml: a service that runs at its times, and not between them. */
struct jaco_job {
	const char *schedule; /* jaco_cron_parse() takes it; or JACO_CRON_OLDER_DATA */
	const char *timezone; /* "UTC" unless written */
	enum jaco_overlap overlap;
	bool skips_missed;
	bool is_hourly;     /* a backup that also runs every hour, while that is cheap */
	int64_t timeout_ms; /* 0: none */
	uint32_t retries;
	struct jaco_pos pos, timezone_pos;
	const struct jaco_dependency *needs; /* depends_on of its service; a run wakes these */
	size_t n_needs;
};

/* What a backup job saves: a volume, mounted at JACO_BACKUP_DATA, or data from runtimed. */
enum jaco_backup_kind { JACO_BACKUP_VOLUME, JACO_BACKUP_DUMP, JACO_BACKUP_STATE };
struct jaco_backup {
	enum jaco_backup_kind kind;
	bool is_drill; /* test the newest backup instead */
	bool is_still; /* the containers that write to the volume stop while changes are copied */
	bool is_auto;  /* with @is_still: only those of a database */
	bool may_copy; /* a consistent copy is saved; writers stop only if none can be made */
	bool never_stops;    /* stop: false; without stop:, those of a database do */
	bool is_database;    /* the volume is known to hold one */
	bool is_relative;    /* @path is a directory next to the compose file */
	const char *part;    /* name of the volume or service, unique in the deployment */
	const char *path;    /* host directory instead of a volume; or NULL */
	const char *service; /* in whose container @dump runs; or NULL */
	const char *dump;    /* shell command that writes the data to standard output */
	struct jaco_pos pos;
	const char *load, *check; /* read a dump, and judge the result; or NULL */
	const char *configure;    /* before @load: JACO_RECIPE_RESTART in recipe.h; or NULL */
	struct jaco_strings omit; /* what a recipe's load may fail to make, by its printed name */
	const char *recipe;       /* type of the recipe that made the three commands; or NULL */
	const char *own_check;    /* with @recipe: check: as written, a part of @check; or NULL */
	const char *sqlite;       /* path of an SQLite file in the container; or NULL */
	int64_t log_ms;           /* point_in_time: how long the log is kept; 0: it is not saved */
	const char *log_script;   /* with @log_ms: the recipe's script, to follow "action=NAME " */
	bool is_binary_log;       /* it is that of MariaDB or MySQL, which JACO turns on */
	bool is_log_optional;     /* a database that cannot have one is no fault */
	const char *log_obstacle; /* why @log_ms is 0 after all; or NULL */
};
#define JACO_BACKUP_DATA "/data"
#define JACO_BACKUP_COPY "/copy" /* with may_copy: an anonymous volume */
#define JACO_BACKUP_DIR  "/jaco" /* files from runtimed */
#define JACO_BACKUP_RUN  JACO_BACKUP_DIR "/run"
#define JACO_BACKUP_JOB  "backup-" /* begins the job's name; the part follows */
#define JACO_DRILL_JOB    "drill-"  /* the same, of the job that tests its backups */
#define JACO_BACKUP_SHRANK 80 /* exit status: complete, but old backups were not removed */
#define JACO_BACKUP_NO_ROOM 82 /* exit status of a drill: its node lacks disk space */
#define JACO_BACKUP_INTERRUPTED 83 /* exit status: runtimed was restarted during the run */
#define JACO_BACKUP_SKIPPED     84 /* exit status of an hourly run: it would cost too much */
#define JACO_BACKUP_UNCHANGED   85 /* the same: the latest backup has the files as they are */
#define JACO_BACKUP_HOURLY_HOST "jaco-hourly" /* restic's host for the snapshots of such runs */
#define JACO_BACKUP_UPDATE_HOST "jaco-update" /* the same for the run before a release */
#define JACO_BACKUP_UPDATE_MS   60000         /* how long the release waits for that */
#define JACO_BACKUP_IMAGE "restic/restic:0.18.1"
#define JACO_BACKUP_DEPLOYMENT "jaco-backup" /* saves the cluster's state */

/* standby: of jaco.yaml.  Services that share data have one standby, which one of them owns. */
struct jaco_standby {
	enum jaco_standby_kind kind;
	bool fails_over;              /* failover: reschedule */
	int64_t max_loss_ms;          /* the least of its writers; 0: not written */
	struct jaco_strings data;     /* names of volumes, then of directories */
	struct jaco_strings services; /* and jobs that mount any of them */
	bool tail;                    /* a copy of MariaDB or MySQL also gets its binary log */
	const char *obstacle;         /* why such a copy has no tail; or NULL */
};
#define JACO_STANDBY_DATA_MAX 64

struct jaco_service {
	const char *name;
	struct jaco_pos pos;
	const struct jaco_job *job; /* NULL: it runs all the time */
	const char *copy_of; /* of a job: the service whose keys and gates it has; or NULL */
	const struct jaco_backup *backup; /* of a job that runs restic; or NULL */
	char spec_hash[JACO_HASH_MAX + 1]; /* SHA-256 in hex */

	/* what runs */
	const char *image;    /* never NULL; "<deployment>-<service>" when only build: is given */
	struct jaco_pairs images; /* by platform, when it was built for several; else empty */
	const char *platform; /* "linux/arm64" */
	bool is_followed;     /* image ends in the digest that the cluster found for its tag */
	const char *update; /* the digest to which a release has updated its tag; wire/pins.h */
	int64_t sleep_ms;     /* it stops after so long without requests; 0: never */
	bool sleeps_with_dependents; /* with sleep_ms: the ingress has no requests for it */
	int64_t follow_ms;    /* how often the registry is checked for a new one; 0: never */
	enum jaco_pull_policy pull_policy;
	struct jaco_build build;
	struct jaco_argv command, entrypoint;
	struct jaco_pairs environment;
	/* names without a value: the image's is taken away */
	struct jaco_strings environment_unset;
	const char *user, *working_dir, *hostname, *domainname, *mac_address;
	struct jaco_strings group_add;
	struct jaco_pairs labels, annotations;
	bool tty, stdin_open;
	const char *stop_signal;
	struct jaco_opt_i64 stop_grace_ms;
	enum jaco_tri init;
	struct jaco_hooks post_start, pre_stop;

	/* files */
	struct jaco_mount *mounts;
	size_t n_mounts;
	struct jaco_tmpfs *tmpfs;
	size_t n_tmpfs;
	struct jaco_file *files; /* configs and secrets */
	size_t n_files;
	bool read_only;
	struct jaco_pairs storage_opt;

	/* isolation and rights */
	bool privileged;
	struct jaco_strings cap_add, cap_drop, security_opt, device_cgroup_rules;
	const char *ipc, *pid, *uts, *userns_mode, *cgroup, *cgroup_parent, *runtime;
	struct jaco_pairs sysctls;
	struct jaco_ulimit *ulimits;
	size_t n_ulimits;
	struct jaco_device *devices;
	size_t n_devices;
	struct jaco_device_request *device_requests;
	size_t n_device_requests;
	struct jaco_gate *gates;
	size_t n_gates;
	bool is_privileged;        /* a gate is not of scope: admission is an event of the audit */
	bool has_privileged_label; /* label jaco.io/allow-privileged: "true" */

	/* resources */
	struct jaco_resources resources;
	struct jaco_blkio blkio;
	struct jaco_opt_i64 shm_bytes, oom_score_adj;
	bool oom_kill_disable;
	struct jaco_logging logging;

	/* network */
	enum jaco_network_mode network_mode;
	const char *network_service;
	const char *beside; /* on the node of this service: it shares ipc or pid alone; or NULL */
	struct jaco_attachment *attachments; /* sorted by network; empty unless NETMODE_NETWORKS */
	size_t n_attachments;
	struct jaco_port *ports; /* sorted by target, proto, published */
	size_t n_ports;
	uint16_t *expose; /* TCP ports of expose: and ports:, sorted, unique */
	size_t n_expose;
	struct jaco_pairs extra_hosts; /* sorted by name; several addresses joined by "," */
	struct jaco_strings dns, dns_search, dns_opt;
	/* besides the service name, all networks: container_name, links */
	struct jaco_strings dns_names;
	bool has_link_alias; /* its links: give another service such a name */

	/* health and order */
	struct jaco_healthcheck healthcheck;
	struct jaco_probe probe;
	bool is_routed;              /* a route leads to it */
	bool has_binary_log;         /* for point_in_time or a standby: recipe/binary_log.h */
	uint16_t default_probe_port; /* first routed, published or exposed TCP port; 0 none */
	struct jaco_dependency *depends_on; /* sorted by service */
	size_t n_depends_on;
	struct jaco_restart restart;
	bool is_one_shot; /* restart: no, or somebody waits for it to complete */
	bool is_needed;   /* somebody waits for it to run */
	bool must_be_healthy; /* and to pass its check, which may be that of its image */

	/* place */
	uint32_t replicas; /* 0 is legal; meaningless with per_host or GLOBAL */
	uint32_t per_host; /* with JACO_PLACE_HOSTS: this many on each host; 0 unset */
	enum jaco_placement placement;
	bool placement_is_set;     /* the files say how replicas are distributed over nodes */
	struct jaco_pos hosts_pos; /* of the overlay's list */
	struct jaco_strings hosts; /* sorted */
	struct jaco_constraint *constraints;
	size_t n_constraints;
	uint32_t max_replicas_per_node; /* 0: no bound */
	struct jaco_rollout rollout;
	bool failover_stay; /* resolved: stateful services stay unless written */
	bool failover_is_set;
	bool is_single;      /* single: true */
	const struct jaco_standby *standby; /* that it owns; or NULL */
	const char *standby_of; /* the owner of the standby whose data it writes; or NULL */
	bool shares;            /* with standby_of: its containers may run side by side */
	bool proxy_protocol; /* of its published TCP ports */
	const char *reload_signal; /* new contents of secrets replace no container; NULL: they do */
	bool is_stateful;   /* writable named volume or bind */
};

/* Restarts without a minute of running between them before a replica is given up: what compose
 * says, else JACO_RESTART_BUDGET; JACO_RESTART_FOREVER: never. */
#define JACO_RESTART_BUDGET  3
#define JACO_RESTART_FOREVER UINT32_MAX
uint32_t jaco_service_restart_budget(const struct jaco_service *service);

/* Can an exit with 0 be the end of its work?  That of a one-shot service is; and it may be where no
 * restart: says that it is to go on, and nothing that it serves anybody: no port, no healthcheck,
 * no other service that waits for it to be healthy. */
bool jaco_service_may_complete(const struct jaco_service *service);

/* Apart from its data, can a second container of @service start while the first one runs?  Not with
 * a port, an address or a device that only one of them can have. */
bool jaco_service_may_overlap(const struct jaco_service *service);

/* Is its image Traefik, nginx-proxy, caddy-docker-proxy, or a companion of one?  JACO's ingress
 * replaces these. */
bool jaco_service_is_proxy(const struct jaco_service *service);
