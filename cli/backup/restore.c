/* SPDX-License-Identifier: Apache-2.0
 *
 * restore.c - jaco backup restore: has the cluster restore a backup over the current data or next
 * to it, or writes the backup to a file. */
#include <string.h>

#include "cli/backup/ages.h"
#include "cli/backup/clone.h"
#include "cli/backup/missing.h"
#include "cli/backup/restore_aside.h"
#include "cli/backup/restore_choose.h"
#include "cli/backup/restore_database.h"
#include "cli/backup/restore_path.h"
#include "cli/backup/spans.h"
#include "cli/backup/undo.h"
#include "cli/command/ask.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/follow/wait.h"
#include "cli/stream/stream.h"
#include "cli/terminal/out.h"
#include "cli/volume/operation.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/operation.h"

/* deployd warns about a standby too, but only after --yes has answered all questions. */
static const char *restore_mention_standby(struct cli *cli, const struct restore *restore)
{
	if (!restore->service || !restore->service->standby_of)
		return "";
	return jaco_arena_printf(&cli->arena,
				 "If its server or volume was lost, the standby may be newer: see "
				 "`jaco promote %s/%s --dry-run`. ",
				 restore->part->deployment, restore->service->standby_of);
}

/* A script needs --yes only for a dump.  Files of the host are restored beside the current ones. */
static bool restore_must_ask(struct cli *cli, const struct restore *restore)
{
	const char *path = restore->backup->path;

	return restore->backup->kind == JACO_BACKUP_DUMP ||
	       (ask_is_possible(cli) &&
		(!path || jaco_manifest_directory(restore->manifest, path)));
}

/* Everything that may refuse or ask comes before the first part is submitted. */
static int restore_prepare(struct cli *cli, struct restore *restore, struct jaco_err *err)
{
	const struct backup_part *part = restore->part;
	struct wire_operation running;
	int rc = restore_read(cli, restore, err);

	if (rc < 0 || cli_opt(cli, "as"))
		return rc;
	JACO_ASSERT(restore->backup);
	if (restore_check_volumes(cli, restore, err) < 0)
		return -(int)err->code;
	restore->was_lost = restore->backup->kind == JACO_BACKUP_DUMP &&
			    missing_read_part(cli, part).state == JACO_COPY_MISSING;
	if (!restore_must_ask(cli, restore) || cli_opt(cli, "missing"))
		return 0;
	rc = operation_find_pending(cli, JACO_OPERATION_RESTORE, part->deployment, part->name,
				    &running, err);
	if (rc < 0 || (rc > 0 && (!restore->at || restore->at == running.at) &&
		       (!restore->id || jaco_str_eq(restore->id, running.snapshot))))
		return rc;
	return restore_confirm(
		cli,
		jaco_arena_printf(
			&cli->arena,
			"%s replaces the data of %s/%s%s; the "
			"current data is kept aside. %sContinue?",
			restore->at ? jaco_arena_printf(&cli->arena, "The state of %s",
							spans_format_time(cli, restore->at))
				    : "The backup",
			part->deployment, part->name,
			restore->backup->kind == JACO_BACKUP_DUMP ? ", in all of its databases"
								  : "",
			restore_mention_standby(cli, restore)),
		err);
}

static int restore_submit(struct cli *cli, const struct restore *restore,
			  struct wire_operation *out, struct jaco_err *err)
{
	const char *name = cli_opt(cli, "as"), *deployment = restore->part->deployment;
	struct wire_operation_submit req = {.deployment = name ? name : deployment,
					    .kind = JACO_OPERATION_RESTORE,
					    .part = restore->part->name,
					    .node = cli_opt(cli, "node"),
					    .snapshot = restore->id,
					    .at = restore->at,
					    .backup_of = name ? deployment : NULL};

	return operation_submit(cli, &req, out, err);
}

static void restore_say_result(struct cli *cli, const struct restore *restore,
			       const struct wire_operation *done)
{
	const char *amount = operation_amount(cli, done);
	const char *result = done->result ? done->result : "";
	const char *backup = done->snapshot ? done->snapshot : "-";
	/* A recipe's check always has a result, but does not run for a backup of files. */
	bool is_checked =
		restore->backup->recipe ? *result != '\0' : restore->backup->check != NULL;

	if (!restore->is_dated && (done->at || done->copied))
		ages_say(cli, restore->part, done->at ? done->at : done->copied);
	if (done->at)
		out_say(cli, "%s/%s: restored to %s, check passed: %s (on %s)", done->deployment,
			done->part, spans_format_time(cli, done->at), result, done->node);
	else if (done->source == JACO_SOURCE_DUMP)
		out_say(cli, "%s/%s: restored%s%s%s (backup %s, on %s)", done->deployment,
			done->part, is_checked ? ", check passed" : "", *result ? ": " : "", result,
			backup, done->node);
	else
		out_say(cli, "%s/%s: %srestored%s%s on %s (backup %s)", done->deployment,
			done->part, amount, *result ? " to " : "", result, done->node, backup);
	if (restore->is_fresh && restore->service)
		out_say(cli, "To open it, run: jaco exec %s%s/%s -- %s%s",
			restore->target ? "" : "-t ", done->deployment, restore->service->name,
			restore->target ? "ls " : "sh", restore->target ? restore->target : "");
	else if (done->source == JACO_SOURCE_FILES && jaco_operation_is_directory(done))
		operation_say_unused(cli, done);
	else if (!restore->was_lost || !jaco_operation_is_directory(done) || done->volumes.n > 1)
		operation_say_previous(cli, done);
	operation_say_loss(cli, done);
}

/* A restore needs room for a second copy. */
static void restore_hint_room(struct cli *cli, const struct restore *restore, struct jaco_err *err)
{
	const char *command = jaco_arena_printf(
		&cli->arena, "jaco backup restore %s/%s%s%s", restore->part->deployment,
		restore->part->name, restore->id ? " --id " : "", restore->id ? restore->id : "");

	if (restore->backup->kind == JACO_BACKUP_VOLUME)
		(void)backups_add_advice(
			err,
			"To restore only what is lost, run `%s --path PATH`. To download the "
			"backup, run `%s --output FILE`",
			command, command);
	else
		(void)backups_add_advice(err, "To download the %sdump, run `%s --output FILE`",
					 restore->id ? "" : "latest ", command);
}

static void restore_conclude(struct cli *cli, const struct restore *restores,
			     const struct wire_operation *all, size_t n, struct jaco_err *err)
{
	bool has_data = false;

	for (size_t i = 0; i < n; i++) {
		struct jaco_err why = JACO_ERR_INIT;

		has_data |= all[i].switched != 0;
		if (all[i].switched)
			restore_say_result(cli, &restores[i], &all[i]);
		if (operation_check(&all[i], &why) >= 0)
			continue;
		if (all[i].lacks_room)
			restore_hint_room(cli, &restores[i], &why);
		backups_keep_error(cli, &why, err);
	}
	if (n == 0 || !restores->is_fresh)
		return;
	if (has_data)
		out_say(cli, "To delete it, run: jaco delete %s --volumes", all->deployment);
	else
		clone_delete(cli, all->deployment);
}

/* Wait for the deployments of @all, which are in order.  A stopped one stays stopped. */
static int restore_wait(struct cli *cli, const struct wire_operation *all, size_t n, int64_t ms,
			struct jaco_err *err)
{
	for (size_t i = 0; ms >= 0 && i < n; i++) {
		struct wire_deployment record;

		if ((i == 0 || !jaco_str_eq(all[i - 1].deployment, all[i].deployment)) &&
		    revision_current(cli, all[i].deployment, true, &record) && !record.stopped &&
		    wait_converged(cli, all[i].deployment, NULL, ms, err) < 0)
			return -(int)err->code;
		operation_await_guests(cli, &all[i], ms);
	}
	return 0;
}

/* With -o json or yaml, the records of the operations are the result, unless one has failed. */
static int restore_print_records(struct cli *cli, const struct wire_operation *all, size_t n,
				 struct jaco_err *err)
{
	json_t *list;

	if (err->code != JACO_OK || (cli->format != CLI_JSON && cli->format != CLI_YAML))
		return -(int)err->code;
	list = json_array();
	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(list, out_to_json(&wire_operation_desc, &all[i]));
	out_json(cli, list, false);
	return 0;
}

/* Submit all, then follow all.  A part that fails does not stop the others. */
static int restore_all(struct cli *cli, struct restore *restores, size_t n, int64_t ms,
		       struct jaco_err *err)
{
	struct wire_operation *all = jaco_arena_alloc_n(&cli->arena, n + 1, sizeof(*all));
	const char *name = cli_opt(cli, "as");
	int is_created = name && n > 0 ? restore_aside_prepare(cli, restores, n, name, err) : 0;
	bool is_watched = name != NULL;
	struct jaco_err why = JACO_ERR_INIT;
	size_t n_running = 0;

	if (is_created < 0)
		return is_created;
	for (size_t i = 0; i < n; i++) {
		jaco_err_clear(&why);
		if (restore_submit(cli, &restores[i], &all[n_running], &why) < 0) {
			backups_keep_error(cli, &why, err);
			continue;
		}
		is_watched |= !restores[i].part->is_volume;
		if (cli_opt(cli, "detach"))
			operation_say_detached(cli, &all[n_running]);
		restores[n_running++] = restores[i];
	}
	if (is_created && n_running == 0)
		clone_delete(cli, name);
	if (cli_opt(cli, "detach"))
		return restore_print_records(cli, all, n_running, err);
	if (operation_follow(cli, all, n_running,
			     ms < 0 && is_watched && !cli_opt(cli, "no-wait") ? CLI_WAIT_MS : ms,
			     &why) < 0) {
		backups_keep_error(cli, &why, err);
		return -(int)err->code;
	}
	restore_conclude(cli, restores, all, n_running, err);
	if (err->code == JACO_OK)
		(void)restore_wait(cli, all, n_running, ms, err);
	return restore_print_records(cli, all, n_running, err);
}

static int restore_part_to_file(struct cli *cli, const struct backup_part *part, const char *node,
				const char *id, const char *path, struct jaco_err *err)
{
	struct channel channel;
	const struct wire_backup_open open = {
		.node = node, .deployment = part->deployment, .part = part->name, .snapshot = id};
	int rc = channel_open_backup(&channel, cli, &open, err);

	if (rc >= 0)
		rc = stream_download(&channel, path, 0, err);
	channel_close(&channel);
	return rc;
}

/* Reject options that conflict, or that require a single part. */
static int restore_check_options(struct cli *cli, const struct backup_parts *parts,
				 struct jaco_err *err)
{
	static const char *const single[] = {"id", "output", "undo"};
	bool is_one = parts->n == 1 && !cli_opt(cli, "missing");

	for (size_t i = 0; parts->n > 0 && !is_one && i < JACO_ARRAY_SIZE(single); i++)
		if (cli_opt_of(cli, single[i], true))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "--%s needs one part, such as %s/%s", single[i],
					    parts->items[0].deployment, parts->items[0].name);
	if (cli_opt(cli, "detach") &&
	    (cli_opt_of(cli, "output", true) || cli_opt(cli, "wait") || cli_opt(cli, "timeout")))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--detach cannot be used with --output, --wait or --timeout");
	if (cli_opt(cli, "undo") &&
	    (cli_opt(cli, "id") || cli_opt(cli, "at") || cli_opt_of(cli, "output", true)))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--undo cannot be used with --id, --at or --output");
	if (cli_opt(cli, "as") && cli_opt(cli, "missing"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--as and --missing cannot be used together");
	if (cli_opt(cli, "id") && cli_opt(cli, "at"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--id and --at cannot be used together");
	return 0;
}

/* Reduce @parts to those that no node has any more, ask once, and restore the images: the
 * databases need them. */
static int restore_find_missing(struct cli *cli, struct backup_parts *parts,
				struct missing_left *left, struct jaco_err *err)
{
	struct backup_images images = {.n = 0};

	if (missing_find_images(cli, parts, &images, err) < 0 ||
	    missing_filter(cli, parts, left, err) < 0)
		return -(int)err->code;
	if (parts->n + images.n == 0 && left->n_away + left->n_other > 0)
		return jaco_err_set(err, JACO_CONFLICT, "nothing was restored");
	if (parts->n + images.n == 0) {
		out_say(cli, "nothing is missing");
		return 0;
	}
	if (restore_confirm(cli, "Restore this?", err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < images.n; i++)
		if (missing_restore_image(cli, &images.items[i], err) < 0)
			return -(int)err->code;
	return 0;
}

/* Print the ages of @restores, which are in order of deployment.  Returns advice, or NULL. */
static const char *restore_compare_ages(struct cli *cli, struct restore *restores, size_t n)
{
	struct ages_choice *choices = jaco_arena_alloc_n(&cli->arena, n + 1, sizeof(*choices));
	const char *all = NULL, *advice;

	if (cli_arg(cli, 0) && strchr(cli_arg(cli, 0), '/') && !cli_opt(cli, "missing"))
		return NULL;
	for (size_t i = 0, first = 0; i < n; i++) {
		bool is_dated;

		choices[i] = (struct ages_choice){restores[i].part, restores[i].id, restores[i].at};
		if (i + 1 < n &&
		    jaco_str_eq(restores[i].part->deployment, restores[i + 1].part->deployment))
			continue;
		is_dated = ages_compare(cli, choices + first, i + 1 - first, &advice);
		while (first <= i)
			restores[first++].is_dated = is_dated;
		if (advice)
			all = all ? jaco_arena_printf(&cli->arena, "%s\n%s", all, advice) : advice;
	}
	return all;
}

/* Another deployment has such files from its own project. */
static bool restore_is_left_out(struct cli *cli, const struct restore *restore)
{
	const char *path = restore->backup->path;

	return cli_opt(cli, "as") && restore->has_siblings && path &&
	       jaco_pieces_access_by_any(restore->manifest, path) == JACO_ACCESS_READ;
}

/* The advice comes before any question, and again at the end, where it is not overlooked. */
static int restore_chosen(struct cli *cli, struct restore *restores, size_t n, int64_t ms,
			  struct jaco_err *err)
{
	const char *advice = restore_compare_ages(cli, restores, n);
	size_t n_ready = 0;
	int rc;

	if (advice && !cli_opt(cli, "yes") && !cli_opt(cli, "missing"))
		out_say(cli, "%s", advice);
	for (size_t i = 0; i < n; i++) {
		struct jaco_err why = JACO_ERR_INIT;

		if (restore_prepare(cli, &restores[i], &why) >= 0) {
			if (restore_is_left_out(cli, &restores[i]))
				out_say(cli, "%s is left out, since services only read it",
					restores[i].backup->path);
			else
				restores[n_ready++] = restores[i];
			continue;
		}
		backups_keep_error(cli, &why, err);
		if (!cli_opt(cli, "missing"))
			return -(int)err->code;
	}
	rc = restore_all(cli, restores, n_ready, ms, err);
	if (advice)
		out_say(cli, "%s", advice);
	return rc;
}

static int restore_parts(struct cli *cli, const struct backup_parts *parts, int64_t ms,
			 struct jaco_err *err)
{
	struct restore *restores = jaco_arena_alloc_n(&cli->arena, parts->n + 1, sizeof(*restores));
	const char *path = cli_opt_of(cli, "output", true);
	size_t n = 0;

	for (size_t i = 0; i < parts->n; i++) {
		const struct backup_part *part = &parts->items[i];
		struct jaco_err why = JACO_ERR_INIT;
		int rc;

		restores[n] = (struct restore){.part = part, .has_siblings = parts->n > 1};
		rc = restore_choose(cli, parts->node, &restores[n], &why);
		if (rc >= 0 && path)
			return restore_part_to_file(cli, part, parts->node,
						    restores[n].id ? restores[n].id : "latest",
						    path, err);
		if (rc >= 0) {
			n++;
			continue;
		}
		backups_keep_error(cli, &why, err);
		if (!cli_opt(cli, "missing"))
			return -(int)err->code;
	}
	return restore_chosen(cli, restores, n, ms, err);
}

int restore_run(struct cli *cli, struct jaco_err *err)
{
	const char *ref = cli_arg(cli, 0);
	struct missing_left left = {.n_away = 0};
	struct backup_parts parts = {.n = 0};
	struct wire_operation undo;
	int64_t ms;
	int rc = 0;

	if (cli_opt(cli, "database") && !cli_opt(cli, "cancel"))
		return restore_database_run(cli, err);
	if (cli_opt(cli, "path"))
		return restore_path_run(cli, err);
	if (cli_opt(cli, "cancel"))
		return operation_cancel(cli, JACO_OPERATION_RESTORE, ref, err);
	if (!ref && !cli_opt(cli, "missing"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name a deployment, or restore all lost data with --missing");
	if (wait_asked(cli, &ms, err) < 0 || restore_check_options(cli, &parts, err) < 0)
		return jaco_err_pass(err);
	if (cli_opt(cli, "undo") && !cli_opt(cli, "as") && !cli_opt(cli, "missing"))
		rc = undo_run(cli, ref, ms, &undo, err);
	if (rc != 0)
		return rc < 0 ? rc : restore_print_records(cli, &undo, 1, err);
	if (backups_await_engine(cli, err) < 0 || backups_find_parts(cli, ref, &parts, err) < 0 ||
	    restore_check_options(cli, &parts, err) < 0 ||
	    (cli_opt(cli, "missing") && restore_find_missing(cli, &parts, &left, err) < 0) ||
	    restore_parts(cli, &parts, ms, err) < 0)
		return -(int)err->code;
	return left.n_away
		       ? jaco_err_set(err, JACO_CONFLICT,
				      "the data on standbys or unreachable nodes was not restored")
		       : 0;
}
