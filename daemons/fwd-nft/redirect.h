/* SPDX-License-Identifier: Apache-2.0
 *
 * redirect.h - prepares the bridges and conntrack for the redirects of remembered addresses.
 *
 * The table translates the destination on the client's node, because the replica's former node may
 * be gone.  That alone fails if client and address share a bridge:
 *
 *   - Frames between two ports bypass the table.  So such a bridge passes them to netfilter, as all
 *     bridges do under Docker before 28.
 *   - Once the container is gone, nobody answers ARP.  So the bridge gets the address. */
#pragma once

#include "daemons/fwd-nft/input.h"

struct redirects {
	struct jaco_netmatch_ip *gone; /* input.gone at the last pass; owned */
	size_t n_gone;
	bool is_clean; /* no bridge has one of the addresses */
	bool is_local; /* a bridge of this host needs preparing, whether or not it exists */
};

/* Call after the table of @input was loaded. */
int redirect_sync(struct redirects *redirects, const struct input *input, struct jaco_arena *arena,
		  struct jaco_err *err);

void redirect_fini(struct redirects *redirects);
