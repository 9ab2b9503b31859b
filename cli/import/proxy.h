/* SPDX-License-Identifier: Apache-2.0
 *
 * proxy.h - finds the reverse proxy that has ports 80 and 443 of this machine, and its sites. */
#pragma once

#include <sys/types.h>

#include "cli/command/cli.h"
#include "cli/import/caddy/sites.h"
#include "cli/import/import_compare.h"

struct proxy {
	const char *name;        /* of its container or program; NULL: there is no proxy */
	const json_t *container; /* NULL: it has none */
	pid_t pid;               /* 0: it is not on the host's network */
	const char *unit;        /* of systemd, or NULL */
	bool is_up;
	const char *unknown; /* why its sites are unknown; NULL: @sites has them all */
	struct sites sites;
	const char *engine;
	const json_t *all; /* the containers of @engine */
};

/* Does @container publish port 80 or 443 when it runs? */
bool proxy_has_ports(const json_t *container);

/* Does it also have the image of a program that is rarely anything but a reverse proxy? */
bool proxy_is_known(const json_t *container);

/* The program outside @project (NULL: any) that has those ports, or else a stopped container among
 * @all that is known as a proxy. */
struct proxy proxy_find(struct cli *cli, const char *engine, const char *project,
			const json_t *all);

/* Does @container run, in a network of the running @proxy, and belong to another compose project?
 * @proxy may be NULL. */
bool proxy_serves(const json_t *proxy, const json_t *container);
