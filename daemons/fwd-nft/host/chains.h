/* SPDX-License-Identifier: Apache-2.0
 *
 * chains.h - restores the chains that Docker creates only at startup.
 *
 * `nft flush ruleset`, which nftables.service runs first, deletes them.  Docker then refuses to
 * create networks until it is restarted, and a restart stops all containers.  So we save the chains
 * and the rules that jump to them, and recreate them if they stay missing.  They are recreated
 * empty, which is harmless: their rules served other containers, and the flush may be deliberate.
 *
 * A starting engine and a firewalld reload also delete the chains and recreate them one by one, and
 * fail if a chain appears unexpectedly.  So we wait until nothing has changed for CHAINS_WAIT_MS.
 * Existing chains are never touched. */
#pragma once

#include <stddef.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/time.h"
#include "libjaco/io/netlink.h"

#define CHAINS_WAIT_MS 1000
#define CHAINS_TABLES  4 /* nat and filter, for IPv4 and IPv6 */

struct chains {
	char path[512];                       /* file that keeps @saved across restarts */
	struct jaco_buf saved[CHAINS_TABLES]; /* chains and rules as netlink messages */
	size_t n_present;                     /* number of engine chains at the last check */
	struct jaco_time since;               /* when that number last changed */
	uint32_t generation; /* nftables generation when none was missing; skips the next check */
};

#define CHAINS_INIT ((struct chains){.n_present = 0})

struct chains_made {
	size_t n;    /* netlink messages sent */
	bool is_nat; /* includes IPv4 nat, so unmanaged containers have lost their rules */
};

/* Load the chains that a previous run saved in @dir.  @dir must not survive a reboot, since the
 * engine then creates its own chains. */
void chains_open(struct chains *chains, const char *dir, struct jaco_time now);

/* Check the chains and restore those that have been missing long enough; @out_made reports them.
 * Returns 1 if some are missing but not due yet: call again after CHAINS_WAIT_MS.  If the kernel
 * refuses them, the saved chains are discarded.
 * Errors: CONFLICT - the ruleset changed meanwhile; call again. */
int chains_keep(struct chains *chains, struct jaco_netlink *nl, struct jaco_time now,
		struct chains_made *out_made, struct jaco_err *err);

void chains_fini(struct chains *chains);
