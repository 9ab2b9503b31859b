/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/old_proxy.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/command/program.h"
#include "cli/import/caddy_config.h"
#include "cli/import/import.h"
#include "cli/import/proxy.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/config.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/manifest/yaml/read.h"

#define DOCKER_OLDEST      20 /* a lower version is Podman's, under the name docker */
#define DOCKER_GW_PRIORITY 28
#define AFTER_OWN_NETWORKS "jacoj" /* sorts after jaco_* and jacoi_* */

/* The state directory of this machine's runtimed; NULL: this command cannot write there. */
static const char *old_proxy_find_dir(struct cli *cli)
{
	const char *root = cli_opt(cli, "root") ? cli_opt(cli, "root") : getenv("JACO_ROOT");
	const char *named = getenv("JACO_CONFIG"), *dir;
	struct jaco_config config;

	if (cli->is_remote ||
	    (!root && jaco_config_load(&config, named ? named : "/etc/jaco/jacod.yaml",
				       named != NULL, &JACO_ERR_INIT) < 0))
		return NULL;
	dir = root ? jaco_arena_printf(&cli->arena, "%s/lib/runtimed", root)
		   : jaco_arena_printf(&cli->arena, "%s/runtimed", config.data_dir);
	return access(dir, W_OK) == 0 ? dir : NULL;
}

/* Docker's major version; 0: it is another engine. */
static uint64_t old_proxy_read_version(const char *engine)
{
	const char *const argv[] = {engine, "version", "--format", "{{.Server.Version}}", NULL};
	uint64_t major = 0;
	char line[64];

	if (!jaco_str_eq(engine, "docker") || !program_first_line(argv, line, sizeof(line)))
		return 0;
	for (const char *c = line; *c >= '0' && *c <= '9' && major < UINT16_MAX; c++)
		major = major * 10 + (uint64_t)(*c - '0');
	return major >= DOCKER_OLDEST ? major : 0;
}

/* Why no container of JACO may join @network, or NULL.  An older Docker gives the default route to
 * a network with IPv6, and else to the name that sorts first. */
static const char *old_proxy_check_network(struct cli *cli, const char *engine, const char *network,
					   const json_t *endpoint)
{
	uint64_t version = old_proxy_read_version(engine);

	if (!version)
		return "only Docker can keep a service in the network of the proxy";
	if (version < DOCKER_GW_PRIORITY && (strcmp(network, AFTER_OWN_NETWORKS) < 0 ||
					     *import_text(endpoint, "GlobalIPv6Address")))
		return jaco_arena_printf(&cli->arena,
					 "keeping a service in the network %s needs Docker %d",
					 network, DOCKER_GW_PRIORITY);
	return NULL;
}

static void old_proxy_add_alias(json_t *aliases, const char *name)
{
	const json_t *known;
	size_t i;

	json_array_foreach(aliases, i, known)
	{
		if (jaco_str_eq(name, json_string_value(known)))
			return;
	}
	if (name && *name)
		json_array_append_new(aliases, json_string(name));
}

/* Add the names that @container has in @network to the entry of its service. */
static void old_proxy_add_names(json_t *services, const json_t *container, const char *network,
				const json_t *endpoint)
{
	const char *service = import_label(container, "service");
	const json_t *alias;
	json_t *aliases;
	size_t i;

	if (!json_object_get(services, service))
		json_object_set_new(services, service,
				    json_pack("{s:s, s:[]}", "network", network, "aliases"));
	aliases = json_object_get(json_object_get(services, service), "aliases");
	old_proxy_add_alias(aliases, import_container_name(container));
	json_array_foreach(json_object_get(endpoint, "Aliases"), i, alias)
	{
		old_proxy_add_alias(aliases, json_string_value(alias));
	}
}

/* Add @container to @services with its first usable network.  Returns why it has none, or NULL. */
static const char *old_proxy_add_container(struct cli *cli, const char *engine, json_t *services,
					   const json_t *container, const json_t *proxy,
					   const struct wire_strs *shared)
{
	const char *network, *obstacle = NULL;
	const json_t *endpoint;

	json_object_foreach(import_get(container, "NetworkSettings/Networks"), network, endpoint)
	{
		if (!json_object_get(import_get(proxy, "NetworkSettings/Networks"), network))
			continue;
		obstacle = wire_strs_has(shared, network)
				   ? old_proxy_check_network(cli, engine, network, endpoint)
				   : jaco_arena_printf(&cli->arena, "%s cannot be a shared network",
						       network);
		if (obstacle)
			continue;
		old_proxy_add_names(services, container, network, endpoint);
		break;
	}
	return obstacle;
}

static void old_proxy_describe(struct cli *cli, const char *deployment, json_t *services,
			       const json_t *proxy, struct old_proxy *plan)
{
	const char *name = import_container_name(proxy), *service;
	const char *image = import_text(proxy, "Config/Image");
	struct jaco_arena *arena = &cli->arena;
	const json_t *entry;

	json_object_foreach(services, service, entry)
	{
		jaco_strings_add(arena, &plan->services, jaco_arena_strdup(arena, service));
		jaco_strings_add(arena, &plan->networks,
				 jaco_arena_strdup(arena, import_text(entry, "network")));
		jaco_strings_add(arena, &plan->lines,
				 jaco_arena_printf(
					 arena,
					 "%s/%s stays in the Docker network %s while %s runs. It "
					 "keeps its names there, but cannot look up containers "
					 "outside JACO",
					 deployment, service, import_text(entry, "network"), name));
	}
	if (!strstr(image, "traefik") && !strstr(image, "nginx-proxy") &&
	    !caddy_config_is_caddy(proxy))
		jaco_strings_add(
			arena, &plan->lines,
			jaco_arena_printf(
				arena,
				"note: if %s looks up names only at startup, as nginx does, "
				"reload it after this import and after each release",
				name));
}

struct old_proxy old_proxy_plan(struct cli *cli, const struct import_project *project,
				const char *deployment, const json_t *proxy,
				const struct wire_strs *shared)
{
	json_auto_t *services = json_object();
	json_auto_t *record = NULL;
	struct old_proxy plan = {.path = NULL};
	const json_t *item;
	const char *dir;
	char *text;
	size_t i;

	json_array_foreach(project->containers, i, item)
	{
		if (!plan.obstacle && proxy_serves(proxy, item) && !import_is_one_off(item))
			plan.obstacle = old_proxy_add_container(cli, project->engine, services,
								item, proxy, shared);
	}
	if (plan.obstacle || json_object_size(services) == 0)
		return plan;
	dir = old_proxy_find_dir(cli);
	if (!dir)
		return (struct old_proxy){.obstacle = "only root on this node can keep a service "
						      "in the network of the proxy"};
	record = json_pack("{s:s, s:O}", "proxy", import_container_name(proxy), "services",
			   services);
	i = json_dumpb(record, NULL, 0, 0);
	text = jaco_arena_alloc_n(&cli->arena, i + 1, 1);
	text[json_dumpb(record, text, i, 0)] = '\0';
	plan.record = text;
	plan.path = jaco_arena_printf(&cli->arena, "%s/old-proxy.%s", dir, deployment);
	old_proxy_describe(cli, deployment, services, proxy, &plan);
	return plan;
}

/* The file belongs to root, and runtimed must read it; the directory is private. */
int old_proxy_save(const struct old_proxy *plan, struct jaco_err *err)
{
	return plan->path
		       ? jaco_fs_replace(plan->path, plan->record, strlen(plan->record), 0644, err)
		       : 0;
}

void old_proxy_discard(const struct old_proxy *plan)
{
	if (plan->path)
		(void)unlink(plan->path);
}
