/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/pg_decide.h"

#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"

/* --- lines --- */

/* Copy the text before the next @separator, and skip both.  False if it is empty or too long. */
static bool pg_take_word(const char **at, char separator, char out[static PG_WORD_BYTES])
{
	size_t n = strcspn(*at, (const char[]){separator, '\0'});

	if (n == 0 || n >= PG_WORD_BYTES)
		return false;
	memcpy(out, *at, n);
	out[n] = '\0';
	*at += n + ((*at)[n] != '\0');
	return true;
}

static bool pg_take_number(const char **at, char separator, uint64_t max, uint64_t *out)
{
	char word[PG_WORD_BYTES];

	return pg_take_word(at, separator, word) && jaco_str_to_u64(word, max, out);
}

static bool pg_take_flag(const char **at, bool *out)
{
	uint64_t value = 0;
	bool is_valid = pg_take_number(at, ' ', 1, &value);

	*out = value != 0;
	return is_valid;
}

static bool pg_take_keyword(const char **at, const char *keyword)
{
	char word[PG_WORD_BYTES];

	return pg_take_word(at, ' ', word) && jaco_str_eq(word, keyword);
}

/* SQL prints the identifier as a signed number, and pg_controldata as an unsigned one. */
static bool pg_take_system(const char **at, char out[static PG_WORD_BYTES])
{
	bool is_negative = **at == '-';
	uint64_t value;

	*at += is_negative;
	return pg_take_number(at, ' ', UINT64_MAX, &value) &&
	       jaco_str_format(out, PG_WORD_BYTES, "%llu",
			       (unsigned long long)(is_negative ? ~value + 1 : value));
}

bool pg_sample_parse(const char *line, struct pg_sample *out)
{
	uint64_t round = 0;
	bool is_valid = pg_take_keyword(&line, "sample") && pg_take_system(&line, out->system) &&
			pg_take_number(&line, ' ', UINT64_MAX, &out->flushed) &&
			pg_take_flag(&line, &out->has_slot) &&
			pg_take_number(&line, ' ', UINT64_MAX, &out->retained) &&
			pg_take_number(&line, ' ', UINT64_MAX, &out->received) &&
			pg_take_number(&line, ' ', UINT64_MAX, &out->replied) &&
			pg_take_flag(&line, &out->is_sync) && pg_take_flag(&line, &out->may_wait) &&
			pg_take_number(&line, ' ', UINT32_MAX, &round) &&
			pg_take_number(&line, ' ', UINT64_MAX, &out->loaded) &&
			pg_take_number(&line, ' ', UINT64_MAX, &out->free) &&
			pg_take_number(&line, ' ', UINT32_MAX, &out->n_logical_slots);

	out->round = (uint32_t)round;
	return is_valid && !*line;
}

bool pg_copy_parse(const char *line, struct pg_copy *out)
{
	static const char *const states[] = {
		[PG_NONE] = "none",           [PG_PREPARED] = "prepared",
		[PG_REJOINING] = "rejoining", [PG_FOLLOWING] = "following",
		[PG_PROMOTING] = "promoting", [PG_SEALED] = "sealed"};
	char word[PG_WORD_BYTES];
	uint64_t uid, gid;

	if (!pg_take_keyword(&line, "copy") || !pg_take_word(&line, ' ', word))
		return false;
	out->state = PG_UNKNOWN;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(states); i++)
		if (jaco_str_eq(word, states[i]))
			out->state = (enum pg_state)i;
	return out->state != PG_UNKNOWN && pg_take_system(&line, out->system) &&
	       pg_take_number(&line, ' ', UINT64_MAX, &out->promotion) &&
	       pg_take_number(&line, ':', UINT32_MAX, &uid) &&
	       pg_take_number(&line, ' ', UINT32_MAX, &gid) &&
	       pg_take_number(&line, ' ', INT64_MAX / 1000, &out->written_s) && !*line &&
	       jaco_str_format(out->owner, sizeof(out->owner), "%u:%u", (unsigned)uid,
			       (unsigned)gid);
}

/* " 1024/23456 kB (4%), 0/1 tablespace" */
bool pg_progress_parse(const char *line, uint64_t *out_done, uint64_t *out_total)
{
	uint64_t done, total;

	line += strspn(line, " ");
	if (!pg_take_number(&line, '/', INT64_MAX / 1024, &done) ||
	    !pg_take_number(&line, ' ', INT64_MAX / 1024, &total) || !pg_take_keyword(&line, "kB"))
		return false;
	*out_done = done * 1024;
	*out_total = total * 1024;
	return true;
}

/* --- the primary --- */

/* A standby that lost power still looks connected, and on an idle database it is never behind.  So
 * progress needs a new reply.  Returns true if it has also caught up. */
static bool pg_watch_note(struct pg_watch *watch, const struct pg_sample *sample, int64_t now_ms)
{
	const struct pg_sample *last = &watch->last;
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
static bool pg_is_slot_too_large(const struct pg_sample *sample)
{
	return sample->retained > PG_RETAINED_MAX ||
	       (sample->retained > PG_MEASURE_BYTES && sample->free &&
		sample->retained > sample->free);
}

/* The primary waits in the record's round.  Find out when the standby has all earlier commits. */
static enum pg_command pg_watch_confirm(struct pg_watch *watch, const struct pg_record *record)
{
	const struct pg_sample *sample = &watch->last;

	if (record->synchronous || watch->in_sync) {
		watch->in_sync = record->round;
		return PG_NOTHING;
	}
	if (watch->barrier != record->round)
		return PG_CHECKPOINT;
	if (!watch->target)
		watch->target = sample->flushed;
	if (sample->is_sync && sample->received >= watch->target)
		watch->in_sync = record->round;
	return PG_NOTHING;
}

enum pg_command pg_watch_next(struct pg_watch *watch, const struct pg_record *record,
			      const struct pg_sample *sample, int64_t now_ms)
{
	bool is_current = pg_watch_note(watch, sample, now_ms);
	bool is_waiting = sample->round == record->round;
	bool may_wait = sample->may_wait && !record->is_absent && !record->is_given_up;

	if (watch->in_sync != record->round)
		watch->in_sync = 0;
	if (watch->stalled != record->round)
		watch->stalled = 0;
	if (!is_waiting)
		watch->target = watch->barrier = 0;
	/* without waiting: someone has removed the setting, or replaced the data */
	if (is_waiting ? !may_wait || now_ms - watch->progress_ms >= PG_STALL_MS
		       : record->synchronous || watch->in_sync) {
		watch->stalled = record->round;
		watch->in_sync = 0;
	}
	if (sample->round && (sample->round < record->round || record->is_given_up))
		return PG_RELEASE;
	if (pg_is_slot_too_large(sample))
		return PG_DROP;
	if (watch->stalled)
		return PG_NOTHING;
	if (is_waiting)
		return pg_watch_confirm(watch, record);
	return !sample->round && may_wait && record->complete && is_current ? PG_WAIT : PG_NOTHING;
}

void pg_watch_interrupt(struct pg_watch *watch)
{
	watch->has_last = false;
	watch->current_ms = 0;
}

/* --- the copy --- */

static enum pg_step pg_copy_follow(const struct pg_facts *facts)
{
	enum pg_step serve = facts->is_outdated  ? PG_CONFIGURE
			     : facts->is_running ? PG_IDLE
						 : PG_RUN;

	switch (facts->copy.state) {
	case PG_NONE:
		return !facts->can_copy ? PG_IDLE : facts->may_rejoin ? PG_REJOIN : PG_PREPARE;
	case PG_PREPARED:
		return facts->can_copy ? PG_COPY : PG_IDLE;
	case PG_REJOINING:
		if (facts->is_hopeless)
			return facts->is_running ? PG_IDLE : PG_DISCARD;
		return facts->is_running && facts->has_caught_up ? PG_CONFIRM : serve;
	case PG_FOLLOWING:
		return serve;
	case PG_UNKNOWN:
	case PG_PROMOTING:
	case PG_SEALED:
		break;
	}
	return PG_IDLE;
}

static enum pg_step pg_copy_seal(const struct pg_facts *facts)
{
	const struct pg_copy *copy = &facts->copy;
	bool is_following = copy->state == PG_FOLLOWING;
	bool has_begun = !is_following && copy->promotion == facts->promotion;

	if (copy->state < PG_FOLLOWING && !(facts->is_previous && facts->abandons))
		return PG_REFUSE;
	if (copy->state == PG_NONE)
		return PG_KEEP;
	if (!has_begun && !facts->abandons) {
		if (!facts->has_stopped)
			return pg_copy_follow(facts);
		/* positions of another timeline prove nothing */
		if (facts->needs_proof && !facts->has_proof)
			return is_following ? PG_VERIFY : PG_REFUSE;
	}
	return copy->state == PG_SEALED ? PG_ACCEPT : facts->is_running ? PG_PROMOTE : PG_RUN;
}

enum pg_step pg_copy_next(const struct pg_facts *facts)
{
	if (facts->copy.state == PG_UNKNOWN)
		return PG_INSPECT;
	return facts->promotion ? pg_copy_seal(facts) : pg_copy_follow(facts);
}
