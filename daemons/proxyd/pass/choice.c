/* SPDX-License-Identifier: Apache-2.0
 *
 * choice.c - see choice.h. */
#include "daemons/proxyd/pass/choice.h"

#include <string.h>

#include "daemons/proxyd/decide/cors.h"
#include "daemons/proxyd/replica/hold.h"
#include "daemons/proxyd/replica/outcome.h"
#include "daemons/proxyd/replica/upstream.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

/* The candidate replicas for one request. */
struct candidates {
	const struct stream *stream;
	struct balance_peer **peers; /* scratch space for all targets */
	bool with_unhealthy;         /* include those that hang or fail the health check */
};

static bool choice_is_unhealthy(const struct route *r, uint32_t target, const struct upstream *u)
{
	return outcome_is_hung(u->endpoint.outcome) ||
	       (r->unhealthy && atomic_load_explicit(&r->unhealthy[target], memory_order_relaxed));
}

/* Pick from either the canaries or the main replicas. */
static struct balance_peer *choice_pick_group(const struct candidates *set, struct balance_ask *ask,
					      bool is_canary)
{
	const struct stream *s = set->stream;
	const struct route *r = s->route;
	uint32_t n_main = r->n_targets - r->n_canaries, n = 0;
	uint32_t end = is_canary ? r->n_targets : n_main;
	int i;

	for (uint32_t k = is_canary ? n_main : 0; k < end; k++) {
		struct upstream *u = s->hold->upstreams[r->targets[k]];

		if (set->with_unhealthy || !choice_is_unhealthy(r, k, u))
			set->peers[n++] = &u->peer;
	}
	i = balance_pick(ask, set->peers, n);
	return i < 0 ? NULL : set->peers[i];
}

/* Prefer the client's group, but prefer the other group to an ejected replica.  The last attempt
 * starts with the other group, since all earlier attempts may have been refused by the first. */
static struct balance_peer *choice_pick(const struct candidates *set, struct balance_ask *ask)
{
	const struct stream *s = set->stream;
	bool first = s->is_canary != (s->tries == STREAM_RETRIES);
	struct balance_peer *peer;

	if (s->route->n_canaries == 0)
		return choice_pick_group(set, ask, false);
	ask->only_well = true;
	peer = choice_pick_group(set, ask, first);
	if (!peer)
		peer = choice_pick_group(set, ask, !first);
	ask->only_well = false;
	if (!peer)
		peer = choice_pick_group(set, ask, first);
	return peer ? peer : choice_pick_group(set, ask, !first);
}

struct upstream *choice_of(struct stream *s)
{
	const struct route *r = s->route;
	struct balance_peer *small[16] = {NULL};
	struct candidates set = {.stream = s, .peers = small, .with_unhealthy = r->n_targets == 1};
	struct balance_ask ask = {
		.kind = r->balance,
		.key = s->key,
		.sticky_id = s->sticky_id,
		.now_ms = s->part.worker->now_ms,
		.prng = &s->part.worker->prng,
		.round = &s->hold->rounds[r->index],
		.n_tried = s->n_tried,
		.is_compared = r->is_compared,
	};
	struct balance_peer *peer;

	memcpy(ask.tried, s->tried, sizeof(ask.tried));
	if (r->n_targets > JACO_ARRAY_SIZE(small))
		set.peers = jaco_alloc_n(r->n_targets, sizeof(struct balance_peer *));
	peer = choice_pick(&set, &ask);
	if (!peer && !set.with_unhealthy) {
		set.with_unhealthy = true;
		peer = choice_pick(&set, &ask);
	}
	if (set.peers != small)
		jaco_free(set.peers);
	return peer ? JACO_CONTAINER_OF(peer, struct upstream, peer) : NULL;
}

/* The route of @table that can take over a request of @old, or NULL.  The request must not skip a
 * login that is new. */
static const struct route *choice_find_successor(const struct route_table *table,
						 const struct route *old)
{
	const struct route *was = old->guarded ? old->guarded : old;
	const struct route *route = route_find_same(table, was);

	if (!route || !route->service || route->h2c != was->h2c ||
	    (route->auth && (!was->auth || route->auth->id != was->auth->id)))
		return NULL;
	return old->guarded ? route_login(route) : route;
}

const struct route *choice_find_current(const struct stream *s)
{
	const struct hold *now = s->part.worker->hold;

	return now == s->hold ? s->route : choice_find_successor(now->table, s->route);
}

void choice_refresh(struct stream *s)
{
	struct hold *now = s->part.worker->hold;
	const struct route *route = choice_find_current(s);

	if (!route || now == s->hold)
		return;
	if (route->queue != s->route->queue) /* the route now leads to another service */
		queue_leave(&s->waiter);
	if (s->origin)
		s->origin = cors_find(route, s->origin, strlen(s->origin));
	if (s->pages) /* the old ones may be freed with their table */
		s->pages = route->pages;
	hold_unref(s->hold);
	s->hold = hold_ref(now);
	s->route = route;
}

/* --- request attributes --- */

static uint64_t choice_balance_key(const struct stream_start *start, const struct route *route)
{
	size_t n = route->hash_header ? strlen(route->hash_header) : 0;

	for (size_t i = 0; n && i < start->head->n_fields; i++) {
		const struct http1_field *f = &start->head->fields[i];
		size_t k = 0;

		if (f->name_n != n)
			continue;
		while (k < n &&
		       jaco_ascii_lower(f->name[k]) == jaco_ascii_lower(route->hash_header[k]))
			k++;
		if (k == n)
			return jaco_hash(JACO_HASH_START, f->value, f->value_n);
	}
	return jaco_hash(JACO_HASH_START, start->client_ip->b, sizeof(start->client_ip->b));
}

/* Find "name=0123456789abcdef" in a Cookie field (RFC 6265 section 4.2.1); 0: not found. */
static uint64_t choice_cookie_id(const struct http1_head *head, const char *name)
{
	size_t n = strlen(name);

	for (size_t i = 0; i < head->n_fields; i++) {
		const char *p = head->fields[i].value;
		const char *end = p + head->fields[i].value_n;

		if (head->fields[i].id != HTTP1_F_COOKIE)
			continue;
		while (p && (size_t)(end - p) > n + 16) {
			uint8_t raw[8];
			char hex[17];
			uint64_t id = 0;

			if (memcmp(p, name, n) == 0 && p[n] == '=') {
				memcpy(hex, p + n + 1, 16);
				hex[16] = '\0';
				if (!jaco_hex_decode(hex, raw, 8))
					return 0;
				for (int k = 0; k < 8; k++)
					id = id << 8 | raw[k];
				return id;
			}
			p = memchr(p, ';', (size_t)(end - p));
			while (p && p < end && (*p == ';' || *p == ' '))
				p++;
		}
	}
	return 0;
}

/* A client is in the same group on every node and over time, but each domain splits differently. */
static bool choice_is_canary(const struct jaco_netmatch_ip *client, const struct route *route)
{
	uint64_t hash = jaco_hash(JACO_HASH_START, client->b, sizeof(client->b)) ^
			jaco_hash_text(JACO_HASH_START, route->domain);

	return (hash ^ hash >> 32) % 100 < route->canary_weight;
}

void choice_begin(struct stream *s, const struct stream_start *start)
{
	const struct route *route = s->route;

	s->origin = cors_origin(route, start->head);
	s->is_canary = route->n_canaries && choice_is_canary(start->source, route);
	if (route->balance == BALANCE_HASH)
		s->key = choice_balance_key(start, route);
	if (route->sticky_cookie)
		s->sticky_id = choice_cookie_id(start->head, route->sticky_cookie);
}

const char *choice_cookie(const struct stream *s, char out[static CHOICE_COOKIE_BYTES])
{
	const struct route *r = s->route;

	if (!r->sticky_cookie || s->sticky_id == s->upstream->peer.id)
		return NULL;
	if (!jaco_str_format(out, CHOICE_COOKIE_BYTES,
			     "%s=%016llx; Path=/; HttpOnly; SameSite=%s; Max-Age=%u%s",
			     r->sticky_cookie, (unsigned long long)s->upstream->peer.id,
			     r->sticky_same_site ? r->sticky_same_site : "Lax", r->sticky_ttl_s,
			     r->sticky_secure ? "; Secure" : ""))
		return NULL;
	return out;
}
