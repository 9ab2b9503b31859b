/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/inspect/top_paths.h"

#include <stdlib.h>
#include <string.h>

#define SHOWN_MAX 10 /* the limit of top_paths */

void top_paths_on_load(void *ctx, const void *event)
{
	const struct wire_path_load *load = event;
	struct top_paths *paths = ctx;
	struct jaco_arena *arena = &paths->arena;
	struct wire_path_load *sum;
	const char *key;

	if (load->problem && !wire_dict_get(&paths->problems, load->node))
		wire_dict_add(&paths->problems, jaco_arena_strdup(arena, load->node),
			      jaco_arena_strdup(arena, load->problem), arena);
	if (!load->route || !load->path || !load->requests)
		return;
	key = jaco_arena_printf(arena, "%s %s", load->path, load->route);
	sum = jaco_strmap_find(&paths->sums, key);
	if (!sum) {
		sum = jaco_arena_alloc(arena, sizeof(*sum));
		sum->route = jaco_arena_strdup(arena, load->route);
		sum->path = jaco_arena_strdup(arena, load->path);
		jaco_strmap_put(&paths->sums, key, sum);
	}
	sum->requests += load->requests;
	sum->failures += load->failures;
	sum->total_us += load->total_us;
	sum->longest_us = JACO_MAX(sum->longest_us, load->longest_us);
}

static int top_paths_compare_times(const void *a, const void *b)
{
	const struct wire_top_path *x = a, *y = b;
	int order = strcmp(x->path, y->path);

	if (x->average_us != y->average_us)
		return x->average_us < y->average_us ? 1 : -1;
	return order ? order : strcmp(x->route, y->route);
}

static int top_paths_compare_failures(const void *a, const void *b)
{
	const struct wire_top_path *x = a, *y = b;

	if (x->failures != y->failures)
		return x->failures < y->failures ? 1 : -1;
	return top_paths_compare_times(a, b);
}

struct wire_top_paths top_paths_rank(struct top_paths *paths)
{
	struct wire_top_paths out = {.problems = paths->problems};
	size_t bytes = sizeof(struct wire_top_path);

	out.slowest.v = jaco_arena_alloc_n(&paths->arena, paths->sums.n + 1, bytes);
	out.failing.v = jaco_arena_alloc_n(&paths->arena, paths->sums.n + 1, bytes);
	for (size_t i = 0; i < paths->sums.n_slots; i++) {
		const struct wire_path_load *sum = paths->sums.slots[i].value;
		struct wire_top_path row;

		if (!paths->sums.slots[i].key || !sum->requests)
			continue;
		row = (struct wire_top_path){.path = sum->path,
					     .route = sum->route,
					     .requests = sum->requests,
					     .failures = sum->failures,
					     .average_us = sum->total_us / sum->requests,
					     .longest_us = sum->longest_us};
		out.slowest.v[out.slowest.n++] = row;
		if (row.failures)
			out.failing.v[out.failing.n++] = row;
	}
	qsort(out.slowest.v, out.slowest.n, bytes, top_paths_compare_times);
	qsort(out.failing.v, out.failing.n, bytes, top_paths_compare_failures);
	out.slowest.n = JACO_MIN(out.slowest.n, (size_t)SHOWN_MAX);
	out.failing.n = JACO_MIN(out.failing.n, (size_t)SHOWN_MAX);
	return out;
}

void top_paths_fini(struct top_paths *paths)
{
	jaco_strmap_fini(&paths->sums);
	jaco_arena_fini(&paths->arena);
	*paths = (struct top_paths){.problems.n = 0};
}
