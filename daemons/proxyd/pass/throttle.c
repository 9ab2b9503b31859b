/* SPDX-License-Identifier: Apache-2.0
 *
 * throttle.c - see throttle.h. */
#include "daemons/proxyd/pass/throttle.h"

#include <stdatomic.h>
#include <string.h>

#include "libjaco/base/random.h"

#define SLOTS 65536
#define WAYS  8 /* candidate slots per key */

struct slot {
	_Atomic uint64_t key;
	_Atomic int64_t full_at_us; /* as in struct bucket */
};

static struct slot slots[SLOTS];
static uint64_t seed; /* stops clients from choosing whose slot they collide with */

__attribute__((constructor)) static void throttle_init_seed(void)
{
	jaco_random_bytes(&seed, sizeof(seed));
}

static uint64_t throttle_hash(uint64_t hash, const void *data, size_t n)
{
	const uint8_t *p = data;

	for (size_t i = 0; i < n; i++) {
		hash = (hash ^ p[i]) * 0x9e3779b97f4a7c15ULL;
		hash ^= hash >> 32;
	}
	return hash;
}

/* The slot of @key, or an expired slot; NULL if all candidates are in use. */
static struct slot *throttle_find_slot(uint64_t key, int64_t now_us)
{
	struct slot *row = &slots[key & (SLOTS - WAYS)];

	for (size_t i = 0; i < WAYS; i++)
		if (atomic_load_explicit(&row[i].key, memory_order_relaxed) == key)
			return &row[i];
	for (size_t i = 0; i < WAYS; i++)
		if (atomic_load_explicit(&row[i].full_at_us, memory_order_relaxed) <= now_us) {
			atomic_store_explicit(&row[i].key, key, memory_order_relaxed);
			return &row[i];
		}
	return NULL;
}

bool throttle_take(const struct route *route, const struct jaco_netmatch_ip *client, int64_t now_ms)
{
	uint64_t key =
		throttle_hash(throttle_hash(seed, route->rate_name, strlen(route->rate_name) + 1),
			      client->b, sizeof(client->b));
	struct slot *slot = throttle_find_slot(key, now_ms * 1000);
	struct bucket bucket;
	int64_t was;

	if (!slot)
		return true;
	was = atomic_load_explicit(&slot->full_at_us, memory_order_relaxed);
	do {
		bucket.full_at_us = was;
		if (!bucket_take(&bucket, &route->rate, now_ms))
			return false;
	} while (!atomic_compare_exchange_weak(&slot->full_at_us, &was, bucket.full_at_us));
	return true;
}
