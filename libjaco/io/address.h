/* SPDX-License-Identifier: Apache-2.0
 *
 * address.h - reads and changes the addresses of the host's interfaces: ip-address(8).
 *
 * The functions return -1 with the kernel's errno. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/arena.h"
#include "libjaco/model/netmatch.h"

#define JACO_ADDRESSES_MAX 65536

struct jaco_address {
	struct jaco_netmatch net; /* with its host bits */
	unsigned iface;
};

struct jaco_addresses {
	struct jaco_arena *arena; /* where @v grows */
	struct jaco_address *v;
	size_t n; /* any beyond JACO_ADDRESSES_MAX are left out */
};

/* Append the addresses of @family on @iface, except link-local IPv6 ones.  AF_UNSPEC selects both
 * families, and 0 all interfaces. */
int jaco_address_list(struct jaco_addresses *addresses, uint8_t family, unsigned iface);

/* Add or remove @address.  It succeeds if there is nothing to do.  An IPv6 address is usable at
 * once, and is a source only for routes that name it. */
int jaco_address_change(const struct jaco_address *address, bool is_add);
