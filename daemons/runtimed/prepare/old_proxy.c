/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/prepare/old_proxy.h"

#include <dirent.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/engine_api.h"
#include "libjaco/rules/neighbours.h"

#define RECORD_PREFIX "old-proxy."
#define RECORD_MAX    (256u * 1024)
#define POLL_MS       2000 /* the stream of events has only the cluster's own containers */
#define PROXIED_MAX   512  /* of obs_engine.proxied */
#define EXPIRY_MS     (24 * 3600 * 1000)

LIST_HEAD(old_proxies, old_proxy);

/* The record of one deployment. */
struct old_proxy {
	struct jaco_life life;
	LIST_ENTRY(old_proxy) entry;
	struct runtimed *rt;
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	json_t *record;
	bool is_stopped;   /* the proxy, at the last look */
	size_t n_reported; /* of its services */
	bool has_failed;   /* the last change, which the log has */
	int64_t used_ms;   /* monotonic: when the proxy and the deployment last existed together */
	struct jaco_timer timer;
	struct engine_call *call;
};

/* --- records --- */

static void old_proxy_path(const struct runtimed *rt, const char *deployment,
			   char out[static PATH_MAX])
{
	(void)jaco_str_format(out, PATH_MAX, "%s/" RECORD_PREFIX "%s", rt->daemon->state_dir,
			      deployment);
}

/* NULL: it is missing or damaged. */
static json_t *old_proxy_read(const struct runtimed *rt, const char *deployment)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	json_auto_t *record = NULL;
	char path[PATH_MAX];

	old_proxy_path(rt, deployment, path);
	if (jaco_fs_read(path, RECORD_MAX, &text, &JACO_ERR_INIT) == 0)
		record = json_loads(jaco_buf_str(&text), 0, NULL);
	return json_string_length(json_object_get(record, "proxy")) ? json_incref(record) : NULL;
}

static int old_proxy_append(const char *text, size_t n, void *out)
{
	jaco_buf_add(out, text, n);
	return 0;
}

static void old_proxy_release(struct jaco_life *life)
{
	struct old_proxy *proxy = JACO_CONTAINER_OF(life, struct old_proxy, life);

	json_decref(proxy->record);
	jaco_free(proxy);
}

static void old_proxy_end(struct old_proxy *proxy)
{
	proxy->rt->is_engine_dirty = true;
	runtimed_poke_awake(proxy->rt);
	engine_cancel(proxy->call);
	LIST_REMOVE(proxy, entry);
	jaco_life_end(&proxy->life);
}

/* Was the record made for an earlier deployment with the name of @deployment? */
static bool old_proxy_is_stale(const struct old_proxy *proxy,
			       const struct wire_deployment *deployment)
{
	const json_t *created = json_object_get(proxy->record, "created");

	return deployment && created &&
	       json_integer_value(created) != (json_int_t)deployment->created;
}

/* This node may miss the deletion of @deployment.  After a failure, the next load repeats it. */
static void old_proxy_bind(struct old_proxy *proxy, const struct wire_deployment *deployment)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	char path[PATH_MAX];

	if (deployment->deleting || json_object_get(proxy->record, "created"))
		return;
	json_object_set_new(proxy->record, "created",
			    json_integer((json_int_t)deployment->created));
	(void)json_dump_callback(proxy->record, old_proxy_append, &text, JSON_COMPACT);
	old_proxy_path(proxy->rt, proxy->deployment, path);
	if (access(path, F_OK) == 0) /* an import that rolls back deletes it */
		(void)jaco_fs_replace(path, text.data, text.n, 0644, &JACO_ERR_INIT);
}

/* Returns false if the record has expired. */
static bool old_proxy_renew(struct old_proxy *proxy)
{
	const struct runtimed *rt = proxy->rt;
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(rt->view, proxy->deployment);

	if (rt->view->is_current &&
	    (deployment ? old_proxy_is_stale(proxy, deployment)
			: json_object_get(proxy->record, "created") != NULL))
		return false;
	if (deployment && rt->view->is_current)
		old_proxy_bind(proxy, deployment);
	if (deployment && !proxy->is_stopped)
		proxy->used_ms = runtimed_now(rt);
	return runtimed_now(rt) - proxy->used_ms < EXPIRY_MS;
}

/* --- containers --- */

/* The entry for the service of @slot, or NULL. */
static json_t *old_proxy_find_entry(const struct old_proxy *proxy, const struct slot *slot)
{
	json_t *entry =
		json_object_get(json_object_get(proxy->record, "services"), slot->service_name);

	return jaco_str_eq(slot->deployment, proxy->deployment) && !slot->is_once &&
			       slot->has_container &&
			       json_string_length(json_object_get(entry, "network"))
		       ? entry
		       : NULL;
}

static const char *old_proxy_network(const json_t *entry)
{
	return json_string_value(json_object_get(entry, "network"));
}

static bool old_proxy_is_connected(const struct slot *slot, const char *network)
{
	for (size_t i = 0; i < slot->c.n_networks; i++)
		if (jaco_str_eq(slot->c.networks[i].network, network))
			return true;
	return false;
}

static bool old_proxy_is_wanted(const struct old_proxy *proxy, const struct slot *slot,
				const char *network)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	const struct wire_network *member = jaco_neighbours_find_membership(deployment, network);

	if (proxy->is_stopped || old_proxy_is_stale(proxy, deployment) || !member ||
	    !slot_needs_addresses(slot) || slot->service->n_attachments >= ENGINE_NETWORKS_MAX)
		return false;
	for (size_t i = 0; i < slot->service->n_attachments; i++)
		if (jaco_str_eq(slot->service->attachments[i].network, member->name))
			return true;
	return false;
}

/* The default route must stay in a network of JACO, or other nodes are out of reach.  For an engine
 * without priorities, jaco import has checked that. */
static struct engine_call *old_proxy_connect(const struct slot *slot, json_t *entry,
					     engine_done_fn *done, void *ctx)
{
	struct engine *engine = slot->rt->engine;
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	json_t *config = json_pack("{s:O*}", "Aliases", json_object_get(entry, "aliases"));
	json_auto_t *root =
		json_pack("{s:s, s:o}", "Container", slot->c.id, "EndpointConfig", config);

	if (engine_has_api(engine_info(engine), JACO_API_GW_PRIORITY))
		json_object_set_new(config, "GwPriority", json_integer(INT16_MIN));
	(void)json_dump_callback(root, old_proxy_append, &body, JSON_COMPACT);
	return engine_network_connect(engine, old_proxy_network(entry), &body, done, ctx);
}

/* --- following the proxy --- */

static void old_proxy_on_changed(void *ctx, const struct jaco_err *err)
{
	struct old_proxy *proxy = ctx;
	struct slot *slot;

	proxy->call = NULL;
	if (err && !proxy->has_failed)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot join or leave the old proxy's network",
				 err, KV_STR(deployment, proxy->deployment));
	proxy->has_failed = err != NULL;
	TAILQ_FOREACH(slot, &proxy->rt->slots, entry) {
		if (!old_proxy_find_entry(proxy, slot))
			continue;
		slot->needs_inspect = true;
		slot_poke(slot);
	}
}

static void old_proxy_list_services(const struct old_proxy *proxy, struct wire_obs_engine *record,
				    struct jaco_arena *arena)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(proxy->rt->view, proxy->deployment);
	struct wire_proxied one = {
		.deployment = proxy->deployment,
		.proxy = json_string_value(json_object_get(proxy->record, "proxy")),
		.stopped = proxy->is_stopped};
	const json_t *entry;

	json_object_foreach(json_object_get(proxy->record, "services"), one.service, entry)
	{
		if (record->proxied.n < PROXIED_MAX && old_proxy_network(entry) &&
		    jaco_neighbours_find_membership(deployment, old_proxy_network(entry)))
			*JACO_ARENA_APPEND(arena, record->proxied.v, record->proxied.n) = one;
	}
}

static void old_proxy_note(struct old_proxy *proxy, bool is_stopped)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_engine now = {.state = NULL};

	old_proxy_list_services(proxy, &now, &arena);
	if (proxy->is_stopped == is_stopped && proxy->n_reported == now.proxied.n)
		return;
	proxy->is_stopped = is_stopped;
	proxy->n_reported = now.proxied.n;
	proxy->rt->is_engine_dirty = true;
	runtimed_poke_awake(proxy->rt);
}

/* Changes one container; the next look continues. */
static void old_proxy_on_looked(void *ctx, bool is_running, const struct jaco_err *err)
{
	struct old_proxy *proxy = ctx;
	struct slot *slot;

	proxy->call = NULL;
	if (err)
		return;
	old_proxy_note(proxy, !is_running);
	TAILQ_FOREACH(slot, &proxy->rt->slots, entry) {
		json_t *entry = old_proxy_find_entry(proxy, slot);
		const char *network = old_proxy_network(entry);
		bool is_wanted;

		if (!entry || !slot->service || slot->busy != PLAN_NOTHING ||
		    !slot->c.is_inspected || !engine_container_is_up(&slot->c))
			continue;
		is_wanted = old_proxy_is_wanted(proxy, slot, network);
		if (is_wanted == old_proxy_is_connected(slot, network))
			continue;
		proxy->call =
			is_wanted
				? old_proxy_connect(slot, entry, old_proxy_on_changed, proxy)
				: engine_network_disconnect(proxy->rt->engine, network, slot->c.id,
							    old_proxy_on_changed, proxy);
		return;
	}
}

static void old_proxy_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct old_proxy *proxy = ctx;
	char path[PATH_MAX];

	if (!old_proxy_renew(proxy)) {
		old_proxy_path(proxy->rt, proxy->deployment, path);
		(void)unlink(path);
		old_proxy_end(proxy);
		return;
	}
	jaco_timer_arm(timer, POLL_MS);
	if (!proxy->call && proxy->rt->is_engine_up)
		proxy->call = engine_container_is_running(
			proxy->rt->engine,
			json_string_value(json_object_get(proxy->record, "proxy")),
			old_proxy_on_looked, proxy);
}

/* Read the record of @deployment again, and follow its proxy.  NULL: it has none. */
static struct old_proxy *old_proxy_load(struct runtimed *rt, const char *deployment)
{
	json_t *record = old_proxy_read(rt, deployment);
	struct old_proxy *proxy;

	LIST_FOREACH(proxy, rt->parts.old_proxy, entry)
		if (jaco_str_eq(proxy->deployment, deployment))
			break;
	if (!record) {
		if (proxy)
			old_proxy_end(proxy);
		return NULL;
	}
	if (!proxy) {
		proxy = jaco_alloc(sizeof(*proxy));
		*proxy = (struct old_proxy){.rt = rt, .used_ms = runtimed_now(rt)};
		(void)jaco_str_copy(proxy->deployment, sizeof(proxy->deployment), deployment);
		jaco_life_begin(&proxy->life, rt->loop, old_proxy_release);
		jaco_life_timer(&proxy->life, &proxy->timer, old_proxy_on_timer, proxy);
		jaco_timer_arm(&proxy->timer, 0);
		LIST_INSERT_HEAD(rt->parts.old_proxy, proxy, entry);
	}
	json_decref(proxy->record);
	proxy->record = record;
	return proxy;
}

/* Follow the proxies of all records.  A record is deleted with its deployment, or once its proxy
 * has been stopped for a day. */
static void old_proxy_sweep(struct runtimed *rt)
{
	DIR *dir = opendir(rt->daemon->state_dir);

	if (!dir)
		return;
	for (const struct dirent *file; (file = readdir(dir));)
		if (jaco_str_starts(file->d_name, RECORD_PREFIX) &&
		    strlen(file->d_name) <= strlen(RECORD_PREFIX) + JACO_DEPLOYMENT_MAX)
			(void)old_proxy_load(rt, file->d_name + strlen(RECORD_PREFIX));
	closedir(dir);
}

void old_proxy_fill(const struct runtimed *rt, struct wire_obs_engine *record,
		    struct jaco_arena *arena)
{
	const struct old_proxy *proxy;

	LIST_FOREACH(proxy, rt->parts.old_proxy, entry)
		old_proxy_list_services(proxy, record, arena);
}

static void old_proxy_close(struct runtimed *rt)
{
	while (!LIST_EMPTY(rt->parts.old_proxy))
		old_proxy_end(LIST_FIRST(rt->parts.old_proxy));
}

/* --- before a start --- */

/* A failure is no reason to keep the service down; the next look tries again, and logs it. */
static void old_proxy_on_prepared(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->call = NULL;
	slot->prepared(slot, NULL);
}

/* The engine connects a stopped container even to a missing network, and then cannot start it. */
static void old_proxy_on_network(void *ctx, const struct engine_network *found,
				 const struct jaco_err *err)
{
	struct slot *slot = ctx;
	const struct old_proxy *proxy = old_proxy_load(slot->rt, slot->deployment);
	json_t *entry = proxy ? old_proxy_find_entry(proxy, slot) : NULL;
	const char *network = old_proxy_network(entry);
	bool is_wanted =
		entry && found && slot->service && old_proxy_is_wanted(proxy, slot, network);

	if (!entry || is_wanted == old_proxy_is_connected(slot, network))
		old_proxy_on_prepared(slot, NULL);
	else if (is_wanted)
		slot->call = old_proxy_connect(slot, entry, old_proxy_on_prepared, slot);
	else
		slot->call = engine_network_disconnect(slot->rt->engine, network, slot->c.id,
						       old_proxy_on_prepared, slot);
}

void old_proxy_before_start(struct slot *slot,
			    void (*then)(struct slot *slot, const struct jaco_err *err))
{
	const struct old_proxy *proxy = old_proxy_load(slot->rt, slot->deployment);
	json_t *entry = proxy ? old_proxy_find_entry(proxy, slot) : NULL;

	if (!entry) {
		then(slot, NULL);
		return;
	}
	slot->prepared = then;
	slot->call = engine_network_inspect(slot->rt->engine, old_proxy_network(entry),
					    old_proxy_on_network, slot);
}

const struct part old_proxy_part = {
	.size = sizeof(struct old_proxies), .release = old_proxy_sweep, .close = old_proxy_close};
