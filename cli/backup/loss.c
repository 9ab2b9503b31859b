/* SPDX-License-Identifier: Apache-2.0
 *
 * loss.c - jaco loss export, open and dismiss: recovers what a takeover has left on the old node,
 * and the files of removed containers, and ends the alarm about lost writes. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/backup/clone.h"
#include "cli/backup/kept_export.h"
#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/follow/wait.h"
#include "cli/stream/stream.h"
#include "cli/terminal/out.h"
#include "cli/volume/operation.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/sock.h"
#include "libjaco/rules/kept_files.h"
#include "libjaco/rules/operation.h"

#define BUSY_MS  120000
#define RETRY_MS 500

struct losses {
	struct wire_operation **v;
	size_t n;
};

/* The operations with a loss that the argument and --id name, also the dismissed ones. */
static int loss_list(struct cli *cli, struct losses *out, struct jaco_err *err)
{
	static const char *const prefixes[] = {"/deployment/", "/operation/", NULL};
	const char *name, *part, *text = cli_opt(cli, "id");
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *deployment;
	const struct jaco_view_entry *entry;
	uint64_t id = 0;

	if (text && !jaco_str_to_u64(text, UINT64_MAX, &id))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--id needs the number that jaco status prints");
	if (cli_split_ref(cli, cli_arg(cli, 0), &name, &part, err) < 0 ||
	    deployment_view_load(cli, &view, prefixes, name, err) < 0)
		return jaco_err_pass(err);
	deployment = jaco_keys_find_deployment(&view, name);
	if (!deployment)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    name);
	JACO_VIEW_FOREACH(&view, prefixes[1], entry) {
		const struct wire_operation *one = entry->msg;

		if (one->rewound && jaco_str_eq(one->deployment, name) &&
		    one->created == deployment->created && (!text || one->id == id) &&
		    (!part || jaco_str_eq(one->part, part)))
			*JACO_ARENA_APPEND(&cli->arena, out->v, out->n) =
				jaco_view_copy(entry, &cli->arena);
	}
	if (out->n == 0 && (part || text))
		return jaco_err_set(err, JACO_PATH_NOT_FOUND,
				    "%s has no %sloss%s. See: jaco status %s", cli_arg(cli, 0),
				    text ? "such " : "", text ? ", or its node is unreachable" : "",
				    name);
	return 0;
}

int loss_dismiss(struct cli *cli, struct jaco_err *err)
{
	struct losses all = {.n = 0};
	size_t n = 0;

	if (loss_list(cli, &all, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < all.n; i++) {
		struct wire_operation_ref req = {.deployment = all.v[i]->deployment,
						 .id = all.v[i]->id};

		if (!jaco_operation_has_open_loss(all.v[i]))
			continue;
		if (cli_call(cli, &wire_raftd_loss_dismiss, &req, NULL, err) < 0)
			return jaco_err_pass(err);
		out_say(cli, "%s/%s: loss %" PRIu64 " is no longer reported", req.deployment,
			all.v[i]->part, req.id);
		n++;
	}
	if (n == 0)
		out_say(cli, "%s has no loss to dismiss", cli_arg(cli, 0));
	return 0;
}

/* The latest one that is named; NULL on error. */
static const struct wire_operation *loss_find_takeover(struct cli *cli, struct jaco_err *err)
{
	const struct wire_operation *last = NULL;
	struct losses all = {.n = 0};

	if (loss_list(cli, &all, err) < 0)
		return NULL;
	for (size_t i = 0; i < all.n; i++)
		if (all.v[i]->abandons && (!last || all.v[i]->id > last->id))
			last = all.v[i];
	if (!last)
		jaco_err_set(err, JACO_PATH_NOT_FOUND, "no takeover of %s has left an old copy",
			     cli_arg(cli, 0));
	if (!last && all.n > 0)
		(void)operation_hint_return(err);
	return last;
}

static struct wire_volume_former loss_name_copy(const struct wire_operation *takeover)
{
	return (struct wire_volume_former){.node = takeover->from_node,
					   .deployment = takeover->deployment,
					   .id = takeover->id,
					   .rewound = takeover->rewound};
}

/* Status advises these commands as soon as the old node is back.  That may still have to start,
 * hear of the takeover, and stop its container. */
static int loss_open_copy(struct channel *channel, struct cli *cli,
			  const struct wire_volume_former *req, struct jaco_err *err)
{
	struct jaco_time give_up = jaco_time_add_ms(jaco_time_now(), BUSY_MS);
	struct jaco_err said = JACO_ERR_INIT;
	int rc;

	while ((rc = channel_open_former(channel, cli, req, err)) == -JACO_UNAVAILABLE &&
	       jaco_time_before(jaco_time_now(), give_up) &&
	       operation_check_reachable(cli, req->node, &JACO_ERR_INIT) == 0) {
		channel_close(channel);
		if (!jaco_str_eq(said.text, err->text))
			fprintf(stderr, "waiting: %s\n", out_printable(&cli->arena, err->text));
		said = *err;
		jaco_err_clear(err);
		jaco_loop_once(&cli->loop, RETRY_MS);
	}
	return rc;
}

/* --- export --- */

static int loss_write(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	return jaco_fd_write(*(int *)ctx, data, n, -1) < 0
		       ? jaco_err_errno(err, "cannot write the archive")
		       : 0;
}

static int loss_copy_archive(struct cli *cli, const struct wire_operation *takeover, int fd,
			     struct jaco_err *err)
{
	struct wire_volume_former req = loss_name_copy(takeover);
	struct channel channel;
	struct tar_pass pass = {stream_read_channel, &channel, loss_write, &fd};
	struct tar_reader reader = {.read = tar_pass, .ctx = &pass};
	int rc = loss_open_copy(&channel, cli, &req, err);

	while (rc >= 0 && (rc = tar_next(&reader, err)) > 0) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

		out_say(cli, "%s", text_log_line(&arena, reader.entry.path, false));
	}
	channel_close(&channel);
	return rc < 0 ? rc : tar_finish(loss_write, &fd, err);
}

/* An alarm comes first, unless --id has chosen. */
static bool loss_prefers_kept(const struct wire_operation *takeover,
			      const struct jaco_kept_files *kept)
{
	return kept->n > 0 && (!takeover || (!jaco_operation_has_open_loss(takeover) &&
					     takeover->started < kept->v[kept->n - 1].record->id));
}

int loss_export(struct cli *cli, struct jaco_err *err)
{
	const char *path = cli_opt_of(cli, "output", true);
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_operation *takeover;
	struct jaco_kept_files kept;
	bool is_file, is_kept;
	int fd, rc;

	if (!path)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "add --output FILE.tar");
	if (kept_export_list(cli, &view, &kept, err) < 0)
		return jaco_err_pass(err);
	takeover = loss_find_takeover(cli, err);
	is_kept = cli_opt(cli, "flat") || loss_prefers_kept(takeover, &kept);
	if (is_kept && kept.n == 0)
		return jaco_err_set(
			err, JACO_PATH_NOT_FOUND,
			"--flat: no reachable node keeps files of such a container of %s",
			cli_arg(cli, 0));
	if (!takeover && !is_kept)
		return jaco_err_pass(err);
	jaco_err_clear(err);
	is_file = !jaco_str_eq(path, "-");
	cli->is_quiet |= !is_file; /* the names would be part of the archive */
	fd = is_file ? stream_create_output(path, err) : STDOUT_FILENO;
	if (fd < 0)
		return fd;
	rc = is_kept ? kept_export_write(cli, &kept, loss_write, &fd, err)
		     : loss_copy_archive(cli, takeover, fd, err);
	if (!is_file || stream_close_output(fd, path, rc, err) < 0)
		return is_file ? jaco_err_pass(err) : rc;
	if (is_kept)
		out_say(cli, "wrote %s%s. Unpack it as root, to keep the owners", path,
			cli_opt(cli, "flat") ? ""
					     : ", with a directory for each removed container");
	else
		out_say(cli,
			"wrote %s. missing/ has the files that only %s has. changed/ has its "
			"versions of others, which may be older than those in use. "
			"Unpack it as root, to keep the owners",
			path, takeover->from_node);
	return 0;
}

/* --- open --- */

struct loss_opening {
	struct cli *cli;
	const struct wire_operation *takeover;
	const char *name;
	size_t n_filled;
};

static int loss_fill(void *ctx, const struct jaco_mount *mount, const char *volume,
		     struct jaco_err *err)
{
	struct loss_opening *opening = ctx;
	const struct wire_operation *takeover = opening->takeover;
	struct wire_volume_former req = loss_name_copy(takeover);
	struct channel channel;
	int rc;

	for (; req.index < takeover->volumes.n; req.index++) {
		const struct wire_operation_volume *one = &takeover->volumes.v[req.index];

		if (jaco_str_eq(mount->source, *one->from == '/' ? one->from : one->name))
			break;
	}
	if (req.index == takeover->volumes.n) {
		out_say(opening->cli, "%s is no volume of the old copy, so it starts empty",
			mount->target);
		return 0;
	}
	out_say(opening->cli, "copying %s on %s", mount->target, req.node);
	req.owner = opening->name;
	req.name = volume;
	rc = loss_open_copy(&channel, opening->cli, &req, err);
	channel_close(&channel);
	opening->n_filled += rc >= 0;
	return rc;
}

static int loss_create_clone(struct loss_opening *opening, struct jaco_err *err)
{
	const struct wire_operation *takeover = opening->takeover;
	struct clone_filler filler = {takeover->from_node, loss_fill, opening};
	struct cli *cli = opening->cli;
	struct wire_revision revision;
	struct clone clone = {.name = opening->name,
			      .revision = &revision,
			      .parts = &(struct clone_part){.service = takeover->part},
			      .n_parts = 1,
			      .filler = &filler};

	if (revision_find(cli, opening->name, true, NULL, NULL) > 0)
		return jaco_err_set(err, JACO_CONFLICT,
				    "deployment %s already exists. Choose another name",
				    opening->name);
	if (clone_check(cli, opening->name, err) < 0 ||
	    revision_read_current(cli, takeover->deployment, true, &revision, &clone.manifest,
				  err) < 0)
		return jaco_err_pass(err);
	if (!jaco_manifest_service(clone.manifest, takeover->part))
		return jaco_err_set(err, JACO_UNKNOWN_SERVICE, "%s no longer has a service %s",
				    takeover->deployment, takeover->part);
	if (clone_create(cli, &clone, err) >= 0)
		return 0;
	if (opening->n_filled)
		out_say(cli, "To delete what was copied, run: jaco delete %s --volumes",
			opening->name);
	return jaco_err_pass(err);
}

int loss_open(struct cli *cli, struct jaco_err *err)
{
	struct loss_opening opening = {.cli = cli, .name = cli_opt(cli, "as")};

	if (!opening.name)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name the new deployment with --as NAME");
	opening.takeover = loss_find_takeover(cli, err);
	if (!opening.takeover || loss_create_clone(&opening, err) < 0)
		return jaco_err_pass(err);
	out_say(cli,
		"To open it, run: jaco exec -t %s/%s -- sh\n"
		"To delete it, run: jaco delete %s --volumes",
		opening.name, opening.takeover->part, opening.name);
	return wait_converged(cli, opening.name, NULL, CLI_WAIT_MS, err);
}
