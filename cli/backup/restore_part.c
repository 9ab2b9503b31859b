/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/restore_part.h"

#include "cli/follow/revision.h"
#include "cli/volume/data.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"

/* How well @mount shows the files of the part; 0: not at all. */
static int restore_rank_mount(const struct restore *restore, const struct jaco_mount *mount)
{
	const char *path = restore->backup->path;

	if (mount->type != (path ? JACO_MOUNT_BIND : JACO_MOUNT_VOLUME))
		return 0;
	if (jaco_str_eq(mount->source, path ? path : restore->part->name))
		return mount->read_only ? 2 : 3;
	return path && (jaco_path_is_below(mount->source, path) ||
			jaco_path_is_below(path, mount->source));
}

static void restore_find_user(struct restore *restore)
{
	int best = 0;

	for (size_t i = 0; i < restore->manifest->n_services; i++) {
		const struct jaco_service *service = &restore->manifest->services[i];

		for (size_t k = 0; !service->job && k < service->n_mounts; k++) {
			int rank = restore_rank_mount(restore, &service->mounts[k]);

			if (rank <= best)
				continue;
			best = rank;
			restore->service = service;
			restore->target = rank > 1 ? service->mounts[k].target : NULL;
		}
	}
}

int restore_read(struct cli *cli, struct restore *restore, struct jaco_err *err)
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

int restore_check_volumes(struct cli *cli, const struct restore *restore, struct jaco_err *err)
{
	const struct jaco_service *service = restore->service;
	const char *deployment = restore->part->deployment;

	if (restore->backup->path)
		return 0;
	if (restore->backup->kind == JACO_BACKUP_VOLUME)
		return restore_check_volume(cli, deployment, restore->part->name, err);
	for (size_t i = 0; service && i < service->n_mounts; i++)
		if (service->mounts[i].type == JACO_MOUNT_VOLUME &&
		    jaco_mounts_role(service, &service->mounts[i]) == JACO_MOUNTS_DATA &&
		    restore_check_volume(cli, deployment, service->mounts[i].source, err) < 0)
			return -(int)err->code;
	return 0;
}

int restore_confirm(struct cli *cli, const char *question, struct jaco_err *err)
{
	int rc = cli_confirm(cli, question, "yes", err);

	return rc ? rc : jaco_err_set(err, JACO_CONFLICT, "nothing was restored");
}
