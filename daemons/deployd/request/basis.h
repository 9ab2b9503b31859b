/* SPDX-License-Identifier: Apache-2.0
 *
 * basis.h - reads the facts for a decision, from a view that has caught up with raftd.
 *
 * The view opens on first use, so a node that neither leads nor gets such calls holds no copy of
 * the revisions.  It is never saved: a decision must not rest on an old one. */
#pragma once

#include "daemons/deployd/state.h"
#include "libjaco/api/api_facts.h"

/* @err is NULL if facts can be read. */
typedef void basis_fn(void *ctx, const struct jaco_err *err);

struct basis_wait {
	struct deployd *deployd;
	struct jaco_pending *rpc;
	struct jaco_timer retry;
	basis_fn *done;
	void *ctx;
};

/* Call @done from the loop, once the view has all that raftd has now.  Facts can be read only in
 * that callback.  It waits for as long as raftd is away. */
void basis_await(struct basis_wait *wait, struct deployd *deployd, basis_fn *done, void *ctx);

/* Harmless for a wait that is zeroed or has ended. */
void basis_cancel(struct basis_wait *wait);

/* The same for @call, which fails if @resume does.  The wait ends when the caller leaves. */
typedef int basis_resume_fn(void *ctx, struct jaco_err *err);
void basis_await_call(struct deployd *deployd, struct jaco_call *call, basis_resume_fn *resume,
		      void *ctx);

/* For a call about @deployment; NULL: about the whole cluster.  Returns NULL if a record of that
 * cannot be read; @err names it. */
struct api_facts *basis_read_facts(struct deployd *deployd, const char *deployment,
				   struct jaco_arena *arena, struct jaco_err *err);

/* Copy the revisions of @deployment to the arena, so that what a decision takes from them outlives
 * an inquiry.  basis_read_facts() does that for its deployment and the sharers.
 * Errors: those of api_facts_check(). */
int basis_add_revisions(struct api_facts *facts, const char *deployment, struct jaco_err *err);

/* The facts without the records that cannot be read.  Only for a deletion, which removes them. */
struct api_facts *basis_salvage_facts(struct deployd *deployd, struct jaco_arena *arena);

/* Put a node's fresh look at paths, or at its volumes, in the place of its last report. */
void basis_add_look(struct api_facts *facts, const struct wire_places_seen *seen);
void basis_add_volumes(struct api_facts *facts, const struct wire_volume_seen *row);
