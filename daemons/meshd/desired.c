/* SPDX-License-Identifier: Apache-2.0
 *
 * desired.c - derives the desired state of this node's WireGuard device from the view. */
#include "daemons/meshd/meshd.h"

#include <string.h>

#include "daemons/meshd/key.h"
#include "daemons/meshd/relay.h"
#include "libjaco/daemon/nets.h"
#include "libjaco/daemon/uplink.h"
#include "libjaco/model/ip6.h"
#include "libjaco/model/meshaddr.h"

static size_t desired_fill_members(const struct meshd *meshd, struct jaco_arena *arena,
				   struct mesh_member **out)
{
	const struct jaco_view *view = &meshd->daemon->view;
	const struct jaco_view_entry *entry;
	struct mesh_member *members;
	size_t n = 0;

	members = jaco_arena_alloc_n(arena, jaco_view_count(view, "/node/") + 1, sizeof(*members));
	JACO_VIEW_FOREACH(view, "/node/", entry) {
		const struct wire_node *node = entry->msg;
		struct mesh_member *member = &members[n++];

		member->host = jaco_arena_strdup(arena, node->host);
		member->raft_id = node->raft_id;
		member->has_key =
			node->wg_public_key && key_parse(node->wg_public_key, member->key);
		member->n_endpoints = node->wg_endpoints.n;
		if (node->wg_endpoints.n) {
			const char **copy =
				jaco_arena_alloc_n(arena, node->wg_endpoints.n, sizeof(*copy));

			for (size_t i = 0; i < node->wg_endpoints.n; i++)
				copy[i] = jaco_arena_strdup(arena, node->wg_endpoints.v[i]);
			member->endpoints = copy;
		}
	}
	*out = members;
	return n;
}

/* The peer that receives packets for the containers of @host: that node or a relay. */
static const char *desired_next_hop(const struct meshd *meshd, const char *host)
{
	const char *self = meshd->daemon->host;
	const char *relay = strcmp(host, self) == 0
				    ? NULL
				    : relay_find(&meshd->daemon->view, self, host,
						 jaco_time_wall_ms());

	return relay ? relay : host;
}

/* Does @net overlap a local network, which then takes precedence?  The IPv6 counterpart of
 * jaco_nets_conflict(): a node that joined later may already use a subnet from a compose file. */
static bool desired_overlaps_local(const struct meshd *meshd, const struct jaco_netmatch *net,
				   struct jaco_arena *arena)
{
	struct jaco_uplink uplink;

	if (jaco_netmatch_contains(&meshd->desired.pool6, &net->ip))
		return false;
	jaco_uplink_read(arena, &uplink);
	return jaco_uplink_overlaps(&uplink, net, meshd->daemon->config.wg_interface);
}

/* Sets meshd->desired.pool6 if a subnet has IPv6.  @subnets has room for two per record. */
static size_t desired_fill_subnets(struct meshd *meshd, struct jaco_arena *arena,
				   struct mesh_subnet *subnets)
{
	const struct wire_cluster_meta *meta = jaco_view_get(&meshd->daemon->view, "/cluster/meta");
	const struct jaco_view *view = &meshd->daemon->view;
	const char *mesh = meshd->daemon->config.wg_interface;
	struct jaco_cidrs local_nets = jaco_nets_of_others(mesh, arena);
	const struct jaco_view_entry *entry;
	size_t n = 0;

	meshd->desired.pool6 = (struct jaco_netmatch){.bits = 0};
	JACO_VIEW_FOREACH(view, "/subnet/", entry) {
		const struct wire_subnet *subnet = entry->msg;
		struct jaco_err ignored = JACO_ERR_INIT;
		struct jaco_netmatch net6;
		struct jaco_cidr cidr;
		const char *host;

		if (jaco_cidr_parse(subnet->cidr, &cidr, &ignored) < 0 ||
		    (strcmp(subnet->host, meshd->daemon->host) != 0 &&
		     jaco_nets_conflict(local_nets, cidr, meshd->pool)))
			continue;
		host = desired_next_hop(meshd, subnet->host); /* borrowed for this pass only */
		subnets[n++] = (struct mesh_subnet){host,
						    jaco_netmatch_of_cidr(jaco_cidr_network(cidr))};
		if (!subnet->cidr6 || !meta ||
		    jaco_netmatch_parse(subnet->cidr6, &net6, &ignored) < 0)
			continue;
		meshd->desired.pool6 = jaco_ip6_net(meta->id, meshd->pool);
		if (strcmp(subnet->host, meshd->daemon->host) == 0 ||
		    !desired_overlaps_local(meshd, &net6, arena))
			subnets[n++] = (struct mesh_subnet){host, jaco_netmatch_network(net6)};
	}
	return n;
}

/* Management addresses stay on the direct path, like the IPv4 mesh addresses. */
static size_t desired_add_nodes(struct meshd *meshd, const struct mesh_member *members,
				size_t n_members, struct mesh_subnet *out)
{
	const struct wire_cluster_meta *meta = jaco_view_get(&meshd->daemon->view, "/cluster/meta");

	meshd->mesh_addr6.bits = 0;
	if (!meta)
		return 0;
	for (size_t i = 0; i < n_members; i++) {
		out[i].host = members[i].host;
		out[i].net = jaco_ip6_node(meta->id, members[i].raft_id);
		if (strcmp(members[i].host, meshd->daemon->host) == 0)
			meshd->mesh_addr6 = out[i].net;
	}
	return n_members;
}

/* These addresses talk to containers, so they take the path of the containers. */
static size_t desired_add_substitutes(struct meshd *meshd, const struct mesh_member *members,
				      size_t n_members, struct mesh_subnet *out)
{
	struct jaco_cidrs local_nets =
		jaco_nets_of_others(meshd->daemon->config.wg_interface, &meshd->arena);
	size_t n = 0;

	for (size_t i = 0; i < n_members; i++) {
		struct jaco_cidr block;

		if (!plan_mesh_addr(meshd->pool, members[i].raft_id, members, n_members))
			continue;
		block = jaco_meshaddr_substitutes(members[i].raft_id);
		if (!jaco_nets_conflict(local_nets, block, meshd->pool))
			out[n++] = (struct mesh_subnet){desired_next_hop(meshd, members[i].host),
							jaco_netmatch_of_cidr(block)};
	}
	return n;
}

void desired_fill(struct meshd *meshd)
{
	struct jaco_daemon *daemon = meshd->daemon;
	struct mesh_member *members;
	size_t n_members = desired_fill_members(meshd, &meshd->arena, &members);
	size_t n_max = 2 * (jaco_view_count(&daemon->view, "/subnet/") + n_members) + 1;
	struct mesh_subnet *subnets = jaco_arena_alloc_n(&meshd->arena, n_max, sizeof(*subnets));
	size_t n_subnets = desired_fill_subnets(meshd, &meshd->arena, subnets);

	n_subnets += desired_add_nodes(meshd, members, n_members, subnets + n_subnets);
	n_subnets += desired_add_substitutes(meshd, members, n_members, subnets + n_subnets);
	meshd->mesh_addr = 0;
	for (size_t i = 0; i < n_members; i++)
		if (strcmp(members[i].host, daemon->host) == 0)
			meshd->mesh_addr =
				plan_mesh_addr(meshd->pool, members[i].raft_id, members, n_members);
	meshd->desired.port = (uint16_t)daemon->config.wg_port;
	memcpy(meshd->desired.private_key, meshd->private_key, MESH_KEY_BYTES);
	plan_desired(&meshd->desired, daemon->host, meshd->pool, members, n_members, subnets,
		     n_subnets, &meshd->arena);
}
