/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/proxy_routes.h"

#include <ifaddrs.h>
#include <stdio.h>
#include <string.h>

#include "cli/import/import.h"
#include "cli/terminal/out.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/labels/label_login.h"
#include "libjaco/model/netmatch.h"

#define REDIRECTS_MAX 4 /* in a chain */

/* --- upstreams --- */

/* Does @name lead to @container in a network of @proxy? */
static bool proxy_routes_is_name_of(const json_t *proxy, const char *name, const json_t *container)
{
	const json_t *endpoint, *alias;
	const char *network;
	size_t i;

	json_object_foreach(import_get(container, "NetworkSettings/Networks"), network, endpoint)
	{
		if (!json_object_get(import_get(proxy, "NetworkSettings/Networks"), network))
			continue;
		if (jaco_str_eq(name, import_container_name(container)) ||
		    jaco_str_eq(name, import_label(container, "service")))
			return true;
		json_array_foreach(json_object_get(endpoint, "Aliases"), i, alias)
		{
			if (jaco_str_eq(name, json_string_value(alias)))
				return true;
		}
	}
	return false;
}

static bool proxy_routes_is_own_address(const char *text)
{
	struct jaco_netmatch_ip ip, own;
	struct ifaddrs *all;
	bool is_found = false;

	if (!jaco_netmatch_ip_parse(text, &ip) || getifaddrs(&all) < 0)
		return false;
	for (const struct ifaddrs *one = all; one && !is_found; one = one->ifa_next) {
		if (!one->ifa_addr ||
		    (one->ifa_addr->sa_family != AF_INET && one->ifa_addr->sa_family != AF_INET6))
			continue;
		own = jaco_netmatch_ip_of(one->ifa_addr);
		is_found = memcmp(&own, &ip, sizeof(ip)) == 0;
	}
	freeifaddrs(all);
	return is_found;
}

/* Does @proxy reach this machine's published ports at @host? */
static bool proxy_routes_is_machine(const struct proxy *proxy, const char *host)
{
	if (!*host || jaco_str_eq(host, "localhost") || jaco_str_starts(host, "127.") ||
	    jaco_str_eq(host, "::1") || jaco_str_eq(host, "0.0.0.0"))
		return proxy->pid != 0;
	return jaco_str_eq(host, "host.docker.internal") ||
	       jaco_str_eq(host, "host.containers.internal") || proxy_routes_is_own_address(host);
}

/* The port of @container that it publishes as @outer; NULL: there is none. */
static const char *proxy_routes_find_inner(struct cli *cli, const json_t *container,
					   const char *outer)
{
	const json_t *bindings, *binding;
	const char *port;
	size_t i;

	json_object_foreach(import_get(container, "HostConfig/PortBindings"), port, bindings)
	{
		json_array_foreach(bindings, i, binding)
		{
			if (jaco_str_ends(port, "/tcp") &&
			    jaco_str_eq(import_text(binding, "HostPort"), outer))
				return jaco_arena_strndup(&cli->arena, port, strcspn(port, "/"));
		}
	}
	return NULL;
}

struct proxy_target proxy_routes_resolve(struct cli *cli, const struct proxy *proxy,
					 const json_t *containers, const char *upstream)
{
	const char *colon = strrchr(upstream, ':'), *host;
	struct proxy_target found = {.container = NULL};
	size_t bracket = *upstream == '[', i;
	const json_t *item;
	bool is_machine;
	uint64_t number;

	if (!colon || colon < upstream + 2 * bracket ||
	    !jaco_str_to_u64(colon + 1, UINT16_MAX, &number) || number == 0)
		return found;
	host = jaco_arena_strndup(&cli->arena, upstream + bracket,
				  (size_t)(colon - upstream) - 2 * bracket);
	is_machine = proxy_routes_is_machine(proxy, host);
	json_array_foreach(containers, i, item)
	{
		const char *port = is_machine ? proxy_routes_find_inner(cli, item, colon + 1)
				   : proxy_routes_is_name_of(proxy->container, host, item)
					   ? colon + 1
					   : NULL;

		if (port && !import_is_up(found.container))
			found = (struct proxy_target){item, port};
	}
	return found;
}

/* --- the routes of a project --- */

struct proxy_choice {
	struct cli *cli;
	const struct proxy *proxy;
	const struct import_project *project;
	const char *deployment;
	const struct jaco_view *view;
};

const struct wire_route *proxy_routes_find(struct cli *cli, const struct jaco_view *view,
					   const struct site *site, const struct site_route *route)
{
	return jaco_keys_find_route(
		view, jaco_arena_printf(&cli->arena, "%s%s", site->name, route->path));
}

/* A stopped container of the project does not get the site of another project's running one. */
static struct proxy_target proxy_routes_find_own(const struct proxy_choice *choice,
						 const char *upstream)
{
	const struct proxy *proxy = choice->proxy;
	struct proxy_target own =
		proxy_routes_resolve(choice->cli, proxy, choice->project->containers, upstream);

	if (own.container && !import_is_up(own.container) &&
	    import_is_up(proxy_routes_resolve(choice->cli, proxy, proxy->all, upstream).container))
		own.container = NULL;
	return own;
}

/* The site at which the redirect of all paths of @site arrives, or NULL. */
static const struct site *proxy_routes_follow(const struct proxy_choice *choice,
					      const struct site *site)
{
	const struct sites *sites = &choice->proxy->sites;
	const char *to = site->n_routes ? site->routes[0].redirect : NULL;
	const char *host = to ? strstr(to, "://") : NULL;

	if (!host)
		return NULL;
	host += strlen("://");
	host = jaco_arena_strndup(&choice->cli->arena, host, strcspn(host, "/?#"));
	return JACO_FIND(sites->v, sites->n, .name, host);
}

/* A redirect goes with the first upstream of its site, or else with the site that it leads to. */
static bool proxy_routes_owns_redirects(const struct proxy_choice *choice, const struct site *site)
{
	for (int i = 0; site && i < REDIRECTS_MAX; i++, site = proxy_routes_follow(choice, site))
		if (site->upstreams.n > 0)
			return proxy_routes_find_own(choice, site->upstreams.items[0]).container;
	return false;
}

static bool proxy_routes_is_concerned(const struct proxy_choice *choice, const struct site *site)
{
	for (size_t i = 0; i < site->upstreams.n; i++)
		if (proxy_routes_find_own(choice, site->upstreams.items[i]).container)
			return true;
	return proxy_routes_owns_redirects(choice, site);
}

static bool proxy_routes_has_tinyauth_rules(const json_t *all)
{
	const json_t *item, *value;
	const char *key;
	size_t i;

	json_array_foreach(all, i, item)
	{
		json_object_foreach(import_get(item, "Config/Labels"), key, value)
		{
			if (jaco_str_starts(key, LABEL_TINYAUTH))
				return true;
		}
	}
	return false;
}

/* Returns why @node cannot have its login service, or NULL. */
static const char *proxy_routes_set_login(const struct proxy_choice *choice,
					  const struct site_route *route,
					  struct jaco_yaml_node *node)
{
	struct proxy_target login = proxy_routes_find_own(choice, route->login);
	struct cli *cli = choice->cli;
	const char *host = import_label(login.container, "service");

	if (!login.container) {
		login = proxy_routes_resolve(cli, choice->proxy, choice->proxy->all, route->login);
		host = import_text(login.container, "Config/Labels/jaco.service");
		if (*host)
			host = jaco_arena_printf(
				&cli->arena, "%s.%s", host,
				import_text(login.container, "Config/Labels/jaco.deployment"));
		else if (*import_label(login.container, "service"))
			host = jaco_arena_printf(
				&cli->arena, "%s.%s", import_label(login.container, "service"),
				inventory_deployment_name(
					cli, import_label(login.container, "project")));
	}
	if (!*host)
		return jaco_arena_printf(&cli->arena, "no project has its login service %s",
					 route->login);
	if (proxy_routes_has_tinyauth_rules(choice->proxy->all))
		return LABEL_TINYAUTH_PROBLEM;
	jaco_yaml_set_text(&cli->arena, jaco_yaml_get(node, "forward_auth"), "url", node->pos,
			   jaco_arena_printf(&cli->arena, "http://%s:%s%s", host, login.port,
					     route->login_path));
	return NULL;
}

/* Append @route to @out if it is the project's.  Returns why its site must be left out, or NULL.
 * An upstream that nobody has may be the project under another address, with a rule of its own. */
static const char *proxy_routes_add(const struct proxy_choice *choice, const struct site *site,
				    const struct site_route *route, struct jaco_yaml_node *out)
{
	struct cli *cli = choice->cli;
	const struct wire_route *now = proxy_routes_find(cli, choice->view, site, route);
	struct jaco_yaml_node *node = jaco_yaml_copy(&cli->arena, route->node);
	const struct proxy *proxy = choice->proxy;

	if (now && !jaco_str_eq(now->deployment, choice->deployment))
		return NULL;
	if (route->upstream) {
		struct proxy_target target = proxy_routes_find_own(choice, route->upstream);

		if (!proxy_routes_resolve(cli, proxy, proxy->all, route->upstream).container)
			return jaco_arena_printf(&cli->arena, "no container has its upstream %s",
						 route->upstream);
		if (!target.container)
			return NULL;
		jaco_yaml_get(node, "service")->text = import_label(target.container, "service");
		jaco_yaml_get(node, "port")->text = target.port;
	} else if (!proxy_routes_owns_redirects(choice, site)) {
		return NULL;
	}
	jaco_yaml_append(&cli->arena, out, NULL, node->pos, node);
	return route->login ? proxy_routes_set_login(choice, route, node) : NULL;
}

/* Append the project's routes of @site to @all, which may then have @n_max.  Returns why not. */
static const char *proxy_routes_add_site(const struct proxy_choice *choice, const struct site *site,
					 size_t n_max, struct jaco_yaml_node *all)
{
	const char *obstacle = site->obstacle;
	size_t n_before = all->n;

	for (size_t i = 0; !obstacle && i < site->n_routes; i++)
		obstacle = proxy_routes_add(choice, site, &site->routes[i], all);
	if (!obstacle && all->n > n_max)
		obstacle =
			jaco_arena_printf(&choice->cli->arena, "a deployment has at most %d routes",
					  JACO_ROUTES_PER_DEPLOYMENT);
	if (obstacle)
		all->n = n_before;
	return obstacle;
}

struct jaco_yaml_node *proxy_routes_make(struct cli *cli, const struct proxy *proxy,
					 const struct import_project *project,
					 const struct jaco_manifest *manifest)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct proxy_choice choice = {cli, proxy, project, manifest->deployment, &view};
	struct jaco_yaml_node *all =
		jaco_yaml_new(&cli->arena, JACO_YAML_SEQ, (struct jaco_pos){0});
	bool has_gap = false;

	if (!proxy->name || proxy->unknown ||
	    cli_view(cli, &view, (const char *const[]){"/route/", NULL}, NULL) < 0)
		return NULL;
	for (size_t i = 0; i < proxy->sites.n; i++) {
		const struct site *site = &proxy->sites.v[i];
		const char *obstacle;

		if (!proxy_routes_is_concerned(&choice, site) ||
		    JACO_FIND(manifest->routes, manifest->n_routes, .domain, site->name))
			continue;
		obstacle = has_gap && *site->name == '*'
				   ? "its route could serve a site that is left out"
				   : proxy_routes_add_site(
					     &choice, site,
					     JACO_ROUTES_PER_DEPLOYMENT - manifest->n_routes, all);
		has_gap |= obstacle && !site->obstacle;
		if (obstacle)
			fprintf(stderr, "left out: %s: %s\n",
				out_printable(&cli->arena, site->name),
				out_printable(&cli->arena, obstacle));
	}
	return all;
}
