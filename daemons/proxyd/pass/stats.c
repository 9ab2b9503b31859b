/* SPDX-License-Identifier: Apache-2.0
 *
 * stats.c - see stats.h. */
#include "daemons/proxyd/pass/stats.h"

#include <pthread.h>
#include <string.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/metrics.h"

const uint64_t stats_bounds_us[STATS_BUCKETS - 1] = {
	250,      500,      1000,     2500,     5000,     10000,     25000,
	50000,    100000,   250000,   500000,   1000000,  2500000,   5000000,
	10000000, 20000000, 35000000, 50000000, 70000000, 120000000, 300000000,
};

struct route_stats {
	struct route_stats *next;
	char *domain, *path;
	char *service; /* NULL: none */
	uint64_t generation;
	uint64_t taken_errors, taken[STATS_BUCKETS]; /* totals at the last stats_take() */
	pthread_mutex_t lock;                        /* for @ranking, and for changes of @service */
	struct ranking *ranking;                     /* NULL: it has had no request */
	struct stats_lane lanes[];
};

struct stats {
	unsigned n_workers;
	size_t n_routes, n_slots;
	struct route_stats **slots;
};

struct stats *stats_new(unsigned n_workers)
{
	struct stats *stats = jaco_alloc(sizeof(*stats));

	stats->n_workers = n_workers;
	stats->n_slots = 1024;
	stats->slots = jaco_alloc_n(stats->n_slots, sizeof(struct route_stats *));
	return stats;
}

static void free_route(struct route_stats *route)
{
	jaco_free(route->domain);
	jaco_free(route->path);
	jaco_free(route->service);
	jaco_free(route->ranking);
	(void)pthread_mutex_destroy(&route->lock);
	jaco_free(route);
}

static void prune_chain(struct stats *stats, struct route_stats **at, uint64_t generation)
{
	while (*at) {
		struct route_stats *route = *at;

		if (route->generation >= generation) {
			at = &route->next;
			continue;
		}
		*at = route->next;
		stats->n_routes--;
		free_route(route);
	}
}

void stats_prune(struct stats *stats, uint64_t generation)
{
	for (size_t i = 0; i < stats->n_slots; i++)
		prune_chain(stats, &stats->slots[i], generation);
}

void stats_free(struct stats *take_stats)
{
	if (!take_stats)
		return;
	stats_prune(take_stats, UINT64_MAX);
	jaco_free(take_stats->slots);
	jaco_free(take_stats);
}

static size_t slot_of(const struct stats *stats, const char *domain, const char *path)
{
	return jaco_hash_text(jaco_hash_text(JACO_HASH_START, domain), path) & (stats->n_slots - 1);
}

struct route_stats *stats_route(struct stats *stats, const char *domain, const char *path,
				uint64_t generation)
{
	size_t at = slot_of(stats, domain, path);
	struct route_stats *route;
	size_t bytes = sizeof(*route) + stats->n_workers * sizeof(struct stats_lane);

	for (route = stats->slots[at]; route; route = route->next)
		if (strcmp(route->domain, domain) == 0 && strcmp(route->path, path) == 0) {
			route->generation = generation;
			return route;
		}
	route = jaco_alloc(bytes);
	(void)pthread_mutex_init(&route->lock, NULL);
	route->domain = jaco_strdup(domain);
	route->path = jaco_strdup(path);
	route->generation = generation;
	route->next = stats->slots[at];
	stats->slots[at] = route;
	stats->n_routes++;
	return route;
}

static void add(_Atomic uint64_t *counter, uint64_t n)
{
	/* One writer per lane: no locked instruction needed. */
	atomic_store_explicit(counter, atomic_load_explicit(counter, memory_order_relaxed) + n,
			      memory_order_relaxed);
}

void stats_request(struct route_stats *route, unsigned worker, unsigned status, uint64_t ns,
		   uint64_t bytes_in, uint64_t bytes_out)
{
	struct stats_lane *lane = &route->lanes[worker];
	uint64_t us = ns / 1000;
	unsigned bucket = 0;

	while (bucket < STATS_BUCKETS - 1 && us > stats_bounds_us[bucket])
		bucket++;
	add(&lane->status[status / 100 < 6 ? status / 100 : 0], 1);
	add(&lane->latency[bucket], 1);
	add(&lane->latency_us_sum, us);
	add(&lane->bytes_in, bytes_in);
	add(&lane->bytes_out, bytes_out);
}

void stats_failure(struct route_stats *route, unsigned worker)
{
	add(&route->lanes[worker].failures, 1);
}

void stats_retry(struct route_stats *route, unsigned worker)
{
	add(&route->lanes[worker].retries, 1);
}

void stats_ejection(struct route_stats *route, unsigned worker)
{
	add(&route->lanes[worker].ejections, 1);
}

_Atomic uint64_t *stats_waiting(struct route_stats *route, unsigned worker)
{
	return &route->lanes[worker].waiting;
}

/* --- paths --- */

unsigned stats_weigh(struct route_stats *route, unsigned worker, bool is_bad, int64_t now_ms)
{
	return ranking_weigh(&route->lanes[worker].samplers[is_bad], now_ms);
}

void stats_note_path(struct route_stats *route, const char *service,
		     const struct paths_pattern *pattern, const struct ranking_counts *more,
		     int64_t now_ms)
{
	(void)pthread_mutex_lock(&route->lock);
	if (jaco_str_eq(route->service, service)) {
		if (!route->ranking)
			route->ranking = jaco_alloc(sizeof(*route->ranking));
		ranking_note(route->ranking, pattern, more, now_ms);
	}
	(void)pthread_mutex_unlock(&route->lock);
}

static bool stats_leads_to(const struct route_stats *route, const char *deployment,
			   const char *service)
{
	size_t n = strlen(deployment);

	return route->service && strncmp(route->service, deployment, n) == 0 &&
	       route->service[n] == '/' &&
	       (!service || jaco_str_eq(route->service + n + 1, service));
}

static void stats_list_route(struct route_stats *route, int64_t now_ms, stats_path_fn *each,
			     void *ctx)
{
	struct ranking copy = {.half = 0};

	(void)pthread_mutex_lock(&route->lock);
	if (route->ranking)
		copy = *route->ranking;
	(void)pthread_mutex_unlock(&route->lock);
	ranking_expire(&copy, now_ms);
	for (size_t i = 0; i < RANKING_PATHS; i++) {
		struct stats_path path = {.domain = route->domain,
					  .prefix = route->path,
					  .counts = ranking_sum(&copy.paths[i])};

		memcpy(path.name, copy.paths[i].name, sizeof(path.name));
		if (path.counts.requests)
			each(ctx, &path);
	}
}

void stats_list_paths(struct stats *stats, const char *deployment, const char *service,
		      int64_t now_ms, stats_path_fn *each, void *ctx)
{
	for (size_t i = 0; i < stats->n_slots; i++)
		for (struct route_stats *route = stats->slots[i]; route; route = route->next)
			if (stats_leads_to(route, deployment, service))
				stats_list_route(route, now_ms, each, ctx);
}

/* --- text --- */

struct sum {
	uint64_t status[6], latency[STATS_BUCKETS], latency_us, bytes_in, bytes_out, retries,
		ejections, failures, waiting;
};

static uint64_t load(const _Atomic uint64_t *counter)
{
	return atomic_load_explicit(counter, memory_order_relaxed);
}

static struct sum sum_lanes(const struct stats *stats, const struct route_stats *route)
{
	struct sum sum = {0};

	for (unsigned w = 0; w < stats->n_workers; w++) {
		const struct stats_lane *lane = &route->lanes[w];

		for (int i = 0; i < 6; i++)
			sum.status[i] += load(&lane->status[i]);
		for (int i = 0; i < STATS_BUCKETS; i++)
			sum.latency[i] += load(&lane->latency[i]);
		sum.latency_us += load(&lane->latency_us_sum);
		sum.bytes_in += load(&lane->bytes_in);
		sum.bytes_out += load(&lane->bytes_out);
		sum.retries += load(&lane->retries);
		sum.ejections += load(&lane->ejections);
		sum.failures += load(&lane->failures);
		sum.waiting += load(&lane->waiting);
	}
	return sum;
}

/* @values: a member of struct sum. */
typedef void stats_render_fn(struct jaco_buf *out, const char *name, const char *labels,
			     const uint64_t *values, const struct sum *sum);

static void stats_render_value(struct jaco_buf *out, const char *name, const char *labels,
			       const uint64_t *values, const struct sum *sum)
{
	jaco_buf_printf(out, "%s{%s} %llu\n", name, labels, (unsigned long long)*values);
}

static void stats_render_classes(struct jaco_buf *out, const char *name, const char *labels,
				 const uint64_t *values, const struct sum *sum)
{
	for (int i = 0; i < 6; i++)
		if (values[i])
			jaco_buf_printf(out, "%s{%s,class=\"%dxx\"} %llu\n", name, labels, i,
					(unsigned long long)values[i]);
}

static void stats_render_histogram(struct jaco_buf *out, const char *name, const char *labels,
				   const uint64_t *values, const struct sum *sum)
{
	unsigned long long total = 0;

	for (int i = 0; i < STATS_BUCKETS; i++) {
		char bound[32] = "+Inf";

		total += values[i];
		if (i < STATS_BUCKETS - 1)
			(void)jaco_str_format(bound, sizeof(bound), "%g",
					      (double)stats_bounds_us[i] / 1e6);
		jaco_buf_printf(out, "%s_bucket{%s,le=\"%s\"} %llu\n", name, labels, bound, total);
	}
	jaco_buf_printf(out, "%s_sum{%s} %g\n", name, labels, (double)sum->latency_us / 1e6);
	jaco_buf_printf(out, "%s_count{%s} %llu\n", name, labels, total);
}

#define OF(member, how) offsetof(struct sum, member), stats_render_##how

/* The histogram is last, since a text that is too long is cut off. */
static const struct stats_family {
	const char *name, *type, *help;
	size_t offset;
	stats_render_fn *render;
} families[] = {
	{"jaco_proxyd_requests_total", "counter", "Responses of a route.", OF(status, classes)},
	{"jaco_proxyd_request_bytes_total", "counter", "Bytes that a route received.",
	 OF(bytes_in, value)},
	{"jaco_proxyd_response_bytes_total", "counter", "Bytes that a route sent.",
	 OF(bytes_out, value)},
	{"jaco_proxyd_retries_total", "counter", "Retried requests of a route.",
	 OF(retries, value)},
	{"jaco_proxyd_ejections_total", "counter", "Times a route skipped a replica.",
	 OF(ejections, value)},
	{"jaco_proxyd_requests_failed_total", "counter", "Failed requests of a route.",
	 OF(failures, value)},
	{"jaco_proxyd_requests_waiting", "gauge", "Waiting requests of a route.",
	 OF(waiting, value)},
	{"jaco_proxyd_request_duration_seconds", "histogram", "Response time of a route.",
	 OF(latency, histogram)},
};

static void stats_render_route(const struct stats *stats, const struct stats_family *family,
			       const struct route_stats *route, struct jaco_buf *out)
{
	jaco_auto(jaco_buf) struct jaco_buf labels = JACO_BUF_INIT;
	struct sum sum = sum_lanes(stats, route);

	jaco_buf_printf(&labels, "domain=\"%s\",path=\"%s/\"", route->domain, route->path);
	family->render(out, family->name, jaco_buf_str(&labels),
		       (const void *)((const char *)&sum + family->offset), &sum);
}

void stats_render(const struct stats *stats, const char *domain, struct jaco_buf *out)
{
	for (size_t k = 0; k < JACO_ARRAY_SIZE(families); k++) {
		if (!domain) /* the texts of several domains are joined */
			jaco_metrics_family(out, families[k].name, families[k].type,
					    families[k].help);
		for (size_t i = 0; i < stats->n_slots; i++)
			for (const struct route_stats *r = stats->slots[i]; r; r = r->next)
				if (!domain || jaco_str_eq(r->domain, domain))
					stats_render_route(stats, &families[k], r, out);
	}
}

/* --- load --- */

/* Interpolates within the bucket.  The last one has no upper bound, so it gives its lower one. */
static uint32_t stats_quantile_us(const uint64_t counts[static STATS_BUCKETS], double rank)
{
	for (int i = 0; i < STATS_BUCKETS - 1; i++) {
		double low = i ? (double)stats_bounds_us[i - 1] : 0;

		if (counts[i] && rank <= (double)counts[i])
			return (uint32_t)(low + ((double)stats_bounds_us[i] - low) * rank /
							(double)counts[i]);
		rank -= (double)counts[i];
	}
	return (uint32_t)stats_bounds_us[STATS_BUCKETS - 2];
}

static struct stats_load stats_take_route(const struct stats *stats, struct route_stats *route)
{
	struct sum sum = sum_lanes(stats, route);
	struct stats_load out = {.service = route->service,
				 .errors = sum.status[5] - route->taken_errors};
	uint64_t counts[STATS_BUCKETS];

	route->taken_errors = sum.status[5];
	for (int i = 0; i < STATS_BUCKETS; i++) {
		counts[i] = sum.latency[i] - route->taken[i];
		route->taken[i] = sum.latency[i];
		out.requests += counts[i];
	}
	out.median_us = stats_quantile_us(counts, 0.5 * (double)out.requests);
	out.slow_us = stats_quantile_us(counts, 0.95 * (double)out.requests);
	return out;
}

void stats_set_service(struct stats *stats, struct route_stats *route, const char *service)
{
	if (jaco_str_eq(route->service, service))
		return;
	(void)stats_take_route(stats, route); /* they were another service's requests */
	(void)pthread_mutex_lock(&route->lock);
	jaco_free(route->ranking);
	route->ranking = NULL;
	jaco_free(route->service);
	route->service = service ? jaco_strdup(service) : NULL;
	(void)pthread_mutex_unlock(&route->lock);
}

void stats_take(struct stats *stats, stats_load_fn *each, void *ctx)
{
	for (size_t i = 0; i < stats->n_slots; i++)
		for (struct route_stats *route = stats->slots[i]; route; route = route->next) {
			struct stats_load more = stats_take_route(stats, route);

			if (more.requests || more.errors)
				each(ctx, &more);
		}
}
