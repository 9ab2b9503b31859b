/* SPDX-License-Identifier: Apache-2.0
 *
 * upstream.h - translates Caddy's handler reverse_proxy, which also implements forward_auth.
 * Pure. */
#pragma once

#include "cli/import/caddy/trail.h"

/* Add what @handler does to @answer (answer.h).  Returns false if the request continues. */
bool upstream_translate(struct trail *trail, const json_t *handler, json_t *answer);
