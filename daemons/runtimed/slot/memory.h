/* SPDX-License-Identifier: Apache-2.0
 *
 * memory.h - the little that must survive our own restart: verdicts and counters, so that adopting
 * a healthy container takes it out of service for no moment and a crash loop keeps its budget.
 * A cache: losing it costs a few probes. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "daemons/runtimed/slot/slot.h"

#define MEMORY_UNKNOWN UINT64_MAX /* an earlier version did not write it down */

struct memory_item {
	char id[JACO_REPLICA_ID_BYTES];
	uint32_t generation;
	char container[ENGINE_ID_BYTES];
	char group[SLOT_GROUP_BYTES];
	int64_t started_ms; /* wall, of the run the verdict is about */
	bool is_good;
	bool is_exhausted;
	bool has_ended; /* that run, by itself */
	bool is_cut_short; /* or it was stopped, and is to run again */
	bool has_stop;     /* by somebody else, stopped.h */
	uint32_t restarts, backoff_count;
	uint64_t answered; /* the last apply that found no other image under the name */
	int64_t ready_ms;
	uint64_t logged_ns; /* as in the slot */
};

void memory_open(struct runtimed *rt);

/* What is remembered of a generation, or NULL. */
const struct memory_item *memory_find(const struct runtimed *rt, const char *id,
				      uint32_t generation);

/* Its container is gone for good; another one may come to have the same name. */
void memory_forget(struct runtimed *rt, const char *id, uint32_t generation);

/* Of all generations: another cluster's replicas may have the same names. */
void memory_clear(struct runtimed *rt);

/* Save @slot soon, if anything worth remembering has changed. */
void memory_note(struct slot *slot);

/* The same, before anything else happens. */
void memory_flush(struct slot *slot);

/* @slot is ending. */
void memory_detach(struct slot *slot);
void memory_close(struct runtimed *rt);
