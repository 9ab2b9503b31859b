/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/history/load_query.h"

#include <fcntl.h>
#include <string.h>

#include "daemons/hookd/history/load_file.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/name.h"

#define QUERIES_MAX     64
#define QUEUED_MAX      (256u << 10)
#define POLL_MS         20
#define SERIES_PER_PASS 16
#define HOUR_S          3600

struct load_query {
	struct jaco_life life;
	LIST_ENTRY(load_query) link;
	struct jaco_call *call;
	struct wire_load_query req; /* borrows from the call */
	const char *host;
	struct jaco_timer timer;
	int fd;
	struct jaco_arena arena;
	struct load_name *names;
	size_t n_names, next;
	struct load_span span;
	struct load_sums *node, *sums; /* for each step */
	struct wire_load_point *points;
};

static void load_query_free(struct jaco_life *life)
{
	struct load_query *query = JACO_CONTAINER_OF(life, struct load_query, life);

	jaco_fd_close(&query->fd);
	jaco_arena_fini(&query->arena);
	jaco_free(query);
}

static void load_query_on_cancel(struct jaco_call *call, void *ctx)
{
	struct load_query *query = ctx;

	LIST_REMOVE(query, link);
	jaco_life_end(&query->life);
}

static void load_query_end(struct load_query *query)
{
	jaco_call_on_cancel(query->call, NULL, NULL);
	load_query_on_cancel(query->call, query);
}

static uint64_t load_query_round(double value, double max)
{
	return (uint64_t)JACO_MIN(value + 0.5, max);
}

static struct wire_load_point load_query_point(const double *sums, double seconds, uint64_t time_s)
{
	double requests = sums[LOAD_REQUESTS] > 0 ? sums[LOAD_REQUESTS] : 1;

	return (struct wire_load_point){
		.time = time_s * 1000,
		.ms = load_query_round(seconds * 1e3, 1e18),
		.cpu_us = load_query_round(sums[LOAD_CPU_SECONDS] * 1e6, 1e18),
		.memory_bytes = load_query_round(sums[LOAD_BYTE_SECONDS] / seconds, 1e18),
		.requests = load_query_round(sums[LOAD_REQUESTS], 1e18),
		.errors = load_query_round(sums[LOAD_ERRORS], 1e18),
		.median_us = (uint32_t)load_query_round(sums[LOAD_MEDIAN_US] / requests, 4e9),
		.slow_us = (uint32_t)load_query_round(sums[LOAD_SLOW_US] / requests, 4e9)};
}

/* @deployment: NULL for the node. */
static bool load_query_matches(const struct wire_load_query *req, const char *deployment)
{
	const struct wire_strs *scope = &req->deployments;

	if (!deployment)
		return !req->deployment && !scope->n;
	return !req->nodes && (!req->deployment || jaco_str_eq(req->deployment, deployment)) &&
	       (!scope->n || jaco_name_is_in_scope(scope->v, scope->n, deployment));
}

/* False if the query does not ask for this series. */
static bool load_query_send(struct load_query *query, size_t position)
{
	struct load_name name = query->names[position];
	struct wire_load_series series = {.node = query->host, .points.v = query->points};
	struct jaco_err ignored = JACO_ERR_INIT; /* a damaged name does not fit the message */
	char *slash = strchr(name.text, '/');

	if (slash) {
		*slash = '\0';
		series.deployment = name.text;
		series.service = slash + 1;
	}
	if ((!slash && !jaco_str_eq(name.text, LOAD_FILE_NODE)) ||
	    !jaco_str_is_utf8(query->names[position].text, strlen(query->names[position].text)) ||
	    !load_query_matches(&query->req, series.deployment))
		return false;
	load_file_read(query->fd, position, query->names[position].text, &query->span, query->sums);
	for (size_t i = 0; i < query->span.n; i++) {
		const double *sums = query->sums[i].v;
		double seconds = query->node[i].v[LOAD_SECONDS];

		if (seconds >= 0.001 &&
		    sums[LOAD_CPU_SECONDS] + sums[LOAD_BYTE_SECONDS] + sums[LOAD_REQUESTS] > 0)
			series.points.v[series.points.n++] = load_query_point(
				sums, seconds, query->span.start_s + i * query->span.step_s);
	}
	if (series.points.n)
		(void)jaco_call_event(query->call, hookd_load_history, &series, &ignored);
	return true;
}

static void load_query_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct load_query *query = ctx;
	struct jaco_call *call = query->call;
	unsigned n_sent = 0;

	while (query->next < query->n_names && n_sent < SERIES_PER_PASS &&
	       jaco_call_queued(call) < QUEUED_MAX) {
		n_sent += load_query_send(query, query->next++);
		if (jaco_life_is_over(&query->life))
			return;
	}
	if (query->next < query->n_names) {
		jaco_timer_arm(timer, n_sent ? 0 : POLL_MS);
		return;
	}
	load_query_end(query);
	jaco_call_end(call);
}

/* A file that does not exist yet has no names. */
static void load_query_open(struct load_query *query, const char *state_dir)
{
	struct jaco_arena *arena = &query->arena;
	uint64_t now_s = (uint64_t)jaco_time_wall_ms() / 1000;
	uint64_t until_s = query->req.until ? query->req.until / 1000 : now_s + 1;
	uint64_t since_s = query->req.since ? query->req.since / 1000
					    : until_s - JACO_MIN(until_s, (uint64_t)HOUR_S);

	query->span = load_file_span(since_s, until_s, query->req.step_ms / 1000, now_s);
	query->node = jaco_arena_alloc_n(arena, query->span.n + 1, sizeof(*query->node));
	query->sums = jaco_arena_alloc_n(arena, query->span.n + 1, sizeof(*query->sums));
	query->points = jaco_arena_alloc_n(arena, query->span.n + 1, sizeof(*query->points));
	query->fd = open(jaco_arena_printf(arena, "%s/" LOAD_FILE_NAME, state_dir),
			 O_RDONLY | O_CLOEXEC);
	if (query->fd >= 0)
		query->names = load_file_names(query->fd, arena, &query->n_names);
	for (size_t i = 0; i < query->n_names; i++)
		if (jaco_str_eq(query->names[i].text, LOAD_FILE_NODE))
			load_file_read(query->fd, i, LOAD_FILE_NODE, &query->span, query->node);
}

static int load_query_check(const struct load_queries *queries, struct jaco_err *err)
{
	const struct load_query *other;
	size_t n = 0;

	LIST_FOREACH(other, queries, link)
		n++;
	if (n >= QUERIES_MAX)
		return jaco_err_set(err, JACO_TOO_MANY_REQUESTS,
				    "%d queries of the load are running. Try again in a moment",
				    QUERIES_MAX);
	return 0;
}

int load_query_start(struct load_queries *queries, struct jaco_daemon *daemon,
		     struct jaco_call *call, const struct wire_load_query *req,
		     struct jaco_err *err)
{
	struct load_query *query;

	if (load_query_check(queries, err) < 0)
		return jaco_err_pass(err);
	query = jaco_alloc(sizeof(*query));
	*query = (struct load_query){.call = call, .req = *req, .host = daemon->host};
	load_query_open(query, daemon->state_dir);
	LIST_INSERT_HEAD(queries, query, link);
	jaco_life_begin(&query->life, &daemon->loop, load_query_free);
	jaco_life_timer(&query->life, &query->timer, load_query_on_timer, query);
	jaco_timer_arm(&query->timer, 0);
	jaco_call_on_cancel(call, load_query_on_cancel, query);
	return 0;
}

void load_query_end_all(struct load_queries *queries)
{
	while (!LIST_EMPTY(queries))
		load_query_end(LIST_FIRST(queries));
}
