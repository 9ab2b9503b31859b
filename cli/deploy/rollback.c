/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback.c - jaco rollback: returns a deployment to an earlier revision. */
#include <stdio.h>

#include "cli/commands.h"
#include "cli/deploy/plan.h"
#include "cli/deploy/provenance.h"
#include "cli/deploy/questions.h"
#include "cli/deploy/release.h"
#include "cli/deploy/rollback_data.h"
#include "cli/deploy/rollback_values.h"
#include "cli/deploy/upgrade.h"
#include "cli/follow/revision.h"
#include "cli/follow/traffic.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/left.h"
#include "libjaco/rules/provenance.h"
#include "libjaco/status/report/report_rollback.h"

/* " (commit 1a2b3c4)", or "". */
static const char *rollback_name_commit(struct cli *cli, const struct wire_applied *got)
{
	struct wire_deployment record;
	const char *commit = NULL;

	if (revision_current(cli, got->deployment, true, &record) &&
	    record.revision == got->revision)
		commit = jaco_provenance_name_commit(record.provenance, &cli->arena);
	return commit ? jaco_arena_printf(&cli->arena, " (commit %s)", commit) : "";
}

static const char *rollback_print_choice(struct cli *cli, const struct wire_applied *got)
{
	const struct wire_rolled_back *to = got->rolled_back;

	for (size_t i = 0; to && i < to->skipped.n; i++)
		out_say(cli, "skipped revision %llu: %s",
			(unsigned long long)to->skipped.v[i].revision, to->skipped.v[i].reason);
	return to && got->changed ? jaco_arena_printf(&cli->arena, ": rollback to revision %llu%s",
						      (unsigned long long)to->revision,
						      rollback_name_commit(cli, got))
				  : "";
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
	if (to->extension)
		out_say(cli, "the migration stays, and the earlier code can use it: %s",
			out_printable(&cli->arena, to->extension));
}

/* The command finds older backups itself, and shows the loss before it asks. */
static void rollback_offer_data(struct cli *cli, const struct wire_applied *got)
{
	const struct wire_rolled_back *to = got->rolled_back;

	if (!to || !to->before || (!got->changed && to->databases.n == 0))
		return;
	if (to->since)
		fprintf(stderr,
			"To return the data too, run `jaco rollback %s --to %llu --with-data`, "
			"which %s\n",
			got->deployment, (unsigned long long)to->revision,
			jaco_report_loss(to->since, to->before, &cli->arena));
	else
		fprintf(stderr,
			"To see whether the data can return too, and which writes that gives up, "
			"add --to %llu --with-data\n",
			(unsigned long long)to->revision);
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
	struct wire_rollback req = {.deployment = cli_arg(cli, 0),
				    .asks = true,
				    .confirmed = cli_opt(cli, "yes") != NULL};
	const char *to = cli_opt(cli, "to"), *choice;
	struct traffic traffic = {.is_wanted = true};
	struct wire_applied got;
	int64_t ms;

	if (wait_asked(cli, &ms, err) < 0)
		return -(int)err->code;
	if (to && (!jaco_str_to_u64(to, INT64_MAX, &req.to) || req.to == 0))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--to %s is not a revision", to);
	if (cli_opt(cli, "with-data"))
		return rollback_data_run(cli, req.deployment, req.to, ms, err);
	req.provenance = provenance_find_login(cli);
	while (release_request(cli, &wire_raftd_deploy_rollback, &req, req.deployment, &got,
			       ms >= 0 ? &traffic : NULL, err) < 0) {
		if (rollback_answer(cli, &req, err) < 0)
			return jaco_err_pass(err);
		traffic = (struct traffic){.is_wanted = true};
	}
	upgrade_say_unused(cli, &got);
	rollback_warn_crossed(cli, &got);
	rollback_values_print(cli, got.deployment, got.rolled_back);
	rollback_offer_data(cli, &got);
	if (got.rolled_back && got.rolled_back->repeated)
		fprintf(stderr,
			"warning: %s was already rolled back, and no earlier release is left. To "
			"choose a later one, run jaco history %s, and add --to N\n",
			got.deployment, got.deployment);
	choice = rollback_print_choice(cli, &got);
	if (got.same && !got.resumed) {
		out_say(cli, "%s: nothing to roll back; revision %llu stays", got.deployment,
			(unsigned long long)got.revision);
		if (!to && got.rolled_back && !got.rolled_back->repeated)
			out_say(cli, "to go further back, run jaco history %s, and add --to N",
				got.deployment);
	} else {
		out_say(cli, "%s: revision %llu %s%s", got.deployment,
			(unsigned long long)got.revision,
			got.same ? plan_describe_result(&got) : "applied", choice);
	}
	return release_finish(cli, &got, NULL, ms, &traffic, err);
}
