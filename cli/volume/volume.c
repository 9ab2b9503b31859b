/* SPDX-License-Identifier: Apache-2.0
 *
 * volume.c - jaco volume export and import: streams the files of a volume as a tar archive.
 *
 * An import is an operation that gets its files from the command.  Once the node has the whole
 * archive, the cluster does the rest. */
#include <stdio.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/follow/await.h"
#include "cli/follow/revision.h"
#include "cli/follow/wait.h"
#include "cli/stream/stream.h"
#include "cli/stream/tar.h"
#include "cli/terminal/out.h"
#include "cli/volume/data.h"
#include "cli/volume/operation.h"
#include "libjaco/base/str.h"
#include "libjaco/base/tar.h"
#include "libjaco/rules/operation.h"
#include "libjaco/status/report/report_operation.h"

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

/* Buffers the data that is read before it can be sent. */
struct intake {
	struct channel *channel; /* NULL: not open yet */
	struct jaco_buf early;
};

static int intake_flush(struct intake *intake, struct jaco_err *err)
{
	int rc = channel_write(intake->channel, intake->early.data, intake->early.n, err);

	jaco_buf_reset(&intake->early);
	return rc;
}

/* The zero blocks that end an archive complete the import, so they wait for gzip's checksum. */
static int intake_write(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	struct intake *intake = ctx;
	bool may_be_end = n == JACO_TAR_BLOCK && *(const char *)data == '\0';

	jaco_buf_add(&intake->early, data, n);
	return intake->channel && !may_be_end ? intake_flush(intake, err) : 0;
}

/* True if the archive starts with the directory "data", as volume export writes it. */
static bool volume_is_export_format(const struct tar_entry *first)
{
	return first->kind == TAR_DIR &&
	       (jaco_str_eq(first->path, "data") || jaco_str_eq(first->path, "data/"));
}

struct import {
	struct cli *cli;
	struct data_volume volume;
	struct wire_operation record;
	struct intake intake;
	struct tar_pass pass;
	struct tar_reader reader;
	bool has_entry; /* @reader has read one */
	struct tar_entry top; /* the directory of the previous volume; zero: not known */
};

/* The node reports where the files go once it is ready for them. */
static int import_is_awaited(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	struct import *import = ctx;
	struct wire_operation *record = &import->record;
	struct jaco_arena *arena = &import->cli->arena;
	const struct jaco_view_entry *entry =
		jaco_view_entry(view, jaco_operation_key(record->deployment, record->id, arena));
	const struct wire_operation *now = entry ? entry->msg : NULL;
	const struct wire_obs_operation *work = now ? jaco_report_operation_work(view, now) : NULL;

	if (!now || (now->phase != JACO_PHASE_FAILED && !(work && work->result)))
		return 0;
	*record = *(struct wire_operation *)jaco_view_copy(entry, arena);
	return 1;
}

static int import_send(struct import *import, struct channel *channel, struct jaco_err *err)
{
	const struct wire_operation *record = &import->record;
	struct tar_reader *reader = &import->reader;
	struct wire_volume_open open = {
		.volume = jaco_operation_name_volume(record, record->part, &import->cli->arena),
		.operation = record->id,
		.into = true,
		.uid = import->top.uid,
		.gid = import->top.gid,
		.mode = import->top.mode,
		.inside = import->has_entry && !volume_is_export_format(&reader->entry)};
	int rc = volume_open_channel(channel, import->cli, &import->volume, &open, err);

	import->intake.channel = channel;
	if (rc >= 0 && import->has_entry)
		rc = intake_flush(&import->intake, err);
	while (rc >= 0 && (rc = tar_next(reader, err)) > 0)
		if (!open.inside && !jaco_str_starts(reader->entry.path, "data/"))
			rc = jaco_err_set(err, JACO_VALIDATION_FAILED,
					  "the archive contains %.200s outside data/",
					  reader->entry.path);
	if (rc >= 0)
		rc = stream_verify_stdin(err);
	if (rc >= 0)
		rc = intake_flush(&import->intake, err);
	return rc < 0 ? rc : channel_finish(channel, err);
}

/* The user has seen the error, so jaco status need not report it.  False: it may still switch. */
static bool import_cancel(const struct import *import)
{
	struct wire_operation_ref req = {.deployment = import->record.deployment,
					 .id = import->record.id};
	struct jaco_err ignored = JACO_ERR_INIT;

	return cli_call(import->cli, &wire_raftd_operation_cancel, &req, NULL, &ignored) >= 0;
}

/* If the node has ended the import, its record has the reason. */
static int import_fill(struct import *import, struct jaco_err *err)
{
	struct cli *cli = import->cli;
	struct await await = {.cli = cli, .deployment = import->record.deployment};
	int rc = await_until(&await, AWAIT_FOREVER, import_is_awaited, import, err);
	struct channel channel = {.cli = NULL};

	await_fini(&await);
	if (rc >= 0 && import->record.phase != JACO_PHASE_FAILED)
		rc = import_send(import, &channel, err);
	if (rc == -JACO_CONTAINER_EXITED)
		jaco_err_clear(err);
	else if (rc < 0 && import_cancel(import))
		(void)jaco_err_wrap(err, "%s is unchanged", cli_arg(cli, 0));
	else if (rc < 0)
		jaco_err_detail(err, "hint", "to see how the import has ended, run: jaco status");
	channel_close(&channel);
	return err->code == JACO_OK ? operation_follow(cli, &import->record, 1, -1, err) : rc;
}

/* Like an apply, an import starts a deployment that is stopped. */
static int import_conclude(struct import *import, int64_t ms, struct jaco_err *err)
{
	struct wire_operation *record = &import->record;
	struct wire_deployment_ref req = {.deployment = record->deployment};
	struct wire_deployment deployment;
	struct cli *cli = import->cli;

	if (!record->switched) {
		(void)import_cancel(import);
		return operation_check(record, err);
	}
	out_say(cli, "%s: %simported on %s", cli_arg(cli, 0), operation_amount(cli, record),
		record->node);
	if (revision_current(cli, record->deployment, true, &deployment) && deployment.stopped &&
	    cli_call(cli, &wire_raftd_deploy_start, &req, NULL, err) < 0)
		return jaco_err_pass(err);
	if (operation_await_services(cli, record, ms, err) >= 0)
		(void)wait_converged(cli, record->deployment, NULL, ms, err);
	if (!record->reverted)
		operation_say_previous(cli, record);
	if (err->code == JACO_OK)
		wait_say_skipped(cli, record->deployment, ms);
	return err->code == JACO_OK ? 0 : jaco_err_pass(err);
}

/* The service must still be able to write to its directory.  The files keep the owners of the
 * archive, which on a laptop are seldom those of the service. */
static void import_find_owner(struct import *import)
{
	struct cli *cli = import->cli;
	struct tar_reader *old = jaco_arena_alloc(&cli->arena, sizeof(*old));
	struct tar_entry *top = &import->top;
	struct jaco_err err = JACO_ERR_INIT;
	struct channel channel;

	*old = (struct tar_reader){.read = stream_read_channel, .ctx = &channel};
	if (volume_open_channel(&channel, cli, &import->volume,
				&(struct wire_volume_open){.live = true}, &err) >= 0 &&
	    tar_next(old, &err) > 0)
		*top = old->entry;
	channel_close(&channel);
	if (top->uid != 0 && top->uid != import->reader.entry.uid)
		fprintf(stderr,
			"warning: %s belongs to user %u, and the archive to user %u. If the "
			"service cannot change its files, import an archive of: tar --owner=%u "
			"--group=%u --numeric-owner -C DIRECTORY -c .\n",
			cli_arg(cli, 0), top->uid, import->reader.entry.uid, top->uid, top->gid);
}

/* The archive may take long to begin, so the operation is submitted after its first entry.  A
 * script that does not wait would never learn of a way back, so it gets none. */
static int import_run(struct import *import, int64_t ms, struct jaco_err *err)
{
	const struct data_volume *volume = &import->volume;
	struct wire_operation_submit req = {
		.deployment = volume->deployment,
		.kind = JACO_OPERATION_IMPORT,
		.part = volume->name,
		.node = volume->node,
		.patience_ms = volume->exists && ms > 0 ? (uint64_t)ms : 0};
	struct cli *cli = import->cli;
	int rc = 0;

	import->pass = (struct tar_pass){
		.read = stream_read_stdin, .write = intake_write, .to = &import->intake};
	import->reader = (struct tar_reader){.read = tar_pass, .ctx = &import->pass};
	if (operation_check_reachable(cli, volume->node, err) < 0 ||
	    data_check_local(cli, volume, err) < 0 || data_check_single(cli, volume, err) < 0 ||
	    (rc = tar_next(&import->reader, err)) < 0)
		return jaco_err_wrap(err, "%s is unchanged", cli_arg(cli, 0));
	import->has_entry = rc > 0;
	if (import->has_entry && volume->exists && !volume_is_export_format(&import->reader.entry))
		import_find_owner(import);
	if (operation_submit(cli, &req, &import->record, err) < 0)
		return jaco_err_wrap(err, "%s is unchanged", cli_arg(cli, 0));
	return import_fill(import, err) < 0 ? jaco_err_pass(err) : import_conclude(import, ms, err);
}

int volume_import(struct cli *cli, struct jaco_err *err)
{
	struct import *import = jaco_arena_alloc(&cli->arena, sizeof(*import));
	int64_t ms;
	int rc;

	if (cli_opt(cli, "cancel"))
		return operation_cancel(cli, JACO_OPERATION_IMPORT, cli_arg(cli, 0), err);
	if (isatty(STDIN_FILENO))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the archive is read from standard input. Add < FILE.tar");
	if (wait_asked(cli, &ms, err) < 0 ||
	    data_find(cli, cli_arg(cli, 0), &import->volume, err) < 0)
		return jaco_err_pass(err);
	import->cli = cli;
	import->intake.early = JACO_BUF_INIT;
	rc = import_run(import, ms, err);
	jaco_buf_fini(&import->intake.early);
	return rc;
}
