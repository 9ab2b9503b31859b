/* SPDX-License-Identifier: Apache-2.0
 *
 * server.h - makes one cluster of the servers that the command's arguments name. */
#pragma once

#include "cli/fleet/fleet.h"

/* Where the cluster comes from. */
struct server_origin {
	fanout_fn *create; /* on the first server, if none is in a cluster */
	/* may the others join the cluster of @host?  NULL: yes */
	int (*check)(const char *host, void *ctx, struct jaco_err *err);
	void *ctx;
};

/* Install JACO on the servers, let them join, and store them in the context of @fleet.  Running it
 * again completes an interrupted run. */
int server_gather(struct cli *cli, struct fleet *fleet, const struct server_origin *origin,
		  struct jaco_err *err);
