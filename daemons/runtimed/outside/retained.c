/* SPDX-License-Identifier: Apache-2.0
 *
 * The name is JACO_KEPT_CONTAINER, the creation time of the deployment, a dash and the id. */
#include "daemons/runtimed/outside/retained.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/runtimed/outside/kept.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/kept_files.h"

#define RETRY_MS 60000
#define LISTED_MS 5000 /* until a listing has shown a new one */

struct retained_list {
	struct jaco_arena arena;
	struct wire_kept_files *v;
	size_t n;
};

struct retained {
	struct retained_list known, coming; /* the last complete listing, and the current one */
	int64_t listed_ms;                  /* monotonic */
	struct engine_call *call;
	int64_t retry_ms; /* monotonic */
};

static struct retained *retained_get(struct runtimed *rt)
{
	if (!rt->parts.retained)
		rt->parts.retained = jaco_alloc(sizeof(*rt->parts.retained));
	return rt->parts.retained;
}

struct engine_call *retained_begin(struct slot *slot, engine_done_fn *done, void *ctx)
{
	const struct wire_deployment *owner =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	char name[ENGINE_NAME_BYTES];

	(void)jaco_str_format(name, sizeof(name), JACO_KEPT_CONTAINER "%" PRIu64 "-%" PRId64,
			      owner ? (uint64_t)owner->created : 0, jaco_time_wall_ms());
	retained_get(slot->rt)->listed_ms = runtimed_now(slot->rt) + LISTED_MS;
	return engine_container_rename(slot->rt->engine, slot->c.id, name, done, ctx);
}

void retained_on_listed(struct runtimed *rt, const struct engine_container *c)
{
	struct retained_list *list = &retained_get(rt)->coming;
	char *created = jaco_arena_strdup(&list->arena, c->name + strlen(JACO_KEPT_CONTAINER));
	char *dash = strchr(created, '-');
	uint64_t time, id;

	if (!dash)
		return;
	*dash = '\0';
	if (!jaco_str_to_u64(created, INT64_MAX, &time) ||
	    !jaco_str_to_u64(dash + 1, INT64_MAX / 2, &id) ||
	    JACO_FIND(list->v, list->n, .container, c->name))
		return;
	*JACO_ARENA_APPEND(&list->arena, list->v, list->n) = (struct wire_kept_files){
		.id = id,
		.created = time,
		.deployment = jaco_arena_strdup(&list->arena, c->labels.deployment),
		.service = jaco_arena_strdup(&list->arena, c->labels.service),
		.container = jaco_arena_strdup(&list->arena, c->name)};
}

void retained_on_listing_end(struct runtimed *rt)
{
	struct retained *all = rt->parts.retained;

	if (!all)
		return;
	rt->is_engine_dirty |= all->known.n != all->coming.n;
	for (size_t i = 0; i < all->coming.n; i++)
		rt->is_engine_dirty |= !JACO_FIND(all->known.v, all->known.n, .container,
						  all->coming.v[i].container);
	jaco_arena_fini(&all->known.arena);
	all->known = all->coming;
	rt->has_retained = all->known.n > 0;
	all->coming = (struct retained_list){.n = 0};
}

static void retained_on_removed(void *ctx, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;

	rt->parts.retained->call = NULL;
	rt->parts.retained->retry_ms = runtimed_now(rt) + (err ? RETRY_MS : 0);
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot remove a kept container", err);
	rt->needs_relisting = true;
	runtimed_poke_awake(rt);
}

/* Remove a container that has expired, or whose deployment was deleted.  Returns the next due
 * time, or INT64_MAX. */
static int64_t retained_expire(struct runtimed *rt)
{
	struct retained *all = rt->parts.retained;
	struct wire_kept_files *one = NULL;
	const char *reason = NULL;

	if (!all)
		return INT64_MAX;
	for (size_t i = 0; i < all->known.n && !reason; i++) {
		one = &all->known.v[i];
		reason = kept_find_end(rt, one);
	}
	rt->is_retained_ending = reason || all->call || runtimed_now(rt) < all->listed_ms;
	if (!reason && runtimed_now(rt) < all->listed_ms)
		return all->listed_ms;
	if (!reason || all->call || !rt->is_engine_up)
		return INT64_MAX; /* each listing is followed by a pass */
	if (runtimed_now(rt) < all->retry_ms)
		return all->retry_ms;
	jaco_log_info("removing a kept container", KV_STR(deployment, one->deployment),
		      KV_STR(service, one->service), KV_STR(reason, reason));
	all->call = engine_container_remove(rt->engine, one->container, retained_on_removed, rt);
	*one = all->known.v[--all->known.n]; /* if that fails, the next listing has it again */
	rt->is_engine_dirty = true;
	return runtimed_now(rt);
}

void retained_fill(const struct runtimed *rt, struct wire_obs_engine *record,
		   struct jaco_arena *arena)
{
	for (size_t i = 0;
	     rt->parts.retained && i < rt->parts.retained->known.n && i < KEPT_MAX / 2; i++)
		*JACO_ARENA_APPEND(arena, record->kept.v, record->kept.n) =
			rt->parts.retained->known.v[i];
}

const char *retained_find(const struct runtimed *rt, const char *deployment, uint64_t id)
{
	for (size_t i = 0; rt->parts.retained && i < rt->parts.retained->known.n; i++) {
		const struct wire_kept_files *one = &rt->parts.retained->known.v[i];

		if ((!id || one->id == id) && jaco_str_eq(one->deployment, deployment))
			return one->container;
	}
	return NULL;
}

bool retained_has_service(const struct slot *slot)
{
	const struct retained *all = slot->rt->parts.retained;

	for (size_t i = 0; all && i < all->known.n; i++)
		if (jaco_str_eq(all->known.v[i].deployment, slot->deployment) &&
		    jaco_str_eq(all->known.v[i].service, slot->service_name))
			return true;
	return false;
}

static void retained_close(struct runtimed *rt)
{
	if (!rt->parts.retained)
		return;
	engine_cancel(rt->parts.retained->call);
	jaco_arena_fini(&rt->parts.retained->known.arena);
	jaco_arena_fini(&rt->parts.retained->coming.arena);
	jaco_free(rt->parts.retained);
	rt->parts.retained = NULL;
	rt->has_retained = rt->is_retained_ending = false;
}

static void retained_sweep(struct runtimed *rt, struct pass *pass)
{
	part_wake_at(pass, retained_expire(rt));
}

const struct part retained_part = {.sweep = retained_sweep, .close = retained_close};
