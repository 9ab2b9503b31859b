/* SPDX-License-Identifier: Apache-2.0
 *
 * volume_users.c - lists the containers, or disables their restart and stops them one by one. */
#include "daemons/runtimed/volume/volume_users.h"

#include <string.h>

#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define NAMES_MAX 100 /* limit in runtimed.def */

TAILQ_HEAD(volume_users_list, volume_users);

struct volume_users {
	struct jaco_life life;
	TAILQ_ENTRY(volume_users) entry;
	struct runtimed *rt;
	struct jaco_call *call;
	bool is_stopping, exists;
	struct engine_call *engine;
	struct jaco_arena arena;
	const char *volume, *server;
	const char *names[NAMES_MAX];
	size_t n, at;
};

static void users_on_over(struct jaco_life *life)
{
	struct volume_users *users = JACO_CONTAINER_OF(life, struct volume_users, life);

	jaco_arena_fini(&users->arena);
	jaco_free(users);
}

static void users_finish(struct volume_users *users, const struct jaco_err *err)
{
	struct wire_containers found = {.names = {.v = users->names, .n = users->n},
					.server = users->server,
					.exists = users->exists};

	if (err) {
		jaco_call_fail(users->call, err);
	} else {
		(void)jaco_call_event(users->call, runtimed_volume_users, &found,
				      NULL); /* far below the queue limit */
		jaco_call_end(users->call);
	}
	TAILQ_REMOVE(users->rt->parts.volume_users, users, entry);
	jaco_life_end(&users->life);
	volumes_refresh(users->rt);
}

static void users_on_cancel(struct jaco_call *call, void *ctx)
{
	struct volume_users *users = ctx;

	engine_cancel(users->engine);
	TAILQ_REMOVE(users->rt->parts.volume_users, users, entry);
	jaco_life_end(&users->life);
}

static void users_stop_next(struct volume_users *users);

static void users_on_stopped(void *ctx, const struct jaco_err *err)
{
	struct volume_users *users = ctx;

	users->engine = NULL;
	users->at++;
	if (err)
		users_finish(users, err);
	else
		users_stop_next(users);
}

static void users_on_restart_disabled(void *ctx, const struct jaco_err *err)
{
	struct volume_users *users = ctx;

	users->engine = NULL;
	if (err)
		users_finish(users, err);
	else
		users->engine = engine_container_stop(users->rt->engine, users->names[users->at],
						      -1, users_on_stopped, users);
}

static void users_stop_next(struct volume_users *users)
{
	if (users->at == users->n) {
		users_finish(users, NULL);
		return;
	}
	jaco_log_notice("stopping a docker compose container",
			KV_STR(container, users->names[users->at]),
			KV_STR(identity, users->call->identity));
	users->engine = engine_container_disable_restart(users->rt->engine, users->names[users->at],
							 users_on_restart_disabled, users);
}

static void users_on_container(void *ctx, const char *volume, const char *container)
{
	struct volume_users *users = ctx;

	if (users->n < NAMES_MAX)
		users->names[users->n++] = jaco_arena_strdup(&users->arena, container);
}

static void users_on_server(void *ctx, const char *server)
{
	struct volume_users *users = ctx;

	users->server = jaco_arena_printf(&users->arena, "%.63s", server);
}

static void users_on_server_done(void *ctx, const struct jaco_err *err)
{
	struct volume_users *users = ctx;

	users->engine = NULL;
	users->exists = !err;
	users_finish(users, err && err->code != JACO_PATH_NOT_FOUND ? err : NULL);
}

static void users_on_listed(void *ctx, const struct jaco_err *err)
{
	struct volume_users *users = ctx;

	users->engine = NULL;
	if (err)
		users_finish(users, err);
	else if (users->is_stopping)
		users_stop_next(users);
	else
		users->engine = engine_volume_remote(users->rt->engine, users->volume,
						     users_on_server, users_on_server_done, users);
}

int runtimed_on_volume_users(struct runtimed *rt, struct jaco_call *call,
			     const struct wire_volume_users *req, struct jaco_err *err)
{
	struct volume_users *users;

	if (runtimed_need_engine(rt, err) < 0)
		return -(int)err->code;
	users = jaco_alloc(sizeof(*users));
	users->rt = rt;
	users->call = call;
	users->is_stopping = req->stop;
	users->volume = jaco_arena_strdup(&users->arena, req->volume);
	TAILQ_INSERT_TAIL(rt->parts.volume_users, users, entry);
	jaco_life_begin(&users->life, rt->loop, users_on_over);
	jaco_call_on_cancel(call, users_on_cancel, users);
	users->engine = engine_volume_users(rt->engine, rt->cluster_id, req->volume,
					    users_on_container, users_on_listed, users);
	return 0;
}

bool volume_users_block(const struct slot *slot)
{
	const struct jaco_service *service = slot->service;

	for (size_t i = 0; service && i < service->n_mounts; i++) {
		const struct jaco_volume *volume =
			service->mounts[i].type == JACO_MOUNT_VOLUME && service->mounts[i].source
				? jaco_manifest_volume(slot->spec->manifest,
						       service->mounts[i].source)
				: NULL;

		if (!volume || !volume->is_kept || jaco_str_starts(volume->engine_name, "jaco_"))
			continue;
		if (volumes_may_be_used(slot->rt, volume->engine_name))
			return true;
	}
	return false;
}

static void volume_users_fini(struct runtimed *rt, const struct jaco_err *why)
{
	struct volume_users *users;

	while ((users = TAILQ_FIRST(rt->parts.volume_users))) {
		engine_cancel(users->engine);
		jaco_call_fail(users->call, why);
		TAILQ_REMOVE(rt->parts.volume_users, users, entry);
		jaco_life_end(&users->life);
	}
}

static void volume_users_init(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.volume_users);
}

const struct part volume_users_part = {.size = sizeof(struct volume_users_list),
				       .open = volume_users_init,
				       .stop = volume_users_fini};
