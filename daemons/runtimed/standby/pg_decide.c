/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/pg_decide.h"

#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"

/* --- lines --- */

bool pg_copy_parse(const char *line, struct pg_copy *out)
{
	static const char *const states[] = {
		[PG_NONE] = "none",           [PG_PREPARED] = "prepared",
		[PG_REJOINING] = "rejoining", [PG_FOLLOWING] = "following",
		[PG_PROMOTING] = "promoting", [PG_SEALED] = "sealed"};
	char word[DB_WORD_BYTES];
	uint64_t uid, gid;

	if (!db_line_take_keyword(&line, "copy") || !db_line_take_word(&line, ' ', word))
		return false;
	out->state = PG_UNKNOWN;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(states); i++)
		if (jaco_str_eq(word, states[i]))
			out->state = (enum pg_state)i;
	return out->state != PG_UNKNOWN && db_line_take_system(&line, out->system) &&
	       db_line_take_number(&line, ' ', UINT64_MAX, &out->promotion) &&
	       db_line_take_number(&line, ':', UINT32_MAX, &uid) &&
	       db_line_take_number(&line, ' ', UINT32_MAX, &gid) &&
	       db_line_take_number(&line, ' ', INT64_MAX / 1000, &out->written_s) && !*line &&
	       jaco_str_format(out->owner, sizeof(out->owner), "%u:%u", (unsigned)uid,
			       (unsigned)gid);
}

/* " 1024/23456 kB (4%), 0/1 tablespace" */
bool pg_progress_parse(const char *line, uint64_t *out_done, uint64_t *out_total)
{
	uint64_t done, total;

	line += strspn(line, " ");
	if (!db_line_take_number(&line, '/', INT64_MAX / 1024, &done) ||
	    !db_line_take_number(&line, ' ', INT64_MAX / 1024, &total) ||
	    !db_line_take_keyword(&line, "kB"))
		return false;
	*out_done = done * 1024;
	*out_total = total * 1024;
	return true;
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
