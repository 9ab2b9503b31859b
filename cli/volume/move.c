/* SPDX-License-Identifier: Apache-2.0
 *
 * move.c - jaco volume move: submits the moves of data to another node, and follows them.
 *
 * deployd decides what moves along and whether it may (data/move.h), and the nodes copy the
 * data. */
#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "cli/volume/data.h"
#include "cli/volume/operation.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

struct move {
	struct cli *cli;
	struct data_volume asked;
	struct wire_operation record;
};

static int move_follow(struct move *move, int64_t ms, struct jaco_err *err)
{
	struct wire_operation *record = &move->record;
	struct cli *cli = move->cli;

	if (operation_follow(cli, record, 1, -1, err) < 0)
		return -(int)err->code;
	if (!record->switched)
		return operation_check(record, err);
	out_say(cli, "%s/%s: %.1f MB copied to %s", record->deployment, record->part,
		(double)record->bytes / 1e6, record->node);
	if (operation_await_services(cli, record, ms, err) < 0) {
		if (!record->reverted)
			jaco_err_detail(err, "hint",
					"the data is on %s. To move it back, run: jaco volume move "
					"%s/%s %s",
					record->node, record->deployment, record->part,
					record->from_node);
		return jaco_err_pass(err);
	}
	for (size_t i = 0; i < record->writers.n; i++)
		out_say(cli, "%s is now on %s", record->writers.v[i], record->node);
	operation_say_previous(cli, record);
	return 0;
}

static int move_run(struct move *move, const char *to, int64_t ms, struct jaco_err *err)
{
	struct cli *cli = move->cli;
	struct wire_operation_submit req = {.deployment = move->asked.deployment,
					    .kind = JACO_OPERATION_MOVE,
					    .part = move->asked.name,
					    .node = to,
					    .from_node = move->asked.node,
					    .patience_ms = (uint64_t)JACO_MAX(ms, 1)};

	if (operation_check_reachable(cli, to, err) < 0 ||
	    operation_check_reachable(cli, req.from_node, err) < 0 ||
	    operation_submit(cli, &req, &move->record, err) < 0)
		return -(int)err->code;
	if (cli_opt(cli, "detach")) {
		operation_say_detached(cli, &move->record);
		return 0;
	}
	out_say(cli, "%s/%s: copying from %s to %s; its services stop only for the last changes",
		req.deployment, req.part, req.from_node, to);
	return move_follow(move, ms, err);
}

static int move_check_options(struct cli *cli, int64_t *ms, struct jaco_err *err)
{
	if (cli_opt(cli, "cancel") && (cli_opt(cli, "detach") || cli_opt(cli, "timeout")))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--cancel cannot be used with --detach or --timeout");
	if (cli_opt(cli, "detach") && cli_opt(cli, "timeout"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--detach and --timeout cannot be used together");
	if (!cli_opt(cli, "cancel") && !cli_arg(cli, 1))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name the node that gets the volume: jaco volume move %s HOST",
				    cli_arg(cli, 0));
	return cli_opt(cli, "timeout") ? wait_asked(cli, ms, err) : 0;
}

/* --- a whole deployment --- */

/* A volume that only jobs use, such as the cache of a backup, follows their data. */
static bool move_is_data(const struct wire_deployment *record, const struct wire_volume_row *row)
{
	const struct wire_service *service = jaco_records_service(record, row->data_of);

	return service && !row->standby_of && !(service->job && service->job->backup);
}

/* List the data of @deployment as "shop/db", and warn of the paths that stay behind. */
static int move_list_data(struct cli *cli, const char *deployment, const char *to,
			  struct jaco_strings *out, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *record;
	const struct wire_volume_row *rows;
	size_t n;

	if (deployment_view_load(cli, &view, jaco_report_data_prefixes, deployment, err) < 0 ||
	    jaco_report_find(&view, deployment, NULL, err) < 0)
		return jaco_err_pass(err);
	record = jaco_keys_find_deployment(&view, deployment);
	rows = jaco_report_volumes(&view, deployment, &cli->arena, &n);
	for (size_t i = 0; i < n; i++) {
		const struct wire_piece *piece = jaco_records_piece(record, rows[i].volume);

		if (!piece || !move_is_data(record, &rows[i]))
			continue;
		if (piece->name)
			jaco_strings_add(
				&cli->arena, out,
				jaco_arena_printf(&cli->arena, "%s/%s", deployment, piece->name));
		else if (!jaco_str_eq(rows[i].node, to))
			out_say(cli, "%s is a path of %s, and stays there", rows[i].volume,
				rows[i].node);
	}
	return 0;
}

/* Each move takes the other data of its services along, so the next one is looked up afterwards. */
static int move_deployment(struct cli *cli, const char *deployment, const char *to, int64_t ms,
			   struct jaco_err *err)
{
	struct jaco_strings refs = {.n = 0};

	if (cli_opt(cli, "detach"))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"--detach needs DEPLOYMENT/VOLUME, since the volumes move in turn");
	if (move_list_data(cli, deployment, to, &refs, err) < 0)
		return jaco_err_pass(err);
	if (refs.n == 0)
		return jaco_err_set(
			err, JACO_PATH_NOT_FOUND,
			"%s has no volumes to move. To choose its nodes, set hosts: for "
			"its services in jaco.yaml",
			deployment);
	for (size_t i = 0; i < refs.n; i++) {
		struct move move = {.cli = cli};

		if (data_find_movable(cli, refs.items[i], &move.asked, err) < 0 ||
		    (!jaco_str_eq(move.asked.node, to) && move_run(&move, to, ms, err) < 0))
			return jaco_err_pass(err);
	}
	out_say(cli, "the volumes of %s are on %s; services without data may run on any node",
		deployment, to);
	return wait_converged(cli, deployment, NULL, ms, err);
}

int volume_move(struct cli *cli, struct jaco_err *err)
{
	const char *ref = cli_arg(cli, 0), *to = cli_arg(cli, 1);
	struct move move = {.cli = cli};
	int64_t ms = CLI_WAIT_MS;

	if (move_check_options(cli, &ms, err) < 0)
		return -(int)err->code;
	if (cli_opt(cli, "cancel"))
		return operation_cancel(cli, JACO_OPERATION_MOVE, ref, err);
	if (!strchr(ref, '/'))
		return move_deployment(cli, ref, to, ms, err);
	if (data_find_movable(cli, ref, &move.asked, err) < 0)
		return -(int)err->code;
	if (!move.asked.exists)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "no node has data of %s yet", ref);
	if (!jaco_str_eq(move.asked.node, to))
		return move_run(&move, to, ms, err);
	out_say(cli, "%s is on %s", ref, to);
	return cli_opt(cli, "detach") ? 0
				      : wait_converged(cli, move.asked.deployment, NULL, ms, err);
}
