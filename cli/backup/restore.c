/* SPDX-License-Identifier: Apache-2.0
 *
 * restore.c - jaco backup restore: has the cluster restore a backup over the current data or next
 * to it, or writes the backup to a file. */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "cli/backup/ages.h"
#include "cli/backup/clone.h"
#include "cli/backup/missing.h"
#include "cli/backup/restored.h"
#include "cli/backup/spans.h"
#include "cli/command/ask.h"
#include "cli/command/when.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/follow/wait.h"
#include "cli/stream/stream.h"
#include "cli/terminal/out.h"
#include "cli/volume/data.h"
#include "cli/volume/operation.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/rules/operation.h"

#define AHEAD_MS 5000 /* that the clock of a server may be ahead of this one */

/* One part that is restored. */
struct restore {
	const struct backup_part *part;
	const char *id; /* of its backup; NULL: the latest */
	uint64_t at;    /* instead: the log is replayed up to this time */
	uint64_t writer; /* the revision whose PostgreSQL wrote that log; 0: the current one does */
	bool is_fresh;   /* the deployment of --as is made for this restore */
	struct wire_revision revision;
	const struct jaco_manifest *manifest;
	const struct jaco_backup *backup;
	const struct jaco_service *service; /* the database, or a user of the volume; or NULL */
	const char *target;                 /* where that user mounts the volume */
	bool was_lost;                      /* its database had no data before the restore */
	bool is_dated;                      /* its age has been printed */
};

static int restore_copy_to_fd(struct channel *channel, int fd, struct jaco_err *err)
{
	char data[32768];
	int64_t n;

	while ((n = channel_read_some(channel, data, sizeof(data), err)) > 0)
		if (jaco_fd_write(fd, data, (size_t)n, -1) < 0)
			return jaco_err_errno(err, "cannot write the backup");
	return (int)n;
}

static int restore_write_file(struct channel *channel, const char *path, struct jaco_err *err)
{
	int fd;

	if (jaco_str_eq(path, "-"))
		return restore_copy_to_fd(channel, STDOUT_FILENO, err);
	fd = stream_create_output(path, err);
	if (fd < 0)
		return fd;
	return stream_close_output(fd, path, restore_copy_to_fd(channel, fd, err), err);
}

/* Find a service that writes to the volume, or else one that reads it. */
static void restore_find_user(struct restore *restore)
{
	bool is_writer = false;

	for (size_t i = 0; i < restore->manifest->n_services; i++) {
		const struct jaco_service *service = &restore->manifest->services[i];

		for (size_t k = 0; !service->job && !is_writer && k < service->n_mounts; k++) {
			const struct jaco_mount *mount = &service->mounts[k];

			if (mount->type != JACO_MOUNT_VOLUME ||
			    !jaco_str_eq(mount->source, restore->part->name))
				continue;
			restore->service = service;
			restore->target = mount->target;
			is_writer = !mount->read_only;
		}
	}
}

/* Read the settings of the part from the current revision, and its service from the writer's. */
static int restore_read(struct cli *cli, struct restore *restore, struct jaco_err *err)
{
	const struct backup_part *part = restore->part;
	const struct jaco_service *job;

	if (revision_read_current(cli, part->deployment, true, &restore->revision,
				  &restore->manifest, err) < 0)
		return -(int)err->code;
	job = jaco_manifest_service(
		restore->manifest,
		jaco_arena_printf(&cli->arena, JACO_BACKUP_JOB "%s", part->name));
	if (!job || !job->backup)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s/%s is not backed up",
				    part->deployment, part->name);
	restore->backup = job->backup;
	if (job->backup->kind == JACO_BACKUP_DUMP)
		restore->service = jaco_manifest_service(restore->manifest, job->backup->service);
	else
		restore_find_user(restore);
	if (!restore->writer)
		return 0;
	if (revision_read(cli, part->deployment, restore->writer, &restore->revision,
			  &restore->manifest, err) < 0)
		return jaco_err_pass(err);
	restore->service = jaco_manifest_service(restore->manifest, job->backup->service);
	return 0;
}

/* A volume that no reachable node has needs no check.  Copies that earlier replicas left behind do
 * not count: schedd restores where the data is in use. */
static int restore_check_volume(struct cli *cli, const char *deployment, const char *name,
				struct jaco_err *err)
{
	struct data_volume volume;
	int rc = data_find(cli, jaco_arena_printf(&cli->arena, "%s/%s", deployment, name), &volume,
			   err);

	if (rc == -JACO_CONFLICT && !volume.has_copies) {
		jaco_err_clear(err);
		rc = data_check_local(cli, &volume, err);
	} else if (rc >= 0 && volume.exists) {
		rc = data_check_local(cli, &volume, err);
		if (rc >= 0 && volume.has_copies)
			rc = data_check_single(cli, &volume, err);
	}
	if (rc != -JACO_UNAVAILABLE)
		return rc;
	jaco_err_clear(err);
	return 0;
}

static int restore_check_volumes(struct cli *cli, const struct restore *restore,
				 struct jaco_err *err)
{
	const struct jaco_service *service = restore->service;
	const char *deployment = restore->part->deployment;

	if (restore->backup->kind == JACO_BACKUP_VOLUME && !restore->backup->path)
		return restore_check_volume(cli, deployment, restore->part->name, err);
	for (size_t i = 0; service && i < service->n_mounts; i++)
		if (service->mounts[i].type == JACO_MOUNT_VOLUME &&
		    jaco_mounts_role(service, &service->mounts[i]) == JACO_MOUNTS_DATA &&
		    restore_check_volume(cli, deployment, service->mounts[i].source, err) < 0)
			return -(int)err->code;
	return 0;
}

static int restore_confirm(struct cli *cli, const char *question, struct jaco_err *err)
{
	int rc = cli_confirm(cli, question, "yes", err);

	return rc ? rc : jaco_err_set(err, JACO_CONFLICT, "nothing was restored");
}

/* restore_check_volumes() for the same part of the deployment @name. */
static int restore_check_target(struct cli *cli, const struct restore *restore, const char *name,
				struct jaco_err *err)
{
	struct backup_part part = {.deployment = name, .name = restore->part->name};
	struct restore target = {.part = &part, .backup = restore->backup};
	struct wire_deployment record;

	if (!revision_current(cli, name, true, &record))
		return 0; /* raftd reports that */
	if (revision_read(cli, name, record.revision, NULL, &target.manifest, err) < 0)
		return jaco_err_pass(err);
	if (restore->backup->kind == JACO_BACKUP_DUMP)
		target.service = jaco_manifest_service(target.manifest, restore->service->name);
	return restore_check_volumes(cli, &target, err);
}

/* The deployment @name exists: an earlier copy, or one such as staging that has the same part. */
static int restore_confirm_refresh(struct cli *cli, const struct restore *restore, const char *name,
				   struct jaco_err *err)
{
	const struct backup_part *part = restore->part;
	int rc;

	if (jaco_str_eq(name, part->deployment) || cli_opt(cli, "node"))
		return jaco_err_set(err, JACO_CONFLICT,
				    "deployment %s already exists. Choose another name, or leave "
				    "out %s",
				    name, cli_opt(cli, "node") ? "--node" : "--as");
	if (restore_check_target(cli, restore, name, err) < 0)
		return jaco_err_pass(err);
	rc = restore_confirm(
		cli,
		jaco_arena_printf(&cli->arena,
				  "Deployment %s exists. The backup of %s/%s replaces the "
				  "data of %s/%s, which is kept aside. Continue?",
				  name, part->deployment, part->name, name, part->name),
		err);
	return JACO_MIN(rc, 0);
}

/* Create the deployment of --as, unless it exists.  Returns 1 if it was created. */
static int restore_prepare_clone(struct cli *cli, struct restore *restore, const char *name,
				 struct jaco_err *err)
{
	const struct backup_part *part = restore->part;
	struct wire_operation running;
	int rc;

	if (restore->backup->path)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--as is for databases and volumes, and %s is a directory. To "
				    "inspect its backup, download it with --output FILE",
				    restore->backup->path);
	if (!restore->service)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "no service uses %s/%s",
				    part->deployment, part->name);
	rc = operation_find_pending(cli, JACO_OPERATION_RESTORE, name, part->name, &running, err);
	if (rc < 0)
		return rc;
	if (rc > 0 && jaco_str_eq(running.backup_of, part->deployment)) {
		restore->is_fresh = clone_is_unused(cli, name);
		return 0;
	}
	if (revision_find(cli, name, true, NULL, NULL) != 0)
		return restore_confirm_refresh(cli, restore, name, err);
	if (clone_check(cli, name, err) < 0 ||
	    clone_create(cli, restore->service, &restore->revision, name, NULL, err) < 0)
		return -(int)err->code;
	restore->is_fresh = true;
	return 1;
}

/* raftd warns about a standby too, but only after --yes has answered all questions. */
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
			"%s replaces the data of %s/%s; the "
			"current data is kept aside. %sContinue?",
			restore->at ? jaco_arena_printf(&cli->arena, "The state of %s",
							spans_format_time(cli, restore->at))
				    : "The backup",
			part->deployment, part->name, restore_mention_standby(cli, restore)),
		err);
}

static int restore_submit(struct cli *cli, struct restore *restore,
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
	int is_created = name ? restore_prepare_clone(cli, restore, name, err) : 0;

	if (is_created < 0)
		return is_created;
	if (operation_submit(cli, &req, out, err) >= 0)
		return 0;
	if (is_created)
		clone_delete(cli, name);
	return -(int)err->code;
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
		out_say(cli,
			"To open it, run: jaco exec %s%s/%s -- %s%s\n"
			"To delete it, run: jaco delete %s --volumes",
			restore->target ? "" : "-t ", done->deployment, restore->service->name,
			restore->target ? "ls " : "sh", restore->target ? restore->target : "",
			done->deployment);
	else if (done->source == JACO_SOURCE_FILES && jaco_operation_is_directory(done))
		operation_say_unused(cli, done);
	else if (!restore->was_lost || !jaco_operation_is_directory(done) || done->volumes.n > 1)
		operation_say_previous(cli, done);
	if (done->rewound && done->from_node && !restore->was_lost && restore->backup->log_ms)
		out_say(cli, "to take the restore back, run: jaco backup restore %s/%s --undo",
			done->deployment, done->part);
	operation_say_loss(cli, done);
}

static void restore_conclude(struct cli *cli, const struct restore *restore,
			     const struct wire_operation *done, struct jaco_err *err)
{
	struct jaco_err why = JACO_ERR_INIT;

	if (done->switched)
		restore_say_result(cli, restore, done);
	if (operation_check(done, &why) >= 0)
		return;
	if (restore->is_fresh && !done->switched)
		clone_delete(cli, done->deployment);
	backups_keep_error(cli, &why, err);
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
	bool is_watched = cli_opt(cli, "as") != NULL;
	struct jaco_err why = JACO_ERR_INIT;
	size_t n_running = 0;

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
	if (cli_opt(cli, "detach"))
		return restore_print_records(cli, all, n_running, err);
	if (operation_follow(cli, all, n_running,
			     ms < 0 && is_watched && !cli_opt(cli, "no-wait") ? CLI_WAIT_MS : ms,
			     &why) < 0) {
		backups_keep_error(cli, &why, err);
		return -(int)err->code;
	}
	for (size_t i = 0; i < n_running; i++)
		restore_conclude(cli, &restores[i], &all[i], err);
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
		rc = restore_write_file(&channel, path, err);
	channel_close(&channel);
	return rc;
}

/* The time that @text names, or the end of its day.  A time from another zone may be hours ahead,
 * and the present is just what such a restore is meant to undo. */
static int restore_parse_time(struct cli *cli, const char *text, uint64_t *out_ms,
			      struct jaco_err *err)
{
	int64_t now_ms = jaco_time_wall_ms();
	struct when when;

	if (when_read("at", text, &when, err) < 0)
		return jaco_err_pass(err);
	if (when.ms > now_ms + AHEAD_MS)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--at %s is in the future: it is %s now. For a time in another "
				    "zone, add UTC or an offset such as +02:00",
				    spans_format_time(cli, (uint64_t)when.ms),
				    spans_format_time(cli, (uint64_t)now_ms));
	*out_ms = (uint64_t)when.end_ms;
	return 0;
}

/* A restore to "now" that is running is continued, although now is later. */
static uint64_t restore_find_running_time(struct cli *cli, const struct backup_part *part,
					  uint64_t ms)
{
	const char *name = cli_opt(cli, "as");
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_operation running;

	return operation_find_pending(cli, JACO_OPERATION_RESTORE, name ? name : part->deployment,
				      part->name, &running, &ignored) > 0 &&
			       running.at && ms > (uint64_t)jaco_time_wall_ms()
		       ? running.at
		       : 0;
}

/* False, with an explanation, if another major version wrote the log of the time @at.  A new copy
 * gets that version. */
static bool restore_can_replay(struct cli *cli, struct restore *restore,
			       const struct wire_saved_row *dump, uint64_t at)
{
	const struct backup_part *part = restore->part;
	const char *name = cli_opt(cli, "as");
	uint64_t revision;
	uint32_t major = spans_find_other_major(cli, part, at, &revision);

	if (!major)
		return true;
	if (name &&
	    (revision_find(cli, name, true, NULL, NULL) == 0 || clone_is_unused(cli, name))) {
		out_say(cli, "%s/%s: the copy gets PostgreSQL %" PRIu32 ", which wrote that log",
			part->deployment, part->name, major);
		restore->writer = revision;
		return true;
	}
	out_say(cli,
		"%s/%s: only PostgreSQL %" PRIu32 " can replay the log of %s. For exactly that "
		"time, restore to a new deployment with --as NAME%s%s",
		part->deployment, part->name, major, spans_format_time(cli, at),
		dump ? ". The latest dump before it is of " : "",
		dump ? spans_format_time(cli, dump->time) : "");
	return false;
}

/* The time up to @ms to which the log is replayed; 0 if @dump, the last one before @ms, is better.
 * Without --at, the end of the log only helps if the data is gone: it is the current state.  And
 * --missing must not take the log of the empty database that has replaced it. */
static uint64_t restore_choose_time(struct cli *cli, struct restore *restore,
				    const struct spans *spans, const struct wire_saved_row *dump,
				    uint64_t ms)
{
	const struct backup_part *part = restore->part;
	uint64_t wanted = JACO_MIN(ms, (uint64_t)jaco_time_wall_ms());
	uint64_t at = restore_find_running_time(cli, part, ms), begun = UINT64_MAX;

	if (at)
		return at;
	if (!cli_opt(cli, "at")) {
		struct missing known = missing_read_part(cli, part);
		bool is_gone = known.state == JACO_COPY_MISSING || known.state == JACO_COPY_AWAY;

		if (!is_gone && dump)
			begun = cli_opt(cli, "missing") ? JACO_MAX(dump->time, known.deleted) : 0;
		else if (!is_gone && known.deleted)
			begun = known.deleted;
	}
	at = spans_find_time(spans, wanted, begun);
	if (dump && dump->time > at)
		at = 0;
	if (at && !restore_can_replay(cli, restore, dump, at))
		return 0;
	if (cli_opt(cli, "at") && at != wanted && (at || dump))
		out_say(cli,
			"%s/%s: the log does not cover %s. The latest state before it is of %s",
			part->deployment, part->name, spans_format_time(cli, wanted),
			spans_format_time(cli, at ? at : dump->time));
	return at;
}

/* An undo that is running has no record yet, so the same command continues it. */
static int restore_choose_undo(struct cli *cli, const char *node, struct restore *restore,
			       struct jaco_err *err)
{
	const struct backup_part *part = restore->part;
	struct restored last;
	struct spans spans;

	if (spans_read(cli, node, part, &spans, err) < 0 ||
	    restored_read(cli, node, part, &last, err) < 0)
		return jaco_err_pass(err);
	restore->at = restored_find_undo(&last, &spans);
	if (restore->at && restore_can_replay(cli, restore, NULL, restore->at))
		return 0;
	if (last.when && spans.rows.n == 0) {
		jaco_err_set(err, JACO_PATH_NOT_FOUND,
			     "--undo needs the saved log of PostgreSQL, which %s/%s does not have",
			     part->deployment, part->name);
		return operation_hint_return(err);
	}
	return jaco_err_set(err, JACO_PATH_NOT_FOUND,
			    "cannot undo a restore of %s/%s: the storage has %s. To see what it "
			    "has, run: jaco backup list %s/%s",
			    part->deployment, part->name,
			    last.when ? "no usable log from before it" : "no record of one",
			    part->deployment, part->name);
}

/* If lost data was restored after it was last saved, the latest backup has what the user rejected.
 * Returns 1 if @restore repeats that restore instead.  @rows may not have been read yet. */
static int restore_choose_repeat(struct cli *cli, const char *node, struct restore *restore,
				 const struct spans *spans, struct backup_rows rows,
				 struct jaco_err *err)
{
	const struct backup_part *part = restore->part;
	struct missing known = missing_read_part(cli, part);
	struct restored last;

	if (known.state != JACO_COPY_MISSING && known.state != JACO_COPY_AWAY &&
	    !cli_opt(cli, "missing"))
		return 0;
	if (restored_read(cli, node, part, &last, err) < 0 ||
	    (last.when && !rows.n && backups_read_rows(cli, node, part, &rows, err) < 0))
		return jaco_err_pass(err);
	if (!restored_is_latest(&last, &rows, spans) ||
	    (last.at && !restore_can_replay(cli, restore, NULL, last.at)))
		return 0;
	restore->at = last.at ? spans_find_time(spans, last.at, UINT64_MAX) : 0;
	restore->id = last.at ? NULL : last.id;
	out_say(cli, "%s/%s: repeating the restore of %s, since nothing was saved after it",
		part->deployment, part->name, spans_format_time(cli, last.when));
	return 1;
}

/* Set the id or the time of @restore from --id or --at; neither means the latest backup. */
static int restore_choose(struct cli *cli, const char *node, struct restore *restore,
			  struct jaco_err *err)
{
	const char *id = cli_opt(cli, "id"), *day = cli_opt(cli, "at");
	const struct backup_part *part = restore->part;
	bool is_file = cli_opt_of(cli, "output", true) != NULL;
	const struct wire_saved_row *dump = NULL;
	struct spans spans = {.is_growing = false};
	struct backup_rows rows = {.n = 0};
	uint64_t end_ms = UINT64_MAX;
	int rc;

	if (cli_opt(cli, "undo"))
		return restore_choose_undo(cli, node, restore, err);
	if (!day && !id && !cli_opt(cli, "missing") && !is_file)
		missing_warn(cli, node, part);
	restore->id = jaco_str_eq(id, "latest") ? NULL : id;
	if ((day && restore_parse_time(cli, day, &end_ms, err) < 0) ||
	    (!id && !is_file &&
	     spans_read_until(cli, node, part, day ? end_ms : 0, &spans, err) < 0) ||
	    ((day || spans.rows.n > 0) && backups_read_rows(cli, node, part, &rows, err) < 0))
		return jaco_err_pass(err);
	rc = day || id || is_file ? 0
				  : restore_choose_repeat(cli, node, restore, &spans, rows, err);
	if (rc != 0)
		return JACO_MIN(rc, 0);
	for (size_t i = 0; !dump && i < rows.n; i++)
		dump = rows.items[i].time < end_ms ? &rows.items[i] : NULL;
	if (spans.is_wanted)
		restore->at = restore_choose_time(cli, restore, &spans, dump, end_ms);
	if (restore->at || !day)
		return 0;
	if (!dump)
		return jaco_err_set(
			err, JACO_PATH_NOT_FOUND,
			"%s/%s has no backup that old. To see all, run: jaco backup list %s/%s",
			part->deployment, part->name, part->deployment, part->name);
	restore->id = dump->id;
	return 0;
}

/* Reject options that conflict, or that require a single part. */
static int restore_check_options(struct cli *cli, const struct backup_parts *parts,
				 struct jaco_err *err)
{
	static const char *const single[] = {"id", "output", "as", "undo"};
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

		restores[n] = (struct restore){.part = part};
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
	struct backup_parts parts;
	int64_t ms;

	if (cli_opt(cli, "cancel"))
		return operation_cancel(cli, JACO_OPERATION_RESTORE, ref, err);
	if (!ref && !cli_opt(cli, "missing"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name a deployment, or restore all lost data with --missing");
	if (wait_asked(cli, &ms, err) < 0 || backups_await_engine(cli, err) < 0 ||
	    backups_find_parts(cli, ref, &parts, err) < 0 ||
	    restore_check_options(cli, &parts, err) < 0 ||
	    (cli_opt(cli, "missing") && restore_find_missing(cli, &parts, &left, err) < 0) ||
	    restore_parts(cli, &parts, ms, err) < 0)
		return -(int)err->code;
	return left.n_away
		       ? jaco_err_set(err, JACO_CONFLICT,
				      "the data on standbys or unreachable nodes was not restored")
		       : 0;
}
