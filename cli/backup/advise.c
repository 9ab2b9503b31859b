/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/advise.h"

#include "cli/terminal/out.h"
#include "cli/volume/protection.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/wire/records.h"

/* The lines below backup: for the data of @service, or "".  In a stored revision, an absolute path
 * may be a part of a checkout, so it counts only @with_paths, or for a database. */
static const char *advise_format_parts(struct jaco_arena *arena,
				       const struct jaco_manifest *manifest,
				       const struct jaco_service *service, bool with_paths)
{
	const char *dump = "", *volumes = "", *why;
	struct jaco_strings names = {.n = 0};

	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		enum jaco_protect_way way = jaco_protect_choose(manifest, service, mount, &why);
		const char *name = jaco_mounts_backup_name(mount);

		if (way == JACO_PROTECT_DUMP)
			dump = jaco_arena_printf(arena, "\n  databases: [%s]", service->name);
		if (way <= JACO_PROTECT_DUMP || jaco_strings_has(&names, name) ||
		    (way == JACO_PROTECT_FILES && !jaco_pieces_name(mount) && !with_paths))
			continue;
		volumes = jaco_arena_printf(arena, "%s%s{name: %s, stop: auto}", volumes,
					    names.n ? ", " : "", name);
		jaco_strings_add(arena, &names, name);
	}
	return names.n ? jaco_arena_printf(arena, "%s\n  volumes: [%s]", dump, volumes) : dump;
}

json_t *advise_list_settings(struct jaco_arena *arena, const struct jaco_manifest *manifest)
{
	json_t *out = json_object();

	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		const char *parts = advise_format_parts(arena, manifest, service, false);

		if (*parts)
			json_object_set_new(out, service->name, json_sprintf("backup:%s", parts));
	}
	return out;
}

static void advise_about_path(struct cli *cli, const char *deployment, const char *path)
{
	if (jaco_pieces_is_hidden(path))
		out_say(cli,
			"warning: %s is in a temporary directory, which JACO does not monitor. If "
			"it "
			"is deleted, its service starts empty, and the empty data is backed up. "
			"Use "
			"a named volume, or a directory such as /srv/%s",
			path, deployment);
}

static void advise_about_hidden(struct cli *cli, const struct jaco_manifest *manifest,
				const struct wire_applied *got)
{
	const struct wire_deployment *record = jaco_records_deployment(manifest, &cli->arena);

	for (size_t i = 0; i < got->protection.n; i++)
		if (got->protection.v[i].backup)
			advise_about_path(cli, got->deployment, got->protection.v[i].place);
	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_job *job = record->services.v[i].job;

		for (size_t k = 0; job && k < job->data.n; k++)
			advise_about_path(cli, got->deployment, job->data.v[k]);
	}
}

bool advise_storage(struct cli *cli, const struct jaco_manifest *manifest,
		    const struct wire_applied *got)
{
	bool has_parts = false;

	for (size_t i = 0; i < manifest->n_services; i++)
		has_parts |= manifest->services[i].backup != NULL;
	for (size_t i = 0; i < got->protection.n; i++)
		has_parts |= got->protection.v[i].backup != NULL;
	if (has_parts && protection_has_storage(cli) == 0)
		out_say(cli,
			"the data of %s is not backed up, because the cluster has no storage for "
			"backups. Run: jaco backup setup REPOSITORY",
			manifest->deployment);
	return has_parts;
}

void advise_backup(struct cli *cli, const struct jaco_manifest *manifest,
		   const struct wire_applied *got)
{
	bool has_data = false;

	for (size_t i = 0; i < manifest->n_services; i++)
		has_data |= *advise_format_parts(&cli->arena, manifest, &manifest->services[i],
						 true) != 0;
	if (advise_storage(cli, manifest, got)) {
		advise_about_hidden(cli, manifest, got);
	} else if (has_data && !manifest->has_backup && !manifest->is_protected &&
		   protection_has_storage(cli) > 0) {
		out_say(cli,
			"the data of %s is not backed up. Add this to jaco.yaml, or backup: off to "
			"hide this message:\nprotect: true",
			manifest->deployment);
	}
}
