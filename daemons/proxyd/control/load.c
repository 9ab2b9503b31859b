/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/control/load.h"

#include <stdlib.h>

#include "daemons/proxyd/control/live.h"

#define SAMPLES_MAX 4096 /* the limit of load_samples */
#define PATHS_MAX   256  /* in one answer */

#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct live, d, m, in)
#include "libjaco/wire/def/proxyd.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row load_methods[] = {
#include "libjaco/wire/def/proxyd.def"
	{NULL, NULL}};
#include "libjaco/wire/pass_end.h"

struct load_reply {
	struct jaco_arena *arena;
	struct wire_load_samples out;
};

static void load_add_route(void *ctx, const struct stats_load *load)
{
	struct load_reply *reply = ctx;
	struct wire_load_samples *out = &reply->out;

	if (out->samples.n == SAMPLES_MAX)
		return;
	*JACO_ARENA_APPEND(reply->arena, out->samples.v, out->samples.n) =
		(struct wire_load_sample){.service = load->service,
					  .requests = load->requests,
					  .errors = load->errors,
					  .median_us = load->median_us,
					  .slow_us = load->slow_us};
}

int proxyd_on_load_requests(struct live *live, struct jaco_call *call,
			    const struct wire_nothing *req, struct jaco_err *err)
{
	struct load_reply reply = {.arena = call->arena};
	struct jaco_time now = jaco_time_now();

	if (live->load_taken.ns)
		reply.out.ms = (uint64_t)jaco_time_diff_ms(now, live->load_taken);
	live->load_taken = now;
	if (live->is_started)
		stats_take(live->proxy.stats, load_add_route, &reply);
	jaco_call_reply(call, proxyd_load_requests, &reply.out);
	return 0;
}

/* Keeps the paths that matter most: whenever it is full, it drops its lower half. */
struct load_paths {
	struct stats_path v[2 * PATHS_MAX];
	size_t n;
};

static int load_compare_paths(const void *a, const void *b)
{
	uint64_t x = ranking_score(&((const struct stats_path *)a)->counts);
	uint64_t y = ranking_score(&((const struct stats_path *)b)->counts);

	return (x < y) - (x > y);
}

static void load_cut_paths(struct load_paths *paths)
{
	qsort(paths->v, paths->n, sizeof(*paths->v), load_compare_paths);
	paths->n = JACO_MIN(paths->n, (size_t)PATHS_MAX);
}

static void load_add_path(void *ctx, const struct stats_path *path)
{
	struct load_paths *paths = ctx;

	if (paths->n == JACO_ARRAY_SIZE(paths->v))
		load_cut_paths(paths);
	paths->v[paths->n++] = *path;
}

int proxyd_on_load_paths(struct live *live, struct jaco_call *call,
			 const struct wire_deployment_ref *req, struct jaco_err *err)
{
	struct load_paths *paths = jaco_arena_alloc(call->arena, sizeof(*paths));

	if (live->is_started)
		stats_list_paths(live->proxy.stats, req->deployment, req->service,
				 jaco_time_now().ns / JACO_MS, load_add_path, paths);
	load_cut_paths(paths);
	for (const struct stats_path *path = paths->v; path < paths->v + paths->n; path++) {
		struct wire_path_load event = {
			.node = live->daemon->host,
			.route = jaco_arena_printf(call->arena, "%s%s", path->domain, path->prefix),
			.path = path->name,
			.requests = path->counts.requests,
			.failures = path->counts.failures,
			.total_us = path->counts.total_us,
			.longest_us = path->counts.longest_us};

		if (jaco_call_event(call, proxyd_load_paths, &event, err) < 0)
			return jaco_err_pass(err);
	}
	jaco_call_end(call);
	return 0;
}
