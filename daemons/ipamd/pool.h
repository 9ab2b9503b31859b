/* SPDX-License-Identifier: Apache-2.0
 *
 * pool.h - which subnet belongs to which (deployment, network, host), and the scope id of each
 * (deployment, network).
 *
 * Pure: no clock, no socket, no log.  Filled from raftd's subnet records; what it picks is a
 * proposal, the committed txn decides.  The last /24 of the range is never given away: it holds
 * the mesh addresses of the nodes (libjaco/model/meshaddr.h). */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/ipamd/lease.h"
#include "libjaco/base/err.h"
#include "libjaco/base/limits.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/netmatch.h"

#define POOL_BITS_MIN       20 /* largest subnet */
#define POOL_BITS_MAX       28 /* smallest: 13 containers */
#define POOL_RANGE_BITS_MIN 8
#define POOL_RANGE_BITS_MAX 20

struct pool_claim {
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	char network[JACO_NAME_MAX + 1];
	char host[JACO_HOST_MAX + 1];
	struct jaco_cidr cidr; /* host bits zero */
	uint32_t scope;        /* > 0; one value per (deployment, network) */
	struct jaco_netmatch net6; /* bits 0: it has IPv4 only */
};

/* A route of this host, as far as an overlap is concerned. */
struct pool_route {
	struct jaco_cidr cidr;
	char iface[16]; /* "" when the route has none (blackhole, ...) */
};

struct pool {
	struct jaco_cidr range;
	struct pool_claim *claims; /* owned; by address when is_sorted */
	size_t n, cap;
	bool is_sorted;
	const struct pool_route *foreign; /* borrowed: networks of others in the range */
	size_t n_foreign;
	const struct pool_route *routes; /* borrowed: networks of others, wherever they are */
	size_t n_routes;
	struct lease_avoided avoided; /* borrowed: they outlive the subnet that they were in */
};

/* @range is /8 to /20 and @bits 20 to 28 and longer than @range.
 * Errors: VALIDATION_FAILED - one of them is not. */
int pool_check(struct jaco_cidr range, unsigned bits, struct jaco_err *err);

void pool_init(struct pool *pool, struct jaco_cidr range);
void pool_fini(struct pool *pool);
#define pool_cleanup pool_fini

/* Forget all claims; the range stays. */
void pool_reset(struct pool *pool);

/* Take in one committed claim (copied).  Claims outside the range are kept: the range may have been
 * changed after they were made, and they still occupy what they occupy. */
void pool_add(struct pool *pool, const struct pool_claim *claim);

/* Forget the claim of an owner, if there is one. */
void pool_drop(struct pool *pool, const char *deployment, const char *network, const char *host);

/* The claim of an owner, or NULL.  Borrowed until the next pool_add. */
const struct pool_claim *pool_find(const struct pool *pool, const char *deployment,
				   const char *network, const char *host);

/*
 * Pick the lowest free aligned block of @bits for one owner.
 *
 * @out_net  set on success only; host bits are zero
 *
 * An owner that already holds a subnet gets the same one again, whatever its size: a change of
 * ipam_prefix does not renumber what runs.  Networks of others on this host, and avoided
 * addresses, are left out as long as there is room beside them.
 * Errors: SUBNET_POOL_EXHAUSTED - no aligned gap of that size, with the counts.
 * Private ranges: RFC 1918 section 3.  Alignment: RFC 4632 section 3.1.
 */
int pool_pick(struct pool *pool, const char *deployment, const char *network, const char *host,
	      unsigned bits, struct jaco_cidr *out_net, struct jaco_err *err);

/* What a network needs on one host. */
struct pool_need {
	unsigned bits;     /* ipam_prefix */
	size_t containers; /* that the host is expected to run */
	size_t n_members;
};

/*
 * The prefix length of a new subnet.
 *
 * It is need->bits until the pool runs low, which is when a sixteenth of it per member is left, at
 * most seven eighths.  Then the subnet has three addresses per container: its own, one for its
 * replacement, and one in quarantine.  If there is no such gap, the subnet is smaller, down to
 * POOL_BITS_MAX.
 */
unsigned pool_choose_bits(struct pool *pool, const struct pool_need *need);

/* Is @claim smaller than @need asks for, and is a larger subnet free? */
bool pool_is_outgrown(struct pool *pool, struct jaco_cidr claim, const struct pool_need *need);

/* What a compose file says of the addresses of a network. */
struct pool_wish {
	struct jaco_cidr subnet;   /* bits 0: not written */
	const uint32_t *addresses; /* those that its services are to keep */
	size_t n;
};

/*
 * Pick the subnet that @wish asks for, within the sizes that one may have: the written one, or as
 * much of it as holds the written addresses, at least a /@bits.
 *
 * @out_net  set on success only; host bits are zero
 *
 * False: nothing is written; or something there is taken, by a claim, by the mesh or by a foreign
 * network, or is no place for containers.
 */
bool pool_pick_written(const struct pool *pool, const struct pool_wish *wish, unsigned bits,
		       struct jaco_cidr *out_net);

/* The network of others that is where @wish asks for one, or NULL. */
const struct pool_route *pool_find_obstacle(const struct pool *pool, const struct pool_wish *wish,
					    unsigned bits);

/* Is @net what @wish asks for, whoever has it? */
bool pool_is_written(const struct pool_wish *wish, unsigned bits, struct jaco_cidr net);

/* The scope id of (deployment, network): the one its claims carry, else @next. */
uint32_t pool_scope(const struct pool *pool, const char *deployment, const char *network,
		    uint32_t next);

/* Does @route lead to somebody else's network?  Default routes, our own bridges and the mesh do
 * not. */
bool pool_is_foreign(const struct pool_route *route, const char *wg_iface);

/* The first claim that a foreign network has addresses of, and that network; NULL: none. */
const struct pool_claim *pool_find_clash(const struct pool *pool,
					 const struct pool_route **out_route);

/* Which of the two is without packets on @host: @claim, or what @route leads to?  The longer prefix
 * gets them, but the engine refuses a network of @host itself that has addresses of another, and
 * meshd makes no route to one outside of the range. */
bool pool_is_cut_off(const struct pool *pool, const struct pool_claim *claim,
		     const struct pool_route *route, const char *host);

/*
 * Refuse a range that this host already routes elsewhere.  Default routes, our own bridges
 * ("jaco-...") and the mesh interface @wg_iface do not count.
 *
 * Errors: VALIDATION_FAILED - names the route and its interface.
 */
int pool_check_routes(struct jaco_cidr range, const struct pool_route *routes, size_t n_routes,
		      const char *wg_iface, struct jaco_err *err);
