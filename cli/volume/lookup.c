/* SPDX-License-Identifier: Apache-2.0
 *
 * lookup.c - finds the volume or directory that a user names, and the node that has it. */
#include "cli/volume/data.h"

#include <stdio.h>
#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/rules/copies.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

/* Returns "; there is shop/data, shop/more", with the names that users type, not the engine's. */
static const char *volume_list_names(struct cli *cli, const struct data_volume *asked)
{
	const struct jaco_manifest *manifest = asked->manifest;
	const char *text = "";

	for (size_t i = 0; i < manifest->n_volumes; i++)
		text = jaco_arena_printf(&cli->arena, "%s%s%s/%s", text,
					 *text ? ", " : "; available: ", asked->deployment,
					 manifest->volumes[i].name);
	for (size_t i = 0; i < manifest->n_directories; i++)
		text = jaco_arena_printf(&cli->arena, "%s%s%s/%s", text,
					 *text ? ", " : "; available: ", asked->deployment,
					 manifest->directories[i].name);
	return text;
}

/* A hint if the name is that of a host directory, as "data" is for /srv/data; else "". */
static const char *volume_hint_directory(struct cli *cli, const struct data_volume *asked)
{
	const char *ending = jaco_arena_printf(&cli->arena, "/%s", asked->name);

	for (size_t i = 0; i < asked->manifest->n_services; i++) {
		const struct jaco_service *service = &asked->manifest->services[i];

		for (size_t k = 0; k < service->n_mounts; k++)
			if (service->mounts[k].type == JACO_MOUNT_BIND &&
			    jaco_str_ends(service->mounts[k].source, ending))
				return jaco_arena_printf(
					&cli->arena,
					". %.200s is a host directory. To move it, stop %s, copy "
					"it "
					"to the same path on the other node, set hosts: for %s in "
					"jaco.yaml, apply, and start",
					service->mounts[k].source, asked->deployment,
					service->name);
	}
	return "";
}

/* Look up the engine's name for the volume in the current manifest. */
static int volume_find_engine_name(struct cli *cli, const struct jaco_view *view,
				   struct data_volume *out, struct jaco_err *err)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, out->deployment);
	const struct jaco_volume *volume;

	if (!record || record->deleting)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    out->deployment);
	if (revision_read(cli, out->deployment, record->revision, NULL, &out->manifest, err) < 0)
		return -(int)err->code;
	volume = jaco_manifest_volume(out->manifest, out->name);
	out->directory = jaco_manifest_directory(out->manifest, out->name);
	if (out->directory) {
		out->name = out->directory->name;
		return 0;
	}
	if (!volume)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no volume %s%s%s",
				    out->deployment, out->name, volume_list_names(cli, out),
				    volume_hint_directory(cli, out));
	out->engine_name = volume->engine_name;
	return 0;
}

/* The node of a replica that mounts the volume, or NULL.  Mere readers may each have an empty one,
 * so a service with data comes first.  Sets has_copies of @volume. */
static const char *volume_find_user_node(struct cli *cli, const struct jaco_view *view,
					 struct data_volume *volume)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, volume->deployment);
	const char *first = NULL, *serving = NULL, *stateful = NULL;
	struct wire_replica_row *rows;
	size_t n;

	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];

		if (!wire_strs_has(&service->volumes, volume->engine_name))
			continue;
		rows = jaco_report_replicas(view, record->name, service->name, &cli->arena, &n);
		while (n > 0 && jaco_str_eq(rows[n - 1].node, "-")) /* not scheduled yet */
			n--;
		if (n > 0 && !first)
			first = jaco_arena_strdup(&cli->arena, rows[n - 1].node);
		if (service->job)
			continue;
		if (n > 0 && !stateful && service->stateful)
			stateful = jaco_arena_strdup(&cli->arena, rows[n - 1].node);
		if (n > 0 && !serving)
			serving = rows[n - 1].node;
		volume->has_copies |= jaco_records_has_copies(service) ||
				      (n > 0 && !jaco_str_eq(serving, rows[n - 1].node));
	}
	return stateful ? stateful : first;
}

/* A volume that a user created may be in no listing; only a replica that mounts it reveals it. */
static bool volume_has_custom_name(const struct data_volume *volume)
{
	return !jaco_str_starts(volume->engine_name, "jaco_");
}

static uint64_t volume_get_bit(const struct jaco_copies *copies, const char *host)
{
	const struct jaco_copies_member *member = jaco_copies_member(copies, host);

	return member ? UINT64_C(1) << (member - copies->members) : 0;
}

/* Of several copies, choose that on --node, or else the one in use.  A volume that does not exist
 * yet belongs on the node of the replica that mounts it. */
static int volume_choose_node(struct cli *cli, const struct jaco_view *view,
			      struct data_volume *out, struct jaco_err *err)
{
	const char *wanted = cli_opt(cli, "node"), *user = volume_find_user_node(cli, view, out);
	struct jaco_copies copies = jaco_copies_read_current(
		view, jaco_keys_find_deployment(view, out->deployment), &cli->arena);
	uint64_t of_user = volume_get_bit(&copies, user), in_use, chosen;
	uint64_t all =
		jaco_copies_list_reporters(&copies, out->engine_name, JACO_CONTENT_FILLED, false) |
		(volume_has_custom_name(out) ? of_user : 0);

	in_use = all & of_user ? of_user : all & jaco_copies_find(&copies, NULL, out->engine_name);
	chosen = wanted ? all & volume_get_bit(&copies, wanted) : in_use ? in_use : all;
	if (__builtin_popcountll(chosen) > 1)
		return jaco_err_set(err, JACO_CONFLICT,
				    "%d nodes have a volume %s/%s. Choose one with --node HOST",
				    __builtin_popcountll(all), out->deployment, out->name);
	out->n_nodes = (size_t)__builtin_popcountll(all);
	out->exists = chosen != 0;
	if (chosen)
		out->node = jaco_arena_strdup(&cli->arena, jaco_copies_name_first(&copies, chosen));
	else
		out->node = wanted ? wanted : user;
	return out->node ? 0
			 : jaco_err_set(err, JACO_UNAVAILABLE,
					"no node has a volume %s/%s, and no replica uses it",
					out->deployment, out->name);
}

static int volume_find_directory(struct cli *cli, const struct jaco_view *view,
				 struct data_volume *out, struct jaco_err *err)
{
	size_t n;
	const struct wire_volume_row *rows =
		jaco_report_directories(view, out->deployment, &cli->arena, &n);

	for (size_t i = 0; i < n; i++) {
		if (!jaco_str_eq(rows[i].volume, out->directory->path))
			continue;
		if (!out->node || rows[i].used_by)
			out->node = jaco_arena_strdup(&cli->arena, rows[i].node);
		out->n_nodes++;
	}
	out->exists = out->node != NULL;
	return out->exists ? 0
			   : jaco_err_set(err, JACO_PATH_NOT_FOUND, "no node has data of %s/%s yet",
					  out->deployment, out->name);
}

int data_find_movable(struct cli *cli, const char *ref, struct data_volume *out,
		      struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	*out = (struct data_volume){.node = NULL};
	if (cli_split_ref(cli, ref, &out->deployment, &out->name, err) < 0)
		return -(int)err->code;
	if (!out->name)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not DEPLOYMENT/VOLUME",
				    ref);
	if (deployment_view_load(cli, &view, jaco_report_data_prefixes, out->deployment, err) < 0 ||
	    volume_find_engine_name(cli, &view, out, err) < 0)
		return -(int)err->code;
	return (out->directory ? volume_find_directory : volume_choose_node)(cli, &view, out, err);
}

int data_find(struct cli *cli, const char *ref, struct data_volume *out, struct jaco_err *err)
{
	if (data_find_movable(cli, ref, out, err) < 0)
		return -(int)err->code;
	if (!out->directory)
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "%s is the directory %s on %s. Copy its files with jaco cp", ref,
			    out->directory->path, out->node);
}

int data_check_single(struct cli *cli, const struct data_volume *volume, struct jaco_err *err)
{
	if (volume->n_nodes > 1 && volume->has_copies && cli_opt(cli, "node"))
		fprintf(stderr,
			"warning: replicas on other nodes than %s continue with an empty volume. "
			"Their previous ones are kept\n",
			cli_opt(cli, "node"));
	if (volume->n_nodes <= 1 || cli_opt(cli, "node"))
		return 0;
	return jaco_err_set(err, JACO_CONFLICT,
			    "%zu nodes have a volume %s/%s, and all but one would continue with an "
			    "empty volume. Choose one with --node HOST",
			    volume->n_nodes, volume->deployment, volume->name);
}

/* A writable mount of the volume as a target of jaco cp, "shop/db:/var/lib/x". */
static const char *volume_format_target(struct cli *cli, const struct data_volume *asked)
{
	const struct jaco_manifest *manifest = asked->manifest;

	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &manifest->services[i].mounts[k];

			if (!mount->read_only &&
			    jaco_str_eq(mount->engine_name, asked->engine_name))
				return jaco_arena_printf(&cli->arena, "%s/%s:%s", asked->deployment,
							 manifest->services[i].name, mount->target);
		}
	return "to a service that writes to the volume";
}

/* The compose file describes the deployment's own volumes.  It must also do for a confined token,
 * which may not query the engine, unless the volume is external. */
int data_check_local(struct cli *cli, const struct data_volume *volume, struct jaco_err *err)
{
	const struct jaco_volume *declared = jaco_manifest_volume(volume->manifest, volume->name);
	const char *own = jaco_arena_printf(&cli->arena, "jaco_%s_", volume->deployment), *server;
	struct inventory_users users = {.names = ""};

	if ((declared->is_external || !jaco_str_starts(volume->engine_name, own)) &&
	    inventory_users(cli, volume->node, volume->engine_name, false, &users, err) < 0) {
		if (err->code != JACO_PERMISSION_DENIED || declared->is_external)
			return jaco_err_pass(err);
		jaco_err_clear(err);
	}
	server = users.server ? users.server : jaco_mounts_find_server(declared);
	if (!server)
		return 0;
	return jaco_err_set(err, JACO_CONFLICT,
			    "volume %s is on a server (%s), but import only creates local volumes. "
			    "Unpack the archive to DIR, then run: jaco cp DIR/. %s",
			    volume->name, server, volume_format_target(cli, volume));
}
