/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/questions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/deploy/left.h"
#include "cli/deploy/pushed.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"

/* jaco diff lacks the options.  A hook that an earlier release has written passes on no answer. */
static const char *questions_advise(struct cli *cli, const struct jaco_manifest *manifest,
				    const struct wire_question *question, bool dry_run)
{
	const char *accept = dry_run ? "run jaco apply --no-adopt" : "add --no-adopt";
	const char *adopt = dry_run ? "run jaco apply --adopt" : "add --adopt";
	struct jaco_left left;

	if (pushed_checkout(cli)) {
		adopt = NULL;
		accept = getenv("JACO_PUSH_ANSWERS") ? "run git push -o no-adopt"
			 : question->left && !question->left->from
				 ? "first deploy once without that mount"
				 : "run jaco apply --no-adopt";
	} else if (getenv("JACO_NO_FILES")) {
		adopt = NULL;
		accept = "choose \"Apply anyway\" below the plan";
	}
	if (question->left && jaco_left_read(manifest, question->left, &left))
		return left_advise(cli, &left, accept, adopt);
	return jaco_arena_printf(&cli->arena, "To continue anyway, %s", accept);
}

static void questions_print(struct cli *cli, const char *text)
{
	if (!cli->is_quiet && cli->format == CLI_TABLE)
		fprintf(stderr, "warning: %s\n", out_printable(&cli->arena, text));
}

void questions_warn(struct cli *cli, const struct jaco_manifest *manifest, struct wire_applied got)
{
	for (size_t i = 0; i < got.questions.n; i++) {
		const struct wire_question *one = &got.questions.v[i];
		const char *text = one->text;

		if (one->open && got.dry_run)
			text = jaco_arena_printf(&cli->arena, "%s%s jaco apply will stop. %s", text,
						 one->left ? ", so" : ". Until then,",
						 questions_advise(cli, manifest, one, true));
		questions_print(cli, text);
	}
}

/* A command must not be cut, and a hint or even an error may be too short for it. */
static int questions_refuse(struct cli *cli, const char *what, const char *advice,
			    struct jaco_err *err)
{
	if (strlen(what) + strlen(advice) + sizeof("not applied: . ") > sizeof(err->text)) {
		fprintf(stderr, "%s.\n", out_printable(&cli->arena, advice));
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "not applied: %s", what);
	}
	if (strlen(advice) >= sizeof(err->details->value))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "not applied: %s. %s", what,
				    advice);
	jaco_err_set(err, JACO_VALIDATION_FAILED, "not applied: %s", what);
	jaco_err_detail(err, "hint", "%s", advice);
	return jaco_err_pass(err);
}

enum answer { ANSWER_NONE, ANSWER_ACCEPT, ANSWER_TAKE };

static enum answer questions_ask(struct cli *cli, const struct wire_question *question,
				 bool can_take)
{
	bool starts_empty = question->left && !question->left->from;
	struct jaco_err ignored = JACO_ERR_INIT;

	if (!isatty(STDIN_FILENO) || !cli->is_tty)
		return ANSWER_NONE;
	printf("%s.\n", out_printable(&cli->arena, question->text));
	if (can_take && cli_confirm(cli, "Take the data along?", "adopt", &ignored) > 0)
		return ANSWER_TAKE;
	if (cli_confirm(cli, starts_empty ? "Start empty?" : "Apply anyway?", "no-adopt",
			&ignored) > 0)
		return ANSWER_ACCEPT;
	return ANSWER_NONE;
}

/* An option answers for all data, so the questions after the first refusal are shown too. */
int questions_answer(struct cli *cli, struct deploy_request *request,
		     const struct jaco_manifest *manifest, struct wire_applied plan,
		     struct wire_apply *req, struct jaco_err *err)
{
	bool has_failed = false, has_new_paths = false;

	for (size_t i = 0; i < plan.questions.n; i++) {
		const struct wire_question *one = &plan.questions.v[i];
		enum answer answer = ANSWER_NONE;
		struct jaco_left left;
		bool can_take = one->left && jaco_left_read(manifest, one->left, &left) &&
				left_can_take(&left);

		if (!one->open)
			continue;
		if (request->adopt.is_accepted)
			answer = can_take ? ANSWER_TAKE : ANSWER_NONE;
		else if (!req->dry_run && !has_failed)
			answer = questions_ask(cli, one, can_take);
		if (answer == ANSWER_TAKE)
			has_new_paths |= left_take(cli, &left, &request->files, req);
		else if (answer == ANSWER_ACCEPT)
			wire_strs_add(&req->answers, one->id, &cli->arena);
		else if (has_failed)
			questions_print(cli, one->text);
		else if (!req->dry_run)
			has_failed = questions_refuse(cli, one->text,
						      questions_advise(cli, manifest, one, false),
						      err) < 0;
	}
	return has_failed ? jaco_err_pass(err) : has_new_paths;
}

int questions_confirm(struct cli *cli, struct wire_strs *answers, struct jaco_err *err)
{
	const char *id =
		jaco_arena_strdup(&cli->arena, jaco_err_get_detail(err, JACO_DETAIL_QUESTION));
	const char *text = out_printable(&cli->arena, jaco_arena_strdup(&cli->arena, err->text));
	int rc;

	if (wire_strs_has(answers, id))
		return jaco_err_pass(err);
	jaco_err_clear(err);
	rc = cli_confirm(cli, jaco_arena_printf(&cli->arena, "%s. Roll back anyway?", text),
			 "no-adopt", err);
	if (rc <= 0)
		return rc ? rc : jaco_err_set(err, JACO_VALIDATION_FAILED, "nothing was changed");
	if (cli_opt(cli, "no-adopt"))
		questions_print(cli, text);
	wire_strs_add(answers, id, &cli->arena);
	return 0;
}
