/* SPDX-License-Identifier: Apache-2.0
 *
 * project.c - the usage text of a command tells what its argument may be, as for completion. */
#include "cli/command/project.h"

#include <string.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/yaml.h"
#include "libjaco/model/name.h"
#include "libjaco/wire/records.h"

bool project_applies_to(const struct cli_command *command)
{
	return strstr(command->args, "/SERVICE") || strstr(command->args, "/JOB");
}

/* NULL unless this directory has a jaco.yaml that names a deployment. */
static const char *project_read_name(struct cli *cli)
{
	const char *path = access("jaco.yaml", F_OK) == 0 ? "jaco.yaml" : "jaco.yml";
	struct jaco_findings ignored = JACO_FINDINGS_INIT(&cli->arena);
	const char *text = cli_read_file(cli, path, JACO_YAML_BYTES_MAX, &JACO_ERR_INIT);
	const struct jaco_yaml_node *root =
		text ? jaco_yaml_parse(path, text, strlen(text), &cli->arena, &ignored) : NULL;
	const char *name = root ? jaco_yaml_text(root, "deployment") : NULL;

	return name && jaco_name_check_deployment(name, NULL) == 0 ? name : NULL;
}

static bool project_may_be_replica(struct cli *cli, const char *name)
{
	static const char *const prefixes[] = {"/replica/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (strchr(name, '-') == strrchr(name, '-')) /* an id has two hyphens or more */
		return false;
	if (cli_view(cli, &view, prefixes, NULL) < 0)
		return true;
	JACO_VIEW_FOREACH_RECORD(&view, "/replica/", wire_replica, replica)
		if (jaco_str_eq(replica->id, name))
			return true;
	return false;
}

static bool project_may_exist(struct cli *cli, const char *prefix, const char *name)
{
	return cli_get(cli, jaco_arena_printf(&cli->arena, "%s%s", prefix, name), false, NULL,
		       NULL) != 0;
}

/* A project often has a service of its own name.  Where a deployment alone is no valid argument,
 * that service is meant. */
static bool project_is_taken(struct cli *cli, const char *project, const char *name)
{
	const char *args = cli->command->args;

	if (jaco_str_eq(name, project) ? strstr(args, "DEPLOYMENT[") != NULL
				       : project_may_exist(cli, "/deployment/", name))
		return true;
	if (strstr(args, "NODE") && project_may_exist(cli, "/node/", name))
		return true;
	if (strstr(args, "DOMAIN") && strchr(name, '.'))
		return true;
	return project_may_be_replica(cli, name);
}

const char *project_qualify(struct cli *cli, const char *name)
{
	const char *project = strchr(name, '/') ? NULL : project_read_name(cli);
	struct wire_deployment record;

	if (!project ||
	    cli_get(cli, jaco_keys_deployment(&cli->arena, project), false, &record, NULL) <= 0 ||
	    !jaco_records_service(&record, name) || project_is_taken(cli, project, name))
		return name;
	return jaco_arena_printf(&cli->arena, "%s/%s", project, name);
}

void project_qualify_argument(struct cli *cli)
{
	bool has_kind = jaco_str_starts(cli->command->args, "[KIND]") && cli->n_args > 1;

	if (cli->n_args > 0 && !has_kind && project_applies_to(cli->command))
		cli->args[0] = project_qualify(cli, cli->args[0]);
}
