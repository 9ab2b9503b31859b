/* SPDX-License-Identifier: Apache-2.0
 *
 * hooks.c - jaco hooks: chooses where notifications go, and checks that they arrive. */
#include "cli/command/ask.h"
#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"

static const struct out_column columns[] = {
	{"HOOK", "hook"}, {"TOLD", "told"}, {"MS", "ms"}, {"PROBLEM", "message"}, {NULL, NULL}};
static const struct out_column list_columns[] = {{"ID", "id"}, {"HOOK", "hook"}, {NULL, NULL}};

int hooks_add(struct cli *cli, struct jaco_err *err)
{
	char url[4096]; /* more than the limit, so that a longer URL is refused and not cut */
	struct wire_hook_item req = {.url = cli->n_args ? cli_arg(cli, 0) : url};

	if ((!cli->n_args && ask_secret("URL", url, sizeof(url), err) < 0) ||
	    cli_call_print(cli, &wire_raftd_hooks_change, &req, NULL, err) < 0)
		return jaco_err_pass(err);
	out_say(cli, "added the hook. To try it, run: jaco hooks test");
	return 0;
}

int hooks_remove(struct cli *cli, struct jaco_err *err)
{
	struct wire_hook_item req = {.has = 0};

	(void)jaco_str_to_u64(cli_arg(cli, 0), UINT64_MAX, &req.id); /* no hook has id 0 */
	return cli_call_print(cli, &wire_raftd_hooks_change, &req, NULL, err);
}

int hooks_list(struct cli *cli, struct jaco_err *err)
{
	struct wire_hook_list got;

	if (cli_call(cli, &wire_raftd_hooks_list, NULL, &got, err) < 0)
		return jaco_err_pass(err);
	out_rows(cli, &wire_hook_item_desc, got.items.v, got.items.n, list_columns);
	return 0;
}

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
