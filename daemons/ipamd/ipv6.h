/* SPDX-License-Identifier: Apache-2.0
 *
 * ipv6.h - decides which networks of this host have IPv6, and assigns their subnets and addresses.
 *
 * The decision is made when a subnet is claimed; a change waits until no container uses the
 * network.  IPv6 addresses need no leases: they are derived from the IPv4 ones
 * (libjaco/model/ip6.h), or set in the compose file. */
#pragma once

#include "daemons/ipamd/ipamd.h"

/* Pick the IPv6 subnet for @claim, which already has its IPv4 subnet.  Returns bits 0 if the
 * network gets no IPv6 on this host. */
struct jaco_netmatch ipv6_pick(const struct ipamd *ipamd, const struct compose_ipam *compose,
			       const struct pool_claim *claim);

/* Would @claim get a different IPv6 subnet if it were made now? */
bool ipv6_is_outdated(const struct ipamd *ipamd, const struct compose_ipam *compose,
		      const struct pool_claim *claim);

/* Add the IPv6 fields to the lease of @addr, if @subnet has IPv6.  Allocates from @arena. */
void ipv6_lease(const struct wire_subnet *subnet, const struct compose_ipam *compose, uint32_t addr,
		struct jaco_arena *arena, struct wire_lease *out);

/* Describe the first local network that lacks the IPv6 subnet it should have, and how to fix that.
 * @out stays clear if there is none. */
void ipv6_report_mismatch(struct ipamd *ipamd, struct jaco_err *out);
