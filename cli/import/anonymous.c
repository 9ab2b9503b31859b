/* SPDX-License-Identifier: Apache-2.0
 *
 * anonymous.c - names the anonymous volumes of a compose project, so that an import keeps their
 * data. */
#include "cli/import/anonymous.h"

#include <dirent.h>
#include <string.h>

#include "cli/command/cli.h"
#include "cli/commands.h"
#include "cli/deploy/adopt.h"
#include "cli/import/import.h"
#include "cli/import/import_compare.h"
#include "cli/terminal/out.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"

/* An empty volume would tie its service to this node for nothing.  False if it cannot be read. */
static bool anonymous_is_empty(const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *entry;

	if (!dir)
		return false;
	do
		entry = readdir(dir);
	while (entry && (jaco_str_eq(entry->d_name, ".") || jaco_str_eq(entry->d_name, "..")));
	(void)closedir(dir);
	return !entry;
}

/* "db-data-1a2b3c" for "db:/var/lib/postgresql/data": the same at every import. */
static const char *anonymous_name(struct jaco_arena *arena, const char *service, const char *mount)
{
	char digest[JACO_SHA256_TEXT_BYTES], *name;
	const char *slash = strrchr(mount, '/');

	jaco_sha256_text(mount, strlen(mount), digest);
	name = jaco_arena_printf(arena, "%.30s-%.24s-%.6s", service, slash ? slash + 1 : "",
				 digest);
	for (char *at = name; *at; at++)
		if (!jaco_ascii_is_alnum(*at))
			*at = '-';
	return name;
}

static void anonymous_add(struct cli *cli, const struct import_project *project,
			  const json_t *container, const json_t *mount, bool is_verbose,
			  struct adopt_anonymous *out)
{
	const char *service = import_label(container, "service");
	const char *path = import_text(mount, "Destination");
	const char *name = import_container_name(container);
	struct adopt_volume *volume;

	if (import_count_replicas(project, service) > 1) {
		if (is_verbose)
			out_say(cli,
				"%s of %s is not imported, because each replica has its own "
				"anonymous volume. To copy its data here, run: %s cp %s:%s .",
				path, name, project->engine, name, path);
		return;
	}
	volume = JACO_ARENA_APPEND(&cli->arena, out->v, out->n);
	volume->mount = jaco_arena_printf(&cli->arena, "%s:%s", service, path);
	volume->name = anonymous_name(&cli->arena, service, volume->mount);
	volume->engine_name = jaco_arena_strdup(&cli->arena, import_text(mount, "Name"));
	if (is_verbose)
		out_say(cli, "the anonymous volume at %s of %s becomes the volume %s", path,
			service, volume->name);
}

/* Nodes do not list anonymous volumes, so query each one. */
static int anonymous_find_node(struct cli *cli, struct adopt_anonymous *out, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (cli_view_report(cli, &view, err) < 0)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(&view, "/node/", wire_node, record) {
		const char *node = record->host;
		struct inventory_users users;

		/* an error is no reason to stop: another node may be down */
		if (inventory_users(cli, node, out->v[0].engine_name, false, &users, NULL) < 0 ||
		    !users.exists)
			continue;
		out->node = jaco_arena_strdup(&cli->arena, node);
		return 0;
	}
	return jaco_err_set(err, JACO_PATH_NOT_FOUND,
			    "no node has the anonymous volume at %.200s. Check that this machine "
			    "is a node of the cluster, with this version of JACO",
			    out->v[0].mount);
}

int anonymous_find(struct cli *cli, const struct import_project *project, bool is_verbose,
		   struct adopt_anonymous *out, struct jaco_err *err)
{
	const json_t *container, *mount;
	size_t i, k;

	*out = (struct adopt_anonymous){.node = out->node};
	json_array_foreach(project->containers, i, container)
	{
		json_array_foreach(json_object_get(container, "Mounts"), k, mount)
		{
			if (!import_is_one_off(container) &&
			    jaco_volume_is_anonymous(import_text(mount, "Name")) &&
			    !anonymous_is_empty(import_text(mount, "Source")))
				anonymous_add(cli, project, container, mount, is_verbose, out);
		}
	}
	return out->n > 0 && !out->node ? anonymous_find_node(cli, out, err) : 0;
}
