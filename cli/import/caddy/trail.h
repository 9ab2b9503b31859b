/* SPDX-License-Identifier: Apache-2.0
 *
 * trail.h - what the sample requests for one site of Caddy have met on their way.  Pure. */
#pragma once

#include <jansson.h>

#include "libjaco/base/arena.h"
#include "libjaco/model/manifest/service.h"

struct trail {
	struct jaco_arena *arena;
	const json_t *server;
	const json_t *routes; /* those of @server that may match @host */
	const char *host;     /* "": one that no site names */
	bool is_tls;

	struct jaco_strings patterns;  /* of path matchers: "/exact" or "/prefix*" */
	const json_t *ranges;          /* of the address matchers, or NULL */
	struct jaco_strings upstreams; /* "web:8080" */
	struct jaco_strings notes;     /* what the routes do differently */
	const char *obstacle;          /* the first reason why the site can have no routes */
	size_t n_steps;
};

/* Both take a sentence about the site. */
void trail_block(struct trail *trail, const char *fmt, ...) JACO_PRINTF(2, 3);
void trail_note(struct trail *trail, const char *fmt, ...) JACO_PRINTF(2, 3);

/* The first key of @object that is not among the words of @known, or NULL.  A setting that is not
 * known may restrict access. */
const char *trail_find_unknown(const json_t *object, const char *known);

/* The string @value, or "". */
const char *trail_text(const json_t *value);
