/* SPDX-License-Identifier: Apache-2.0
 *
 * cache.c - see cache.h. */
#include "daemons/dnsd/upstream/cache.h"

#include <string.h>
#include <sys/queue.h>

#include "daemons/dnsd/packet.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/mem.h"

#define BUCKETS 4096

struct item {
	TAILQ_ENTRY(item) by_use;
	LIST_ENTRY(item) in_bucket;
	uint64_t hash;
	struct jaco_time put;
	uint32_t ttl_s;
	uint16_t key_n;
	uint16_t n;
	uint8_t bytes[]; /* key, then message */
};

struct cache {
	size_t bytes_max, bytes, count;
	TAILQ_HEAD(item_by_use, item) by_use; /* most recent first */
	LIST_HEAD(, item) buckets[BUCKETS];
};

static size_t item_bytes(const struct item *item)
{
	return sizeof(*item) + item->key_n + item->n;
}

struct cache *cache_new(size_t bytes_max)
{
	struct cache *cache = jaco_alloc(sizeof(*cache));

	cache->bytes_max = bytes_max;
	TAILQ_INIT(&cache->by_use);
	return cache;
}

static void item_drop(struct cache *cache, struct item *item)
{
	TAILQ_REMOVE(&cache->by_use, item, by_use);
	LIST_REMOVE(item, in_bucket);
	cache->bytes -= item_bytes(item);
	cache->count--;
	jaco_free(item);
}

void cache_free(struct cache *cache)
{
	if (!cache)
		return;
	while (!TAILQ_EMPTY(&cache->by_use))
		item_drop(cache, TAILQ_FIRST(&cache->by_use));
	jaco_free(cache);
}

static uint64_t key_hash(const uint8_t *key, size_t key_n)
{
	uint8_t padded[CACHE_KEY_MAX + PACKET_SLACK] = {0};

	JACO_ASSERT(key_n <= CACHE_KEY_MAX);
	memcpy(padded, key, key_n);
	return packet_name_hash(padded, key_n);
}

static struct item *item_find(struct cache *cache, uint64_t hash, const uint8_t *key, size_t key_n)
{
	struct item *item;

	LIST_FOREACH(item, &cache->buckets[hash % BUCKETS], in_bucket)
		if (item->hash == hash && item->key_n == key_n && !memcmp(item->bytes, key, key_n))
			return item;
	return NULL;
}

/* How long the message may live; 0: it is not to be kept.  Absence lives as long as the SOA or its
 * MINIMUM says, whichever is less (RFC 2308 section 5), and a chain of aliases that ends in nothing
 * is absence (section 2.2).  What is signed was signed for one hop (RFC 8945). */
static uint32_t message_ttl(const uint8_t *msg, size_t n)
{
	unsigned rcode = msg[3] & PACKET_RCODE;
	uint32_t least = CACHE_TTL_MAX_S, absent = 0;
	bool is_there = false;
	struct packet_walk walk;
	struct packet_record record;
	unsigned asked;

	if (msg[2] & PACKET_TC || (rcode != PACKET_NOERROR && rcode != PACKET_NXDOMAIN))
		return 0;
	packet_walk_begin(&walk, msg, n);
	asked = packet_get16(msg + 4) == 1 ? packet_get16(msg + walk.at - 4) : 0;
	while (packet_walk_next(&walk, &record)) {
		if (record.type == PACKET_TYPE_TSIG)
			return 0;
		if (record.type == PACKET_TYPE_OPT)
			continue;
		if (record.ttl > INT32_MAX) /* RFC 2181 section 8 */
			return 0;
		least = JACO_MIN(least, record.ttl);
		if (record.section == 0 && asked &&
		    (asked == PACKET_TYPE_ANY || asked == record.type))
			is_there = true;
		if (record.section == 1 && record.type == PACKET_TYPE_SOA && absent == 0)
			absent = JACO_MIN(packet_get32(msg + record.data_at + record.data_n - 4),
					  CACHE_NEGATIVE_MAX_S);
	}
	return is_there && rcode == PACKET_NOERROR ? least : JACO_MIN(least, absent);
}

bool cache_put(struct cache *cache, const uint8_t *key, size_t key_n, const uint8_t *msg, size_t n,
	       struct jaco_time now)
{
	uint64_t hash = key_hash(key, key_n);
	struct item *item = item_find(cache, hash, key, key_n);
	uint32_t ttl = n <= PACKET_MAX && packet_is_sound(msg, n) ? message_ttl(msg, n) : 0;

	if (ttl == 0 || sizeof(*item) + key_n + n > cache->bytes_max)
		return false;
	if (item)
		item_drop(cache, item);
	item = jaco_alloc(sizeof(*item) + key_n + n);
	item->hash = hash;
	item->put = now;
	item->ttl_s = ttl;
	item->key_n = (uint16_t)key_n;
	item->n = (uint16_t)n;
	memcpy(item->bytes, key, key_n);
	memcpy(item->bytes + key_n, msg, n);
	TAILQ_INSERT_HEAD(&cache->by_use, item, by_use);
	LIST_INSERT_HEAD(&cache->buckets[hash % BUCKETS], item, in_bucket);
	cache->bytes += item_bytes(item);
	cache->count++;
	while (cache->bytes > cache->bytes_max)
		item_drop(cache, TAILQ_LAST(&cache->by_use, item_by_use));
	return true;
}

/* Lower every TTL; OPT keeps flags in that place (RFC 6891 section 6.1.3). */
static void age_message(uint8_t *msg, size_t n, uint32_t age_s, bool is_stale)
{
	struct packet_walk walk;
	struct packet_record record;

	packet_walk_begin(&walk, msg, n);
	while (packet_walk_next(&walk, &record)) {
		uint32_t left = record.ttl > age_s ? record.ttl - age_s : 0;

		if (record.type != PACKET_TYPE_OPT)
			packet_put32(msg + record.ttl_at,
				     is_stale ? 1 : JACO_MIN(left, CACHE_TTL_MAX_S));
	}
}

size_t cache_get(struct cache *cache, const uint8_t *key, size_t key_n, bool want_stale,
		 uint8_t *out, size_t cap, struct jaco_time now)
{
	struct item *item = item_find(cache, key_hash(key, key_n), key, key_n);
	int64_t age_s;
	bool is_stale;

	if (!item)
		return 0;
	age_s = (now.ns - item->put.ns) / JACO_S;
	is_stale = age_s >= item->ttl_s;
	if (age_s >= (int64_t)item->ttl_s + CACHE_STALE_S) {
		item_drop(cache, item);
		return 0;
	}
	if ((is_stale && !want_stale) || item->n > cap)
		return 0;
	TAILQ_REMOVE(&cache->by_use, item, by_use);
	TAILQ_INSERT_HEAD(&cache->by_use, item, by_use);
	memcpy(out, item->bytes + item->key_n, item->n);
	out[2] &= (uint8_t)~PACKET_AA; /* a memory is no authority, RFC 1034 section 4.3.1 */
	age_message(out, item->n, (uint32_t)age_s, is_stale);
	return item->n;
}

size_t cache_bytes(const struct cache *cache)
{
	return cache->bytes;
}

size_t cache_count(const struct cache *cache)
{
	return cache->count;
}
