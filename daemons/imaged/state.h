/* SPDX-License-Identifier: Apache-2.0
 *
 * state.h - defines the state that all parts of the daemon share. */
#pragma once

#include <sys/queue.h>

#include "libjaco/daemon/daemon.h"
#include "libjaco/engine/engine.h"

struct imaged {
	struct jaco_daemon *daemon;
	struct jaco_loop *loop;
	struct jaco_view *view;
	char cluster_id[ENGINE_CLUSTER_BYTES]; /* "" before this node belongs to a cluster */
	struct wire_obs_images report;

	struct engine *engine;
	bool is_engine_up;
	struct jaco_timer connect; /* the next attempt to reach the engine, connection.h */
	struct jaco_http *http;    /* registries */

	struct connection *connection;
	struct room *room;
	struct prune *prune;
	struct durable *durable;
	struct layers_refusals *refusals;
	TAILQ_HEAD(, pull) pulls;
	LIST_HEAD(, image_fetch) fetches;
	LIST_HEAD(, need) needs;
	LIST_HEAD(, update) updates;
	LIST_HEAD(, resolve) resolves;
	TAILQ_HEAD(, image_export) exports;
	TAILQ_HEAD(, image_upload) uploads;
};

/* Monotonic milliseconds. */
static inline int64_t imaged_now(const struct imaged *im)
{
	return jaco_loop_now(im->loop).ns / JACO_MS;
}

/* A tag has moved without a request of runtimed, or is about to.  Publish @im->report, so that
 * runtimed looks again before it creates a container. */
void imaged_report_move(struct imaged *im);

/* Set @err to UNAVAILABLE, for calls that are still pending at shutdown. */
int imaged_shutdown_error(const struct imaged *im, struct jaco_err *err);

/* The handlers, one per METHOD row: imaged_on_<method>(). */
#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f)                                                             \
	int d##_on_##m(struct imaged *im, struct jaco_call *call, const struct wire_##in *req,     \
		       struct jaco_err *err);
#include "libjaco/wire/def/imaged.def"
#include "libjaco/wire/pass_end.h"
