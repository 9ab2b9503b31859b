/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/foresee.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/wire/records.h"

#define MESH_ADDRESSES 256 /* the last /24 belongs to the nodes, libjaco/model/meshaddr.h */
#define NOT_LEASED     3   /* network, gateway, broadcast */
#define SMALLEST       16  /* addresses of a /28, which ipamd claims when the pool runs low */
#define CONNECTIONS    UINT64_C(2048) /* descriptors that proxyd keeps free of ports */

static uint64_t foresee_size(unsigned bits)
{
	return UINT64_C(1) << (32 - bits);
}

static bool foresee_grows(struct foresee_use use)
{
	return use.after > use.before;
}

static uint64_t foresee_excess(uint64_t wanted, uint64_t present)
{
	return wanted > present ? wanted - present : 0;
}

static int foresee_check_network(const struct foresee *foresee,
				 const struct foresee_network *network, struct jaco_err *err)
{
	uint64_t each = foresee_size(foresee->bits) - NOT_LEASED;
	uint64_t room =
		network->room + each * foresee_excess(foresee->n_members, network->n_claimed);

	if (!foresee_grows(network->replicas) || network->replicas.after <= room)
		return 0;
	if (network->replicas.after <= each * foresee->n_members)
		return jaco_err_set(err, JACO_ADDRESS_POOL_EXHAUSTED,
				    "network %s/%s: %" PRIu64
				    " replicas, but its subnets have room for %" PRIu64
				    ". To get larger subnets, run jaco stop %s --wait, then apply "
				    "it with that many replicas",
				    foresee->deployment, network->name, network->replicas.after,
				    room, foresee->deployment);
	return jaco_err_set(err, JACO_ADDRESS_POOL_EXHAUSTED,
			    "network %s/%s: %" PRIu64 " replicas, but a /%u has room for %" PRIu64
			    " containers and there are %zu nodes",
			    foresee->deployment, network->name, network->replicas.after,
			    foresee->bits, each, foresee->n_members);
}

static int foresee_check_addresses(const struct foresee *foresee, struct jaco_err *err)
{
	uint64_t total = foresee_size(foresee->pool.bits) - MESH_ADDRESSES;
	uint64_t n_free = foresee_excess(total, foresee->n_used), wanted = 0;
	char pool[JACO_CIDR_TEXT_BYTES];

	for (size_t i = 0; i < foresee->n_networks; i++) {
		const struct foresee_network *network = &foresee->networks[i];
		uint64_t subnets = foresee_excess(network->hosts.after, network->n_claimed);
		uint64_t containers = foresee_excess(network->replicas.after, network->room);

		if (foresee_check_network(foresee, network, err) < 0)
			return jaco_err_pass(err);
		if (foresee_grows(network->hosts) || foresee_grows(network->replicas))
			wanted += JACO_MAX(subnets * SMALLEST, subnets * NOT_LEASED + containers);
	}
	if (wanted <= n_free)
		return 0;
	jaco_cidr_render(pool, foresee->pool);
	return jaco_err_set(err, JACO_SUBNET_POOL_EXHAUSTED,
			    "deployment %s needs %" PRIu64
			    " more addresses for its subnets, but ipam_pool %s has %" PRIu64
			    " free. Delete another deployment, or enlarge ipam_pool in jacod.yaml",
			    foresee->deployment, wanted, pool, n_free);
}

int foresee_check(const struct foresee *foresee, struct jaco_err *err)
{
	uint64_t replicas = foresee->other_replicas + foresee->replicas.after;
	uint64_t ports = foresee->other_ports + foresee->ports.after;
	uint64_t ports_max = foresee->descriptors - JACO_MIN(foresee->descriptors / 2, CONNECTIONS);

	if (foresee_grows(foresee->replicas) && replicas > JACO_CLUSTER_REPLICAS_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "the cluster would have %" PRIu64
				    " replicas, at most %d fit. Use fewer replicas",
				    replicas, JACO_CLUSTER_REPLICAS_MAX);
	if (foresee_grows(foresee->replicas) && foresee->replicas.after > JACO_REPLICAS_MAX)
		return jaco_err_set(
			err, JACO_LIMIT_EXCEEDED,
			"%s would have %" PRIu64 " replicas, at most %d fit into a deployment",
			foresee->deployment, foresee->replicas.after, JACO_REPLICAS_MAX);
	if (foresee_grows(foresee->ports) && ports > ports_max)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "the cluster would publish %" PRIu64 " ports, at most %" PRIu64
				    " fit into %" PRIu64
				    " file descriptors. Publish fewer ports, or raise the limit of "
				    "jaco-raftd and jaco-proxyd (LimitNOFILE, ulimit -n)",
				    ports, ports_max, foresee->descriptors);
	/* ipamd refuses a prefix that is not longer than the pool's */
	return foresee->bits > foresee->pool.bits ? foresee_check_addresses(foresee, err) : 0;
}

/* --- what a deployment uses --- */

static uint64_t foresee_replicas(const struct wire_service *service, size_t n_members)
{
	return service->placement == JACO_PLACE_GLOBAL ? n_members : service->replicas;
}

static uint64_t foresee_all_replicas(const struct wire_deployment *deployment, size_t n_members)
{
	uint64_t n = 0;

	for (size_t i = 0; i < deployment->services.n; i++)
		n += foresee_replicas(&deployment->services.v[i], n_members);
	return n;
}

/* One node, where the scheduler may put all replicas on one. */
static uint64_t foresee_hosts(const struct wire_service *service, size_t n_members)
{
	uint64_t n = service->placement == JACO_PLACE_HOSTS ? service->hosts.n : n_members;

	if (service->placement == JACO_PLACE_PACK || service->constraints.n || service->stateful ||
	    service->beside)
		n = 1;
	return JACO_MIN(n, foresee_replicas(service, n_members));
}

static void foresee_list_networks(struct foresee *foresee, const struct wire_deployment *after,
				  struct jaco_arena *arena)
{
	for (size_t i = 0; i < after->services.n; i++)
		for (size_t k = 0; k < after->services.v[i].networks.n; k++) {
			const char *name = after->services.v[i].networks.v[k].name;

			if (JACO_FIND(foresee->networks, foresee->n_networks, .name, name))
				continue;
			*JACO_ARENA_APPEND(arena, foresee->networks, foresee->n_networks) =
				(struct foresee_network){.name = name};
		}
}

static void foresee_add_service(struct foresee *foresee, const struct wire_service *service,
				bool is_after)
{
	for (size_t i = 0; i < service->networks.n; i++) {
		struct foresee_network *network = JACO_FIND(foresee->networks, foresee->n_networks,
							    .name, service->networks.v[i].name);
		uint64_t *hosts;

		if (!network)
			continue;
		hosts = is_after ? &network->hosts.after : &network->hosts.before;
		*hosts = JACO_MAX(*hosts, foresee_hosts(service, foresee->n_members));
		*(is_after ? &network->replicas.after : &network->replicas.before) +=
			foresee_replicas(service, foresee->n_members);
	}
}

/* --- what the cluster uses --- */

static void foresee_count_replicas(const struct jaco_view *view, struct foresee *foresee)
{
	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, other)
		if (strcmp(other->name, foresee->deployment) != 0)
			foresee->other_replicas += foresee_all_replicas(other, foresee->n_members);
}

/* Ports of others in host mode may be on other nodes. */
static void foresee_count_ports(const struct jaco_view *view, struct foresee *foresee)
{
	struct jaco_port port;

	JACO_VIEW_FOREACH_RECORD(view, "/tcproute/", wire_tcproute, route) {
		if (!jaco_records_ports(route, &port))
			continue;
		if (strcmp(route->deployment, foresee->deployment) == 0)
			foresee->ports.before += port.more + 1u;
		else if (!route->host_mode)
			foresee->other_ports += port.more + 1u;
	}
}

/* @is_running false: ipamd replaces the subnets of the deployment that are too small. */
static void foresee_count_subnets(const struct jaco_view *view, struct foresee *foresee,
				  bool is_running)
{
	JACO_VIEW_FOREACH_RECORD(view, "/subnet/", wire_subnet, subnet) {
		struct foresee_network *network =
			strcmp(subnet->deployment, foresee->deployment) == 0
				? JACO_FIND(foresee->networks, foresee->n_networks, .name,
					    subnet->network)
				: NULL;
		struct jaco_cidr cidr;

		if (jaco_cidr_parse(subnet->cidr, &cidr, NULL) < 0)
			continue;
		if (jaco_cidr_covers(foresee->pool, cidr))
			foresee->n_used += foresee_size(cidr.bits);
		if (!network)
			continue;
		network->n_claimed++;
		network->room += foresee_excess(
			foresee_size(is_running ? cidr.bits : JACO_MIN(cidr.bits, foresee->bits)),
			NOT_LEASED);
	}
}

int foresee_change(const struct api_facts *facts, const struct wire_deployment *after,
		   const struct jaco_manifest *manifest, struct jaco_err *err)
{
	const struct jaco_view *view = facts->view;
	const struct jaco_config *config = facts->config;
	struct foresee foresee = {.bits = (unsigned)config->ipam_prefix,
				  .n_members = jaco_view_count(view, "/node/"),
				  .deployment = after->name,
				  .descriptors = facts->descriptors};
	const struct wire_deployment *before = jaco_keys_find_deployment(view, after->name);
	bool is_running = before && !before->stopped && !before->deleting;

	if (jaco_cidr_parse(config->ipam_pool, &foresee.pool, err) < 0)
		return jaco_err_wrap(err, "ipam_pool");
	/* a stopped deployment keeps its replicas and ports reserved, but releases its subnets */
	foresee.replicas.before = before ? foresee_all_replicas(before, foresee.n_members) : 0;
	foresee.replicas.after = foresee_all_replicas(after, foresee.n_members);
	foresee_list_networks(&foresee, after, facts->arena);
	for (size_t i = 0; i < after->services.n; i++)
		foresee_add_service(&foresee, &after->services.v[i], true);
	for (size_t i = 0; is_running && i < before->services.n; i++)
		foresee_add_service(&foresee, &before->services.v[i], false);
	for (size_t i = 0; manifest && i < manifest->n_published; i++)
		foresee.ports.after += manifest->published[i].port.more + 1u;
	if (foresee.ports.after)
		foresee_count_ports(view, &foresee);
	foresee_count_replicas(view, &foresee);
	foresee_count_subnets(view, &foresee, is_running);
	return foresee_check(&foresee, err);
}
