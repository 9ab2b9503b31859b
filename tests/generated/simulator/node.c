/* SPDX-License-Identifier: Apache-2.0
 *
 * node.c - runs runtimed and imaged on a node, and replaces what they need from its host and the
 * daemons for addresses, firewall and DNS.  These always work, and at once. */
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "daemons/imaged/imaged.h"
#include "daemons/imaged/store/durable.h"
#include "daemons/imaged/store/room.h"
#include "daemons/runtimed/fence/watchdog.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/prepare/net.h"
#include "daemons/runtimed/reconcile/agenda.h"
#include "daemons/runtimed/reconcile/pause.h"
#include "daemons/runtimed/reconcile/runtimed.h"
#include "daemons/runtimed/slot/cgroup.h"
#include "daemons/runtimed/slot/oom.h"
#include "daemons/runtimed/slot/port_watch.h"
#include "daemons/runtimed/slot/pressure.h"
#include "daemons/runtimed/slot/shortage.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/telemetry/log_archive.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "tests/generated/simulator/simulator.h"

#define APPLIED (UINT64_C(1) << 40) /* a revision that the store never reaches */

struct sim_node sim_nodes[SIM_NODES] = {{.name = "n1"}, {.name = "n2"}, {.name = "n3"}};

static const struct jaco_daemon_spec runtimed_spec = {.name = "runtimed",
						      .role = ROLE_RUNTIMED,
						      .methods = runtimed_methods,
						      .topics = runtimed_topics,
						      .sift = agenda_sift,
						      .trim = agenda_trim,
						      .debounce_ms = 20};

static const struct jaco_daemon_spec imaged_spec = {.name = "imaged",
						    .role = ROLE_IMAGED,
						    .methods = imaged_methods,
						    .topics = imaged_topics,
						    .trim = imaged_trim,
						    .debounce_ms = 100};

struct sim_node *node_find(const char *name)
{
	for (size_t i = 0; i < SIM_NODES; i++)
		if (jaco_str_eq(sim_nodes[i].name, name))
			return &sim_nodes[i];
	return NULL;
}

struct sim_node *node_of(const struct runtimed *rt)
{
	return JACO_CONTAINER_OF(rt, struct sim_node, rt);
}

const char *node_find_asker(const struct wire_secrets_query *query)
{
	const struct slot *slot;

	for (size_t i = 0; i < SIM_NODES; i++)
		TAILQ_FOREACH(slot, &sim_nodes[i].rt.slots, entry)
			if (slot->rpc && slot->revision == query->revision &&
			    jaco_str_eq(slot->service_name, query->service))
				return sim_nodes[i].name;
	return "none";
}

/* --- addresses and networks: no packet is sent, so all containers have the same address --- */

static int node_on_lease(void *self, struct jaco_call *call, const void *request,
			 struct jaco_err *err)
{
	const struct wire_lease_request *req = request;
	struct wire_lease leases[JACO_NETWORKS_PER_SERVICE];
	struct wire_leases answer = {.items = {leases, req->networks.n}};

	for (size_t i = 0; i < req->networks.n; i++)
		leases[i] = (struct wire_lease){.network = req->networks.v[i].name,
						.address = "10.244.0.2",
						.cidr = "10.244.0.0/24",
						.gateway = "10.244.0.1",
						.bridge = "jaco-0",
						.revision = APPLIED};
	jaco_call_reply(call, ipamd_lease, &answer);
	return 0;
}

static int node_on_release(void *self, struct jaco_call *call, const void *req,
			   struct jaco_err *err)
{
	jaco_call_reply(call, ipamd_release, &(struct wire_nothing){.has = 0});
	return 0;
}

int net_ensure(struct runtimed *rt, const char *deployment, const struct slot_lease *lease,
	       bool is_internal, struct jaco_err *err)
{
	return 1;
}

bool net_is_ready(struct runtimed *rt, const char *deployment, const struct slot_lease *lease)
{
	return true;
}

const char *net_engine_name(struct runtimed *rt, const char *deployment, const char *network)
{
	return network;
}

const char *slot_lost_network(const struct slot *slot)
{
	return NULL;
}

void net_use(struct runtimed *rt, const char *deployment, const char *network, bool is_over)
{
}

/* --- the host: its processes and sockets are not this machine's --- */

void disk_check(struct runtimed *rt)
{
}

void durable_on_engine_up(struct imaged *im)
{
}

void room_on_engine_up(struct imaged *im)
{
}

const char *room_find_full(struct imaged *im)
{
	return disk_full(&JACO_CONTAINER_OF(im, struct sim_node, im)->rt);
}

void shortage_check(struct runtimed *rt)
{
}

bool pressure_is_high(void)
{
	return false;
}

bool pressure_is_busy(struct pressure_look *look, int64_t now_ms)
{
	look->ms = now_ms;
	return false;
}

void cgroup_locate(struct slot *slot)
{
}

int64_t oom_check(struct runtimed *rt, int64_t now_ms)
{
	return INT64_MAX;
}

void port_watch_check(struct slot *slot)
{
}

void watchdog_check(struct slot *slot, int64_t now_ms)
{
}

/* A node without a network also loses the only raftd here, but its own would answer. */
int64_t pause_probe(struct slot *slot, int64_t now_ms)
{
	slot->fence.alive_ms = now_ms;
	return INT64_MAX;
}

bool watchdog_allows_start(struct slot *slot)
{
	return true;
}

void log_archive_save(struct slot *slot, void (*then)(struct slot *slot))
{
	then(slot);
}

/* --- power --- */

static int node_remove_file(const char *path, const struct stat *st, int type, struct FTW *at)
{
	return remove(path);
}

void node_install(struct sim_node *node)
{
	char path[PATH_MAX], target[PATH_MAX];

	(void)jaco_str_format(node->root, sizeof(node->root), "%s/%s", sim_directory, node->name);
	(void)nftw(node->root, node_remove_file, 16, FTW_DEPTH | FTW_PHYS);
	(void)jaco_str_format(path, sizeof(path), "%s/run/ipamd", node->root);
	SIM_MUST(jaco_fs_mkdirs(path, 0755, &err));
	(void)jaco_str_format(path, sizeof(path), "%s/run/raftd", node->root);
	network_format_link(node, target);
	SIM_MUST(symlink(target, path));
	node->disk = json_object();
	node->containers = json_object();
	node->images = json_object();
	(void)jaco_str_copy(node->hostname, sizeof(node->hostname), node->name);
	control_join(node->name);
}

void node_start_imaged(struct sim_node *node)
{
	if (node->im.daemon)
		return;
	node->imaged = JACO_DAEMON_INIT(imaged_spec);
	sim_begin_daemon(&node->imaged, node->root, node->hostname);
	imaged_open(&node->im, &node->imaged);
	SIM_MUST(jaco_daemon_subscribe(&node->imaged, imaged_on_view, &node->im, &err));
	SIM_MUST(jaco_daemon_serve(&node->imaged, &node->im, &err));
}

/* Its callers lose their connections before it can answer them. */
void node_kill_imaged(struct sim_node *node)
{
	if (!node->im.daemon)
		return;
	(void)jaco_daemon_mute(&node->imaged);
	jaco_server_close(&node->imaged.server);
	node->imaged.has_server = false;
	imaged_cleanup(&node->im);
	jaco_daemon_cleanup(&node->imaged);
	node->im = IMAGED_INIT;
}

void node_power_on(struct sim_node *node)
{
	static const struct jaco_service_row ipamd_rows[] = {{&wire_ipamd_lease, node_on_lease},
							     {&wire_ipamd_release, node_on_release},
							     {NULL, NULL}};
	struct jaco_daemon *daemon = &node->daemon;
	char path[108];

	node->is_on = true;
	*daemon = JACO_DAEMON_INIT(runtimed_spec);
	node->rt = RUNTIMED_INIT;
	sim_begin_daemon(daemon, node->root, node->hostname);
	/* The members refuse a name that differs from the one in its certificate. */
	network_set_cut(node, !jaco_str_eq(daemon->host, node->name));
	jaco_server_init(&node->ipamd, &daemon->loop);
	jaco_server_add(&node->ipamd, ipamd_rows, node);
	jaco_daemon_peer_path(daemon, "ipamd", path);
	SIM_MUST(jaco_server_listen(&node->ipamd, path, 0660, "jaco", ROLE_RUNTIMED, &err));
	node_start_imaged(node);
	SIM_MUST(runtimed_open(&node->rt, daemon, &err));
	SIM_MUST(jaco_daemon_subscribe(daemon, runtimed_on_view, &node->rt, &err));
	SIM_MUST(jaco_daemon_serve(daemon, &node->rt, &err));
	SIM_MUST(jaco_daemon_publish_topic(
		daemon, "firewall", &wire_obs_firewall_desc,
		&(struct wire_obs_firewall){.generation = APPLIED, .ready = true}, &err));
	SIM_MUST(jaco_daemon_publish_topic(daemon, "dns", &wire_obs_dns_desc,
					   &(struct wire_obs_dns){.generation = APPLIED}, &err));
}

/* Nothing that runtimed says while it closes reaches the cluster. */
void node_power_off(struct sim_node *node)
{
	node->is_on = false;
	control_set_heard(node->name, false);
	(void)jaco_daemon_mute(&node->daemon);
	program_cut_power(node);
	runtimed_cleanup(&node->rt);
	node_kill_imaged(node);
	jaco_server_close(&node->ipamd);
	jaco_daemon_cleanup(&node->daemon);
}
