/* SPDX-License-Identifier: Apache-2.0
 *
 * unmanaged.h - detects containers not started by JACO that lost their rules in a firewall flush.
 *
 * Their outbound NAT and published ports depend on rules that Docker writes only when it starts or
 * creates a network.  chains.h restores the chains but not those rules, so the problem is reported
 * until the engine has recreated its chains. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/io/netlink.h"

struct unmanaged {
	char path[512];  /* file that keeps @handle across restarts */
	uint64_t handle; /* of the DOCKER chain that we restored; 0: none */
};

/* Load the state that a previous run saved in @dir.  @dir must not survive a reboot. */
void unmanaged_open(struct unmanaged *unmanaged, const char *dir);

/* Call after the engine's chains were restored without their rules. */
void unmanaged_note_flush(struct unmanaged *unmanaged, struct jaco_netlink *nl);

/* Is any unmanaged container still missing its rules? */
bool unmanaged_lack_rules(struct unmanaged *unmanaged, struct jaco_netlink *nl);
