/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/backup.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/runtimed/backup/browse.h"
#include "daemons/runtimed/backup/grant.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/prepare/files.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/archive.h"
#include "libjaco/wire/records.h"

#define DEADLINE_MS 10000
#define REPOSITORY  "RESTIC_REPOSITORY"

struct backup_state {
	char repository[JACO_PATH_MAX]; /* last known; a path means a local directory */
};

const char *backup_pipe(const struct jaco_backup *backup)
{
	switch (backup->kind) {
	case JACO_BACKUP_VOLUME:
		return !backup->never_stops && !backup->is_drill ? BACKUP_STOP : NULL;
	case JACO_BACKUP_DUMP:
		return BACKUP_DUMP;
	case JACO_BACKUP_STATE:
		break;
	}
	return backup->is_drill ? NULL : BACKUP_DUMP;
}

bool backup_has_images(const struct jaco_backup *backup)
{
	return !backup->is_drill;
}

bool backup_has_replay(const struct jaco_backup *backup)
{
	return backup->is_drill && backup->log_ms;
}

const char *backup_get_data(const struct jaco_service *job)
{
	return job->backup->path ? job->backup->path
	       : job->n_mounts   ? job->mounts[0].engine_name
				 : "";
}

int backup_make_pipe(const char *dir, const char *name, struct jaco_err *err)
{
	char path[FILES_PATH_BYTES];

	(void)jaco_str_format(path, sizeof(path), "%s/%s", dir, name);
	if ((mkfifo(path, 0600) < 0 && errno != EEXIST) || chmod(path, 0666) < 0)
		return jaco_err_errno(err, "%s", path);
	return 0;
}

/* NAME='value' for a shell. */
static void backup_add_variable(struct jaco_buf *out, const struct wire_pair *pair)
{
	jaco_buf_printf(out, "%s='", pair->key);
	for (const char *at = pair->value; *at; at++)
		if (*at == '\'')
			jaco_buf_add_str(out, "'\\''");
		else
			jaco_buf_add_char(out, *at);
	jaco_buf_add_str(out, "'\n");
}

/* The part comes from the command: the state's job also lists those of deleted deployments. */
static void backup_add_former_names(struct jaco_buf *out, const struct slot *slot)
{
	const struct jaco_argv *command = &slot->service->command;
	const struct wire_expected *record =
		command->n > 1 ? jaco_keys_find_expected(slot->rt->view, command->items[1]) : NULL;
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_INIT;

	for (size_t i = 0; record && i < record->former.n; i++)
		jaco_buf_printf(&names, ",%s/%s", record->deployment, record->former.v[i]);
	backup_add_variable(out, &(struct wire_pair){"FORMER_NAMES", jaco_buf_str(&names)});
}

/* A switch may bring back files that look unchanged since an earlier backup. */
static void backup_add_identity(struct jaco_buf *out, const struct slot *slot)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	jaco_auto(jaco_buf) struct jaco_buf restores = JACO_BUF_INIT;
	char cluster[GRANT_NAME_BYTES];

	grant_name_cluster(slot->rt, cluster);
	grant_print_restores(slot->rt, &restores);
	backup_add_variable(out, &(struct wire_pair){"RESTORES", jaco_buf_str(&restores)});
	jaco_buf_printf(out, "CLUSTER=%s DATA_EPOCH=%" PRIu64 "-%" PRIu64 "\n", cluster,
			record ? record->created : 0, record ? record->epoch : 0);
}

static int backup_write_file(const char *dir, const char *name, const void *data, size_t n,
			     struct jaco_err *err)
{
	char path[FILES_PATH_BYTES];

	(void)jaco_str_format(path, sizeof(path), "%s/%s", dir, name);
	return jaco_fs_replace(path, data, n, 0644, err);
}

/* The main script reads the others. */
static int backup_write_scripts(const char *dir, struct jaco_err *err)
{
	for (const struct backup_file *one = backup_files; one->name; one++)
		if (backup_write_file(dir, jaco_str_eq(one->name, "script.sh") ? "run" : one->name,
				      one->text, strlen(one->text), err) < 0)
			return jaco_err_pass(err);
	return 0;
}

/* An earlier log of such a server says nothing about its backups. */
static bool backup_has_obstacle(const struct slot *slot)
{
	const struct wire_obs_archive *seen =
		jaco_archive_find(slot->rt->view, slot->deployment, slot->service->backup->part);

	return seen && seen->obstacle;
}

/* The files are world-readable, since root in the container may be another user on the host.  The
 * parent directory keeps other users out. */
static int backup_write_files(const struct slot *slot, const struct wire_backup_storage *storage,
			      struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf env = JACO_BUF_SECRET(0);
	const struct jaco_backup *backup = slot->service->backup;
	char dir[FILES_DIR_BYTES], above[FILES_DIR_BYTES];

	files_dir(slot, dir);
	(void)jaco_str_format(above, sizeof(above), "%.*s", (int)(strrchr(dir, '/') - dir), dir);
	for (size_t i = 0; i < storage->env.n; i++)
		backup_add_variable(&env, &storage->env.v[i]);
	backup_add_former_names(&env, slot);
	backup_add_identity(&env, slot);
	if (backup->is_database)
		jaco_buf_add_str(&env, "DATABASE=1\n");
	if (backup->is_binary_log)
		jaco_buf_add_str(&env, "BINARY_LOG=1\n");
	if (jaco_fs_mkdirs(above, 0700, err) < 0 || jaco_fs_mkdirs(dir, 0755, err) < 0 ||
	    backup_write_file(dir, "storage", env.data, env.n, err) < 0 ||
	    backup_write_scripts(dir, err) < 0)
		return -(int)err->code;
	browse_install_program(slot->service, dir);
	if (backup_write_file(dir, BACKUP_ANSWER, "", 0, err) < 0 ||
	    backup_make_pipe(dir, BACKUP_ASK, err) < 0 ||
	    (jaco_recipe_may_copy(backup) && backup_make_pipe(dir, BACKUP_COPY, err) < 0) ||
	    (backup_has_images(backup) && backup_make_pipe(dir, BACKUP_IMAGES, err) < 0) ||
	    (backup_has_replay(backup) && !backup_has_obstacle(slot) &&
	     backup_make_pipe(dir, BACKUP_REPLAY, err) < 0) ||
	    (backup_pipe(backup) && backup_make_pipe(dir, backup_pipe(backup), err) < 0))
		return -(int)err->code;
	return 0;
}

static void backup_on_storage(void *ctx, const void *reply, const struct jaco_err *why)
{
	struct slot *slot = ctx;
	const struct wire_backup_storage *candidate = once_find_storage(slot->once);
	const struct wire_backup_storage *storage = candidate ? candidate : reply;
	struct jaco_err err = JACO_ERR_INIT;
	const char *repository;

	slot->rpc = NULL;
	if (why && !candidate) {
		slot->prepared(slot, why);
		return;
	}
	repository = wire_dict_get(&storage->env, REPOSITORY);
	(void)jaco_str_copy(slot->rt->parts.backup->repository,
			    sizeof(slot->rt->parts.backup->repository),
			    repository ? repository : "");
	if (slot->service && backup_write_files(slot, storage, &err) < 0)
		slot->prepared(slot, &err);
	else
		slot->prepared(slot, NULL);
}

void backup_prepare(struct slot *slot, void (*then)(struct slot *slot, const struct jaco_err *err))
{
	static const struct wire_nothing nothing;

	slot->prepared = then;
	slot->rpc = jaco_client_call(&slot->rt->daemon->raftd, &wire_raftd_backup_storage, &nothing,
				     DEADLINE_MS, backup_on_storage, slot);
}

/* schedd writes the record of a run together with its replica. */
static void backup_mark_hourly(const struct slot *slot, struct jaco_pairs *env,
			       struct jaco_arena *arena)
{
	const struct wire_cron *cron = jaco_keys_find_cron(
		slot->rt->view,
		jaco_arena_printf(arena, "%s/%s", slot->deployment, slot->service_name));
	const struct wire_job_run *run = jaco_records_hourly_run(cron);
	struct jaco_pairs all = {.n = 0};

	if (!run || !jaco_str_eq(run->replica, slot->id))
		return;
	for (size_t i = 0; i < env->n; i++)
		*JACO_ARENA_APPEND(arena, all.items, all.n) = env->items[i];
	*JACO_ARENA_APPEND(arena, all.items, all.n) = (struct jaco_pair){"HOURLY", "1"};
	if (run->due && run->due == cron->hourly->update)
		*JACO_ARENA_APPEND(arena, all.items, all.n) = (struct jaco_pair){
			"UPDATE", jaco_arena_printf(arena, "%" PRIu64, run->due / 1000)};
	jaco_pairs_sort(&all);
	*env = all;
}

/* Its files are encrypted, and its parent keeps other users out.  The script works without it. */
static void backup_mount_cache(const struct slot *slot, struct jaco_service *own,
			       struct jaco_arena *arena)
{
	const char *path = jaco_arena_printf(arena, "%s/restic", slot->rt->daemon->cache_dir);

	if (jaco_fs_mkdirs(path, 0777, &JACO_ERR_INIT) == 0 && chmod(path, 0777) == 0)
		own->mounts[own->n_mounts++] = (struct jaco_mount){.type = JACO_MOUNT_BIND,
								   .source = path,
								   .target = "/cache",
								   .selinux = "z"};
}

/* restic takes a lock with its own host name and an unknown process for stale, so each container
 * needs another name. */
static const char *backup_name_host(const struct slot *slot, struct jaco_arena *arena)
{
	char cluster[GRANT_NAME_BYTES], hex[9];

	grant_name_cluster(slot->rt, cluster);
	jaco_random_hex(hex, 4);
	return jaco_arena_printf(arena, "%s%s", cluster, hex);
}

const struct jaco_service *backup_mounted(const struct slot *slot, struct jaco_arena *arena)
{
	static const char *unlabelled[] = {"label=disable"};
	const char *repository = slot->rt->parts.backup->repository;
	struct jaco_service *own = jaco_arena_memdup(arena, slot->service, sizeof(*slot->service));
	char dir[FILES_DIR_BYTES];

	files_dir(slot, dir);
	own->mounts = jaco_arena_alloc_n(arena, own->n_mounts + 3, sizeof(*own->mounts));
	for (size_t i = 0; i < own->n_mounts; i++)
		own->mounts[i] = slot->service->mounts[i];
	own->mounts[own->n_mounts++] = (struct jaco_mount){.type = JACO_MOUNT_BIND,
							   .source = jaco_arena_strdup(arena, dir),
							   .target = JACO_BACKUP_DIR,
							   .read_only = true,
							   .selinux = "z"};
	/* SELinux keeps containers from the user's directories, whose labels must not change. */
	if (repository[0] == '/' || own->backup->path)
		own->security_opt = (struct jaco_strings){.items = unlabelled, .n = 1};
	if (repository[0] == '/')
		own->mounts[own->n_mounts++] = (struct jaco_mount){
			.type = JACO_MOUNT_BIND, .source = repository, .target = repository};
	backup_mount_cache(slot, own, arena);
	own->hostname = backup_name_host(slot, arena);
	backup_mark_hourly(slot, &own->environment, arena);
	return own;
}

const struct part backup_part = {.size = sizeof(struct backup_state)};
