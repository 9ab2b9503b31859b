/* SPDX-License-Identifier: Apache-2.0
 *
 * headers.h - translates Caddy's header rules into those of a route.  Pure. */
#pragma once

#include "cli/import/caddy/trail.h"

/* Add the "request" and "response" of @rules to the "headers" of @route.  @upstream may be NULL. */
void headers_translate(struct trail *trail, const json_t *rules, const char *upstream,
		       json_t *route);

/* Drop what @route does so far to the request header @name. */
void headers_forget(json_t *route, const char *name);
