/* SPDX-License-Identifier: Apache-2.0
 *
 * world.h - everything a scheduling decision depends on, as plain values.
 *
 * Pure.  All strings and arrays are borrowed from whoever filled the world and outlive the pass.
 * Times are wall clock milliseconds: they are stored in records that a later leader reads. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/base/limits.h"
#include "libjaco/model/enums.h"
#include "libjaco/rules/deadline.h"

/* Where a desired replica stands; stored in its record.  Transitions: replace.c. */
enum world_phase {
	WORLD_PENDING,    /* wants a node and has none, or its home is away; code says why */
	WORLD_SETTLED,    /* one generation, which should run */
	WORLD_STARTING,   /* start-first: the new generation starts, the old one serves */
	WORLD_YIELDING,   /* the new one serves, the old one is draining */
	WORLD_PREPARING,  /* stop-first: the new one gets all but its start, the old one serves */
	WORLD_STOPPING,   /* stop-first: the old generation drains; a new one may be prepared */
	WORLD_GATING,     /* stop-first: the new generation runs alone and must become healthy */
	WORLD_MONITORING, /* replaced and healthy, watched for a while */
	WORLD_RETURNING,  /* the new one has failed and ends; then the one before it starts again */
	WORLD_LEAVING,    /* drains, then its record goes */
};

struct wire_fault; /* a message as values; the plans only pass it on */

struct world_node {
	const char *name;
	const char *arch;          /* "amd64"; "" unknown */
	const char *const *labels; /* "key=value" */
	size_t n_labels;
	enum jaco_node_intent intent;
	bool is_absent;   /* it goes down as planned, or is down; place/absence.h */
	bool drain_force; /* what cannot move stays and does not block the drain */
	int64_t drain_started_ms;
	int64_t drain_limit_ms;                 /* without a replica leaving */
	unsigned drain_left;                    /* replicas still to move, as last written */
	int64_t drain_progress_ms;              /* when that last fell */
	const char *drain_code, *drain_message; /* why the last drain was given up */
	int64_t lost_ms;                        /* given up; 0 while it is heard */
	bool has_isolation;                     /* its firewall passed the self-test */
	bool has_engine;                        /* its container engine answers */
	int64_t no_engine_since_ms;             /* when it does not; 0: not known */
	bool is_full;                           /* and has no disk space for anything new */
	bool has_low_disk;                      /* gets standbys only if no other node can */
	bool is_overloaded;                     /* gets replicas only if no other node can */
	bool is_reachable;                      /* by gossip */
	bool is_down; /* its machine has failed unexpectedly, and the timeouts are auto */
	int64_t unreachable_since_ms;           /* when not reachable */
	int64_t back_ms;                        /* since when it is reachable; 0: not known */
	uint64_t cpu_milli, memory_bytes; /* capacity; 0 unknown: reservations are not checked */
	const char **volumes;             /* of deployments that are or were */
	size_t n_volumes;
	unsigned n_unplanned; /* its replicas of deployments that are not in this world */
};

/* An edge of depends_on. */
struct world_depend {
	const char *service;
	enum jaco_depend_condition need;
	bool restarts; /* a restart of the other service is followed by one of this */
};

/* What a service has that runs at its times. */
struct world_job {
	const char *schedule, *zone;
	enum jaco_overlap overlap;
	bool skips_missed;
	bool is_off;        /* it runs only on request */
	int64_t timeout_ms; /* 0: none */
	unsigned retries;
	uint64_t asked; /* moves with `jaco run` */
	bool is_backup;
	bool is_hourly; /* release/hourly.h */
	int64_t update_ms; /* a release has waited for a run since then; 0: none has */
	bool roams; /* a drill that may run on another node than its database */
	const char *const *needs; /* services that a run wakes, and waits for if they have idle */
	size_t n_needs;
};

/* A route whose service or port is new; release/routes.c. */
struct world_route {
	const char *key, *deployment;
	unsigned port;
	const char *from_service; /* another one that still serves it; or NULL */
	bool is_complete;         /* in a plan: no container needs an earlier port either */
};

#define WORLD_SURVEY_MS 3000 /* that a new path waits for the reports of the nodes */

/* A node on which the containers of a service cannot start, rules/needs.h. */
struct world_lack {
	const char *host;
	const char *need; /* "device /dev/ttyUSB0" */
};

struct world_service {
	const char *deployment, *name;
	uint64_t revision;
	uint64_t born;   /* older replicas are of a deployment that was deleted */
	bool is_deleted; /* with its deployment */
	int64_t applied_ms; /* last apply of its deployment */
	int64_t updated_ms; /* its last change of any kind */
	int64_t certified_ms; /* its deployment's certificates arrived no later; 0: it has none */
	bool awaits_job;      /* a service of its deployment does, see rules/older_data.h */
	int64_t prepared_ms;  /* when that wait last ended */
	bool is_stopped; /* with its deployment, or alone while it is asleep */
	bool is_asleep;  /* for want of requests */
	int64_t sleep_ms;    /* without requests before that; 0: never */
	int64_t used_ms;     /* its last request; 0: it may have some now */
	uint64_t written_at; /* identifies the last change of its deployment */
	bool is_retired; /* no longer part of its deployment */
	const char *spec_hash, *image;
	uint64_t nonce; /* moves with `jaco restart` */
	enum jaco_placement placement; /* spread: fewest of the service; pack: fullest node */
	unsigned replicas; /* not for global */
	unsigned per_host; /* for hosts: this many on each; 0: `replicas` over them, one per host */
	const char *const *hosts;
	size_t n_hosts;
	const char *const *constraints; /* "node.labels.disk == ssd" */
	size_t n_constraints;
	const char *platform;             /* "linux/amd64,linux/arm64", "" any */
	unsigned max_per_node;            /* 0 no bound */
	uint64_t cpu_milli, memory_bytes; /* reserved; 0 none */
	const char *const *host_ports;    /* bound on its node: "53/udp", "53/udp@10.0.0.1" */
	size_t n_host_ports;
	bool is_stateful;
	bool has_index;      /* a first replica needs @index, to find its anonymous volumes */
	uint64_t index;
	bool is_single;      /* never containers on two nodes; with is_stop_first, never two */
	bool has_standby;    /* its data may be promoted on another node */
	bool is_promotable;  /* and a drain can count on that */
	bool needs_takeover; /* its primary has failed, and its standby could take over */
	bool fails_over;     /* that would be automatic, and lose changes */
	bool is_rescheduled; /* failover: a stateful one may lose its home and data */
	/* rollout */
	bool is_stop_first;
	unsigned parallel; /* > 0 */
	struct jaco_deadline_timeout timeout;
	int64_t drain_ms, monitor_ms, delay_ms;
	bool drain_is_written; /* connections to published ports have it, too */
	enum jaco_on_failure on_failure;
	bool is_on_failure_written, is_monitor_default;
	unsigned max_failure_permille;
	uint64_t release;           /* the revision, not counting switches of data */
	bool converts;              /* see deployment.converts */
	bool is_built;              /* all new images since previous_revision were built */
	bool has_schema, is_inspectable; /* as in its record */
	uint64_t previous_revision;      /* to which a failure returns; 0 none */
	bool is_undo;               /* the revision takes a failed one back */
	bool is_retry;     /* instead: with values that have yet to work, so it can fail too */
	uint64_t upgraded; /* the revision whose version converts its files; 0: none */
	uint64_t restores;          /* by a rollback, of either kind; 0: a forward release */
	struct world_route *routes; /* those that are pending */
	size_t n_routes;
	const char *canary_of; /* the main service of a route on which it has a weight; or NULL */
	/* restarts */
	const char *network_of; /* the service whose network it shares; "": none */
	const struct world_depend *depends;
	size_t n_depends;
	bool is_one_shot;     /* it is expected to complete; others may too */
	bool is_job;          /* others wait until it has: it takes as long as it takes */
	const struct world_job *job; /* NULL: it runs all the time */
	const char *const *volumes; /* named ones */
	size_t n_volumes;
	bool is_together;     /* its replicas share one copy of them */
	const char *group;    /* of its deployment, rules/sites.h; or NULL */
	bool shares_data;     /* with another service of that group */
	const char *const *holders;   /* the nodes that have its data, rules/sites.h; none: any */
	const char *const *spare;     /* nodes with a copy that a new replica may take up */
	const char *const *preferred; /* nodes with a path that it can do without */
	size_t n_holders, n_spare, n_preferred;
	bool is_tied;         /* only one node has a path that it reads */
	bool is_disposable;   /* it may start without its anonymous volumes */
	bool is_new;          /* it is placed, but has never run */
	const char *rare_need; /* with is_tied: what only that node has; or NULL */
	const struct world_lack *lacks;
	size_t n_lacks;
	bool is_drawn;        /* a running replica moves to the holders too: rules/sites.h */
	int64_t surveyed_ms;  /* until then, nodes may still report a new path of its deployment */
	uint64_t epoch;       /* older containers mount a copy that was replaced, rules/data.h */
	uint64_t next_epoch;  /* for new containers; 0: only their revision names the copies */
	bool awaits_restore;  /* its data is missing, or that of a service that it depends on */
	int64_t restored_ms;  /* when such data was last replaced or given up; 0: never */
	bool offers_backup;   /* a backup job whose data was deleted after its last backup */
	bool lacks_data;      /* a backup job whose data is missing */
};

/* What identifies one container's shape. */
struct world_shape {
	const char *host, *spec_hash, *image;
	uint64_t generation, revision, epoch;
	int64_t placed_ms;
	const char *content; /* the image by digest or id; NULL or "": what its name means */
	int64_t fence_ms;    /* a node that hears nothing for so long has ended it; 0: it runs on */
	int64_t fence_before_ms; /* what its node may still go by, -1: no fence; 0: it knows */
	bool ran_before;         /* a dependency that is down does not block its start */
};

struct world_replica {
	const char *id, *deployment, *service;
	uint64_t index; /* not for global */
	bool is_global; /* id ends in the host name */
	enum world_phase phase;
	int64_t since_ms;         /* phase entered */
	struct world_shape now;   /* the one that should run; host "" while PENDING */
	struct world_shape old;   /* STARTING, YIELDING: runs beside; GATING, MONITORING, RETURNING,
				 * and SETTLED while the rollout goes on: what to go back to; else
				 * generation 0 */
	uint64_t last_generation; /* highest ever used: a number never names two containers */
	uint64_t nonce;           /* of the service when it was last started */
	uint64_t failed_revision; /* it could not be replaced with; 0 none */
	bool moves;               /* it is to make room: jaco rebalance */
	const char *returns_to;   /* the node that it has left for an absence; or NULL */
	bool is_withheld;         /* gets no new requests, since its node goes down */
	uint64_t fails;           /* a generation that gets no requests, release/withhold.c; or 0 */
	bool is_compared;         /* STARTING: it was healthy, and serves beside the old one */
	bool is_suspended;        /* only its fence runs, and that can be cancelled */
	bool is_done;             /* it has completed, and no node has to run it any more */
	const char *failure;      /* why `now` has failed, until the verdict; or NULL */
	const struct wire_fault *fault; /* of @failure, or NULL */
	const char *code, *message; /* PENDING: why */
	const char *near, *hurdle, *unmet; /* so: placement_nearest(), its rule, the constraint */
	uint64_t mod;               /* store revision of the record; 0: not stored yet */
	/* observed, not stored: reachable ingress and DNS nodes that do not yet use `now`, that
	 * have not confirmed the drain of what is draining, and the requests they still have with
	 * it */
	unsigned uses_missing, acks_missing, in_flight;
};

#define WORLD_SLOW_MS    125
#define WORLD_SLOW_STEPS 8
#define WORLD_PORTS_MAX  8

/* A request_sample, summed over ports and nodes. */
struct world_sample {
	uint64_t ok, served, missing, failed, regressed, datagrams;
	uint64_t slow[WORLD_SLOW_STEPS]; /* served after more than WORLD_SLOW_MS << index */
	uint64_t served_clients, failed_clients, slow_clients;
};

/* A port of a container that has had traffic. */
struct world_port {
	uint16_t number; /* 0: the end of the list */
	bool is_udp;
	bool has_answered, has_refused;
};

/* What the ingresses of all nodes report about one container, for the last minute.  Times are
 * on the leader's clock. */
struct world_requests {
	uint64_t ok, failed;
	int64_t first_failed_ms, last_failed_ms;
	int64_t first_ok_ms;  /* its first response without an error, however old; 0: none */
	int64_t span_ms;      /* the longest time between two failures that one ingress has seen */
	bool is_failing;      /* it has not recovered since the last failure */
	unsigned status;      /* of that failure; 0: no response */
	bool has_waiting;     /* some have waited for seconds, and still do */
	int64_t hung_ms;      /* since when it has not responded at all; 0: it does */
	unsigned closed_port; /* of a route; it accepts no connections.  0: none */
	int64_t closed_ms;    /* since when */
	bool is_check_due;    /* its node will check the ports of its routes, but has not yet */
	struct world_sample sample;
	struct world_port ports[WORLD_PORTS_MAX];
};

/* A data_look. */
struct world_look {
	bool is_present, has_failed, is_final;
	int64_t asked_ms;
	uint64_t revision, schema;
	uint32_t format;
	const char *change, *extension; /* or NULL */
	int64_t time_ms;                /* on the leader's clock; 0: it has none */
};

/* What a new container has done in the last 30 seconds: the message `work`. */
struct world_activity {
	bool is_watched, is_young, is_unsure;
	uint32_t cpu_ms;
	bool has_transaction, creates, writes, talks;
};

struct world_observed {
	const char *id, *host;
	uint64_t generation;
	enum jaco_replica_state state;
	int64_t since_ms;
	int64_t ended_ms;  /* of its last run; @since_ms stays while it starts again and again */
	unsigned restarts; /* without 60 s of running in between */
	const char *code, *message;
	const struct wire_fault *fault; /* or NULL */
	bool keeps_data; /* on its node, in volumes that nobody named */
	bool keeps_none; /* it is prepared, and known to have no such volume */
	const char *content; /* its image by digest or id; "" unknown */
	int exit_code;       /* of the last run */
	int64_t fence_ms;    /* that its node goes by; 0: none */
	unsigned failures;   /* by itself, without 60 s of running in between */
	bool is_crashing;    /* it keeps failing, or has failed and is not restarted */
	bool is_revived;     /* its last restart was not its own fault */
	bool is_gone;        /* no process of it is left, and no engine could start one */
	bool lacks_container; /* it was not created, or it was removed */
	bool has_no_check;   /* healthy only means that it runs */
	bool is_unhealthy;   /* its port is open, but the engine has given up on its first check */
	bool is_erring;      /* its program keeps answering its first HTTP check with errors */
	bool is_attended;    /* a user runs a command in it */
	bool listens_elsewhere; /* than at the port of its check */
	bool is_stray;          /* it listens elsewhere than its predecessor did */
	bool is_loopback_only;  /* the port of its check is open only inside the container */
	const char *const *listeners; /* its addresses, if it fails */
	size_t n_listeners;
	const char *errors;   /* its last error lines, if it fails; NULL: none */
	struct world_requests requests;
	struct world_look look;
	int64_t visited_ms; /* since when clients may make it write; 0: no ingress reports any */
	struct world_activity activity;
	/* While it fails in a release: the services of any deployment that it asks for or names. */
	const struct world_service **needs;
	size_t n_needs;
	bool has_neighbours; /* then: it is in a shared network */
};

struct world_run {
	enum jaco_run_state state;
	const char *replica; /* "": it never began */
	int64_t due_ms;      /* 0: by hand, or once more */
	int64_t started_ms, ended_ms; /* 0: it runs */
	const char *host;
	int exit_code; /* -1: there is none */
	unsigned retry;
	const char *message;
	const struct wire_fault *fault; /* or NULL */
};

#define WORLD_RUNS_MAX 20

struct world_hourly {
	int64_t next_ms;      /* 0: none is planned */
	struct world_run run; /* the latest; its replica is NULL if there is none */
	int64_t succeeded_ms;
	unsigned failures; /* since the last backup */
	bool is_slow;      /* the last backup */
	bool is_paused;
	int64_t update_ms, saved_ms, unchanged_ms; /* as in its record */
	const char *shrank;                        /* or NULL */
	const struct wire_fault *shrank_fault;
};

struct world_cron {
	const char *deployment, *service;
	const char *clock; /* "30 3 * * * Europe/Berlin": next_ms follows from it */
	int64_t next_ms;   /* 0: never */
	int64_t retry_ms;  /* 0: not */
	uint64_t asked, passed;
	const char *problem;
	struct world_run *runs; /* oldest first, at most WORLD_RUNS_MAX */
	size_t n_runs;
	int64_t succeeded_ms; /* end of the last successful run; 0: none */
	const char *tested;   /* see drill.h; NULL: it has tested no backup */
	struct world_hourly hourly;
	uint64_t mod;
};

/* How the old replicas served when a rollout began. */
struct world_baseline {
	bool is_set; /* false: requests do not decide this rollout */
	uint64_t ok, failed;
	bool has_closed_port;
};

#define WORLD_TRIAL_MS (INT64_C(5) * 60 * 1000)

struct world_trial {
	uint64_t release; /* 0: none is on trial */
	int64_t began_ms; /* 0: its rollout has not completed */
	bool is_troubled; /* a fault has begun with it */
};

struct world_rollout {
	const char *deployment, *service;
	uint64_t revision;      /* that it brings */
	uint64_t from_revision; /* 0: nothing to go back to */
	enum jaco_rollout_state state;
	int64_t started_ms, since_ms; /* since: last step finished */
	unsigned n_total, n_done, n_failed;
	const char *code, *message; /* why it stopped */
	const struct wire_fault *fault; /* of the container that @message quotes, or NULL */
	const char *host;           /* where its replica failed; may be NULL */
	bool is_overdue;            /* paused until a container that is still starting is healthy */
	bool is_migrated; /* paused because the old release may be unable to use the data */
	const char
		*needs; /* "deployment/service", for lack of which a replica has failed; or NULL */
	uint64_t epoch; /* of the data that its new containers get */
	struct world_baseline baseline;
	struct world_trial trial;
	enum jaco_deadline_symptom symptom; /* of a new container, now or when it failed */
	int64_t deadline_ms;                /* how long that may last */
	uint64_t mod;
};

/* What a service has done to its data, or for a database what was done to it; migration.c. */
struct world_migration {
	uint64_t ran, looked, changed; /* revisions, see rules/migration.h */
	const char *change;            /* in that last one; NULL: not known */
	uint64_t schema, schema_since; /* the last that was seen, and the revision of the first */
	uint32_t format;               /* of @schema */
	uint64_t extended;             /* the last revision with a compatible change of a schema */
	const char *extension;         /* that change */
	int64_t visited_ms; /* the latest visited_ms of its containers, once all have one */
	int64_t asked_ms;              /* for a look at the deployment's data */
};

struct world_counter {
	const char *deployment, *service;
	uint64_t next;
	struct world_migration migration;
	uint64_t mod;
};

/* A service that stops without requests. */
struct world_sleep {
	const char *deployment, *service;
	int64_t since_ms; /* 0: it runs */
	uint64_t of;      /* while written_at is this */
	struct world_shape last; /* what ran when it last stopped; generation 0: unknown */
	uint64_t mod;
};

/* The verdict that outlives runtimed: this generation is not to be restarted any more. */
struct world_restart {
	const char *replica;
	uint64_t generation;
	unsigned count;
	int64_t since_ms;
	const char *reason;
	uint64_t mod;
};

/* raftd will not take this revision back: who asks again hears the same. */
struct world_refusal {
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	uint64_t revision; /* 0: there was none */
	char why[JACO_ERR_TEXT_MAX];
};

struct world_preview {
	const char *deployment;
	int64_t applied_ms, expires_ms;
};

/* What the node of an operation reports about it. */
struct world_work {
	const char *worker; /* NULL: it reports nothing */
	unsigned attempt;
	enum jaco_operation_phase phase;
	bool is_finished;
	uint64_t bytes;
	const char *snapshot, *result, *error; /* NULL: none */
	uint64_t copied;                       /* the time of @snapshot */
	bool keeps, lacks_room;
};

/* A restore, a move or a promotion; operation.h.  Texts are NULL where the record has none. */
struct world_operation {
	const char *deployment;
	uint64_t id;
	enum jaco_operation_source source;
	enum jaco_operation_phase phase;
	const char **names, **volumes; /* of the data in use: in the compose file, in the engine */
	size_t n_volumes;
	bool is_directory, is_clone;
	bool has_hold, exchanges; /* rules/operation.h */
	bool is_orphan; /* its deployment was deleted */
	uint64_t group; /* of a rollback with data; 0: it is on its own */
	const char *const *services;
	size_t n_services;
	const char *const *guests; /* "deployment/service" */
	size_t n_guests;
	const char *node, *from_node;
	bool is_chosen; /* @node is not the user's choice */
	int64_t since_ms;
	int64_t silent_ms; /* since when the runtimed of @node does not respond; 0: it does */
	const char *worker;
	unsigned attempt;
	uint64_t bytes;
	uint64_t switched; /* the epoch of the new data; 0: the old data is in use */
	const char *snapshot, *result, *message;
	uint64_t copied;
	bool is_cleaned, is_dismissed, has_open_loss, is_reverted;
	int64_t patience_ms; /* for its services to start; 0: it does not switch back */
	const char *const *writers;
	size_t n_writers;
	bool abandons, is_lossless; /* of a promotion, as in its record */
	bool is_synchronous;        /* its standby */
	bool is_exchanged;          /* its directories are in place, or it has none */
	const char *database, *service; /* of the restore of a single database; else NULL */
	int64_t exchanged_ms;
	bool keeps, lacks_room;
	int64_t standby_ms; /* a standby that follows @service has its data up to then; 0: none */
	struct world_work work;
	uint64_t mod;
};

struct world {
	int64_t now_ms;
	int64_t reschedule_after_ms; /* < 0: off */
	int64_t changed_ms;          /* of the last change of a deployment that this leader saw */
	bool needs_neighbours;       /* a verdict may depend on other deployments */
	bool has_storage;            /* for backups; also known in a world of some deployments */
	int64_t connected_ms;        /* no former member was reachable after this time */
	struct world_node *nodes;    /* by name */
	size_t n_nodes;
	const uint32_t *node_index;     /* hash of the names: position + 1, 0 free */
	size_t n_node_index;            /* a power of two */
	struct world_service *services; /* by (deployment, name) */
	size_t n_services;
	struct world_replica *replicas; /* by (deployment, service, is_global, index or host) */
	size_t n_replicas;
	struct world_observed *observed; /* by (id, generation) */
	size_t n_observed;
	struct world_rollout *rollouts; /* by (deployment, service) */
	size_t n_rollouts;
	struct world_counter *counters; /* by (deployment, service) */
	size_t n_counters;
	struct world_restart *restarts; /* by replica */
	size_t n_restarts;
	struct world_cron *crons; /* by (deployment, service) */
	size_t n_crons;
	struct world_sleep *sleeps; /* by (deployment, service) */
	size_t n_sleeps;
	struct world_operation *operations; /* in any order */
	size_t n_operations;
	struct world_preview *previews;
	size_t n_previews;
	const char **deleted; /* deployments that are being deleted */
	size_t n_deleted;
	uint64_t checked_revision; /* due times stored up to it are known to fit the clock */
	struct world_refusal refusal; /* the last */
};

/* Put every array into the order named above and index the nodes; call once after filling. */
void world_sort(struct world *world, struct jaco_arena *arena);

/* Look-ups by the sorted keys; NULL when there is none. */
struct world_node *world_node(const struct world *world, const char *name);
const struct world_service *world_service(const struct world *world, const char *deployment,
					  const char *name);
/* The replicas of one service: *@out_n of them from the answer on, by index. */
const struct world_replica *world_replicas(const struct world *world, const char *deployment,
					   const char *service, size_t *out_n);
bool world_has_replicas(const struct world *world, const char *deployment);
const struct world_rollout *world_rollout(const struct world *world, const char *deployment,
					  const char *service);
const struct world_counter *world_counter(const struct world *world, const char *deployment,
					  const char *service);
const struct world_cron *world_cron(const struct world *world, const char *deployment,
				    const char *service);
const struct world_sleep *world_sleep(const struct world *world, const char *deployment,
				      const char *service);
const struct world_restart *world_restart(const struct world *world, const char *replica);

/* What the node that should run (@id, @generation) says of it; NULL when it says nothing. */
const struct world_observed *world_observed(const struct world *world, const char *id,
					    uint64_t generation);

/* The same of the generation that @replica is to run. */
const struct world_observed *world_seen(const struct world *world,
					const struct world_replica *replica);

/* The highest generation of @id that any node still tells of; 0: none. */
uint64_t world_last_generation(const struct world *world, const char *id);

/* Is the container of @shape from before the switch that began @epoch? */
bool world_is_before(const struct world_shape *shape, uint64_t epoch);

/* Has that container the spec and the data that @service should have? */
bool world_is_current(const struct world_service *service, const struct world_shape *shape);

/* Does @service of @deployment use the data of @operation? */
bool world_is_user(const struct world_operation *operation, const char *deployment,
		   const char *service);

/* Does the old shape stand for a container, or only for what to go back to? */
bool world_has_old_container(const struct world_replica *replica);

/* Is the new generation to wait, all but started, for the end of the old one? */
bool world_is_prepared(const struct world_replica *replica);

/* Add the requests of another port, node or container to @sum. */
void world_add_requests(struct world_requests *sum, const struct world_requests *more);

/* Names as they are stored and printed. */
const char *world_phase_name(enum world_phase phase);
bool world_phase_parse(const char *text, enum world_phase *out);
