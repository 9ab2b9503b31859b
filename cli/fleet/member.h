/* SPDX-License-Identifier: Apache-2.0
 *
 * member.h - queries a server's daemons for its node name and cluster.
 *
 * The values end up in commands for other servers and in local files, so they are validated. */
#pragma once

#include "cli/command/cli.h"

struct member {
	const char *host;    /* node name; NULL: JACO is not installed */
	const char *cluster; /* id; NULL: not in a cluster, or removed */
	const char *name;    /* the cluster's name */
	const char *family;  /* "ipv4" or "ipv6", of its cluster_addr; "-": unknown */
	size_t n_members;    /* in that cluster, including this one */
};

/* Parse the output of `jaco cluster status -o json`, which may be empty.  Errors: INTERNAL - it is
 * malformed; VALIDATION_FAILED - it contains an invalid name. */
int member_read(const char *text, struct jaco_arena *arena, struct member *out_member,
		struct jaco_err *err);

/* Start the daemons on @host if needed, then query them. */
int member_query(const char *host, struct jaco_arena *arena, struct member *out_member,
		 struct jaco_err *err);

/* The same without starting anything. */
int member_peek(const char *host, struct jaco_arena *arena, struct member *out_member,
		struct jaco_err *err);

/* A fanout_fn that calls member_peek() and member_set_result(). */
int member_inspect(struct cli *cli, const char *host, void *ctx, struct jaco_err *err);

/* Inside a fanout_fn: set the result "CLUSTER_ID NODE FAMILY"; the id is "-" without a cluster. */
int member_set_result(const struct member *member, struct jaco_err *err);
