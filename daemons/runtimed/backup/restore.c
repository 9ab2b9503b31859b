/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/restore.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "daemons/runtimed/backup/load.h"
#include "daemons/runtimed/backup/restic.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/archive.h"
#include "libjaco/rules/operation.h"

#define RETRY_MS 5000 /* of an exchange whose outcome is unknown */
#define LOG_WAIT_MS 180000

/* Exit statuses of the script's action "directory". */
#define DIRECTORY_FIXED 3 /* it cannot be renamed, and nothing was changed */
#define DIRECTORY_SKIP  4 /* prepare: it is a file; exchange: the load wrote nothing there */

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

/* Where the load would write; or "". */
static const char *restore_find_place(struct fill *fill, const struct jaco_backup *backup)
{
	struct restore *restore = fill->state;
	const char *name = fill->record->deployment;
	const struct wire_deployment *record = jaco_keys_find_deployment(fill->rt->view, name);
	const struct spec *spec =
		record ? spec_get(&fill->rt->specs, fill->rt->view, name, record->revision) : NULL;
	const struct jaco_service *server =
		spec && spec->manifest ? jaco_manifest_service(spec->manifest, backup->service)
				       : NULL;
	const struct jaco_mount *mount = server ? jaco_mounts_find_database(server) : NULL;

	for (size_t i = 0; i < restore->places.n; i++)
		if (restore->places.n == 1 ||
		    (mount && jaco_str_eq(restore->places.items[i].key, mount->source)))
			return restore->places.items[i].value;
	return "";
}

/* The database had no dump then, or none of one moment. */
static void restore_database_files(struct fill *fill)
{
	struct restore *restore = fill->state;
	const struct jaco_backup *backup = restic_find_backup(fill);
	const char *place = backup && backup->recipe ? restore_find_place(fill, backup) : "";

	if (!*place) {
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
	int fd;

	if (backup && backup->load && (!fill->record->at || backup->log_script))
		spec.of = restore_find_server(fill, backup->service);
	if (!spec.of || !backup) {
		restore_fail(fill, "the database or its load command was removed");
		return;
	}
	fd = restic_open_dump(&restore->restic);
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
