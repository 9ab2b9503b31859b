/* SPDX-License-Identifier: Apache-2.0
 *
 * focus.h - plans only the deployments that may need it, with the result of a plan for all.
 *
 * These are the deployments that have changed, and those that wait for the reports of nodes.  The
 * planner gets a world of only them, and to choose a node, the number of other replicas on each.
 * If it needs to know more of those, such as their reservations, its plan is discarded and the
 * whole cluster is planned. */
#pragma once

#include "daemons/schedd/plan.h"
#include "daemons/schedd/world/clock.h"
#include "libjaco/daemon/view.h"

/* Zero-initialized; the view's first changes are everything. */
struct focus {
	struct jaco_changes due;        /* changed, or their last plan is not carried out yet */
	struct jaco_changes active;     /* any report of a node may change their plan */
	struct jaco_changes contenders; /* any change of the desired state may */
	bool has_new_desired;           /* there was such a change since the last plan */
	bool has_new_intent;            /* a user has changed a deployment since the last plan */
	int64_t changed_ms;             /* world.h */
	int64_t full_ms;                /* wall: when all are planned at the latest */
	uint64_t checked_revision;      /* world.h */
	uint64_t n_full, n_services;    /* plans for all, and services planned */
	struct jaco_view subview;
};

struct focus_input {
	const char *self;
	int64_t now_ms, reschedule_after_ms;
	struct clock *clock;
	bool is_clock_new; /* it was stepped, or this node has just become the leader */
	struct world_refusal refusal;
};

/* The sift of the view (view.h). */
void focus_sift(struct focus *focus, struct jaco_view *view, const struct jaco_view_entry *before,
		const struct jaco_view_entry *after);

/* Take the changes of @view, and fill @out_world and @out_plan.  The plan's next_ms holds for the
 * whole cluster.  Returns the view of the deployments that were planned, valid as long as they. */
const struct jaco_view *focus_plan(struct focus *focus, struct jaco_view *view,
				   const struct focus_input *in, struct world *out_world,
				   struct plan *out_plan, struct jaco_arena *arena);

/* Plan the deployments of @planned, a result of focus_plan(), again next time. */
void focus_keep(struct focus *focus, const struct jaco_view *planned);

void focus_fini(struct focus *focus);
