/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/mounted.h"

#include <string.h>

#include "cli/connect/target.h"
#include "cli/follow/revision.h"
#include "libjaco/base/str.h"

/* NULL if nothing is deployed or the revision cannot be read. */
static const struct jaco_manifest *mounted_read_deployed(struct cli *cli, const char *deployment)
{
	const struct jaco_manifest *manifest = NULL;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_deployment record;
	struct wire_revision revision;

	if (target_choose(cli, &ignored) < 0 || (cli->is_remote && !cli->is_connected) ||
	    !revision_current(cli, deployment, false, &record) ||
	    revision_read(cli, deployment, record.revision, &revision, &manifest, &ignored) < 0)
		return NULL;
	return manifest;
}

static bool path_is_at_or_below(const char *path, const char *dir)
{
	size_t n = strlen(dir);

	return strncmp(path, dir, n) == 0 && (path[n] == '\0' || path[n] == '/');
}

static enum jaco_mounted mounted_in_service(const struct jaco_service *service, const char *target)
{
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if ((mount->type == JACO_MOUNT_BIND || mount->is_sent) &&
		    strcmp(mount->target, target) == 0)
			return mount->is_sent ? JACO_MOUNTED_COPY : JACO_MOUNTED_PATH;
	}
	for (size_t i = 0; i < service->n_files; i++)
		if (path_is_at_or_below(service->files[i].target, target))
			return JACO_MOUNTED_COPY;
	return JACO_MOUNTED_NOTHING;
}

const struct jaco_manifest *mounted_deployed(void *ctx, const char *deployment)
{
	struct cli *cli = ctx;

	if (!cli->has_read_deployed)
		cli->deployed = mounted_read_deployed(cli, deployment);
	cli->has_read_deployed = !cli->is_remote || cli->is_connected || cli->deployed;
	return cli->deployed;
}

enum jaco_mounted mounted_at(void *ctx, const char *deployment, const char *service,
			     const char *target)
{
	const struct jaco_manifest *deployed = mounted_deployed(ctx, deployment);
	const struct jaco_service *found =
		deployed ? jaco_manifest_service(deployed, service) : NULL;

	return found ? mounted_in_service(found, target) : JACO_MOUNTED_NOTHING;
}

/* The volume or directory that @mount can write to; NULL for none, and for the system's files. */
static const char *mounted_data(const struct jaco_mount *mount)
{
	static const char *const system[] = {"/dev", "/etc", "/proc",   "/run",
					     "/sys", "/usr", "/var/run", "/var/log"};

	if (mount->read_only)
		return NULL;
	if (mount->type != JACO_MOUNT_BIND)
		return mount->engine_name;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(system); i++)
		if (path_is_at_or_below(mount->source, system[i]))
			return NULL;
	return mount->source;
}

static bool mounted_writes_to(const struct jaco_manifest *manifest, const char *data)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++)
			if (jaco_str_eq(mounted_data(&manifest->services[i].mounts[k]), data))
				return true;
	return false;
}

int mounted_check_copy(struct cli *cli, const struct jaco_resolved *resolved, struct jaco_err *err)
{
	const struct jaco_manifest *copy = resolved->manifest, *original = NULL;

	if (resolved->original && !copy->preview_of) /* a preview gets empty volumes */
		original = mounted_read_deployed(cli, resolved->original);
	for (size_t i = 0; original && i < copy->n_services; i++)
		for (size_t k = 0; k < copy->services[i].n_mounts; k++) {
			const char *data = mounted_data(&copy->services[i].mounts[k]);

			if (!data || !mounted_writes_to(original, data))
				continue;
			jaco_err_set(err, JACO_CONFLICT, "%s/%s would write to %.200s, as %s does",
				     copy->deployment, copy->services[i].name, data,
				     original->deployment);
			jaco_err_detail(err, "hint",
					"use a volume without name:, put ${COMPOSE_PROJECT_NAME} "
					"in the name or path, or mount it with :ro");
			return -JACO_CONFLICT;
		}
	return 0;
}
