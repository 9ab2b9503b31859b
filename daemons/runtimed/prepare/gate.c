/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/prepare/gate.h"

#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"

#define POLL_MS 1000

struct peer {
	struct runtimed *rt;
	struct jaco_client client;
	struct jaco_pending *rpc;
	uint64_t revision; /* 0: no answer or not ready */
};

struct gate_poller {
	struct jaco_life life;
	struct peer firewall, dns;
	struct jaco_timer timer;
};

static void gate_on_status(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct peer *peer = ctx;
	const struct wire_daemon_status *status = reply;
	uint64_t before = peer->revision;

	peer->rpc = NULL;
	peer->revision = !err && jaco_str_eq(status->state, "ready") ? status->revision : 0;
	if (peer->revision != before)
		runtimed_poke(peer->rt);
}

static void gate_query_peer(struct peer *peer)
{
	if (!peer->rpc)
		peer->rpc = jaco_client_call(&peer->client, &wire_daemon_status, NULL, POLL_MS,
					     gate_on_status, peer);
}

static void gate_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct gate_poller *poller = ctx;

	gate_query_peer(&poller->firewall);
	gate_query_peer(&poller->dns);
	jaco_timer_arm(timer, POLL_MS);
}

static void gate_open_peer(struct runtimed *rt, struct peer *peer, const char *name)
{
	char path[108];

	peer->rt = rt;
	jaco_daemon_peer_path(rt->daemon, name, path);
	jaco_client_open(&peer->client, rt->loop, path, NULL, NULL);
}

static void gate_close_peer(struct peer *peer)
{
	jaco_client_cancel(peer->rpc);
	peer->rpc = NULL;
	jaco_client_close(&peer->client);
}

static void gate_on_poller_over(struct jaco_life *life)
{
	struct gate_poller *poller = JACO_CONTAINER_OF(life, struct gate_poller, life);

	gate_close_peer(&poller->firewall);
	gate_close_peer(&poller->dns);
	jaco_free(poller);
}

static struct gate_poller *gate_start_polling(struct runtimed *rt)
{
	struct gate_poller *poller = jaco_alloc(sizeof(*poller));

	jaco_life_begin(&poller->life, rt->loop, gate_on_poller_over);
	jaco_life_timer(&poller->life, &poller->timer, gate_on_timer, poller);
	gate_open_peer(rt, &poller->firewall, "fwd-nft");
	gate_open_peer(rt, &poller->dns, "dnsd");
	jaco_timer_arm(&poller->timer, 0);
	return poller;
}

static void gate_close(struct runtimed *rt)
{
	if (rt->parts.gate)
		jaco_life_end(&rt->parts.gate->life);
	rt->parts.gate = NULL;
}

static struct gate_state gate_from_records(const struct runtimed *rt)
{
	const struct wire_obs_firewall *firewall =
		jaco_view_getf(rt->view, "/obs/node/%s/firewall", rt->daemon->host);
	const struct wire_obs_dns *dns =
		jaco_view_getf(rt->view, "/obs/node/%s/dns", rt->daemon->host);

	return (struct gate_state){.firewall_revision = firewall ? firewall->generation : 0,
				   .firewall_is_ready = firewall && firewall->ready,
				   .dns_revision = dns ? dns->generation : 0};
}

struct gate_state gate_read(struct runtimed *rt)
{
	const struct gate_poller *poller;

	if (rt->view->is_live) {
		gate_close(rt);
		return gate_from_records(rt);
	}
	if (!rt->parts.gate)
		rt->parts.gate = gate_start_polling(rt);
	poller = rt->parts.gate;
	return (struct gate_state){.firewall_revision = poller->firewall.revision,
				   .firewall_is_ready = poller->firewall.revision > 0,
				   .dns_revision = poller->dns.revision};
}

const struct part gate_part = {.close = gate_close};
