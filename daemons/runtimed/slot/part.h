/* SPDX-License-Identifier: Apache-2.0
 *
 * part.h - defines what a part of runtimed is.  parts.def lists them, and reconcile/parts.h calls
 * them. */
#pragma once

#include <stdint.h>

#include "libjaco/base/err.h"
#include "libjaco/daemon/changes.h"

struct runtimed;
struct slot;

/* One reconciliation.  Times are monotonic. */
struct pass {
	int64_t now_ms;
	const struct jaco_changes *changes;
	int64_t wake_ms; /* the next pass begins by then */
};

/* Each function may be NULL. */
struct part {
	/* Of its state, which exists from before open() until all parts are closed.  With 0, the
	 * part sets its pointer itself. */
	size_t size;
	void (*open)(struct runtimed *rt);
	/* For each slot that a pass visits, before its next step is planned. */
	void (*check)(struct slot *slot);
	/* After that step has begun.  Returns when to visit again, or INT64_MAX. */
	int64_t (*visit)(struct slot *slot, int64_t now_ms);
	/* Once in every pass, after the visits. */
	void (*sweep)(struct runtimed *rt, struct pass *pass);
	/* After a pass over all slots: release what none of them has used. */
	void (*release)(struct runtimed *rt);
	/* The node joins another cluster, or the daemon ends: end all work, and fail all calls. */
	void (*stop)(struct runtimed *rt, const struct jaco_err *why);
	void (*close)(struct runtimed *rt);
};

/* Only a part itself knows the type of its state. */
struct parts {
#define PART(name, type) type *name;
#include "daemons/runtimed/slot/parts.def"
};

#define PART(name, type) extern const struct part name##_part;
#include "daemons/runtimed/slot/parts.def"

static inline void part_wake_at(struct pass *pass, int64_t due_ms)
{
	pass->wake_ms = JACO_MIN(pass->wake_ms, due_ms);
}
