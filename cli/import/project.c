/* SPDX-License-Identifier: Apache-2.0
 *
 * project.c - turns one docker compose project into a deployment.
 *
 * The containers' labels name the project's directory and files.  jaco apply does the rest,
 * including the data; this file only stops the running containers, which hold the ports. */
#include "cli/import/project.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/command/cli.h"
#include "cli/command/program.h"
#include "cli/commands.h"
#include "cli/deploy/manifest.h"
#include "cli/deploy/routes.h"
#include "cli/import/import.h"
#include "cli/import/anonymous.h"
#include "cli/import/import_compare.h"
#include "cli/import/networks.h"
#include "cli/import/proxy_routes.h"
#include "cli/terminal/out.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

#define SHORT_ID_DIGITS 12
#define OVERLAY_MAX     (4u << 20)

int project_read(struct cli *cli, struct project *out, struct jaco_err *err)
{
	const json_t *first = json_array_get(out->of.containers, 0);

	out->deployment = inventory_deployment_name(cli, out->of.name);
	out->dir = import_label(first, "project.working_dir");
	out->files = import_label(first, "project.config_files");
	out->env_files = import_label(first, "project.environment_file");
	out->options = "";
	if (*out->dir == '/' && access(out->dir, R_OK | X_OK) == 0)
		return 0;
	return jaco_err_set(err, JACO_PATH_NOT_FOUND,
			    "%s was started in \"%.400s\", which does not exist on this machine",
			    out->of.name, out->dir);
}

/* --- project data --- */

static int project_check_data(struct cli *cli, const struct project *project, struct jaco_err *err)
{
	const char *filter = jaco_arena_printf(&cli->arena, PROJECT_LABEL "=%s", project->of.name);
	const char *const argv[] = {project->of.engine, "volume", "ls", "-q",
				    "--filter",         filter,   NULL};
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (import_read(argv, &text, err) < 0)
		return jaco_err_pass(err);
	return import_check_data(cli, jaco_arena_strdup(&cli->arena, jaco_buf_str(&text)), err);
}

static bool import_has_writable_mount(const json_t *container)
{
	const json_t *mount;
	size_t i;

	json_array_foreach(json_object_get(container, "Mounts"), i, mount)
	{
		if (json_is_true(json_object_get(mount, "RW")))
			return true;
	}
	return false;
}

/* Data may be named after the host name that the engine chose.  Any other one is in the files. */
static void project_keep_hostnames(struct cli *cli, struct project *project)
{
	const json_t *item;
	size_t i;

	json_array_foreach(project->of.containers, i, item)
	{
		const char *name = import_text(import_get(item, "Config"), "Hostname");
		const char *service = import_label(item, "service");

		if (strlen(name) != SHORT_ID_DIGITS ||
		    !jaco_str_starts(import_text(item, "Id"), name) || import_is_one_off(item) ||
		    !import_has_writable_mount(item) ||
		    import_count_replicas(&project->of, service) > 1)
			continue;
		wire_dict_add(&project->request.hostnames, service, name, &cli->arena);
		out_say(cli, "%s keeps its host name %s", service, name);
	}
}

/* --- project files --- */

/* Writes in place, which keeps the owner, the mode and a symbolic link. */
static bool project_write_overlay(const char *path, const char *text)
{
	FILE *file = fopen(path, "we");
	bool is_written;

	if (!file)
		return false;
	is_written = fputs(text, file) >= 0;
	return fclose(file) == 0 && is_written;
}

/* The compose file that jaco apply finds by default in the project directory, or NULL. */
static const char *project_default_file(struct cli *cli, const struct project *project)
{
	static const char *const names[] = {"compose.yaml", "compose.yml", "docker-compose.yaml",
					    "docker-compose.yml"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++) {
		const char *path = jaco_arena_printf(&cli->arena, "%s/%s", project->dir, names[i]);

		if (access(path, F_OK) == 0)
			return path;
	}
	return NULL;
}

static void project_add_option(struct cli *cli, struct project *project, const char *name,
			       struct jaco_strings *list, const char *value)
{
	jaco_strings_add(&cli->arena, list, value);
	project->options =
		jaco_arena_printf(&cli->arena, "%s --%s %s", project->options, name, value);
}

static const char *project_path(struct cli *cli, const struct project *project, const char *file)
{
	return *file == '/' ? file : jaco_arena_printf(&cli->arena, "%s/%s", project->dir, file);
}

static void project_add_file_options(struct cli *cli, struct project *project)
{
	char *files = jaco_arena_strdup(&cli->arena, project->files), *save = NULL;
	char *env_files = jaco_arena_strdup(&cli->arena, project->env_files);
	bool is_one = !strchr(files, ',');

	for (char *file = strtok_r(files, ",", &save); file; file = strtok_r(NULL, ",", &save)) {
		const char *path = project_path(cli, project, file);

		if (!is_one || !jaco_str_eq(path, project_default_file(cli, project)))
			project_add_option(cli, project, "compose",
					   &project->request.files.compose_paths, path);
	}
	for (char *file = strtok_r(env_files, ",", &save); file; file = strtok_r(NULL, ",", &save))
		project_add_option(cli, project, "env-file", &project->request.files.env_files,
				   project_path(cli, project, file));
}

static bool project_has_service(const struct project *project, const char *service)
{
	const json_t *item;
	size_t i;

	json_array_foreach(project->of.containers, i, item)
	{
		if (jaco_str_eq(import_label(item, "service"), service))
			return true;
	}
	return false;
}

static bool project_runs_profile(const struct project *project, struct jaco_strings of,
				 const char *profile)
{
	for (size_t i = 0; i < of.n; i += 2)
		if (strcmp(of.items[i + 1], profile) == 0 &&
		    !project_has_service(project, of.items[i]))
			return false;
	return *profile;
}

static bool profile_is_first_use(struct jaco_strings of, size_t at)
{
	for (size_t i = 0; i < at; i += 2)
		if (strcmp(of.items[i + 1], of.items[at + 1]) == 0)
			return false;
	return true;
}

/* Compose does not record the enabled profiles; infer those whose services all have containers. */
static void project_infer_profiles(struct cli *cli, struct project *project)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_err ignored = JACO_ERR_INIT; /* the next read reports it */
	struct jaco_strings of = {.n = 0};
	struct jaco_resolved all;
	struct manifest_request files = project->request.files;

	jaco_strings_add(&cli->arena, &files.profiles, "*");
	if (manifest_resolve(cli, &files, &findings, &all, &ignored) == 0)
		of = all.profiles;
	for (size_t i = 0; i < of.n; i += 2)
		if (profile_is_first_use(of, i) &&
		    project_runs_profile(project, of, of.items[i + 1]))
			project_add_option(cli, project, "profile",
					   &project->request.files.profiles, of.items[i + 1]);
}

/* Volumes are adopted by name, so files that name another volume would start an empty database. */
static int project_check_files(struct cli *cli, const struct project *project,
			       const struct jaco_manifest **out, struct jaco_err *err)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_resolved resolved;
	int rc = manifest_resolve(cli, &project->request.files, &findings, &resolved, err);

	if (rc < 0)
		return manifest_refuse(cli, &findings, "not imported", err);
	*out = resolved.manifest;
	findings = (struct jaco_findings)JACO_FINDINGS_INIT(&cli->arena);
	if (!jaco_str_eq(resolved.manifest->deployment, project->deployment))
		jaco_findings_error(&findings, JACO_CONFLICT,
				    (struct jaco_pos){.file = resolved.jaco.name}, "deployment",
				    jaco_arena_printf(&cli->arena, "write \"deployment: %s\"",
						      project->deployment),
				    "it differs from the name of the project, so the volumes of "
				    "the project would not be used");
	import_compare(&project->of, resolved.manifest, &findings);
	rc = jaco_findings_to_err(&findings, err);
	return rc < 0 ? manifest_refuse(
				cli, &findings,
				"not imported: the files differ from the running containers", err)
		      : 0;
}

/* --- routes --- */

static bool project_publishes(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_ports; k++)
			if (manifest->services[i].ports[k].published)
				return true;
	return false;
}

static void project_note_no_route(struct cli *cli, const struct project *project)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_resolved resolved;
	int rc = manifest_resolve(cli, &project->request.files, &findings, &resolved,
				  &JACO_ERR_INIT);

	if (rc < 0 || resolved.manifest->n_routes > 0 ||
	    (!project->proxy.name && project_publishes(resolved.manifest)))
		return;
	out_say(cli, "note: no domain leads to %s. If it is a website, add its route to %s:",
		project->deployment, project->request.files.path);
	out_say(cli, "  routes:");
	out_say(cli, "    - {domain: DOMAIN, service: %s, port: PORT}",
		resolved.manifest->n_services == 1 ? resolved.manifest->services[0].name
						   : "SERVICE");
}

/* --- the old proxy --- */

static bool project_tells_traefik(const struct project *project, const struct jaco_service *service)
{
	const json_t *proxy = project->proxy.container, *word;
	bool has_labels = false;
	size_t i;

	json_array_foreach(json_object_get(proxy, "Args"), i, word)
	{
		if (json_is_string(word) && strcasestr(json_string_value(word), "docker.network"))
			return true;
	}
	for (i = 0; i < service->labels.n; i++)
		has_labels |= jaco_str_starts(service->labels.items[i].key, "traefik.http.");
	return !has_labels || jaco_pairs_get(&service->labels, "traefik.docker.network");
}

/* The service gets further networks, of which Traefik would choose any. */
static int project_check_traefik(const struct project *project, struct jaco_err *err)
{
	const struct old_proxy *plan = &project->old_proxy;

	if (!strstr(import_text(project->proxy.container, "Config/Image"), "traefik"))
		return 0;
	for (size_t i = 0; i < plan->services.n; i++) {
		const struct jaco_service *service =
			jaco_manifest_service(project->manifest, plan->services.items[i]);

		if (service && !project_tells_traefik(project, service))
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"not imported: %s could lose %s. In the compose file, give "
				"that service the label traefik.docker.network=%s",
				project->proxy.name, service->name, plan->networks.items[i]);
	}
	return 0;
}

/* The proxy reaches it by its name, or at a port that is published on one address. */
static bool project_is_reached(const struct project *project, const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_ports; i++)
		if (service->ports[i].mode == JACO_PORT_HOST)
			return true;
	return jaco_strings_has(&project->old_proxy.services, service->name);
}

/* Entries of jaco.yaml for the services behind the proxy that nothing else keeps on @node. */
static const char *project_list_pins(struct cli *cli, const struct project *project,
				     const char *node)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_resolved resolved;
	const char *pins = "";

	if (manifest_resolve(cli, &project->request.files, &findings, &resolved, &JACO_ERR_INIT) <
	    0)
		return pins; /* the plan reports it */
	for (size_t i = 0; i < resolved.manifest->n_services; i++) {
		const struct jaco_service *service = &resolved.manifest->services[i];

		if (project_is_reached(project, service) && !service->placement_is_set &&
		    !service->is_stateful && !service->job)
			pins = jaco_arena_printf(
				&cli->arena,
				"%s  - {name: \"%s\", placement: hosts, hosts: [\"%s\"]}\n", pins,
				service->name, node);
	}
	return pins;
}

/* The proxy reaches only containers of its own node. */
static int project_pin_services(struct cli *cli, const struct project *project,
				struct jaco_err *err)
{
	const struct wire_cluster_info *info = project->proxy.is_up ? cli_cluster(cli, NULL) : NULL;
	const char *pins =
		info && info->members.n > 1 ? project_list_pins(cli, project, info->host) : "";
	const char *path = project->request.files.path, *text;
	jaco_auto(jaco_buf) struct jaco_buf now = JACO_BUF_INIT;

	if (!*pins)
		return 0;
	text = cli_read_file(cli, path, OVERLAY_MAX, err);
	if (!text)
		return jaco_err_pass(err);
	if (jaco_str_starts(text, "services") || strstr(text, "\nservices") ||
	    !(jaco_str_starts(text, "deployment:") || strstr(text, "\ndeployment:"))) {
		fprintf(stderr, "Add this to the services of %s:\n%s",
			out_printable(&cli->arena, path), pins);
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"not imported: %s reaches only %s, but its sites could start on "
			"another node",
			project->proxy.name, info->host);
	}
	jaco_buf_printf(
		&now,
		"%s\n# The old proxy reaches only this node. Remove this once it is stopped.\n"
		"services:\n%s",
		text, pins);
	if (!project_write_overlay(path, jaco_buf_str(&now)))
		return jaco_err_errno(err, "%s", path);
	(void)manifest_keep(cli, path, &now);
	out_say(cli, "%s now keeps the sites on %s, where the old proxy is", path, info->host);
	return 0;
}

/* --- switchover --- */

const char *project_running_names(struct cli *cli, const struct project *project)
{
	const char *names = "";
	const json_t *item;
	size_t i;

	json_array_foreach(project->of.containers, i, item)
	{
		if (import_is_up(item))
			names = jaco_arena_printf(&cli->arena, "%s%s%s", names, *names ? " " : "",
						  import_container_name(item));
	}
	return names;
}

/* Run `ENGINE @word` on all containers that were running. */
static int project_run_on_containers(struct cli *cli, const struct project *project,
				     const char *word, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_INIT;
	struct jaco_strings argv = {.n = 0};
	const json_t *item;
	size_t i;

	jaco_strings_add(&cli->arena, &argv, project->of.engine);
	jaco_strings_add(&cli->arena, &argv, word);
	json_array_foreach(project->of.containers, i, item)
	{
		if (import_is_up(item))
			jaco_strings_add(&cli->arena, &argv, import_container_name(item));
	}
	jaco_strings_add(&cli->arena, &argv, NULL);
	return argv.n == 3 ? 0 : import_read(argv.items, &names, err);
}

/* Returns e.g. "always" or "on-failure:3"; "no" if the container does not restart automatically. */
static const char *import_restart_policy(struct cli *cli, const json_t *container)
{
	const json_t *policy = import_get(container, "HostConfig/RestartPolicy");
	json_int_t times = json_integer_value(json_object_get(policy, "MaximumRetryCount"));
	const char *name = import_text(policy, "Name");

	if (!*name || jaco_str_eq(name, "no"))
		return "no";
	return times ? jaco_arena_printf(&cli->arena, "%s:%lld", name, (long long)times) : name;
}

/* podman-restart.service starts even a stopped container with the policy "always", which would then
 * write beside its successor. */
static int project_check_restart(struct cli *cli, const struct project *project,
				 struct jaco_err *err)
{
	const char *const is_enabled[] = {"systemctl", "is-enabled", "podman-restart.service",
					  NULL};
	const json_t *item;
	char output[256];
	size_t i;

	json_array_foreach(project->of.containers, i, item)
	{
		const char *name = import_container_name(item);
		const char *const update[] = {project->of.engine, "update", "--restart=always",
					      name, NULL};

		if (jaco_str_eq(import_restart_policy(cli, item), "always") &&
		    program_first_line(is_enabled, output, sizeof(output)) &&
		    !program_first_line(update, output, sizeof(output)))
			return jaco_err_set(
				err, JACO_CONFLICT,
				"not imported: the next boot would start %s on the data of "
				"its successor. First create it again with "
				"restart: on-failure",
				name);
	}
	return 0;
}

/* Disable the restart policies or, with @is_rollback, restore them: after a reboot, two containers
 * would otherwise share the data.  Podman before version 5 cannot do this, and reports an error. */
static void project_set_restart_policy(struct cli *cli, const struct project *project,
				       bool is_rollback)
{
	const char *engine = project->of.engine;
	const json_t *item;
	size_t i;

	json_array_foreach(project->of.containers, i, item)
	{
		const char *policy = import_restart_policy(cli, item),
			   *name = import_container_name(item);
		const char *option =
			jaco_arena_printf(&cli->arena, "--restart=%s", is_rollback ? policy : "no");
		const char *const argv[] = {engine, "update", option, name, NULL};
		char output[256];

		if (!import_is_up(item) || jaco_str_eq(policy, "no") ||
		    program_first_line(argv, output, sizeof(output)) || is_rollback)
			continue;
		out_say(cli,
			"%s may start %s again when this machine boots. Once the deployment works, "
			"run: %s rm %s",
			engine, name, engine, name);
	}
}

static int project_roll_back(struct cli *cli, const struct project *project, struct jaco_err *err)
{
	old_proxy_discard(&project->old_proxy);
	project_set_restart_policy(cli, project, true);
	return project_run_on_containers(cli, project, "start", err);
}

int project_stop(struct cli *cli, const struct project *project, struct jaco_err *err)
{
	const char *names = project_running_names(cli, project);
	struct jaco_err rollback_err = JACO_ERR_INIT;

	if (old_proxy_save(&project->old_proxy, err) < 0)
		return jaco_err_wrap(err, "not imported");
	if (project_run_on_containers(cli, project, "stop", err) >= 0) {
		project_set_restart_policy(cli, project, false);
		return 0;
	}
	old_proxy_discard(&project->old_proxy);
	return project_run_on_containers(cli, project, "start", &rollback_err) < 0
		       ? jaco_err_wrap(err, "not imported; run: %s start %s", project->of.engine,
				       names)
		       : jaco_err_wrap(err, "not imported; docker compose still runs %s",
				       project->of.name);
}

/* @names: the containers that the import has stopped. */
static void project_print_next_steps(struct cli *cli, const struct project *project,
				     const char *names)
{
	if (*project->options)
		out_say(cli, "from now on, deploy it with: jaco apply%s %s", project->options,
			project->dir);
	if (*names)
		out_say(cli, "the old containers are stopped. Once %s works, remove them: %s rm %s",
			project->deployment, project->of.engine, names);
}

int project_deploy(struct cli *cli, struct project *project, struct jaco_err *err)
{
	size_t n_planned = project->request.anonymous.n;
	struct jaco_err rollback_err = JACO_ERR_INIT;
	const char *names = project_running_names(cli, project);
	/* again, since a program may write its data only when it stops */
	int rc = anonymous_find(cli, &project->of, false, &project->request.anonymous, err);

	project->request.is_plan_shown = project->request.anonymous.n == n_planned;
	if (rc >= 0)
		rc = deploy_submit(cli, project->request, err);
	if (rc >= 0)
		project_print_next_steps(cli, project, names);
	if (rc >= 0 || !*names)
		return rc;
	if (!import_can_roll_back(
		    cli, project->deployment,
		    jaco_arena_printf(&cli->arena, "%s start %s", project->of.engine, names), err))
		return rc;
	if (project_roll_back(cli, project, &rollback_err) < 0)
		return jaco_err_wrap(err, "%s is stopped; to start it again, run: %s start %s",
				     project->of.name, project->of.engine, names);
	return jaco_err_wrap(err, "docker compose runs %s again", project->of.name);
}

/* --- the plan --- */

int project_prepare(struct cli *cli, struct project *project, const json_t *all,
		    struct jaco_err *err)
{
	int rc;

	if (project_check_data(cli, project, err) < 0 ||
	    project_check_restart(cli, project, err) < 0 ||
	    import_write_overlay(cli, project->dir, project->deployment,
				 strchr(project->env_files, ',') ? "" : project->env_files,
				 err) < 0 ||
	    import_request(cli, project->dir, &project->request, err) < 0)
		return jaco_err_pass(err);
	project->request.files.is_imported = true;
	project_add_file_options(cli, project);
	project_infer_profiles(cli, project);
	rc = project_check_files(cli, project, &project->manifest, err);
	if (rc != 0)
		return rc;
	project->proxy = proxy_find(cli, project->of.engine, project->of.name, all);
	return routes_import(
		cli, &project->request.files,
		proxy_routes_make(cli, &project->proxy, &project->of, project->manifest), err);
}

int project_plan(struct cli *cli, struct project *project, const json_t *all,
		 const struct wire_strs *imported, struct jaco_err *err)
{
	int rc;

	if (anonymous_find(cli, &project->of, true, &project->request.anonymous, err) < 0 ||
	    networks_find_shared(cli, &project->of, all, imported, &project->request.networks,
				 err) < 0)
		return jaco_err_pass(err);
	project_keep_hostnames(cli, project);
	project->old_proxy = old_proxy_plan(cli, &project->of, project->deployment,
					    project->proxy.container, &project->request.networks);
	if (project_check_traefik(project, err) < 0 || project_pin_services(cli, project, err) < 0)
		return jaco_err_pass(err);
	rc = deploy_plan(cli, project->request, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < project->old_proxy.lines.n; i++)
		out_say(cli, "%s", project->old_proxy.lines.items[i]);
	project_note_no_route(cli, project);
	return 0;
}

int project_save_overlay(struct cli *cli, struct project *project, struct jaco_err *err)
{
	project->overlay = manifest_request_at(cli, project->dir).path;
	if (access(project->overlay, F_OK) < 0)
		return 0;
	project->old_overlay = cli_read_file(cli, project->overlay, OVERLAY_MAX, err);
	return project->old_overlay ? 0 : jaco_err_pass(err);
}

bool project_restore_overlay(struct cli *cli, const struct project *project)
{
	const char *now = cli_read_file(cli, project->overlay, OVERLAY_MAX, &JACO_ERR_INIT);

	if (!now || jaco_str_eq(now, project->old_overlay))
		return true;
	if (!project->old_overlay)
		return unlink(project->overlay) == 0;
	return project_write_overlay(project->overlay, project->old_overlay);
}
