/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/restore_path.h"

#include "cli/backup/browse.h"
#include "cli/backup/missing.h"
#include "cli/command/deployment_view.h"
#include "cli/follow/await.h"
#include "cli/stream/stream.h"
#include "cli/terminal/out.h"
#include "cli/volume/data.h"
#include "libjaco/base/str.h"
#include "libjaco/status/report/report.h"

#define RETURN_MS (10 * 60 * 1000) /* for a reboot or a takeover */
#define KILLED    128              /* and above, as an exit status */

/* What daemons/helpers/files/put.h prints. */
struct path_result {
	uint64_t written, same, differ, blocked;
	const char *first, *reason;
	bool is_begun; /* some files may be written, even without a result */
};

struct path_attempt {
	struct cli *cli;
	struct browse *browse;
	struct path_result *result;
};

static int path_check_options(struct cli *cli, struct jaco_err *err)
{
	static const char *const others[] = {"missing", "undo", "as", "detach", "cancel"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(others); i++)
		if (cli_opt(cli, others[i]))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "--path and --%s cannot be used together", others[i]);
	return 0;
}

static int path_download(struct cli *cli, struct browse *browse, const char *output,
			 struct jaco_err *err)
{
	int rc = browse_open(cli, browse, err);

	if (rc >= 0)
		rc = stream_download(&browse->channel, output, browse->bytes, err);
	channel_close(&browse->channel);
	if (browse->channel.status == JACO_BACKUP_NO_ROOM) /* to join a database with its log */
		return backups_add_advice(err,
					  "To download all files instead, run: jaco backup restore "
					  "%s --id %s --output FILE",
					  browse->ref, browse->open.snapshot);
	if (rc >= 0 && !jaco_str_eq(output, "-"))
		out_say(cli, "%s: wrote %s to %s%s (%s)", browse->ref, browse->open.path, output,
			browse->is_dir ? " as a tar archive" : "", browse_describe(cli, browse));
	return rc;
}

/* --- the node with the data --- */

static int path_refuse_several(const struct browse *browse, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_CONFLICT,
			    "several nodes may have %s. Choose one with --node HOST", browse->ref);
}

/* A directory of the host is where its service runs. */
static int path_find_host(struct cli *cli, struct browse *browse, struct jaco_err *err)
{
	const struct jaco_service *service = browse->restore.service;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_replica_row *rows = NULL;
	const char *node = cli_opt(cli, "node");
	size_t n = 0;

	if (deployment_view_open(cli, &view, browse->open.deployment, err) < 0)
		return jaco_err_pass(err);
	if (!node && service)
		rows = jaco_report_replicas(&view, browse->open.deployment, service->name,
					    &cli->arena, &n);
	for (size_t i = 0; i < n; i++) {
		if (jaco_str_eq(rows[i].node, "-")) /* not scheduled yet */
			continue;
		if (node && !jaco_str_eq(node, rows[i].node))
			return path_refuse_several(browse, err);
		node = rows[i].node;
	}
	JACO_VIEW_FOREACH_RECORD(&view, "/node/", wire_node, member)
		if (!node && !jaco_str_eq(member->host, browse->open.node))
			return path_refuse_several(browse, err);
	if (node)
		browse->open.node = jaco_arena_strdup(&cli->arena, node);
	return 0;
}

static int path_refuse_missing(const struct browse *browse, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_CONFLICT,
			    "the data of %s is missing or unreachable. To restore all of it, run: "
			    "jaco backup restore %s",
			    browse->ref, browse->ref);
}

static int path_find_node(struct cli *cli, struct browse *browse, struct jaco_err *err)
{
	const struct jaco_backup *backup = browse->restore.backup;
	enum jaco_copy_state state = missing_read_part(cli, browse->restore.part).state;
	struct data_volume volume;

	if (state == JACO_COPY_MISSING || state == JACO_COPY_AWAY)
		return path_refuse_missing(browse, err);
	if (backup->path && !backup->is_relative)
		return path_find_host(cli, browse, err);
	if (data_find_movable(cli, browse->ref, &volume, err) < 0)
		return jaco_err_pass(err);
	if (!volume.exists)
		return path_refuse_missing(browse, err);
	if (volume.has_copies && volume.n_nodes > 1 && !cli_opt(cli, "node"))
		return path_refuse_several(browse, err);
	browse->open.node =
		volume.directory && cli_opt(cli, "node") ? cli_opt(cli, "node") : volume.node;
	return 0;
}

/* --- in place --- */

static void path_read_line(struct cli *cli, struct browse *browse, const json_t *line,
			   struct path_result *result)
{
	if (json_object_get(line, "bytes_restored")) {
		browse->channel.n_reported = browse_get_number(line, "bytes_restored");
		channel_show_progress(&browse->channel, browse_get_number(line, "total_bytes"));
	}
	if (!json_object_get(line, "written"))
		return;
	*result = (struct path_result){
		.is_begun = true,
		.written = browse_get_number(line, "written"),
		.same = browse_get_number(line, "same"),
		.differ = browse_get_number(line, "differ"),
		.blocked = browse_get_number(line, "blocked"),
		.first = jaco_arena_strdup(&cli->arena, browse_get_text(line, "first")),
		.reason = jaco_arena_strdup(&cli->arena, browse_get_text(line, "reason"))};
}

static int path_hint_download(const struct browse *browse, struct jaco_err *err)
{
	return backups_add_advice(
		err, "To download it instead, run: jaco backup restore %s --id %s --output FILE",
		browse->words, browse->open.snapshot);
}

static int path_put_once(struct cli *cli, struct browse *browse, struct path_result *result,
			 struct jaco_err *err)
{
	json_t *line;

	if (browse_open(cli, browse, err) >= 0)
		for (result->is_begun = true; (line = browse_read_line(browse, err));
		     json_decref(line))
			path_read_line(cli, browse, line, result);
	channel_close(&browse->channel);
	if (err->code == JACO_OK && !result->first)
		jaco_err_set(err, JACO_UNAVAILABLE, "the restore on %s ended without a result",
			     browse->open.node);
	return jaco_err_pass(err);
}

/* Has the node, its engine or the connection ended the attempt, and not the script or the user? */
static bool path_is_cut_off(const struct channel *channel, const struct jaco_err *err)
{
	return !channel->is_interrupted &&
	       (channel->status > KILLED || err->code == JACO_UNAVAILABLE ||
		err->code == JACO_TIMEOUT);
}

/* Each file appears whole, and those that are there already are skipped. */
static int path_try_again(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	const struct path_attempt *attempt = ctx;
	struct browse *browse = attempt->browse;

	if (path_find_node(attempt->cli, browse, err) >= 0) {
		if (path_put_once(attempt->cli, browse, attempt->result, err) >= 0)
			return 1;
		if (!path_is_cut_off(&browse->channel, err))
			return jaco_err_pass(err);
	}
	jaco_err_clear(err);
	return 0;
}

static int path_resume(struct path_attempt *attempt, struct jaco_err *err)
{
	jaco_auto(await) struct await await = {.cli = attempt->cli, .is_polling = true};
	int rc;

	fprintf(stderr, "%s: %s. The restore continues when the data can be reached again\n",
		attempt->browse->ref, err->text);
	jaco_err_clear(err);
	rc = await_until(&await, RETURN_MS, path_try_again, attempt, err);
	return rc != 0 ? rc
		       : jaco_err_set(err, JACO_UNAVAILABLE, "%s has not returned",
				      attempt->browse->open.node);
}

static int path_put(struct cli *cli, struct browse *browse, struct path_result *result,
		    struct jaco_err *err)
{
	*result = (struct path_result){.first = NULL};
	if (path_put_once(cli, browse, result, err) < 0 && result->is_begun &&
	    path_is_cut_off(&browse->channel, err))
		(void)path_resume(&(struct path_attempt){cli, browse, result}, err);
	if (browse->channel.status == JACO_BACKUP_NO_ROOM)
		return path_hint_download(browse, err);
	if (err->code != JACO_OK && result->is_begun)
		return backups_add_advice(err,
					  "The restore is incomplete. To complete it, run: jaco "
					  "backup restore %s --id %s",
					  browse->words, browse->open.snapshot);
	if (result->written > 0)
		out_say(cli, "%s: restored %llu file%s on %s (%s)", browse->ref,
			(unsigned long long)result->written, OUT_S(result->written),
			browse->open.node, browse_describe(cli, browse));
	return jaco_err_pass(err);
}

static int path_ask(struct cli *cli, const struct browse *browse, const struct path_result *result,
		    struct jaco_err *err)
{
	uint64_t more = result->differ - 1;
	const char *which = more ? jaco_arena_printf(&cli->arena, " and %llu more file%s differ",
						     (unsigned long long)more, OUT_S(more))
				 : " differs";
	int rc = cli_confirm(cli,
			     jaco_arena_printf(&cli->arena,
					       "%s%s from %s. The current content is not kept. "
					       "Replace %s?",
					       result->first, which, browse_describe(cli, browse),
					       more ? "them" : "it"),
			     "yes", err);

	return rc ? rc : jaco_err_set(err, JACO_CONFLICT, "no file was replaced");
}

static int path_restore(struct cli *cli, struct browse *browse, struct jaco_err *err)
{
	struct path_result result;
	uint64_t written;

	browse->open.put = true;
	browse->open.replace = cli_opt(cli, "yes") != NULL;
	if (path_find_node(cli, browse, err) < 0 || path_put(cli, browse, &result, err) < 0)
		return jaco_err_pass(err);
	written = result.written;
	if (result.differ > 0) {
		browse->open.replace = true;
		if (path_ask(cli, browse, &result, err) < 0 ||
		    path_put(cli, browse, &result, err) < 0)
			return jaco_err_pass(err);
		written += result.written;
	}
	if (result.blocked > 0) {
		jaco_err_set(err, JACO_CONFLICT, "%llu path%s not restored: %s",
			     (unsigned long long)result.blocked,
			     result.blocked == 1 ? " was" : "s were", result.reason);
		return path_hint_download(browse, err);
	}
	if (cli->format == CLI_JSON || cli->format == CLI_YAML)
		out_json(cli,
			 json_pack("{s:s, s:s, s:s, s:s, s:I}", "part", browse->ref, "path",
				   browse->open.path, "backup", browse->open.snapshot, "node",
				   browse->open.node, "restored", (json_int_t)written),
			 false);
	if (written == 0)
		out_say(cli,
			"%s: no file is missing or differs from %s. To see older backups, run: "
			"jaco backup list %s",
			browse->ref, browse_describe(cli, browse), browse->words);
	return 0;
}

int restore_path_run(struct cli *cli, struct jaco_err *err)
{
	const char *output = cli_opt_of(cli, "output", true);
	struct browse browse;

	if (path_check_options(cli, err) < 0 ||
	    browse_begin(cli, cli_opt(cli, "path"), &browse, err) < 0)
		return jaco_err_pass(err);
	return output ? path_download(cli, &browse, output, err) : path_restore(cli, &browse, err);
}
