/* SPDX-License-Identifier: Apache-2.0
 *
 * state.h - defines the state that the files of this folder share. */
#pragma once

#include "daemons/runtimed/slot/state.h"

struct reconcile {
	bool is_engine_hung;         /* a listing is overdue */
	bool was_engine_down;        /* a connection failed or timed out since startup */
	bool may_engine_end;         /* the engine may be shutting down, decide/plan.h */
	int64_t engine_lost_wall_ms; /* when it stopped responding; 0: it responds */

	struct jaco_timer wake; /* the next deadline that belongs to no slot */
	int64_t sweep_ms;       /* monotonic: a full pass, which releases what is unused, is due */
	unsigned n_sweeps_due;

	struct jaco_client ipamd;
	uint64_t n_starts, n_restarts, n_visits;
};
