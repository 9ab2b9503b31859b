/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback.c - jaco rollback: returns a deployment to an earlier revision. */
#include <stdio.h>

#include "cli/backup/spans.h"
#include "cli/commands.h"
#include "cli/deploy/plan.h"
#include "cli/deploy/provenance.h"
#include "cli/deploy/questions.h"
#include "cli/deploy/release.h"
#include "cli/deploy/upgrade.h"
#include "cli/deploy/variables.h"
#include "cli/follow/traffic.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/left.h"

#define STORAGE_MS 15000 /* to list the backups; the rollback is in progress meanwhile */

/* The cluster chose the revision; one of an older version does not tell which. */
static const char *rollback_print_choice(struct cli *cli, const struct wire_applied *got)
{
	const struct wire_rolled_back *to = got->rolled_back;

	for (size_t i = 0; to && i < to->skipped.n; i++)
		out_say(cli, "skipped revision %llu: %s",
			(unsigned long long)to->skipped.v[i].revision, to->skipped.v[i].reason);
	return to && got->changed ? jaco_arena_printf(&cli->arena, ": rollback to revision %llu",
						      (unsigned long long)to->revision)
				  : "";
}

/* Returns 1 if the storage has a backup of @part from @ms or earlier, or its log of that time. */
static int rollback_has_backup(struct cli *cli, const char *node, const struct backup_part *part,
			       uint64_t ms, struct jaco_err *err)
{
	struct backup_rows rows = {.n = 0};
	struct spans spans;

	if (backups_read_rows(cli, node, part, &rows, err) < 0)
		return jaco_err_pass(err);
	if (rows.n > 0 && rows.items[rows.n - 1].time <= ms)
		return 1;
	if (spans_read(cli, node, part, &spans, err) < 0)
		return jaco_err_pass(err);
	return spans_find_time(&spans, ms, ms) != 0;
}

/* What can be restored to @ms: all of @deployment, or single parts.  Warns about the others. */
static int rollback_list_saved(struct cli *cli, const char *deployment, uint64_t ms,
			       struct wire_strs *out, struct jaco_err *err)
{
	struct backup_parts parts;

	if (backups_find_parts(cli, deployment, &parts, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < parts.n; i++) {
		const char *ref =
			jaco_arena_printf(&cli->arena, "%s/%s", deployment, parts.items[i].name);
		int rc = rollback_has_backup(cli, parts.node, &parts.items[i], ms, err);

		if (rc < 0)
			return rc;
		if (rc > 0)
			wire_strs_add(out, ref, &cli->arena);
		else
			fprintf(stderr, "%s has no backup from before the newer release.\n", ref);
	}
	if (out->n > 0 && out->n == parts.n) {
		out->v[0] = deployment;
		out->n = 1;
	}
	return 0;
}

static void rollback_advise_restore(struct cli *cli, const char *deployment,
				    const struct wire_rolled_back *to)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_strs saved = {.n = 0};
	char before[JACO_RFC3339_BYTES];

	cli->channel_deadline = jaco_time_add_ms(jaco_loop_now(&cli->loop), STORAGE_MS);
	if (rollback_list_saved(cli, deployment, to->before, &saved, &err) < 0) {
		fprintf(stderr, "The backups could not be checked: %s. Run: jaco backup list %s\n",
			out_printable(&cli->arena, err.text), deployment);
		saved = (struct wire_strs){.v = &deployment, .n = 1};
	}
	cli->channel_deadline = (struct jaco_time){0};
	jaco_rfc3339_render(before, (int64_t)to->before);
	for (size_t i = 0; i < saved.n; i++)
		fprintf(stderr,
			"To restore the data from before the newer release, and lose all later "
			"writes, run: jaco backup restore %s --at %.19s.%03dZ\n",
			saved.v[i], before, (int)(to->before % 1000));
	if (saved.n > 0)
		fprintf(stderr,
			"If the newer release has returned meanwhile, then run: jaco rollback %s "
			"--to %llu\n",
			deployment, (unsigned long long)to->revision);
}

/* Also with --quiet: the rollback may succeed, and the old code still fail on the data. */
static void rollback_warn_crossed(struct cli *cli, const struct wire_applied *got)
{
	const struct wire_rolled_back *to = got->rolled_back;

	if (!to || !got->changed)
		return;
	for (size_t i = 0; i < to->migrated.n; i++) {
		const char *change = wire_dict_get(&to->changes, to->migrated.v[i]);

		if (change)
			fprintf(stderr,
				"warning: %s/%s: since revision %llu, %s has changed. The rollback "
				"does not undo that.\n",
				got->deployment, to->migrated.v[i],
				(unsigned long long)to->revision,
				out_printable(&cli->arena, change));
		else
			fprintf(stderr,
				"warning: %s/%s may have migrated the data since revision %llu. "
				"The rollback does not undo that.\n",
				got->deployment, to->migrated.v[i],
				(unsigned long long)to->revision);
	}
	for (size_t i = 0; i < to->downgraded.n; i++)
		fprintf(stderr,
			"warning: %s/%s returns to an older version of its database, which may be "
			"unable to read the data.\n",
			got->deployment, to->downgraded.v[i]);
	if (to->before)
		rollback_advise_restore(cli, got->deployment, to);
}

/* Returns 0 if @err was a question, and @req now has the answer. */
static int rollback_answer(struct cli *cli, struct wire_rollback *req, struct jaco_err *err)
{
	if (jaco_err_get_detail(err, JACO_DETAIL_QUESTION))
		return questions_confirm(cli, &req->answers, err);
	if (req->discard || !upgrade_is_question(err) || upgrade_confirm_return(cli, err) < 0)
		return jaco_err_pass(err);
	req->discard = true;
	return 0;
}

int deploy_rollback(struct cli *cli, struct jaco_err *err)
{
	struct wire_rollback req = {.deployment = cli_arg(cli, 0), .asks = true};
	const char *to = cli_opt(cli, "to"), *choice;
	struct traffic traffic = {.is_wanted = true};
	struct wire_applied got;
	int64_t ms;

	if (wait_asked(cli, &ms, err) < 0)
		return -(int)err->code;
	if (to && !jaco_str_to_u64(to, INT64_MAX, &req.to))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--to %s is not a revision", to);
	req.provenance = provenance_find_login(cli);
	while (release_request(cli, &wire_raftd_deploy_rollback, &req, req.deployment, &got,
			       ms >= 0 ? &traffic : NULL, err) < 0) {
		if (rollback_answer(cli, &req, err) < 0)
			return jaco_err_pass(err);
		traffic = (struct traffic){.is_wanted = true};
	}
	upgrade_say_unused(cli, &got);
	rollback_warn_crossed(cli, &got);
	if (got.rolled_back && got.rolled_back->repeated)
		fprintf(stderr,
			"warning: %s was already rolled back, and no earlier release is left. To "
			"choose a later one, run jaco history %s, and add --to N\n",
			got.deployment, got.deployment);
	choice = rollback_print_choice(cli, &got);
	if (got.same && !got.resumed) {
		out_say(cli, "%s: nothing to roll back; revision %llu stays", got.deployment,
			(unsigned long long)got.revision);
		variables_print_staying(cli, got.deployment);
	} else {
		out_say(cli, "%s: revision %llu %s%s", got.deployment,
			(unsigned long long)got.revision,
			got.same ? plan_describe_result(&got) : "applied", choice);
	}
	return release_finish(cli, &got, NULL, ms, &traffic, err);
}
