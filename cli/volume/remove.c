/* SPDX-License-Identifier: Apache-2.0
 *
 * remove.c - jaco volume remove: asks a node to delete a volume, which it refuses for one in
 * use. */
#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/operation.h"
#include "libjaco/status/report/report.h"

/* "shop/db" if its undo would return to the volume of @req; else NULL. */
static const char *remove_find_undo(struct cli *cli, const struct jaco_view *view,
				    const struct wire_volume_remove *req)
{
	const struct wire_operation *by =
		jaco_operation_find_replacer(view, req->volume, req->node);
	const struct wire_deployment *record =
		by ? jaco_keys_find_deployment(view, by->deployment) : NULL;

	if (!record ||
	    jaco_operation_find_undoable(view, record, by->part, NULL, &cli->arena) != by)
		return NULL;
	return jaco_arena_printf(&cli->arena, "%s/%s", by->deployment, by->part);
}

static int remove_find_volume(struct cli *cli, struct wire_volume_remove *out,
			      const char **out_undo, struct jaco_err *err)
{
	const char *name = cli_arg(cli, 0), *node = cli_opt(cli, "node");
	struct wire_volume_row *rows;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	size_t n, n_found = 0;

	if (cli_view_report(cli, &view, err) < 0)
		return jaco_err_pass(err);
	rows = jaco_report_volumes(&view, NULL, &cli->arena, &n);
	for (size_t i = 0; i < n; i++) {
		if (!jaco_str_eq(rows[i].volume, name) ||
		    (node && !jaco_str_eq(rows[i].node, node)))
			continue;
		n_found++;
		*out = (struct wire_volume_remove){
			.node = jaco_arena_strdup(&cli->arena, rows[i].node),
			.deployment = jaco_arena_strdup(&cli->arena, rows[i].deployment),
			.volume = name};
	}
	if (n_found == 0)
		return jaco_err_set(
			err, JACO_PATH_NOT_FOUND,
			"there is no volume %s%s%s. To list the volumes, run: jaco volume list",
			name, node ? " on " : "", node ? node : "");
	if (n_found > 1)
		return jaco_err_set(err, JACO_CONFLICT,
				    "%zu nodes have a volume %s; choose one with --node HOST",
				    n_found, name);
	*out_undo = remove_find_undo(cli, &view, out);
	return 0;
}

int volume_remove(struct cli *cli, struct jaco_err *err)
{
	struct wire_volume_remove req = {.volume = NULL};
	const char *undo = NULL;

	if (remove_find_volume(cli, &req, &undo, err) < 0 ||
	    cli_call(cli, &wire_runtimed_volume_remove, &req, NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "volume %s of %s removed", req.volume, req.node);
	if (undo)
		out_say(cli, "jaco backup restore %s --undo can no longer return to it", undo);
	return 0;
}
