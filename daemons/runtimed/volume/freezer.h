/* SPDX-License-Identifier: Apache-2.0
 *
 * freezer.h - freezes the writers for the last walk of a sender, and judges its snapshot.
 *
 * The freezer is another container: only it needs the node's processes, and it reads no volume. */
#pragma once

#include "daemons/helpers/copy/record.h"
#include "daemons/runtimed/volume/read_lock.h"
#include "daemons/runtimed/volume/writers.h"
#include "libjaco/io/life.h"

#define FREEZER_TRIES_MAX 3 /* snapshots in one pass */

struct freezer;

struct freezer_ops {
	struct writers (*find_writers)(void *ctx);
	/* Might a writer have started and ended since freezer_begin()?  May be NULL. */
	bool (*has_doubts)(void *ctx);
	/* Call read_lock_take() if a database must be locked for the freeze.  May be NULL. */
	struct read_lock *(*lock)(void *ctx, read_lock_fn *fn, struct freezer *freezer);
	/* Give the sender a letter of copy/passes.h.  Its answer to w calls for freezer_begin(),
	 * and that to f or l for freezer_on_note().  c and n end the pass. */
	void (*command)(void *ctx, char letter);
	void (*on_failure)(void *ctx, const struct jaco_err *err);
};

/* Starts zeroed, and must not move. */
struct freezer {
	TAILQ_ENTRY(freezer) entry;
	struct runtimed *rt;
	const struct freezer_ops *ops;
	void *ctx;
	struct copier *copier;
	bool has_started;
	struct jaco_timer turn;
	char slow[32];      /* a file system on which all files are read in the freeze, or "" */
	char unwatched[32]; /* why the freeze visits every file, or "" */

	/* the pass */
	unsigned n_tries;
	uint64_t runs;          /* of the writers, when the snapshot began */
	struct jaco_buf frozen; /* their ids, until they have resumed */
	struct read_lock *lock;
	bool is_locked;
	bool lacks_lock; /* that is the flaw */
	bool is_walking;
	int64_t frozen_since_ms;
	int64_t frozen_ms;    /* of all tries */
	struct jaco_err flaw; /* why the snapshot is useless; for copier_name_volume() */
	bool may_retry;       /* another snapshot may not have that flaw */
};

/* @life is the owner's. */
void freezer_init(struct freezer *freezer, struct runtimed *rt, struct jaco_life *life,
		  const struct freezer_ops *ops, void *ctx);

/* Before each further pass. */
void freezer_reset(struct freezer *freezer);

/* Take a snapshot, now that the copy is close to the original. */
void freezer_begin(struct freezer *freezer);

/* Call this with every note of the sender. */
void freezer_on_note(struct freezer *freezer, const struct record *note);

/* Set the flaw to that of writers which do not keep running. */
void freezer_blame_writers(struct freezer *freezer);

/* The writers resume. */
void freezer_fini(struct freezer *freezer);
