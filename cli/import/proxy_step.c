/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/proxy_step.h"

#include "cli/import/import.h"
#include "cli/import/proxy_routes.h"
#include "cli/terminal/out.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

static bool proxy_step_has_domain(const struct jaco_view *view, const char *domain)
{
	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		if (jaco_str_eq(route->domain, domain))
			return true;
	return false;
}

/* How @route, which can be translated, gets into the cluster. */
static const char *proxy_step_explain(struct cli *cli, const struct proxy *proxy,
				      const struct jaco_view *view, const struct site_route *route)
{
	const char *project;

	if (route->redirect)
		return jaco_arena_printf(&cli->arena, "it redirects to %s", route->redirect);
	project = import_label(
		proxy_routes_resolve(cli, proxy, proxy->all, route->upstream).container, "project");
	if (!*project || jaco_keys_find_deployment(view, inventory_deployment_name(cli, project)))
		return jaco_arena_printf(&cli->arena, "it leads to %s", route->upstream);
	return jaco_arena_printf(&cli->arena, "it needs jaco import %s", project);
}

/* Returns the number of lines. */
static size_t proxy_step_print_site(struct cli *cli, const struct proxy *proxy,
				    const struct jaco_view *view, const struct site *site)
{
	size_t n = 0;

	if (site->obstacle) {
		out_say(cli, "  %s: %s: %s", site->name,
			proxy_step_has_domain(view, site->name) ? "check your own route"
								: "no route",
			site->obstacle);
		return 1;
	}
	for (size_t i = 0; i < site->n_routes; i++) {
		const struct site_route *route = &site->routes[i];
		const struct wire_route *now = proxy_routes_find(cli, view, site, route);
		const char *path = route->path[1] ? route->path : "";

		if (!now)
			out_say(cli, "  %s%s: no route: %s", site->name, path,
				proxy_step_explain(cli, proxy, view, route));
		else if (route->has_password && now->basic_auth.n == 0)
			out_say(cli, "  %s%s: its route lacks the login", site->name, path);
		else if (route->has_allow && now->allow.n == 0)
			out_say(cli, "  %s%s: its route admits all addresses", site->name, path);
		else
			continue;
		n++;
	}
	for (size_t i = 0; i < site->notes.n; i++)
		out_say(cli, "  %s: %s", site->name, site->notes.items[i]);
	return n + site->notes.n;
}

/* The command that hands ports 80 and 443 over to JACO. */
static void proxy_step_print_stop(struct cli *cli, const struct proxy *proxy, const char *when)
{
	const char *engine = proxy->engine, *name = proxy->name;
	const char *stop = jaco_arena_printf(&cli->arena, "kill %d", (int)proxy->pid);
	const struct wire_cluster_info *info = cli_cluster(cli, NULL);

	if (proxy->container)
		stop = jaco_arena_printf(&cli->arena, "%s update --restart=no %s && %s stop %s",
					 engine, name, engine, name);
	else if (proxy->unit)
		stop = jaco_arena_printf(&cli->arena, "systemctl disable --now %s", proxy->unit);
	out_say(cli,
		"When JACO takes ports 80 and 443 from %s, HTTPS pauses until the certificates are "
		"issued. %s run: %s && jaco node take-ports %s",
		name, when, stop, info ? info->host : "NODE");
}

void proxy_step_print(struct cli *cli, const struct proxy *proxy)
{
	static const char *const prefixes[] = {"/deployment/", "/route/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	size_t n = proxy->sites.notes.n;

	if (proxy->unknown)
		out_say(cli,
			"the sites of %s are unknown, because %s. Compare its configuration with "
			"jaco get routes%s",
			proxy->name, proxy->unknown,
			proxy->is_up ? ", and keep it running until each site has a route: see "
				       "jaco-deploy(7)"
				     : "");
	if (!proxy->name || proxy->unknown || cli_view(cli, &view, prefixes, NULL) < 0)
		return;
	out_say(cli, "%s has %zu site%s. What JACO does not serve alike:", proxy->name,
		proxy->sites.n, OUT_S(proxy->sites.n));
	for (size_t i = 0; i < proxy->sites.n; i++)
		n += proxy_step_print_site(cli, proxy, &view, &proxy->sites.v[i]);
	for (size_t i = 0; i < proxy->sites.notes.n; i++)
		out_say(cli, "  %s", proxy->sites.notes.items[i]);
	if (n == 0)
		out_say(cli, "  nothing");
	if (proxy->is_up)
		proxy_step_print_stop(cli, proxy,
				      n ? "First settle each line above; jaco import lists them "
					  "again. Then"
					: "To do that,");
}
