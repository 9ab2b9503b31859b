/* SPDX-License-Identifier: Apache-2.0
 *
 * foreign.h - the few rules we keep in other people's chains: the engines' and the host's.
 *
 * Our table only drops; it cannot undo another base chain's drop, because an accept ends one chain
 * only.  Docker's FORWARD chain drops new connections that enter a bridge from elsewhere, so what
 * comes from the mesh needs a rule in DOCKER-USER, the chain Docker leaves to others:
 *
 *   iifname <mesh> ip daddr <pool> accept        oifname <mesh> ip saddr <pool> accept
 *
 * and Docker 28 and later drop in raw prerouting what does not enter by the container's own bridge,
 * which needs the first of them there.  The rules name the mesh interface, not pool to pool:
 * between two bridges of one host Docker's own isolation stays in force beside ours.  They are
 * accepted by Docker's chains and still dropped by ours when the scopes differ.
 *
 * Podman's netavark lets everything pass, but it masquerades whatever leaves a network of its own,
 * also towards the mesh; what is accepted at the top of its nat chain keeps its source:
 *
 *   oifname <mesh> ip saddr <pool> accept
 *
 * A host that drops what comes in (ufw, firewalld, a ruleset of the administrator's own) leaves
 * containers without any name, and an accept in a table of ours does not help. So in each foreign
 * base chain of the input hook that may drop something, what our bridges ask of their gateways is
 * let in first, and nothing else is:
 *
 *   iifname jaco-* ip daddr <pool> udp dport 53 accept        the same for tcp
 *
 * What such a host does not forward it drops as well: there, and where no engine's chain has them,
 * the two rules about the mesh stand at the head of its forward chains.
 *
 * Only while a shared network or a redirect needs it, every chain with a rule about the mesh also
 * has one for packets between our bridges, which our table alone then judges.  The host's forward
 * chains always have it, since they may also see the frames within a bridge (redirect.h):
 *
 *   iifname jaco-* oifname jaco-* accept        in raw and nat: the pool for the unknown end
 *
 * While subnets have IPv6, the rules about the mesh stand in the IPv6 tables as well; the resolver
 * has an IPv4 address only.
 *
 * They are written in the words iptables-nft itself uses, so `iptables -S` shows them, and carry a
 * comment by which they are found again.  Chains that do not exist are not made here (chains.h). */
#pragma once

#include <stdbool.h>

#include "daemons/fwd-nft/rules/ruleset.h"
#include "libjaco/io/netlink.h"

#define FOREIGN_MESH    "jaco: mesh"
#define FOREIGN_NAMES   "jaco: names"
#define FOREIGN_BRIDGES "jaco: bridges"

struct foreign_want {
	struct jaco_netmatch pool;  /* in mapped form */
	struct jaco_netmatch pool6; /* bits 0: no subnet has IPv6 */
	bool crosses_bridges; /* packets must pass between two bridges of this host */
	const char *mesh; /* interface name; NULL: our rules are to be removed everywhere */
};

/* Put missing rules in place and take wrong ones away, one transaction per chain; *@out_changed
 * counts what was done. */
int foreign_assert(struct jaco_netlink *nl, const struct foreign_want *want, unsigned *out_changed,
		   struct jaco_err *err);

/* Pure: may @chain (of an input hook) drop what it is given, apart from our own rules? */
bool foreign_may_drop(const struct ruleset_chain *chain);

/* Pure: must @chain (of a raw prerouting hook) be accommodated, because a rule of somebody else
 * drops packets to an address of @pool there? */
bool foreign_drops_ours(const struct ruleset_chain *chain, const struct jaco_netmatch *pool);

/* Pure: and @chain (of a nat postrouting hook), because a rule of somebody else does more than
 * accept what comes from an address of @pool? */
bool foreign_translates_ours(const struct ruleset_chain *chain, const struct jaco_netmatch *pool);
