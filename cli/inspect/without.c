/* SPDX-License-Identifier: Apache-2.0
 *
 * without.c - jaco status --without NODE: simulates a node failure with the scheduler's rules. */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"

static const struct out_column columns[] = {
	{"REPLICA", "id"}, {"GOES TO", "to"}, {"WHY IT IS MISSING", "message"}, {NULL, NULL}};

static bool without_is_live_voter(const struct wire_member *member)
{
	return member->voter && member->state != JACO_NODE_UNREACHABLE;
}

/* True if the cluster loses quorum without @host; no replica is rescheduled then. */
static bool without_loses_quorum(const struct wire_cluster_info *info, const char *host)
{
	size_t n_voters = 0, n_left = 0;

	for (size_t i = 0; i < info->members.n; i++) {
		const struct wire_member *member = &info->members.v[i];

		n_voters += member->voter;
		n_left += without_is_live_voter(member) && !jaco_str_eq(member->host, host);
	}
	return n_left * 2 <= n_voters;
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

	if (cli_arg(cli, 0) || cli_opt(cli, "watch"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--without takes one node");
	if (cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) < 0 ||
	    cli_call(cli, &wire_schedd_without, &req, &answer, err) < 0)
		return -(int)err->code;
	if (without_loses_quorum(&info, host))
		without_mark_all_missing(&answer);
	report = without_make_report(cli, host, &answer);
	if (out_message(cli, &wire_without_report_desc, &report))
		return 0;
	puts(report.summary);
	if (!report.replicas.n)
		return 0;
	jaco_buf_add_char(&out, '\n');
	out_table(&out, cli, &wire_without_row_desc, report.replicas.v, report.replicas.n, columns);
	if (report.omitted)
		jaco_buf_printf(&out, "and %u more\n", report.omitted);
	fwrite(out.data, 1, out.n, stdout);
	return 0;
}
