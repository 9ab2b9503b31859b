/* SPDX-License-Identifier: Apache-2.0
 *
 * fleet.h - the servers of one cluster, as stored in the user's context (jaco-context(1)). */
#pragma once

#include "cli/connect/contexts.h"
#include "cli/fleet/fanout.h"

struct fleet {
	struct contexts contexts;
	struct context context; /* name is NULL for a new cluster */
	bool is_new;            /* not stored in any context yet */
};

/* Load the current cluster, or start a new one if no context or the local one is selected.
 * Errors: VALIDATION_FAILED - the cluster is not reached over SSH. */
int fleet_load(struct cli *cli, struct fleet *fleet, struct jaco_err *err);

/* Like fleet_load(), but the cluster must exist.  Errors: VALIDATION_FAILED. */
int fleet_require(struct cli *cli, struct fleet *fleet, struct jaco_err *err);
const char *fleet_host(const struct fleet *fleet, size_t i);

/* All servers of the current cluster.  Returns their number.  Errors: VALIDATION_FAILED.
 * If the command has --on, only the servers that it names, with the errors of fleet_resolve(). */
int fleet_members(struct cli *cli, struct fanout_host *members, struct jaco_err *err);

/* The index of @host, or n_servers if it is not found. */
size_t fleet_find(const struct fleet *fleet, const char *host);

/* The index of the server that a user calls @name: its SSH address, or the name of its node.  For
 * the latter, the servers are queried.  Errors: VALIDATION_FAILED - there is no such server. */
int fleet_resolve(struct cli *cli, const struct fleet *fleet, const char *name,
		  struct jaco_err *err);

/* Save the context, merging concurrent changes; a context without servers is deleted. */
int fleet_store(struct cli *cli, struct fleet *fleet, struct jaco_err *err);

/* Connect to the hosts one by one, so that host key and passphrase prompts do not overlap. */
void fleet_open(const struct fanout_host *members, size_t n);
