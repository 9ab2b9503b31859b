/* SPDX-License-Identifier: Apache-2.0
 *
 * The claims are one array ordered by address; the lowest free block is found by walking its gaps
 * once.  A free-list or a tree was ruled out: a claim happens a few times per apply, at most some
 * thousand claims exist, and the walk is a few microseconds. */
#include "daemons/ipamd/pool.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/meshaddr.h"

#define NOT_LEASED    3 /* network, gateway, broadcast */
#define PER_CONTAINER 3 /* addresses of a small subnet, see pool_choose_bits() */

int pool_check(struct jaco_cidr range, unsigned bits, struct jaco_err *err)
{
	char text[JACO_CIDR_TEXT_BYTES];

	jaco_cidr_render(text, range);
	if (range.bits < POOL_RANGE_BITS_MIN || range.bits > POOL_RANGE_BITS_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "ipam_pool %s: the prefix must be /%d to /%d", text,
				    POOL_RANGE_BITS_MIN, POOL_RANGE_BITS_MAX);
	if (jaco_cidr_network(range).addr != range.addr)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "ipam_pool %s: bits beyond the prefix are set", text);
	if (bits < POOL_BITS_MIN || bits > POOL_BITS_MAX || bits <= range.bits)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "ipam_prefix %u: must be %d to %d and longer than ipam_pool %s",
				    bits, POOL_BITS_MIN, POOL_BITS_MAX, text);
	return 0;
}

void pool_init(struct pool *pool, struct jaco_cidr range)
{
	*pool = (struct pool){.range = range, .is_sorted = true};
}

void pool_fini(struct pool *pool)
{
	if (!pool)
		return;
	jaco_free(pool->claims);
	*pool = (struct pool){.n = 0};
}

void pool_reset(struct pool *pool)
{
	pool->n = 0;
	pool->is_sorted = true;
}

void pool_add(struct pool *pool, const struct pool_claim *claim)
{
	*JACO_APPEND(pool->claims, pool->n, pool->cap) = *claim;
	pool->is_sorted = false;
}

static bool is_owner(const struct pool_claim *claim, const char *deployment, const char *network)
{
	return strcmp(claim->deployment, deployment) == 0 && strcmp(claim->network, network) == 0;
}

const struct pool_claim *pool_find(const struct pool *pool, const char *deployment,
				   const char *network, const char *host)
{
	for (size_t i = 0; i < pool->n; i++)
		if (is_owner(&pool->claims[i], deployment, network) &&
		    strcmp(pool->claims[i].host, host) == 0)
			return &pool->claims[i];
	return NULL;
}

void pool_drop(struct pool *pool, const char *deployment, const char *network, const char *host)
{
	const struct pool_claim *claim = pool_find(pool, deployment, network, host);

	if (!claim)
		return;
	pool->claims[claim - pool->claims] = pool->claims[--pool->n];
	pool->is_sorted = false;
}

static int by_address(const void *a, const void *b)
{
	const struct pool_claim *x = a, *y = b;

	return jaco_cidr_cmp(x->cidr, y->cidr);
}

static void sort_claims(struct pool *pool)
{
	if (!pool->is_sorted)
		qsort(pool->claims, pool->n, sizeof(*pool->claims), by_address);
	pool->is_sorted = true;
}

/* First multiple of @size at or above @addr; 64 bits because the last block may end at 2^32. */
static uint64_t align_up(uint64_t addr, uint64_t size)
{
	return (addr + size - 1) / size * size;
}

static int exhausted(const struct pool *pool, unsigned bits, uint64_t end, struct jaco_err *err)
{
	uint64_t total = (end - jaco_cidr_first(pool->range)) >> (32 - bits);
	char text[JACO_CIDR_TEXT_BYTES];
	size_t n_inside = 0;

	for (size_t i = 0; i < pool->n; i++)
		n_inside += jaco_cidr_overlaps(pool->range, pool->claims[i].cidr);
	jaco_cidr_render(text, pool->range);
	(void)jaco_err_set(err, JACO_SUBNET_POOL_EXHAUSTED,
			   "ipam_pool %s has no free /%u: %zu subnets in use of %llu", text, bits,
			   n_inside, (unsigned long long)total);
	jaco_err_detail(err, "pool", "%s", text);
	jaco_err_detail(err, "used", "%zu", n_inside);
	jaco_err_detail(err, "total", "%llu", (unsigned long long)total);
	return -JACO_SUBNET_POOL_EXHAUSTED;
}

/* @at, or the first aligned address behind @taken when that is in the way. */
static uint64_t step_over(uint64_t at, uint64_t size, struct jaco_cidr taken)
{
	return jaco_cidr_first(taken) < at + size && jaco_cidr_last(taken) >= at
		       ? align_up((uint64_t)jaco_cidr_last(taken) + 1, size)
		       : at;
}

/* The lowest free block of @size, or one that ends behind @end. */
static uint64_t find_gap(const struct pool *pool, uint64_t size, uint64_t end, size_t n_foreign,
			 size_t n_avoided)
{
	uint64_t at = align_up(jaco_cidr_first(pool->range), size), before;

	do {
		before = at;
		for (size_t i = 0; i < pool->n; i++)
			at = step_over(at, size, pool->claims[i].cidr);
		for (size_t i = 0; i < n_foreign; i++)
			at = step_over(at, size, pool->foreign[i].cidr);
		for (size_t i = 0; i < n_avoided; i++)
			at = step_over(at, size, (struct jaco_cidr){pool->avoided.v[i].addr, 32});
	} while (at != before && at + size <= end);
	return at;
}

int pool_pick(struct pool *pool, const char *deployment, const char *network, const char *host,
	      unsigned bits, struct jaco_cidr *out_net, struct jaco_err *err)
{
	const struct pool_claim *held = pool_find(pool, deployment, network, host);
	uint64_t size = 1ull << (32 - bits), end = jaco_meshaddr_block(pool->range).addr, at;

	JACO_ASSERT(bits >= POOL_BITS_MIN && bits <= POOL_BITS_MAX);
	if (held) {
		*out_net = held->cidr;
		return 0;
	}
	sort_claims(pool);
	at = find_gap(pool, size, end, pool->n_foreign, pool->avoided.n);
	if (at + size > end)
		at = find_gap(pool, size, end, pool->n_foreign, 0);
	if (at + size > end)
		at = find_gap(pool, size, end, 0, 0);
	if (at + size > end)
		return exhausted(pool, bits, end, err);
	*out_net = (struct jaco_cidr){.addr = (uint32_t)at, .bits = (uint8_t)bits};
	return 0;
}

/* --- the size of a subnet --- */

static bool pool_is_low(const struct pool *pool, const struct pool_need *need)
{
	uint64_t total = 1ull << (32 - pool->range.bits), used = 1ull << (32 - need->bits);

	for (size_t i = 0; i < pool->n; i++)
		if (jaco_cidr_covers(pool->range, pool->claims[i].cidr))
			used += 1ull << (32 - pool->claims[i].cidr.bits);
	return used + total / 16 * JACO_MIN(need->n_members, (size_t)14) > total;
}

static unsigned pool_needed_bits(const struct pool_need *need)
{
	unsigned bits = POOL_BITS_MAX;

	while (bits > need->bits &&
	       (1ull << (32 - bits)) < PER_CONTAINER * need->containers + NOT_LEASED)
		bits--;
	return bits;
}

unsigned pool_choose_bits(struct pool *pool, const struct pool_need *need)
{
	uint64_t end = jaco_meshaddr_block(pool->range).addr;
	unsigned bits = need->bits;

	sort_claims(pool);
	for (bool is_first = true; bits < POOL_BITS_MAX; is_first = false) {
		uint64_t size = 1ull << (32 - bits);

		if (!(is_first && pool_is_low(pool, need)) &&
		    find_gap(pool, size, end, 0, 0) + size <= end)
			break;
		bits = is_first ? pool_needed_bits(need) : bits + 1;
	}
	return bits;
}

bool pool_is_outgrown(struct pool *pool, struct jaco_cidr claim, const struct pool_need *need)
{
	return pool_needed_bits(need) < claim.bits && pool_choose_bits(pool, need) < claim.bits;
}

/* --- written subnets --- */

static bool holds_all(struct jaco_cidr net, const struct pool_wish *wish)
{
	for (size_t i = 0; i < wish->n; i++)
		if (!jaco_cidr_contains(net, wish->addresses[i]))
			return false;
	return true;
}

/* Of a large subnet the part with the addresses in it; a smaller one than there can be is part of
 * one that can. */
static struct jaco_cidr fit(const struct pool_wish *wish, unsigned bits)
{
	struct jaco_cidr net = wish->subnet;

	if (net.bits >= POOL_BITS_MIN && net.bits <= POOL_BITS_MAX)
		return net;
	if (wish->n)
		net.addr = wish->addresses[0];
	net.bits = net.bits > POOL_BITS_MAX ? POOL_BITS_MAX : (uint8_t)bits;
	while (net.bits > POOL_BITS_MIN && !holds_all(jaco_cidr_network(net), wish))
		net.bits--;
	return jaco_cidr_network(net);
}

bool pool_is_written(const struct pool_wish *wish, unsigned bits, struct jaco_cidr net)
{
	return (wish->subnet.bits || wish->n) && jaco_cidr_eq(fit(wish, bits), net);
}

const struct pool_route *pool_find_obstacle(const struct pool *pool, const struct pool_wish *wish,
					    unsigned bits)
{
	struct jaco_cidr net = fit(wish, bits);

	for (size_t i = 0; i < pool->n_routes; i++)
		if (jaco_cidr_overlaps(pool->routes[i].cidr, net))
			return &pool->routes[i];
	return NULL;
}

/* Of this machine, of one link, of groups, or of nobody (RFC 6890). */
static bool is_special(struct jaco_cidr net)
{
	static const struct jaco_cidr special[] = {
		{0x00000000, 8}, {0x7f000000, 8}, {0xa9fe0000, 16}, {0xe0000000, 3}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(special); i++)
		if (jaco_cidr_overlaps(special[i], net))
			return true;
	return false;
}

bool pool_pick_written(const struct pool *pool, const struct pool_wish *wish, unsigned bits,
		       struct jaco_cidr *out_net)
{
	struct jaco_cidr net;

	if (!wish->subnet.bits && !wish->n)
		return false;
	net = fit(wish, bits);
	if (is_special(net) || jaco_cidr_overlaps(jaco_meshaddr_block(pool->range), net))
		return false;
	for (size_t i = 0; i < pool->n; i++)
		if (jaco_cidr_overlaps(pool->claims[i].cidr, net))
			return false;
	if (pool_find_obstacle(pool, wish, bits))
		return false;
	*out_net = net;
	return true;
}

uint32_t pool_scope(const struct pool *pool, const char *deployment, const char *network,
		    uint32_t next)
{
	for (size_t i = 0; i < pool->n; i++)
		if (is_owner(&pool->claims[i], deployment, network))
			return pool->claims[i].scope;
	return next;
}

bool pool_is_foreign(const struct pool_route *route, const char *wg_iface)
{
	return route->cidr.bits > 0 && !jaco_str_starts(route->iface, "jaco-") &&
	       !jaco_str_eq(route->iface, wg_iface);
}

const struct pool_claim *pool_find_clash(const struct pool *pool,
					 const struct pool_route **out_route)
{
	for (size_t k = 0; k < pool->n; k++) {
		bool is_inside = jaco_cidr_covers(pool->range, pool->claims[k].cidr);
		const struct pool_route *routes = is_inside ? pool->foreign : pool->routes;
		size_t n = is_inside ? pool->n_foreign : pool->n_routes;

		for (size_t i = 0; i < n; i++)
			if (jaco_cidr_overlaps(routes[i].cidr, pool->claims[k].cidr)) {
				*out_route = &routes[i];
				return &pool->claims[k];
			}
	}
	return NULL;
}

bool pool_is_cut_off(const struct pool *pool, const struct pool_claim *claim,
		     const struct pool_route *route, const char *host)
{
	return route->cidr.bits >= claim->cidr.bits || strcmp(claim->host, host) == 0 ||
	       !jaco_cidr_covers(pool->range, claim->cidr);
}

int pool_check_routes(struct jaco_cidr range, const struct pool_route *routes, size_t n_routes,
		      const char *wg_iface, struct jaco_err *err)
{
	char mine[JACO_CIDR_TEXT_BYTES], theirs[JACO_CIDR_TEXT_BYTES];

	for (size_t i = 0; i < n_routes; i++) {
		const struct pool_route *route = &routes[i];

		if (!pool_is_foreign(route, wg_iface) || !jaco_cidr_overlaps(range, route->cidr))
			continue;
		jaco_cidr_render(mine, range);
		jaco_cidr_render(theirs, route->cidr);
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"ipam_pool %s overlaps %s, which this host routes to %s; choose "
			"another ipam_pool in jacod.yaml",
			mine, theirs, route->iface[0] ? route->iface : "nowhere");
	}
	return 0;
}
