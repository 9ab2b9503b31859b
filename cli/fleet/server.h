/* SPDX-License-Identifier: Apache-2.0
 *
 * server.h - jaco restore with servers: brings a lost cluster back on new servers, over SSH. */
#pragma once

#include "cli/fleet/fleet.h"

/* Where the cluster comes from, and what new servers get before they join it. */
struct server_origin {
	fanout_fn
		*create; /* on the first server, if none is in a cluster; NULL: that is an error */
	/* may the others join the cluster of @host?  NULL: yes */
	int (*check)(const char *host, void *ctx, struct jaco_err *err);
	/* all new servers are ready to join through @host; may be NULL */
	int (*make_room)(const char *host, void *ctx, struct jaco_err *err);
	void *ctx;
	const char *configure; /* as in struct prepare */
	bool is_public;
};

/* Install JACO on @hosts, let them join, and store them in the context of @fleet.  Running it
 * again completes an interrupted run. */
int server_gather(struct cli *cli, struct fleet *fleet, const char *const *hosts, size_t n,
		  const struct server_origin *origin, struct jaco_err *err);

/* Remove @node through the member @via, unless the members still reach it. */
int server_remove_lost(const char *via, const char *node, bool is_quiet, struct jaco_err *err);

/* Restore the state, images and data from the storage that the file @recovery names, on the servers
 * in the command's arguments.  Running it again completes an interrupted run. */
int server_rebuild(struct cli *cli, const char *recovery, struct jaco_err *err);
