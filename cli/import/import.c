/* SPDX-License-Identifier: Apache-2.0
 *
 * import.c - jaco import: lists the docker compose projects, or checks all that it is given and
 * then imports one at a time.  project.c handles each project, and stack.c Docker Swarm stacks. */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "cli/command/cli.h"
#include "cli/commands.h"
#include "cli/deploy/manifest.h"
#include "cli/image/ship.h"
#include "cli/import/import.h"
#include "cli/import/import_compare.h"
#include "cli/import/project.h"
#include "cli/import/proxy_step.h"
#include "cli/import/stack.h"
#include "cli/terminal/out.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/status/report/changes.h"

#define DOMAINS_WIDTH 200

/* The projects of one command. */
struct import {
	struct project *v;
	size_t n;
	json_t *all;               /* the engine's containers */
	json_t *owned;             /* the lists of containers that @v borrows */
	struct wire_strs names;    /* of @v */
	struct jaco_strings sites; /* domains of @v behind the proxy; without any, the project */
};

/* --- running projects --- */

static bool import_is_only_proxy(const json_t *containers, const char *project)
{
	const json_t *item;
	size_t i;

	json_array_foreach(containers, i, item)
	{
		if (jaco_str_eq(import_label(item, "project"), project) && !proxy_is_known(item))
			return false;
	}
	return true;
}

static int import_list_projects(struct cli *cli, const char *engine, struct jaco_err *err)
{
	json_auto_t *containers = import_inspect(cli, engine, "container", NULL, err);
	const char *listed = "|";
	const json_t *item;
	struct proxy proxy;
	size_t i;

	if (!containers)
		return jaco_err_pass(err);
	json_array_foreach(containers, i, item)
	{
		const char *name = import_label(item, "project");
		const char *mark = jaco_arena_printf(&cli->arena, "|%s|", name);

		if (!*name || strstr(listed, mark))
			continue;
		listed = jaco_arena_printf(&cli->arena, "%s%s|", listed, name);
		out_say(cli, "%s in %s: %s", name, import_label(item, "project.working_dir"),
			import_is_only_proxy(containers, name)
				? "JACO replaces this proxy; import the others"
				: jaco_arena_printf(&cli->arena, "jaco import %s", name));
	}
	if (stack_list(cli, engine) == 0 && !listed[1])
		out_say(cli, "there is no docker compose project or Swarm stack on this machine");
	proxy = proxy_find(cli, engine, NULL, containers);
	proxy_step_print(cli, &proxy);
	return 0;
}

/* --- the old proxy --- */

/* The projects of @import, and then the others that share a network with @proxy. */
static struct wire_strs import_list_behind(struct cli *cli, const struct import *import,
					   const json_t *proxy)
{
	struct wire_strs names = {.n = 0};
	const json_t *item;
	size_t i;

	for (i = 0; i < import->n; i++)
		wire_strs_add(&names, import->names.v[i], &cli->arena);
	json_array_foreach(import->all, i, item)
	{
		if (proxy_serves(proxy, item) &&
		    !wire_strs_has(&names, import_label(item, "project")))
			wire_strs_add(&names, import_label(item, "project"), &cli->arena);
	}
	return names;
}

/* The command caches what it reads of one deployment.  The next project must get none of that. */
static void import_clear_caches(struct cli *cli, const struct import *import)
{
	if (import->n == 1)
		return;
	cli->variables = NULL;
	cli->bundles = NULL;
	cli->deployed = NULL;
	cli->has_read_deployed = false;
}

static void import_add_sites(struct cli *cli, struct import *import, const struct project *project)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_strings *sites = &import->sites;
	struct jaco_resolved resolved;

	import_clear_caches(cli, import);
	if (manifest_resolve(cli, &project->request.files, &findings, &resolved, &JACO_ERR_INIT) <
		    0 ||
	    resolved.manifest->n_routes == 0) {
		jaco_strings_add(&cli->arena, sites, project->of.name);
		return;
	}
	for (size_t i = 0; i < resolved.manifest->n_routes; i++)
		if (!jaco_str_is_in(resolved.manifest->routes[i].domain, sites->items, sites->n))
			jaco_strings_add(&cli->arena, sites, resolved.manifest->routes[i].domain);
}

static const char *import_join(struct cli *cli, const char *const *words, size_t n)
{
	const char *text = "";

	for (size_t i = 0; i < n; i++)
		text = jaco_arena_printf(&cli->arena, "%s%s%s", text, i ? " " : "", words[i]);
	return text;
}

/* The sites are down until the proxy stops, which it cannot while it serves other projects.  The
 * warning is no part of the question, so that --yes and --dry-run show it too. */
static int import_check_outage(struct cli *cli, const struct import *import,
			       const struct project *project, struct jaco_err *err)
{
	struct wire_strs behind = import_list_behind(cli, import, project->proxy.container);
	const char *text = jaco_arena_printf(
		&cli->arena, "%s loses %s with this import, because %s", project->proxy.name,
		jaco_changes_list(import->sites.items, import->sites.n, DOMAINS_WIDTH, &cli->arena),
		project->old_proxy.obstacle);

	fflush(stdout);
	if (behind.n == import->n) {
		fprintf(stderr, "warning: %s. They will be down until JACO has ports 80 and 443\n",
			out_printable(&cli->arena, text));
		return 0;
	}
	fprintf(stderr, "To import all projects behind it at once, run: jaco import %s\n",
		out_printable(&cli->arena, import_join(cli, behind.v, behind.n)));
	return jaco_err_set(err, JACO_CONFLICT, "not imported: %s, and it still serves others",
			    text);
}

/* --- the command --- */

/* Write the jaco.yaml of @project and print its plan.  Returns 0 if it can be imported. */
static int import_check(struct cli *cli, const struct import *import, struct project *project,
			struct jaco_err *err)
{
	int rc;

	import_clear_caches(cli, import);
	rc = project_prepare(cli, project, import->all, err);
	if (rc != 0)
		return rc;
	return project_plan(cli, project, import->all, &import->names, err);
}

/* If one of several projects fails its check, each gets its previous jaco.yaml back. */
static int import_check_all(struct cli *cli, struct import *import, struct jaco_err *err)
{
	bool is_restored = true;
	size_t n = 0;
	int rc = 0;

	for (size_t i = 0; import->n > 1 && i < import->n; i++)
		if (project_save_overlay(cli, &import->v[i], err) < 0)
			return jaco_err_pass(err);
	while (rc == 0 && n < import->n)
		rc = import_check(cli, import, &import->v[n++], err);
	if (rc == 0 || import->n == 1)
		return rc;
	for (size_t i = 0; i < n; i++)
		is_restored &= project_restore_overlay(cli, &import->v[i]);
	out_say(cli, "%s failed its check, so no project is imported%s", import->names.v[n - 1],
		is_restored ? ", and their files are as before" : "");
	return rc;
}

/* Returns 1 if the import should continue. */
static int import_confirm(struct cli *cli, struct import *import, struct jaco_err *err)
{
	struct jaco_strings running = {.n = 0}, deployments = {.n = 0};
	const struct project *cut_off = NULL;
	const char *question;

	for (const struct project *project = import->v; project < import->v + import->n;
	     project++) {
		const char *names = project_running_names(cli, project);

		jaco_strings_add(&cli->arena, &deployments, project->deployment);
		if (*names)
			jaco_strings_add(&cli->arena, &running, names);
		if (project->old_proxy.obstacle) {
			import_add_sites(cli, import, project);
			cut_off = project;
		}
	}
	if (cut_off && import_check_outage(cli, import, cut_off, err) < 0)
		return jaco_err_pass(err);
	if (cli_opt(cli, "dry-run") && import->v[0].proxy.unknown)
		proxy_step_print(cli, &import->v[0].proxy);
	if (cli_opt(cli, "dry-run"))
		return 0;
	question = jaco_arena_printf(
		&cli->arena, "run %s with jaco?",
		jaco_changes_list(deployments.items, deployments.n, SIZE_MAX, &cli->arena));
	if (running.n)
		question = jaco_arena_printf(&cli->arena, "stop %s of docker compose and %s",
					     import_join(cli, running.items, running.n), question);
	return cli_confirm(cli, question, "yes", err);
}

/* One at a time, so that a failure leaves the later projects running. */
static int import_deploy_all(struct cli *cli, const struct import *import, struct jaco_err *err)
{
	const struct proxy *proxy = &import->v[0].proxy;
	size_t n = 0;
	int rc = 0;

	for (; rc == 0 && n < import->n; n++) {
		import_clear_caches(cli, import);
		rc = project_stop(cli, &import->v[n], err);
		if (rc == 0)
			rc = project_deploy(cli, &import->v[n], err);
	}
	if (n < import->n)
		out_say(cli,
			"the remaining projects are unchanged. To continue, run: jaco import %s",
			import_join(cli, import->names.v + n, import->n - n));
	if ((rc >= 0 || n > 1) &&
	    !wire_strs_has(&import->names, import_label(proxy->container, "project")))
		proxy_step_print(cli, proxy);
	return rc;
}

/* Add the compose project @name to @import.  Returns 1 if it is a Swarm stack instead. */
static int import_add(struct cli *cli, struct import *import, const char *engine, const char *name,
		      struct jaco_err *err)
{
	struct project *project = &import->v[import->n];
	json_t *containers =
		import_inspect(cli, engine, "container",
			       jaco_arena_printf(&cli->arena, PROJECT_LABEL "=%s", name), err);

	if (!containers)
		return jaco_err_pass(err);
	json_array_append_new(import->owned, containers);
	if (json_array_size(containers) == 0)
		return stack_exists(cli, engine, name)
			       ? 1
			       : jaco_err_set(err, JACO_PATH_NOT_FOUND,
					      "docker compose and docker stack have no project "
					      "%.200s on this "
					      "machine. To list them, run: jaco import",
					      name);
	*project =
		(struct project){.of = {.engine = engine, .name = name, .containers = containers}};
	if (project_read(cli, project, err) < 0)
		return jaco_err_pass(err);
	if (JACO_FIND(import->v, import->n, .deployment, project->deployment))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "two arguments would become the deployment %s",
				    project->deployment);
	wire_strs_add(&import->names, name, &cli->arena);
	import->n++;
	return 0;
}

int data_import(struct cli *cli, struct jaco_err *err)
{
	const char *engine = ship_engine(err);
	json_auto_t *owned = json_array();
	json_auto_t *all = NULL;
	struct import import = {.owned = owned};
	int rc;

	if (!engine)
		return jaco_err_pass(err);
	if (cli->n_args == 0)
		return import_list_projects(cli, engine, err);
	import.v = jaco_arena_alloc_n(&cli->arena, cli->n_args, sizeof(*import.v));
	for (size_t i = 0; i < cli->n_args; i++) {
		rc = import_add(cli, &import, engine, cli->args[i], err);
		if (rc < 0)
			return rc;
		if (rc > 0 && cli->n_args == 1)
			return stack_import(cli, engine, cli->args[i], err);
		if (rc > 0)
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"%.200s is a Swarm stack; import it in a command of its own",
				cli->args[i]);
	}
	import.all = all = import_inspect(cli, engine, "container", NULL, err);
	if (!all)
		return jaco_err_pass(err);
	rc = import_check_all(cli, &import, err);
	if (rc != 0)
		return rc;
	rc = import_confirm(cli, &import, err);
	return rc > 0 ? import_deploy_all(cli, &import, err) : rc;
}
