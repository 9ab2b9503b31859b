/* SPDX-License-Identifier: Apache-2.0
 *
 * driver.h - the interface between the executor of standbys (standby.c) and their two kinds.
 *
 * The executor has one struct standby for each record that names this node, as from_node or as
 * node.  It works only from a current view.  A driver keeps on disk all that must survive a restart
 * or a power cut, and never damages a complete copy unless the record is retired. */
#pragma once

#include <limits.h>

#include "daemons/runtimed/slot/state.h"

#define STANDBY_DIR "standbys" /* in the state directory */

/* The state of the executor. */
struct standbys {
	TAILQ_HEAD(, standby) list;
	struct jaco_timer step;
	bool is_dirty;     /* the report may have changed */
	bool is_published; /* by this process */
	bool is_swept;     /* no files of former standbys are left */
};

struct standby {
	TAILQ_ENTRY(standby) entry;
	struct runtimed *rt;
	const struct wire_standby *record; /* the executor's copy, replaced between calls */
	/* The promotion that uses it, while that is in phase hold or switch; else NULL.  Valid
	 * during a call of the driver only. */
	const struct wire_operation *promotion;
	/* The id of that promotion while it is in phase fill; else 0.  follow() then does all that
	 * need not wait for the writers to stop, and sets report.prepared. */
	uint64_t preparing;
	void *state; /* the driver's; NULL at first */
	struct db_primary *waiting; /* likewise, on from_node */
	struct copy_tail *tail;     /* likewise, on node */
	bool has_helper;            /* db_helper.h has begun or adopted a container */
	int64_t asked_ms; /* on from_node, monotonic: the last request of the other node */
	bool is_unfilled; /* on from_node: the other node certainly has no copy that it could use */

	/* The driver updates these at any time, and then calls standby_changed(). */
	struct wire_obs_standby report; /* except deployment, id, problem, cleaned and exchanged */
	char problem[JACO_TEXT_MAX + 1];
	char log_problem[JACO_TEXT_MAX +
			 1]; /* of the waiting or the tail; the other one comes first */

	unsigned n_resumes; /* copy_serve.c: short sessions in a row that relied on marks */

	/* copy_watch.h */
	char unwatched[32]; /* the obstacle of its sender, or "" */
	struct jaco_err missed;
	int64_t missed_ms;
};

/* The steps are called in every pass, and at least once a second.  They start what is due, and
 * retry what has failed. */
struct standby_driver {
	/* On from_node.  May be NULL. */
	void (*serve)(struct standby *standby);
	/* On node, without a promotion.  The volumes exist; directories are left to the driver. */
	void (*follow)(struct standby *standby);
	/* On node, in phase hold: get the last changes once the writers of from_node have stopped,
	 * unless promotion->abandons, which may become true meanwhile.  Then stop using the copy,
	 * leave it so that the service can start on it, and set report.sealed or report.failed.
	 * The promotion may still fail: follow() or another seal() then finds a complete copy. */
	void (*seal)(struct standby *standby);
	/* On both nodes, for a retired record: true once nothing of the driver is left, except the
	 * volumes and directories of the copy, which the executor then removes. */
	bool (*retire)(struct standby *standby);
	/* Stop all work and release standby->state, which may be NULL.  No callback follows. */
	void (*end)(struct standby *standby);
};

/* Publish the report, and call the driver's step again soon. */
void standby_changed(struct standby *standby);

/* The standby of that record, if it names this node; else NULL. */
struct standby *standby_find(const struct runtimed *rt, const char *deployment, uint64_t id);

/* The path of a file in which a driver may keep state on the node with the copy.  The executor
 * deletes it once the record is gone. */
void standby_path(const struct standby *standby, const char *suffix, char out[static PATH_MAX]);
