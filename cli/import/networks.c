/* SPDX-License-Identifier: Apache-2.0
 *
 * networks.c - compares the networks of a compose project with those of the other containers. */
#include "cli/import/networks.h"

#include <string.h>

#include "cli/command/cli.h"
#include "cli/commands.h"
#include "cli/import/import.h"
#include "cli/import/import_compare.h"
#include "cli/import/proxy.h"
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

/* Is @name a host in the variable @entry, as in DB_HOST=db, db:5432 or a URL? */
static bool networks_is_host_in(const char *entry, const char *name)
{
	const char *value = strchr(entry, '='), *host = strcasestr(entry, "HOST");

	for (const char *at = value; value && *name && (at = strstr(at + 1, name));) {
		const char *end = at + strlen(name);
		bool has_port = *end == ':' && jaco_ascii_is_digit(end[1]);

		if (at[-1] == '@' || (at[-1] == '/' && at[-2] == '/')
			    ? has_port || strchr("/?", *end)
			    : strchr("=,", at[-1]) && (has_port || (!*end && host && host < value)))
			return true;
	}
	return false;
}

/* Does a variable of @project lead to @name, which none of its own services has? */
static bool networks_is_named(const struct import_project *project, const char *name)
{
	const json_t *item, *entry;
	bool is_named = false;
	size_t i, k;

	json_array_foreach(project->containers, i, item)
	{
		if (jaco_str_eq(import_label(item, "service"), name))
			return false;
		json_array_foreach(import_get(item, "Config/Env"), k, entry)
		{
			is_named |= json_is_string(entry) &&
				    networks_is_host_in(json_string_value(entry), name);
		}
	}
	return is_named;
}

static bool networks_is_of_proxy(const json_t *containers, const char *network)
{
	const json_t *item;
	size_t i;

	json_array_foreach(containers, i, item)
	{
		if (networks_is_attached(item, network) &&
		    (import_is_up(item) ? proxy_has_ports(item) : proxy_is_known(item)))
			return true;
	}
	return false;
}

struct networks_check {
	struct cli *cli;
	const struct import_project *project;
	const json_t *containers;
	const struct wire_strs *imported;
};

/* In the network of a proxy, most containers have nothing to do with each other. */
static bool networks_is_lost(const struct networks_check *check, const json_t *container,
			     bool is_of_proxy)
{
	if (!import_is_up(container) || proxy_has_ports(container) ||
	    json_object_get(import_get(container, "Config/Labels"), "jaco.deployment") ||
	    wire_strs_has(check->imported, import_label(container, "project")))
		return false;
	return !is_of_proxy ||
	       networks_is_named(check->project, import_container_name(container)) ||
	       networks_is_named(check->project, import_label(container, "service"));
}

static int networks_refuse(const struct networks_check *check, const json_t *container,
			   const char *network, struct jaco_err *err)
{
	const char *other = import_label(container, "project"),
		   *name = import_container_name(container);
	const char *cure = "A container outside JACO can only use and offer published ports";

	if (*other) {
		cure = "To import them together, run: jaco import";
		for (size_t i = 0; i < check->imported->n; i++)
			cure = jaco_arena_printf(&check->cli->arena, "%s %s", cure,
						 check->imported->v[i]);
	}
	jaco_err_set(
		err, JACO_CONFLICT,
		"not imported: %s and %s share the network %s, and would lose each other. %s%s%s",
		check->project->name, *other ? other : name, network, cure, *other ? " " : "",
		other);
	jaco_err_detail(err, "hint", "if they need no connection, run: %s network disconnect %s %s",
			check->project->engine, network, name);
	return jaco_err_pass(err);
}

/* Returns 1 if @network has a container of another project, running or not. */
static int networks_check_others(const struct networks_check *check, const char *network,
				 struct jaco_err *err)
{
	bool is_of_proxy = networks_is_of_proxy(check->containers, network), has_others = false;
	const json_t *item;
	size_t i;

	json_array_foreach(check->containers, i, item)
	{
		if (jaco_str_eq(import_label(item, "project"), check->project->name) ||
		    !networks_is_attached(item, network))
			continue;
		if (networks_is_lost(check, item, is_of_proxy))
			return networks_refuse(check, item, network, err);
		has_others = true;
	}
	return has_others;
}

/* An external network is shared even without other containers: their projects may be down. */
static int networks_add(const struct networks_check *check, const json_t *network,
			struct wire_strs *out, struct jaco_err *err)
{
	const char *name = import_text(network, "Name");
	const json_t *labels = json_object_get(network, "Labels");
	const char *owner = json_string_value(
		json_object_get(labels ? labels : json_object_get(network, "labels"),
				"com.docker.compose.project"));
	int rc;

	if (!*name) /* Podman's own format */
		name = import_text(network, "name");
	if (!networks_is_used(check->project, name) ||
	    jaco_name_check_shared_network(name, NULL) < 0)
		return 0;
	rc = networks_check_others(check, name, err);
	if (rc >= 0 && (rc > 0 || !jaco_str_eq(owner, check->project->name)) &&
	    out->n < JACO_NETWORKS_PER_DEPLOYMENT)
		wire_strs_add(out, name, &check->cli->arena);
	return JACO_MIN(rc, 0);
}

int networks_find_shared(struct cli *cli, const struct import_project *project,
			 const json_t *containers, const struct wire_strs *imported,
			 struct wire_strs *out, struct jaco_err *err)
{
	const struct networks_check check = {cli, project, containers, imported};
	json_auto_t *networks = import_inspect(cli, project->engine, "network", NULL, err);

	if (!networks)
		return jaco_err_pass(err);
	for (size_t i = 0; i < json_array_size(networks); i++)
		if (networks_add(&check, json_array_get(networks, i), out, err) < 0)
			return jaco_err_pass(err);
	return 0;
}
