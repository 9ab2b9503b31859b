/* SPDX-License-Identifier: Apache-2.0
 *
 * source.h - packets of the tunnel leave from the advertised address, also when it is a secondary
 * one that no route would choose.
 *
 * WireGuard binds no address; the routing policy database chooses one for it: a rule for datagrams
 * that leave from wg_port, a table of our own with a route to each peer, copied from what the main
 * table says with another source (ip-rule(8)).  Where the main table chooses the advertised address
 * anyway there is no rule and no route of ours. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/netmatch.h"

#define SOURCE_TABLE    0x4a41434fu /* "JACO": nobody's number */
#define SOURCE_PRIORITY 7400        /* before the main table, 32766 */

/* Whether @address is configured on this host. */
bool source_is_local(const struct jaco_addr *address);

/*
 * Make datagrams of @family from @port to the @n addresses of @peers, those of another family left
 * out, leave from @address.  NULL: nothing of ours is wanted.  Repeating it costs two dumps and
 * changes nothing.
 * Errors: INTERNAL - rtnetlink refuses.
 */
int source_sync(uint8_t family, const struct jaco_netmatch_ip *address, uint16_t port,
		const struct jaco_netmatch_ip *peers, size_t n, struct jaco_arena *arena,
		struct jaco_err *err);
