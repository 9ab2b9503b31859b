/* SPDX-License-Identifier: Apache-2.0
 *
 * member.h - queries a server's daemons for its node name and cluster.
 *
 * The values end up in commands for other servers and in local files, so they are validated. */
#pragma once

#include "cli/command/cli.h"

/* A member of the cluster, as a server reports it. */
struct member_node {
	const char *name;
	const char *ssh;      /* [USER@]HOST[:PORT]; NULL: none is recorded */
	const char *address;  /* at which the others reach it, without the port; else its name */
	const char *peer;     /* the same with the port; or NULL */
	const char *version;  /* or NULL */
	const char *settings; /* see daemon/settings.h */
	const char **labels;  /* "K=V" */
	size_t n_labels;
	bool is_lost;
};

struct member {
	const char *host;    /* node name; NULL: JACO is not installed */
	const char *cluster; /* id; NULL: not in a cluster, or removed */
	const char *former;  /* id of the cluster that has removed it; or NULL */
	const char *name;    /* the cluster's name */
	const char *version; /* or NULL */
	const char *family;  /* "ipv4" or "ipv6", of its cluster_addr; "-": unknown */
	size_t n_members;    /* in that cluster, including this one */
	struct member_node *nodes;
	size_t n_nodes; /* n_members; 0 if a name is invalid */
	bool has_quorum;
};

/* Parse the output of `jaco cluster status -o json`, which may be empty.  Errors: INTERNAL - it is
 * malformed; VALIDATION_FAILED - it contains an invalid name. */
int member_read(const char *text, struct jaco_arena *arena, struct member *out_member,
		struct jaco_err *err);

/* The node of @member's cluster with that name, or with that SSH address; NULL unless there is
 * exactly one. */
const struct member_node *member_find_node(const struct member *member, const char *name);
const struct member_node *member_match_node(const struct member *member, const char *address);

/* Query the first of @hosts that is in a cluster, as ssh_first() does.  False: none responds. */
bool member_ask_first(const char *const *hosts, size_t n, int64_t limit_ms,
		      struct jaco_arena *arena, struct member *out_member);

/* The same without SSH, in the context @context of this machine. */
bool member_ask_here(const char *context, struct jaco_arena *arena, struct member *out_member);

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
