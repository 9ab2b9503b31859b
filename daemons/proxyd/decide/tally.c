/* SPDX-License-Identifier: Apache-2.0
 *
 * tally.c - see tally.h. */
#include "daemons/proxyd/decide/tally.h"

#include "libjaco/base/auto.h"

/* The failures have stopped when this many more would have been expected at their earlier rate. */
#define MISSED_FAILURES 4

#define SERIOUS_FAILURES 3
#define SERIOUS_PERCENT  5

static void tally_increase(uint32_t *count, uint32_t n)
{
	*count += JACO_MIN(n, UINT32_MAX - *count);
}

static void tally_add_counts(struct tally_counts *sum, const struct tally_counts *counts)
{
	tally_increase(&sum->ok, counts->ok);
	tally_increase(&sum->failed, counts->failed);
	tally_increase(&sum->refused, counts->refused);
	tally_increase(&sum->timed_out, counts->timed_out);
}

void tally_add(struct tally *tally, const struct tally_counts *counts, int64_t now_ms)
{
	int64_t number = JACO_MAX(now_ms / TALLY_SLOT_MS, tally->newest);
	struct tally_slot *slot = &tally->slots[number % TALLY_SLOTS];

	if (counts->ok || counts->failed || counts->refused || counts->timed_out) {
		tally->empty_from = number + TALLY_SLOTS;
	} else if (tally->newest >= tally->empty_from) {
		tally->newest = number;
		return;
	}
	for (int64_t i = JACO_MAX(tally->newest, number - TALLY_SLOTS) + 1; i <= number; i++)
		tally->slots[i % TALLY_SLOTS] = (struct tally_slot){.first_failed_ms = 0};
	tally->newest = number;
	if (counts->failed) {
		if (!slot->counts.failed)
			slot->first_failed_ms = now_ms;
		tally->last_failed_ms = now_ms;
		tally->streak = 0;
		tally->is_forgiven = false;
	} else {
		tally_increase(&tally->streak, counts->ok);
	}
	tally_add_counts(&slot->counts, counts);
}

void tally_forgive(struct tally *tally)
{
	tally->is_forgiven = true;
}

struct tally_sum tally_sum(const struct tally *tally)
{
	struct tally_sum sum = {.first_failed_ms = tally->last_failed_ms,
				.last_failed_ms = tally->last_failed_ms};
	uint64_t before;

	for (int i = 0; i < TALLY_SLOTS && tally->newest < tally->empty_from; i++) {
		const struct tally_slot *slot = &tally->slots[i];

		tally_add_counts(&sum.counts, &slot->counts);
		if (slot->counts.failed)
			sum.first_failed_ms = JACO_MIN(sum.first_failed_ms, slot->first_failed_ms);
	}
	if (!sum.counts.failed)
		return sum;
	before = (uint64_t)sum.counts.failed + sum.counts.ok - tally->streak;
	sum.is_recovered = tally->is_forgiven ||
			   (uint64_t)tally->streak * sum.counts.failed >= MISSED_FAILURES * before;
	return sum;
}

bool tally_is_serious(const struct tally_sum *sum)
{
	uint64_t failed = sum->counts.failed;

	return !sum->is_recovered && failed >= SERIOUS_FAILURES &&
	       failed * 100 >= (failed + sum->counts.ok) * SERIOUS_PERCENT;
}
