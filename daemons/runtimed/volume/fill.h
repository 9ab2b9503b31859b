/* SPDX-License-Identifier: Apache-2.0
 *
 * fill.h - the interface between the executor of operations (operation.h) and the sources that
 * fill their new volumes, such as a backup, another node or an archive. */
#pragma once

#include "daemons/runtimed/slot/state.h"

struct fill {
	struct runtimed *rt;
	const struct wire_operation *record; /* a copy, made when the first step began */
	void *state;                         /* the source's; NULL at first */
	bool is_inherited;                   /* an earlier process may have begun this step */

	/* The source updates these at any time, and the executor publishes them. */
	uint64_t bytes, total; /* total 0: unknown */
	bool is_checking;
	char snapshot[65];
	uint64_t copied; /* the time of @snapshot */
	char waits_for[JACO_TEXT_MAX + 1];
	char result[JACO_TEXT_MAX + 1];
	bool keeps; /* as in the record */
	bool lacks_room; /* why it has failed */

	/* End the current step; @err is NULL on success.  May be called from within the step. */
	void (*done)(struct fill *fill, const struct jaco_err *err);
};

/* Each step ends with one call of fill->done, unless end() comes first. */
struct fill_source {
	bool has_data; /* the new volumes exist already: they are neither created nor removed */
	/* Phase fill.  The new volumes exist and are empty; directories are left to the source. */
	void (*fill)(struct fill *fill);
	/* Phase hold, of a move or an upgrade, always after fill() in the same process.  The node
	 * of the writers stops them as soon as it sees that phase: operation_has_writers(). */
	void (*hold)(struct fill *fill);
	/* Phase switch, for a single database, or for directories with their writers stopped: put
	 * the new ones in place.  Another process may repeat it, and it fails only if nothing was
	 * changed.  May be NULL. */
	void (*exchange)(struct fill *fill);
	/* After a failure, for those: remove the new ones.  May be NULL. */
	void (*discard)(struct fill *fill);
	/* Called in every pass while a step runs.  May be NULL. */
	void (*check)(struct fill *fill);
	/* Stop all work and release fill->state, which may be NULL.  No callback follows. */
	void (*end)(struct fill *fill);
};
