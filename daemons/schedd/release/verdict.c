/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/release/verdict.h"

#include "libjaco/base/assert.h"
#include "libjaco/base/auto.h"

#define RETRY_MS 120000 /* more than the longest pause between two starts */
#define RULE_4_MS 6000   /* the rest is for a look and for the old start */

static struct verdict verdict_by(const struct verdict_facts *facts, int64_t from_ms,
				 enum jaco_deadline_symptom symptom)
{
	int64_t due_ms = from_ms + jaco_deadline_ms(symptom, facts->timeout);

	return facts->now_ms >= due_ms ? (struct verdict){VERDICT_BAD, 0, symptom}
				       : (struct verdict){VERDICT_OPEN, due_ms, symptom};
}

/* Rule 2.  A container that runs again may have failed at any time since. */
static bool verdict_is_excused(const struct verdict_facts *facts)
{
	return facts->cause.excuses_ms > (facts->down_ms ? facts->down_ms : facts->started_ms);
}

/* Rule 4.  A program may exit a few times while what it needs is starting.  What is only guessed to
 * be needed excuses it for a limited time. */
static struct verdict verdict_judge_exits(const struct verdict_facts *facts)
{
	bool is_excused = verdict_is_excused(facts);

	if (facts->cause.is_known)
		return (struct verdict){VERDICT_OPEN};
	if (is_excused && facts->cause.excuses_ms != INT64_MAX) { /* until its next try */
		int64_t due_ms = facts->cause.excuses_ms + RETRY_MS;

		return facts->now_ms >= due_ms ? (struct verdict){VERDICT_BAD}
					       : (struct verdict){VERDICT_OPEN, due_ms};
	}
	return verdict_by(facts, facts->placed_ms,
			  is_excused || facts->is_final ? JACO_DEADLINE_EXCUSED_EXITS
							: JACO_DEADLINE_EXITS);
}

/* Rule 6. */
static struct verdict verdict_judge_running(const struct verdict_facts *facts)
{
	struct verdict verdict = verdict_by(facts, facts->started_ms, facts->symptom);
	struct verdict patient = verdict_by(facts, facts->started_ms, JACO_DEADLINE_WORKING);

	return verdict.finding == VERDICT_BAD && facts->is_busy && patient.finding != VERDICT_BAD
		       ? patient
		       : verdict;
}

static struct verdict verdict_judge_start(const struct verdict_facts *facts)
{
	switch (facts->state) {
	case VERDICT_EXCUSED:
		break;
	case VERDICT_LACKING:
		return verdict_by(facts, facts->placed_ms, JACO_DEADLINE_LACKS);
	case VERDICT_ABSENT:
		return verdict_by(facts, facts->placed_ms, JACO_DEADLINE_ABSENT);
	case VERDICT_STARTING:
		if (facts->cause.is_known)
			break;
		return verdict_judge_running(facts);
	case VERDICT_EXITING:
		return verdict_judge_exits(facts);
	case VERDICT_HEALTHY:
		return facts->requests;
	case VERDICT_FAILED:
		return (struct verdict){VERDICT_BAD};
	}
	return (struct verdict){VERDICT_OPEN};
}

/* An exit says nothing about the release while a known need is down, nor does a restart of the
 * machine after the first seconds. */
static bool verdict_counts_relapse(const struct verdict_facts *facts)
{
	if (facts->stage == VERDICT_TRIAL)
		return facts->is_crashing &&
		       (!facts->cause.excuses_ms || (facts->down_ms && !verdict_is_excused(facts)));
	return facts->has_relapsed && !facts->cause.is_known &&
	       (facts->stage != VERDICT_REST || facts->is_own_fault);
}

struct verdict verdict_judge(const struct verdict_facts *facts)
{
	struct verdict verdict = facts->requests;

	if (verdict_counts_relapse(facts))
		verdict = (struct verdict){VERDICT_BAD};
	else if (facts->stage == VERDICT_START)
		verdict = verdict_judge_start(facts);
	if (verdict.finding == VERDICT_BAD && facts->is_attended) /* rule 7 */
		return (struct verdict){facts->state == VERDICT_HEALTHY ? VERDICT_DOUBTED
									: VERDICT_OPEN};
	JACO_ASSERT(verdict.finding != VERDICT_BAD || !facts->cause.is_known ||
		    facts->requests.finding == VERDICT_BAD ||
		    (facts->stage == VERDICT_START && facts->state != VERDICT_STARTING &&
		     facts->state != VERDICT_EXITING)); /* rule 2 */
	JACO_ASSERT(facts->stage != VERDICT_START || facts->state != VERDICT_EXITING ||
		    facts->cause.excuses_ms || facts->is_final || verdict.finding == VERDICT_BAD ||
		    verdict.wake_ms <= facts->placed_ms + RULE_4_MS); /* rule 4 */
	return verdict;
}

bool verdict_is_troubled(const struct verdict_facts *facts, bool fails_requests)
{
	return (fails_requests || facts->is_own_fault || facts->is_crashing) &&
	       facts->cause.excuses_ms <= (facts->down_ms ? facts->down_ms : facts->now_ms);
}

/* After a migration, the old release is no better unless it is known to work with the data, or the
 * new one is known not to. */
static enum verdict_action verdict_weigh_requests(const struct verdict_failure *failure)
{
	if (failure->has_better_old || (!failure->serves && failure->has_serving_old))
		return failure->is_old_up ? VERDICT_RETURN_AND_PAUSE : VERDICT_LEAVE_AND_PAUSE;
	return failure->has_other_old ? VERDICT_GO_ON : VERDICT_SERVE_AND_PAUSE;
}

static enum verdict_action verdict_choose(const struct verdict_failure *failure)
{
	if (failure->must_return)
		return VERDICT_RETURN;
	if (failure->may_write)
		return failure->is_running ? VERDICT_KEEP_AND_PAUSE : VERDICT_WAIT;
	if (failure->awaits_look)
		return VERDICT_LOOK;
	if (failure->may_be_at_work && (failure->is_pinned || !failure->has_wrong_port))
		return VERDICT_WAIT;
	if (!failure->is_pinned)
		return failure->is_migrated ? VERDICT_RETURN_AND_PAUSE : VERDICT_RETURN;
	if (failure->is_running)
		return verdict_weigh_requests(failure);
	return failure->is_old_up ? VERDICT_RETURN_AND_PAUSE : VERDICT_LEAVE_AND_PAUSE;
}

enum verdict_action verdict_decide(const struct verdict_failure *failure)
{
	enum verdict_action action = verdict_choose(failure);
	bool ends_old = action == VERDICT_SERVE_AND_PAUSE || action == VERDICT_GO_ON;

	JACO_ASSERT(!ends_old || failure->serves || !failure->has_serving_old); /* rule 1 */
	JACO_ASSERT(
		action != VERDICT_RETURN || failure->must_return ||
		!(failure->is_pinned || failure->is_migrated || failure->awaits_look)); /* rule 3 */
	JACO_ASSERT(!failure->may_write || failure->must_return || action == VERDICT_WAIT ||
		    action == VERDICT_KEEP_AND_PAUSE); /* rule 6 */
	return action;
}
