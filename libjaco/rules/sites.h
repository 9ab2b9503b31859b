/* SPDX-License-Identifier: Apache-2.0
 *
 * sites.h - decides on which nodes the services of a deployment find their data.  Pure.
 *
 * Services follow data, and never the reverse.  Those that share data which does not exist yet need
 * one node, and so do a service and the owner of its network.  A service whose replicas each have
 * their own copy is free. */
#pragma once

#include "libjaco/rules/copies.h"

#define JACO_SITES_ANYWHERE UINT64_MAX

/* Data that ties a service to some members. */
struct jaco_sites_tie {
	const char *place; /* or the name of a need */
	uint64_t nodes;
};

struct jaco_site {
	uint64_t nodes;     /* never 0 */
	uint64_t moved;     /* the member to which a person has last taken some of its data */
	uint64_t spare;     /* have a copy that a new replica takes up if no other one uses it */
	uint64_t preferred; /* have a path or volume that it can do without; 0: none do */
	bool is_bound;      /* by data in an anonymous volume */
	bool has_index;     /* it has or had such a volume, which is named after its replica: */
	uint64_t index;
	bool is_tied;       /* by files that only one member has, and that no command moves */
	const struct wire_need *need; /* or by this; may be NULL */
	bool is_new;        /* it is placed, but has never run, so it has no home */
	bool is_drawn;      /* to data of others that it has not seen yet, or to its guest */
	const char *group; /* the same for all that written data ties together; NULL: it has none */
	bool shares_data;  /* with another service, which it follows */
	/* It follows @tie.  No node satisfies @conflict as well, unless that has no place. */
	struct jaco_sites_tie tie, conflict;
};

/* The site of each service, in the order of the deployment's record.  Memory from the arena of
 * @copies.  *@out_is_early: some member has yet to report on a new path. */
struct jaco_site *jaco_sites_decide(const struct jaco_copies *copies, bool *out_is_early);

/* The names of the members in @nodes; none for JACO_SITES_ANYWHERE. */
struct wire_strs jaco_sites_list(const struct jaco_copies *copies, uint64_t nodes);

/* Is @host, which may be NULL, a member in @nodes? */
bool jaco_sites_has(const struct jaco_copies *copies, uint64_t nodes, const char *host);
