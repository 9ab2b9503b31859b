/* SPDX-License-Identifier: Apache-2.0
 *
 * sample.c - see sample.h. */
#include "daemons/proxyd/decide/sample.h"

#include <string.h>

#include "libjaco/base/auto.h"

#define MIX          UINT64_C(0x9e3779b97f4a7c15)
#define QUERY_MAX    128
#define RELEASE_MASK 0xfffU /* of a slot; the other bits identify the page */

/* Eight bytes at a time, because every request pays for it. */
static uint64_t sample_hash(uint64_t hash, const char *data, size_t n)
{
	uint64_t word = 0;

	for (; n >= sizeof(word); data += sizeof(word), n -= sizeof(word)) {
		memcpy(&word, data, sizeof(word));
		hash = (hash ^ word) * MIX;
		hash ^= hash >> 32;
	}
	for (word = 1; n > 0; n--)
		word = word << 8 | (uint8_t)data[n - 1];
	hash = (hash ^ word) * MIX;
	return (hash ^ hash >> 32) * MIX;
}

/* Numbers in a query are often times, which would make every request unique. */
static uint64_t sample_hash_query(uint64_t hash, struct http1_span query)
{
	for (size_t i = 0; i < JACO_MIN((size_t)query.n, (size_t)QUERY_MAX); i++)
		if (query.p[i] < '0' || query.p[i] > '9')
			hash = (hash ^ (uint8_t)query.p[i]) * MIX;
	return hash;
}

/* Does the last segment have an extension other than .htm, .html and .php? */
static bool sample_is_asset(struct http1_span path)
{
	size_t at = path.n;

	while (at > 0 && path.p[at - 1] != '/' && path.p[at - 1] != '.')
		at--;
	if (at == 0 || path.p[at - 1] == '/')
		return false;
	return path.n - at < 3 ||
	       (memcmp(path.p + at, "htm", 3) != 0 && memcmp(path.p + at, "php", 3) != 0);
}

uint8_t sample_client(const struct jaco_netmatch_ip *client)
{
	return (uint8_t)(sample_hash(0, (const char *)client->b, sizeof(client->b)) >> 58);
}

struct sample_request sample_identify(const struct http1_head *head,
				      const struct jaco_netmatch_ip *client)
{
	uint64_t page = sample_hash(head->method, head->authority.p, head->authority.n);

	page = sample_hash(page, head->path.p, head->path.n);
	page = sample_hash_query(page, head->query);
	return (struct sample_request){.page = (uint32_t)(page >> 32),
				       .client = sample_client(client),
				       .is_asset = sample_is_asset(head->path)};
}

void sample_count(struct sample_lane *lane, enum sample_count what)
{
	_Atomic uint32_t *count = &lane->counts[what];

	atomic_store_explicit(count, atomic_load_explicit(count, memory_order_relaxed) + 1,
			      memory_order_relaxed);
}

static void sample_mark(struct sample_lane *lane, enum sample_clients set, uint8_t client)
{
	uint64_t bit = UINT64_C(1) << client;

	if (!(atomic_load_explicit(&lane->clients[set], memory_order_relaxed) & bit))
		atomic_fetch_or_explicit(&lane->clients[set], bit, memory_order_relaxed);
}

/* Update the page's slot, and return whether the page was served before.  A page that breaks within
 * one release is forgotten, so that the next release is not blamed for it. */
static bool sample_update_page(struct sample_pages *pages, uint32_t page,
			       const struct sample_result *result, bool is_served)
{
	_Atomic uint32_t *slot = &pages->slots[page % SAMPLE_PAGES];
	uint32_t release = (uint32_t)((result->revision * 31 + result->generation) % RELEASE_MASK);
	uint32_t own = (page & ~RELEASE_MASK) | (release + 1);
	uint32_t stored = atomic_load_explicit(slot, memory_order_relaxed);

	if (is_served != (stored == own))
		atomic_store_explicit(slot, is_served ? own : 0, memory_order_relaxed);
	return stored && (stored | RELEASE_MASK) == (own | RELEASE_MASK);
}

static void sample_note_served(struct sample_lane *lane, uint8_t client, int64_t ms)
{
	sample_count(lane, SAMPLE_SERVED);
	sample_mark(lane, SAMPLE_SERVED_CLIENTS, client);
	if (ms > SAMPLE_SLOW_MS)
		sample_mark(lane, SAMPLE_SLOW_CLIENTS, client);
	for (int i = 0; i < SAMPLE_SLOW_STEPS && ms > SAMPLE_SLOW_MS << i; i++)
		sample_count(lane, (enum sample_count)(SAMPLE_SLOW + i));
}

void sample_note(struct sample_lane *lane, struct sample_pages *pages,
		 struct sample_request request, const struct sample_result *result)
{
	bool is_served = !result->is_failure && result->status < 400;
	bool is_not_found = !result->is_failure && sample_is_missing(result->status);
	bool was_served;

	if (!is_served && !is_not_found && !result->is_failure)
		return;
	was_served = pages && sample_update_page(pages, request.page, result, is_served);
	if (is_served) {
		sample_note_served(lane, request.client, result->ms);
	} else if (result->is_failure) {
		sample_mark(lane, SAMPLE_FAILED_CLIENTS, request.client);
		if (was_served)
			sample_count(lane, SAMPLE_REGRESSED);
	} else if (was_served && !request.is_asset) {
		sample_mark(lane, SAMPLE_FAILED_CLIENTS, request.client);
		sample_count(lane, SAMPLE_MISSING);
	}
}

bool sample_has_regressed(const struct sample_lane *lane)
{
	return atomic_load_explicit(&lane->counts[SAMPLE_REGRESSED], memory_order_relaxed) !=
	       lane->taken[SAMPLE_REGRESSED];
}

void sample_take(struct sample_lane *lane, struct sample_counts *more)
{
	for (int i = 0; i < SAMPLE_COUNTS; i++) {
		uint32_t total = atomic_load_explicit(&lane->counts[i], memory_order_relaxed);

		more->counts[i] += total - lane->taken[i];
		lane->taken[i] = total;
	}
	for (int i = 0; i < SAMPLE_CLIENT_SETS; i++)
		if (atomic_load_explicit(&lane->clients[i], memory_order_relaxed))
			more->clients[i] |= atomic_exchange(&lane->clients[i], 0);
}

static void sample_add_counts(struct sample_counts *sum, const struct sample_counts *more)
{
	sum->ok += more->ok;
	sum->failed += more->failed;
	for (int i = 0; i < SAMPLE_COUNTS; i++)
		sum->counts[i] += more->counts[i];
	for (int i = 0; i < SAMPLE_CLIENT_SETS; i++)
		sum->clients[i] |= more->clients[i];
}

void sample_add(struct sample *sample, const struct sample_counts *more, int64_t now_ms)
{
	static const struct sample_counts none;
	int64_t half = now_ms / SAMPLE_HALF_MS;

	if (half > sample->half) {
		sample->before = half == sample->half + 1 ? sample->current : none;
		sample->current = none;
		sample->half = half;
	}
	sample_add_counts(&sample->current, more);
}

struct sample_counts sample_sum(const struct sample *sample)
{
	struct sample_counts sum = sample->before;

	sample_add_counts(&sum, &sample->current);
	return sum;
}
