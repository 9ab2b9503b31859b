/* SPDX-License-Identifier: Apache-2.0
 *
 * answer.h - follows a sample request through the routes of a Caddy server.  Pure.
 *
 * An answer is an object with the keys of a route in jaco.yaml, and these differences:
 *   upstream               "web:8080", in place of service and port
 *   forward_auth.upstream  the same for the login service; forward_auth.url has only the path
 *   strip_path             the prefix that is removed
 *   denied                 true, and the only key: Caddy refuses the request
 * It is empty if no handler responds. */
#pragma once

#include "cli/import/caddy/trail.h"

/* The answer for @path, which the caller releases.  What it cannot express blocks @trail. */
json_t *answer_find(struct trail *trail, const char *path);

/* Does it neither reach an upstream nor redirect? */
bool answer_is_closed(const json_t *answer);
