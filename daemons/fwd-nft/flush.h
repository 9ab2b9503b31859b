/* SPDX-License-Identifier: Apache-2.0
 *
 * flush.h - forget what the kernel remembers about addresses that changed their owner.
 *
 * A conntrack entry would let the new owner's packets ride on an old connection, a neighbour entry
 * would send the old owner's packets to the new container. */
#pragma once

#include <stddef.h>

#include "libjaco/base/err.h"
#include "libjaco/model/netmatch.h"

struct flush_count {
	size_t connections;
	size_t neighbours;
};

/* Delete the conntrack and neighbour entries of the @n addresses, but not connections that were
 * redirected from one of them.
 * What vanishes by itself meanwhile is no failure. */
int flush_addresses(const struct jaco_netmatch_ip *addresses, size_t n,
		    struct flush_count *out_count, struct jaco_err *err);
