/* SPDX-License-Identifier: Apache-2.0
 *
 * observe.c - the engine as we see it: agree on a version, follow its events, then read the whole
 * list (in that order, so nothing falls between), and again every 30 s.  An engine that goes away
 * changes nothing about containers: what was running is taken to run until it says otherwise.
 *
 * An observation is of one cluster's containers: who joins another one begins a new one. */
#include "daemons/runtimed/reconcile/observe.h"

#include "daemons/runtimed/fence/watchdog.h"
#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/outside/retained.h"
#include "daemons/runtimed/prepare/net.h"
#include "daemons/runtimed/reconcile/publish.h"
#include "daemons/runtimed/reconcile/state.h"
#include "daemons/runtimed/slot/run.h"
#include "daemons/runtimed/slot/shortage.h"
#include "daemons/runtimed/slot/stopped.h"
#include "daemons/runtimed/volume/transfer.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"

#define RELIST_MS        30000
#define OVERDUE_MS       20000 /* of a listing; that is only reported, since the node may be busy */
#define RELIST_SOON_MS   1000
#define RECONNECT_MAX_MS 5000
#define LATE_VERDICT_MS  1000 /* Podman tells of a check first and judges it then */
#define OWN_START_MS     3000 /* an event this soon after our own start tells nothing new */

struct observation {
	struct jaco_life life;
	struct runtimed *rt;
	struct engine_call *hello, *events, *listing;
	struct backoff reconnect;
	struct jaco_timer reconnect_timer, relist_timer;
	bool lists_soon; /* an inspection failed: the next listing asks again */
};

static void hang_up(struct observation *o)
{
	engine_cancel(o->hello);
	engine_cancel(o->events);
	engine_cancel(o->listing);
	o->hello = o->events = o->listing = NULL;
}

static void connect_again(struct observation *o, const struct jaco_err *why)
{
	struct runtimed *rt = o->rt;
	int64_t now = runtimed_now(rt);
	bool was_up = rt->is_engine_up;

	hang_up(o);
	stopped_on_engine(rt, why);
	rt->is_engine_up = false;
	rt->parts.reconcile->is_engine_hung &= why->code == JACO_TIMEOUT;
	rt->parts.reconcile->was_engine_down = true;
	if (!rt->parts.reconcile->engine_lost_wall_ms)
		rt->parts.reconcile->engine_lost_wall_ms = jaco_time_wall_ms();
	jaco_timer_disarm(&o->relist_timer);
	if (!jaco_str_eq(rt->engine_error, why->text)) {
		jaco_str_copy(rt->engine_error, sizeof(rt->engine_error), why->text);
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "engine unavailable, trying again", why,
				 KV_STR(path, engine_socket(rt->engine)));
	}
	if (!rt->was_engine_up)
		(void)engine_try_other_socket(rt->engine, rt->daemon->config.engine_socket,
					      rt->daemon->config.engine);
	backoff_fail(&o->reconnect, now, RECONNECT_MAX_MS);
	/* The first try after a loss is quick: an engine that restarts is back within a second. */
	jaco_timer_arm(&o->reconnect_timer, was_up ? 200 : o->reconnect.next_ms - now);
	publish_engine(rt);
	runtimed_poke(rt);
}

static void take_container(void *ctx, const struct engine_container *c)
{
	struct runtimed *rt = ((struct observation *)ctx)->rt;
	struct slot *slot;

	if (!c->labels.replica_id[0] || c->labels.generation == 0 ||
	    c->labels.generation > UINT32_MAX) {
		if (!watchdog_spares(rt, c))
			copier_on_listed(rt, c);
		transfer_on_listed(rt, c); /* else damaged: not ours to judge */
		return;
	}
	if (slot_is_retained(c)) {
		retained_on_listed(rt, c);
		return;
	}
	slot = slot_find(rt, c->labels.replica_id, (uint32_t)c->labels.generation);
	if (!slot) {
		slot = slot_new(rt, c->labels.replica_id, (uint32_t)c->labels.generation);
		jaco_str_copy(slot->deployment, sizeof(slot->deployment), c->labels.deployment);
		jaco_str_copy(slot->service_name, sizeof(slot->service_name), c->labels.service);
		jaco_str_copy(slot->spec_hash, sizeof(slot->spec_hash), c->labels.spec_hash);
		jaco_str_copy(slot->image, sizeof(slot->image), c->image);
		slot->revision = c->labels.revision;
		slot->epoch = c->labels.epoch;
	}
	if (slot->has_container && slot->is_seen && !jaco_str_eq(slot->c.id, c->id))
		return; /* two containers of one generation: the first listed is kept, see sweep */
	slot->is_seen = true;
	if (slot->is_create_late && !slot->has_container && c->state == ENGINE_CREATED)
		return; /* container.c finds it by its name */
	if (slot->has_container && jaco_str_eq(slot->c.id, c->id) && slot->c.state == c->state &&
	    slot->c.n_networks == c->n_networks && slot->c.is_inspected) {
		slot->is_watched |= engine_container_is_up(c); /* events began before the listing */
		return;
	}
	if (!slot->has_container || !jaco_str_eq(slot->c.id, c->id))
		slot_listed(slot, c->id);
	slot_inspect(slot);
}

static void on_networks(void *ctx, const struct jaco_err *err);

static void take_network(void *ctx, const struct engine_network *network)
{
	net_saw(((struct observation *)ctx)->rt, network);
}

static void on_listed(void *ctx, const struct jaco_err *err)
{
	struct observation *o = ctx;
	struct runtimed *rt = o->rt;
	struct slot *slot;

	o->listing = NULL;
	if (err) {
		connect_again(o, err);
		return;
	}
	retained_on_listing_end(rt);
	TAILQ_FOREACH(slot, &rt->slots, entry)
		if ((slot->has_container || slot->is_listed) && !slot->is_seen &&
		    slot->busy == PLAN_NOTHING)
			slot_lost(slot);
	o->listing = engine_network_list(rt->engine, rt->cluster_id, take_network, on_networks, o);
}

static int64_t relist_ms(const struct observation *o)
{
	return o->lists_soon ? RELIST_SOON_MS : RELIST_MS;
}

void observe_soon(struct runtimed *rt)
{
	struct observation *o = rt->parts.observe;

	if (!o)
		return;
	o->lists_soon = true;
	if (rt->is_engine_up && !o->listing)
		jaco_timer_arm(&o->relist_timer, relist_ms(o));
}

/* All inspections that the listing asked for come back after this in any order; until a slot's own
 * is there it is only listed and reconcile() leaves it alone. */
static void on_networks(void *ctx, const struct jaco_err *err)
{
	struct observation *o = ctx;
	struct runtimed *rt = o->rt;

	o->listing = NULL;
	if (err) {
		connect_again(o, err);
		return;
	}
	rt->is_engine_dirty |= rt->parts.reconcile->is_engine_hung;
	rt->parts.reconcile->is_engine_hung = false;
	shortage_check(rt);
	if (!rt->is_engine_up) {
		jaco_log_notice("engine ready",
				KV_STR(version, engine_info(rt->engine)->server_version),
				KV_INT(count, rt->n_slots));
		rt->is_engine_up = rt->was_engine_up = true;
		rt->engine_error[0] = '\0';
		rt->parts.reconcile->engine_lost_wall_ms = 0;
		o->reconnect = BACKOFF_INIT;
		publish_engine(rt);
		stopped_on_engine(rt, NULL);
		volumes_refresh(rt); /* and then with each listing to come */
		runtimed_poke(rt);
	}
	publish_sweep(rt);
	disk_check(rt);
	jaco_timer_arm(&o->relist_timer, relist_ms(o));
	runtimed_poke_awake(rt); /* the listing has woken the slots that differ */
}

static void list(struct observation *o)
{
	struct runtimed *rt = o->rt;
	struct slot *slot;

	if (o->listing)
		return;
	o->lists_soon = false;
	jaco_timer_arm(&o->relist_timer, OVERDUE_MS);
	TAILQ_FOREACH(slot, &rt->slots, entry)
		slot->is_seen = false;
	o->listing =
		engine_container_list(rt->engine, rt->cluster_id, take_container, on_listed, o);
}

static void on_relist(struct jaco_timer *timer, void *ctx)
{
	struct observation *o = ctx;

	if (o->listing) {
		o->rt->parts.reconcile->is_engine_hung = true;
		publish_engine(o->rt);
		return;
	}
	list(o);
	image_recheck_missing(o->rt);
	volumes_refresh(o->rt);
}

/* The label of the container spares a search of all slots. */
static struct slot *observe_find_slot(struct runtimed *rt, const struct engine_event *event)
{
	for (struct slot *slot = slot_first(rt, event->replica_id); slot; slot = slot->sibling)
		if ((slot->has_container || slot->is_listed) &&
		    jaco_str_eq(slot->c.id, event->container_id))
			return slot;
	return slot_find_container(rt, event->container_id);
}

static void on_event(void *ctx, const struct engine_event *event)
{
	struct runtimed *rt = ((struct observation *)ctx)->rt;
	struct slot *slot = observe_find_slot(rt, event);

	if (!slot) {
		/* Not ours yet: one that we make is known by its create call, any other by the
		 * list. */
		if (event->what == ENGINE_EVENT_START || event->what == ENGINE_EVENT_DESTROY)
			runtimed_poke_awake(rt);
		if (event->what == ENGINE_EVENT_DESTROY && rt->has_retained)
			observe_soon(rt);
		return;
	}
	if (event->what == ENGINE_EVENT_STOP)
		stopped_note(slot);
	if (event->what == ENGINE_EVENT_START)
		stopped_forget(slot);
	if (event->what == ENGINE_EVENT_KILL || event->what == ENGINE_EVENT_STOP) {
		slot_was_killed(slot);
		return;
	}
	if (slot->is_listed) {
		slot_inspect(slot); /* the one under way may have been answered before this */
		return;
	}
	switch (event->what) {
	case ENGINE_EVENT_HEALTH:
		if (slot->has_health_begun && engine_info(rt->engine)->is_podman) {
			slot->r.health.inspect_ms = runtimed_now(rt) + LATE_VERDICT_MS;
			slot_poke(slot);
			return;
		}
		if (slot->has_health_begun && (event->health == ENGINE_HEALTH_GOOD ||
					       event->health == ENGINE_HEALTH_STARTING)) {
			slot_on_engine_health(slot, event->health, "");
			slot_poke(slot);
			return;
		}
		slot_inspect(slot); /* what the check said is only there, or even the verdict */
		return;
	case ENGINE_EVENT_START:
		if (slot->busy == PLAN_START ||
		    (engine_container_is_up(&slot->c) &&
		     runtimed_now(rt) - slot->up_since_ms < OWN_START_MS))
			return;
		slot_inspect(slot);
		return;
	case ENGINE_EVENT_DIE:
		/* Out of service at once; the inspection tells why. */
		slot->c.state = ENGINE_EXITED;
		slot->c.is_inspected = false;
		slot->c.exit_code = event->exit_code;
		slot->has_health_begun = false;
		slot->r.health.verdict = HEALTH_UNKNOWN;
		slot_inspect(slot);
		slot_poke(slot);
		return;
	case ENGINE_EVENT_DESTROY:
		if (slot->busy != PLAN_DELETE)
			slot_lost(slot);
		return;
	case ENGINE_EVENT_PAUSE:
		slot_inspect(slot);
		return;
	case ENGINE_EVENT_KILL:
	case ENGINE_EVENT_STOP:
	case ENGINE_EVENT_CREATE:
	case ENGINE_EVENT_OTHER:
		return;
	}
}

static void on_events_end(void *ctx, const struct jaco_err *err)
{
	struct observation *o = ctx;
	struct slot *slot;

	o->events = NULL;
	TAILQ_FOREACH(slot, &o->rt->slots, entry)
		slot_on_engine_lost(slot);
	connect_again(o, err);
}

static void on_hello(void *ctx, const struct jaco_err *err)
{
	struct observation *o = ctx;
	struct runtimed *rt = o->rt;

	o->hello = NULL;
	if (err) {
		connect_again(o, err);
		return;
	}
	net_forget_ready(rt);
	disk_check(rt);
	o->events = engine_events(rt->engine, rt->cluster_id, on_event, on_events_end, o);
	list(o);
}

static void on_reconnect(struct jaco_timer *timer, void *ctx)
{
	struct observation *o = ctx;

	if (!o->hello && !o->events)
		o->hello = engine_hello(o->rt->engine, on_hello, o);
}

static void on_observation_over(struct jaco_life *life)
{
	struct observation *o = JACO_CONTAINER_OF(life, struct observation, life);

	hang_up(o);
	jaco_free(o);
}

void observe_start(struct runtimed *rt)
{
	struct observation *o = jaco_alloc(sizeof(*o));

	JACO_ASSERT(!rt->parts.observe);
	rt->parts.observe = o;
	o->rt = rt;
	jaco_life_begin(&o->life, rt->loop, on_observation_over);
	jaco_life_timer(&o->life, &o->reconnect_timer, on_reconnect, o);
	jaco_life_timer(&o->life, &o->relist_timer, on_relist, o);
	jaco_timer_arm(&o->reconnect_timer, 0);
}

static void observe_stop(struct runtimed *rt, const struct jaco_err *why)
{
	if (!rt->parts.observe)
		return;
	hang_up(rt->parts.observe);
	jaco_life_end(&rt->parts.observe->life);
	rt->parts.observe = NULL;
	rt->is_engine_up = false;
}

const struct part observe_part = {.stop = observe_stop};
