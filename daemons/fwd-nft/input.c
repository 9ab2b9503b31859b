/* SPDX-License-Identifier: Apache-2.0
 *
 * input.c - see input.h. */
#include "daemons/fwd-nft/input.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/nets.h"
#include "libjaco/model/ip6.h"
#include "libjaco/wire/records.h"

const char *const input_topics[] = {"/cluster/",     "/node/",  "/deployment/", "/subnet/",
				    "/obs/replica/", "/route/", "/tcproute/",   "/remembered/",
				    NULL};

static enum jaco_view_need input_trim_replica(struct wire_obs_replica *replica, const char *host)
{
	size_t n_addresses = 0;

	if (!jaco_str_eq(replica->host, host))
		return JACO_VIEW_NOTHING;
	for (size_t i = 0; i < replica->generations.n; i++) {
		struct wire_obs_gen *gen = &replica->generations.v[i];

		*gen = (struct wire_obs_gen){.addresses = gen->addresses};
		n_addresses += gen->addresses.n;
	}
	return n_addresses ? JACO_VIEW_TRIMMED : JACO_VIEW_NOTHING;
}

enum jaco_view_need input_trim(const struct jaco_desc *desc, void *msg, const char *host)
{
	struct wire_deployment *deployment = msg;
	struct wire_route *route = msg;

	if (desc == &wire_obs_replica_desc)
		return input_trim_replica(msg, host);
	if (desc == &wire_deployment_desc)
		*deployment =
			(struct wire_deployment){.name = deployment->name,
						 .networks = deployment->networks,
						 .former_networks = deployment->former_networks};
	else if (desc == &wire_route_desc)
		*route = (struct wire_route){.deployment = route->deployment};
	else
		return JACO_VIEW_WHOLE;
	return JACO_VIEW_TRIMMED;
}

/* What the compose file says now; the subnet record keeps what it said when it was claimed. */
static bool is_internal(const struct wire_deployment *deployment, const struct wire_subnet *subnet)
{
	const struct wire_network *network = jaco_records_network(deployment, subnet->network);

	return network ? network->internal : subnet->internal;
}

static int add_subnet(struct ruleset_subnet *out, const struct jaco_view *view,
		      const struct jaco_view_entry *entry, const char *host, struct jaco_err *err)
{
	const struct wire_subnet *subnet = entry->msg;
	const struct wire_deployment *owner = jaco_keys_find_deployment(view, subnet->deployment);
	const struct wire_network *membership = jaco_records_membership(owner, subnet->network);

	if (jaco_cidr_parse(subnet->cidr, &out->cidr, err) < 0 ||
	    (subnet->cidr6 && jaco_netmatch_parse(subnet->cidr6, &out->cidr6, err) < 0))
		return jaco_err_wrap(err, "%s", entry->key);
	out->deployment = subnet->deployment;
	out->network = subnet->network;
	out->shared = membership ? membership->shared : NULL;
	out->host = subnet->host;
	out->bridge = jaco_str_eq(subnet->host, host) ? subnet->bridge : NULL;
	out->is_internal = out->bridge && is_internal(owner, subnet);
	return 0;
}

static int collect_subnets(struct input *out, const struct jaco_view *view, const char *host,
			   const char *mesh, struct jaco_arena *arena, struct jaco_err *err)
{
	size_t n = jaco_view_count(view, "/subnet/");
	struct ruleset_subnet *subnets = jaco_arena_alloc_n(arena, n + 1, sizeof(*subnets));
	struct jaco_cidrs theirs = jaco_nets_of_others(mesh, arena);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/subnet/", entry) {
		const struct ruleset_subnet *subnet = &subnets[out->ruleset.n_subnets];

		if (add_subnet(&subnets[out->ruleset.n_subnets], view, entry, host, err) < 0)
			return -(int)err->code;
		if (!subnet->bridge && jaco_nets_conflict(theirs, subnet->cidr, out->ruleset.pool))
			continue;
		out->n_local += subnets[out->ruleset.n_subnets].bridge != NULL;
		out->ruleset.n_subnets++;
	}
	out->ruleset.subnets = subnets;
	return 0;
}

static bool has_local_neighbours(const struct ruleset_input *input)
{
	for (size_t i = 0; i < input->n_subnets; i++) {
		const struct ruleset_subnet *subnet = &input->subnets[i];

		for (size_t k = 0; subnet->shared && subnet->bridge && k < i; k++)
			if (input->subnets[k].bridge &&
			    jaco_str_eq(input->subnets[k].shared, subnet->shared))
				return true;
	}
	return false;
}

/* Sets nodes6, and pool6 while a subnet has IPv6. */
static int find_ipv6_nets(struct input *out, const struct jaco_view *view, struct jaco_err *err)
{
	const struct wire_cluster_meta *meta = jaco_view_getf(view, "/cluster/meta");
	size_t i = 0;

	if (meta)
		out->ruleset.nodes6 = jaco_ip6_nodes(meta->id);
	while (i < out->ruleset.n_subnets && !out->ruleset.subnets[i].cidr6.bits)
		i++;
	if (i == out->ruleset.n_subnets)
		return 0;
	if (!meta)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "cannot derive IPv6 addresses: the cluster's id is missing");
	out->ruleset.pool6 = jaco_ip6_net(meta->id, out->ruleset.pool);
	return 0;
}

/* "10.244.255.1" or "10.244.255.1/32": only those inside the pool need an exception. */
static bool parse_mesh_addr(const char *text, uint32_t *out_address)
{
	struct jaco_cidr cidr;

	if (!text)
		return false;
	if (jaco_ipv4_parse(text, out_address))
		return true;
	if (jaco_cidr_parse(text, &cidr, NULL) < 0)
		return false;
	*out_address = cidr.addr;
	return true;
}

static void collect_nodes(struct input *out, const struct jaco_view *view, struct jaco_arena *arena)
{
	uint32_t *nodes =
		jaco_arena_alloc_n(arena, jaco_view_count(view, "/node/") + 1, sizeof(*nodes));

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		uint32_t address;

		if (parse_mesh_addr(node->mesh_addr, &address) &&
		    jaco_cidr_contains(out->ruleset.pool, address))
			nodes[out->ruleset.n_nodes++] = address;
	}
	out->ruleset.nodes = nodes;
}

/* The addresses of a container of @gen, at most two in each network. */
static size_t list_addresses(const struct wire_obs_gen *gen, struct jaco_netmatch_ip *out)
{
	size_t n = 0;

	for (size_t i = 0; i < gen->addresses.n && i < JACO_NETWORKS_PER_SERVICE; i++) {
		const struct wire_replica_address *address = &gen->addresses.v[i];

		n += jaco_netmatch_ip_parse(address->address, &out[n]);
		n += address->address6 && jaco_netmatch_ip_parse(address->address6, &out[n]);
	}
	return n;
}

static int ip_cmp(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct jaco_netmatch_ip));
}

/* Containers of this host: their addresses, and those of several networks by themselves. */
static void collect_containers(struct input *out, const struct jaco_view *view, const char *host,
			       struct jaco_arena *arena)
{
	struct ruleset_home *homes = NULL;
	size_t cap = 0, n = 0, kept = 0;

	JACO_VIEW_FOREACH_RECORD(view, "/obs/replica/", wire_obs_replica, replica) {
		for (size_t g = 0; jaco_str_eq(replica->host, host) && g < replica->generations.n;
		     g++) {
			const struct wire_obs_gen *gen = &replica->generations.v[g];
			struct ruleset_home home = {.n = 0};

			home.n = list_addresses(gen, home.addresses);
			if (home.n == 0)
				continue;
			out->addresses = jaco_arena_grow(arena, out->addresses, &cap, n + home.n,
							 sizeof(out->addresses[0]));
			memcpy(out->addresses + n, home.addresses,
			       home.n * sizeof(home.addresses[0]));
			n += home.n;
			if (gen->addresses.n < 2)
				continue;
			*JACO_ARENA_APPEND(arena, homes, out->ruleset.n_homes) = home;
		}
	}
	out->ruleset.homes = homes;
	if (n)
		qsort(out->addresses, n, sizeof(out->addresses[0]), ip_cmp);
	for (size_t i = 0; i < n; i++)
		if (kept == 0 || ip_cmp(&out->addresses[i], &out->addresses[kept - 1]) != 0)
			out->addresses[kept++] = out->addresses[i];
	out->n_addresses = kept;
}

bool input_has(const struct jaco_netmatch_ip *sorted, size_t n, const struct jaco_netmatch_ip *ip)
{
	return n > 0 && bsearch(ip, sorted, n, sizeof(*ip), ip_cmp);
}

static void add_redirect(struct input *out, struct ruleset_redirect **all, const char *from,
			 const char *to, bool is_gone, struct jaco_arena *arena)
{
	struct ruleset_redirect one;

	if (!from || !to || !jaco_netmatch_ip_parse(from, &one.from) ||
	    !jaco_netmatch_ip_parse(to, &one.to) ||
	    jaco_netmatch_ip_is_v4(&one.from) != jaco_netmatch_ip_is_v4(&one.to))
		return;
	/* a local container still has the address, for example after a partition */
	if (is_gone && input_has(out->addresses, out->n_addresses, &one.from))
		return;
	*JACO_ARENA_APPEND(arena, *all, out->ruleset.n_redirects) = one;
	if (!is_gone)
		return;
	*JACO_ARENA_APPEND(arena, out->gone, out->n_gone) = one.from;
}

/* When the pool is short, a released subnet may go to another network after all. */
static bool is_in_other_network(const struct ruleset_input *input, const char *key,
				const struct wire_remembered_address *old)
{
	const struct ruleset_subnet *subnet = NULL;
	const char *owner = key + strlen("/remembered/");
	struct jaco_netmatch_ip address;

	if (old->gone && jaco_netmatch_ip_parse(old->address, &address))
		subnet = input_find(input, &address);
	return subnet && !(jaco_str_starts(owner, subnet->deployment) &&
			   owner[strlen(subnet->deployment)] == '/' &&
			   jaco_str_eq(subnet->network, old->network));
}

/* A node that returns stops its own replaced containers, which closes their connections. */
static void input_add_lost(struct input *out, const char *text, struct jaco_arena *arena)
{
	const struct ruleset_subnet *subnet;
	struct jaco_netmatch_ip address;

	if (!text || !jaco_netmatch_ip_parse(text, &address))
		return;
	subnet = input_find(&out->ruleset, &address);
	if ((subnet && subnet->bridge) || input_has(out->addresses, out->n_addresses, &address))
		return;
	*JACO_ARENA_APPEND(arena, out->lost, out->n_lost) = address;
}

static void collect_redirects(struct input *out, const struct jaco_view *view,
			      struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;
	struct ruleset_redirect *all = NULL;

	JACO_VIEW_FOREACH(view, "/remembered/", entry) {
		const struct wire_remembered *record = entry->msg;

		for (size_t i = 0; i < record->addresses.n; i++) {
			const struct wire_remembered_address *old = &record->addresses.v[i];

			if (is_in_other_network(&out->ruleset, entry->key, old))
				continue;
			add_redirect(out, &all, old->address, old->to, old->gone, arena);
			add_redirect(out, &all, old->address6, old->to6, old->gone, arena);
			if (!old->lost)
				continue;
			input_add_lost(out, old->address, arena);
			input_add_lost(out, old->address6, arena);
		}
	}
	out->ruleset.redirects = all;
	if (out->n_gone)
		qsort(out->gone, out->n_gone, sizeof(out->gone[0]), ip_cmp);
	if (out->n_lost)
		qsort(out->lost, out->n_lost, sizeof(out->lost[0]), ip_cmp);
}

/* Does a container of several networks reach a local replica by an address of another subnet? */
static bool has_redirect_between_bridges(const struct ruleset_input *input)
{
	for (size_t i = 0; input->n_homes > 0 && i < input->n_redirects; i++) {
		const struct ruleset_subnet *to = input_find(input, &input->redirects[i].to);

		if (to && to->bridge && to != input_find(input, &input->redirects[i].from))
			return true;
	}
	return false;
}

int input_collect(struct input *out, const struct jaco_view *view, const char *host,
		  const struct jaco_config *config, struct jaco_arena *arena, struct jaco_err *err)
{
	*out = (struct input){.ruleset.prefix = (uint8_t)config->ipam_prefix};
	if (jaco_cidr_parse(config->ipam_pool, &out->ruleset.pool, err) < 0)
		return jaco_err_wrap(err, "ipam_pool");
	if (collect_subnets(out, view, host, config->wg_interface, arena, err) < 0 ||
	    find_ipv6_nets(out, view, err) < 0)
		return -(int)err->code;
	collect_nodes(out, view, arena);
	collect_containers(out, view, host, arena);
	collect_redirects(out, view, arena);
	out->crosses_bridges =
		has_local_neighbours(&out->ruleset) || has_redirect_between_bridges(&out->ruleset);
	out->ruleset.mesh = config->wg_interface;
	return 0;
}

static void input_add_text(struct jaco_buf *buf, const char *text)
{
	jaco_buf_add(buf, text ? text : "", text ? strlen(text) + 1 : 1);
}

static void input_add_number(struct jaco_buf *buf, uint64_t number)
{
	jaco_buf_add(buf, &number, sizeof(number));
}

static void input_add_net(struct jaco_buf *buf, const struct jaco_netmatch *net)
{
	jaco_buf_add(buf, &net->ip, sizeof(net->ip));
	input_add_number(buf, net->bits);
}

static void input_add_subnet(struct jaco_buf *buf, const struct ruleset_subnet *subnet)
{
	input_add_number(buf, (uint64_t)subnet->cidr.addr << 16 | (uint64_t)subnet->cidr.bits << 8 |
				      subnet->is_internal);
	input_add_net(buf, &subnet->cidr6);
	input_add_text(buf, subnet->deployment);
	input_add_text(buf, subnet->network);
	input_add_text(buf, subnet->host);
	input_add_text(buf, subnet->bridge);
	input_add_text(buf, subnet->shared);
}

void input_digest(const struct ruleset_input *input, uint8_t out[static JACO_SHA256_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;

	input_add_number(&buf, (uint64_t)input->pool.addr << 16 | (uint64_t)input->pool.bits << 8 |
				       input->prefix);
	input_add_net(&buf, &input->pool6);
	input_add_net(&buf, &input->nodes6);
	input_add_text(&buf, input->mesh);
	input_add_number(&buf, input->n_subnets);
	for (size_t i = 0; i < input->n_subnets; i++)
		input_add_subnet(&buf, &input->subnets[i]);
	input_add_number(&buf, input->n_nodes);
	for (size_t i = 0; i < input->n_nodes; i++)
		input_add_number(&buf, input->nodes[i]);
	input_add_number(&buf, input->n_homes);
	for (size_t i = 0; i < input->n_homes; i++) {
		const struct ruleset_home *home = &input->homes[i];

		input_add_number(&buf, home->n);
		jaco_buf_add(&buf, home->addresses, home->n * sizeof(home->addresses[0]));
	}
	for (size_t i = 0; i < input->n_redirects; i++)
		jaco_buf_add(&buf, &input->redirects[i], sizeof(input->redirects[i]));
	jaco_sha256(buf.data, buf.n, out);
}

const struct ruleset_subnet *input_find(const struct ruleset_input *input,
					const struct jaco_netmatch_ip *address)
{
	for (size_t i = 0; i < input->n_subnets; i++) {
		const struct ruleset_subnet *subnet = &input->subnets[i];
		struct jaco_netmatch net = ruleset_net(subnet, jaco_netmatch_ip_is_v4(address));

		if (net.bits && jaco_netmatch_contains(&net, address))
			return subnet;
	}
	return NULL;
}

size_t input_lost(const struct jaco_netmatch_ip *before, size_t n_before,
		  const struct jaco_netmatch_ip *after, size_t n_after,
		  struct jaco_netmatch_ip *out, size_t cap)
{
	size_t n = 0, k = 0;

	for (size_t i = 0; i < n_before && n < cap; i++) {
		while (k < n_after && ip_cmp(&after[k], &before[i]) < 0)
			k++;
		if (k == n_after || ip_cmp(&after[k], &before[i]) != 0)
			out[n++] = before[i];
	}
	return n;
}
