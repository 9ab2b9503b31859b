/* SPDX-License-Identifier: Apache-2.0
 *
 * sites.h - finds the sites in Caddy's JSON configuration, and translates them into routes.  Pure.
 *
 * A site is translated completely or not at all: whatever is not known may restrict access. */
#pragma once

#include <jansson.h>

#include "cli/import/caddy/listener.h"
#include "libjaco/base/err.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/model/manifest/yaml/yaml.h"

#define SITES_MAX 2000

struct site_route {
	const char *path;
	const char *upstream; /* "web:8080"; NULL: it redirects */
	const char *redirect; /* its target, or NULL */
	const char *login;    /* the upstream of forward_auth, or NULL */
	const char *login_path;
	bool has_password, has_allow;
	struct jaco_yaml_node *node; /* valid in jaco.yaml, once it names the real services */
};

struct site {
	const char *name;     /* a domain, or an address such as ":8080" or "example.com:8443" */
	const char *obstacle; /* why it has no routes; NULL: it has some */
	struct jaco_strings notes;     /* what its routes do differently */
	struct jaco_strings upstreams; /* also with an obstacle */
	struct site_route *routes;     /* parents first */
	size_t n_routes;
};

struct sites {
	struct site *v; /* sorted by name, but wildcards are last */
	size_t n;
	struct jaco_strings notes; /* what else Caddy does */
};

/* Errors: PARSE_FAILED - @config is no object; LIMIT_EXCEEDED - it has over SITES_MAX sites. */
int sites_read(const json_t *config, struct listener_ports ports, struct jaco_arena *arena,
	       struct sites *out, struct jaco_err *err);
