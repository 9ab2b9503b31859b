/* SPDX-License-Identifier: Apache-2.0
 *
 * pushed.c - see pushed.h. */
#include "cli/deploy/pushed.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/command/deployment_view.h"
#include "cli/follow/revision.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/proc.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"
#include "libjaco/model/manifest/yaml/read.h"

#define OUTPUT_MAX (1u << 20)

static const char *pushed_path(struct cli *cli, const char *name)
{
	const char *repository = getenv("JACO_REPOSITORY");

	return repository ? jaco_arena_printf(&cli->arena, "%s/%s", repository, name) : NULL;
}

const char *pushed_checkout(struct cli *cli)
{
	return pushed_path(cli, "checkout");
}

const char *pushed_find_file(void *ctx, const char *path)
{
	struct cli *cli = ctx;
	const char *checkout = pushed_checkout(cli), *full, *other;
	char cwd[PATH_MAX];

	if (!checkout || !getcwd(cwd, sizeof(cwd)))
		return path;
	full = jaco_compose_clean_path(
		&cli->arena,
		*path == '/' ? path : jaco_arena_printf(&cli->arena, "%s/%s", cwd, path));
	if (!jaco_str_starts(full, checkout) || full[strlen(checkout)] != '/')
		return path;
	other = pushed_path(cli, "env.push");
	if (!jaco_fs_exists(other)) /* the hook is of an earlier version */
		other = pushed_path(cli, "env");
	if ((jaco_str_eq(full, jaco_arena_printf(&cli->arena, "%s/.env", cwd)) ||
	     jaco_str_eq(full + strlen(checkout), "/.env")) &&
	    jaco_fs_exists(other))
		return other;
	/* Not a compose file: earlier versions left one there, which may be outdated. */
	other = pushed_path(cli, jaco_arena_printf(&cli->arena, "tree%s", full + strlen(checkout)));
	if (jaco_fs_exists(path) || strstr(strrchr(full, '/'), "compose"))
		return path;
	return jaco_fs_exists(other) ? other : path;
}

static int pushed_add_paths(struct cli *cli, struct jaco_strings *argv, char mark,
			    const struct jaco_strings *paths, struct jaco_err *err)
{
	size_t n = strlen(pushed_checkout(cli));

	for (size_t i = 0; i < paths->n; i++) {
		if (strpbrk(paths->items[i], "\t\n"))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "a mounted path contains a tab or a line break");
		jaco_strings_add(
			&cli->arena, argv,
			jaco_arena_printf(&cli->arena, "%c.%s", mark, paths->items[i] + n));
	}
	return 0;
}

static void pushed_add_sources(struct cli *cli, struct jaco_strings *argv, char mark,
			       const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &manifest->services[i].mounts[k];

			if (mount->type == JACO_MOUNT_BIND)
				jaco_strings_add(&cli->arena, argv,
						 jaco_arena_printf(&cli->arena, "%c%s", mark,
								   mount->source));
		}
}

/* The files of a revision are deleted unless it is listed here, so any failure is an error. */
static int pushed_add_revisions(struct cli *cli, struct jaco_strings *argv, const char *deployment,
				struct jaco_err *err)
{
	struct wire_deployment_ref req = {.deployment = deployment};
	struct jaco_strings sources = {0};
	struct wire_history history;
	uint64_t newest = 0;

	if (cli_call(cli, &wire_raftd_deploy_history, &req, &history, err) < 0)
		return err->code == JACO_DEPLOYMENT_NOT_FOUND ? 0 : -(int)err->code;
	for (size_t i = 0; i < history.revisions.n; i++)
		newest = JACO_MAX(newest, history.revisions.v[i].number);
	for (size_t i = 0; i < history.revisions.n; i++) {
		uint64_t number = history.revisions.v[i].number;
		const struct jaco_manifest *manifest;

		if (revision_read(cli, deployment, number, NULL, &manifest, err) < 0)
			return jaco_err_wrap(err, "revision %llu", (unsigned long long)number);
		pushed_add_sources(cli, &sources, number == newest ? '=' : '-', manifest);
	}
	jaco_strings_sort(&sources, true);
	for (size_t i = 0; i < sources.n; i++)
		jaco_strings_add(&cli->arena, argv, sources.items[i]);
	return 0;
}

/* Each line is "./PATH<tab>SOURCE", with @ in front for a device.  @host: see struct jaco_place. */
static void pushed_read_places(struct cli *cli, char *text, const char *host,
			       struct jaco_places *out)
{
	char *save = NULL;

	for (char *line = strtok_r(text, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
		bool is_device = *line == '@';
		char *tab = strchr(line, '\t');

		if (!tab || line[is_device] != '.')
			continue;
		*tab = '\0';
		*JACO_ARENA_APPEND(&cli->arena, out->items, out->n) = (struct jaco_place){
			.path = jaco_arena_printf(&cli->arena, "%s%s", pushed_checkout(cli),
						  line + is_device + 1),
			.source = tab + 1,
			.host = jaco_str_starts(tab + 1, pushed_path(cli, "files/")) ? host : NULL,
			.is_device = is_device,
			.is_data = !jaco_str_starts(tab + 1, pushed_path(cli, "files/"))};
	}
}

int pushed_place(void *ctx, const char *deployment, const struct jaco_strings *binds,
		 const struct jaco_strings *devices, struct jaco_places *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_BOUND(OUTPUT_MAX);
	struct jaco_proc_options options = {.err_fd = STDERR_FILENO};
	const struct wire_cluster_info *info;
	struct jaco_strings argv = {0};
	struct cli *cli = ctx;
	int status;

	jaco_strings_add(&cli->arena, &argv, pushed_path(cli, "hooks/mounts"));
	jaco_strings_add(&cli->arena, &argv, "place");
	info = cli_cluster(cli, err);
	if (!info || pushed_add_paths(cli, &argv, '+', binds, err) < 0 ||
	    pushed_add_paths(cli, &argv, '@', devices, err) < 0 ||
	    pushed_add_revisions(cli, &argv, deployment, err) < 0)
		return -(int)err->code;
	jaco_strings_add(&cli->arena, &argv, NULL);
	options.argv = argv.items;
	status = jaco_proc_run(&options, &output, err);
	if (status != 0)
		return status < 0 ? status
				  : jaco_err_set(err, JACO_VALIDATION_FAILED,
						 "cannot prepare the mounted files");
	pushed_read_places(cli, jaco_arena_strdup(&cli->arena, jaco_buf_str(&output)),
			   info->members.n > 1 ? info->host : NULL, out);
	return 0;
}

const char *pushed_find_committed(struct cli *cli)
{
	return pushed_path(cli, "files");
}

static bool pushed_mounts_files(struct cli *cli, const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_mounts; i++)
		if (service->mounts[i].type == JACO_MOUNT_BIND &&
		    jaco_str_starts(service->mounts[i].source, pushed_path(cli, "files/")))
			return true;
	return false;
}

static int pushed_refuse_node(const struct jaco_service *service, const char *deployment,
			      const char *node, const char *host, struct jaco_err *err)
{
	jaco_err_set(err, JACO_CONFLICT,
		     "%s mounts committed files, which only %s has, but its data is on %s",
		     service->name, host, node);
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (mount->type != JACO_MOUNT_VOLUME || !mount->source || mount->read_only)
			continue;
		jaco_err_detail(err, "hint", "first run: jaco volume move %s/%s %s",
				deployment, mount->source, host);
		return -JACO_CONFLICT;
	}
	jaco_err_detail(err, "hint", "copy the files into the image instead of mounting them");
	return -JACO_CONFLICT;
}

int pushed_check_nodes(struct cli *cli, const struct jaco_manifest *manifest, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *record;
	const struct wire_replica_row *rows;
	const struct wire_cluster_info *info;
	size_t n;

	if (!pushed_checkout(cli))
		return 0;
	info = cli_cluster(cli, err);
	if (!info || deployment_view_open(cli, &view, manifest->deployment, err) < 0)
		return -(int)err->code;
	record = jaco_keys_find_deployment(&view, manifest->deployment);
	rows = jaco_report_replicas(&view, manifest->deployment, NULL, &cli->arena, &n);
	for (size_t i = 0; record && i < n; i++) {
		const struct wire_service *stored = jaco_records_service(record, rows[i].service);
		const struct jaco_service *own = jaco_manifest_service(manifest, rows[i].service);
		const char *node = rows[i].node;
		/* the files lack the failover: that protect stands for */
		bool stays =
			record->protect ? stored && !stored->reschedule : own && own->failover_stay;

		if (stored && stored->stateful && !stored->job && own && stays &&
		    pushed_mounts_files(cli, own) && !jaco_str_eq(node, "-") &&
		    !jaco_str_eq(node, info->host))
			return pushed_refuse_node(own, manifest->deployment, node, info->host, err);
	}
	return 0;
}
