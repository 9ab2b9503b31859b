/* SPDX-License-Identifier: Apache-2.0
 *
 * without.c - jaco status --without NODE: simulates a node failure with the scheduler's rules. */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/loss.h"

static const struct out_column columns[] = {
	{"REPLICA", "id"}, {"GOES TO", "to"}, {"WHY IT IS MISSING", "message"}, {NULL, NULL}};

static bool without_has_majority(const struct wire_cluster_info *info, const char *host)
{
	size_t n_voters = 0, n_gone = 0;

	for (size_t i = 0; i < info->members.n; i++) {
		const struct wire_member *member = &info->members.v[i];

		n_voters += member->voter;
		n_gone += member->voter && (member->state == JACO_NODE_UNREACHABLE ||
					    jaco_str_eq(member->host, host));
	}
	return jaco_loss_has_majority(n_voters, n_gone);
}

/* Returns whether replicas of other nodes are among them, which schedd has marked. */
static bool without_mark_all_missing(struct wire_without_answer *answer)
{
	bool has_others = false;

	for (size_t i = 0; i < answer->replicas.n; i++) {
		if (jaco_str_eq(answer->replicas.v[i].code, "quorum_lost")) {
			has_others = true;
			continue;
		}
		answer->replicas.v[i].to = NULL;
		answer->replicas.v[i].code = "quorum_lost";
		answer->replicas.v[i].message =
			"the remaining nodes have no majority, so nothing would move";
	}
	answer->omitted_missing = answer->omitted;
	return has_others;
}

static struct wire_without_report without_make_report(struct cli *cli, const char *host,
						      const struct wire_without_answer *answer,
						      bool has_others)
{
	struct wire_without_report out = {.replicas = {answer->replicas.v, answer->replicas.n},
					  .omitted = answer->omitted};
	size_t n_missing = answer->omitted_missing, n = answer->replicas.n + answer->omitted;

	for (size_t i = 0; i < answer->replicas.n; i++)
		n_missing += !answer->replicas.v[i].to;
	if (has_others)
		out.summary = jaco_arena_printf(
			&cli->arena,
			"without %s, the cluster has no majority: %zu replica%s would be missing",
			host, n, OUT_S(n));
	else if (n == 0)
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
	bool has_others;

	if (cli_arg(cli, 0) || cli_opt(cli, "watch"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--without takes one node");
	if (cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) < 0)
		return jaco_err_pass(err);
	req.no_majority = !without_has_majority(&info, host);
	if (cli_call(cli, &wire_schedd_without, &req, &answer, err) < 0)
		return jaco_err_pass(err);
	has_others = req.no_majority && without_mark_all_missing(&answer);
	report = without_make_report(cli, host, &answer, has_others);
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
