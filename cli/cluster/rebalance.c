/* SPDX-License-Identifier: Apache-2.0
 *
 * rebalance.c - jaco rebalance: spreads replicas evenly, for example after a node has joined. */
#include <stdio.h>

#include "cli/commands.h"
#include "cli/terminal/out.h"

static const struct out_column columns[] = {
	{"REPLICA", "replica"}, {"FROM", "from"}, {"TO", "to"}, {NULL, NULL}};

int rebalance_run(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct wire_rebalance req = {.plan = cli_opt(cli, "plan") != NULL};
	struct wire_rebalanced got;

	if (cli_call(cli, &wire_schedd_rebalance, &req, &got, err) < 0)
		return -(int)err->code;
	if (out_message(cli, &wire_rebalanced_desc, &got))
		return 0;
	if (got.moves.n == 0) {
		out_say(cli, "nothing to move: the nodes are balanced");
		return 0;
	}
	out_table(&out, cli, &wire_rebalance_row_desc, got.moves.v, got.moves.n, columns);
	fwrite(out.data, 1, out.n, stdout);
	out_say(cli, "%zu replica%s %s", got.moves.n, OUT_S(got.moves.n),
		req.plan ? "would move"
			 : "to move, one of each service at a time. To follow it, run: jaco status "
			   "-w");
	return 0;
}
