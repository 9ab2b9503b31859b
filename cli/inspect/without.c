/* SPDX-License-Identifier: Apache-2.0
 *
 * without.c - jaco status --without NODE: simulates a node failure with the scheduler's rules. */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/loss.h"

static const struct out_column columns[] = {
	{"REPLICA", "id"}, {"GOES TO", "to"}, {"WHY IT IS MISSING", "message"}, {NULL, NULL}};

static struct jaco_loss_facts without_count_voters(const struct wire_cluster_info *info,
						   const char *host)
{
	struct jaco_loss_facts facts = {.n_voters = 0};

	for (size_t i = 0; i < info->members.n; i++) {
		const struct wire_member *member = &info->members.v[i];

		facts.n_voters += member->voter;
		facts.n_voters_gone += member->voter && (member->state == JACO_NODE_UNREACHABLE ||
							 jaco_str_eq(member->host, host));
	}
	return facts;
}

/* Add the replicas that other nodes would stop. */
static int without_add_fenced(struct cli *cli, const char *host, struct jaco_loss_facts facts,
			      struct wire_without_report *report, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_arena *arena = &cli->arena;
	const char *prefix = jaco_keys_replica(arena, "");
	struct wire_without_row *rows = NULL;
	size_t n = 0, n_fenced;

	if (cli_view_report(cli, &view, err) < 0)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(&view, prefix, wire_replica, replica) {
		const struct wire_replica_gen *last;

		if (!replica->generations.n || replica->done)
			continue;
		last = &replica->generations.v[replica->generations.n - 1];
		facts.is_elsewhere = !jaco_str_eq(last->host, host);
		facts.is_fenced = last->fence_ms > 0;
		if (jaco_loss_decide(&facts).outcome != JACO_LOSS_FENCED)
			continue;
		*JACO_ARENA_APPEND(arena, rows, n) = (struct wire_without_row){
			.id = jaco_arena_strdup(arena, replica->id),
			.deployment = jaco_arena_strdup(arena, replica->deployment),
			.service = jaco_arena_strdup(arena, replica->service),
			.code = "quorum_lost",
			.message = jaco_arena_printf(
				arena, "%s stops it, since it runs only with a majority",
				last->host)};
	}
	n_fenced = n;
	if (!n_fenced)
		return 0;
	for (size_t i = 0; i < report->replicas.n; i++)
		*JACO_ARENA_APPEND(arena, rows, n) = report->replicas.v[i];
	report->summary = jaco_arena_printf(
		arena, "without %s, the cluster has no majority: %zu replica%s would be missing",
		host, n + report->omitted, OUT_S(n + report->omitted));
	report->replicas.v = rows;
	report->replicas.n = n;
	return 0;
}

static void without_mark_all_missing(struct wire_without_answer *answer)
{
	for (size_t i = 0; i < answer->replicas.n; i++) {
		answer->replicas.v[i].to = NULL;
		answer->replicas.v[i].code = "quorum_lost";
		answer->replicas.v[i].message =
			"the remaining nodes have no majority, so nothing would move";
	}
	answer->omitted_missing = answer->omitted;
}

static struct wire_without_report without_make_report(struct cli *cli, const char *host,
						      const struct wire_without_answer *answer)
{
	struct wire_without_report out = {.replicas = {answer->replicas.v, answer->replicas.n},
					  .omitted = answer->omitted};
	size_t n_missing = answer->omitted_missing, n = answer->replicas.n + answer->omitted;

	for (size_t i = 0; i < answer->replicas.n; i++)
		n_missing += !answer->replicas.v[i].to;
	if (n == 0)
		out.summary = jaco_arena_printf(
			&cli->arena, "without %s, nothing would be missing: it runs no replica",
			host);
	else if (n_missing == 0)
		out.summary = jaco_arena_printf(&cli->arena,
						"without %s, nothing would be missing: its %zu "
						"replica%s would start on other nodes",
						host, n, OUT_S(n));
	else
		out.summary = jaco_arena_printf(&cli->arena,
						"without %s, %zu of its %zu replica%s "
						"would be missing",
						host, n_missing, n, OUT_S(n));
	return out;
}

int without_run(struct cli *cli, const char *host, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct wire_without_query req = {.host = host};
	struct wire_without_answer answer;
	struct wire_without_report report;
	struct wire_cluster_info info;
	struct jaco_loss_facts facts;
	bool has_majority;

	if (cli_arg(cli, 0) || cli_opt(cli, "watch"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--without takes one node");
	if (cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) < 0 ||
	    cli_call(cli, &wire_schedd_without, &req, &answer, err) < 0)
		return -(int)err->code;
	facts = without_count_voters(&info, host);
	has_majority = jaco_loss_decide(&facts).outcome != JACO_LOSS_NO_MAJORITY;
	if (!has_majority)
		without_mark_all_missing(&answer);
	report = without_make_report(cli, host, &answer);
	if (!has_majority && without_add_fenced(cli, host, facts, &report, err) < 0)
		return jaco_err_pass(err);
	if (out_message(cli, &wire_without_report_desc, &report))
		return 0;
	jaco_buf_printf(&out, "%s\n", report.summary);
	table_add_section(&out, cli, &wire_without_row_desc, report.replicas.v, report.replicas.n,
			  columns);
	if (report.replicas.n && report.omitted)
		jaco_buf_printf(&out, "and %u more\n", report.omitted);
	fwrite(out.data, 1, out.n, stdout);
	return 0;
}
