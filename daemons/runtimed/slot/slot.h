/* SPDX-License-Identifier: Apache-2.0
 *
 * slot.h - holds the desired, observed and in-progress state of one local replica generation. */
#pragma once

#include <sys/queue.h>

#include "daemons/runtimed/decide/last_output.h"
#include "daemons/runtimed/decide/plan.h"
#include "daemons/runtimed/slot/pressure.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/digest.h"
#include "libjaco/io/life.h"

struct diagnose;
struct procfs_listeners;
struct once;
struct port_watch;
struct probe;
struct slot;

#define SLOT_GROUP_BYTES 256

struct slot_lease {
	char network[JACO_NAME_MAX + 1]; /* compose name */
	uint32_t address, gateway;       /* host byte order */
	struct jaco_cidr subnet;
	char address6[JACO_ADDR_MAX], gateway6[JACO_ADDR_MAX], subnet6[JACO_CIDR_MAX]; /* or "" */
	char bridge[JACO_BRIDGE_NAME_BYTES];
	uint64_t revision; /* of the subnet record */
};

/* fence.h */
struct slot_fence {
	int64_t ms;           /* fence_ms of the record; 0: no fence */
	bool was_free;        /* a current view showed no fence */
	int64_t allowed_ms;   /* monotonic: how long it may run before the first confirmation */
	int64_t sent_ms;      /* monotonic: when the last read was sent */
	int64_t confirmed_ms; /* monotonic: when the last confirmed read was sent; 0: none yet */
	int64_t answered_ms;  /* the same for the last answered one, whatever its record said */
	bool has_failed;      /* the last read that ended did not confirm it */
	bool is_denied;       /* the last answer did not confirm it */
	int64_t probed_ms; /* monotonic: when this node's raftd was last asked for a sign of life */
	int64_t alive_ms, silent_ms; /* monotonic: when it last gave one, and failed to */
	int64_t permit_ms;    /* the time in its permit; 0: not written yet; -1: removed */
	bool is_start_due;    /* in this visit, its start waits for the watchdog */
	bool is_paused;       /* by this node, or that has been requested: reconcile/pause.h */
	bool was_killed;      /* the watchdog ended its last run */
	struct jaco_pending *call, *probe;
};

/* hooks.h */
struct slot_hooks {
	struct engine_call *call;
	size_t at;                       /* index of the running hook */
	bool is_failed;                  /* post_start failed in the current run */
	void (*then)(struct slot *slot); /* called after pre_stop; NULL for post_start */
	struct last_output output;
};

/* reconcile/expected.h */
struct slot_expected {
	bool is_found; /* all of its data, since its container last ran */
	bool had_container;
	char missing[JACO_PLACE_MAX + 1]; /* what the last look did not find; "": nothing */
	char place[JACO_PLACE_MAX + 1];   /* what is looked for */
	int64_t since_ms, retry_ms;       /* monotonic: when this look began, and when to go on */
	int64_t created_ms;               /* label of that volume */
	int64_t surveyed_ms;              /* the start of its container that survey.c knows */
};

/* Resource usage of the container. */
struct slot_usage {
	uint64_t round; /* last round in which it was sampled; 0: none yet */
	uint64_t cpu_ns, memory_bytes;
	int64_t seen_ms; /* monotonic: time of the sample */
	bool is_known;
};

/* Out-of-memory kills, oom.h. */
struct slot_oom {
	uint64_t seen;   /* last value of the current cgroup's counter */
	uint32_t kills;  /* while the container kept running */
	int64_t wall_ms; /* time of the last kill; 0: never */
	bool is_read;
	uint64_t machine; /* the machine's counter then: until it changes, there is nothing new */
};

/* change/work.h, which must tell what a program does for its checks from what it does by itself. */
struct slot_watcher {
	void (*before_check)(struct slot *slot);
	void (*after_check)(struct slot *slot, int64_t took_ms, bool is_late);
	void (*end)(struct slot *slot);
};

/* What slot.c and run.c keep about all slots. */
struct slots {
	struct jaco_strmap by_id; /* the first slot of each replica */
	unsigned n_starting;
};

struct slot {
	struct jaco_life life;
	TAILQ_ENTRY(slot) entry;
	struct runtimed *rt;
	struct slot *sibling; /* the next generation of the same replica on this node */

	/* reconcile/agenda.h */
	TAILQ_ENTRY(slot) awake;
	bool is_awake;           /* it is in that list */
	bool is_woken;           /* since its last visit began */
	bool is_visited;         /* in the current pass */
	bool is_idle;            /* that visit found nothing to do or to wait for */
	bool is_queued;          /* it waits only because too many containers are starting */
	struct jaco_timer timer; /* its next deadline */

	/* memory.h */
	LIST_ENTRY(slot) unsaved;
	bool is_unsaved;
	uint64_t saved_hash;

	/* identity */
	char id[JACO_REPLICA_ID_BYTES];
	uint32_t generation;
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	char service_name[JACO_NAME_MAX + 1];
	bool has_index;
	uint64_t index;

	/* desired state */
	enum plan_intent intent;
	bool is_held;      /* prepare, but do not start yet */
	bool is_done;      /* the cluster has recorded its completion */
	bool ran_before;   /* in an earlier generation, with this spec */
	bool is_early;     /* so it has started without a dependency, which is still down */
	bool is_once;      /* one-off container, oneoff/once.h; never published */
	struct once *once; /* its command; NULL once the client has gone */
	bool is_filling;   /* one-off container that mounts only new volumes, or none */
	bool has_no_data;  /* one-off container that only uses the storage of backups */
	uint64_t revision;
	bool has_recalled_secrets; /* prepare/files.h */
	uint64_t secrets_of; /* revision of its secrets, prepare/files.h; 0: unknown */
	uint64_t secrets_at; /* asked_at when they were last found to be current */
	char secrets_fetched[JACO_SHA256_TEXT_BYTES]; /* their digest at the last request */
	uint64_t asked_at;   /* store revision of the last change to the deployment */
	uint64_t epoch;      /* of its data, see libjaco/rules/data.h */
	char spec_hash[JACO_HASH_MAX + 1];
	char image[JACO_IMAGE_MAX + 1];
	char content[JACO_IMAGE_MAX + 1]; /* image of its peers, image/content.h; or "" */
	uint64_t asked;                   /* wall time of the last apply */
	bool is_asked_by_user;            /* that apply is not an automatic one */
	bool may_retry;                   /* that apply starts it again if it has failed */
	/* a new revision keeps this container, but schedd or its dependencies lag behind that */
	bool is_behind;
	struct slot_fence fence;
	char group[SLOT_GROUP_BYTES]; /* of the last run, cgroup.h; "": unknown */
	bool is_group_sought;
	struct slot_oom oom;
	uint64_t load_cpu_us; /* of its cgroup at the last sample, telemetry/load.c; 0: none */
	uint64_t reserved_bytes; /* by a backup job, for its copy */
	bool is_begun;                /* this process asked the engine to start it */
	uint64_t drain_until_wall_ms; /* 0: use the service's drain time */
	int64_t drain_since_ms;       /* monotonic; 0: not draining */
	const struct spec *spec;      /* refreshed at every visit */
	const struct jaco_service *service;

	/* observed state */
	bool has_container;
	bool is_listed;    /* c.id is in the engine's list, and not inspected yet */
	bool is_seen;      /* in the current listing */
	bool is_planned;   /* its state is known and may be published */
	bool is_read;      /* its desired state is known */
	bool is_made_here; /* created by this process, so known to be complete */
	bool was_stopped_outside; /* its last run, for example by a reboot */
	int64_t copied_wall_ms;   /* obs_gen.copied */
	bool was_exited; /* before the start; saved because the start event may precede the reply */
	struct engine_container c;
	char made_of[JACO_IMAGE_MAX + 1]; /* digest or id of the container's image */
	bool is_image_pending;            /* the engine is being asked for that */
	bool is_tag_fresh;                /* it is looked up anew for the next container */
	int64_t pin_due_ms;               /* earliest next deploy.pin */
	uint64_t answered;                /* wall time of the last handled apply */
	uint64_t follow_skipped;          /* identifies a change of its tag that needs no rollout */
	struct engine_call *inspect;
	bool inspect_again;
	bool is_misplaced;  /* the container has an outdated address and is recreated */
	bool needs_inspect; /* a probe failed: inspect for a lost network in the next pass */
	struct health_rule rule;
	uint64_t rule_of;                    /* its revision */
	struct health_image_port image_port; /* of the last run that showed it */
	struct health_image_port inherited;  /* the same of other containers, exposed.h */
	bool has_inherited;                  /* they were looked for */
	bool has_health_begun; /* health checking has begun for the current run */
	int64_t attended_ms;   /* monotonic; attended.h */
	bool is_bad_counted;   /* the current health failure was charged to the budget */
	bool is_exit_expected; /* we stopped it */
	bool has_stop;         /* somebody else did, stopped.h */
	bool is_name_taken;    /* the plain name is in use: append the generation */
	bool is_exit_counted;  /* the current exit has been processed */
	bool is_watched;       /* the event stream covers the current run */
	bool has_lost_engine;  /* the event stream ended during that run, or its shutdown */
	int64_t killed_ms;     /* monotonic: last external signal; 0: none */
	int64_t ended_ms;      /* monotonic: when the last exit was observed */
	bool has_ended;        /* the last run exited on its own */
	bool is_cut_short;     /* the last run was interrupted and must be repeated */
	struct slot_usage usage;
	struct last_output output; /* of the last failed run */
	struct engine_call *output_call;
	int64_t up_since_ms;     /* monotonic: when the run was first observed */
	int64_t image_wanted_ms; /* monotonic: when this generation first needed its image */
	int64_t fetched_wall_ms; /* when the image became available */
	int64_t created_wall_ms; /* when this process created the container; 0: it did not */
	struct pressure_look load; /* while its check times out */
	struct probe *probe;
	struct jaco_timer probe_timer;
	struct diagnose *diagnose; /* diagnose.h; NULL: its requests do not fail */
	struct port_watch *port_watch; /* port_watch.h; NULL: it has no ports */
	struct {
		struct procfs_listeners *former; /* NULL: there is nothing to compare */
		int64_t next_ms;
		bool has_looked, is_found;
	} stray;            /* stray.h */
	uint64_t logged_ns; /* wall: log lines up to here were sent to otlp_endpoint; 0: disabled */
	struct slot_hooks hooks;
	struct slot_expected expected;
	struct outside *outside; /* outside/outside.h; NULL before its first visit */
	void (*end_outside)(struct slot *slot);
	struct slot_watcher *watcher; /* NULL: its work is not watched */
	int64_t ready_ms; /* wall: when its container was first healthy; 0: not known */

	/* work in progress */
	enum plan_step busy;
	struct engine_call *call;
	struct jaco_pending *rpc;
	size_t edit_at; /* the next file for prepare/edits.h */
	void (*prepared)(struct slot *slot, const struct jaco_err *err); /* callback for prepare/ */
	struct jaco_buf last_log; /* for telemetry/log_archive.h, with its callback */
	void (*after_log)(struct slot *slot);
	size_t at; /* index of the network that the step is working on */
	struct jaco_err step_error;
	char kept[256];                            /* as in obs_gen; "": none */
	char start_error[JACO_ERR_TEXT_MAX];       /* until one start succeeds */
	char made_name[JACO_CONTAINER_NAME_BYTES]; /* name in the last create request */
	struct jaco_buf request; /* that creates it, until the result is compared with it */
	bool is_create_late; /* the create request timed out, but may still succeed */

	size_t n_leases;
	struct slot_lease leases[JACO_NETWORKS_PER_SERVICE];
	bool has_leases;

	struct replica r;
};

/* Have the next pass visit @slot. */
void slot_wake(struct slot *slot);

/* The same, and ask for that pass: something has happened to this slot. */
void slot_poke(struct slot *slot);

/* The first slot of replica @id, which leads to its siblings; NULL: none. */
struct slot *slot_first(const struct runtimed *rt, const char *id);

struct slot *slot_find(struct runtimed *rt, const char *id, uint32_t generation);
/* Find a slot by the id of its container, inspected or only listed. */
struct slot *slot_find_container(struct runtimed *rt, const char *container_id);

/* The manifest's name for the engine network @engine_name; NULL if it is not the deployment's. */
const char *slot_network(const struct slot *slot, const char *engine_name);

/* The manifest's name of a network that the running container was disconnected from; NULL: none. */
const char *slot_lost_network(const struct slot *slot);

/* True if this node has lost a subnet in which the slot has a lease.  A node that is removed and
 * added again gets new subnets. */
bool slot_has_lost_lease(const struct slot *slot);

/* True if the running container's address differs from its lease.  Its subnet then belongs to
 * another node, or soon will. */
bool slot_has_old_address(const struct slot *slot);

/* The container's IPv4 address in @network (the manifest's name); 0: none. */
uint32_t slot_address_in(const struct slot *slot, const char *network);

/* The container's IPv6 address in @network; NULL: none. */
const char *slot_address6_in(const struct slot *slot, const char *network);

/* True if exit status 0 completes the replica, so that it is not restarted. */
bool slot_is_zero_final(const struct slot *slot);

/* The key of the replica's record. */
void slot_format_key(const struct slot *slot, char out[static JACO_KEY_MAX]);

/* The address in the first network, 0 when it has none. */
uint32_t slot_address(const struct slot *slot);

/* True if the container is running, or is being started and may already run. */
bool slot_may_run(const struct slot *slot);

/* The engine's name of the anonymous volume number @i of its container. */
void slot_name_anonymous(const struct slot *slot, size_t i,
			 char out[static JACO_REPLICA_VOLUME_BYTES]);

enum jaco_writer {
	JACO_WRITER_NO,
	JACO_WRITER_READS, /* it would keep the old directory if that were exchanged */
	JACO_WRITER_MAYBE, /* its service is unknown: wait for it, but do not stop it */
	JACO_WRITER_YES,
};

/* What it does with @data, a volume or a host directory of @deployment. */
enum jaco_writer slot_writes(const struct slot *slot, const char *deployment, const char *data);

/* True if a switch has replaced data that it mounts: its writes would be lost. */
bool slot_is_replaced(const struct slot *slot);

/* True if it has its own addresses: its network mode is not host, none or another container's. */
bool slot_needs_addresses(const struct slot *slot);

/* Is it the idle container of a standby, perhaps of an earlier runtimed? */
bool slot_is_standby(const struct slot *slot);
