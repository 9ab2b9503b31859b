/* SPDX-License-Identifier: Apache-2.0
 *
 * service_run.h - admits and watches a `jaco run` in a service that has no replica.
 *
 * Its container has no record in the cluster, so nothing else notices that it cannot start, or that
 * a standby is about to take over its data. */
#pragma once

#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/slot/state.h"

/* Zeroed: nothing is watched. */
struct service_run {
	struct once *once;
	struct jaco_timer timer;
	struct jaco_pending *call;
	int64_t sent_ms,
		confirmed_ms; /* monotonic: the last read, and the last one with an answer */
};

/* The slot for once_begin(), from @arena; NULL: @err. */
const struct slot *service_run_find(struct runtimed *rt, const struct wire_exec_open *req,
				    struct jaco_arena *arena, struct jaco_err *err);

/* Right after once_begin().  A fault ends @once with once_fail(). */
void service_run_start(struct service_run *run, struct once *once,
		       const struct wire_exec_open *req);

/* Call it when @once ends, or before. */
void service_run_stop(struct service_run *run);
