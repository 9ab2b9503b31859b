/* SPDX-License-Identifier: Apache-2.0
 *
 * label_router.h - reads the settings of one Traefik HTTP router.
 *
 * Internal to label_*.c. */
#pragma once

#include "libjaco/model/manifest/labels/label_middleware.h"

#define LABEL_MIDDLEWARE "traefik.http.middlewares."
#define LABEL_ROUTER  "traefik.http.routers."
#define LABEL_SERVICE "traefik.http.services."

struct label_router {
	struct label rule;
	const char *name;
	const char *target;  /* the compose service that gets the requests */
	const char *service; /* Traefik's service; "": the default one */
	const char *port;    /* NULL: the default one */
	const char *problem; /* why it gets no route, or NULL */
	uint64_t priority;
	struct label_middlewares middlewares;
	bool is_public;    /* on port 80 or 443 */
	bool has_tls;      /* known to serve HTTPS */
	bool is_plain;     /* known not to; both are false if only traefik.yml can tell */
	bool is_dashboard; /* or another page of Traefik itself */
};

/* Read the router whose rule is the label @rule. */
struct label_router label_router_read(struct label_reader *reader, const struct label *rule);

/* Set the options of the router's service and middlewares on @route, or drop it.  @prefix is the
 * path in the rule. */
void label_router_apply(struct label_reader *reader, const struct label_router *router,
			const char *prefix, struct jaco_yaml_node *route);
