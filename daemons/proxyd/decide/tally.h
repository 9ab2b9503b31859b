/* SPDX-License-Identifier: Apache-2.0
 *
 * tally.h - sums the successes and failures of the last minute.
 *
 * Pure: the caller passes a monotonic time. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define TALLY_SLOT_MS 5000
#define TALLY_SLOTS   12

struct tally_counts {
	uint32_t ok;
	uint32_t failed;
	uint32_t refused, timed_out; /* of failed */
};

struct tally_slot {
	struct tally_counts counts;
	int64_t first_failed_ms;
};

/* Zeroed: empty. */
struct tally {
	struct tally_slot slots[TALLY_SLOTS];
	int64_t newest; /* number of the newest slot since the clock began */
	int64_t empty_from; /* the number from which all slots are empty */
	int64_t last_failed_ms;
	uint32_t streak; /* successes since then */
	bool is_forgiven;
};

struct tally_sum {
	struct tally_counts counts;
	int64_t first_failed_ms, last_failed_ms; /* valid if any failed */
	bool is_recovered;                       /* the failures have stopped */
};

/* Add what happened since the last call, and drop what is older than a minute. */
void tally_add(struct tally *tally, const struct tally_counts *counts, int64_t now_ms);

/* The cause of the failures may be gone: they count as stopped until the next one. */
void tally_forgive(struct tally *tally);

/* The minute before the last tally_add(). */
struct tally_sum tally_sum(const struct tally *tally);

/* Are these failures enough for an alarm, or nearly so? */
bool tally_is_serious(const struct tally_sum *sum);
