/* SPDX-License-Identifier: Apache-2.0
 *
 * host.h - detects host settings that block container traffic even though our rules allow it.
 *
 * Uses netlink(7), because the systemd unit cannot see /proc/sys. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/err.h"

struct host_facts {
	bool is_forwarding;         /* net.ipv4.ip_forward */
	uint32_t connections, room; /* conntrack entries and limit; 0: not reported */
	bool stops_ipv6; /* net.ipv6.conf.all.forwarding is 0, and containers have IPv6 */
};

/* @has_ipv6: containers on this host have IPv6.  Engines enable IPv6 forwarding only when they
 * create their first IPv6 network. */
int host_query(struct host_facts *out, bool has_ipv6, struct jaco_err *err);

/* Does this host forward packets of @family, AF_INET or AF_INET6? */
int host_query_forwarding(uint8_t family, bool *out_is_on, struct jaco_err *err);

/* Set @out to the fault, or clear it if there is none.  @was_full is the previous
 * *@out_is_full, for hysteresis on the conntrack table. */
void host_diagnose(const struct host_facts *facts, bool was_full, struct jaco_err *out,
		   bool *out_is_full);
