/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_ipam.h - reads from the view what a compose file specifies for one network: its subnets
 * and the static addresses of its services.
 *
 * Every member needs a route to such a subnet, and the other members' local networks are unknown
 * here.  So the subnet is used only in a single-node cluster. */
#pragma once

#include "daemons/ipamd/lease.h"
#include "daemons/ipamd/pool.h"
#include "libjaco/base/arena.h"
#include "libjaco/daemon/daemon.h"

struct compose_ipam {
	struct pool_wish wish; /* requested subnet and addresses; empty with several nodes */
	uint32_t own;          /* static address of the given replica; 0: any */
	uint32_t *others;      /* static addresses of the other services */
	size_t n_others;
	bool has_ipv6;       /* enable_ipv6 */
	const char *subnet6; /* IPv6 subnet; NULL: none, or several nodes */
	const char *own6;    /* static IPv6 address of the replica; NULL: any */
};

/* Allocates from @arena. */
struct compose_ipam compose_ipam_read(const struct jaco_view *view, const char *deployment,
				      const char *network, const char *replica,
				      struct jaco_arena *arena);

/* Describe the first lease in @table that differs from its static address, and how to fix that.
 * @out stays clear if there is none.  @pool has the host's other routes; @bits is ipam_prefix. */
void compose_ipam_report_mismatch(const struct jaco_view *view, const struct lease_table *table,
				  const struct pool *pool, unsigned bits,
				  struct jaco_arena *scratch, struct jaco_err *out);
