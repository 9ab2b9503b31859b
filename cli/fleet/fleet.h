/* SPDX-License-Identifier: Apache-2.0
 *
 * fleet.h - the servers of one cluster: those of the user's context (jaco-servers(7)), corrected by
 * what the cluster says about its members. */
#pragma once

#include "cli/connect/contexts.h"
#include "cli/fleet/fanout.h"
#include "cli/fleet/member.h"

struct fleet {
	struct contexts contexts;
	struct context context; /* name is NULL for a new cluster */
	bool is_new;            /* not stored in any context yet */
	bool may_select;        /* fleet_store() makes it the current context, if there is none */
	bool is_unsaved;        /* the cluster is reached without SSH, so no context lists them */
	struct member cluster;  /* has no nodes if no server responds */
	const struct member_node *nodes[CONTEXT_SERVERS_MAX]; /* of each server; NULL: unknown */
};

/* Load the current cluster: that of the context, or else that of this machine.  Without one, or
 * with @may_create and --context local, start a new one.
 * Errors: VALIDATION_FAILED; CONFLICT - the context has servers of several clusters. */
int fleet_load(struct cli *cli, bool may_create, struct fleet *fleet, struct jaco_err *err);

/* Like fleet_load(), but the cluster must exist.  Errors: VALIDATION_FAILED. */
int fleet_require(struct cli *cli, struct fleet *fleet, struct jaco_err *err);
const char *fleet_host(const struct fleet *fleet, size_t i);

/* Does the cluster count the node of server @i as unreachable? */
bool fleet_is_lost(const struct fleet *fleet, size_t i);

/* Connect to the servers of @fleet that --on names, or to all.  Returns their number.
 * Errors: VALIDATION_FAILED; UNAVAILABLE - no server can say which one has that node. */
int fleet_choose(struct cli *cli, struct fleet *fleet, struct fanout_host *members,
		 struct jaco_err *err);

/* fleet_require(), then fleet_choose(). */
int fleet_members(struct cli *cli, struct fanout_host *members, struct jaco_err *err);

/* Run @fn on the servers of fleet_members().  Returns 1 if it has failed on one, else 0. */
int fleet_run(struct cli *cli, fanout_fn *fn, void *ctx, struct jaco_err *err);

/* The index of the server that a user calls @name: its SSH address, with or without the user, or
 * the name of its node.  n_servers if there is none. */
size_t fleet_find(const struct fleet *fleet, const char *name);

/* Fails with VALIDATION_FAILED: there is no server @name. */
int fleet_refuse_name(const char *name, struct jaco_err *err);

/* Append the server @host, with its node or NULL; remove the server @i. */
void fleet_add(struct cli *cli, struct fleet *fleet, const char *host,
	       const struct member_node *node);
void fleet_drop(struct fleet *fleet, size_t i);

/* Tell the cluster that @host is the SSH address of that server. */
void fleet_publish(struct cli *cli, const char *host);

/* Save the context, merging concurrent changes; a context without servers is deleted. */
int fleet_store(struct cli *cli, struct fleet *fleet, struct jaco_err *err);

/* Connect to the hosts one by one, so that the prompts of ssh and sudo do not overlap. */
void fleet_open(const struct fanout_host *members, size_t n);
