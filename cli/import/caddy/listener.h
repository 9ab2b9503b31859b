/* SPDX-License-Identifier: Apache-2.0
 *
 * listener.h - compares how clients reach a site of Caddy with how they reach a route: addresses,
 * ports and TLS.  Pure. */
#pragma once

#include "cli/import/caddy/trail.h"

/* The ports of Caddy that clients reach as 80 and 443; 0: none. */
struct listener_ports {
	unsigned http, https;
	const char *address; /* the only one at which they do; NULL: all */
};

struct listener {
	const json_t *server;
	const char *port; /* as clients know it: ":443" */
	bool is_usual;    /* that is 80 or 443 */
	bool is_tls;
	const char *obstacle; /* for all its sites, or NULL */
};

struct listeners {
	struct listener *v;
	size_t n;
};

/* One for each server of @config; those with TLS come first. */
struct listeners listener_list(const json_t *config, struct listener_ports ports,
			       struct jaco_arena *arena);

/* @host, with the port if that is unusual or @host is empty. */
const char *listener_name_site(const struct listener *listener, const char *host,
			       struct jaco_arena *arena);

/* Add to @trail what a route lacks. */
void listener_check_site(const struct listener *listener, const json_t *config,
			 struct trail *trail);
