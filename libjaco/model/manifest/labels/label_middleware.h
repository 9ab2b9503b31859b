/* SPDX-License-Identifier: Apache-2.0
 *
 * label_middleware.h - translates the middlewares of a Traefik router into options of a route.
 *
 * Internal to label_*.c. */
#pragma once

#include "libjaco/model/manifest/labels/label_reader.h"

struct label_middlewares {
	struct jaco_strings names;  /* in lower case, without "@docker" */
	struct jaco_strings guards; /* those that may restrict access, including unknown ones */
	bool redirects_to_https, redirects_by_pattern;
};

/* Add the middlewares in @list, such as "auth@docker,strip".  Any service may define them. */
void label_middleware_add(struct label_reader *reader, struct label_middlewares *middlewares,
			  const char *list);

/* Set the options of @route, or drop it.  @prefix is the path in the rule of @router. */
void label_middleware_apply(struct label_reader *reader,
			    const struct label_middlewares *middlewares, const struct label *router,
			    const char *prefix, struct jaco_yaml_node *route);
