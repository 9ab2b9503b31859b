/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/restore.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <string.h>

#include "daemons/runtimed/backup/backup.h"
#include "daemons/runtimed/backup/load.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/prepare/files.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/archive.h"
#include "libjaco/rules/operation.h"

#define RETRY_MS 5000 /* of an exchange whose outcome is unknown */
#define LOG_WAIT_MS 180000

/* Exit statuses of the script's action "directory". */
#define DIRECTORY_FIXED 3 /* it cannot be renamed, and nothing was changed */
#define DIRECTORY_SKIP  4 /* prepare: it is a file; exchange: the load wrote nothing there */

/* --- one action of backup/script.sh in a one-off container, with its progress in the fill --- */

#define RESTIC_LINE_BYTES 1024

struct restic {
	struct fill *fill;
	struct once *once; /* NULL: it is not running */
	bool is_files;     /* the backup that it has found is no dump */
	/* The script has found a dump; may be NULL. */
	void (*on_found)(struct fill *fill);
	/* @words is its last line on stderr; or, with @status -1, why it did not start. */
	void (*on_end)(struct fill *fill, int status, const char *words);
	char out[RESTIC_LINE_BYTES], err[RESTIC_LINE_BYTES];
	size_t n_out, n_err; /* of the line that is being received */
};

static const char *restic_deployment(const struct fill *fill)
{
	return fill->record->backup_of ? fill->record->backup_of : fill->record->deployment;
}

static const struct slot *restic_find_job(const struct fill *fill, struct jaco_arena *arena)
{
	return once_find_service(fill->rt, restic_deployment(fill),
				 jaco_arena_printf(arena, JACO_BACKUP_JOB "%s", fill->record->part),
				 arena);
}

/* The settings of the backup that @fill restores; valid until the pass ends.  NULL if its
 * deployment no longer has it. */
static const struct jaco_backup *restic_find_backup(const struct fill *fill)
{
	return once_find_backup(fill->rt, restic_deployment(fill), fill->record->part);
}

static uint64_t restic_number(const json_t *line, const char *key)
{
	json_int_t number = json_integer_value(json_object_get(line, key));

	return number > 0 ? (uint64_t)number : 0;
}

/* A line of restic restore --json, or the script's own about the backup. */
static void restic_on_line(struct restic *restic)
{
	json_t *line = json_loads(restic->out, 0, NULL);
	const char *id = json_string_value(json_object_get(line, "backup"));
	struct fill *fill = restic->fill;
	bool is_found = id && !fill->snapshot[0];

	if (is_found) {
		(void)jaco_str_copy(fill->snapshot, sizeof(fill->snapshot), id);
		fill->copied = restic_number(line, "time");
		restic->is_files =
			jaco_str_eq(json_string_value(json_object_get(line, "kind")), "files");
	}
	fill->total = JACO_MAX(fill->total, restic_number(line, "total_bytes"));
	fill->bytes = JACO_MAX(fill->bytes, restic_number(line, "bytes_restored"));
	json_decref(line);
	if (is_found && !restic->is_files && restic->on_found)
		restic->on_found(fill);
}

static void restic_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct restic *restic = ctx;
	char *line = is_stderr ? restic->err : restic->out;
	size_t *length = is_stderr ? &restic->n_err : &restic->n_out;
	const char *text = data;

	for (size_t i = 0; i < n; i++) {
		if (text[i] == '\n') {
			if (!is_stderr && *length > 0)
				restic_on_line(restic);
			*length = 0;
		} else if (*length + 1 < RESTIC_LINE_BYTES) {
			line[(*length)++] = text[i];
			line[*length] = '\0';
		}
	}
}

static void restic_on_end(void *ctx, int status, const struct jaco_err *err)
{
	struct restic *restic = ctx;

	restic->once = NULL;
	if (!err && status != 0 && !restic->err[0])
		(void)jaco_str_format(restic->err, sizeof(restic->err),
				      "restic exited with status %d", status);
	restic->on_end(restic->fill, err ? -1 : status, err ? err->text : restic->err);
}

static const struct engine_attach_ops restic_ops = {.on_output = restic_on_output,
						    .on_end = restic_on_end};

/* Run "@action PART @args...", where @args ends with NULL.  @place is mounted as by
 * once_mount_target(), unless it is NULL.  on_end may be called at once. */
static void restic_run(struct restic *restic, const char *action, const char *const *args,
		       const char *place)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct fill *fill = restic->fill;
	const struct slot *job = restic_find_job(fill, &arena);
	struct jaco_strings argv = {.n = 0}, env = {.n = 0};
	const char *part =
		jaco_arena_printf(&arena, "%s/%s", restic_deployment(fill), fill->record->part);

	restic->n_out = restic->n_err = 0;
	restic->err[0] = '\0';
	if (!job) {
		restic->on_end(restic->fill, -1,
			       jaco_arena_printf(&arena, "%s is no longer backed up", part));
		return;
	}
	jaco_strings_add(&arena, &argv, action);
	jaco_strings_add(&arena, &argv, part);
	for (; *args; args++)
		jaco_strings_add(&arena, &argv, *args);
	restic->once = once_begin(job, &(struct engine_attach_spec){.command = &argv, .env = &env},
				  &restic_ops, restic);
	once_be_patient(restic->once);
	if (place)
		once_mount_target(restic->once, fill->record->part, place);
}

/* No callback follows. */
static void restic_stop(struct restic *restic)
{
	once_end(restic->once);
	restic->once = NULL;
}

/* Call this in every pass. */
static void restic_check(struct restic *restic)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (!restic->once)
		return;
	(void)jaco_str_copy(restic->fill->waits_for, sizeof(restic->fill->waits_for),
			    once_waits_for(restic->once));
	if (!once_is_stuck(restic->once, &err))
		return;
	restic_stop(restic);
	restic_on_end(restic, 0, &err);
}

/* --- a restore --- */

struct restore {
	struct jaco_life life;
	struct jaco_arena arena;
	struct restic restic;
	size_t at; /* the directory that is being worked on */
	struct jaco_pairs places;
	struct load *load;
	bool is_read, is_loaded; /* restic, and the load, have ended well or with @problem */
	const char *problem;
	bool is_awaiting_log;
	bool has_exchanged;
	struct jaco_timer retry;
};

static void restore_on_over(struct jaco_life *life)
{
	struct restore *restore = JACO_CONTAINER_OF(life, struct restore, life);

	jaco_arena_fini(&restore->arena);
	jaco_free(restore);
}

static struct restore *restore_new(struct fill *fill)
{
	struct restore *restore = jaco_alloc(sizeof(*restore));

	restore->restic.fill = fill;
	jaco_life_begin(&restore->life, fill->rt->loop, restore_on_over);
	fill->state = restore;
	return restore;
}

static void restore_stop(struct restore *restore)
{
	restic_stop(&restore->restic);
	load_end(restore->load);
	restore->load = NULL;
}

static void restore_end(struct fill *fill)
{
	struct restore *restore = fill->state;

	if (!restore)
		return;
	restore_stop(restore);
	jaco_life_end(&restore->life);
}

static void restore_fail(struct fill *fill, const char *problem)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_CONTAINER_EXITED, "%s", problem);
	restore_stop(fill->state);
	fill->done(fill, &err);
}

static void restore_check(struct fill *fill)
{
	struct restore *restore = fill->state;
	struct load_progress progress;

	restic_check(&restore->restic);
	if (restore->load)
		load_check(restore->load);
	if (!restore->load)
		return;
	progress = load_progress(restore->load);
	fill->bytes = progress.bytes;
	fill->is_checking = progress.is_checking;
	(void)jaco_str_copy(fill->waits_for, sizeof(fill->waits_for), progress.waits_for);
}

static const char *restore_snapshot(const struct fill *fill)
{
	return fill->record->snapshot ? fill->record->snapshot : "latest";
}

/* --- files --- */

static void restore_on_files(struct fill *fill, int status, const char *words)
{
	if (status != 0) {
		restore_fail(fill, words);
		return;
	}
	if (jaco_operation_is_directory(fill->record))
		(void)jaco_str_copy(fill->result, sizeof(fill->result), words);
	fill->done(fill, NULL);
}

static void restore_files(struct fill *fill)
{
	const struct wire_operation_volume *volume = &fill->record->volumes.v[0];
	const char *path = jaco_operation_is_directory(fill->record) ? volume->from : NULL;
	const char *from_node = fill->record->from_node;
	bool replaces = fill->record->exchanges &&
			(!from_node || jaco_str_eq(from_node, fill->record->node));
	struct restic *restic = &restore_new(fill)->restic;

	restic->on_end = restore_on_files;
	restic_run(restic, "fetch",
		   (const char *const[]){restore_snapshot(fill), path, replaces ? volume->to : NULL,
					 volume->bound, NULL},
		   path ? path : volume->to);
}

/* --- a dump --- */

/* Only restic's exit status tells a complete dump from one that was cut off. */
static void restore_conclude(struct fill *fill)
{
	struct restore *restore = fill->state;

	if (!restore->is_read || !restore->is_loaded)
		return;
	if (restore->problem)
		restore_fail(fill, restore->problem);
	else
		fill->done(fill, NULL);
}

static void restore_on_loaded(void *ctx, const char *problem, const char *found)
{
	struct fill *fill = ctx;
	struct restore *restore = fill->state;
	struct load_progress progress = load_progress(restore->load);

	if (*problem && !progress.is_read) {
		restore_fail(fill, problem);
		return;
	}
	fill->bytes = progress.bytes;
	(void)jaco_str_copy(fill->result, sizeof(fill->result), found);
	restore->problem = *problem ? jaco_arena_strdup(&restore->arena, problem) : NULL;
	restore->is_loaded = true;
	load_end(restore->load);
	restore->load = NULL;
	restore_conclude(fill);
}

static void restore_on_database_files(struct fill *fill, int status, const char *words)
{
	if (status != 0)
		restore_fail(fill, words);
	else
		fill->done(fill, NULL);
}

/* The backup is from before the database had dumps.  Its files go where the load would write. */
static void restore_database_files(struct fill *fill)
{
	struct restore *restore = fill->state;
	const struct jaco_backup *backup = restic_find_backup(fill);
	const char *place = restore->places.n == 1 ? restore->places.items[0].value : "";

	if (!*place || !backup || !backup->recipe) {
		restore_fail(fill, "this backup has files, not a dump. To restore it, list the "
				   "volume instead of the database under backup:");
		return;
	}
	restore->restic.on_end = restore_on_database_files;
	restic_run(&restore->restic, "restore",
		   (const char *const[]){fill->snapshot, *place == '/' ? place : NULL, NULL},
		   place);
}

static void restore_on_read(struct fill *fill, int status, const char *words)
{
	struct restore *restore = fill->state;

	restore->is_read = true;
	if (status != 0)
		restore_fail(fill, words);
	else if (restore->restic.is_files)
		restore_database_files(fill);
	else if (!restore->load && !restore->is_loaded)
		restore_fail(fill, "restic did not report which backup it read");
	else
		restore_conclude(fill);
}

/* Another deployment may have another version of the database, and its volume at another path. */
static const struct jaco_backup *restore_fit_commands(struct fill *fill, const struct slot *of,
						      const struct jaco_backup *backup)
{
	struct jaco_arena *arena = &((struct restore *)fill->state)->arena;
	const struct spec *spec =
		spec_get(&fill->rt->specs, fill->rt->view, of->deployment, of->revision);
	const struct jaco_service *service =
		spec && spec->manifest ? jaco_manifest_service(spec->manifest, of->service_name)
				       : NULL;
	struct jaco_backup *own = jaco_arena_memdup(arena, backup, sizeof(*backup));

	if (service && own->recipe)
		jaco_recipe_expand(jaco_recipe_find_type(own->recipe), service, arena, own);
	if (service && own->log_script)
		own->log_script = jaco_recipe_log(service, own, arena);
	return own;
}

/* After a rollback with data, the version of that revision must be able to read the files. */
static const struct slot *restore_find_server(struct fill *fill, const char *name)
{
	const struct wire_operation *record = fill->record;
	struct jaco_arena *arena = &((struct restore *)fill->state)->arena;
	const struct slot *now = once_find_service(fill->rt, record->deployment, name, arena);
	const struct jaco_service *service;
	const struct spec *spec;
	struct slot *then;

	if (!now || !record->group)
		return now;
	spec = spec_get(&fill->rt->specs, fill->rt->view, record->deployment, record->to_revision);
	service = spec && spec->manifest ? jaco_manifest_service(spec->manifest, name) : NULL;
	if (!service)
		return NULL;
	then = jaco_arena_memdup(arena, now, sizeof(*now));
	then->revision = record->to_revision;
	(void)jaco_str_copy(then->image, sizeof(then->image), service->image);
	return then;
}

/* The database starts only now, so a mistyped id or failing storage costs nothing. */
static void restore_on_found(struct fill *fill)
{
	struct restore *restore = fill->state;
	const struct jaco_backup *backup = restic_find_backup(fill);
	struct load_spec spec = {.places = &restore->places};
	char path[FILES_PATH_BYTES];
	int fd;

	if (backup && backup->load && (!fill->record->at || backup->log_script))
		spec.of = restore_find_server(fill, backup->service);
	if (!spec.of || !backup) {
		restore_fail(fill, "the database or its load command was removed");
		return;
	}
	files_path(once_slot(restore->restic.once), BACKUP_DUMP, path);
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0) {
		restore_fail(fill, jaco_arena_printf(&restore->arena, "cannot read the dump: %s",
						     strerror(errno)));
		return;
	}
	spec.commands = restore_fit_commands(fill, spec.of, backup);
	spec.may_omit = backup->recipe != NULL;
	if (fill->record->at)
		spec.replay = jaco_arena_printf(&restore->arena, "is_copy=%s %s",
						fill->record->backup_of ? "1" : "",
						spec.commands->log_script);
	restore->load = load_begin(&spec, fd, restore_on_loaded, fill);
}

/* The database saves its log as soon as it sees the operation. */
static void restore_read_log(struct fill *fill)
{
	const struct wire_operation *record = fill->record;
	const struct wire_obs_archive *seen = jaco_archive_find(
		fill->rt->view, record->backup_of ? record->backup_of : record->deployment,
		record->part);
	struct restore *restore = fill->state;
	uint64_t saved = seen ? seen->saved : 0;

	restore->is_awaiting_log = saved && saved < record->at && !seen->problem &&
				   jaco_time_wall_ms() < (int64_t)record->started + LOG_WAIT_MS;
	(void)jaco_str_copy(fill->waits_for, sizeof(fill->waits_for),
			    restore->is_awaiting_log ? "the latest changes are being saved" : "");
	if (!restore->is_awaiting_log)
		restic_run(&restore->restic, "log-fetch",
			   (const char *const[]){
				   jaco_arena_printf(&restore->arena, "%" PRIu64, record->at),
				   jaco_arena_printf(&restore->arena, "%" PRIu64, saved), NULL},
			   NULL);
}

static void restore_read_dump(struct fill *fill)
{
	struct restic *restic = &((struct restore *)fill->state)->restic;

	restic->on_found = restore_on_found;
	restic->on_end = restore_on_read;
	if (fill->record->at)
		restore_read_log(fill);
	else
		restic_run(restic, "fetch", (const char *const[]){restore_snapshot(fill), NULL},
			   NULL);
}

static void restore_check_dump(struct fill *fill)
{
	if (((struct restore *)fill->state)->is_awaiting_log)
		restore_read_log(fill);
	else
		restore_check(fill);
}

/* --- directories that are exchanged --- */

/* Run @what for the current directory.  Returns false if all are done. */
static bool restore_run_directory(struct fill *fill, const char *what,
				  void (*then)(struct fill *fill, int status, const char *words))
{
	struct restore *restore = fill->state;
	const struct wire_operation_volume *one;

	if (restore->at == fill->record->volumes.n)
		return false;
	one = &fill->record->volumes.v[restore->at];
	restore->restic.on_end = then;
	restic_run(&restore->restic, "directory",
		   (const char *const[]){
			   what, one->from, one->to,
			   jaco_operation_previous(fill->record, one, &restore->arena), NULL},
		   one->from);
	return true;
}

static void restore_add_place(struct restore *restore, const char *name, const char *place)
{
	struct jaco_pairs *places = &restore->places;

	*JACO_ARENA_APPEND(&restore->arena, places->items, places->n) =
		(struct jaco_pair){name, place};
}

/* One of several directories may stay, as long as the load does not write to it. */
static void restore_on_prepared(struct fill *fill, int status, const char *words)
{
	struct restore *restore = fill->state;
	const struct wire_operation_volume *one = &fill->record->volumes.v[restore->at++];

	if (status == 0 || status == DIRECTORY_SKIP) {
		restore_add_place(restore, one->name, status == 0 ? one->to : "");
	} else if (status != DIRECTORY_FIXED || fill->record->volumes.n == 1) {
		restore_fail(fill, words);
		return;
	}
	if (!restore_run_directory(fill, "prepare", restore_on_prepared))
		restore_read_dump(fill);
}

static void restore_dump(struct fill *fill)
{
	const struct wire_operation *record = fill->record;
	struct restore *restore = restore_new(fill);

	if (jaco_operation_is_directory(record)) {
		(void)restore_run_directory(fill, "prepare", restore_on_prepared);
		return;
	}
	for (size_t i = 0; i < record->volumes.n; i++)
		restore_add_place(restore, record->volumes.v[i].name, record->volumes.v[i].to);
	restore_read_dump(fill);
}

/* Giving up starts the database again, so that needs proof that its directories are unchanged. */
static void restore_on_exchanged(struct fill *fill, int status, const char *words)
{
	struct restore *restore = fill->state;

	if (status == DIRECTORY_FIXED && !restore->has_exchanged) {
		restore_fail(fill, words);
		return;
	}
	if (status != 0 && status != DIRECTORY_SKIP) {
		(void)jaco_str_copy(fill->waits_for, sizeof(fill->waits_for), words);
		jaco_timer_arm(&restore->retry, RETRY_MS);
		return;
	}
	restore->has_exchanged |= status == 0;
	restore->at++;
	if (restore_run_directory(fill, "exchange", restore_on_exchanged))
		return;
	if (restore->has_exchanged)
		fill->done(fill, NULL);
	else
		restore_fail(fill, "the load wrote to no directory of the service");
}

static void restore_on_retry(struct jaco_timer *timer, void *ctx)
{
	(void)restore_run_directory(ctx, "exchange", restore_on_exchanged);
}

static void restore_exchange(struct fill *fill)
{
	struct restore *restore = restore_new(fill);

	jaco_life_timer(&restore->life, &restore->retry, restore_on_retry, fill);
	(void)restore_run_directory(fill, "exchange", restore_on_exchanged);
}

static void restore_on_discarded(struct fill *fill, int status, const char *words)
{
	struct restore *restore = fill->state;

	if (status != 0)
		jaco_log_warning("cannot remove an incomplete directory",
				 KV_STR(path, fill->record->volumes.v[restore->at].to),
				 KV_STR(reason, words));
	restore->at++;
	if (!restore_run_directory(fill, "discard", restore_on_discarded))
		fill->done(fill, NULL);
}

static void restore_discard(struct fill *fill)
{
	(void)restore_new(fill);
	(void)restore_run_directory(fill, "discard", restore_on_discarded);
}

const struct fill_source restore_files_source = {.fill = restore_files,
						 .exchange = restore_exchange,
						 .discard = restore_discard,
						 .check = restore_check,
						 .end = restore_end};

const struct fill_source restore_dump_source = {.fill = restore_dump,
						.exchange = restore_exchange,
						.discard = restore_discard,
						.check = restore_check_dump,
						.end = restore_end};
