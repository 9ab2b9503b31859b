/* SPDX-License-Identifier: Apache-2.0
 *
 * sizes.c - the copier mounts only parents.  The engine would create a missing volume or directory
 * and hide its loss, and could not remove a volume that is being measured. */
#include "daemons/runtimed/volume/sizes.h"

#include <string.h>

#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/name.h"
#include "libjaco/status/report/report.h"

#define DEADLINE_MS   120000           /* the data that takes longer gets no size */
#define BACKGROUND    "*"              /* the scope of a measurement that nobody waits for */
#define BACKGROUND_MS (30 * 60 * 1000) /* its deadline */
#define NEW_DATA_MS   (5 * 60 * 1000)  /* between those, while some data has no size */
#define INTERVAL_MS   (60 * 60 * 1000) /* otherwise */
#define PAUSE_FACTOR  200              /* and at least so many times the duration of the last */
#define KNOWN_MAX     500              /* the record must stay small */

struct sizes_state {
	struct sizes *running; /* NULL: volumes are not being measured */
	struct sizes_known *known;
};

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
	struct jaco_strings owners;         /* the deployment of each row */
	int64_t begun_ms;
	size_t n, at;                       /* the next one that the copier reports */
	struct copier *copier;
	struct jaco_timer deadline;
};

/* The last measurement of all data. */
struct sizes_known {
	struct jaco_arena arena;
	struct wire_data_size *v; /* also the data that it could not measure, without bytes */
	size_t n;
	int64_t new_data_ms, due_ms; /* monotonic: when the next one may begin, and must */
};

static struct sizes_known *sizes_get_known(struct runtimed *rt)
{
	if (!rt->parts.sizes->known) {
		rt->parts.sizes->known = jaco_alloc(sizeof(*rt->parts.sizes->known));
		rt->parts.sizes->known->new_data_ms = rt->parts.sizes->known->due_ms =
			runtimed_now(rt) + CHAOS_NUMBER(first_sizes_ms, NEW_DATA_MS);
	}
	return rt->parts.sizes->known;
}

/* The data that it has not reached keeps its size, as on a disk too full for the copier. */
static void sizes_remember(const struct sizes *sizes)
{
	struct sizes_known *known = sizes_get_known(sizes->rt);
	int64_t now_ms = runtimed_now(sizes->rt);
	int64_t pause_ms = (now_ms - sizes->begun_ms) * PAUSE_FACTOR;
	struct sizes_known next = {.new_data_ms = now_ms + JACO_MAX(pause_ms, NEW_DATA_MS),
				   .due_ms = now_ms + JACO_MAX(pause_ms, INTERVAL_MS)};

	for (size_t i = 0; i < sizes->n; i++) {
		const struct wire_volume_size *row = &sizes->rows[i];
		const struct wire_data_size *old =
			JACO_FIND(known->v, known->n, .place, row->volume);
		struct wire_data_size one = {
			.place = jaco_arena_strdup(&next.arena, row->volume),
			.deployment = jaco_arena_strdup(&next.arena, sizes->owners.items[i])};

		if (JACO_HAS(row, volume_size, bytes))
			JACO_SET(&one, data_size, bytes, row->bytes);
		else if (i >= sizes->at && old && JACO_HAS(old, data_size, bytes))
			JACO_SET(&one, data_size, bytes, old->bytes);
		*JACO_ARENA_APPEND(&next.arena, next.v, next.n) = one;
	}
	jaco_arena_fini(&known->arena);
	*known = next;
}

void sizes_fill(struct runtimed *rt, struct wire_obs_volumes *record, struct jaco_arena *arena)
{
	const struct sizes_known *known = sizes_get_known(rt);

	for (size_t i = 0; i < known->n && record->sizes.n < KNOWN_MAX; i++)
		if (JACO_HAS(&known->v[i], data_size, bytes) &&
		    strlen(known->v[i].place) <= JACO_PLACE_MAX)
			*JACO_ARENA_APPEND(arena, record->sizes.v, record->sizes.n) = known->v[i];
}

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
	struct sizes **link = &sizes->rt->parts.sizes->running;
	struct sizes_caller *caller;

	while (*link != sizes)
		link = &(*link)->next;
	*link = sizes->next;
	copier_end(sizes->copier);
	jaco_timer_fini(&sizes->deadline);
	if (jaco_str_eq(sizes->scope, BACKGROUND) || (!*sizes->scope && sizes->at == sizes->n))
		sizes_remember(sizes);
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

/* End all measurements, fail their calls, and forget the sizes. */
static void sizes_end(struct runtimed *rt, const struct jaco_err *why)
{
	while (rt->parts.sizes->running)
		sizes_finish(rt->parts.sizes->running, why);
	if (rt->parts.sizes->known)
		jaco_arena_fini(&rt->parts.sizes->known->arena);
	jaco_free(rt->parts.sizes->known);
	rt->parts.sizes->known = NULL;
}

/* --- what is measured --- */

static bool sizes_is_in_scope(const struct wire_strs *scope, const char *deployment)
{
	return deployment && (!scope->n || jaco_name_is_in_scope(scope->v, scope->n, deployment));
}

/* @parent must be in the arena. */
static void sizes_add(struct sizes *sizes, const char *owner, const char *place, const char *parent,
		      const char *below)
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
	jaco_strings_add(arena, &sizes->owners, jaco_arena_strdup(arena, owner));
	*JACO_ARENA_APPEND(arena, sizes->rows, sizes->n) = (struct wire_volume_size){
		.node = sizes->rt->daemon->host, .volume = jaco_arena_strdup(arena, place)};
}

/* Docker and Podman have the same layout. */
static void sizes_add_volume(struct sizes *sizes, const char *owner, const char *name)
{
	const char *top = disk_get_engine_dir(sizes->rt);

	if (*top)
		sizes_add(sizes, owner, name, jaco_arena_printf(&sizes->arena, "%s/volumes", top),
			  jaco_arena_printf(&sizes->arena, "%s/_data", name));
}

/* A volume of docker compose has no label, so it belongs to the deployment that mounts it. */
static void sizes_add_mounted(struct sizes *sizes, const struct wire_obs_volumes *seen,
			      const char *owner, const struct wire_service *service)
{
	for (size_t i = 0; i < service->volumes.n; i++) {
		const char *name = service->volumes.v[i];

		if ((wire_strs_has(&seen->named, name) ||
		     JACO_FIND(seen->others.v, seen->others.n, .name, name)) &&
		    !wire_dict_get(&seen->bound, name))
			sizes_add_volume(sizes, owner, name);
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
			sizes_add_volume(sizes, seen->volumes.v[i].deployment,
					 seen->volumes.v[i].name);
	JACO_VIEW_FOREACH_RECORD(rt->view, prefix, wire_deployment, record)
		for (size_t i = 0; sizes_is_in_scope(scope, record->name) && i < record->services.n;
		     i++)
			sizes_add_mounted(sizes, seen, record->name, &record->services.v[i]);
}

static void sizes_add_directory(struct sizes *sizes, const char *owner, const char *path)
{
	const char *name = strrchr(path, '/') + 1;

	sizes_add(sizes, owner, path,
		  jaco_arena_strndup(&sizes->arena, path, (size_t)(name - path)), name);
}

/* Only a caller makes the copier mount a parent that may be missing, or on a server. */
static bool sizes_wants_directory(const struct sizes *sizes, const struct wire_volume_row *row)
{
	const struct runtimed *rt = sizes->rt;
	const struct wire_obs_places *seen =
		jaco_view_getf(rt->view, "/obs/node/%s/places", rt->daemon->host);
	const struct wire_obs_place *place =
		seen ? JACO_FIND(seen->places.v, seen->places.n, .place, row->volume) : NULL;

	if (*row->volume != '/' || !jaco_str_eq(row->node, rt->daemon->host))
		return false;
	return (place && place->content == JACO_CONTENT_FILLED && !place->shared) ||
	       (row->used_by && !jaco_str_eq(sizes->scope, BACKGROUND));
}

static void sizes_list_directories(struct sizes *sizes, const struct wire_strs *scope)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct runtimed *rt = sizes->rt;
	size_t n;
	const struct wire_volume_row *rows = jaco_report_directories(rt->view, NULL, &arena, &n);

	for (size_t i = 0; i < n; i++)
		if (sizes_is_in_scope(scope, rows[i].deployment) &&
		    sizes_wants_directory(sizes, &rows[i]))
			sizes_add_directory(sizes, rows[i].deployment, rows[i].volume);
	JACO_VIEW_FOREACH_RECORD(rt->view, "/standby/", wire_standby, standby)
		for (size_t i = 0; i < standby->volumes.n; i++) {
			const char *path = standby->volumes.v[i].to;

			if (*path == '/' && jaco_str_eq(standby->node, rt->daemon->host) &&
			    sizes_is_in_scope(scope, standby->deployment) && jaco_fs_exists(path))
				sizes_add_directory(sizes, standby->deployment, path);
		}
}

static void sizes_list(struct sizes *sizes, const struct wire_strs *scope)
{
	sizes_list_volumes(sizes, scope);
	sizes_list_directories(sizes, scope);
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

	*sizes = (struct sizes){
		.next = rt->parts.sizes->running, .rt = rt, .begun_ms = runtimed_now(rt)};
	rt->parts.sizes->running = sizes;
	sizes->scope = jaco_arena_strdup(&sizes->arena, key);
	sizes_list(sizes, scope);
	jaco_timer_init(rt->loop, &sizes->deadline, sizes_on_deadline, sizes);
	jaco_timer_arm(&sizes->deadline, !sizes->n                      ? 0
					 : jaco_str_eq(key, BACKGROUND) ? BACKGROUND_MS
									: DEADLINE_MS);
	sizes->copier = sizes_start_copier(sizes, &ops, sizes);
	return sizes;
}

struct copier *sizes_measure_volume(struct runtimed *rt, const char *name,
				    const struct copier_ops *ops, void *ctx)
{
	struct sizes sizes = {.rt = rt};
	struct copier *copier;

	sizes_add_volume(&sizes, "", name);
	copier = sizes_start_copier(&sizes, ops, ctx);
	jaco_arena_fini(&sizes.arena);
	return copier;
}

/* --- in the background --- */

static bool sizes_has_new_data(struct runtimed *rt, const struct sizes_known *known)
{
	struct sizes sizes = {.rt = rt, .scope = BACKGROUND};
	bool has_new = false;

	sizes_list(&sizes, &(struct wire_strs){.n = 0});
	for (size_t i = 0; i < sizes.n && !has_new; i++)
		has_new = !JACO_FIND(known->v, known->n, .place, sizes.rows[i].volume);
	jaco_arena_fini(&sizes.arena);
	return has_new;
}

void sizes_check(struct runtimed *rt)
{
	struct sizes_known *known = sizes_get_known(rt);
	int64_t now_ms = runtimed_now(rt);

	if (now_ms < known->new_data_ms || rt->parts.sizes->running || !rt->is_engine_up ||
	    !rt->view->is_current || !*disk_get_engine_dir(rt))
		return;
	known->new_data_ms = now_ms + NEW_DATA_MS;
	if (now_ms >= known->due_ms || sizes_has_new_data(rt, known))
		(void)sizes_begin(rt, &(struct wire_strs){.n = 0}, BACKGROUND);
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
	struct sizes *sizes = rt->parts.sizes->running;
	const char *key = "";

	if (req->node && !jaco_str_eq(req->node, rt->daemon->host)) {
		jaco_call_end(call);
		return 0;
	}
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

const struct part sizes_part = {.size = sizeof(struct sizes_state), .stop = sizes_end};
