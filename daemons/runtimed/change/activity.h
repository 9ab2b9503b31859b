/* SPDX-License-Identifier: Apache-2.0
 *
 * activity.h - sums up what a container has done in the last 30 seconds.
 *
 * Pure; times are monotonic milliseconds.  work.c takes the samples, and schedd weighs the sum
 * against the container's requests (release/work.c). */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ACTIVITY_WINDOW_MS 30000
#define ACTIVITY_SAMPLE_MS 5000
#define ACTIVITY_CHECK_MS  1000 /* a check that takes longer has mostly waited */

enum activity_kind {
	ACTIVITY_TRANSACTION,
	ACTIVITY_CREATES, /* these as in the message `work` */
	ACTIVITY_WRITES,
	ACTIVITY_TALKS,
	ACTIVITY_HIDDEN, /* it has done something whose effect cannot be inspected */
	ACTIVITY_END,
};

/* Starts zeroed, except for @began_ms. */
struct activity {
	int64_t began_ms;
	int64_t until_ms[ACTIVITY_END]; /* when the last of each kind no longer counts */
	struct {
		int64_t ms;
		uint64_t cpu_ms;
	} used[ACTIVITY_WINDOW_MS / ACTIVITY_SAMPLE_MS];
	size_t n_samples;
	uint64_t total_cpu_ms;
	uint64_t checks_ms; /* since the last sample */
};

/* When its latest checks ran, in wall time as that of files.  Starts zeroed. */
struct activity_checks {
	struct {
		int64_t from_ms, until_ms;
	} spans[32];
	size_t n;
};

/* The container's use of one database.  Starts zeroed. */
struct activity_database {
	int64_t connected_ms; /* when it last had a connection; 0: never */
	int64_t dialed_ms;    /* when it last opened one outside its checks */
	uint64_t writes;
	bool has_writes, was_open;
	unsigned n_failed; /* queries in a row */
};

/* As in the message `database_state`. */
struct activity_answer {
	uint64_t writes;
	bool is_open, is_recent;
};

void activity_note(struct activity *activity, enum activity_kind kind, int64_t at_ms);

/* A check was answered after @took_ms, which the program may have spent on it. */
void activity_note_check(struct activity *activity, int64_t took_ms);

void activity_begin_check(struct activity_checks *checks, int64_t wall_ms);
void activity_end_check(struct activity_checks *checks, int64_t wall_ms);

/* Was a file that has changed at @wall_ms probably changed by a check? */
bool activity_is_of_check(const struct activity_checks *checks, int64_t wall_ms);

/* Its processes have used @total_ms since they started.  Call every ACTIVITY_SAMPLE_MS. */
void activity_note_cpu(struct activity *activity, uint64_t total_ms, int64_t now_ms);

/* @answer: NULL if the query has failed. */
void activity_note_answer(struct activity *activity, struct activity_database *database,
			  const struct activity_answer *answer, int64_t now_ms);

bool activity_has(const struct activity *activity, enum activity_kind kind, int64_t now_ms);
uint32_t activity_cpu_ms(const struct activity *activity, int64_t now_ms);

/* Is @port the usual one of a database or of its pooler?  Caches and queues do not count. */
bool activity_is_database_port(unsigned port);
