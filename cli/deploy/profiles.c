/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/profiles.h"

#include <stdio.h>

#include "cli/deploy/pushed.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/keep.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/wire/records.h"

static struct jaco_strings profiles_list_forgotten(struct cli *cli,
						   const struct jaco_resolved *files,
						   const struct wire_deployment *deployed)
{
	struct jaco_strings names = {.n = 0};

	for (size_t i = 0; i < files->unchosen.n && !deployed->deleting; i++) {
		const char *name = files->unchosen.items[i];
		const struct wire_service *service = jaco_records_service(deployed, name);

		if (service && !service->job && !jaco_manifest_service(files->manifest, name))
			jaco_strings_add(&cli->arena, &names, name);
	}
	return names;
}

/* The hash of the plan for @files; NULL after an error. */
static const char *profiles_plan(struct cli *cli, const struct jaco_resolved *files, bool pulls,
				 struct jaco_err *err)
{
	struct wire_apply req = {.jaco = {files->jaco.data, files->jaco.n},
				 .compose = {files->compose.data, files->compose.n},
				 .pull = pulls,
				 .dry_run = true};
	struct wire_applied got;

	JACO_SET(&req, apply, renamed, files->original != NULL);
	if (cli_call(cli, &wire_raftd_deploy_apply, &req, &got, err) < 0)
		return NULL;
	return got.plan ? got.plan : "";
}

static bool profiles_is_removal_asked(struct cli *cli, const struct jaco_resolved *files)
{
	const char *shown = cli_opt(cli, "plan"), *removal;

	if (!shown)
		return cli_opt(cli, "yes") != NULL;
	removal = profiles_plan(cli, files, cli_opt(cli, "pull") != NULL, &JACO_ERR_INIT);
	return removal && jaco_str_starts(removal, shown);
}

/* Add the services @names of @revision to @files, or return why they cannot stay. */
static const char *profiles_add(struct cli *cli, const struct wire_revision *revision,
				const struct jaco_strings *names, struct jaco_resolved *files)
{
	struct jaco_document deployed = {"deployed compose.yaml", revision->compose.data,
					 revision->compose.n};
	struct jaco_resolved with = *files;
	struct jaco_err why = JACO_ERR_INIT;

	if (jaco_keep_services(&with, &deployed, names, &cli->arena, &why) < 0)
		return jaco_arena_strdup(&cli->arena, why.text);
	/* A passing fault must not remove a service.  So these plans leave out --pull, and the
	 * second attempt rules out an election. */
	if (!profiles_plan(cli, &with, false, &JACO_ERR_INIT) &&
	    profiles_plan(cli, files, false, &JACO_ERR_INIT) &&
	    !profiles_plan(cli, &with, false, &why)) {
		manifest_relocate(&with, &why);
		return jaco_arena_strdup(&cli->arena, why.text);
	}
	*files = with;
	return NULL;
}

/* Add as many of @names as can stay, and give each of the others its entry in @obstacles.  One
 * service may need another, so the rest get a further turn after each success. */
static void profiles_add_most(struct cli *cli, const struct wire_revision *revision,
			      const struct jaco_strings *names, struct jaco_resolved *files,
			      const char **obstacles)
{
	const char *common = profiles_add(cli, revision, names, files);
	bool is_growing = names->n > 1;

	for (size_t i = 0; i < names->n; i++)
		obstacles[i] = common;
	while (is_growing) {
		is_growing = false;
		for (size_t i = 0; i < names->n; i++) {
			struct jaco_strings one = {.items = &names->items[i], .n = 1};

			if (!obstacles[i])
				continue;
			obstacles[i] = profiles_add(cli, revision, &one, files);
			is_growing |= !obstacles[i];
		}
	}
}

static void profiles_warn(struct cli *cli, const char *name, const char *obstacle)
{
	if (obstacle)
		fprintf(stderr,
			"warning: the plan removes %s, whose profile is not chosen. The service "
			"cannot stay: %s\n",
			name, out_printable(&cli->arena, obstacle));
	else if (!cli->is_quiet && cli->format == CLI_TABLE)
		fprintf(stderr,
			"warning: %s stays as it is deployed, because its profile is not chosen. "
			"To update it, add --profile. To remove it, run jaco apply --yes\n",
			name);
}

int profiles_keep(struct cli *cli, struct manifest_request *request, struct jaco_resolved *files,
		  struct jaco_err *err)
{
	const char **obstacles;
	const struct jaco_manifest *manifest;
	struct wire_deployment deployed;
	struct wire_revision revision;
	struct jaco_strings names;
	struct wire_caller caller;
	int rc;

	if (files->unchosen.n == 0 || files->manifest->preview_of || pushed_checkout(cli))
		return 0;
	rc = revision_find(cli, files->manifest->deployment, true, &deployed, err);
	if (rc <= 0)
		return rc;
	names = profiles_list_forgotten(cli, files, &deployed);
	if (names.n == 0 || profiles_is_removal_asked(cli, files))
		return 0;
	obstacles = jaco_arena_alloc_n(&cli->arena, names.n, sizeof(*obstacles));
	for (size_t i = 0; i < names.n; i++)
		obstacles[i] = "a read-only token cannot read its definition. An apply without "
			       "--plan keeps it";
	if (cli_call(cli, &wire_raftd_token_self, NULL, &caller, NULL) < 0 || !caller.read_only) {
		if (revision_read(cli, deployed.name, deployed.revision, &revision, &manifest,
				  err) < 0)
			return jaco_err_pass(err);
		profiles_add_most(cli, &revision, &names, files, obstacles);
	}
	for (size_t i = 0; i < names.n && !request->has_warned_of_profiles; i++)
		profiles_warn(cli, names.items[i], obstacles[i]);
	request->has_warned_of_profiles = true;
	return 0;
}
