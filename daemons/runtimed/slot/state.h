/* SPDX-License-Identifier: Apache-2.0
 *
 * state.h - defines the state that all parts of the daemon share: the node and its cluster, the
 * engine, the replicas, and the reconcile timers.
 *
 * State that only one folder uses belongs to a part (part.h). */
#pragma once

#include <sys/queue.h>

#include "daemons/runtimed/slot/part.h"
#include "daemons/runtimed/slot/space.h"
#include "daemons/runtimed/slot/spec.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/engine/engine.h"

TAILQ_HEAD(slot_list, slot);

struct runtimed {
	struct jaco_daemon *daemon;
	struct jaco_loop *loop;
	struct jaco_view *view;
	char cluster_id[ENGINE_CLUSTER_BYTES]; /* "" before this node belongs to a cluster */
	bool is_evicted;                       /* removed from the cluster: all replicas stop */
	int64_t opened_ms;                     /* monotonic */

	struct engine *engine;
	bool is_engine_up;  /* connected, events flowing, first listing read */
	bool was_engine_up; /* at least once since startup */
	char engine_error[JACO_ERR_TEXT_MAX];
	struct jaco_http *http; /* probes and logs */

	struct slot_list slots;
	size_t n_slots;
	struct slot_list awake; /* visited by every pass, reconcile/agenda.h */
	int64_t killed_ms;      /* monotonic: last signal to any container; 0: none */
	struct spec_cache specs;
	struct space space;
	bool has_retained;       /* containers, outside/retained.h */
	bool is_retained_ending; /* one of them may be about to release its volumes */

	struct jaco_timer pass;  /* a reconciliation is due */
	struct jaco_timer later; /* a pass that is not urgent */
	int64_t pause_ms;        /* before the next pass, after a large one */
	/* for the next pass: */
	bool needs_full_pass;
	bool needs_relisting; /* an inspection failed: list containers again soon */
	bool is_engine_dirty; /* the engine record must be published */

	struct parts parts;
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
