/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/left.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/connect/pick.h"
#include "cli/connect/ssh.h"
#include "cli/deploy/mounted.h"
#include "cli/deploy/pushed.h"
#include "cli/stream/stream.h"
#include "cli/terminal/out.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/sources.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/liveness.h"

/* jaco cp needs a running container, whose database would overwrite the files. */
#define FOR_DATABASES " (for a database, use a dump)"

#define VOLUME_PATH(name) "\"$(%s volume inspect -f {{.Mountpoint}} " name ")\""

struct left {
	const struct wire_left_data *data;
	struct jaco_use now; /* what would replace it; with data->from, it may have no mount */
	const char *deployment;
};

static bool left_is_volume(const struct left *left)
{
	return *left->data->place != '/';
}

static bool left_is_anonymous(const char *place)
{
	return jaco_str_eq(place, JACO_SOURCES_ANONYMOUS);
}

/* The old files cannot simply get the new name. */
static bool left_needs_copy(const struct left *left)
{
	return left->data->shifted || left->data->from || left_is_anonymous(left->data->place) ||
	       left_is_anonymous(left->now.place);
}

/* A volume can stand for another volume, and a relative source for any path. */
static bool left_can_take(const struct left *left)
{
	const struct jaco_use *now = &left->now;

	if (left_needs_copy(left))
		return false;
	if (now->mount->type == JACO_MOUNT_VOLUME)
		return left_is_volume(left);
	return !left_is_volume(left) && *now->name == '.' &&
	       jaco_str_eq(now->mount->source, now->place);
}

/* The service may never have started.  A directory can only be checked on its own node. */
static bool left_has_data(struct cli *cli, const struct left *left)
{
	const struct wire_left_data *data = left->data;
	struct inventory_users found;

	if (left_is_anonymous(data->place))
		return true;
	if (left_is_volume(left))
		return inventory_users(cli, data->node, data->place, false, &found, NULL) < 0 ||
		       found.exists;
	return !jaco_str_eq(data->node, mounted_find_own_node(cli)) ||
	       (mounted_has_files(data->place) && !pushed_is_committed(cli, data->place));
}

/* raftd has not heard of a volume that the user has only just created and filled. */
static bool left_has_successor(struct cli *cli, const struct left *left)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct inventory seen;

	if (left->now.mount->type != JACO_MOUNT_VOLUME ||
	    cli_view(cli, &view, inventory_prefixes, NULL) < 0)
		return false;
	seen = inventory_query(cli, &view);
	for (size_t i = 0; i < seen.n; i++)
		if (jaco_copies_is_listed(seen.v[i].volumes, left->now.place))
			return true;
	return false;
}

/* A name with ${JACO_COMMIT} asks for a new volume with each push. */
static bool left_is_for_one_push(struct cli *cli, const struct deploy_request *request,
				 const struct left *left)
{
	return pushed_checkout(cli) && request->message && left->now.kind == JACO_USE_DATA &&
	       left->now.mount->type == JACO_MOUNT_VOLUME &&
	       strstr(left->now.place, request->message);
}

/* With data->from: is it the same data, at another path?  The files do not have the engine name of
 * a volume that was moved or restored. */
static bool left_is_shifted(const struct left *left)
{
	const struct jaco_mount *mount = left->now.mount;

	return mount && (jaco_str_eq(left->data->place, jaco_pieces_place(mount)) ||
			 (left_is_volume(left) && jaco_str_eq(left->data->name, mount->source)));
}

/* With data->from: is it the anonymous volume of a service that is removed? */
static bool left_is_orphan(const struct left *left)
{
	return left->data->former && left_is_anonymous(left->data->place);
}

/* With data->from: the path whose files the service would no longer find. */
static const char *left_get_path(const struct left *left)
{
	const struct wire_left_data *data = left->data;

	return left_is_orphan(left) || left_is_shifted(left) ||
			       jaco_path_is_below(data->from, data->target)
		       ? data->from
		       : data->target;
}

/* Nodes do not report the directories inside a volume, so this reads the path as jaco cp does, up
 * to the first file.  Without a running container or the right to do so, it may have files. */
static bool left_may_have_files(struct cli *cli, const struct left *left)
{
	const char *service = left->data->former ? left->data->former : left->data->service;
	const char *ref = jaco_arena_printf(&cli->arena, "%s/%s", left->deployment, service);
	struct wire_exec_open open = {.path = left_get_path(left), .follow = true};
	struct channel channel;
	struct tar_reader reader = {.read = stream_read_channel, .ctx = &channel};
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_replica_row row;
	int rc;

	if (!*open.path || pick_container(cli, ref, false, &row, &err) < 0)
		return true;
	open.node = row.node;
	open.replica = row.id;
	rc = channel_open_separate(&channel, cli, &open, &err);
	if (rc >= 0)
		do
			rc = tar_next(&reader, &err);
		while (rc > 0 && reader.entry.kind == TAR_DIR);
	channel_close(&channel);
	return rc != 0 && rc != -JACO_PATH_NOT_FOUND;
}

static bool left_needs_decision(struct cli *cli, const struct left *left)
{
	return left_has_data(cli, left) &&
	       (left->data->from ? left_may_have_files(cli, left) : !left_has_successor(cli, left));
}

static const char *left_name_from(const struct left *left)
{
	return *left->data->from ? left->data->from : "the VOLUME of its image";
}

static const char *left_name_mount(struct cli *cli, const struct jaco_use *now)
{
	if (now->kind == JACO_USE_COPY)
		return "a copy of your directory";
	if (!now->name || left_is_anonymous(now->name))
		return "a new anonymous volume";
	return jaco_arena_printf(&cli->arena, "%s%.100s",
				 now->mount->type == JACO_MOUNT_VOLUME ? "volume " : "", now->name);
}

static const char *left_describe_path(struct cli *cli, const struct left *left)
{
	const struct wire_left_data *data = left->data;
	const char *old =
		left_is_anonymous(data->place)
			? "an anonymous volume"
			: jaco_arena_printf(&cli->arena, "%s%.100s",
					    left_is_volume(left) ? "volume " : "", data->name);
	const char *why =
		left_is_shifted(left)
			? jaco_arena_printf(&cli->arena, "%s moves to %.100s", old, data->target)
			: jaco_arena_printf(&cli->arena, "they are in %s on %s, and %s hides them",
					    old, data->node, left_name_mount(cli, &left->now));

	if (left_is_orphan(left))
		return jaco_arena_printf(&cli->arena,
					 "%s/%s would leave its data in the anonymous volume at "
					 "%.100s on %s, and the new service %s would not get it",
					 left->deployment, data->former, left_name_from(left),
					 data->node, data->service);
	return jaco_arena_printf(&cli->arena, "%s/%s would no longer find its files in %.100s: %s",
				 left->deployment, data->service, left_get_path(left), why);
}

/* An archive keeps the owners, also that of @path itself. */
static const char *left_advise_archive(struct cli *cli, const struct left *left, const char *path)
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
static const char *left_advise_path(struct cli *cli, const struct left *left, const char *how)
{
	const struct wire_left_data *data = left->data;
	const char *path = left_get_path(left);

	if (left_is_orphan(left))
		return jaco_arena_printf(&cli->arena,
					 "To take it along, first apply %s with a new named volume "
					 "at %.100s. To start without it, %s --no-adopt",
					 data->former, left_name_from(left), how);
	if (left_is_shifted(left))
		return jaco_arena_printf(&cli->arena,
					 "To keep them in place, mount it at %.100s again. If the "
					 "service expects them in %.100s, %s --no-adopt",
					 path, data->target, how);
	if (left_is_anonymous(data->place) && jaco_str_eq(path, data->from))
		return jaco_arena_printf(
			&cli->arena,
			"To take them along, undo this change and mount a volume with "
			"a new name at %.100s. To start without them, %s --no-adopt",
			path, how);
	return jaco_arena_printf(&cli->arena,
				 "To start without them, %s --no-adopt. To take them along, %s",
				 how, left_advise_archive(cli, left, path));
}

/* The cluster has no record of an absolute path, so it may have files. */
static const char *left_describe(struct cli *cli, const struct left *left)
{
	const struct wire_left_data *data = left->data;
	const struct jaco_use *now = &left->now;
	const char *kind = *now->name == '/' ? "" : "an empty ", *name = now->name;
	const char *old = jaco_arena_printf(&cli->arena, "%s%.150s",
					    left_is_volume(left) ? "volume " : "", data->place);

	if (left_is_anonymous(data->place))
		old = jaco_arena_printf(&cli->arena, "the anonymous volume at %.150s",
					data->target);
	if (left_is_anonymous(now->place)) {
		kind = "an empty anonymous volume at ";
		name = data->target;
	} else if (now->mount->type == JACO_MOUNT_VOLUME) {
		kind = "an empty volume ";
		name = jaco_str_eq(now->name, data->name) ? now->place : now->name;
	} else if (!jaco_str_eq(now->place, now->mount->source)) {
		name = now->mount->source;
	}
	return jaco_arena_printf(
		&cli->arena, "%s/%s would start with %s%.100s%s, and leave its data in %s on %s",
		left->deployment, data->service, kind, name, *kind ? "" : ", which may be empty",
		old, data->node);
}

/* Between a volume and a directory.  The service must not start before its files are in place: many
 * applications would offer their installer to the public. */
static const char *left_advise_copy(struct cli *cli, const struct left *left)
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

	ssh_add_quoted(&path, left_is_volume(left) ? left->now.place : data->place);
	if (left_is_volume(left))
		copy = jaco_arena_printf(
			&cli->arena, "d=%s; mkdir -p \"$d\" && cp -aT " VOLUME_PATH("%s") " \"$d\"",
			path.data, engine, data->place);
	else
		copy = jaco_arena_printf(&cli->arena,
					 "cp -aHT %s " VOLUME_PATH("$(%s volume create %s)"),
					 path.data, engine, engine, left->now.place);
	return jaco_arena_printf(&cli->arena, "run `jaco stop %s --wait`, then on %s `%s`, and %s",
				 left->deployment, data->node, copy,
				 left_is_volume(left) ? "run jaco apply --no-adopt"
						      : "apply again");
}

/* A push and the dashboard have no options, and jaco diff lacks these. */
static const char *left_advise(struct cli *cli, const struct left *left, bool dry_run)
{
	bool has_options = !pushed_checkout(cli) && !getenv("JACO_NO_FILES");
	const char *how = dry_run ? "run jaco apply" : "add";
	const char *take,
		*empty = jaco_arena_printf(&cli->arena, "To start empty, %s --no-adopt", how);

	if (left->data->from)
		return left_advise_path(cli, left, has_options ? how : "run jaco apply");
	if (!has_options)
		empty = "To start empty, first deploy once without that mount";
	else if (!left_is_volume(left))
		empty = jaco_arena_printf(
			&cli->arena, "To start empty, or if you have moved the data, %s --no-adopt",
			how);
	if (has_options && left_can_take(left))
		take = jaco_arena_printf(&cli->arena, "%s --adopt", how);
	else if (left_is_anonymous(left->data->place) && !left->data->former)
		take = jaco_arena_printf(&cli->arena,
					 "first apply with a new named volume at %.100s",
					 left->data->target);
	else if (left_needs_copy(left))
		take = "save it as a tar archive with jaco cp, start empty, and copy it "
		       "back" FOR_DATABASES;
	else if (left_is_volume(left) != (left->now.mount->type == JACO_MOUNT_VOLUME))
		take = left_advise_copy(cli, left);
	else if (left_is_volume(left))
		take = jaco_arena_printf(&cli->arena, "give the volume name: %.100s",
					 left->data->place);
	else
		take = jaco_arena_printf(
			&cli->arena, "stop the deployment and move the data to %.100s on that node",
			left->now.mount->source);
	return jaco_arena_printf(&cli->arena, "To take the data along, %s. %s", take, empty);
}

/* A command must not be cut, and a hint or even an error may be too short for it. */
static int left_refuse(struct cli *cli, const char *what, const char *advice, struct jaco_err *err)
{
	if (strlen(what) + strlen(advice) + sizeof("not applied: . ") > sizeof(err->text)) {
		fprintf(stderr, "%s.\n", out_printable(&cli->arena, advice));
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "not applied: %s", what);
	}
	if (strlen(advice) >= sizeof(err->details->value))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "not applied: %s. %s", what,
				    advice);
	jaco_err_set(err, JACO_VALIDATION_FAILED, "not applied: %s", what);
	jaco_err_detail(err, "hint", "%s", advice);
	return jaco_err_pass(err);
}

/* Returns 1 to take the data along, 0 to start empty.  An option decides for all data, so after
 * the first error (@has_failed), it prints a warning for each further mount. */
static int left_decide(struct cli *cli, const struct left *left, struct adopt_choice choice,
		       bool dry_run, bool has_failed, struct jaco_err *err)
{
	const char *what =
		left->data->from ? left_describe_path(cli, left) : left_describe(cli, left);

	if (choice.is_accepted && left_can_take(left))
		return 1;
	if (dry_run || has_failed) {
		if (!cli->is_quiet && cli->format == CLI_TABLE)
			fprintf(stderr, "warning: %s%s\n", out_printable(&cli->arena, what),
				has_failed ? ""
					   : out_printable(&cli->arena,
							   jaco_arena_printf(
								   &cli->arena,
								   ", so jaco apply will stop. %s",
								   left_advise(cli, left, true))));
		return 0;
	}
	if (isatty(STDIN_FILENO) && cli->is_tty && !choice.is_accepted) {
		printf("%s.\n", out_printable(&cli->arena, what));
		if (left_can_take(left) &&
		    cli_confirm(cli, "Take the data along?", "adopt", err) > 0)
			return 1;
		if (cli_confirm(cli, left->data->from ? "Apply anyway?" : "Start empty?",
				"no-adopt", err) > 0)
			return 0;
	}
	return left_refuse(cli, what, left_advise(cli, left, false), err);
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
	struct wire_range req = {
		.prefix = jaco_keys_volume(
			&cli->arena,
			jaco_arena_printf(&cli->arena,
					  "%s/" JACO_DIRECTORY_MARK JACO_DIRECTORY_MARK,
					  manifest->deployment))};
	size_t n_before = files->kept_paths.n;
	struct wire_ranged got;

	if (manifest->n_directories == 0 || files->is_imported ||
	    mounted_deployed(cli, manifest->deployment))
		return 0;
	if (cli_call(cli, &wire_raftd_kv_range, &req, &got, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < got.entries.n; i++) {
		const struct wire_bin *value = &got.entries.v[i].value;
		struct wire_kept_volume kept;

		if (jaco_unpack(&wire_kept_volume_desc, value->data, value->n, &cli->arena, &kept,
				err) < 0)
			return jaco_err_pass(err);
		if (kept.instead && *kept.engine_name == '/' &&
		    jaco_manifest_directory(manifest, kept.instead))
			left_add_path(cli, kept.instead, kept.engine_name, &files->kept_paths);
	}
	return files->kept_paths.n > n_before;
}

static bool left_has_new_mount(const struct jaco_service *before, const struct jaco_service *now)
{
	for (size_t i = 0; i < now->n_mounts; i++) {
		const struct jaco_mount *mount = &now->mounts[i];
		const struct jaco_mount *old =
			JACO_FIND(before->mounts, before->n_mounts, .target, mount->target);

		if (!old || old->type != mount->type ||
		    !jaco_str_eq(jaco_pieces_place(old), jaco_pieces_place(mount)))
			return true;
	}
	return false;
}

/* Only the cluster knows what exists, but most applies need not ask it. */
static bool left_is_possible(struct cli *cli, const struct jaco_manifest *manifest)
{
	const struct jaco_manifest *old = mounted_deployed(cli, manifest->deployment);

	for (size_t i = 0; old && i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		const struct jaco_service *before = jaco_manifest_service(old, service->name);

		if (!service->job && (!before || left_has_new_mount(before, service)))
			return true;
	}
	return false;
}

int left_offer(struct cli *cli, struct deploy_request *request,
	       const struct jaco_manifest *manifest, struct wire_apply *req, struct jaco_err *err)
{
	struct jaco_pairs *paths = &request->files.kept_paths;
	size_t n_paths = paths->n;
	struct wire_apply trial = *req;
	struct wire_applied got;
	bool has_failed = false;

	if (request->adopt.is_declined || !left_is_possible(cli, manifest))
		return 0;
	trial.dry_run = true;
	trial.plan = NULL;
	if (cli_call(cli, &wire_raftd_deploy_apply, &trial, &got, err) < 0)
		return jaco_err_pass(err);
	if (got.left.n == JACO_SOURCES_LEFT_MAX && !req->dry_run)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "not applied: rename fewer than %d mounts at a time",
				    JACO_SOURCES_LEFT_MAX);
	for (size_t i = 0; i < got.left.n; i++) {
		const struct wire_left_data *data = &got.left.v[i];
		struct left left = {
			.data = data,
			.now = jaco_sources_get_data(manifest,
						     jaco_manifest_service(manifest, data->service),
						     data->target),
			.deployment = manifest->deployment};
		int rc;

		if ((left.now.kind != JACO_USE_DATA && !data->from) ||
		    left_is_for_one_push(cli, request, &left) || !left_needs_decision(cli, &left))
			continue;
		rc = left_decide(cli, &left, request->adopt, req->dry_run, has_failed, err);
		has_failed |= rc < 0;
		if (rc > 0 && left_is_volume(&left))
			wire_dict_add(&req->volumes, left.now.name, data->place, &cli->arena);
		else if (rc > 0)
			left_add_path(cli, left.now.name, data->place, paths);
	}
	return has_failed ? jaco_err_pass(err) : paths->n > n_paths;
}
