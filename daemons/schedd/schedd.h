/* SPDX-License-Identifier: Apache-2.0
 *
 * schedd.h - the acting half: plans when the world changed and this node leads, commits the plan.
 *
 * One transaction at a time; the next plan is made from a view that has seen it. */
#pragma once

#include "daemons/schedd/focus.h"
#include "daemons/schedd/plan.h"
#include "daemons/schedd/world/clock.h"
#include "libjaco/daemon/daemon.h"

struct schedd {
	struct jaco_daemon *daemon;
	struct jaco_arena arena;     /* of the pass whose plan is being committed */
	struct clock clock;
	bool is_clock_new; /* since the last plan */
	struct focus focus;
	const struct jaco_view *planned; /* the part of the view that @world was made from */
	struct world world;
	struct plan plan;
	bool is_leader;
	struct jaco_pending *leader; /* the stream that says so */
	struct jaco_pending *txn;
	struct jaco_pending *rollback;
	struct jaco_pending *deletion;
	struct jaco_pending *switching;
	struct jaco_pending *promoting;
	size_t n_promotions; /* requested so far */
	struct jaco_time rollback_hold; /* no call before */
	struct jaco_pending *marking; /* what jaco rebalance moves */
	struct jaco_call *asker;      /* of that; NULL: it has gone */
	struct wire_rebalanced *moves; /* its answer, in its arena */
	struct world_refusal rollback_asked, rollback_refused;
	size_t n_done;               /* operations in the running transaction */
	struct jaco_timer wake;      /* time alone changes the plan */
	struct jaco_timer retry;
	struct jaco_timer resubscribe;
	struct jaco_histogram plan_us;
	uint64_t n_ops, n_conflicts, n_failures;
	size_t n_pending;            /* replicas without a node in the last plan for all */
};

#define SCHEDD_INIT ((struct schedd){.daemon = NULL})

extern const struct jaco_service_row schedd_methods[];

int schedd_open(struct schedd *schedd, struct jaco_daemon *daemon, struct jaco_err *err);
void schedd_cleanup(struct schedd *schedd);

/* Follow who leads; after jaco_daemon_subscribe(). */
int schedd_follow_leader(struct schedd *schedd, struct jaco_err *err);

jaco_view_sift_fn schedd_sift;

/* The view changed, or 30 s went by. */
void schedd_on_view(struct jaco_view *view, void *ctx);

void schedd_metrics(void *self, struct jaco_buf *out);
void schedd_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status);
