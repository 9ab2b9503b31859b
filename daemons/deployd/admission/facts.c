/* SPDX-License-Identifier: Apache-2.0
 *
 * facts.c - answers the questions that jaco_manifest_admit() has about the cluster. */
#include "daemons/deployd/admission/facts.h"

#include <string.h>

#include "libjaco/api/scope.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/name.h"
#include "libjaco/model/netmatch.h"
#include "libjaco/wire/records.h"

#define RESERVED_MAX 4

/* What other deployments have published. */
struct taken {
	struct jaco_port port;
	const char *owner;
};

/* An address of a node's SSH server. */
struct sshd_fact {
	const char *host, *ip; /* @ip: "0.0.0.0" for all addresses */
	uint16_t port;
};

struct facts {
	const struct api_facts *all;
	struct jaco_arena *arena;
	const struct jaco_call *call;
	const char *deployment;
	const struct jaco_view *view;
	enum jaco_tls_mode tls; /* last answer of domain_tls() */
	uint16_t reserved[RESERVED_MAX];
	struct jaco_cidr pool;
	struct taken *taken;
	size_t n_taken, n_hosts;
	struct jaco_port *own; /* what this deployment has published */
	size_t n_own;
	struct sshd_fact *sshds;
	size_t n_sshds;
	uint16_t *node_ports; /* the first @n_ingress are those of the ingress */
	size_t n_node_ports, n_ingress;
};

static const char *other(const struct facts *facts, const char *owner)
{
	return strcmp(owner, facts->deployment) == 0 ? NULL : owner;
}

static void gather_ports(struct facts *facts)
{
	struct jaco_port port;

	JACO_VIEW_FOREACH_RECORD(facts->view, "/tcproute/", wire_tcproute, route) {
		if (!jaco_records_ports(route, &port))
			continue;
		if (!other(facts, route->deployment)) {
			*JACO_ARENA_APPEND(facts->arena, facts->own, facts->n_own) = port;
			continue;
		}
		*JACO_ARENA_APPEND(facts->arena, facts->taken, facts->n_taken) =
			(struct taken){port, route->deployment};
	}
}

static bool is_same_ip(const char *a, const char *b)
{
	struct jaco_netmatch_ip left, right;

	return a && jaco_netmatch_ip_parse(a, &left) && jaco_netmatch_ip_parse(b, &right) &&
	       memcmp(&left, &right, sizeof(left)) == 0;
}

static bool facts_is_published(const struct facts *facts, const struct jaco_port *port,
			       uint16_t number)
{
	for (size_t i = 0; i < facts->n_own; i++) {
		const struct jaco_port *own = &facts->own[i];

		if (own->proto == port->proto && number >= own->published &&
		    number - own->published <= own->more &&
		    (!own->host_ip || (port->host_ip && is_same_ip(own->host_ip, port->host_ip))))
			return true;
	}
	return false;
}

static bool facts_is_copy(void *ctx, const char *deployment)
{
	const struct facts *facts = ctx;
	const struct wire_deployment *record = jaco_keys_find_deployment(facts->view, deployment);

	return record && record->renamed;
}

/* Deployments can share a single port at different addresses, or at one loopback address on
 * different nodes.  schedd keeps only new replicas apart, so a running deployment cannot join. */
static const char *port_owner(void *ctx, const struct jaco_port *port)
{
	const struct facts *facts = ctx;
	size_t n_nodes = 1;

	for (size_t i = 0; i < facts->n_taken; i++) {
		const struct jaco_port *taken = &facts->taken[i].port;

		if (!jaco_port_shared(taken, port))
			continue;
		if (!port->host_ip || !taken->host_ip || port->more || taken->more)
			return facts->taken[i].owner;
		if (!is_same_ip(taken->host_ip, port->host_ip) ||
		    facts_is_published(facts, port, port->published))
			continue;
		if (!jaco_port_is_loopback(port) || !jaco_port_is_loopback(taken) ||
		    ++n_nodes > facts->n_hosts ||
		    jaco_keys_find_deployment(facts->view, facts->deployment))
			return facts->taken[i].owner;
	}
	return NULL;
}

/* If sshd has the port at some addresses only, proxyd serves it at the others.  A deployment keeps
 * a port that it has: sshd's addresses may be only assumed, and proxyd avoids the certain ones. */
static const char *sshd_host(void *ctx, const struct jaco_port *port, uint16_t *out_number)
{
	const struct facts *facts = ctx;

	for (size_t i = 0; i < facts->n_sshds; i++) {
		const struct sshd_fact *sshd = &facts->sshds[i];

		if (sshd->port < port->published || sshd->port - port->published > port->more ||
		    facts_is_published(facts, port, sshd->port))
			continue;
		if (jaco_str_eq(sshd->ip, "0.0.0.0") || is_same_ip(port->host_ip, sshd->ip)) {
			*out_number = sshd->port;
			return sshd->host;
		}
	}
	return NULL;
}

static void add_sshd(struct facts *facts, const char *host, const struct jaco_addr *addr)
{
	struct jaco_netmatch_ip ip = jaco_netmatch_ip_of(&addr->sa);
	char *text = jaco_arena_alloc(facts->arena, JACO_NETMATCH_TEXT_BYTES);

	(void)jaco_netmatch_ip_render(text, &ip);
	*JACO_ARENA_APPEND(facts->arena, facts->sshds, facts->n_sshds) =
		(struct sshd_fact){host, text, jaco_addr_port(addr)};
}

/* Other nodes report theirs through proxyd. */
static void gather_sshds(struct facts *facts, const struct jaco_cluster_facts *cluster)
{
	const struct api_facts *all = facts->all;

	for (size_t i = 0; i < all->sshd.n; i++)
		add_sshd(facts, all->host, &all->sshd.v[i]);
	for (size_t i = 0; i < cluster->n_hosts; i++) {
		const struct wire_obs_ingress *ingress =
			api_facts_find_report(all, cluster->hosts[i], "ingress");
		struct jaco_addr addr;

		if (!ingress || jaco_str_eq(cluster->hosts[i], all->host))
			continue;
		for (size_t k = 0; k < ingress->sshd.n; k++)
			if (jaco_addr_parse(&addr, ingress->sshd.v[k], 0, NULL) >= 0)
				add_sshd(facts, cluster->hosts[i], &addr);
	}
}

/* The dashboard shares its domain with nobody: another page there would act with its cookie. */
static const char *route_owner(void *ctx, const char *domain, const char *path)
{
	struct facts *facts = ctx;
	const struct wire_route *root =
		jaco_view_get(facts->view, jaco_records_route_key(domain, "/", facts->arena));
	const struct wire_route *route =
		jaco_view_get(facts->view, jaco_records_route_key(domain, path, facts->arena));

	if (root && jaco_str_eq(root->deployment, JACO_RECORDS_DASHBOARD))
		return root->deployment;
	return route ? route->deployment : NULL;
}

static const enum jaco_tls_mode *domain_tls(void *ctx, const char *domain)
{
	struct facts *facts = ctx;
	const char *prefix = jaco_arena_printf(facts->arena, "/route/%s/", domain);

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_route, route) {
		if (!other(facts, route->deployment))
			continue;
		facts->tls = route->tls;
		return &facts->tls;
	}
	return NULL;
}

static const char *domain_owner(void *ctx, const char *domain)
{
	const struct facts *facts = ctx;

	JACO_VIEW_FOREACH_RECORD(facts->view, "/route/", wire_route, route)
		if (other(facts, route->deployment) &&
		    jaco_name_domains_overlap(route->domain, domain))
			return route->deployment;
	return NULL;
}

static const char *find_default_backend(const struct facts *facts)
{
	for (size_t i = 0; i < facts->n_taken; i++) {
		const struct taken *taken = &facts->taken[i];

		if (taken->port.proto != JACO_PROTO_TCP || taken->port.host_ip ||
		    taken->port.more || scope_covers(facts->call, taken->owner))
			continue;
		for (size_t k = 0; k < facts->n_ingress; k++)
			if (taken->port.published == facts->node_ports[k])
				return taken->owner;
	}
	return NULL;
}

static const struct wire_route *facts_find_route(const struct facts *facts, const char *domain)
{
	const char *prefix = jaco_arena_printf(facts->arena, "/route/%s/", domain);

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_route, route)
		return route;
	return NULL;
}

static const char *fallback_owner(void *ctx, const char *domain, bool *out_is_customer)
{
	struct facts *facts = ctx;
	const struct wire_route *fallback = facts_find_route(facts, "*");

	if (facts_find_route(facts, domain))
		return NULL;
	if (!fallback || scope_covers(facts->call, fallback->deployment))
		return find_default_backend(facts);
	*out_is_customer = jaco_view_getf(facts->view, "/domain/%s/", domain) != NULL;
	return fallback->deployment;
}

static bool auth_is_within(const struct jaco_forward_auth *auth, const struct wire_route_auth *used)
{
	for (size_t i = 0; i < auth->headers.n; i++)
		if (!jaco_str_is_in(auth->headers.items[i], used->headers.v, used->headers.n))
			return false;
	return jaco_str_eq(auth->deployment, used->deployment) &&
	       jaco_str_eq(auth->service, used->service) && auth->port == used->port &&
	       jaco_str_eq(auth->path, used->path) && auth->https == used->https;
}

/* On the host's network, a port may belong to any program of the node. */
static bool auth_is_in_scope(const struct facts *facts, const struct jaco_forward_auth *auth)
{
	const struct wire_service *service;

	if (!scope_covers(facts->call, auth->deployment))
		return false;
	service = jaco_records_service(jaco_keys_find_deployment(facts->view, auth->deployment),
				       auth->service);
	return !service || !jaco_str_eq(service->network_mode, "host");
}

/* A stored route proves that someone with the right has chosen this URL and these headers. */
static bool allows_forward_auth(void *ctx, const struct jaco_manifest *manifest,
				const struct jaco_forward_auth *auth)
{
	struct facts *facts = ctx;

	if (auth_is_in_scope(facts, auth))
		return true;
	JACO_VIEW_FOREACH_RECORD(facts->view, "/route/", wire_route, route)
		if (route->forward_auth && auth_is_within(auth, route->forward_auth) &&
		    (jaco_str_eq(route->deployment, manifest->deployment) ||
		     jaco_str_eq(route->deployment, manifest->preview_of)))
			return true;
	return false;
}

static bool is_in_subnet(const char *cidr, const struct jaco_netmatch_ip *ip)
{
	struct jaco_netmatch net;

	return cidr && jaco_netmatch_parse(cidr, &net, NULL) >= 0 &&
	       jaco_netmatch_contains(&net, ip);
}

static const char *address_owner(void *ctx, const char *address)
{
	struct facts *facts = ctx;
	struct jaco_netmatch_ip ip;

	if (!jaco_netmatch_ip_parse(address, &ip))
		return NULL;
	JACO_VIEW_FOREACH_RECORD(facts->view, "/subnet/", wire_subnet, subnet)
		if (other(facts, subnet->deployment) &&
		    (is_in_subnet(subnet->cidr, &ip) || is_in_subnet(subnet->cidr6, &ip)))
			return subnet->deployment;
	return NULL;
}

static bool has_ipv6(const struct wire_deployment *deployment, const char *network)
{
	const struct wire_network *found = jaco_records_network(deployment, network);

	return found && found->ipv6;
}

static const char *without_ipv6(void *ctx, const char *network)
{
	struct facts *facts = ctx;
	const struct wire_deployment *own =
		jaco_keys_find_deployment(facts->view, facts->deployment);
	const char *prefix =
		jaco_arena_printf(facts->arena, "/subnet/%s/%s/", facts->deployment, network);

	if (!own || has_ipv6(own, network))
		return NULL;
	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_subnet, subnet)
		if (!subnet->cidr6)
			return subnet->host;
	return NULL;
}

static void add_port(struct jaco_cluster_facts *out, struct facts *facts, const char *addr)
{
	const char *colon = strrchr(addr, ':');
	uint64_t port;

	if (colon && jaco_str_to_u64(colon + 1, UINT16_MAX, &port))
		facts->reserved[out->n_reserved_ports++] = (uint16_t)port;
}

static void add_node_port(struct facts *facts, const char *text)
{
	struct jaco_addr addr;

	if (jaco_addr_parse(&addr, text, 0, NULL) < 0)
		return; /* "off" */
	*JACO_ARENA_APPEND(facts->arena, facts->node_ports, facts->n_node_ports) =
		jaco_addr_port(&addr);
}

static void gather_node_ports(struct facts *facts, const struct jaco_config *config,
			      struct jaco_cluster_facts *out)
{
	for (size_t i = 0; i < config->ingress_http_addr.n; i++)
		add_node_port(facts, config->ingress_http_addr.v[i]);
	for (size_t i = 0; i < config->ingress_https_addr.n; i++)
		add_node_port(facts, config->ingress_https_addr.v[i]);
	facts->n_ingress = facts->n_node_ports;
	add_node_port(facts, config->metrics_addr);
	out->node_ports = facts->node_ports;
	out->n_node_ports = facts->n_node_ports;
}

static struct jaco_node_fact to_fact(const struct wire_node *node, struct jaco_arena *arena)
{
	struct jaco_node_fact fact = {.host = node->host, .arch = node->arch};

	fact.labels.items =
		jaco_arena_alloc_n(arena, node->labels.n + 1, sizeof(*fact.labels.items));
	for (; fact.labels.n < node->labels.n; fact.labels.n++)
		fact.labels.items[fact.labels.n] = (struct jaco_pair){
			node->labels.v[fact.labels.n].key, node->labels.v[fact.labels.n].value};
	return fact;
}

static void gather_hosts(const struct facts *facts, struct jaco_cluster_facts *out)
{
	size_t n = jaco_view_count(facts->view, "/node/") + 1;
	const char **hosts = jaco_arena_alloc_n(facts->arena, n, sizeof(*hosts));
	struct jaco_node_fact *nodes = jaco_arena_alloc_n(facts->arena, n, sizeof(*nodes));

	JACO_VIEW_FOREACH_RECORD(facts->view, "/node/", wire_node, node) {
		hosts[out->n_hosts++] = node->host;
		nodes[out->n_nodes++] = to_fact(node, facts->arena);
	}
	out->hosts = hosts;
	out->nodes = nodes;
}

static void add_engine(const struct facts *facts, const char *host,
		       struct jaco_engine_fact *engines, size_t *n)
{
	const struct wire_obs_engine *engine = api_facts_find_report(facts->all, host, "engine");
	uint64_t minor;

	if (!engine || !engine->api_version || !jaco_str_starts(engine->api_version, "1.") ||
	    !jaco_str_to_u64(engine->api_version + 2, UINT16_MAX, &minor))
		return;
	engines[(*n)++] = (struct jaco_engine_fact){host, jaco_str_eq(engine->kind, "podman"),
						    JACO_MAX((unsigned)minor, engine->api_offered)};
}

static void gather_engines(const struct facts *facts, struct jaco_cluster_facts *out)
{
	struct jaco_engine_fact *engines =
		jaco_arena_alloc_n(facts->arena, out->n_hosts + 1, sizeof(*engines));

	for (size_t i = 0; i < out->n_hosts; i++)
		add_engine(facts, out->hosts[i], engines, &out->n_engines);
	out->engines = engines;
}

static void gather_others(const struct facts *facts, struct jaco_cluster_facts *out)
{
	struct jaco_replica_names *others = NULL;
	size_t cap = 0;

	JACO_VIEW_FOREACH_RECORD(facts->view, "/deployment/", wire_deployment, deployment) {
		if (!other(facts, deployment->name))
			continue;
		others = jaco_arena_grow(facts->arena, others, &cap,
					 out->other_services + deployment->services.n,
					 sizeof(*others));
		for (size_t i = 0; i < deployment->services.n; i++) {
			const struct wire_service *service = &deployment->services.v[i];
			bool is_global = service->placement == JACO_PLACE_GLOBAL;

			others[out->other_services++] = (struct jaco_replica_names){
				deployment->name, service->name, is_global};
		}
	}
	out->others = others;
}

void facts_gather(const struct api_facts *all, const struct jaco_call *call, const char *deployment,
		  struct jaco_cluster_facts *out_facts)
{
	const struct wire_cluster_domain *zone = jaco_keys_find_cluster_domain(all->view, "");
	const struct jaco_config *config = all->config;
	struct facts *facts = jaco_arena_alloc(all->arena, sizeof(*facts));

	*facts = (struct facts){.all = all,
				.arena = all->arena,
				.call = call,
				.deployment = deployment,
				.view = all->view};
	*out_facts = (struct jaco_cluster_facts){
		.reserved_ports = facts->reserved,
		.port_owner = port_owner,
		.is_copy = facts_is_copy,
		.sshd_host = sshd_host,
		.route_owner = route_owner,
		.domain_tls = domain_tls,
		.domain_owner = domain_owner,
		.fallback_owner = fallback_owner,
		.address_owner = address_owner,
		.allows_forward_auth = allows_forward_auth,
		.without_ipv6 = without_ipv6,
		.ctx = facts,
		.may_privileged = call->allow_privileged,
		.scope = scope_names(call),
		.exposes_storage_password = call->scope && all->exposes_storage_password,
		.public_zone = zone ? zone->name : NULL,
		.require_privileged_label = config->require_privileged_label,
	};
	if (jaco_cidr_parse(config->ipam_pool, &facts->pool, NULL) == 0)
		out_facts->pool = &facts->pool;
	gather_node_ports(facts, config, out_facts);
	add_port(out_facts, facts, config->listen_addr);
	add_port(out_facts, facts, config->cluster_addr);
	facts->reserved[out_facts->n_reserved_ports++] = (uint16_t)config->wg_port;
	gather_hosts(facts, out_facts);
	gather_ports(facts);
	facts->n_hosts = out_facts->n_hosts;
	gather_others(facts, out_facts);
	gather_engines(facts, out_facts);
	if (call->role & ROLE_ADMIN) /* automatic rollbacks and updates publish no new port */
		gather_sshds(facts, out_facts);
}
