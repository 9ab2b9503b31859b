/* SPDX-License-Identifier: Apache-2.0
 *
 * promote.c - jaco promote: lets the standby of a service take over, and follows that. */
#include "cli/volume/promote.h"

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "cli/volume/operation.h"
#include "cli/volume/pauses.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/report/standby.h"

static void promote_say_plan(struct cli *cli, const struct wire_operation_submit *req,
			     const struct wire_operation *plan, bool is_dry)
{
	out_say(cli, "%s/%s %s from %s to %s, and %s %s%s", req->deployment, req->part,
		is_dry ? "would move" : "moves", plan->from_node, plan->node,
		is_dry ? "would lose" : "loses",
		jaco_standby_loss(!plan->abandons || plan->lossless, plan->copied, &cli->arena),
		plan->abandons ? "" : " that is in its volumes");
	if (plan->logical_slots)
		out_say(cli, "this drops its logical replication slots. Create them again, and "
			     "resynchronize their consumers");
}

static void promote_say_pauses(struct cli *cli, const struct wire_operation *plan)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_standby *standby;

	if (plan->abandons || deployment_view_open(cli, &view, plan->deployment, NULL) < 0)
		return;
	standby = jaco_view_get(&view,
				jaco_standby_key(plan->deployment, plan->standby, &cli->arena));
	if (standby)
		(void)pauses_print(cli, &view, standby);
}

/* Without a plan, the standby's record names the node. */
static int promote_find_node(struct cli *cli, struct wire_operation_submit *req,
			     struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *deployment;
	const struct wire_standby *standby;

	jaco_err_clear(err);
	if (deployment_view_open(cli, &view, req->deployment, err) < 0)
		return jaco_err_pass(err);
	deployment = jaco_keys_find_deployment(&view, req->deployment);
	standby = deployment ? jaco_standby_find(&view, deployment, req->part).record : NULL;
	if (standby && standby->complete)
		req->node = jaco_arena_strdup(&cli->arena, standby->node);
	return 0;
}

static bool promote_is_reversed(struct cli *cli, const struct wire_operation *promotion)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const char *prefix = jaco_keys_standby(&cli->arena, "");

	if (deployment_view_open(cli, &view, promotion->deployment, NULL) < 0)
		return false;
	JACO_VIEW_FOREACH_RECORD(&view, prefix, wire_standby, standby)
		if (standby->reuses == promotion->id)
			return true;
	return false;
}

int promote_follow(struct cli *cli, struct wire_operation *record, int64_t ms, struct jaco_err *err)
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
	operation_await_guests(cli, record, ms);
	out_say(cli, "%s/%s is now on %s", record->deployment, record->part, record->node);
	if (promote_is_reversed(cli, record))
		out_say(cli, "%s becomes its standby", record->from_node);
	else if (record->rewound)
		out_say(cli,
			"%s keeps the previous data. To recover lost changes, see: jaco status %s",
			record->from_node, record->deployment);
	else
		operation_say_previous(cli, record);
	return 0;
}

int promote_run(struct cli *cli, struct jaco_err *err)
{
	struct wire_operation_submit req = {.kind = JACO_OPERATION_PROMOTE,
					    .abandon = cli_opt(cli, "force") != NULL};
	bool is_dry = cli_opt(cli, "dry-run") != NULL, has_plan;
	struct wire_operation plan, record;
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
	/* The node keeps a repeated request from promoting the next standby. */
	has_plan = operation_plan(cli, &req, &plan, err) >= 0;
	if (has_plan)
		req.node = plan.node;
	else if (is_dry || promote_find_node(cli, &req, err) < 0)
		return jaco_err_pass(err);
	if (has_plan)
		promote_say_pauses(cli, &plan);
	if (!is_dry && operation_submit(cli, &req, &record, err) < 0)
		return jaco_err_pass(err);
	if (has_plan)
		promote_say_plan(cli, &req, &plan, is_dry);
	return is_dry ? 0 : promote_follow(cli, &record, ms, err);
}
