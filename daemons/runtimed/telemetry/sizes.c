/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/telemetry/sizes.h"

#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/model/name.h"

struct sizes_caller {
	LIST_ENTRY(sizes_caller) link;
	struct jaco_call *call;
	struct wire_strs scope;
};

struct sizes {
	struct engine_call *engine;
	LIST_HEAD(, sizes_caller) callers;
};

static bool sizes_is_in_scope(const struct wire_strs *scope, const char *deployment)
{
	return deployment && (!scope->n || jaco_name_is_in_scope(scope->v, scope->n, deployment));
}

/* A volume of docker compose has no label, so it belongs to the deployment that mounts it. */
static bool sizes_is_mounted(const struct jaco_view *view, const struct wire_strs *scope,
			     const char *volume)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/deployment/", entry) {
		const struct wire_deployment *record = entry->msg;

		for (size_t i = 0; i < record->services.n; i++)
			if (wire_strs_has(&record->services.v[i].volumes, volume) &&
			    sizes_is_in_scope(scope, record->name))
				return true;
	}
	return false;
}

static void sizes_on_volume(void *ctx, const char *name, const char *deployment, uint64_t bytes)
{
	const struct runtimed *rt = ctx;
	struct wire_volume_size row = {.node = rt->daemon->host, .volume = name};
	struct jaco_err lags = JACO_ERR_INIT;

	JACO_SET(&row, volume_size, bytes, bytes);
	for (struct sizes_caller *caller = LIST_FIRST(&rt->sizes->callers), *next; caller;
	     caller = next) {
		next = LIST_NEXT(caller, link);
		if (deployment ? sizes_is_in_scope(&caller->scope, deployment)
			       : sizes_is_mounted(rt->view, &caller->scope, name))
			(void)jaco_call_event(caller->call, runtimed_volume_sizes, &row, &lags);
	}
}

void sizes_end(struct runtimed *rt, const struct jaco_err *why)
{
	struct sizes_caller *caller;

	if (!rt->sizes)
		return;
	engine_cancel(rt->sizes->engine);
	while ((caller = LIST_FIRST(&rt->sizes->callers))) {
		LIST_REMOVE(caller, link);
		jaco_call_on_cancel(caller->call, NULL, NULL);
		if (why)
			jaco_call_fail(caller->call, why);
		else
			jaco_call_end(caller->call);
	}
	jaco_free(rt->sizes);
	rt->sizes = NULL;
}

static void sizes_on_done(void *ctx, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;

	rt->sizes->engine = NULL;
	sizes_end(rt, err);
}

/* The measurement continues: older engines refuse a second one while they work on the first. */
static void sizes_on_cancel(struct jaco_call *call, void *ctx)
{
	struct sizes_caller *caller = ctx;

	LIST_REMOVE(caller, link);
}

int runtimed_on_volume_sizes(struct runtimed *rt, struct jaco_call *call,
			     const struct wire_sizes_query *req, struct jaco_err *err)
{
	struct sizes_caller *caller = jaco_arena_alloc(call->arena, sizeof(*caller));

	if (runtimed_need_engine(rt, err) < 0)
		return jaco_err_pass(err);
	if (!rt->sizes) {
		rt->sizes = jaco_alloc(sizeof(*rt->sizes));
		rt->sizes->engine = engine_volumes_measure(rt->engine, rt->cluster_id,
							   sizes_on_volume, sizes_on_done, rt);
	}
	*caller = (struct sizes_caller){.call = call, .scope = req->deployments};
	LIST_INSERT_HEAD(&rt->sizes->callers, caller, link);
	jaco_call_on_cancel(call, sizes_on_cancel, caller);
	return 0;
}
