/* SPDX-License-Identifier: Apache-2.0
 *
 * sizes.c - the copier mounts only parents.  The engine would create a missing volume or directory
 * and hide its loss, and could not remove a volume that is being measured. */
#include "daemons/runtimed/volume/sizes.h"

#include <string.h>

#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/name.h"
#include "libjaco/status/report/report.h"

#define DEADLINE_MS 120000 /* the data that takes longer gets no size */

struct sizes_caller {
	LIST_ENTRY(sizes_caller) link;
	struct sizes *sizes;
	struct jaco_call *call;
};

struct sizes {
	struct sizes *next;
	struct runtimed *rt;
	LIST_HEAD(, sizes_caller) callers;
	struct jaco_arena arena;
	const char *scope;                  /* its deployments, each followed by a space */
	struct jaco_strings parents, paths; /* the mounts and the arguments of the copier */
	struct wire_volume_size *rows;      /* one for each path */
	size_t n, at;                       /* the next one that the copier reports */
	struct copier *copier;
	struct jaco_timer deadline;
};

/* Results are sent at the end, so that a caller who came late gets all of them. */
static void sizes_reply(const struct sizes *sizes, struct jaco_call *call)
{
	for (size_t i = 0; i < sizes->at; i++)
		if (JACO_HAS(&sizes->rows[i], volume_size, bytes))
			(void)jaco_call_event(call, runtimed_volume_sizes, &sizes->rows[i], NULL);
	jaco_call_end(call);
}

static void sizes_finish(struct sizes *sizes, const struct jaco_err *why)
{
	struct sizes **link = &sizes->rt->sizes;
	struct sizes_caller *caller;

	while (*link != sizes)
		link = &(*link)->next;
	*link = sizes->next;
	copier_end(sizes->copier);
	jaco_timer_fini(&sizes->deadline);
	while ((caller = LIST_FIRST(&sizes->callers))) {
		LIST_REMOVE(caller, link);
		if (why)
			jaco_call_fail(caller->call, why);
		else
			sizes_reply(sizes, caller->call);
	}
	jaco_arena_fini(&sizes->arena);
	jaco_free(sizes);
}

void sizes_end(struct runtimed *rt, const struct jaco_err *why)
{
	while (rt->sizes)
		sizes_finish(rt->sizes, why);
}

/* --- what is measured --- */

static bool sizes_is_in_scope(const struct wire_strs *scope, const char *deployment)
{
	return deployment && (!scope->n || jaco_name_is_in_scope(scope->v, scope->n, deployment));
}

/* @parent must be in the arena. */
static void sizes_add(struct sizes *sizes, const char *place, const char *parent, const char *below)
{
	struct jaco_arena *arena = &sizes->arena;
	size_t i = 0;

	if (JACO_FIND(sizes->rows, sizes->n, .volume, place))
		return;
	while (i < sizes->parents.n && !jaco_str_eq(sizes->parents.items[i], parent))
		i++;
	if (i == sizes->parents.n)
		jaco_strings_add(arena, &sizes->parents, parent);
	jaco_strings_add(arena, &sizes->paths, jaco_arena_printf(arena, "%zu/%s", i, below));
	*JACO_ARENA_APPEND(arena, sizes->rows, sizes->n) = (struct wire_volume_size){
		.node = sizes->rt->daemon->host, .volume = jaco_arena_strdup(arena, place)};
}

/* Docker and Podman have the same layout. */
static void sizes_add_volume(struct sizes *sizes, const char *name)
{
	const char *top = disk_get_engine_dir(sizes->rt);

	if (*top)
		sizes_add(sizes, name, jaco_arena_printf(&sizes->arena, "%s/volumes", top),
			  jaco_arena_printf(&sizes->arena, "%s/_data", name));
}

/* A volume of docker compose has no label, so it belongs to the deployment that mounts it. */
static void sizes_add_mounted(struct sizes *sizes, const struct wire_obs_volumes *seen,
			      const struct wire_service *service)
{
	for (size_t i = 0; i < service->volumes.n; i++) {
		const char *name = service->volumes.v[i];

		if ((wire_strs_has(&seen->named, name) ||
		     JACO_FIND(seen->others.v, seen->others.n, .name, name)) &&
		    !wire_dict_get(&seen->bound, name))
			sizes_add_volume(sizes, name);
	}
}

static void sizes_list_volumes(struct sizes *sizes, const struct wire_strs *scope)
{
	const struct runtimed *rt = sizes->rt;
	const char *prefix = jaco_keys_deployment(&sizes->arena, "");
	const struct wire_obs_volumes *seen =
		jaco_view_getf(rt->view, "/obs/node/%s/volumes", rt->daemon->host);

	if (!seen)
		return;
	for (size_t i = 0; i < seen->volumes.n; i++)
		if (sizes_is_in_scope(scope, seen->volumes.v[i].deployment) &&
		    !wire_dict_get(&seen->bound, seen->volumes.v[i].name))
			sizes_add_volume(sizes, seen->volumes.v[i].name);
	JACO_VIEW_FOREACH_RECORD(rt->view, prefix, wire_deployment, record)
		for (size_t i = 0; sizes_is_in_scope(scope, record->name) && i < record->services.n;
		     i++)
			sizes_add_mounted(sizes, seen, &record->services.v[i]);
}

static void sizes_list_directories(struct sizes *sizes, const struct wire_strs *scope)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	size_t n;
	const struct wire_volume_row *rows =
		jaco_report_directories(sizes->rt->view, NULL, &arena, &n);

	for (size_t i = 0; i < n; i++) {
		const char *path = rows[i].volume, *slash = strrchr(path, '/');

		if (rows[i].used_by && *path == '/' &&
		    sizes_is_in_scope(scope, rows[i].deployment) &&
		    jaco_str_eq(rows[i].node, sizes->rt->daemon->host))
			sizes_add(
				sizes, path,
				jaco_arena_strndup(&sizes->arena, path, (size_t)(slash + 1 - path)),
				slash + 1);
	}
}

/* --- the measurement --- */

/* The line for missing data is empty. */
static void sizes_on_line(void *ctx, char *line)
{
	struct sizes *sizes = ctx;
	struct wire_volume_size *row = &sizes->rows[sizes->at++];
	uint64_t bytes;

	if (jaco_str_to_u64(strsep(&line, " "), UINT64_MAX, &bytes) && line &&
	    jaco_str_to_u64(line, UINT64_MAX, &row->busy_bytes))
		JACO_SET(row, volume_size, bytes, bytes);
	if (sizes->at == sizes->n)
		sizes_finish(sizes, NULL);
}

static void sizes_on_failure(void *ctx, const struct jaco_err *err)
{
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot measure the data", err);
	sizes_finish(ctx, NULL);
}

static void sizes_on_deadline(struct jaco_timer *timer, void *ctx)
{
	sizes_finish(ctx, NULL);
}

static struct copier *sizes_start_copier(const struct sizes *sizes, const struct copier_ops *ops,
					 void *ctx)
{
	struct copier_spec spec = {.is_sender = true,
				   .has_host_users = true,
				   .volumes = sizes->parents.items,
				   .n_volumes = sizes->parents.n,
				   .task = "measure",
				   .args = sizes->paths};

	return sizes->n ? copier_begin(sizes->rt, &spec, ops, ctx) : NULL;
}

static struct sizes *sizes_begin(struct runtimed *rt, const struct wire_strs *scope,
				 const char *key)
{
	static const struct copier_ops ops = {.on_line = sizes_on_line,
					      .on_failure = sizes_on_failure};
	struct sizes *sizes = jaco_alloc(sizeof(*sizes));

	*sizes = (struct sizes){.next = rt->sizes, .rt = rt};
	rt->sizes = sizes;
	sizes->scope = jaco_arena_strdup(&sizes->arena, key);
	sizes_list_volumes(sizes, scope);
	sizes_list_directories(sizes, scope);
	jaco_timer_init(rt->loop, &sizes->deadline, sizes_on_deadline, sizes);
	jaco_timer_arm(&sizes->deadline, sizes->n ? DEADLINE_MS : 0);
	sizes->copier = sizes_start_copier(sizes, &ops, sizes);
	return sizes;
}

struct copier *sizes_measure_volume(struct runtimed *rt, const char *name,
				    const struct copier_ops *ops, void *ctx)
{
	struct sizes sizes = {.rt = rt};
	struct copier *copier;

	sizes_add_volume(&sizes, name);
	copier = sizes_start_copier(&sizes, ops, ctx);
	jaco_arena_fini(&sizes.arena);
	return copier;
}

/* --- calls --- */

static void sizes_on_cancel(struct jaco_call *call, void *ctx)
{
	struct sizes_caller *caller = ctx;

	LIST_REMOVE(caller, link);
	if (LIST_EMPTY(&caller->sizes->callers))
		sizes_finish(caller->sizes, NULL);
}

int runtimed_on_volume_sizes(struct runtimed *rt, struct jaco_call *call,
			     const struct wire_sizes_query *req, struct jaco_err *err)
{
	struct sizes_caller *caller = jaco_arena_alloc(call->arena, sizeof(*caller));
	struct sizes *sizes = rt->sizes;
	const char *key = "";

	if (runtimed_need_engine(rt, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < req->deployments.n; i++)
		key = jaco_arena_printf(call->arena, "%s%s ", key, req->deployments.v[i]);
	while (sizes && !jaco_str_eq(sizes->scope, key))
		sizes = sizes->next;
	*caller = (struct sizes_caller){
		.sizes = sizes ? sizes : sizes_begin(rt, &req->deployments, key), .call = call};
	LIST_INSERT_HEAD(&caller->sizes->callers, caller, link);
	jaco_call_on_cancel(call, sizes_on_cancel, caller);
	return 0;
}
