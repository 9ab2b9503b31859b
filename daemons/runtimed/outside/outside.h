/* SPDX-License-Identifier: Apache-2.0
 *
 * outside.h - what a slot knows about the files that its container writes outside its volumes.
 *
 * look.h reports where they accumulate, carry.h moves them into a new volume, and keep.h saves them
 * before the container is removed.  Only one of these works for a slot at a time. */
#pragma once

#include "daemons/runtimed/outside/sieve.h"
#include "daemons/runtimed/outside/written.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/engine/attach.h"

struct outside {
	struct slot *slot;
	int64_t since_ms; /* wall: its first visit, which precedes its container */

	/* about one container */
	char container[ENGINE_ID_BYTES];
	struct written_starts starts;
	int64_t look_ms, pause_ms; /* monotonic: the next look; and the pause after it */
	size_t n_looked;           /* files at the last look */
	struct wire_outside_directory named[WRITTEN_NAMED];
	char paths[WRITTEN_NAMED][WRITTEN_DIRECTORY_MAX + 1];
	size_t n_named;
	struct jaco_strings carried; /* directories that are in volumes now */
	bool has_received;           /* the files of its predecessor, or it never will */
	bool has_filled;             /* there were some, and it has put them into a volume */
	unsigned n_failures;         /* of attempts to keep its files */
	bool is_killed, is_kept;
	bool is_retained; /* with is_kept: there is no archive, so the container must stay */
	struct jaco_arena arena;

	/* the task in progress, which has its own state */
	void *task;
	void (*end_task)(void *task);
};

/* Created on demand, and released with the slot. */
struct outside *outside_get(struct slot *slot);

/* Stop the task, if there is one, without a callback. */
void outside_end_task(struct outside *outside);

/* Does @slot run a service, whose files may be data?  Jobs and commands do not count. */
bool outside_is_service(const struct slot *slot);

bool outside_is_protected(const struct slot *slot);

/* written_select(), without what the container of @slot mounts or has handed on. */
void outside_select(struct slot *slot, struct written *written);

/* An engine_change_fn.  @ctx is a task whose first member is its `struct written`. */
engine_change_fn outside_on_change;
