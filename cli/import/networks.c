/* SPDX-License-Identifier: Apache-2.0
 *
 * networks.c - compares the networks of a compose project with those of the other containers. */
#include "cli/import/networks.h"

#include <stdio.h>

#include "cli/command/cli.h"
#include "cli/commands.h"
#include "cli/import/import.h"
#include "cli/import/import_compare.h"
#include "cli/import/proxy.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/model/name.h"

/* Names of networks may contain a slash, so they are no part of a path for import_get(). */
static bool networks_is_attached(const json_t *container, const char *network)
{
	return json_object_get(import_get(container, "NetworkSettings/Networks"), network) != NULL;
}

static bool networks_is_used(const struct import_project *project, const char *network)
{
	const json_t *item;
	size_t i;

	json_array_foreach(project->containers, i, item)
	{
		if (networks_is_attached(item, network))
			return true;
	}
	return false;
}

static void networks_warn(struct cli *cli, const char *kind, const char *other,
			  const struct import_project *project, const char *network,
			  const char *remedy)
{
	const char *text = jaco_arena_printf(
		&cli->arena, "%s %s shares the network %s with %s, and they lose each other. %s",
		kind, other, network, project->name, remedy);

	fprintf(stderr, "warning: %s\n", out_printable(&cli->arena, text));
}

static const char *networks_advise(struct cli *cli, const json_t *container, const char *project)
{
	const char *again = "To connect them again";

	if (proxy_is_known(container))
		return "JACO replaces this proxy";
	if (proxy_has_ports(container))
		again = "Unless it is only a reverse proxy, which JACO replaces";
	return jaco_arena_printf(&cli->arena, "%s, run next: jaco import %s", again, project);
}

/* Returns true if @network has a container of another project, running or not. */
static bool networks_warn_others(struct cli *cli, const struct import_project *project,
				 const json_t *containers, const struct wire_strs *quiet,
				 const char *network)
{
	struct wire_strs told = {.n = 0};
	bool has_others = false;
	const json_t *item;
	size_t i;

	json_array_foreach(containers, i, item)
	{
		const char *other = import_label(item, "project");

		if (jaco_str_eq(other, project->name) || !networks_is_attached(item, network))
			continue;
		has_others = true;
		if (json_object_get(import_get(item, "Config/Labels"), "jaco.deployment"))
			continue; /* it is in the shared network too */
		if (!import_is_up(item) || wire_strs_has(&told, other) ||
		    wire_strs_has(quiet, *other ? other : import_container_name(item)))
			continue;
		if (!*other) {
			networks_warn(cli, "container", import_container_name(item), project,
				      network,
				      "Containers outside JACO can only use published ports");
			continue;
		}
		wire_strs_add(&told, other, &cli->arena);
		networks_warn(cli, "project", other, project, network,
			      networks_advise(cli, item, other));
	}
	return has_others;
}

/* An external network is shared even without other containers: their projects may be down. */
static void networks_add(struct cli *cli, const struct import_project *project,
			 const json_t *containers, const struct wire_strs *quiet,
			 const json_t *network, struct wire_strs *out)
{
	const char *name = import_text(network, "Name");
	const json_t *labels = json_object_get(network, "Labels");
	const char *owner = json_string_value(
		json_object_get(labels ? labels : json_object_get(network, "labels"),
				"com.docker.compose.project"));

	if (!*name) /* Podman's own format */
		name = import_text(network, "name");
	if (!networks_is_used(project, name) || jaco_name_check_shared_network(name, NULL) < 0)
		return;
	if ((networks_warn_others(cli, project, containers, quiet, name) ||
	     !jaco_str_eq(owner, project->name)) &&
	    out->n < JACO_NETWORKS_PER_DEPLOYMENT)
		wire_strs_add(out, name, &cli->arena);
}

int networks_find_shared(struct cli *cli, const struct import_project *project,
			 const json_t *containers, const struct wire_strs *quiet,
			 struct wire_strs *out, struct jaco_err *err)
{
	json_auto_t *networks = import_inspect(cli, project->engine, "network", NULL, err);

	if (!networks)
		return jaco_err_pass(err);
	for (size_t i = 0; i < json_array_size(networks); i++)
		networks_add(cli, project, containers, quiet, json_array_get(networks, i), out);
	return 0;
}
