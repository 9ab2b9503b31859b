/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/restic.h"

#include <fcntl.h>
#include <jansson.h>

#include "daemons/runtimed/backup/backup.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/prepare/files.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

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

const struct jaco_backup *restic_find_backup(const struct fill *fill)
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
	bool is_found = id && !restic->is_found;

	if (is_found) {
		restic->is_found = true;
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

void restic_run(struct restic *restic, const char *action, const char *const *args,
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
	restic->is_found = false;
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

int restic_open_dump(const struct restic *restic)
{
	char path[FILES_PATH_BYTES];

	files_path(once_slot(restic->once), BACKUP_DUMP, path);
	return open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

void restic_stop(struct restic *restic)
{
	once_end(restic->once);
	restic->once = NULL;
}

void restic_check(struct restic *restic)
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
