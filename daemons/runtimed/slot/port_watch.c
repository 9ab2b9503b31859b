/* SPDX-License-Identifier: Apache-2.0
 *
 * port_watch.c - see port_watch.h. */
#include "daemons/runtimed/slot/port_watch.h"

#include "daemons/runtimed/decide/port_history.h"
#include "daemons/runtimed/decide/world.h"
#include "daemons/runtimed/slot/diagnose.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define PORTS_MAX   16 /* limit of obs_gen.ports */
#define CALM_MS     10000
#define HURRY       5   /* times as often while a verdict is pending */
#define PER_SLOT_MS 100 /* each look makes the kernel scan the connections of the whole host */
#define START_MS    45000

struct watched_port {
	uint16_t port;
	enum jaco_protocol protocol;
	bool is_expected; /* this or another container of the service has had it open */
	struct port_history history;
};

struct port_watch {
	struct jaco_timer timer;
	uint64_t revision; /* whose ports these are */
	int pid;           /* of the run that their histories describe */
	struct watched_port v[PORTS_MAX];
	size_t n;
	struct wire_opened_port reported[PORTS_MAX];
};

static struct watched_port *port_watch_find(struct port_watch *watch, uint32_t port,
					    enum jaco_protocol protocol)
{
	for (size_t i = 0; i < watch->n; i++)
		if (watch->v[i].port == port && watch->v[i].protocol == protocol)
			return &watch->v[i];
	return NULL;
}

/* Programs open the ports of a range on demand.  A short one has an entry for each port. */
static bool port_watch_is_range(const struct jaco_service *service, const struct jaco_port *port)
{
	for (size_t i = 0; i < service->n_ports; i++) {
		const struct jaco_port *other = &service->ports[i];

		if (other->target != port->target && other->pos.line == port->pos.line &&
		    other->pos.column == port->pos.column)
			return true;
	}
	return port->more > 0;
}

static void port_watch_select(struct port_watch *watch, const struct jaco_service *service)
{
	struct port_watch before = *watch;

	watch->n = 0;
	for (size_t i = 0; i < service->n_ports && watch->n < PORTS_MAX; i++) {
		const struct jaco_port *port = &service->ports[i];
		enum jaco_protocol protocol =
			port->proto == JACO_PROTO_UDP ? JACO_PROTOCOL_UDP : JACO_PROTOCOL_TCP;
		const struct watched_port fresh = {.port = port->target, .protocol = protocol};
		const struct watched_port *known = port_watch_find(&before, port->target, protocol);

		if (port->published && !port_watch_is_range(service, port) &&
		    !port_watch_find(watch, port->target, protocol))
			watch->v[watch->n++] = known ? *known : fresh;
	}
}

static void port_watch_expect(struct port_watch *watch, const struct wire_obs_gen *gen)
{
	for (size_t i = 0; i < gen->ports.n; i++) {
		struct watched_port *own =
			port_watch_find(watch, gen->ports.v[i].port, gen->ports.v[i].protocol);

		if (own)
			own->is_expected = true;
	}
}

/* The records include the predecessor's, and this container's from before a restart of runtimed. */
static void port_watch_inherit(struct slot *slot)
{
	char prefix[JACO_KEY_MAX];

	world_observed_prefix(prefix, slot->deployment, slot->service_name);
	JACO_VIEW_FOREACH_RECORD(slot->rt->view, prefix, wire_obs_replica, replica) {
		if (!jaco_str_eq(replica->deployment, slot->deployment) ||
		    !jaco_str_eq(replica->service, slot->service_name))
			continue;
		for (size_t i = 0; i < replica->generations.n; i++)
			port_watch_expect(slot->port_watch, &replica->generations.v[i]);
	}
}

static bool port_watch_is_serving(const struct slot *slot)
{
	return slot->has_container && engine_container_is_up(&slot->c) &&
	       slot->intent == PLAN_RUN && slot->r.state == JACO_REPLICA_RUNNING;
}

/* Returns true if a verdict is pending. */
static bool port_watch_look(struct slot *slot, enum jaco_protocol protocol)
{
	struct port_watch *watch = slot->port_watch;
	bool is_udp = protocol == JACO_PROTOCOL_UDP, is_pending = false;
	jaco_auto(jaco_ptr) char *sockets = NULL;

	for (struct watched_port *one = watch->v; one < watch->v + watch->n; one++) {
		const struct watched_port before = *one;
		struct procfs_port seen = {.is_open = false};

		if (one->protocol != protocol)
			continue;
		if (!sockets)
			sockets = diagnose_read_sockets(slot, is_udp);
		if (!sockets)
			break;
		procfs_add_port(&seen, sockets, is_udp, one->port);
		is_pending |=
			port_history_add(&one->history, seen, START_MS, runtimed_now(slot->rt));
		one->is_expected |= seen.is_open;
		if (one->is_expected &&
		    (!before.is_expected || one->history.is_closed != before.history.is_closed ||
		     one->history.is_stuck != before.history.is_stuck))
			slot_poke(slot);
	}
	return is_pending;
}

static void port_watch_on_due(struct jaco_timer *timer, void *ctx)
{
	struct slot *slot = ctx;
	int64_t calm_ms = CALM_MS + (int64_t)slot->rt->n_slots * PER_SLOT_MS;
	bool is_pending;

	if (!port_watch_is_serving(slot))
		return;
	is_pending = port_watch_look(slot, JACO_PROTOCOL_TCP);
	is_pending |= port_watch_look(slot, JACO_PROTOCOL_UDP);
	jaco_timer_arm(timer, is_pending ? JACO_MIN(calm_ms / HURRY, (int64_t)CALM_MS) : calm_ms);
}

void port_watch_check(struct slot *slot)
{
	struct port_watch *watch = slot->port_watch;

	if (!slot->service || slot->is_once || !slot_needs_addresses(slot) ||
	    (!watch && !slot->service->n_ports))
		return;
	if (!watch) {
		watch = slot->port_watch = jaco_alloc(sizeof(*watch));
		jaco_timer_init(slot->rt->loop, &watch->timer, port_watch_on_due, slot);
	}
	if (watch->revision != slot->revision) {
		watch->revision = slot->revision;
		port_watch_select(watch, slot->service);
		port_watch_inherit(slot);
	}
	if (watch->pid != slot->c.pid || !port_watch_is_serving(slot))
		for (size_t i = 0; i < watch->n; i++)
			watch->v[i].history = (struct port_history){.was_open = false};
	watch->pid = slot->c.pid;
	if (watch->n && port_watch_is_serving(slot))
		jaco_timer_arm_if_idle(&watch->timer, 1);
}

void port_watch_fill(const struct slot *slot, struct wire_obs_gen *gen)
{
	struct port_watch *watch = slot->port_watch;

	for (size_t i = 0; watch && i < watch->n; i++) {
		const struct watched_port *one = &watch->v[i];

		if (!one->is_expected)
			continue;
		gen->ports.v = watch->reported;
		gen->ports.v[gen->ports.n++] =
			(struct wire_opened_port){.port = one->port,
						  .protocol = one->protocol,
						  .closed = one->history.is_closed,
						  .stuck = one->history.is_stuck};
	}
}

void port_watch_end(struct slot *slot)
{
	if (slot->port_watch)
		jaco_timer_fini(&slot->port_watch->timer);
	jaco_free(slot->port_watch);
	slot->port_watch = NULL;
}

static int64_t port_watch_visit(struct slot *slot, int64_t now_ms)
{
	port_watch_check(slot);
	return INT64_MAX;
}

const struct part port_watch_part = {.visit = port_watch_visit};
