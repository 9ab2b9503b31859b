/* SPDX-License-Identifier: Apache-2.0
 *
 * match.h - evaluates Caddy's request matchers for a sample request.  Pure.
 *
 * https://caddyserver.com/docs/json/apps/http/servers/routes/match/ */
#pragma once

#include "cli/import/caddy/trail.h"

/* In this order, "and" is the minimum and "or" the maximum. */
enum match { MATCH_NO, MATCH_MAYBE, MATCH_YES };

struct match_request {
	const char *path;    /* NULL: it is not known, as after a rewrite */
	bool is_listed;      /* the client is in trail->ranges */
	const char *unknown; /* the last matcher that gave MATCH_MAYBE */
};

/* Does @pattern, in which "*" stands for one label, match @host? */
bool match_host(const char *pattern, const char *host);

/* Evaluate the "match" of @route, and add its paths and addresses to @trail. */
enum match match_route(struct trail *trail, const json_t *route, struct match_request *request);

/* False if @route is only for other hosts than @host. */
bool match_may_serve(const json_t *route, const char *host);
