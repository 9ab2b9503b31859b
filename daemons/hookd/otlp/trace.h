/* SPDX-License-Identifier: Apache-2.0
 *
 * trace.h - builds the timeline of one deployment change from the records that the daemons on all
 * nodes already write.  It reads no clock: the time is an argument.
 *
 * Every node sees the same records, so a trace survives a leader change, and a hookd that starts
 * midway recovers most of it.  Each timestamp comes from the node where the step happened. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/daemon/view.h"

#define TRACE_GENS_MAX 2000
#define TRACE_ID_BYTES 33 /* hex digits and NUL */

/* A container that the change starts or stops.  Times are since the epoch; 0: not yet known. */
struct trace_gen {
	const char *replica, *service, *host, *image; /* in the trace's arena */
	const char *problem;                          /* why it is unhealthy; NULL: healthy */
	uint32_t generation;
	bool is_old; /* the change only stops it */
	bool is_present, was_present;
	bool is_pulling;    /* a long pull counts as progress */
	unsigned n_serving; /* nodes whose ingress routes to it */
	int64_t placed_ms, fetched_ms, created_ms, started_ms, healthy_ms, served_ms;
	int64_t drained_ms, ended_ms;
};

struct trace {
	struct jaco_arena arena;
	const char *deployment, *cluster;
	const char *problem; /* why the rollout stopped; NULL if it did not */
	char id[TRACE_ID_BYTES];
	char failed_id[TRACE_ID_BYTES]; /* trace of the change being rolled back; "": none */
	uint64_t revision, undoes;
	int64_t requested_ms; /* when the change was made */
	int64_t accepted_ms;  /* when this node first saw it in the store */
	int64_t progress_ms;  /* time of the last progress */
	size_t n_timestamps;  /* timestamps recorded, to detect progress */
	struct trace_gen *gens;
	size_t n;
};

/* Start a trace for the latest change of @deployment. */
void trace_begin(struct trace *trace, const struct jaco_view *view,
		 const struct wire_deployment *deployment, int64_t now_ms);
void trace_fini(struct trace *trace);

/* Update the trace from the view at @now_ms. */
void trace_update(struct trace *trace, const struct jaco_view *view, int64_t now_ms);

/* Has the change reached its desired state, or has its rollout stopped? */
bool trace_is_over(const struct trace *trace, const struct jaco_view *view,
		   const struct wire_deployment *deployment);
