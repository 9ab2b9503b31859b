/* SPDX-License-Identifier: Apache-2.0
 *
 * feed.c - sends data that is not in a volume to a backup job, through the pipe of backup.h: a
 * database dump from another container, or the cluster state.  In a drill, the pipe carries the
 * dump back.  For a volume, one pipe asks for a copy, and another one stops the writers.
 *
 * A backup is complete only if BACKUP_END exists and is empty; for the other pipes, PIPE.end.  So
 * no backup is saved if the dump fails or the daemon is killed. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "daemons/runtimed/backup/backup.h"
#include "daemons/runtimed/backup/drill.h"
#include "daemons/runtimed/backup/feed_inner.h"
#include "daemons/runtimed/backup/staging.h"
#include "daemons/runtimed/prepare/files.h"
#include "daemons/runtimed/prepare/namespace.h"
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/volume/transfer.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/attach.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/wire/state_file.h"

#define STATE_MAX (1u << 30)
#define POLL_MS   50
#define NOTICE_MAX 1024 /* Docker reports a failed exec on standard output */
#define RESTARTED "jaco-runtimed was restarted in the meantime"

TAILQ_HEAD(feeds, feed);

static void on_feed_over(struct jaco_life *life)
{
	struct feed *feed = JACO_CONTAINER_OF(life, struct feed, life);

	jaco_fd_close(&feed->fd);
	jaco_buf_fini(&feed->waiting);
	jaco_state_file_fini(&feed->state);
	jaco_arena_fini(&feed->arena);
	if (feed->has_client)
		jaco_client_close(&feed->client);
	jaco_free(feed);
}

static void feed_cancel(struct feed *feed)
{
	engine_attach_cancel(feed->attach);
	feed->attach = NULL;
	jaco_client_cancel(feed->rpc);
	feed->rpc = NULL;
}

static void feed_end(struct feed *feed)
{
	feed_cancel(feed);
	drill_end(feed->drill);
	staging_end(feed->staging);
	transfer_end(feed->transfer, false, NULL, NULL);
	TAILQ_REMOVE(feed->slot->rt->parts.feed, feed, entry);
	jaco_life_release(&feed->slot->life);
	jaco_life_end(&feed->life);
}

void feed_close(struct feed *feed, const char *problem)
{
	struct jaco_err err = JACO_ERR_INIT;
	char path[FILES_PATH_BYTES], line[JACO_ERR_TEXT_MAX + 1];

	(void)jaco_str_format(path, sizeof(path), "%s/%s", feed->dir, feed->end);
	(void)jaco_str_format(line, sizeof(line), "%s%s", problem, *problem ? "\n" : "");
	if (jaco_fs_replace(path, line, strlen(line), 0644, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "backup failed", &err,
				 KV_STR(replica, feed->slot->id));
	jaco_io_stop(&feed->io);
	jaco_fd_close(&feed->fd);
}

void feed_flush(struct feed *feed)
{
	while (feed->n_sent < feed->waiting.n) {
		ssize_t rc = write(feed->fd, feed->waiting.data + feed->n_sent,
				   feed->waiting.n - feed->n_sent);

		if (rc < 0 && errno == EAGAIN)
			break;
		if (rc < 0 && errno != EINTR) { /* restic has exited and printed the reason */
			feed_cancel(feed);
			feed_close(feed, "restic stopped reading");
			return;
		}
		feed->n_sent += rc > 0 ? (size_t)rc : 0;
	}
	if (feed->n_sent == feed->waiting.n) {
		jaco_buf_reset(&feed->waiting);
		feed->n_sent = 0;
	}
	jaco_io_set(&feed->io, feed->waiting.n ? JACO_IO_WRITE : 0);
	if (feed->attach)
		engine_attach_pause(feed->attach, feed->waiting.n > 0);
	else if (feed->rpc)
		jaco_client_listen(&feed->client, feed->waiting.n == 0);
	else if (feed->waiting.n == 0)
		feed_close(feed, "");
}

static void feed_on_writable(struct jaco_io *io, unsigned events, void *ctx)
{
	feed_flush(ctx);
}

static void feed_on_dump_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct feed *feed = ctx;

	if (is_stderr) {
		quote_add(feed->slot->rt, feed->slot->deployment, feed->words, data, n);
		return;
	}
	feed->n_bytes += n;
	jaco_buf_add(&feed->waiting, data, n);
	feed_flush(feed);
}

/* The command gets no input. */
static void feed_on_dump_start(void *ctx)
{
	engine_attach_finish(((struct feed *)ctx)->attach);
}

static void feed_get_no_dump_path(const struct feed *feed, char out[static FILES_PATH_BYTES])
{
	(void)jaco_str_format(out, FILES_PATH_BYTES, "%s/%s", feed->dir, BACKUP_NO_DUMP);
}

/* Tell the job if the dump is torn, or if the image lacks the shell or a program of the recipe.
 * Podman may refuse to start the command instead.  Returns whether it is torn. */
static bool feed_note_no_dump(const struct feed *feed, int status, const struct jaco_err *err)
{
	const struct jaco_service *job = feed->slot->service;
	const char *why = *feed->words && !strstr(feed->words, "OCI runtime")
				  ? feed->words
				  : "the image has no /bin/sh";
	bool is_torn = !err && status == JACO_RECIPE_TORN;
	bool is_lacking = feed->n_bytes <= NOTICE_MAX && (err ? strstr(err->text, "/bin/sh") != NULL
							      : status == 126 || status == 127);
	char path[FILES_PATH_BYTES];

	if (!job || !job->backup || !job->backup->recipe || (!is_torn && !is_lacking))
		return false;
	why = is_torn ? "it changed during the dump" : why;
	feed_get_no_dump_path(feed, path);
	return jaco_fs_replace(path, why, strlen(why), 0644, &JACO_ERR_INIT) >= 0 && is_torn;
}

static void feed_on_dump_end(void *ctx, int status, const struct jaco_err *err)
{
	struct feed *feed = ctx;
	char problem[JACO_ERR_TEXT_MAX] = "";

	feed->attach = NULL;
	if (feed_note_no_dump(feed, status, err))
		status = 0; /* it stays if the files cannot be copied */
	if (err)
		(void)jaco_str_copy(problem, sizeof(problem), err->text);
	else if (status)
		(void)jaco_str_format(problem, sizeof(problem),
				      "the dump command exited with status %d%s%s", status,
				      *feed->words ? ": " : "", feed->words);
	else if (feed->n_bytes == 0)
		(void)jaco_str_copy(problem, sizeof(problem), "the dump is empty");
	if (*problem)
		feed_close(feed, problem);
	else
		feed_flush(feed);
}

static const struct engine_attach_ops ops = {.on_output = feed_on_dump_output,
					     .on_start = feed_on_dump_start,
					     .on_end = feed_on_dump_end};

static void feed_run_dump(struct feed *feed)
{
	const struct jaco_backup *backup = feed->slot->service->backup;
	const struct slot *of = namespace_owner(feed->slot, backup->service);
	const char *argv[] = {"/bin/sh", "-c", backup->dump};
	struct jaco_strings command = {.items = argv, .n = JACO_ARRAY_SIZE(argv)}, env = {.n = 0};
	char problem[128], path[FILES_PATH_BYTES];

	feed_get_no_dump_path(feed, path);
	(void)unlink(path); /* left by an earlier run of the same container */
	if (of && of->has_container && engine_container_is_up(&of->c)) {
		feed->attach = engine_attach(
			feed->slot->rt->engine, of->c.id,
			&(struct engine_attach_spec){.command = &command, .env = &env}, &ops, feed);
		return;
	}
	(void)jaco_str_format(problem, sizeof(problem), "%s is not running on this node",
			      backup->service);
	feed_close(feed, problem);
}

/* --- the state of the cluster --- */

static void feed_on_state_chunk(void *ctx, const void *event)
{
	jaco_state_file_add(&((struct feed *)ctx)->state, event);
}

static void feed_state_path(const struct feed *feed, char out[static FILES_PATH_BYTES])
{
	(void)jaco_str_format(out, FILES_PATH_BYTES, "%s/state", feed->dir);
}

/* The file is on tmpfs anyway, so read all of it into memory. */
static void feed_on_state_end(void *ctx, const void *reply, const struct jaco_err *why)
{
	struct feed *feed = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	char path[FILES_PATH_BYTES];

	feed->rpc = NULL;
	feed_state_path(feed, path);
	if (why)
		err = *why;
	else if (jaco_state_file_save(&feed->state, path, NULL, &err) >= 0)
		(void)jaco_fs_read(path, STATE_MAX, &feed->waiting, &err);
	(void)unlink(path);
	if (err.code != JACO_OK)
		feed_close(feed, err.text);
	else
		feed_flush(feed);
}

static void feed_run_state(struct feed *feed)
{
	struct jaco_err err = JACO_ERR_INIT;
	char path[FILES_PATH_BYTES];

	feed_state_path(feed, path);
	if (jaco_state_file_begin(&feed->state, &feed->arena, path, &err) < 0) {
		feed_close(feed, err.text);
		return;
	}
	feed->rpc = jaco_client_stream(&feed->slot->rt->daemon->raftd, &wire_raftd_backup_take,
				       NULL, feed_on_state_chunk, feed_on_state_end, feed);
}

/* --- drills --- */

static void feed_on_drill_done(void *ctx, const char *problem)
{
	struct feed *feed = ctx;

	feed->drill = NULL;
	feed_close(feed, problem);
}

static void feed_run_drill(struct feed *feed)
{
	feed->drill = drill_begin(feed->slot, jaco_fd_take(&feed->fd),
				  jaco_str_eq(feed->pipe, BACKUP_REPLAY), feed_on_drill_done, feed);
	if (!feed->drill)
		feed_close(feed, "the database was removed");
}

/* --- volumes that are copied --- */

static void feed_on_staged(void *ctx, const char *problem)
{
	struct feed *feed = ctx;

	feed->staging = NULL;
	feed_close(feed, problem);
}

static void feed_run_staging(struct feed *feed)
{
	if (staging_find_data(feed->slot))
		feed->staging = staging_begin(feed->slot, feed_on_staged, feed);
	else
		feed_close(feed, "they are not in a single volume. List its volumes under backup:");
}

/* --- volumes whose writers are stopped --- */

static void feed_start_writers(struct feed *feed)
{
	transfer_end(feed->transfer, false, NULL, NULL);
	feed->transfer = NULL;
}

/* The job closes the pipe when it has copied the changes, or when it exits. */
static void feed_on_copied(struct jaco_io *io, unsigned events, void *ctx)
{
	feed_start_writers(ctx);
	feed_close(ctx, "");
}

static void feed_on_stopped(void *ctx, const char *container, const struct jaco_err *err)
{
	struct feed *feed = ctx;

	if (!err && write(feed->fd, "\n", 1) == 1) {
		jaco_life_watch(&feed->life, &feed->io, feed->fd, JACO_IO_READ, feed_on_copied,
				feed);
		return;
	}
	feed_start_writers(feed);
	feed_close(feed, err ? err->text : "restic stopped");
}

static void feed_stop_writers(struct feed *feed)
{
	const struct slot *slot = feed->slot;
	const char *path = slot->service->backup->path;
	const char *volume = backup_get_data(slot->service);

	if (transfer_is_active(slot->rt, volume))
		feed_close(feed, "the volume is being copied");
	else if (transfer_would_end_command(slot->rt, slot->deployment, volume))
		feed_close(feed, "a command started by jaco run uses the volume");
	else
		feed->transfer =
			transfer_begin(slot->rt,
				       &(struct transfer_spec){.volume = volume,
							       .is_directory = path != NULL,
							       .deployment = slot->deployment,
							       .name = slot->service->backup->part},
				       feed_on_stopped, feed);
}

/* --- start and end --- */

struct feed *feed_find(const struct slot *slot, const char *pipe)
{
	struct feed *feed;

	TAILQ_FOREACH(feed, slot->rt->parts.feed, entry)
		if (feed->slot == slot && jaco_str_eq(feed->pipe, pipe))
			return feed;
	return NULL;
}

static void feed_run_part(struct feed *feed)
{
	const struct jaco_backup *backup = feed->slot->service->backup;

	if (backup->is_drill)
		feed_run_drill(feed);
	else if (backup->kind == JACO_BACKUP_VOLUME)
		feed_stop_writers(feed);
	else if (backup->kind == JACO_BACKUP_STATE)
		feed_run_state(feed);
	else
		feed_run_dump(feed);
}

/* The pipe cannot be opened before restic reads from it, so no data is lost. */
static void feed_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct feed *feed = ctx;
	char path[FILES_PATH_BYTES];

	(void)jaco_str_format(path, sizeof(path), "%s/%s", feed->dir, feed->pipe);
	feed->fd = open(path, (feed->is_read ? O_RDONLY : O_WRONLY) | O_NONBLOCK | O_CLOEXEC);
	if (feed->fd < 0) {
		jaco_timer_arm(timer, POLL_MS);
		return;
	}
	if (!feed->is_read)
		jaco_life_watch(&feed->life, &feed->io, feed->fd, 0, feed_on_writable, feed);
	if (!feed->slot->is_begun)
		feed_close(feed, RESTARTED);
	else if (!feed->slot->service || !feed->slot->service->backup)
		feed_close(feed, "the deployment was deleted");
	else
		feed->run(feed);
}

/* A run that fails from now on starts again, without an alarm. */
static void feed_mark_cut(const struct feed *feed)
{
	char path[FILES_PATH_BYTES];

	(void)jaco_str_format(path, sizeof(path), "%s/%s", feed->dir, BACKUP_CUT);
	(void)jaco_fs_replace(path, "", 0, 0644, &JACO_ERR_INIT);
}

struct feed *feed_begin(struct slot *slot, const char *pipe, void (*run)(struct feed *feed))
{
	struct feed *feed = jaco_alloc(sizeof(*feed));
	bool is_part = run == feed_run_part;
	char path[FILES_PATH_BYTES];

	feed->run = run;
	feed->is_read = run == feed_run_drill || (is_part && slot->service->backup->is_drill);
	(void)jaco_str_copy(feed->pipe, sizeof(feed->pipe), pipe);
	(void)jaco_str_format(feed->end, sizeof(feed->end), "%s%s", is_part ? "" : pipe,
			      is_part ? BACKUP_END : "." BACKUP_END);
	feed->fd = feed->state.fd = -1;
	feed->slot = slot;
	files_dir(slot, feed->dir);
	jaco_life_begin(&feed->life, slot->rt->loop, on_feed_over);
	jaco_life_hold(&slot->life);
	TAILQ_INSERT_TAIL(slot->rt->parts.feed, feed, entry);
	(void)jaco_str_format(path, sizeof(path), "%s/%s", feed->dir, feed->end);
	(void)unlink(path);  /* left by an earlier run of the same container */
	if (!slot->is_begun) { /* the job may wait for the end file, or open the pipe later */
		feed_mark_cut(feed);
		feed_close(feed, RESTARTED);
	}
	jaco_life_timer(&feed->life, &feed->poll, feed_on_poll, feed);
	jaco_timer_arm(&feed->poll, 0);
	return feed;
}

/* --- for the slot --- */

/* Start the feeds once the container runs. */
static void feed_check(struct slot *slot)
{
	const struct jaco_backup *backup = slot->service ? slot->service->backup : NULL;
	const char *pipe = backup ? backup_pipe(backup) : NULL;
	struct feed *feed;

	if (!backup || slot->is_once || !slot->has_container || !engine_container_is_up(&slot->c))
		return;
	feed = pipe ? feed_find(slot, pipe) : NULL;
	if (feed)
		drill_check(feed->drill);
	else if (pipe)
		(void)feed_begin(slot, pipe, feed_run_part);
	feed = backup_has_replay(backup) ? feed_find(slot, BACKUP_REPLAY) : NULL;
	if (feed)
		drill_check(feed->drill);
	else if (backup_has_replay(backup))
		(void)feed_begin(slot, BACKUP_REPLAY, feed_run_drill);
	if (jaco_recipe_may_copy(backup) && !feed_find(slot, BACKUP_COPY))
		(void)feed_begin(slot, BACKUP_COPY, feed_run_staging);
}

/* End the feeds of stopped containers, or @all. */
static void feed_end_unused(struct runtimed *rt, bool all)
{
	struct feed *feed, *next;

	for (feed = TAILQ_FIRST(rt->parts.feed); feed; feed = next) {
		next = TAILQ_NEXT(feed, entry);
		if (all)
			feed_mark_cut(feed);
		if (all || jaco_life_is_over(&feed->slot->life) || !feed->slot->has_container ||
		    !engine_container_is_up(&feed->slot->c))
			feed_end(feed);
	}
}

static void feed_sweep(struct runtimed *rt, struct pass *pass)
{
	feed_end_unused(rt, false);
}

static void feed_stop(struct runtimed *rt, const struct jaco_err *why)
{
	feed_end_unused(rt, true);
}

static void feed_open(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.feed);
}

const struct part feed_part = {.size = sizeof(struct feeds),
			       .open = feed_open,
			       .check = feed_check,
			       .sweep = feed_sweep,
			       .stop = feed_stop};
