/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/guard.h"

#include <inttypes.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/hash.h"
#include "libjaco/rules/left.h"

enum guard_entrance {
	BY_COMMAND,  /* jaco apply, also for a push or the dashboard, and deploy.apply */
	BY_ROLLBACK, /* jaco rollback, and deploy.rollback */
	BY_FAILURE,  /* the automatic rollback */
	BY_VALUE,    /* jaco env set */
	BY_TAG,      /* follow_tag and jaco secret set, which change no mount */
	BY_CLUSTER,  /* files that were admitted before, such as those of a staged upgrade */
	BY_END,
};

enum guard_verdict { WARN, ASK, REFUSE };

/* 1. A caller of the socket gets the questions that a person gets.
 * 2. A rollback returns to the data of its revision, so that needs no answer.
 * 3. Nothing that runs unattended makes matters worse than the revision in force. */
/* clang-format off */
static const enum guard_verdict verdicts[GUARD_END][BY_END] = {
	/*                     command back    failure value   tag     cluster */
	[GUARD_LEFT]        = {ASK,    WARN,   WARN,   REFUSE, WARN,   WARN},
	[GUARD_OVERWRITTEN] = {ASK,    ASK,    REFUSE, REFUSE, REFUSE, WARN},
	[GUARD_UNSEEN]      = {ASK,    ASK,    REFUSE, REFUSE, REFUSE, WARN},
	[GUARD_FOREIGN]     = {ASK,    ASK,    REFUSE, REFUSE, REFUSE, WARN},
	[GUARD_ORIGINAL]    = {REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, WARN},
	[GUARD_SPLIT]       = {REFUSE, REFUSE, REFUSE, REFUSE, WARN,   WARN},
	[GUARD_HELD]        = {REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, WARN},
	[GUARD_EDITED]      = {ASK,    WARN,   WARN,   REFUSE, WARN,   WARN},
};
/* clang-format on */

static enum guard_entrance guard_get_entrance(const struct apply *apply)
{
	const struct deploy_cause *cause = apply->cause;

	if (cause->is_by_user)
		return BY_COMMAND;
	if (cause->group)
		return BY_CLUSTER;
	if (cause->undoes)
		return BY_FAILURE;
	if (cause->restored)
		return BY_ROLLBACK;
	if (cause->env)
		return BY_VALUE;
	return cause->moved || cause->secret ? BY_TAG : BY_CLUSTER;
}

static enum guard_verdict guard_get_verdict(const struct apply *apply, enum guard guard)
{
	enum guard_entrance by = guard_get_entrance(apply);
	enum guard_verdict verdict = verdicts[guard][by];
	bool is_attended = by == BY_COMMAND || by == BY_ROLLBACK;
	bool is_about_old_data = guard == GUARD_LEFT || guard == GUARD_EDITED;

	JACO_ASSERT(!apply->cause->is_by_user || verdict != WARN); /* rule 1 */
	JACO_ASSERT((by != BY_ROLLBACK && by != BY_FAILURE) || !is_about_old_data ||
		    verdict == WARN);               /* rule 2 */
	JACO_ASSERT(is_attended || verdict != ASK); /* rule 3: nobody could answer */
	JACO_ASSERT(is_attended || by == BY_CLUSTER || verdicts[guard][BY_ROLLBACK] != ASK ||
		    verdict == REFUSE); /* rule 3 */
	return verdict;
}

bool guard_warns(const struct apply *apply, enum guard guard)
{
	return guard_get_verdict(apply, guard) == WARN;
}

/* no_adopt says that data may be left.  Any other harm is still worth a warning. */
static int guard_note(struct apply *apply, enum guard guard, struct wire_left_data *left,
		      struct jaco_err *err)
{
	enum guard_verdict verdict = guard_get_verdict(apply, guard);
	struct wire_question question = {
		.id = jaco_arena_printf(apply->arena, "%016" PRIx64,
					jaco_hash_text(JACO_HASH_START, err->text)),
		.text = jaco_arena_strdup(apply->arena, err->text),
		.open = verdict == ASK && !apply->req->no_adopt,
		.left = left};

	JACO_ASSERT(err->code != JACO_OK);
	if (verdict == REFUSE && apply->cause->env && verdicts[guard][BY_COMMAND] == ASK)
		jaco_err_detail(err, "hint",
				"to choose what happens, change the value in .env instead, and run "
				"jaco apply");
	if (verdict == REFUSE || (question.open && apply->n_questions == GUARD_QUESTIONS_MAX))
		return jaco_err_pass(err);
	JACO_ASSERT(!question.open || apply->n_questions < GUARD_QUESTIONS_MAX); /* rule 1 */
	jaco_err_clear(err);
	if (apply->n_questions < GUARD_QUESTIONS_MAX && !(left && apply->req->no_adopt) &&
	    !wire_strs_has(&apply->req->answers, question.id))
		*JACO_ARENA_APPEND(apply->arena, apply->questions, apply->n_questions) = question;
	return 0;
}

int guard_judge(struct apply *apply, enum guard guard, struct jaco_err *err)
{
	return guard_note(apply, guard, NULL, err);
}

static int guard_judge_left(struct apply *apply, struct wire_applied *plan, struct jaco_err *err)
{
	bool warns = guard_warns(apply, GUARD_LEFT);
	struct jaco_left left;

	if (plan->left.n == JACO_SOURCES_LEFT_MAX && !warns && !apply->req->dry_run &&
	    !apply->req->no_adopt)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "not applied: rename fewer than %d mounts at a time",
				    JACO_SOURCES_LEFT_MAX);
	for (size_t i = 0; i < plan->left.n; i++) {
		if (!jaco_left_read(apply->manifest, &plan->left.v[i], &left))
			continue;
		jaco_err_set(err, JACO_CONFLICT, "%s",
			     jaco_left_describe(&left, warns ? "will" : "would", apply->arena));
		if (guard_note(apply, GUARD_LEFT, &plan->left.v[i], err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

int guard_conclude(struct apply *apply, struct wire_applied *plan, struct jaco_err *err)
{
	if (guard_judge_left(apply, plan, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < apply->n_questions && !apply->req->dry_run; i++) {
		if (!apply->questions[i].open)
			continue;
		jaco_err_set(err, JACO_VALIDATION_FAILED, "%s", apply->questions[i].text);
		jaco_err_detail(err, JACO_DETAIL_QUESTION, "%s", apply->questions[i].id);
		return jaco_err_pass(err);
	}
	plan->questions.v = apply->questions;
	plan->questions.n = apply->n_questions;
	return 0;
}
