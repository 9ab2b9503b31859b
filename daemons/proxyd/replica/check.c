/* SPDX-License-Identifier: Apache-2.0
 *
 * check.c - see check.h. */
#include "daemons/proxyd/replica/check.h"

#include <stdatomic.h>
#include <string.h>

#include "daemons/proxyd/replica/hold.h"
#include "daemons/proxyd/replica/probe.h"
#include "daemons/proxyd/replica/upstream.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"

#define FAILURES  2
#define SPREAD_MS 500 /* the first checks are spread over this time */

struct check {
	struct part part;
	LIST_ENTRY(check) link;    /* in worker->checks, until it ends */
	LIST_ENTRY(check) sibling; /* in upstream->checks */
	struct upstream *upstream;
	const struct route *route;  /* in the worker's table */
	uint32_t target;            /* index in route->targets */
	struct probe probe;
	unsigned failures;
	uint64_t key; /* identifies the check across tables */
	bool is_unhealthy, is_wanted;
};

static struct check *check_of(struct part *part)
{
	return JACO_CONTAINER_OF(part, struct check, part);
}

static void check_end(struct part *part)
{
	struct check *c = check_of(part);

	if (part_is_over(part))
		return;
	probe_cancel(&c->probe);
	LIST_REMOVE(c, link);
	LIST_REMOVE(c, sibling);
	part_end(part);
}

static void check_fini(struct part *part)
{
	struct check *c = check_of(part);

	upstream_unref(c->upstream);
	jaco_free(c);
}

static void check_publish(const struct check *c)
{
	atomic_store_explicit(&c->route->unhealthy[c->target], c->is_unhealthy,
			      memory_order_relaxed);
}

static void check_record_result(struct check *c, bool is_healthy)
{
	uint32_t endpoint = c->route->targets[c->target];
	bool was_unhealthy = c->is_unhealthy;

	probe_cancel(&c->probe);
	c->failures = is_healthy ? 0 : c->failures + 1;
	c->is_unhealthy = c->failures >= FAILURES || (was_unhealthy && !is_healthy);
	check_publish(c);
	if (c->is_unhealthy != was_unhealthy)
		jaco_log_notice(c->is_unhealthy ? "replica fails the check of a route"
						: "replica passes the check of a route",
				KV_STR(replica, c->part.worker->table->endpoints[endpoint].name),
				KV_STR(domain, c->route->domain));
	part_time(&c->part, c->route->health.interval_ms);
}

/* --- probing --- */

static void check_on_status(struct probe *probe, int status)
{
	struct check *c = JACO_CONTAINER_OF(probe, struct check, probe);

	check_record_result(c, status >= c->route->health.expect_min &&
				       status <= c->route->health.expect_max);
}

static void check_on_timer(struct part *part)
{
	struct check *c = check_of(part);

	if (c->probe.uconn) { /* the probe timed out */
		check_record_result(c, false);
		return;
	}
	part_time(part, c->route->health.timeout_ms);
	probe_start(&c->probe, c->upstream);
}

/* --- table updates --- */

static const struct part_kind kind = {
	.end = check_end, .fini = check_fini, .on_time = check_on_timer};

static struct check *check_begin(struct worker *w, struct upstream *upstream)
{
	struct check *c = jaco_alloc(sizeof(*c));

	part_begin(&c->part, w, &kind);
	c->upstream = upstream;
	upstream->refs++;
	LIST_INSERT_HEAD(&w->checks, c, link);
	LIST_INSERT_HEAD(&upstream->checks, c, sibling);
	part_time(&c->part, (int64_t)(jaco_prng_next(&w->prng) % SPREAD_MS));
	return c;
}

static uint64_t check_hash(uint64_t hash, const char *text)
{
	return jaco_hash(hash, text, strlen(text) + 1);
}

static uint64_t check_key(const struct route *route)
{
	uint64_t way = route->h2c + 2U * route->send_proxy + 4U * route->https;

	return check_hash(check_hash(check_hash(way, route->domain), route->path),
			  route->health.path);
}

static void check_follow_target(struct worker *w, const struct route *route, uint32_t target)
{
	struct upstream *upstream = w->hold->upstreams[route->targets[target]];
	uint64_t key = check_key(route);
	struct check *c;

	LIST_FOREACH(c, &upstream->checks, sibling)
		if (c->key == key)
			break;
	if (!c)
		c = check_begin(w, upstream);
	c->key = key;
	c->is_wanted = true;
	c->route = route;
	c->target = target;
	c->probe.on_status = check_on_status;
	c->probe.host = route->domain[0] == '*' ? "localhost" : route->domain;
	c->probe.path = route->health.path;
	c->probe.server_name = route->server_name;
	c->probe.h2c = route->h2c;
	c->probe.send_proxy = route->send_proxy;
	check_publish(c);
}

void check_follow(struct worker *w)
{
	struct check *c, *next;

	LIST_FOREACH(c, &w->checks, link)
		c->is_wanted = false;
	for (uint32_t i = 0; i < w->table->n_routes; i++) {
		const struct route *route = w->table->routes[i];

		for (uint32_t k = 0; route->health.path && !route->base && k < route->n_targets;
		     k++)
			check_follow_target(w, route, k);
	}
	for (c = LIST_FIRST(&w->checks); c; c = next) {
		next = LIST_NEXT(c, link);
		if (!c->is_wanted)
			check_end(&c->part);
	}
}
