/* SPDX-License-Identifier: Apache-2.0
 *
 * caddy_config.h - obtains the configuration of a Caddy as the JSON that Caddy itself writes.
 *
 * Caddy saves each configuration that it loads as autosave.json, whatever its source: a Caddyfile
 * with its imports and variables, JSON, the admin API, or the labels of caddy-docker-proxy.  Where
 * that is turned off or fails, `caddy adapt` in its container prints the same. */
#pragma once

#include <jansson.h>
#include <sys/types.h>

#include "cli/command/cli.h"

#define CADDY_CONFIG_MAX (64u << 20)

/* Does @container, which need not run, have Caddy's program or image? */
bool caddy_config_is_caddy(const json_t *container);

/* The caller releases the result.  NULL: @err says why, in a clause about Caddy. */
json_t *caddy_config_of_container(struct cli *cli, const char *engine, const json_t *container,
				  struct jaco_err *err);
json_t *caddy_config_of_process(struct cli *cli, pid_t pid, struct jaco_err *err);
