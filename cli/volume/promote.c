/* SPDX-License-Identifier: Apache-2.0
 *
 * promote.c - jaco promote: lets the standby of a service take over, and follows that. */
#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "cli/volume/operation.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/report.h"
#include "libjaco/status/standby.h"
#include "libjaco/wire/standby.h"

/* Predict what a promotion does now; @out is unchanged if no standby is ready.  raftd decides, and
 * asks before it loses anything. */
static int promote_describe(struct cli *cli, struct wire_operation_submit *req, const char **out,
			    struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_standby_seen seen;
	bool abandons;

	if (deployment_view_open(cli, &view, req->deployment, NULL, NULL, err) < 0 ||
	    jaco_report_find(&view, req->deployment, req->part, err) < 0)
		return -(int)err->code;
	seen = jaco_standby_find(&view, jaco_keys_find_deployment(&view, req->deployment),
				 req->part);
	if (!seen.record || !seen.record->complete || seen.is_copy_away)
		return cli_opt(cli, "dry-run")
			       ? jaco_err_set(
					 err, JACO_CONFLICT,
					 "%s/%s has no standby that is ready. See: jaco status %s",
					 req->deployment, req->part, req->deployment)
			       : 0;
	req->node = jaco_arena_strdup(&cli->arena, seen.record->node);
	abandons = req->abandon || jaco_standby_is_last(&seen) ||
		   jaco_standby_lacks_engine(
			   jaco_view_getf(&view, "/obs/node/%s/engine", seen.record->from_node));
	*out = jaco_arena_printf(&cli->arena, "%s/%s %s from %s to %s, and %s %s", req->deployment,
				 req->part, cli_opt(cli, "dry-run") ? "would move" : "moves",
				 seen.record->from_node, req->node,
				 cli_opt(cli, "dry-run") ? "would lose" : "loses",
				 abandons ? jaco_standby_loss(&seen, &cli->arena) : "nothing");
	return 0;
}

static int promote_follow(struct cli *cli, struct wire_operation *record, int64_t ms,
			  struct jaco_err *err)
{
	if (operation_follow(cli, record, 1, -1, err) < 0)
		return -(int)err->code;
	if (!record->switched)
		return operation_check(record, err);
	if (record->abandons && !record->lossless)
		out_say(cli, "%s/%s: waiting for its container on %s to stop", record->deployment,
			record->part, record->from_node);
	if (wait_services(cli, record->deployment, record->services, ms, err) < 0)
		return jaco_err_wrap(err, "the data in use is now that on %s", record->node);
	out_say(cli, "%s/%s is now on %s", record->deployment, record->part, record->node);
	operation_say_previous(cli, record);
	return 0;
}

int promote_run(struct cli *cli, struct jaco_err *err)
{
	struct wire_operation_submit req = {.kind = JACO_OPERATION_PROMOTE,
					    .abandon = cli_opt(cli, "force") != NULL};
	bool is_dry = cli_opt(cli, "dry-run") != NULL;
	const char *effect = NULL;
	struct wire_operation record;
	int64_t ms = CLI_WAIT_MS;

	if (cli_opt(cli, "cancel") && (is_dry || cli_opt(cli, "timeout") || req.abandon))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--cancel cannot be used with --dry-run, --force or --timeout");
	if (cli_opt(cli, "cancel"))
		return operation_cancel(cli, req.kind, cli_arg(cli, 0), err);
	if (cli_split_ref(cli, cli_arg(cli, 0), &req.deployment, &req.part, err) < 0 ||
	    (cli_opt(cli, "timeout") && wait_asked(cli, &ms, err) < 0))
		return -(int)err->code;
	if (!req.part)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not DEPLOYMENT/SERVICE",
				    cli_arg(cli, 0));
	if (promote_describe(cli, &req, &effect, err) < 0 ||
	    (!is_dry && operation_submit(cli, &req, &record, err) < 0))
		return -(int)err->code;
	if (effect)
		out_say(cli, "%s", effect);
	return is_dry ? 0 : promote_follow(cli, &record, ms, err);
}
