/* SPDX-License-Identifier: Apache-2.0
 *
 * storage.c - models the storage for backups of files, and the actions of backup/script.sh on it.
 * The containers that run the script are made by the product's own code. */
#include <string.h>
#include <time.h>

#include "cli/stream/channel.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/attach.h"
#include "tests/generated/simulator/request.h"

#define POLL_MS 250
#define SKIPPED 4 /* the script's status for a directory that is not exchanged */

static json_t *snapshots; /* oldest first, in restic's format, with the part and its data */

static const char *storage_word(const json_t *container, size_t i)
{
	return json_string_value(json_array_get(json_object_get(container, "command"), i));
}

static json_t *storage_find_mounted(const struct sim_node *node, const json_t *container)
{
	const json_t *mounts = json_object_get(container, "mounts");

	return disk_find(node, sim_text(json_object_get(mounts, JACO_BACKUP_DATA), "source"));
}

/* Restic's list also has the records of restores, which have a @tag and no data. */
static json_t *storage_add(const json_t *container, const char *tag)
{
	int64_t update_s = sim_parse(json_object_get(container, "env"), "UPDATE");
	int64_t ms = update_s ? update_s * 1000 : jaco_time_wall_ms();
	time_t now_s = (time_t)(ms / 1000);
	char date[32];
	json_t *one;

	snapshots = snapshots ? snapshots : json_array();
	(void)strftime(date, sizeof(date), "%FT%TZ", gmtime(&now_s));
	one = json_pack("{s:o, s:s, s:I, s:s, s:[o*]}", "short_id",
			json_sprintf("%08zx", json_array_size(snapshots) + 1), "time", date, "ms",
			(json_int_t)ms, "part", storage_word(container, 1), "tags",
			tag ? json_sprintf("restored=%s", tag) : NULL);
	json_array_append_new(snapshots, one);
	return one;
}

static void storage_save(struct sim_node *node, const json_t *container)
{
	const json_t *data = storage_find_mounted(node, container);
	json_t *one = storage_add(container, NULL);

	program_flush_all(node);
	disk_copy_files(one, data);
	sim_record("saved", container, json_deep_copy(one));
}

static void storage_save_dump(const struct sim_node *node, const json_t *container)
{
	const json_t *databases = single_find_databases(
		node, sim_text(json_object_get(container, "labels"), "jaco.deployment"));

	if (json_object_size(databases) > 0)
		json_object_update_new(
			storage_add(container, NULL),
			json_pack("{s:[], s:o}", "marks", "databases", json_deep_copy(databases)));
}

const json_t *storage_find(const char *part, const char *id)
{
	for (size_t i = json_array_size(snapshots); i-- > 0;) {
		const json_t *one = json_array_get(snapshots, i);

		if (jaco_str_eq(sim_text(one, "part"), part) && json_object_get(one, "marks") &&
		    (jaco_str_eq(id, "latest") || jaco_str_eq(id, sim_text(one, "short_id"))))
			return one;
	}
	return NULL;
}

/* A directory with files is kept, and the backup goes beside it. */
static json_t *storage_choose_path(const struct sim_node *node, const char *path, const char *next)
{
	const json_t *old = disk_find(node, path);

	if (old ? json_array_size(json_object_get(old, "marks")) == 0 : !next)
		return json_string(path);
	return next ? json_string(next) : json_sprintf("%s.%.0f", path, sim_now_s());
}

static int storage_fetch(struct sim_node *node, json_t *container)
{
	const json_t *one = storage_find(storage_word(container, 1), storage_word(container, 2));
	const char *path = storage_word(container, 3);

	if (!one || node->is_full) {
		json_object_set_new(container, "stderr",
				    json_string(one ? SIM_FULL : "there is no such backup"));
		return 1;
	}
	if (path)
		json_object_set_new(container, "stderr",
				    storage_choose_path(node, path, storage_word(container, 4)));
	disk_copy_files(path ? disk_ensure(node, sim_text(container, "stderr"), NULL)
			     : storage_find_mounted(node, container),
			one);
	json_object_set_new(container, "stdout",
			    json_sprintf("{\"backup\":\"%s\",\"time\":%lld,\"kind\":\"files\"}\n",
					 sim_text(one, "short_id"),
					 (long long)sim_number(one, "ms")));
	return 0;
}

static int storage_change_directory(struct sim_node *node, const json_t *container)
{
	const char *what = storage_word(container, 2), *path = storage_word(container, 3);
	const char *next = storage_word(container, 4), *kept = storage_word(container, 5);

	if (!jaco_str_eq(what, "exchange")) {
		json_object_del(node->disk, next);
		if (jaco_str_eq(what, "prepare"))
			(void)disk_ensure(node, next, NULL);
		return 0;
	}
	if (!disk_find(node, next))
		return disk_find(node, kept) ? 0 : SKIPPED;
	(void)disk_ensure(node, path, NULL);
	disk_rename(node, path, kept);
	disk_rename(node, next, path);
	return 0;
}

int storage_run_script(struct sim_node *node, json_t *container)
{
	const char *action = storage_word(container, 0);

	if (jaco_str_eq(action, "fetch"))
		return storage_fetch(node, container);
	if (jaco_str_eq(action, "directory"))
		return storage_change_directory(node, container);
	if (jaco_str_eq(action, "restored"))
		(void)storage_add(container, storage_word(container, 2));
	if (jaco_str_eq(action, "save") && storage_find_mounted(node, container))
		storage_save(node, container);
	else if (jaco_str_eq(action, "save"))
		storage_save_dump(node, container);
	return 0;
}

/* Without its data, which visitors make large. */
static json_t *storage_describe(json_t *snapshot)
{
	json_t *row = json_copy(snapshot);

	json_object_del(row, "marks");
	return row;
}

int channel_run_backup(struct cli *cli, const struct wire_backup_open *open, struct jaco_buf *out,
		       struct jaco_err *err)
{
	json_auto_t *part = json_sprintf("%s/%s", open->deployment, open->part);
	json_auto_t *list = json_array();
	char text[65536];
	size_t n;

	for (size_t i = 0; !open->spans && !open->images && i < json_array_size(snapshots); i++) {
		json_t *one = json_array_get(snapshots, i);

		if (json_equal(json_object_get(one, "part"), part) &&
		    !json_object_get(one, "marks") == open->restores)
			json_array_append_new(list, storage_describe(one));
	}
	n = json_dumpb(list, text, sizeof(text), 0);
	if (out)
		jaco_buf_add(out, text, JACO_MIN(n, sizeof(text)));
	return 0;
}

/* --- the output of a one-off container, which comes when it has ended --- */

static void storage_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct request *request = ctx;
	const struct engine_attach_ops *ops = request->done.attach;
	const json_t *container = request_container(request);
	const char *out = sim_text(container, "stdout"), *errors = sim_text(container, "stderr");

	if (container && sim_number(container, "state") != ENGINE_EXITED) {
		jaco_timer_arm(timer, POLL_MS);
		if (!request->is_attached) {
			request->is_attached = true;
			ops->on_start(request->call.ctx);
		}
		return;
	}
	ops->on_output(request->call.ctx, false, out, strlen(out));
	ops->on_output(request->call.ctx, true, errors, strlen(errors));
	jaco_life_end(&request->call.life);
	ops->on_end(request->call.ctx, container ? (int)sim_number(container, "status") : 137,
		    NULL);
}

struct engine_attach *engine_attach_container(struct engine *engine, const char *container,
					      bool has_terminal,
					      const struct engine_attach_ops *ops, void *ctx)
{
	struct request *request =
		(struct request *)request_begin(engine, 0, NULL, json_string(container), ctx);

	request->done.attach = ops;
	jaco_life_timer(&request->call.life, &request->poll, storage_on_poll, request);
	jaco_timer_arm(&request->poll, READ_MS);
	return (struct engine_attach *)request;
}

/* --- a command in a running container, such as pg_receivewal --- */

static void storage_on_exec(struct jaco_timer *timer, void *ctx)
{
	struct request *request = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_UNAVAILABLE, "the simulator runs no command in a container");
	jaco_life_end(&request->call.life);
	request->done.attach->on_end(request->call.ctx, -1, &err);
}

struct engine_attach *engine_attach(struct engine *engine, const char *container,
				    const struct engine_attach_spec *spec,
				    const struct engine_attach_ops *ops, void *ctx)
{
	struct request *request =
		(struct request *)request_begin(engine, 0, NULL, json_string(container), ctx);

	request->done.attach = ops;
	jaco_life_timer(&request->call.life, &request->poll, storage_on_exec, request);
	jaco_timer_arm(&request->poll, READ_MS);
	return (struct engine_attach *)request;
}

/* The product's attachments begin with their life too. */
void engine_attach_cancel(struct engine_attach *attach)
{
	if (attach)
		jaco_life_end((struct jaco_life *)attach);
}
