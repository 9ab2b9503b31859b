/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/mounted.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/connect/target.h"
#include "cli/follow/revision.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/data/sources.h"

#define SOURCES_MAX   256 /* def/raftd.def */
#define SOURCES_BYTES (32u << 10)
#define GIT_NAMES_MAX (64u << 20)

static struct revision_deployed mounted_read_deployed(struct cli *cli, const char *deployment)
{
	if (target_choose(cli, NULL) < 0 || (cli->is_remote && !cli->is_connected))
		return (struct revision_deployed){.warnings = JACO_FINDINGS_INIT(&cli->arena)};
	return revision_read_deployed(cli, deployment);
}

const struct jaco_manifest *mounted_deployed(void *ctx, const char *deployment)
{
	struct cli *cli = ctx;

	if (!cli->has_read_deployed) {
		struct revision_deployed got = mounted_read_deployed(cli, deployment);

		cli->deployed = got.manifest;
		cli->deployed_warnings = got.warnings;
	}
	cli->has_read_deployed = !cli->is_remote || cli->is_connected || cli->deployed;
	return cli->deployed;
}

struct jaco_findings mounted_deployed_warnings(struct cli *cli, const char *deployment)
{
	(void)mounted_deployed(cli, deployment);
	return cli->deployed_warnings;
}

enum jaco_mounted mounted_at(void *ctx, const char *deployment, const char *service,
			     const char *target)
{
	const struct jaco_manifest *deployed = mounted_deployed(ctx, deployment);
	struct jaco_use use = jaco_sources_get(
		deployed, deployed ? jaco_manifest_service(deployed, service) : NULL, target);

	if (use.kind == JACO_USE_COPY)
		return JACO_MOUNTED_COPY;
	return use.mount && use.mount->type == JACO_MOUNT_BIND ? JACO_MOUNTED_PATH
							       : JACO_MOUNTED_NOTHING;
}

int mounted_check_deployed(struct cli *cli, const struct jaco_manifest *manifest, bool is_latest,
			   struct jaco_err *err)
{
	int rc;

	if (manifest->n_directories + manifest->n_paths == 0 || cli->deployed)
		return 0;
	rc = revision_find(cli, manifest->deployment, is_latest, NULL, err);
	if (rc <= 0)
		return rc;
	return jaco_err_set(err, JACO_UNAVAILABLE,
			    "cannot read the current revision of %s, which has the path of %.200s. "
			    "Try again",
			    manifest->deployment,
			    manifest->n_directories ? manifest->directories[0].source
						    : manifest->paths[0].source);
}

const char *mounted_find_own_node(struct cli *cli)
{
	const struct wire_cluster_info *info;

	if (!cli->is_connected || cli->is_remote || getenv("JACO_NO_FILES"))
		return NULL;
	info = cli_cluster(cli, NULL);
	return info && info->initialised ? info->host : NULL;
}

/* Placeholders do not count.  A database's directory is often closed to the caller. */
static bool mounted_has_files(const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *file;
	bool has_any = false;
	struct stat st;

	if (!dir)
		return errno == EACCES || (stat(path, &st) == 0 && st.st_size > 0);
	while (!has_any && (file = readdir(dir)))
		has_any = !jaco_str_eq(file->d_name, ".") && !jaco_str_eq(file->d_name, "..") &&
			  !jaco_path_is_placeholder(file->d_name);
	(void)closedir(dir);
	return has_any;
}

/* Returns 1 if `git ls-files @which` lists a file at or below @path, and 0 if it lists none. */
static int mounted_list_git(struct cli *cli, const char *path, const char *which)
{
	const char *name = strrchr(path, '/') + 1;
	struct stat st;
	bool is_directory = stat(path, &st) == 0 && S_ISDIR(st.st_mode);
	const char *const argv[] = {
		"git",
		"--literal-pathspecs",
		"-C",
		is_directory ? path : jaco_arena_strndup(&cli->arena, path, (size_t)(name - path)),
		"ls-files",
		"-z",
		which,
		"--",
		is_directory ? "." : name,
		NULL};
	jaco_auto(jaco_fd) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_BOUND(GIT_NAMES_MAX);

	if (jaco_proc_run(&(struct jaco_proc_options){.argv = argv, .err_fd = null}, &names,
			  NULL) != 0)
		return -1;
	for (size_t at = 0; at < names.n; at += strlen(names.data + at) + 1)
		if (!jaco_path_is_placeholder(names.data + at))
			return 1;
	return 0;
}

bool mounted_is_tracked(void *cli, const char *path)
{
	return mounted_list_git(cli, path, "--cached") == 1 &&
	       mounted_list_git(cli, path, "--others") == 0 &&
	       mounted_list_git(cli, path, "--modified") == 0;
}

static void mounted_add_source(struct cli *cli, struct wire_apply *req, size_t *bytes,
			       struct wire_mount_source source)
{
	*bytes += strlen(source.service) + strlen(source.target) + strlen(source.source);
	if (req->sources.n == SOURCES_MAX || *bytes > SOURCES_BYTES ||
	    strlen(source.target) > JACO_PATH_MAX || strlen(source.source) > JACO_PATH_MAX)
		return;
	*JACO_ARENA_APPEND(&cli->arena, req->sources.v, req->sources.n) = source;
}

/* @node if it has files in the data of @use. */
static const char *mounted_find_filled(const struct jaco_use *use, const char *node)
{
	return node && use->kind == JACO_USE_DATA && use->mount->type == JACO_MOUNT_BIND &&
			       mounted_has_files(use->mount->source)
		       ? node
		       : NULL;
}

/* @node if the copy of @source is made from the very path that its service mounts now. */
static const char *mounted_find_copied(struct cli *cli, const char *deployment,
				       const struct jaco_source *source, const char *node)
{
	const struct jaco_manifest *old = node ? mounted_deployed(cli, deployment) : NULL;
	struct jaco_use use = jaco_sources_get(
		old, old ? jaco_manifest_service(old, source->service) : NULL, source->target);

	return use.mount && jaco_str_eq(use.mount->source, source->path) ? node : NULL;
}

void mounted_list_sources(struct cli *cli, const struct jaco_resolved *resolved,
			  struct wire_apply *req)
{
	const struct jaco_manifest *manifest = resolved->manifest;
	const char *node = mounted_find_own_node(cli);
	size_t bytes = 0;

	for (size_t i = 0; i < resolved->n_sources; i++) {
		const struct jaco_source *one = &resolved->sources[i];
		struct jaco_use use = jaco_sources_get(
			manifest, jaco_manifest_service(manifest, one->service), one->target);
		const char *at = use.kind == JACO_USE_COPY
					 ? mounted_find_copied(cli, manifest->deployment, one, node)
					 : mounted_find_filled(&use, node);

		if (use.kind)
			mounted_add_source(cli, req, &bytes,
					   (struct wire_mount_source){.service = one->service,
								      .target = one->target,
								      .source = one->source,
								      .node = at});
	}
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_service *service = &manifest->services[i];
			struct jaco_use use =
				jaco_sources_get(manifest, service, service->mounts[k].target);

			if (mounted_find_filled(&use, node))
				mounted_add_source(
					cli, req, &bytes,
					(struct wire_mount_source){.service = service->name,
								   .target = use.mount->target,
								   .source = use.mount->source,
								   .node = node});
		}
}

/* What the nodes have at one path. */
struct survey {
	bool is_shared, is_file, is_filled; /* on any of them */
	size_t n_servers, n_known;
};

static void mounted_on_place(void *ctx, const void *event)
{
	const struct wire_places_seen *row = event;
	struct survey *survey = ctx;

	if (row->places.n == 0)
		return;
	survey->is_shared |= row->places.v[0].shared;
	survey->is_file |= row->places.v[0].file;
	survey->is_filled |= row->places.v[0].content == JACO_CONTENT_FILLED;
	survey->n_known += row->places.v[0].content != JACO_CONTENT_UNKNOWN;
}

static struct survey mounted_ask_nodes(struct cli *cli, const char *path)
{
	struct wire_places_query query = {.paths = {.v = &path, .n = 1}};
	struct survey survey = {.n_servers = mounted_count_servers(cli)};

	if (survey.n_servers)
		(void)cli_stream(cli, &wire_runtimed_volume_look, &query, mounted_on_place, &survey,
				 NULL);
	return survey;
}

enum jaco_holders mounted_find_holders(void *ctx, const char *path)
{
	struct survey survey = mounted_ask_nodes(ctx, path);

	if (survey.n_servers == 0)
		return JACO_HOLDERS_UNASKED;
	if (survey.is_file || survey.is_filled)
		return JACO_HOLDERS_SOME;
	return survey.n_known < survey.n_servers ? JACO_HOLDERS_UNKNOWN : JACO_HOLDERS_NONE;
}

bool mounted_is_shared(void *ctx, const char *path)
{
	return mounted_ask_nodes(ctx, path).is_shared;
}

bool mounted_is_file(void *ctx, const char *path)
{
	return mounted_ask_nodes(ctx, path).is_file;
}

size_t mounted_count_servers(void *ctx)
{
	const struct wire_cluster_info *info;
	struct cli *cli = ctx;

	if (target_choose(cli, NULL) < 0 || (cli->is_remote && !cli->is_connected))
		return 0;
	info = cli_cluster(cli, NULL);
	return info ? info->members.n : 0;
}

const char *mounted_find_data_node(struct cli *cli, const struct jaco_manifest *manifest)
{
	for (size_t i = 0; !cli->is_remote && i < manifest->n_directories; i++)
		if (*manifest->directories[i].source != '/' &&
		    mounted_has_files(manifest->directories[i].path))
			return mounted_find_own_node(cli);
	return NULL;
}
