/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/volume/volumes.h"

#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/volume/sizes.h"
#include "daemons/runtimed/volume/unpack.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/life.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/operation.h"

#define REPORTED_MAX 1000  /* limit in state.def */
#define SWEEP_MS     10000 /* before a failed removal is retried */
#define WAIT_MS      100   /* for a helper to release a volume */
#define WAITS_MAX    100

struct volumes {
	TAILQ_HEAD(, volumes_request) requests; /* volume.list calls waiting for a listing */
	TAILQ_HEAD(, removal) removals;
	struct jaco_arena arena; /* for the listing in progress */
	struct wire_obs_volumes found;
	struct engine_call *call;
	/* from the last complete listing: */
	bool is_known, needs_relist;
	char **busy; /* volumes used by running docker compose containers */
	size_t n_busy, cap_busy;
	int64_t sweep_ms; /* monotonic: no sweep before that */
};

static void volumes_on_volume(void *ctx, const char *name, const char *deployment,
			      int64_t created_ms, bool is_preview)
{
	struct volumes *volumes = ((struct runtimed *)ctx)->parts.volumes;

	if (volumes->found.volumes.n == REPORTED_MAX)
		return;
	*JACO_ARENA_APPEND(&volumes->arena, volumes->found.volumes.v, volumes->found.volumes.n) =
		(struct wire_obs_volume){.name = jaco_arena_strdup(&volumes->arena, name),
					 .deployment =
						 jaco_arena_strdup(&volumes->arena, deployment),
					 .created = (uint64_t)created_ms,
					 .preview = is_preview};
}

static void volumes_add_named(struct volumes *volumes, const char *name)
{
	struct wire_obs_volumes *found = &volumes->found;

	if (JACO_FIND(found->volumes.v, found->volumes.n, .name, name))
		return;
	if (found->named.n == REPORTED_MAX)
		return;
	*JACO_ARENA_APPEND(&volumes->arena, found->named.v, found->named.n) =
		jaco_arena_strdup(&volumes->arena, name);
}

/* A host may have thousands of anonymous volumes; only those that were imported matter. */
static bool volumes_is_reported(const struct runtimed *rt, const char *name)
{
	return !jaco_volume_is_anonymous(name) || jaco_data_is_current(rt->view, name);
}

static void volumes_on_compose_volume(void *ctx, const char *name, const char *project,
				      const char *volume, bool is_stack, const char *device)
{
	struct volumes *volumes = ((struct runtimed *)ctx)->parts.volumes;
	struct wire_obs_volumes *found = &volumes->found;

	if (jaco_str_starts(name, UNPACK_PREFIX)) {
		unpack_on_listed(ctx, name);
		return;
	}
	if (device && found->bound.n < REPORTED_MAX)
		*JACO_ARENA_APPEND(&volumes->arena, found->bound.v, found->bound.n) =
			(struct wire_pair){jaco_arena_strdup(&volumes->arena, name),
					   strlen(device) > JACO_PLACE_MAX
						   ? "/"
						   : jaco_arena_strdup(&volumes->arena, device)};
	if (!project) {
		if (volumes_is_reported(ctx, name))
			volumes_add_named(volumes, name);
		return;
	}
	if (found->others.n == REPORTED_MAX)
		return;
	*JACO_ARENA_APPEND(&volumes->arena, found->others.v, found->others.n) =
		(struct wire_compose_volume){.name = jaco_arena_strdup(&volumes->arena, name),
					     .project = jaco_arena_strdup(&volumes->arena, project),
					     .volume = jaco_arena_strdup(&volumes->arena, volume),
					     .stack = is_stack};
}

static void volumes_clear_busy(struct volumes *volumes)
{
	while (volumes->n_busy > 0)
		jaco_free(volumes->busy[--volumes->n_busy]);
}

static void volumes_on_user(void *ctx, const char *volume, const char *container)
{
	struct volumes *volumes = ((struct runtimed *)ctx)->parts.volumes;

	*JACO_APPEND(volumes->busy, volumes->n_busy, volumes->cap_busy) = jaco_strdup(volume);
}

/* A pending volume.list call; allocated in the call's arena. */
struct volumes_request {
	TAILQ_ENTRY(volumes_request) entry;
	struct runtimed *rt;
	struct jaco_call *call;
	bool is_late; /* arrived during a listing, so it waits for the next one */
};

static void volumes_reply_all(struct runtimed *rt, const struct jaco_err *err)
{
	struct wire_volume_seen row = {.node = rt->daemon->host, .seen = &rt->parts.volumes->found};
	struct volumes_request *request, *next;
	struct jaco_err failure = JACO_ERR_INIT;

	for (request = TAILQ_FIRST(&rt->parts.volumes->requests); request; request = next) {
		next = TAILQ_NEXT(request, entry);
		if (request->is_late && !err) {
			request->is_late = false;
			continue;
		}
		TAILQ_REMOVE(&rt->parts.volumes->requests, request, entry);
		if (err || jaco_call_event(request->call, runtimed_volume_list, &row, &failure) < 0)
			jaco_call_fail(request->call, err ? err : &failure);
		else
			jaco_call_end(request->call);
	}
}

static void volumes_on_users_listed(void *ctx, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;
	struct wire_obs_volumes *found = &rt->parts.volumes->found;
	struct jaco_err failure = JACO_ERR_INIT;

	rt->parts.volumes->call = NULL;
	rt->parts.volumes->is_known |= !err;
	JACO_SORT(found->volumes.v, found->volumes.n, name);
	JACO_SORT(found->others.v, found->others.n, name);
	JACO_SORT(found->bound.v, found->bound.n, key);
	jaco_sort_by_text(found->named.v, found->named.n, sizeof(*found->named.v), 0);
	sizes_fill(rt, found, &rt->parts.volumes->arena);
	runtimed_poke_awake(rt); /* a replica may be waiting for a volume */
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot list volumes", err);
	else if (jaco_daemon_publish_topic(rt->daemon, "volumes", &wire_obs_volumes_desc, found,
					   &failure) < 0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot publish record", &failure);
	found->sizes.n = 0; /* only the record is filtered for confined tokens */
	volumes_reply_all(rt, err);
	if (!err)
		sizes_check(rt);
	if (rt->parts.volumes->needs_relist && !err)
		volumes_refresh(rt);
}

static void volumes_on_compose_listed(void *ctx, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;

	rt->parts.volumes->call = NULL;
	if (err) {
		volumes_on_users_listed(rt, err);
		return;
	}
	volumes_clear_busy(rt->parts.volumes);
	if (rt->parts.volumes->found.others.n > 0)
		rt->parts.volumes->call =
			engine_volume_users(rt->engine, rt->cluster_id, NULL, volumes_on_user,
					    volumes_on_users_listed, rt);
	else
		volumes_on_users_listed(rt, NULL);
}

static void volumes_on_listed(void *ctx, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;

	rt->parts.volumes->call = NULL;
	if (err)
		volumes_on_users_listed(rt, err);
	else
		rt->parts.volumes->call = engine_compose_volumes(
			rt->engine, volumes_on_compose_volume, volumes_on_compose_listed, rt);
}

void volumes_refresh(struct runtimed *rt)
{
	rt->parts.volumes->needs_relist = rt->parts.volumes->call;
	if (rt->parts.volumes->call)
		return;
	jaco_arena_reset(&rt->parts.volumes->arena);
	rt->parts.volumes->found = (struct wire_obs_volumes){.has = 0};
	rt->parts.volumes->call = engine_volumes_list(rt->engine, rt->cluster_id, volumes_on_volume,
						      volumes_on_listed, rt);
}

/* --- volume.list --- */

static void volumes_on_request_cancel(struct jaco_call *call, void *ctx)
{
	struct volumes_request *request = ctx;

	TAILQ_REMOVE(&request->rt->parts.volumes->requests, request, entry);
}

int runtimed_on_volume_list(struct runtimed *rt, struct jaco_call *call,
			    const struct wire_nothing *req, struct jaco_err *err)
{
	struct volumes_request *request;

	if (runtimed_need_engine(rt, err) < 0)
		return -(int)err->code;
	request = jaco_arena_alloc(call->arena, sizeof(*request));
	*request = (struct volumes_request){
		.rt = rt, .call = call, .is_late = rt->parts.volumes->call};
	TAILQ_INSERT_TAIL(&rt->parts.volumes->requests, request, entry);
	jaco_call_on_cancel(call, volumes_on_request_cancel, request);
	volumes_refresh(rt);
	return 0;
}

/* --- volumes.remove --- */

struct removal {
	struct jaco_life life;
	TAILQ_ENTRY(removal) entry;
	struct runtimed *rt;
	struct jaco_call *call; /* NULL: answered, or the caller went away */
	struct engine_call *engine;
	char deployment[JACO_DEPLOYMENT_MAX + 1]; /* "": all previews that were deleted */
	char *only;                               /* remove only this unused volume; NULL: all */
	char **names;
	size_t n, cap;
	struct jaco_timer wait;
	unsigned n_waits;
	struct jaco_err err; /* first failure; the remaining volumes are still removed */
};

static void on_removal_over(struct jaco_life *life)
{
	struct removal *removal = JACO_CONTAINER_OF(life, struct removal, life);

	while (removal->n > 0)
		jaco_free(removal->names[--removal->n]);
	jaco_free(removal->names);
	jaco_free(removal->only);
	jaco_free(removal);
}

/* Answers the caller, if there still is one. */
static void removal_end(struct removal *removal)
{
	static const struct wire_nothing nothing;

	if (removal->call && removal->err.code)
		jaco_call_fail(removal->call, &removal->err);
	else if (removal->call && removal->only)
		jaco_call_reply(removal->call, runtimed_volume_remove, &nothing);
	else if (removal->call)
		jaco_call_reply(removal->call, runtimed_volumes_remove, &nothing);
	engine_cancel(removal->engine);
	TAILQ_REMOVE(&removal->rt->parts.volumes->removals, removal, entry);
	jaco_life_end(&removal->life);
}

/* The removal continues. */
static void on_removal_cancel(struct jaco_call *call, void *ctx)
{
	struct removal *removal = ctx;

	removal->call = NULL;
}

/* Find another deployment, running or not, that refers to @volume by `name:`.  Returns its name and
 * sets @out_service; NULL: none. */
static const char *removal_find_owner(const struct removal *removal, const char *volume,
				      const char **out_service)
{
	JACO_VIEW_FOREACH_RECORD(removal->rt->view, "/deployment/", wire_deployment, other) {
		*out_service = jaco_holder_of(&wire_deployment_desc, other, volume).part;
		if (*out_service && !other->deleting &&
		    (removal->only || !jaco_str_eq(other->name, removal->deployment)))
			return other->name;
	}
	/* a copy has the label of the deployment that has switched it, which may be a guest */
	JACO_VIEW_FOREACH_RECORD(removal->rt->view, "/data/", wire_data, record) {
		const struct wire_data_name *keeper =
			!removal->only && *removal->deployment && jaco_str_eq(record->place, volume)
				? jaco_data_find_keeper(record, removal->deployment)
				: NULL;

		if (keeper) {
			*out_service = keeper->volume;
			return keeper->deployment;
		}
	}
	return NULL;
}

/* The standby whose copy is @volume; NULL: none.  Its record says when to remove the copy. */
static const struct wire_standby *removal_find_standby(const struct runtimed *rt,
						       const char *volume)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(rt->view, "/standby/", entry) {
		const struct wire_standby *standby = entry->msg;

		if (jaco_holder_of(entry->desc, standby, volume).kind != JACO_HOLDER_NONE &&
		    jaco_str_eq(standby->node, rt->daemon->host))
			return standby;
	}
	return NULL;
}

static void removal_on_removed(void *ctx, const struct jaco_err *err);

/* The sender of a standby and a retained container have the volumes until shortly after their
 * deployment is deleted. */
static bool removal_waits_for_helper(struct removal *removal)
{
	const char *service;

	for (size_t i = 0; i < removal->n && removal->n_waits < WAITS_MAX; i++) {
		if (!(copier_has_volume(removal->rt, removal->names[i]) ||
		      removal->rt->is_retained_ending) ||
		    removal_find_owner(removal, removal->names[i], &service))
			continue;
		removal->n_waits++;
		jaco_timer_arm(&removal->wait, WAIT_MS);
		return true;
	}
	return false;
}

static void removal_next(struct removal *removal)
{
	if (removal_waits_for_helper(removal))
		return;
	while (removal->n > 0) {
		jaco_auto(jaco_ptr) char *name = removal->names[--removal->n];
		const char *service, *owner = removal_find_owner(removal, name, &service);

		if (!owner) {
			removal->engine = engine_volume_remove(removal->rt->engine, name,
							       removal_on_removed, removal);
			return;
		}
		if (!removal->err.code && removal->only)
			jaco_err_set(&removal->err, JACO_CONFLICT,
				     "volume %.200s was not removed: it contains the data of "
				     "%s/%s. To empty that, run: jaco start %s/%s --empty",
				     name, owner, service, owner, service);
		else if (!removal->err.code)
			jaco_err_set(
				&removal->err, JACO_CONFLICT,
				"volume %.200s was not removed: it also contains the data of %s/%s",
				name, owner, service);
	}
	volumes_refresh(removal->rt);
	removal_end(removal);
}

static void removal_on_removed(void *ctx, const struct jaco_err *err)
{
	struct removal *removal = ctx;

	removal->engine = NULL;
	if (err && !removal->err.code) {
		removal->err = *err;
		if (err->code == JACO_CONFLICT && removal->rt->has_retained)
			jaco_err_set(&removal->err, JACO_CONFLICT,
				     "%.200s. If that is a stopped container that jaco status "
				     "names, save its "
				     "files and remove it with docker rm",
				     err->text);
	}
	removal_next(removal);
}

static void removal_on_wait(struct jaco_timer *timer, void *ctx)
{
	removal_next(ctx);
}

/* True if the volume belongs to a deleted preview. */
static bool volumes_is_orphan(const struct runtimed *rt, const char *deployment, bool is_preview)
{
	const struct slot *slot;

	if (!is_preview || jaco_keys_find_deployment(rt->view, deployment))
		return false;
	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (jaco_str_eq(slot->deployment, deployment))
			return false;
	return true;
}

static void removal_on_volume(void *ctx, const char *name, const char *deployment,
			      int64_t created_ms, bool is_preview)
{
	struct removal *removal = ctx;

	if (!(*removal->deployment ? jaco_str_eq(deployment, removal->deployment)
				   : volumes_is_orphan(removal->rt, deployment, is_preview)) ||
	    (removal->only ? !jaco_str_eq(name, removal->only)
			   : removal_find_standby(removal->rt, name) != NULL))
		return;
	*JACO_APPEND(removal->names, removal->n, removal->cap) = jaco_strdup(name);
}

/* An adopted volume has no label of its deployment, but an operation may have replaced it. */
static bool removal_is_adopted(const struct removal *removal)
{
	const struct wire_operation *by = jaco_operation_find_replacer(
		removal->rt->view, removal->only, removal->rt->daemon->host);

	return by && jaco_str_eq(by->deployment, removal->deployment) &&
	       !jaco_str_starts(removal->only, "jaco_");
}

static void removal_on_listed(void *ctx, const struct jaco_err *err)
{
	struct removal *removal = ctx;

	removal->engine = NULL;
	if (err)
		removal->err = *err;
	else if (removal->only && removal->n == 0 && removal_is_adopted(removal))
		*JACO_APPEND(removal->names, removal->n, removal->cap) = jaco_strdup(removal->only);
	else if (removal->only && removal->n == 0)
		jaco_err_set(&removal->err, JACO_PATH_NOT_FOUND,
			     "node %s has no volume %.200s of %s", removal->rt->daemon->host,
			     removal->only, removal->deployment);
	removal_next(removal);
}

/* @call, @only: see struct removal. */
static int removal_begin(struct runtimed *rt, struct jaco_call *call, const char *deployment,
			 const char *only, struct jaco_err *err)
{
	struct removal *removal;

	if (runtimed_need_engine(rt, err) < 0)
		return -(int)err->code;
	if (!rt->view->is_current)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "node %s does not know yet which deployments use its volumes",
				    rt->daemon->host);
	removal = jaco_alloc(sizeof(*removal));
	jaco_life_begin(&removal->life, rt->loop, on_removal_over);
	jaco_life_timer(&removal->life, &removal->wait, removal_on_wait, removal);
	removal->call = call;
	removal->rt = rt;
	removal->only = only ? jaco_strdup(only) : NULL;
	TAILQ_INSERT_TAIL(&rt->parts.volumes->removals, removal, entry);
	if (call)
		jaco_call_on_cancel(call, on_removal_cancel, removal);
	jaco_log_notice("removing volumes",
			KV_STR(deployment, *deployment ? deployment : "deleted previews"),
			KV_STR(identity, call ? call->identity : "system:runtimed"));
	(void)jaco_str_copy(removal->deployment, sizeof(removal->deployment), deployment);
	removal->engine = engine_volumes_list(rt->engine, rt->cluster_id, removal_on_volume,
					      removal_on_listed, removal);
	return 0;
}

int runtimed_on_volume_remove(struct runtimed *rt, struct jaco_call *call,
			      const struct wire_volume_remove *req, struct jaco_err *err)
{
	const struct wire_standby *standby = removal_find_standby(rt, req->volume);

	if (standby && !standby->retired)
		return jaco_err_set(
			err, JACO_CONFLICT,
			"volume %.200s is the standby of %s/%s. To remove it, set "
			"standby: false for that service in jaco.yaml, and run jaco apply",
			req->volume, standby->deployment, standby->service);
	JACO_VIEW_FOREACH_RECORD(rt->view, "/operation/", wire_operation, operation)
		for (size_t i = 0; i < operation->volumes.n; i++)
			if (jaco_operation_is_pending(operation) &&
			    jaco_str_eq(operation->volumes.v[i].to, req->volume))
				return jaco_err_set(err, JACO_CONFLICT,
						    "volume %.200s is being filled for %s/%s",
						    req->volume, operation->deployment,
						    operation->part);
	return removal_begin(rt, call, req->deployment, req->volume, err);
}

int runtimed_on_volumes_remove(struct runtimed *rt, struct jaco_call *call,
			       const struct wire_volume_query *req, struct jaco_err *err)
{
	const struct slot *slot;

	/* The caller tries again while a one-off container that has ended is being removed. */
	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (jaco_str_eq(slot->deployment, req->deployment) && !slot->has_no_data)
			return jaco_err_set(
				err, slot->is_once && !slot->once ? JACO_TIMEOUT : JACO_CONFLICT,
				"cannot remove the volumes while replica %s exists", slot->id);
	return removal_begin(rt, call, req->deployment, NULL, err);
}

/* Remove the volumes of previews that were deleted.  Returns when to call again, monotonic ms. */
static int64_t volumes_remove_orphans(struct runtimed *rt, int64_t now)
{
	struct volumes *volumes = rt->parts.volumes;
	struct jaco_err ignored = JACO_ERR_INIT;

	if (!rt->view->is_current || volumes->call || !TAILQ_EMPTY(&volumes->removals))
		return INT64_MAX; /* each of these triggers a pass when it ends */
	for (size_t i = 0; i < volumes->found.volumes.n; i++) {
		const struct wire_obs_volume *one = &volumes->found.volumes.v[i];

		if (!volumes_is_orphan(rt, one->deployment, one->preview))
			continue;
		if (now < volumes->sweep_ms)
			return volumes->sweep_ms;
		volumes->sweep_ms = now + SWEEP_MS;
		(void)removal_begin(rt, NULL, "", NULL, &ignored);
		return volumes->sweep_ms;
	}
	return INT64_MAX;
}

bool volumes_may_be_used(const struct runtimed *rt, const char *name)
{
	const struct volumes *volumes = rt->parts.volumes;

	return !volumes->is_known || JACO_FIND(volumes->busy, volumes->n_busy, , name);
}

static void volumes_open(struct runtimed *rt)
{
	TAILQ_INIT(&rt->parts.volumes->removals);
	TAILQ_INIT(&rt->parts.volumes->requests);
}

/* Drop the last listing and all pending requests; volumes_refresh() starts over. */
static void volumes_forget(struct runtimed *rt, const struct jaco_err *why)
{
	struct removal *removal;

	volumes_reply_all(rt, why);
	while ((removal = TAILQ_FIRST(&rt->parts.volumes->removals))) {
		removal->err = *why;
		removal_end(removal);
	}
	engine_cancel(rt->parts.volumes->call);
	rt->parts.volumes->call = NULL;
	volumes_clear_busy(rt->parts.volumes);
	jaco_free(rt->parts.volumes->busy);
	rt->parts.volumes->busy = NULL;
	rt->parts.volumes->cap_busy = 0;
	rt->parts.volumes->is_known = false;
	rt->parts.volumes->found = (struct wire_obs_volumes){.has = 0};
	jaco_arena_fini(&rt->parts.volumes->arena);
}

static void volumes_sweep(struct runtimed *rt, struct pass *pass)
{
	part_wake_at(pass, volumes_remove_orphans(rt, pass->now_ms));
}

const struct part volumes_part = {.size = sizeof(struct volumes),
				  .open = volumes_open,
				  .sweep = volumes_sweep,
				  .stop = volumes_forget};
