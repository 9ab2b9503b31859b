/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/prepare/net.h"

#include <net/if.h>
#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define LINGER_MS (60 * 1000)
#define BUSY_MS   1000 /* until an unused network is looked at again, if a call is pending */
#define KEY_BYTES (JACO_DEPLOYMENT_MAX + JACO_NAME_MAX + 2)

struct nets {
	TAILQ_HEAD(, net) list;
	struct jaco_strmap by_name;
};

struct net {
	struct jaco_life life;
	TAILQ_ENTRY(net) entry;
	struct runtimed *rt;
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	char network[JACO_NAME_MAX + 1];
	char key[KEY_BYTES]; /* both */
	char engine_name[JACO_ENGINE_NAME_BYTES];
	char bridge[JACO_BRIDGE_NAME_BYTES];
	struct jaco_cidr subnet;
	uint32_t gateway;
	char subnet6[JACO_CIDR_MAX], gateway6[JACO_ADDR_MAX]; /* "": it has IPv4 only */
	bool is_ipv4_only;     /* the engine has it without the IPv6 that is meant */
	bool has_spec;         /* subnet and gateway are known */
	bool is_coming;        /* the engine makes it as meant */
	bool is_ready;         /* the engine has it as meant */
	bool is_used;          /* by a slot, since the last sweep */
	int64_t idle_since_ms; /* 0: in use */
	bool is_stuck;         /* the engine did not remove it when asked */
	bool is_suspect;       /* the engine named it when a container failed to start */
	struct engine_call *call;
	char error[JACO_ERR_TEXT_MAX]; /* why it is not ready; "" while being made */
};

static struct net *find(struct runtimed *rt, const char *deployment, const char *network)
{
	char key[KEY_BYTES];

	(void)jaco_str_format(key, sizeof(key), "%s/%s", deployment, network);
	return jaco_strmap_find(&rt->parts.net->by_name, key);
}

static void on_net_over(struct jaco_life *life)
{
	struct net *net = JACO_CONTAINER_OF(life, struct net, life);

	engine_cancel(net->call);
	jaco_free(net);
}

static struct net *get(struct runtimed *rt, const char *deployment, const char *network,
		       const char *engine_name)
{
	struct net *net = find(rt, deployment, network);

	if (net)
		return net;
	net = jaco_alloc(sizeof(*net));
	jaco_life_begin(&net->life, rt->loop, on_net_over);
	net->rt = rt;
	jaco_str_copy(net->deployment, sizeof(net->deployment), deployment);
	jaco_str_copy(net->network, sizeof(net->network), network);
	jaco_str_copy(net->engine_name, sizeof(net->engine_name), engine_name);
	(void)jaco_str_format(net->key, sizeof(net->key), "%s/%s", deployment, network);
	jaco_strmap_put(&rt->parts.net->by_name, net->key, net);
	TAILQ_INSERT_TAIL(&rt->parts.net->list, net, entry);
	return net;
}

static void drop(struct net *net)
{
	engine_cancel(net->call);
	net->call = NULL;
	(void)jaco_strmap_remove(&net->rt->parts.net->by_name, net->key);
	TAILQ_REMOVE(&net->rt->parts.net->list, net, entry);
	jaco_life_end(&net->life);
}

static struct engine_network_spec spec_of(const struct net *net)
{
	const struct wire_obs_mesh *mesh =
		jaco_view_getf(net->rt->view, "/obs/node/%s/mesh", net->rt->daemon->host);

	return (struct engine_network_spec){.cluster_id = net->rt->cluster_id,
					    .deployment = net->deployment,
					    .network = net->network,
					    .engine_name = net->engine_name,
					    .bridge = net->bridge,
					    .subnet = net->subnet,
					    .gateway = net->gateway,
					    .subnet6 = net->subnet6[0] ? net->subnet6 : NULL,
					    .gateway6 = net->gateway6,
					    .mtu = mesh ? mesh->mtu : 0};
}

static void give_up(struct net *net, const struct jaco_err *err)
{
	jaco_str_copy(net->error, sizeof(net->error), err->text);
	runtimed_poke_awake(net->rt);
}

static void on_created(void *ctx, const struct jaco_err *err)
{
	struct net *net = ctx;

	net->call = NULL;
	net->is_coming = false;
	if (err) {
		give_up(net, err);
		return;
	}
	jaco_log_info("network created", KV_STR(network, net->engine_name),
		      KV_STR(iface, net->bridge));
	net->is_ready = true;
	runtimed_poke_awake(net->rt);
}

static void create(struct net *net)
{
	struct engine_network_spec spec = spec_of(net);

	net->call = engine_network_create(net->rt->engine, &spec, on_created, net);
	net->is_coming = true;
	runtimed_poke_awake(net->rt);
}

static void remove_wrong(struct net *net);

/* Who was on it loses it: of ours, reconcile() puts back what should be there. */
static void on_emptied(void *ctx, const struct jaco_err *err)
{
	struct net *net = ctx;

	net->call = NULL;
	if (err)
		give_up(net, err);
	else
		remove_wrong(net);
}

static void on_wrong_removed(void *ctx, const struct jaco_err *err)
{
	struct net *net = ctx;

	net->call = NULL;
	if (err)
		give_up(net, err);
	else
		create(net);
}

static void remove_wrong(struct net *net)
{
	net->call = engine_network_remove(net->rt->engine, net->engine_name, on_wrong_removed, net);
}

/* An engine network has our name and is another one.  Ours of former days makes way, whoever is
 * on it; one of another cluster when nobody is; somebody's own never. */
static void replace(struct net *net, const struct engine_network *found, const char *what)
{
	struct jaco_err why = JACO_ERR_INIT;
	bool is_ours = jaco_str_eq(found->cluster_id, net->rt->cluster_id);

	if (!found->cluster_id[0])
		(void)jaco_faults_set(&why, JACO_FAULTS_NETWORK_FOREIGN,
				      JACO_VALUES("network", net->engine_name));
	else if (!is_ours && found->n_containers > 0)
		(void)jaco_faults_set(&why, JACO_FAULTS_NETWORK_IN_USE,
				      JACO_VALUES("network", net->engine_name, "containers",
						  JACO_FAULTS_NUMBER(found->n_containers)));
	if (why.code) {
		give_up(net, &why);
		return;
	}
	jaco_log_notice("network recreated", KV_STR(network, net->engine_name),
			KV_STR(reason, what), KV_INT(count, found->n_containers));
	if (found->n_containers > 0)
		net->call =
			engine_network_empty(net->rt->engine, net->engine_name, on_emptied, net);
	else
		remove_wrong(net);
}

/* Docker keeps listing a network whose bridge it once failed to restore, for example at a boot
 * without forwarding.  It never creates that bridge again. */
static bool net_has_lost_bridge(const struct net *net, const struct engine_network *found)
{
	return net->is_suspect && found->n_containers == 0 &&
	       !engine_info(net->rt->engine)->is_podman && !if_nametoindex(net->bridge);
}

static void on_inspected(void *ctx, const struct engine_network *found, const struct jaco_err *err)
{
	struct net *net = ctx;
	struct engine_network_spec spec = spec_of(net);
	const char *what;
	bool is_same, lacks_ipv6;

	net->call = NULL;
	if (err) {
		give_up(net, err);
		return;
	}
	if (!found) {
		create(net);
		return;
	}
	if (net_has_lost_bridge(net, found)) {
		net->is_suspect = false;
		replace(net, found, "its bridge is missing");
		return;
	}
	/* A bridge keeps the MTU and the IPv6 it was made with: no reason to stop containers. */
	is_same = engine_network_matches(&spec, found, &what);
	lacks_ipv6 = !is_same && jaco_str_eq(what, "IPv6 subnet");
	if (is_same || ((lacks_ipv6 || jaco_str_eq(what, "mtu")) && found->n_containers > 0)) {
		net->is_ipv4_only = lacks_ipv6;
		net->is_ready = true;
		runtimed_poke_awake(net->rt);
		return;
	}
	replace(net, found, what);
}

/* A network that exists keeps the name it was made with, whatever it has become since. */
static struct net *get_or_name(struct runtimed *rt, const char *deployment, const char *network,
			       bool is_internal)
{
	char name[JACO_ENGINE_NAME_BYTES];

	(void)jaco_engine_network_name_render(name, deployment, network, is_internal);
	return get(rt, deployment, network, name);
}

static bool is_of(const struct net *net, const struct slot_lease *lease)
{
	return net->has_spec && jaco_cidr_eq(net->subnet, lease->subnet) &&
	       net->gateway == lease->gateway && jaco_str_eq(net->subnet6, lease->subnet6) &&
	       jaco_str_eq(net->bridge, lease->bridge);
}

int net_ensure(struct runtimed *rt, const char *deployment, const struct slot_lease *lease,
	       bool is_internal, struct jaco_err *err)
{
	struct net *net = get_or_name(rt, deployment, lease->network, is_internal);

	if (net->call)
		return 0;
	if (is_of(net, lease) && net->is_ready)
		return 1;
	if (net->error[0]) {
		jaco_err_set(err, JACO_DOCKER_ERROR, "%s", net->error);
		net->error[0] = '\0'; /* told once; the caller's back-off leads to another try */
		return -(int)err->code;
	}
	net->subnet = lease->subnet;
	net->gateway = lease->gateway;
	jaco_str_copy(net->subnet6, sizeof(net->subnet6), lease->subnet6);
	jaco_str_copy(net->gateway6, sizeof(net->gateway6), lease->gateway6);
	net->is_ipv4_only = false;
	jaco_str_copy(net->bridge, sizeof(net->bridge), lease->bridge);
	net->has_spec = true;
	net->is_ready = false;
	net->call = engine_network_inspect(rt->engine, net->engine_name, on_inspected, net);
	return 0;
}

bool net_is_ready(struct runtimed *rt, const char *deployment, const struct slot_lease *lease)
{
	const struct net *net = find(rt, deployment, lease->network);

	return net && is_of(net, lease) && net->is_ready;
}

bool net_is_coming(struct runtimed *rt, const char *deployment, const struct slot_lease *lease)
{
	const struct net *net = find(rt, deployment, lease->network);

	return net && is_of(net, lease) && (net->is_ready || net->is_coming);
}

bool net_has_ipv6(struct runtimed *rt, const char *deployment, const struct slot_lease *lease)
{
	const struct net *net = find(rt, deployment, lease->network);

	return lease->address6[0] && !(net && net->is_ipv4_only);
}

const char *net_engine_name(struct runtimed *rt, const char *deployment, const char *network)
{
	return get_or_name(rt, deployment, network, false)->engine_name;
}

static bool has_subnet(const struct net *net)
{
	const struct runtimed *rt = net->rt;

	return !rt->is_evicted && jaco_view_getf(rt->view, "/subnet/%s/%s/%s", net->deployment,
						 net->network, rt->daemon->host);
}

void net_use(struct runtimed *rt, const char *deployment, const char *network, bool is_over)
{
	struct net *net = find(rt, deployment, network);

	if (net && (!is_over || has_subnet(net)))
		net->is_used = true;
}

void net_saw(struct runtimed *rt, const struct engine_network *network)
{
	if (network->deployment[0] && network->network[0])
		(void)get(rt, network->deployment, network->network, network->name);
}

void net_forget_ready(struct runtimed *rt)
{
	struct net *net;

	TAILQ_FOREACH(net, &rt->parts.net->list, entry)
		net->is_ready = false;
}

void net_note_start_error(struct runtimed *rt, const struct jaco_err *err)
{
	struct net *net;

	net_forget_ready(rt);
	TAILQ_FOREACH(net, &rt->parts.net->list, entry)
		net->is_suspect |= strstr(err->text, net->engine_name) != NULL;
}

static void on_removed(void *ctx, const struct jaco_err *err);

/* Its subnet may be somebody else's by now, who cannot have it while this one is there. */
static void on_stale_emptied(void *ctx, const struct jaco_err *err)
{
	struct net *net = ctx;

	(void)err; /* the removal says why it is not possible */
	net->call = engine_network_remove(net->rt->engine, net->engine_name, on_removed, net);
}

static void on_removed(void *ctx, const struct jaco_err *err)
{
	struct net *net = ctx;

	net->call = NULL;
	if (err && err->code == JACO_CONFLICT && !net->is_stuck && !has_subnet(net)) {
		jaco_log_notice("emptying stale network", KV_STR(network, net->engine_name));
		net->is_stuck = true;
		net->call = engine_network_empty(net->rt->engine, net->engine_name,
						 on_stale_emptied, net);
		return;
	}
	if (err && err->code != JACO_CONFLICT)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot remove network", err,
				 KV_STR(network, net->engine_name));
	if (err) { /* or somebody attached a container of theirs to it: once more in a minute */
		net->idle_since_ms = runtimed_now(net->rt);
		net->is_stuck = true;
		return;
	}
	jaco_log_info("network removed", KV_STR(network, net->engine_name));
	drop(net);
}

int64_t net_sweep(struct runtimed *rt, bool may_remove, int64_t now_ms)
{
	int64_t wake = INT64_MAX;
	struct net *net, *next;

	for (net = TAILQ_FIRST(&rt->parts.net->list); net; net = next) {
		int64_t due;

		next = TAILQ_NEXT(net, entry);
		if (net->call && !net->is_used)
			wake = JACO_MIN(wake, now_ms + BUSY_MS);
		if (net->is_used || net->call)
			net->idle_since_ms = 0;
		else if (net->idle_since_ms == 0)
			net->idle_since_ms = now_ms;
		net->is_used = false;
		if (net->idle_since_ms != 0 && !may_remove)
			wake = JACO_MIN(wake, now_ms + LINGER_MS);
		if (net->idle_since_ms == 0 || !may_remove || !rt->is_engine_up)
			continue;
		due = net->idle_since_ms + (has_subnet(net) || net->is_stuck ? LINGER_MS : 0);
		if (now_ms >= due) {
			net->is_ready = false;
			net->call = engine_network_remove(rt->engine, net->engine_name, on_removed,
							  net);
		} else {
			wake = JACO_MIN(wake, due);
		}
	}
	return wake;
}

/* Forget all, and touch none. */
static void net_fini(struct runtimed *rt, const struct jaco_err *why)
{
	struct net *net;

	while ((net = TAILQ_FIRST(&rt->parts.net->list)))
		drop(net);
	jaco_strmap_fini(&rt->parts.net->by_name);
}

static void net_open(struct runtimed *rt)
{
	TAILQ_INIT(&rt->parts.net->list);
}

const struct part net_part = {.size = sizeof(struct nets), .open = net_open, .stop = net_fini};
