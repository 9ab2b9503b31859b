/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/protect_all.h"

#include "cli/follow/await.h"
#include "cli/terminal/out.h"
#include "cli/volume/protection.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/copies.h"

#define WAIT_MS 30000 /* deployd looks every 3 seconds */

static bool protect_all_is_pending(const struct wire_deployment *record)
{
	return !record->protect && !record->opts_out && !record->deleting;
}

static int protect_all_is_reached(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, record)
		if (protect_all_is_pending(record))
			return 0;
	return 1;
}

/* Only a command with the files can judge a read-only directory, or a path of a git push. */
static void protect_all_list_paths(struct cli *cli, const struct jaco_view *view,
				   const struct wire_deployment *record, struct jaco_strings *steps)
{
	struct jaco_copies copies = jaco_copies_read(view, record, &cli->arena);

	for (size_t i = 0; i < record->pieces.n; i++) {
		const struct wire_piece *piece = &record->pieces.v[i];

		if (!piece->name && *piece->place == '/' && protection_needs_backup(piece) &&
		    !jaco_copies_find_backup(&copies, piece->place))
			jaco_strings_add(&cli->arena, steps,
					 jaco_arena_printf(&cli->arena,
							   "%s has no backup. If it is a directory "
							   "with data, run jaco apply "
							   "with the files of %s",
							   piece->place, record->name));
	}
}

static int protect_all_report(struct cli *cli, const struct jaco_view *view, struct jaco_err *err)
{
	struct jaco_strings covered = {.n = 0}, steps = {.n = 0};
	jaco_auto(jaco_buf) struct jaco_buf pending = JACO_BUF_INIT;

	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, record) {
		if (record->deleting || record->preview_of ||
		    jaco_str_eq(record->name, JACO_BACKUP_DEPLOYMENT))
			continue;
		if (protect_all_is_pending(record)) {
			jaco_buf_printf(&pending, "%s%s", pending.n ? ", " : "", record->name);
		} else if (record->protect) {
			jaco_strings_add(&cli->arena, &covered,
					 jaco_arena_strdup(&cli->arena, record->name));
			protect_all_list_paths(cli, view, record, &steps);
		} else {
			out_say(cli, "%s is unchanged: its jaco.yaml has protect: false or backup:",
				record->name);
		}
	}
	for (size_t i = 0; i < covered.n; i++) /* a call lets @view change */
		if (protection_print_current(cli, covered.items[i], err) < 0)
			return jaco_err_pass(err);
	out_say(cli, "new deployments are protected by default");
	for (size_t i = 0; i < steps.n; i++)
		out_say(cli, "%s", steps.items[i]);
	out_say(cli, "to make the first backups, run: jaco backup run");
	if (pending.n > 0)
		return jaco_err_set(
			err, JACO_TIMEOUT,
			"not protected yet: %s. Protection starts once a deployment has "
			"no unfinished rollout or lost server, or at its next apply. "
			"Run: jaco status",
			jaco_buf_str(&pending));
	return 0;
}

int protect_all_set(struct cli *cli, bool is_on, struct jaco_err *err)
{
	const char *const prefixes[] = {jaco_keys_deployment(&cli->arena, ""), NULL};
	jaco_auto(await) struct await await = {
		.cli = cli, .what = "the protection of all deployments", .prefixes = prefixes};

	if (cli_call(cli, &wire_raftd_backup_protect, &(struct wire_cluster_protect){.all = is_on},
		     NULL, err) < 0)
		return jaco_err_wrap(err, "cannot change the default for protect");
	if (!is_on) {
		out_say(cli, "protect is no longer the default. A deployment without protect: true "
			     "keeps its backups and standbys until its next apply");
		return 0;
	}
	if (await_until(&await, WAIT_MS, protect_all_is_reached, NULL, err) < 0)
		return jaco_err_pass(err);
	return protect_all_report(cli, &await.view, err);
}
