/* SPDX-License-Identifier: Apache-2.0
 *
 * shortage.h - reports when the node is overloaded, so that new replicas go to other nodes.
 *
 * The kernel reports how long processes waited (Documentation/accounting/psi.rst).  That includes
 * containers at their own limits, so memory or CPU usage must also be high.  The thresholds have
 * hysteresis, so the node's record rarely changes.  Without PSI, a node is never overloaded. */
#pragma once

#include <stdint.h>

struct runtimed;

enum shortage_kind {
	SHORTAGE_NONE,
	SHORTAGE_MEMORY,
	SHORTAGE_DISK,
	SHORTAGE_PROCESSOR,
	SHORTAGE_END
};

struct shortage {
	enum shortage_kind kind;
	uint32_t waited; /* stall percentage when the shortage began */
	int64_t since_wall_ms;
};

struct shortage_seen {
	int minute, five_minutes; /* stall percentage over that period; < 0: unknown */
	int used;                 /* percent: memory in use, or load per CPU */
};

/* Classify the measurements @seen, one per kind.  @before: the previous result.  Pure. */
enum shortage_kind shortage_judge(const struct shortage_seen seen[static SHORTAGE_END],
				  enum shortage_kind before);

/* Measure, and publish the result with the report of space.h.  Call it whenever the containers are
 * listed. */
void shortage_check(struct runtimed *rt);
