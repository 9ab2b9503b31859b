/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/staging.h"

#include "daemons/runtimed/backup/backup.h"
#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/prepare/namespace.h"
#include "daemons/runtimed/volume/freezer.h"
#include "libjaco/base/mem.h"
#include "libjaco/model/manifest/data/mounts.h"

#define PASSES_MAX 3    /* a freeze may expire because the node is busy for a moment */
#define PAUSE_MS   3000 /* between them */

#define LOCK_TRIES    20
#define LOCK_WAIT_MS  100 /* of the first try; each further one waits that much longer */
#define LOCK_PAUSE_MS 1000

struct staging {
	struct jaco_life life;
	struct runtimed *rt;
	struct jaco_arena arena;
	const char *deployment;
	struct wire_operation_volume volume;
	struct copier *mirror;
	struct jaco_buf input; /* an incomplete record */
	struct freezer freezer;
	unsigned n_passes;
	struct jaco_timer room, pause;

	/* a database with a binary log */
	const char *database, *script; /* its container, and log_script; NULL: it is none */
	int n_lock_tries;

	void (*done)(void *ctx, const char *problem);
	void *ctx;
};

static void staging_on_over(struct jaco_life *life)
{
	struct staging *staging = JACO_CONTAINER_OF(life, struct staging, life);

	jaco_buf_fini(&staging->input);
	jaco_arena_fini(&staging->arena);
	jaco_free(staging);
}

void staging_end(struct staging *staging)
{
	if (!staging)
		return;
	freezer_fini(&staging->freezer);
	copier_end(staging->mirror);
	jaco_life_end(&staging->life);
}

static void staging_finish(void *ctx, const struct jaco_err *err)
{
	struct staging *staging = ctx;
	struct jaco_err why = *err;

	copier_name_volume(&why, &staging->volume, 1);
	staging_end(staging);
	staging->done(staging->ctx, why.text);
}

static void staging_on_room(struct jaco_timer *timer, void *ctx)
{
	struct staging *staging = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (disk_check_copy(staging->rt, NULL, 0, &err) < 0)
		staging_finish(staging, &err);
	else
		jaco_timer_arm(timer, DISK_COPY_MS);
}

static struct writers staging_find_writers(void *ctx)
{
	const struct staging *staging = ctx;

	return writers_find(staging->rt, staging->deployment, &staging->volume, 1);
}

static void staging_command(void *ctx, char letter)
{
	copier_write(((struct staging *)ctx)->mirror, &letter, 1);
}

static struct read_lock *staging_lock(void *ctx, read_lock_fn *fn, struct freezer *freezer)
{
	struct staging *staging = ctx;
	const struct slot *database =
		staging->database ? slot_find_container(staging->rt, staging->database) : NULL;

	return database ? read_lock_take(database, staging->script,
					 ++staging->n_lock_tries * LOCK_WAIT_MS, fn, freezer)
			: NULL;
}

static void staging_begin_pass(void *ctx)
{
	struct staging *staging = ctx;

	staging->n_passes += !staging->freezer.lacks_lock;
	freezer_reset(&staging->freezer);
	staging_command(staging, 'w');
}

static void staging_on_pause(struct jaco_timer *timer, void *ctx)
{
	staging_begin_pass(ctx);
}

static void staging_on_note(struct staging *staging, const struct record *note)
{
	freezer_on_note(&staging->freezer, note);
	if (note->a == RECORD_NOTE_QUIET && !staging->database)
		staging_command(staging, 'c');
	else if (note->a == RECORD_NOTE_WARM || note->a == RECORD_NOTE_QUIET)
		freezer_begin(&staging->freezer);
	else if (note->a == RECORD_NOTE_DROPPED &&
		 (staging->freezer.lacks_lock ? staging->n_lock_tries < LOCK_TRIES
					      : staging->n_passes < PASSES_MAX))
		jaco_timer_arm(&staging->pause,
			       staging->freezer.lacks_lock ? LOCK_PAUSE_MS : PAUSE_MS);
	else if (note->a == RECORD_NOTE_DROPPED)
		staging_finish(staging, &staging->freezer.flaw);
}

static void staging_on_output(void *ctx, const void *data, size_t n)
{
	struct staging *staging = ctx;
	struct jaco_buf *input = &staging->input;
	struct jaco_err err = JACO_ERR_INIT;
	struct record record;
	int length;

	jaco_buf_add(input, data, n);
	while (!jaco_life_is_over(&staging->life) &&
	       (length = record_parse(input->data, input->n, &record, &err)) != 0) {
		if (length < 0 || record.type == RECORD_END) {
			staging_finish(staging, &err);
			return;
		}
		staging_on_note(staging, &record);
		jaco_buf_consume(input, (size_t)length);
	}
}

const char *staging_find_data(const struct slot *job)
{
	const struct jaco_backup *backup = job->service->backup;
	const struct jaco_mount *mount;
	const struct slot *database;

	if (backup->kind != JACO_BACKUP_DUMP)
		return backup_get_data(job->service);
	database = namespace_owner(job, backup->service);
	mount = database && database->service ? jaco_mounts_find_database(database->service) : NULL;
	if (!mount)
		return NULL;
	return mount->type == JACO_MOUNT_BIND ? mount->source : mount->engine_name;
}

static void staging_find_database(struct staging *staging, const struct slot *job)
{
	const struct jaco_backup *backup = job->service->backup;
	const struct slot *database = backup->is_binary_log && backup->log_ms
					      ? namespace_owner(job, backup->service)
					      : NULL;

	if (!database || !database->has_container || !engine_container_is_up(&database->c))
		return;
	staging->database = jaco_arena_strdup(&staging->arena, database->c.id);
	staging->script = jaco_arena_strdup(&staging->arena, backup->log_script);
}

struct staging *staging_begin(const struct slot *job, void (*done)(void *ctx, const char *problem),
			      void *ctx)
{
	static const struct copier_ops ops = {.on_start = staging_begin_pass,
					      .on_output = staging_on_output,
					      .on_failure = staging_finish};
	static const struct freezer_ops freezer_ops = {.find_writers = staging_find_writers,
						       .lock = staging_lock,
						       .command = staging_command,
						       .on_failure = staging_finish};
	struct staging *staging = jaco_alloc(sizeof(*staging));
	struct copier_spec spec = {.is_sender = true,
				   .task = "mirror",
				   .args = {(const char *[]){JACO_BACKUP_COPY}, 1},
				   .volumes = &staging->volume.from,
				   .n_volumes = 1,
				   .writes_to = job->c.id};

	staging->rt = job->rt;
	staging->deployment = jaco_arena_strdup(&staging->arena, job->deployment);
	staging->volume.name = jaco_arena_strdup(&staging->arena, job->service->backup->part);
	staging->volume.from = jaco_arena_strdup(&staging->arena, staging_find_data(job));
	staging_find_database(staging, job);
	staging->done = done;
	staging->ctx = ctx;
	jaco_life_begin(&staging->life, job->rt->loop, staging_on_over);
	jaco_life_timer(&staging->life, &staging->room, staging_on_room, staging);
	jaco_life_timer(&staging->life, &staging->pause, staging_on_pause, staging);
	jaco_timer_arm(&staging->room, DISK_COPY_MS);
	freezer_init(&staging->freezer, job->rt, &staging->life, &freezer_ops, staging);
	staging->mirror = copier_begin(job->rt, &spec, &ops, staging);
	return staging;
}
