/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/left.h"

#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/connect/ssh.h"
#include "cli/deploy/mounted.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/liveness.h"

/* jaco cp needs a running container, whose database would overwrite the files. */
#define FOR_DATABASES " (for a database, use a dump)"

#define VOLUME_PATH(name) "\"$(%s volume inspect -f {{.Mountpoint}} " name ")\""

/* The old files cannot simply get the new name. */
static bool left_needs_copy(const struct jaco_left *left)
{
	return left->data->shifted || left->data->from || left->is_anonymous ||
	       jaco_str_eq(left->now.place, JACO_SOURCES_ANONYMOUS);
}

/* A volume can stand for another volume, and a relative source for any path. */
bool left_can_take(const struct jaco_left *left)
{
	const struct jaco_use *now = &left->now;

	if (left_needs_copy(left))
		return false;
	if (now->mount->type == JACO_MOUNT_VOLUME)
		return left->is_volume;
	return !left->is_volume && *now->name == '.' &&
	       jaco_str_eq(now->mount->source, now->place);
}

/* An archive keeps the owners, also that of @path itself. */
static const char *left_advise_archive(struct cli *cli, const struct jaco_left *left,
				       const char *path)
{
	const struct wire_left_data *data = left->data;
	const char *name = strrchr(path, '/');

	return jaco_arena_printf(&cli->arena,
				 "run `jaco cp '%s/%s:%s' - >old.tar` before that, and `jaco cp - "
				 "'%s/%s:%.*s/' <old.tar` afterwards" FOR_DATABASES,
				 left->deployment, data->former ? data->former : data->service,
				 path, left->deployment, data->service,
				 name ? (int)(name - path) : 0, path);
}

/* Only a new volume can take over an anonymous one: any other has files of its own. */
static const char *left_advise_path(struct cli *cli, const struct jaco_left *left, const char *how)
{
	const struct wire_left_data *data = left->data;
	const char *path = left->path;

	if (left->is_orphan)
		return jaco_arena_printf(&cli->arena,
					 "To take it along, first apply %s with a new named volume "
					 "at %.100s. To start without it, %s",
					 data->former, path, how);
	if (left->is_shifted)
		return jaco_arena_printf(&cli->arena,
					 "To keep them in place, mount it at %.100s again. If the "
					 "service expects them in %.100s, %s",
					 path, data->target, how);
	if (!left->is_volume && jaco_str_eq(data->from, data->target) &&
	    left->now.kind != JACO_USE_DATA)
		return jaco_arena_printf(&cli->arena,
					 "To keep them, mount %s:%s:ro. To start without them, %s",
					 data->place, path, how);
	if (left->is_anonymous && jaco_str_eq(path, data->from))
		return jaco_arena_printf(
			&cli->arena,
			"To take them along, undo this change and mount a volume with "
			"a new name at %.100s. To start without them, %s",
			path, how);
	return jaco_arena_printf(&cli->arena,
				 "To start without them, %s. To take them along, %s",
				 how, left_advise_archive(cli, left, path));
}

/* Between a volume and a directory.  The service must not start before its files are in place: many
 * applications would offer their installer to the public. */
static const char *left_advise_copy(struct cli *cli, const struct jaco_left *left)
{
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_left_data *data = left->data;
	const struct wire_obs_engine *seen =
		cli_view(cli, &view, inventory_prefixes, NULL) < 0
			? NULL
			: jaco_liveness_topic(&view, data->node, "engine");
	const char *engine = seen && jaco_str_eq(seen->kind, "podman") ? "podman" : "docker";
	const char *copy;

	ssh_add_quoted(&path, left->is_volume ? left->now.place : data->place);
	if (left->is_volume)
		copy = jaco_arena_printf(
			&cli->arena, "d=%s; mkdir -p \"$d\" && cp -aT " VOLUME_PATH("%s") " \"$d\"",
			path.data, engine, data->place);
	else
		copy = jaco_arena_printf(&cli->arena,
					 "cp -aHT %s " VOLUME_PATH("$(%s volume create %s)"),
					 path.data, engine, engine, left->now.place);
	return jaco_arena_printf(&cli->arena, "run `jaco stop %s --wait`, then on %s `%s`, and %s",
				 left->deployment, data->node, copy,
				 left->is_volume ? "run jaco apply --no-adopt"
						      : "apply again");
}

const char *left_advise(struct cli *cli, const struct jaco_left *left, const char *accept,
			const char *adopt)
{
	const char *take;

	if (left->data->from)
		return left_advise_path(cli, left, accept);
	if (adopt && left_can_take(left))
		take = adopt;
	else if (left->is_anonymous && !left->data->former)
		take = jaco_arena_printf(&cli->arena,
					 "first apply with a new named volume at %.100s",
					 left->data->target);
	else if (left_needs_copy(left))
		take = "save it as a tar archive with jaco cp, start empty, and copy it "
		       "back" FOR_DATABASES;
	else if (left->is_volume != (left->now.mount->type == JACO_MOUNT_VOLUME))
		take = left_advise_copy(cli, left);
	else if (left->is_volume)
		take = jaco_arena_printf(&cli->arena, "give the volume name: %.100s",
					 left->data->place);
	else
		take = jaco_arena_printf(
			&cli->arena, "stop the deployment and move the data to %.100s on that node",
			left->now.mount->source);
	return jaco_arena_printf(&cli->arena, "To take the data along, %s. To start empty, %s%s",
				 take, left->is_volume ? "" : "or if you have moved the data, ",
				 accept);
}

static void left_add_path(struct cli *cli, const char *source, const char *path,
			  struct jaco_pairs *paths)
{
	*JACO_ARENA_APPEND(&cli->arena, paths->items, paths->n) = (struct jaco_pair){source, path};
	jaco_pairs_sort(paths);
}

/* An import takes the directories that docker compose uses. */
int left_recall(struct cli *cli, struct manifest_request *files,
		const struct jaco_manifest *manifest, struct jaco_err *err)
{
	static const char *const prefixes[] = {JACO_DATA_PREFIXES, NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	size_t n_before = files->kept_paths.n;
	struct jaco_data data;

	if (manifest->n_directories == 0 || files->is_imported ||
	    mounted_deployed(cli, manifest->deployment))
		return 0;
	if (deployment_view_load(cli, &view, prefixes, manifest->deployment, err) < 0)
		return jaco_err_pass(err);
	data = jaco_data_read_named(&view, manifest->deployment, &cli->arena);
	for (size_t i = 0; i < data.n; i++) {
		const struct wire_data *record = &data.v[i];
		const struct wire_data_name *name = JACO_FIND(record->names.v, record->names.n,
							      .deployment, manifest->deployment);

		if (name && name->instead && *record->place == '/' &&
		    jaco_manifest_directory(manifest, name->instead))
			left_add_path(cli, jaco_arena_strdup(&cli->arena, name->instead),
				      jaco_arena_strdup(&cli->arena, record->place),
				      &files->kept_paths);
	}
	return files->kept_paths.n > n_before;
}

bool left_take(struct cli *cli, const struct jaco_left *left, struct manifest_request *files,
	       struct wire_apply *req)
{
	if (left->is_volume)
		wire_dict_add(&req->volumes, left->now.name, left->data->place, &cli->arena);
	else
		left_add_path(cli, left->now.name, left->data->place, &files->kept_paths);
	return !left->is_volume;
}
