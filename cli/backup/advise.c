/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/advise.h"

#include <string.h>

#include "cli/backup/storage.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/mounts.h"
#include "libjaco/model/manifest/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/wire/records.h"

struct advice {
	struct jaco_arena *arena;
	struct jaco_strings databases;
	struct jaco_strings volumes, stopped; /* the second are copied with stopped writers */
	const char *notes;                    /* why a database gets no dump */
};

/* 1 if the cluster has backup storage, 0 if not, -1 if unknown (for example, no permission). */
static int advise_has_storage(struct cli *cli)
{
	struct wire_get req = {.key = "/deployment/" STORAGE_DEPLOYMENT};
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_got got;

	return cli_call(cli, &wire_raftd_kv_get, &req, &got, &ignored) < 0 ? -1 : got.entry != NULL;
}

static bool advise_mentions_sqlite(const struct jaco_service *service)
{
	for (size_t i = 0; i < service->environment.n; i++)
		if (strstr(service->environment.items[i].key, "SQLITE") ||
		    strstr(service->environment.items[i].value, "sqlite") ||
		    jaco_str_ends(service->environment.items[i].value, ".db"))
			return true;
	return false;
}

/* A script or a configuration file may start a replica set, which no dump restores. */
static bool advise_may_be_replica_set(const struct jaco_service *service,
				      const struct jaco_recipe *recipe)
{
	const struct jaco_argv *command = &service->command;
	bool is_hidden = service->entrypoint.n > 0 ||
			 (command->n > 0 && *command->items[0] != '-' &&
			  !jaco_str_eq(command->items[0], "mongod"));

	for (size_t i = 0; i < command->n; i++)
		is_hidden |= jaco_str_eq(command->items[i], "-f") ||
			     jaco_str_starts(command->items[i], "--config");
	return is_hidden && jaco_str_eq(recipe->type, "mongo");
}

static void advise_add_dump(struct advice *advice, const struct jaco_service *service)
{
	jaco_strings_add(advice->arena, &advice->databases, service->name);
	for (size_t i = 0; i < service->n_mounts; i++)
		if (jaco_mounts_is_outside_dump(service, &service->mounts[i]))
			jaco_strings_add(advice->arena, &advice->volumes,
					 jaco_mounts_backup_name(&service->mounts[i]));
}

static void advise_add_service(struct advice *advice, const struct jaco_service *service)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);
	bool is_database = recipe || advise_mentions_sqlite(service);
	const char *obstacle = NULL, *remedy;

	if (!jaco_recipe_find_mount(service, NULL))
		return;
	if (recipe && recipe->find_obstacle)
		obstacle = recipe->find_obstacle(service, &remedy);
	if (recipe && !obstacle && advise_may_be_replica_set(service, recipe))
		obstacle = "it may be a replica set, which cannot be restored from a dump";
	if (recipe && recipe->script && !obstacle && !jaco_recipe_is_embedded(service, recipe)) {
		if (!service->job)
			advise_add_dump(advice, service);
		return;
	}
	if (obstacle && !service->job)
		advice->notes = jaco_arena_printf(advice->arena,
						  "%s\n  # %s stops briefly for each backup: %s",
						  advice->notes, service->name, obstacle);
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		bool is_data = mount->directory || mount->type == JACO_MOUNT_VOLUME ||
			       (recipe && jaco_mounts_role(service, mount) == JACO_MOUNTS_DATA);

		if (is_data && mount->source && !mount->read_only)
			jaco_strings_add(advice->arena,
					 is_database ? &advice->stopped : &advice->volumes,
					 jaco_mounts_backup_name(mount));
	}
}

/* "\n  volumes: [data, uploads]", or "" if there are no @items. */
static const char *advise_format_list(struct jaco_arena *arena, const char *key,
				      struct jaco_strings *items)
{
	const char *text = "";

	jaco_strings_sort(items, true);
	for (size_t i = 0; i < items->n; i++)
		text = jaco_arena_printf(arena, "%s%s%s", text, i ? ", " : "", items->items[i]);
	return *text ? jaco_arena_printf(arena, "\n  %s: [%s]", key, text) : "";
}

/* The lines below backup:, or "" if the @n @services have no data. */
static const char *advise_format_parts(struct jaco_arena *arena,
				       const struct jaco_service *services, size_t n)
{
	struct advice advice = {.arena = arena, .notes = ""};
	struct jaco_strings volumes = {.n = 0};

	for (size_t i = 0; i < n; i++)
		advise_add_service(&advice, &services[i]);
	for (size_t i = 0; i < advice.volumes.n; i++)
		if (!jaco_strings_has(&advice.stopped, advice.volumes.items[i]))
			jaco_strings_add(arena, &volumes, advice.volumes.items[i]);
	for (size_t i = 0; i < advice.stopped.n; i++)
		jaco_strings_add(arena, &volumes,
				 jaco_arena_printf(arena, "{name: %s, stop: true}",
						   advice.stopped.items[i]));
	if (advice.databases.n + volumes.n == 0)
		return "";
	return jaco_arena_printf(arena, "%s%s%s",
				 advise_format_list(arena, "databases", &advice.databases),
				 advise_format_list(arena, "volumes", &volumes), advice.notes);
}

json_t *advise_list_settings(struct jaco_arena *arena, const struct jaco_manifest *manifest)
{
	json_t *out = json_object();

	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		const char *parts = service->backup ? "" : advise_format_parts(arena, service, 1);

		if (*parts)
			json_object_set_new(out, service->name, json_sprintf("backup:%s", parts));
	}
	return out;
}

static void advise_about_hidden(struct cli *cli, const struct jaco_manifest *manifest)
{
	const struct wire_deployment *record = jaco_records_deployment(manifest, &cli->arena);

	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_job *job = record->services.v[i].job;

		for (size_t k = 0; job && k < job->data.n; k++)
			if (jaco_pieces_is_hidden(job->data.v[k]))
				out_say(cli,
					"warning: JACO cannot see whether %s exists. If it is "
					"deleted, its service starts with an empty directory, "
					"which "
					"is then backed up. Keep the data in a named volume, or in "
					"a directory such as /srv/%s",
					job->data.v[k], manifest->deployment);
	}
}

void advise_backup(struct cli *cli, const struct jaco_manifest *manifest)
{
	const char *parts =
		advise_format_parts(&cli->arena, manifest->services, manifest->n_services);
	bool has_parts = false;

	for (size_t i = 0; i < manifest->n_services; i++)
		has_parts |= manifest->services[i].backup != NULL;
	if (has_parts) {
		advise_about_hidden(cli, manifest);
		if (advise_has_storage(cli) == 0)
			out_say(cli,
				"the data of %s is not backed up, because the cluster has no "
				"storage for backups. Run: jaco backup setup REPOSITORY",
				manifest->deployment);
		return;
	}
	if (manifest->has_backup || !*parts || advise_has_storage(cli) <= 0)
		return;
	out_say(cli,
		"the data of %s is not backed up. Add this to jaco.yaml, or backup: off to hide "
		"this message:\nbackup:%s",
		manifest->deployment, parts);
}
