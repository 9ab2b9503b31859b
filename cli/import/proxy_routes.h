/* SPDX-License-Identifier: Apache-2.0
 *
 * proxy_routes.h - finds the containers behind the sites of the old proxy, and the routes that
 * belong to one project. */
#pragma once

#include "cli/import/proxy.h"

struct proxy_target {
	const json_t *container; /* NULL: none has that address */
	const char *port;        /* in it */
};

/* Where @proxy connects for @upstream, such as "web:8080" or "localhost:3000".  Of several
 * @containers, a running one wins. */
struct proxy_target proxy_routes_resolve(struct cli *cli, const struct proxy *proxy,
					 const json_t *containers, const char *upstream);

/* The cluster's route with the domain and path of @route, or NULL. */
const struct wire_route *proxy_routes_find(struct cli *cli, const struct jaco_view *view,
					   const struct site *site, const struct site_route *route);

/* The routes to @project whose domains neither @manifest nor another deployment has, as a list in
 * the format of jaco.yaml; NULL if the sites are unknown.  Prints the sites that are left out. */
struct jaco_yaml_node *proxy_routes_make(struct cli *cli, const struct proxy *proxy,
					 const struct import_project *project,
					 const struct jaco_manifest *manifest);
