/* SPDX-License-Identifier: Apache-2.0
 *
 * registry.c - jaco registry: manages logins for pulling images.  A password comes from the
 * terminal, standard input or a command that the cluster runs, never from the command line. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/command/ask.h"
#include "cli/commands.h"
#include "cli/follow/await.h"
#include "cli/terminal/out.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define FIRST_RUN_MS 40000

static const struct out_column registry_columns[] = {
	{"REGISTRY", "registry"}, {"USER", "user"},       {"AGE", "updated"},
	{"COMMAND", "command"},   {"PROBLEM", "problem"}, {NULL, NULL},
};

struct registry_run {
	struct cli *cli;
	const struct wire_registry_login *req;
};

/* Has the password command run?  The list has normalized registry names, so match by command and
 * user; if several entries match, use the one that ran last. */
static int registry_check_run(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	const struct registry_run *run = ctx;
	const struct wire_registry_login *req = run->req;
	const struct wire_registry_item *last = NULL;
	struct wire_registry_list got;

	if (cli_call(run->cli, &wire_raftd_registry_list, NULL, &got, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < got.items.n; i++) {
		const struct wire_registry_item *item = &got.items.v[i];

		if (jaco_str_eq(item->command, req->command) &&
		    jaco_str_eq(item->user, req->user) &&
		    (!last || !item->tried || (last->tried && item->tried > last->tried)))
			last = item;
	}
	if (last && last->problem)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "%s. The command runs again every "
				    "minute. To give up, run: jaco registry logout %s",
				    last->problem, req->registry);
	return !last || last->tried;
}

static int registry_await(struct cli *cli, const struct wire_registry_login *req,
			  struct jaco_err *err)
{
	jaco_auto(await) struct await await = {.cli = cli, .is_polling = true};
	struct registry_run run = {.cli = cli, .req = req};
	int rc = await_until(&await, FIRST_RUN_MS, registry_check_run, &run, err);

	return rc ? rc
		  : jaco_err_set(err, JACO_TIMEOUT,
				 "no node ran the command within %d s. Is jaco-hookd running "
				 "on the leader? To check, run: jaco status",
				 FIRST_RUN_MS / 1000);
}

static int registry_login_command(struct cli *cli, struct wire_registry_login *req,
				  struct jaco_err *err)
{
	const char *every = cli_opt(cli, "every");

	if (!req->user)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the command prints only the password: add --username");
	if (cli_duration(cli, "every", NULL, &req->every_ms, err) < 0)
		return jaco_err_pass(err);
	req->password = NULL;
	if (cli_call_print(cli, &wire_raftd_registry_login, req, NULL, err) < 0 ||
	    registry_await(cli, req, err) < 0)
		return -(int)err->code;
	out_say(cli, "logged in to %s; the cluster runs the command again every %s", req->registry,
		every ? every : "30m");
	return 0;
}

int registry_login(struct cli *cli, struct jaco_err *err)
{
	char user[256], password[8192];
	struct wire_registry_login req = {.registry = cli_arg(cli, 0),
					  .user = cli_opt(cli, "username"),
					  .password = password,
					  .command = cli_opt(cli, "command")};
	int rc;

	if (req.command)
		return registry_login_command(cli, &req, err);
	if (cli_opt(cli, "every"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--every needs --command");
	if (!isatty(STDIN_FILENO) && (!req.user || !cli_opt(cli, "password-stdin")))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"cannot ask without a terminal; add --username and --password-stdin");
	if (!req.user && ask_line("user name", user, sizeof(user), err) < 0)
		return -(int)err->code;
	req.user = req.user ? req.user : user;
	if (ask_secret("password", password, sizeof(password), err) < 0)
		return -(int)err->code;
	rc = cli_call_print(cli, &wire_raftd_registry_login, &req, NULL, err);
	jaco_wipe(password, sizeof(password));
	if (rc < 0)
		return rc;
	out_say(cli, "credential for %s stored", req.registry);
	return 0;
}

int registry_logout(struct cli *cli, struct jaco_err *err)
{
	struct wire_registry_ref req = {.registry = cli_arg(cli, 0)};

	if (cli_call_print(cli, &wire_raftd_registry_logout, &req, NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "credential for %s deleted", req.registry);
	return 0;
}

int registry_list(struct cli *cli, struct jaco_err *err)
{
	struct wire_registry_list got;

	if (cli_call(cli, &wire_raftd_registry_list, NULL, &got, err) < 0)
		return -(int)err->code;
	out_rows(cli, &wire_registry_item_desc, got.items.v, got.items.n, registry_columns);
	return 0;
}
