/* SPDX-License-Identifier: Apache-2.0
 *
 * delegation.h - compares the records that the public zone needs in its parent zone with those that
 * certd has found there.  Pure over a view.
 *
 * The name servers are the oldest members with a public address.  So the records change only when
 * one of these is removed, and not when the cluster grows or a node is down. */
#pragma once

#include "libjaco/model/domain.h"
#include "libjaco/rules/edge.h"

enum jaco_delegation_state {
	JACO_DELEGATION_PENDING, /* not checked yet */
	JACO_DELEGATION_UNKNOWN, /* the check failed */
	JACO_DELEGATION_MISSING,
	JACO_DELEGATION_STALE,
	JACO_DELEGATION_UNRESOLVED,
	JACO_DELEGATION_OK,
};

struct jaco_delegation_records {
	struct wire_dns_record *v;
	size_t n;
};

struct jaco_delegation {
	enum jaco_delegation_state state;
	uint64_t serial;                        /* of the zone when it was checked */
	const char *hosts[JACO_DOMAIN_SERVERS]; /* the name servers */
	size_t n_hosts;
	struct jaco_delegation_records needed, missing, stale;
};

/* The result borrows from @view and @arena. */
struct jaco_delegation jaco_delegation_read(const struct jaco_view *view,
					    const struct jaco_edge *edge, const char *zone,
					    struct jaco_arena *arena);

/* The same for the zone and the members of @view.  Without a zone, it has no name servers. */
struct jaco_delegation jaco_delegation_of(const struct jaco_view *view, struct jaco_arena *arena);

/* One line in zone file syntax, with the name padded to @width. */
const char *jaco_delegation_format(const struct wire_dns_record *record, int width,
				   struct jaco_arena *arena);
