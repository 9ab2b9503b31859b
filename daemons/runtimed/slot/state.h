/* SPDX-License-Identifier: Apache-2.0
 *
 * state.h - defines the state that all parts of the daemon share: the node and its cluster, the
 * engine, the replicas, and the reconcile timers.
 *
 * State that only one module uses is behind its own pointer or list. */
#pragma once

#include <sys/queue.h>

#include "daemons/runtimed/slot/shortage.h"
#include "daemons/runtimed/slot/space.h"
#include "daemons/runtimed/slot/spec.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/engine/engine.h"

struct slot;

TAILQ_HEAD(slot_list, slot);
TAILQ_HEAD(net_list, net);
TAILQ_HEAD(transfer_list, transfer);
TAILQ_HEAD(volume_users_list, volume_users);

/* standby/standby.h */
struct standbys {
	TAILQ_HEAD(, standby) list;
	LIST_HEAD(, pg_cleanup) cleanups;
	struct jaco_timer step;
	bool is_dirty;     /* the report may have changed */
	bool is_published; /* by this process */
	bool is_swept;     /* no files of former standbys are left */
};

/* fence/stale.h */
struct stale {
	char history[128]; /* names the cluster, and tells it from a restored one; "": no hold */
	uint64_t revision; /* of the store, at which the hold began */
};

/* fence/watchdog.h */
struct watchdog {
	struct copier *helper;
	bool is_running;
	bool is_refused;               /* its last failure was no timeout */
	int64_t failed_ms;             /* monotonic; 0: never */
	char fault[JACO_ERR_TEXT_MAX]; /* of a repeated failure */
};

struct runtimed {
	struct jaco_daemon *daemon;
	struct jaco_loop *loop;
	struct jaco_view *view;
	char cluster_id[ENGINE_CLUSTER_BYTES]; /* "" before this node belongs to a cluster */
	bool is_evicted;                       /* removed from the cluster: all replicas stop */
	int64_t opened_ms;                     /* monotonic */

	struct engine *engine;
	bool is_engine_up;           /* connected, events flowing, first listing read */
	bool is_engine_hung; /* a listing is overdue */
	bool was_engine_up;          /* at least once since startup */
	bool was_engine_down;        /* a connection failed or timed out since startup */
	bool may_engine_end;         /* the engine may be shutting down, decide/plan.h */
	int64_t engine_lost_wall_ms; /* when it stopped responding; 0: it responds */
	char engine_error[JACO_ERR_TEXT_MAX];

	struct slot_list slots;
	size_t n_slots;
	struct jaco_strmap slots_by_id; /* the first slot of each replica */
	struct slot_list awake;         /* visited by every pass, reconcile/agenda.h */
	int64_t killed_ms;              /* monotonic: last signal to any container; 0: none */
	unsigned n_starting;
	struct spec_cache specs;

	struct jaco_timer pass; /* a reconciliation is due */
	struct jaco_timer wake; /* the next deadline that belongs to no slot */
	struct jaco_timer later; /* a pass that is not urgent */
	int64_t pause_ms;        /* before the next pass, after a large one */
	int64_t sweep_ms;        /* monotonic: a full pass, which releases what is unused, is due */
	unsigned n_sweeps_due;
	int64_t oom_ms; /* monotonic: when the containers' counters are read next */
	/* for the next pass: */
	bool needs_full_pass;
	bool needs_relisting; /* an inspection failed: list containers again soon */
	bool is_engine_dirty; /* the engine record must be published */

	struct jaco_http *http; /* probes */
	int64_t stalled_ms, stalled_read_ms; /* pressure_waited_ms(), and when it was read */
	struct jaco_client ipamd;
	bool has_ipamd;

	struct observation *observation; /* NULL before this node belongs to a cluster */
	struct memory *memory;
	struct gate_poller *gate_poller; /* while fwd-nft and dnsd are polled directly */
	struct net_list nets;
	struct jaco_strmap nets_by_name;
	LIST_HEAD(, old_proxy) old_proxies;
	LIST_HEAD(, attended) attended;
	struct edits *edits;
	LIST_HEAD(, quote) quotes;
	bool is_files_swept;
	TAILQ_HEAD(, feed) feeds;
	TAILQ_HEAD(, questions) questions;
	struct grant *grant;                   /* NULL before the first pass */
	char backup_repository[JACO_PATH_MAX]; /* last known; a path means a local directory */

	struct images *images;
	struct disk *disk;
	struct shortage shortage;
	struct space space;
	struct origin *origins;
	struct unsaved *unsaved;
	bool may_have_sent_files; /* some deployment, image/sent.h */

	struct volumes *volumes;
	struct survey *survey;
	struct operations *operations; /* NULL until the view is current */
	struct usage_sampler *usage;
	int64_t load_ms;    /* monotonic: the last sample of telemetry/load.c; 0: none */
	double load_busy_s; /* of the node, at that time */
	LIST_HEAD(, loss) losses;
	LIST_HEAD(, former_call) former_calls;
	struct sizes *sizes; /* NULL: volumes are not being measured */
	struct sizes_known *sizes_known;
	struct disk_usage *disk_usage; /* NULL: nobody waits for node.disk */
	TAILQ_HEAD(, log_stream) streams;
	struct log_export *log_export; /* NULL: log lines are not sent */
	TAILQ_HEAD(, session) sessions;
	LIST_HEAD(, volume_import) imports;
	struct transfer_list transfers;
	struct transfer_list filled; /* completed transfers, whose volumes must be kept */
	struct volume_users_list volume_users;
	TAILQ_HEAD(, copier) copiers;
	TAILQ_HEAD(, freezer) freezers;
	TAILQ_HEAD(, change) changes;
	TAILQ_HEAD(, database_query) database_queries;
	TAILQ_HEAD(, unpack) unpacks;
	TAILQ_HEAD(, seed) seeds;
	struct kept *kept;       /* outside/kept.h */
	struct retained *retained; /* outside/retained.h */
	bool has_retained;
	bool is_retained_ending;   /* such a container may be about to release its volumes */
	bool is_looking_outside; /* outside/look.h */
	TAILQ_HEAD(, move_send) move_sends;
	struct stale stale;
	struct resume *resume; /* NULL: this node obeys its fences */
	struct standbys standbys;
	struct archives *archives; /* NULL: no database here has had point_in_time */
	struct watchdog watchdog;

	uint64_t n_starts, n_restarts, n_logs_sent, n_logs_dropped, n_visits;
};

/* Monotonic milliseconds. */
static inline int64_t runtimed_now(const struct runtimed *rt)
{
	return jaco_loop_now(rt->loop).ns / JACO_MS;
}

/* Reconcile the slots that are awake: for events that cannot matter to one that rests. */
static inline void runtimed_poke_awake(struct runtimed *rt)
{
	jaco_timer_arm_if_idle(&rt->pass, rt->pause_ms);
}

/* Reconcile all slots.  Always correct; slot_poke() is cheaper. */
static inline void runtimed_poke(struct runtimed *rt)
{
	rt->needs_full_pass = true;
	runtimed_poke_awake(rt);
}

/* Returns 0 if the engine is up.  Errors: UNAVAILABLE, with the reason. */
int runtimed_need_engine(const struct runtimed *rt, struct jaco_err *err);

/* Set @err to UNAVAILABLE, for calls that are still pending at shutdown. */
int runtimed_shutdown_error(const struct runtimed *rt, struct jaco_err *err);

/* The handlers, one per METHOD row: runtimed_on_<method>(). */
#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f)                                                             \
	int d##_on_##m(struct runtimed *rt, struct jaco_call *call, const struct wire_##in *req,   \
		       struct jaco_err *err);
#include "libjaco/wire/def/runtimed.def"
#include "libjaco/wire/pass_end.h"
