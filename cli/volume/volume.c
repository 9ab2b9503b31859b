/* SPDX-License-Identifier: Apache-2.0
 *
 * volume.c - jaco volume export and import: streams the files of a volume as a tar archive.
 *
 * Data is never modified in place.  An import fills a new volume; once that is complete, a new
 * revision of the deployment switches to it, and the old volume is kept. */
#include <stdio.h>
#include <unistd.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/wait.h"
#include "cli/stream/stream.h"
#include "cli/stream/tar.h"
#include "cli/terminal/out.h"
#include "cli/volume/data.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"

static int volume_open_channel(struct channel *channel, struct cli *cli,
			       const struct data_volume *volume, const struct wire_volume_open *how,
			       struct jaco_err *err)
{
	struct wire_volume_open open = *how;

	open.deployment = volume->deployment;
	open.name = volume->name;
	open.node = open.node ? open.node : volume->node;
	open.volume = open.volume ? open.volume : volume->engine_name;
	return channel_open_volume(channel, cli, &open, err);
}

int volume_export(struct cli *cli, struct jaco_err *err)
{
	struct data_volume volume;
	struct channel channel;
	int rc;

	if (isatty(STDOUT_FILENO))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the archive cannot be written to a terminal. Add > FILE.tar");
	if (data_find(cli, cli_arg(cli, 0), &volume, err) < 0)
		return -(int)err->code;
	rc = volume_open_channel(&channel, cli, &volume,
				 &(struct wire_volume_open){.live = cli_opt(cli, "live")}, err);
	if (rc >= 0)
		rc = stream_copy_out(&channel, err);
	channel_close(&channel);
	return rc < 0 ? jaco_err_wrap(err, "%s", cli_arg(cli, 0)) : 0;
}

/* A new, timestamped engine name for a volume that replaces @volume. */
static const char *data_next_name(struct cli *cli, const struct data_volume *volume)
{
	return jaco_arena_printf(&cli->arena, "jaco_%s_%s.%lld", volume->deployment, volume->name,
				 (long long)(jaco_time_wall_ms() / 1000));
}

/* Buffers the data that is read before the channel is open. */
struct intake {
	struct channel *channel; /* NULL: not open yet */
	struct jaco_buf early;
};

static int intake_write(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	struct intake *intake = ctx;

	if (intake->channel)
		return channel_write(intake->channel, data, n, err);
	jaco_buf_add(&intake->early, data, n);
	return 0;
}

/* True if the archive starts with the directory "data", as volume export writes it. */
static bool volume_is_export_format(const struct tar_entry *first)
{
	return first->kind == TAR_DIR &&
	       (jaco_str_eq(first->path, "data") || jaco_str_eq(first->path, "data/"));
}

/* Create volume @name on @volume->node and fill it from standard input.  The volume is kept only if
 * channel_finish() succeeds.  Always close @channel. */
static int data_fill(struct cli *cli, const struct data_volume *volume, const char *name,
		     struct channel *channel, struct jaco_err *err)
{
	struct intake intake = {.early = JACO_BUF_INIT};
	struct tar_pass pass = {.read = stream_read_stdin, .write = intake_write, .to = &intake};
	struct tar_reader *reader = jaco_arena_alloc(&cli->arena, sizeof(*reader));
	struct wire_volume_open open = {.volume = name, .into = true};
	int rc;

	*reader = (struct tar_reader){.read = tar_pass, .ctx = &pass};
	rc = tar_next(reader, err);
	open.inside = rc > 0 && !volume_is_export_format(&reader->entry);
	if (rc >= 0)
		rc = volume_open_channel(channel, cli, volume, &open, err);
	intake.channel = channel;
	if (rc >= 0)
		rc = channel_write(channel, intake.early.data, intake.early.n, err);
	jaco_buf_fini(&intake.early);
	while (rc >= 0 && (rc = tar_next(reader, err)) > 0)
		if (!open.inside && !jaco_str_starts(reader->entry.path, "data/"))
			rc = jaco_err_set(err, JACO_VALIDATION_FAILED,
					  "the archive contains %.200s outside data/",
					  reader->entry.path);
	return rc;
}

/* Did a service that mounts @engine_name fail its health gate? */
static bool volume_has_failed_user(struct cli *cli, const char *deployment, const char *engine_name)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *record =
		deployment_view_open(cli, &view, deployment, NULL) < 0
			? NULL
			: jaco_keys_find_deployment(&view, deployment);

	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		const struct wire_rollout *rollout =
			jaco_view_getf(&view, "/rollout/%s/%s", deployment, service->name);

		if (wire_strs_has(&service->volumes, engine_name) && rollout &&
		    rollout->state == JACO_ROLLOUT_PAUSED && rollout->done == 0 &&
		    rollout->to_revision == record->revision)
			return true;
	}
	return false;
}

/* Wait for the services, and return to the previous volume if they cannot use @engine_name. */
static int volume_watch(struct cli *cli, const struct data_volume *volume, const char *engine_name,
			int64_t ms, struct jaco_err *err)
{
	struct wire_pair pair = {volume->name, volume->engine_name};
	struct data_change back = {.pairs = &pair, .n = 1, .why = "back to the previous volume"};
	struct jaco_err failure = JACO_ERR_INIT;
	int rc = wait_converged(cli, volume->deployment, NULL, ms, err);

	if (rc >= 0 || !volume->exists ||
	    !volume_has_failed_user(cli, volume->deployment, engine_name))
		return rc;
	if (data_apply_change(cli, volume, &back, &failure) < 0)
		out_say(cli, "cannot return to volume %s: %s", pair.value, failure.text);
	else
		out_say(cli, "%s/%s returns to volume %s", volume->deployment, volume->name,
			pair.value);
	return rc;
}

/* Replace @volume with a new one that is filled from standard input, then wait up to @ms. */
static int volume_replace(struct cli *cli, const struct data_volume *volume, int64_t ms,
			  struct jaco_err *err)
{
	const char *ref = cli_arg(cli, 0);
	struct wire_pair pair = {volume->name, data_next_name(cli, volume)};
	struct data_change change = {.pairs = &pair, .n = 1, .why = "volume import"};
	struct channel channel = {.cli = NULL};
	const char *amount = "";
	int rc = data_check_change(cli, volume, &change, err);

	if (rc >= 0)
		rc = data_check_replace(cli, volume, err);
	if (rc >= 0)
		rc = data_fill(cli, volume, pair.value, &channel, err);
	if (rc >= 0)
		rc = channel_finish(&channel, err);
	if (rc >= 0)
		amount = channel_amount(&channel);
	channel_close(&channel);
	if (rc < 0)
		return jaco_err_wrap(err, "%s is unchanged", ref);
	if (data_apply_change(cli, volume, &change, err) < 0)
		return jaco_err_wrap(err, "the data is in volume %s of %s, unused", pair.value,
				     volume->node);
	out_say(cli, "%s: %simported on %s", ref, amount, volume->node);
	if (volume->exists)
		out_say(cli,
			"the previous data is kept in volume %s. To delete it, run: jaco volume "
			"remove %s --node %s",
			volume->engine_name, volume->engine_name, volume->node);
	return volume_watch(cli, volume, pair.value, ms, err);
}

int volume_import(struct cli *cli, struct jaco_err *err)
{
	struct data_volume volume;
	int64_t ms;

	if (isatty(STDIN_FILENO))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the archive is read from standard input. Add < FILE.tar");
	if (wait_asked(cli, &ms, err) < 0 || data_find(cli, cli_arg(cli, 0), &volume, err) < 0)
		return -(int)err->code;
	return volume_replace(cli, &volume, ms, err);
}
