/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/mounted.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/connect/target.h"
#include "cli/follow/revision.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/gate.h"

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

static enum jaco_mounted mounted_in_service(const struct jaco_service *service, const char *target)
{
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if ((mount->type == JACO_MOUNT_BIND || mount->is_sent) &&
		    strcmp(mount->target, target) == 0)
			return mount->is_sent ? JACO_MOUNTED_COPY : JACO_MOUNTED_PATH;
	}
	for (size_t i = 0; i < service->n_files; i++)
		if (jaco_path_is_below(service->files[i].target, target))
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

int mounted_check_deployed(struct cli *cli, const struct jaco_manifest *manifest, bool is_latest,
			   struct jaco_err *err)
{
	struct wire_get req = {.key = jaco_keys_deployment(&cli->arena, manifest->deployment),
			       .linearizable = is_latest};
	struct wire_got stored;

	if (manifest->n_directories == 0 || cli->deployed)
		return 0;
	if (cli_call(cli, &wire_raftd_kv_get, &req, &stored, err) < 0)
		return jaco_err_pass(err);
	if (!stored.entry || stored.entry->value.n == 0)
		return 0;
	return jaco_err_set(err, JACO_UNAVAILABLE,
			    "cannot read the current revision of %s, which has the path of %.200s. "
			    "Try again",
			    manifest->deployment, manifest->directories[0].source);
}

const char *mounted_find_old_node(struct cli *cli)
{
	static const char *const prefixes[] = {"/node/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_err ignored = JACO_ERR_INIT;
	const char *old;

	if (!cli->is_connected || cli_view(cli, &view, prefixes, NULL, NULL, &ignored) < 0)
		return NULL;
	old = jaco_gate_find_old_node(&view, JACO_FEATURE_DIRECTORIES);
	return old ? jaco_arena_strdup(&cli->arena, old) : NULL;
}

const char *mounted_find_own_node(struct cli *cli)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_cluster_info info;

	if (!cli->is_connected || cli->is_remote || getenv("JACO_NO_FILES") ||
	    cli_call(cli, &wire_raftd_cluster_status, NULL, &info, &ignored) < 0)
		return NULL;
	return info.initialised ? info.host : NULL;
}

/* A database's directory is often closed to the caller. */
static bool mounted_has_files(const char *path)
{
	DIR *dir = opendir(path);
	size_t n = 0;

	if (!dir)
		return errno == EACCES;
	while (n < 3 && readdir(dir))
		n++;
	(void)closedir(dir);
	return n == 3; /* more than "." and ".." */
}

const char *mounted_find_data_node(struct cli *cli, const struct jaco_manifest *manifest)
{
	for (size_t i = 0; !cli->is_remote && i < manifest->n_directories; i++)
		if (mounted_has_files(manifest->directories[i].path))
			return mounted_find_own_node(cli);
	return NULL;
}

/* The volume or directory that @mount can write to; NULL for none, and for the system's files. */
static const char *mounted_data(const struct jaco_mount *mount)
{
	static const char *const system[] = {"/dev", "/etc", "/proc",    "/run",
					     "/sys", "/usr", "/var/run", "/var/log"};

	if (mount->read_only)
		return NULL;
	if (mount->type != JACO_MOUNT_BIND)
		return mount->engine_name;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(system); i++)
		if (jaco_path_is_below(mount->source, system[i]))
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
