/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/db_watch.h"

bool db_sample_parse(const char *line, struct db_sample *out)
{
	uint64_t round = 0;
	bool is_valid = db_line_take_keyword(&line, "sample") &&
			db_line_take_system(&line, out->system) &&
			db_line_take_number(&line, ' ', UINT64_MAX, &out->flushed) &&
			db_line_take_flag(&line, &out->has_slot) &&
			db_line_take_number(&line, ' ', UINT64_MAX, &out->retained) &&
			db_line_take_number(&line, ' ', UINT64_MAX, &out->received) &&
			db_line_take_number(&line, ' ', UINT64_MAX, &out->replied) &&
			db_line_take_flag(&line, &out->is_sync) &&
			db_line_take_flag(&line, &out->may_wait) &&
			db_line_take_number(&line, ' ', UINT32_MAX, &round) &&
			db_line_take_number(&line, ' ', UINT64_MAX, &out->loaded) &&
			db_line_take_number(&line, ' ', UINT64_MAX, &out->free) &&
			db_line_take_number(&line, ' ', UINT32_MAX, &out->n_logical_slots);

	out->round = (uint32_t)round;
	return is_valid && !*line;
}

/* A standby that lost power still looks connected, and on an idle database it is never behind.  So
 * progress needs a new reply.  Returns true if it has also caught up. */
static bool db_watch_note(struct db_watch *watch, const struct db_sample *sample, int64_t now_ms)
{
	const struct db_sample *last = &watch->last;
	bool has_replied = watch->has_last && sample->received && sample->replied != last->replied;
	bool is_current = has_replied && sample->received >= last->flushed;

	if (!watch->has_last || is_current || (has_replied && sample->received > last->received))
		watch->progress_ms = now_ms;
	if (is_current)
		watch->current_ms = now_ms;
	watch->last = *sample;
	watch->has_last = true;
	return is_current;
}

/* The slot may take half of the space that would be free without it. */
static bool db_watch_is_slot_too_large(const struct db_sample *sample)
{
	return sample->retained > DB_RETAINED_MAX ||
	       (sample->retained > DB_MEASURE_BYTES && sample->free &&
		sample->retained > sample->free);
}

/* The primary waits in the record's round.  Find out when the standby has all earlier commits. */
static enum db_command db_watch_confirm(struct db_watch *watch, const struct db_record *record)
{
	const struct db_sample *sample = &watch->last;

	if (record->synchronous || watch->in_sync) {
		watch->in_sync = record->round;
		return DB_NOTHING;
	}
	if (watch->barrier != record->round)
		return DB_CHECKPOINT;
	if (!watch->target)
		watch->target = sample->flushed;
	if (sample->is_sync && watch->target && sample->received >= watch->target)
		watch->in_sync = record->round;
	return DB_NOTHING;
}

enum db_command db_watch_next(struct db_watch *watch, const struct db_record *record,
			      const struct db_sample *sample, int64_t now_ms)
{
	bool is_current = db_watch_note(watch, sample, now_ms);
	bool is_waiting = sample->round == record->round;
	bool may_wait = sample->may_wait && !record->is_absent && !record->is_given_up;

	if (watch->in_sync != record->round)
		watch->in_sync = 0;
	if (watch->stalled != record->round)
		watch->stalled = 0;
	if (!is_waiting)
		watch->target = watch->barrier = 0;
	/* without waiting: someone has removed the setting, or replaced the data */
	if (is_waiting ? !may_wait || now_ms - watch->progress_ms >= DB_STALL_MS
		       : record->synchronous || watch->in_sync) {
		watch->stalled = record->round;
		watch->in_sync = 0;
	}
	if (sample->round && (sample->round < record->round || record->is_given_up))
		return DB_RELEASE;
	if (db_watch_is_slot_too_large(sample))
		return DB_DROP;
	if (watch->stalled)
		return DB_NOTHING;
	if (is_waiting)
		return db_watch_confirm(watch, record);
	return !sample->round && may_wait && record->complete && is_current ? DB_WAIT : DB_NOTHING;
}

void db_watch_interrupt(struct db_watch *watch)
{
	watch->has_last = false;
	watch->current_ms = 0;
}
