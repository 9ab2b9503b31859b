/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/rollback_data.h"

#include <inttypes.h>
#include <stdio.h>

#include "cli/backup/spans.h"
#include "cli/deploy/questions.h"
#include "cli/deploy/rollback_values.h"
#include "cli/deploy/upgrade.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "cli/volume/operation.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/rules/left.h"
#include "libjaco/status/report/standby.h"

#define EARLIER_MS 60000 /* a backup that precedes the release by more is pointed out */

static int rollback_data_call(struct cli *cli, struct wire_rollback_data *req,
			      struct wire_rollback_plan *out, struct jaco_err *err)
{
	while (cli_call(cli, &wire_raftd_deploy_rollback_data, req, out, err) < 0) {
		if (upgrade_is_question(err))
			jaco_err_detail(err, "hint",
					"take back that major upgrade first: run the same command "
					"without --with-data, and then with it");
		if (!jaco_err_get_detail(err, JACO_DETAIL_QUESTION) ||
		    questions_confirm(cli, &req->answers, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

/* Set the backup of @part, or the time in its log: the latest state up to @ms.  Returns its time
 * in @out_ms. */
static int rollback_data_choose(struct cli *cli, const struct backup_parts *all,
				struct wire_rollback_part *part, uint64_t ms, uint64_t *out_ms,
				struct jaco_err *err)
{
	const struct backup_part *saved = JACO_FIND(all->items, all->n, .name, part->name);
	const struct wire_saved_row *row = NULL;
	struct backup_rows rows = {.n = 0};
	struct spans spans = {.is_wanted = false};

	if (saved && (spans_read_until(cli, all->node, saved, ms, &spans, err) < 0 ||
		      backups_read_rows(cli, all->node, saved, &rows, err) < 0))
		return jaco_err_wrap(err, "nothing was changed: cannot check the backups of %s/%s",
				     saved->deployment, part->name);
	for (size_t i = 0; i < rows.n; i++)
		if (rows.items[i].time <= ms && (!row || rows.items[i].time > row->time))
			row = &rows.items[i];
	*out_ms = spans_find_time(&spans, ms, UINT64_MAX);
	if (row && row->time > *out_ms) {
		part->snapshot = row->id;
		*out_ms = part->time = row->time;
	} else {
		part->at = *out_ms;
	}
	if (*out_ms)
		return 0;
	jaco_err_set(err, JACO_PATH_NOT_FOUND,
		     "nothing was changed: %s/%s has no backup from before the release of %s",
		     all->items->deployment, part->name, spans_format_time(cli, ms));
	jaco_err_detail(err, "hint", "to return only the code, leave out --with-data");
	return jaco_err_pass(err);
}

static const char *rollback_data_span(struct cli *cli, int64_t ms)
{
	ms = JACO_MAX(ms, INT64_C(1000));
	return jaco_standby_format_span(ms - ms % (ms < 60000 ? 1000 : 60000), &cli->arena);
}

static void rollback_data_say_part(struct cli *cli, const char *deployment,
				   const struct wire_rollback_plan *plan, size_t i, uint64_t ms)
{
	const struct wire_rollback_part *part = &plan->parts.v[i];
	const char *earlier =
		ms + EARLIER_MS < plan->time
			? jaco_arena_printf(&cli->arena, ", %s before the release",
					    rollback_data_span(cli, (int64_t)(plan->time - ms)))
			: "";

	out_say(cli, "%s/%s returns to %s (%s%s), and gives up the writes of the last %s",
		deployment, part->name, spans_format_time(cli, ms),
		part->kept ? "the kept data"
		: part->at ? "its log"
			   : jaco_arena_printf(&cli->arena, "backup %s", part->snapshot),
		earlier, rollback_data_span(cli, jaco_time_wall_ms() - (int64_t)ms));
}

/* A refusal must come before the question. */
static int rollback_data_check_choice(struct cli *cli, const struct wire_rollback_data *req,
				      const struct wire_rollback_plan *plan, struct jaco_err *err)
{
	struct wire_rollback_data trial = *req;
	struct wire_rollback_plan ignored;

	trial.chosen.v = plan->parts.v;
	trial.chosen.n = plan->parts.n;
	return cli_call(cli, &wire_raftd_deploy_rollback_data, &trial, &ignored, err);
}

/* Choose the backups for the parts of @plan, and let the user agree. */
static int rollback_data_confirm(struct cli *cli, const struct wire_rollback_data *req,
				 struct wire_rollback_plan *plan, struct jaco_err *err)
{
	const char *deployment = req->deployment;
	uint64_t *times = jaco_arena_alloc_n(&cli->arena, plan->parts.n, sizeof(*times));
	struct backup_parts all;
	int rc;

	if (backups_await_engine(cli, err) < 0 ||
	    backups_find_parts(cli, deployment, &all, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < plan->parts.n; i++) {
		times[i] = plan->time;
		if (!plan->parts.v[i].kept && rollback_data_choose(cli, &all, &plan->parts.v[i],
								   plan->time, &times[i], err) < 0)
			return jaco_err_pass(err);
	}
	if (rollback_data_check_choice(cli, req, plan, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < plan->parts.n; i++)
		rollback_data_say_part(cli, deployment, plan, i, times[i]);
	for (size_t i = 0; i < all.n; i++)
		if (!JACO_FIND(plan->parts.v, plan->parts.n, .name, all.items[i].name))
			out_say(cli, "%s/%s stays as it is", deployment, all.items[i].name);
	rollback_values_print(cli, deployment, plan->rolled_back);
	for (size_t i = 0; i < plan->warnings.n; i++)
		fprintf(stderr, "warning: %s\n", out_printable(&cli->arena, plan->warnings.v[i]));
	rc = cli_confirm(cli,
			 jaco_arena_printf(&cli->arena,
					   "%s stops briefly, and returns to revision %" PRIu64
					   " with this data. The current data is kept aside. "
					   "Continue?",
					   deployment, plan->revision),
			 "yes", err);
	return rc ? rc : jaco_err_set(err, JACO_CONFLICT, "nothing was changed");
}

/* Of the operations that have failed together, the first has the cause.  schedd dismisses the
 * others. */
static int rollback_data_check(const struct wire_operation *all, size_t n, struct jaco_err *err)
{
	const struct wire_operation *failed = NULL;
	bool has_switched = false;

	for (const struct wire_operation *one = all; one < all + n; one++) {
		has_switched |= one->switched != 0;
		if (one->phase == JACO_PHASE_FAILED && (!failed || one->since < failed->since ||
							(failed->dismissed && !one->dismissed)))
			failed = one;
	}
	if (!failed)
		return 0;
	(void)operation_check(failed, err);
	if (has_switched && !failed->switched)
		jaco_err_detail(err, "hint",
				"to complete the rollback, run the same command again");
	return jaco_err_pass(err);
}

static int rollback_data_follow(struct cli *cli, const char *deployment,
				const struct wire_rollback_plan *plan, struct jaco_err *err)
{
	size_t n = plan->parts.n;
	struct wire_operation *all = jaco_arena_alloc_n(&cli->arena, n, sizeof(*all));

	for (size_t i = 0; i < n; i++)
		all[i] = (struct wire_operation){.deployment = deployment,
						 .id = plan->parts.v[i].operation,
						 .kind = JACO_OPERATION_RESTORE,
						 .part = plan->parts.v[i].name};
	if (operation_follow(cli, all, n, -1, err) < 0 || rollback_data_check(all, n, err) < 0)
		return jaco_err_pass(err);
	out_say(cli, "%s: code and data have returned to revision %" PRIu64, deployment,
		plan->revision);
	for (size_t i = 0; i < n; i++)
		operation_say_loss(cli, &all[i]);
	out_say(cli,
		"the previous data is kept; jaco volume list %s shows it. To take this back, run: "
		"jaco rollback %s --to %" PRIu64 " --with-data",
		deployment, deployment, plan->current);
	return 0;
}

int rollback_data_run(struct cli *cli, const char *deployment, uint64_t to, int64_t wait_ms,
		      struct jaco_err *err)
{
	struct wire_rollback_data req = {.deployment = deployment, .to = to};
	struct wire_rollback_plan plan;

	if (rollback_data_call(cli, &req, &plan, err) < 0)
		return jaco_err_pass(err);
	if (plan.parts.n > 0 && !plan.parts.v->operation) {
		if (rollback_data_confirm(cli, &req, &plan, err) < 0)
			return jaco_err_pass(err);
		req.parts.v = plan.parts.v;
		req.parts.n = plan.parts.n;
		req.current = plan.current;
		if (rollback_data_call(cli, &req, &plan, err) < 0)
			return jaco_err_pass(err);
	}
	if (plan.parts.n == 0)
		out_say(cli,
			"%s: nothing to roll back; it has the code and data of revision %" PRIu64,
			deployment, plan.revision);
	else if (rollback_data_follow(cli, deployment, &plan, err) < 0)
		return jaco_err_pass(err);
	if (wait_converged(cli, deployment, NULL, wait_ms, err) < 0)
		return jaco_err_pass(err);
	(void)out_message(cli, &wire_rollback_plan_desc, &plan);
	return 0;
}
