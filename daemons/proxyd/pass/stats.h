/* SPDX-License-Identifier: Apache-2.0
 *
 * stats.h - counters per route, one lane per worker so that counting shares no cache line.
 *
 * The control thread owns the registry: a route keeps its numbers over table changes, and they go
 * when no table names it any more. */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/proxyd/decide/ranking.h"
#include "libjaco/base/buf.h"

/* Upper bounds of the latency histogram, microseconds; the last bucket has none. */
#define STATS_BUCKETS 22
extern const uint64_t stats_bounds_us[STATS_BUCKETS - 1];

struct stats_lane {
	_Atomic uint64_t status[6]; /* 1xx..5xx, and 0 for cancelled */
	_Atomic uint64_t latency[STATS_BUCKETS];
	_Atomic uint64_t latency_us_sum;
	_Atomic uint64_t bytes_in, bytes_out;
	_Atomic uint64_t retries, ejections, failures;
	_Atomic uint64_t waiting;   /* for a replica, now */
	struct ranking_sampler samplers[2]; /* for usual requests, and for slow or failed ones */
	char apart[64]; /* the next lane begins on another cache line */
};

struct route_stats;
struct stats;

struct stats *stats_new(unsigned n_workers);
void stats_free(struct stats *take_stats);

/* The counters of that route, new ones at zero.  Marks it as used in @generation. */
struct route_stats *stats_route(struct stats *stats, const char *domain, const char *path,
				uint64_t generation);

/* Forget routes last used before @generation: no table older than it exists any more. */
void stats_prune(struct stats *stats, uint64_t generation);

/* Prometheus text (exposition format 0.0.4). */
/* Only the routes of @domain; NULL: all. */
void stats_render(const struct stats *stats, const char *domain, struct jaco_buf *out);

struct stats_load {
	const char *service; /* "deployment/service"; NULL: the route has none */
	uint64_t requests, errors;
	uint32_t median_us, slow_us; /* the 50th and 95th percentile */
};
typedef void stats_load_fn(void *ctx, const struct stats_load *load);

/* From now on, the requests of @route count for @service, which may be NULL. */
void stats_set_service(struct stats *stats, struct route_stats *route, const char *service);

/* Pass on the requests since the last call, for each route that had some. */
void stats_take(struct stats *stats, stats_load_fn *each, void *ctx);

struct stats_path {
	const char *domain, *prefix; /* of the route; borrowed until the next stats_prune() */
	char name[PATHS_NAME_BYTES];
	struct ranking_counts counts;
};
typedef void stats_path_fn(void *ctx, const struct stats_path *path);

/* Pass on the ranked paths of the routes to @deployment, or only to its @service. */
void stats_list_paths(struct stats *stats, const char *deployment, const char *service,
		      int64_t now_ms, stats_path_fn *each, void *ctx);

/* On a worker's thread. */
void stats_request(struct route_stats *route, unsigned worker, unsigned status, uint64_t ns,
		   uint64_t bytes_in, uint64_t bytes_out);
void stats_failure(struct route_stats *route, unsigned worker); /* as result.h defines it */
void stats_retry(struct route_stats *route, unsigned worker);
void stats_ejection(struct route_stats *route, unsigned worker);

/* As ranking_weigh().  Slow and failed requests are sampled apart, so that rare ones all count. */
unsigned stats_weigh(struct route_stats *route, unsigned worker, bool is_bad, int64_t now_ms);

/* As ranking_note(), unless @route no longer leads to @service. */
void stats_note_path(struct route_stats *route, const char *service,
		     const struct paths_pattern *pattern, const struct ranking_counts *more,
		     int64_t now_ms);

/* Where the requests of that route that wait for a replica are counted. */
_Atomic uint64_t *stats_waiting(struct route_stats *route, unsigned worker);
