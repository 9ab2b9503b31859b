/* SPDX-License-Identifier: Apache-2.0
 *
 * hooks.c - jaco hooks test: checks that notifications reach an administrator. */
#include "cli/commands.h"
#include "cli/terminal/out.h"

static const struct out_column columns[] = {
	{"HOOK", "hook"}, {"TOLD", "told"}, {"MS", "ms"}, {"PROBLEM", "message"}, {NULL, NULL}};

int hooks_test(struct cli *cli, struct jaco_err *err)
{
	struct wire_hook_results got;
	size_t n_failed = 0;

	if (cli_call(cli, &wire_hookd_test, NULL, &got, err) < 0)
		return -(int)err->code;
	out_rows(cli, &wire_hook_result_desc, got.results.v, got.results.n, columns);
	for (size_t i = 0; i < got.results.n; i++)
		n_failed += !got.results.v[i].told;
	return n_failed ? 1 : 0;
}
