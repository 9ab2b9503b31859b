/* SPDX-License-Identifier: Apache-2.0
 *
 * tables.c - see tables.h. */
#include "daemons/proxyd/control/tables.h"

#include <stdlib.h>
#include <string.h>

#include "daemons/proxyd/control/published.h"
#include "daemons/proxyd/decide/slots.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/ip6.h"
#include "libjaco/wire/records.h"
#include "libjaco/wire/wire.h"

#define DRAIN_DEFAULT_MS 10000

/* --- replicas --- */

static bool tables_is_reachable(const struct jaco_view *view, const char *host)
{
	const struct wire_obs_liveness *l = jaco_view_getf(view, "/obs/node/%s/liveness", host);

	return !l || l->state != JACO_LIVENESS_UNREACHABLE;
}

/* The scheduler's desired state for @obs, or NULL. */
static const struct wire_replica *tables_desired_replica(const struct jaco_view *view,
							 const struct wire_obs_replica *obs)
{
	return JACO_HAS(obs, obs_replica, index)
		       ? jaco_view_getf(view, "/replica/%s/%s/%llu", obs->deployment, obs->service,
					(unsigned long long)obs->index)
		       : jaco_view_getf(view, "/replica/%s/%s/%s", obs->deployment, obs->service,
					obs->host);
}

static const struct wire_replica_gen *tables_desired_gen(const struct wire_replica *replica,
							 const char *host, uint32_t generation)
{
	for (size_t i = 0; replica && i < replica->generations.n; i++)
		if (replica->generations.v[i].generation == generation &&
		    strcmp(replica->generations.v[i].host, host) == 0)
			return &replica->generations.v[i];
	return NULL;
}

/* Older schedulers do not set drain_written; a non-default drain time implies it. */
static bool tables_has_own_drain(const struct wire_replica *replica,
				 const struct wire_replica_gen *gen)
{
	return gen->drain_written || (replica->since && gen->drain_until &&
				      gen->drain_until != replica->since + DRAIN_DEFAULT_MS);
}

/* Would the address of a remote replica lead to a local network that JACO does not manage? */
static bool tables_is_shadowed(const struct tables *tables, const char *address)
{
	struct jaco_cidr one = {.bits = 32};

	return jaco_ipv4_parse(address, &one.addr) &&
	       jaco_nets_conflict(tables->foreign, one, tables->range);
}

/* Other nodes reach a replica on the host's network through the mesh.  The current revision must
 * say so, not only the container: who may not use that network may still write routes. */
static void tables_use_host_network(const struct jaco_view *view, const char *host,
				    struct tables_replica *r)
{
	const struct wire_service *service =
		jaco_records_service(jaco_keys_find_deployment(view, r->deployment), r->service);
	const struct wire_node *node = jaco_keys_find_node(view, r->host);

	if (!service || !jaco_str_eq(service->network_mode, "host"))
		return;
	r->host_service =
		jaco_hash_text(jaco_hash_text(JACO_HASH_START, r->deployment), r->service) | 1;
	r->has_ip = (node && node->mesh_addr && jaco_netmatch_ip_parse(node->mesh_addr, &r->ip)) ||
		    (strcmp(r->host, host) == 0 && jaco_netmatch_ip_parse("127.0.0.1", &r->ip));
}

static struct tables_replica tables_replica_of(const struct jaco_view *view,
					       const struct tables *tables, const char *host,
					       const struct wire_obs_replica *obs,
					       const struct wire_obs_gen *gen, bool is_reachable)
{
	struct tables_replica r = {.id = obs->id, .deployment = obs->deployment,
				   .service = obs->service, .host = obs->host,
				   .generation = gen->generation, .revision = gen->revision,
				   .is_healthy = gen->healthy && is_reachable};

	for (size_t i = 0; i < gen->addresses.n && !r.has_ip; i++) {
		const struct wire_replica_address *at = &gen->addresses.v[i];

		r.has_ip = (strcmp(obs->host, host) == 0 ||
			    !tables_is_shadowed(tables, at->address)) &&
			   jaco_netmatch_ip_parse(at->address, &r.ip);
	}
	if (gen->addresses.n == 0)
		tables_use_host_network(view, host, &r);
	r.ip4 = r.ip6 = r.ip;
	return r;
}

struct inside {
	struct jaco_arena *arena;
	struct tables *out;
};

static void tables_add_inside(struct inside *inside, struct jaco_netmatch net)
{
	struct tables *out = inside->out;

	if (jaco_netmatch_any(out->inside, out->n_inside, &net.ip))
		return;
	out->inside = jaco_arena_append(inside->arena, out->inside, out->n_inside, sizeof(net));
	out->inside[out->n_inside++] = net;
}

static void tables_add_inside_text(struct inside *inside, const char *text)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct jaco_netmatch net;

	if (text && jaco_netmatch_parse(text, &net, &ignored) == 0)
		tables_add_inside(inside, net);
}

/* Replicas cannot see loopback, link-local or container clients, because responses to them would
 * bypass proxyd.  A manifest may define subnets outside the pool. */
static void tables_read_inside(const struct jaco_view *view, const struct jaco_config *config,
			       const char *host, struct jaco_arena *arena, struct tables *out)
{
	const struct wire_cluster_meta *meta = jaco_view_get(view, "/cluster/meta");
	struct inside inside = {arena, out};
	const struct jaco_view_entry *entry;

	tables_add_inside_text(&inside, "127.0.0.0/8");
	tables_add_inside_text(&inside, config->ipam_pool);
	tables_add_inside_text(&inside, "::1");
	tables_add_inside_text(&inside, "fe80::/10");
	if (meta)
		tables_add_inside(&inside, jaco_ip6_net(meta->id, out->range));
	JACO_VIEW_FOREACH(view, "/subnet/", entry) {
		const struct wire_subnet *subnet = entry->msg;

		if (strcmp(subnet->host, host) != 0)
			continue;
		tables_add_inside_text(&inside, subnet->cidr);
		tables_add_inside_text(&inside, subnet->cidr6);
	}
}

static bool tables_is_internal(const struct jaco_view *view, const struct tables_replica *r,
			       const char *network)
{
	const struct wire_subnet *subnet =
		jaco_view_getf(view, "/subnet/%s/%s/%s", r->deployment, network, r->host);

	return !subnet || subnet->internal;
}

/* Docker's order of networks for the default route. */
static bool tables_is_better_gateway(const struct wire_replica_address *a,
				     const struct wire_replica_address *b)
{
	if (a->gw_priority != b->gw_priority)
		return a->gw_priority > b->gw_priority;
	if (!a->address6 != !b->address6)
		return a->address6 != NULL;
	return strcmp(a->network, b->network) < 0;
}

/* A replica sees client addresses if it is on this host, the firewall routes its responses back,
 * and it has a network that is not internal.  It responds through its default route, so connect to
 * that network: a strict reverse path filter drops packets that arrive in another one. */
static void tables_mark_transparent(const struct jaco_view *view, const char *host,
				    const struct wire_obs_gen *gen, struct tables_replica *r)
{
	const struct wire_obs_firewall *firewall =
		jaco_view_getf(view, "/obs/node/%s/firewall", host);
	const struct wire_replica_address *best = NULL;

	if (!firewall || !firewall->clients || strcmp(r->host, host) != 0)
		return;
	for (size_t i = 0; i < gen->addresses.n; i++) {
		const struct wire_replica_address *at = &gen->addresses.v[i];

		if (!tables_is_internal(view, r, at->network) &&
		    (!best || tables_is_better_gateway(at, best)))
			best = at;
	}
	r->sees_clients = best && jaco_netmatch_ip_parse(best->address, &r->ip4);
	if (r->sees_clients &&
	    (!best->address6 || !jaco_netmatch_ip_parse(best->address6, &r->ip6)))
		r->ip6 = r->ip4;
}

/* Is the container running, whether healthy or not? */
static bool tables_is_running(const struct wire_obs_gen *gen)
{
	return gen->state == JACO_REPLICA_RUNNING || gen->state == JACO_REPLICA_UPDATING ||
	       gen->state == JACO_REPLICA_DEGRADED ||
	       (gen->state == JACO_REPLICA_STARTING && gen->started > 0);
}

static int tables_compare_replicas(const void *a, const void *b)
{
	const struct tables_replica *x = a, *y = b;
	int order = strcmp(x->deployment, y->deployment);

	if (order == 0)
		order = strcmp(x->service, y->service);
	if (order == 0)
		order = strcmp(x->id, y->id);
	return order ? order : (int)x->generation - (int)y->generation;
}

/* Drop unhealthy replicas, unless the service has no healthy one.  If all fail their check or are
 * unreachable, the cause is just as likely an overloaded machine, the check or a stopped raftd. */
static void tables_drop_unhealthy(struct tables *out)
{
	size_t n = 0;

	for (size_t i = 0, next; i < out->n_serving; i = next) {
		const struct tables_replica *first = &out->serving[i];
		bool has_healthy = false;

		for (next = i; next < out->n_serving &&
			       strcmp(out->serving[next].deployment, first->deployment) == 0 &&
			       strcmp(out->serving[next].service, first->service) == 0; next++)
			has_healthy |= out->serving[next].is_healthy;
		for (size_t k = i; k < next; k++)
			if (out->serving[k].is_healthy || !has_healthy)
				out->serving[n++] = out->serving[k];
	}
	out->n_serving = n;
}

static void tables_read_replicas(const struct jaco_view *view, const char *host,
				 struct jaco_arena *arena, struct tables *out)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/obs/replica/", entry) {
		const struct wire_obs_replica *obs = entry->msg;
		const struct wire_replica *desired = tables_desired_replica(view, obs);

		for (size_t i = 0; i < obs->generations.n; i++) {
			const struct wire_obs_gen *gen = &obs->generations.v[i];
			const struct wire_replica_gen *want =
				tables_desired_gen(desired, obs->host, gen->generation);
			struct tables_replica r = tables_replica_of(
				view, out, host, obs, gen, tables_is_reachable(view, obs->host));

			if (want && want->intent == JACO_INTENT_DRAIN) {
				r.has_own_drain = tables_has_own_drain(desired, want);
				out->draining = jaco_arena_append(arena, out->draining,
								  out->n_draining, sizeof(r));
				out->draining[out->n_draining++] = r;
			} else if (want && r.has_ip && tables_is_running(gen)) {
				tables_mark_transparent(view, host, gen, &r);
				out->serving = jaco_arena_append(arena, out->serving,
								 out->n_serving, sizeof(r));
				out->serving[out->n_serving++] = r;
			}
		}
	}
	if (out->n_serving)
		qsort(out->serving, out->n_serving, sizeof(*out->serving), tables_compare_replicas);
	tables_drop_unhealthy(out);
}

bool tables_is_staying(const struct wire_replica *replica)
{
	return !replica->done && !jaco_str_eq(replica->phase, "leaving");
}

const struct tables_replica *tables_replicas(const struct tables *tables, const char *deployment,
					     const char *service, size_t *out_n)
{
	struct tables_replica want = {.deployment = deployment, .service = service, .id = ""};
	size_t lo = 0, hi = tables->n_serving;

	while (lo < hi) {
		size_t mid = (lo + hi) / 2;

		if (tables_compare_replicas(&tables->serving[mid], &want) < 0)
			lo = mid + 1;
		else
			hi = mid;
	}
	for (hi = lo; hi < tables->n_serving &&
		      strcmp(tables->serving[hi].deployment, deployment) == 0 &&
		      strcmp(tables->serving[hi].service, service) == 0; hi++)
		;
	*out_n = hi - lo;
	return *out_n ? &tables->serving[lo] : NULL;
}

bool tables_is_served(const struct tables *tables, const char *deployment, const char *service)
{
	size_t n;

	return tables_replicas(tables, deployment, service, &n) != NULL;
}

/* --- certificates --- */

/* Find or add the route's certificate and key; returns the index. */
static size_t tables_get_certificate(struct jaco_arena *arena, struct tables *out,
				     struct slots *index, const struct wire_route *r)
{
	uint64_t hash = jaco_hash_text(jaco_hash_text(JACO_HASH_START, r->cert), r->key);
	size_t step = 0;
	uint32_t i;

	while ((i = slots_next(index, hash, &step)) != SLOTS_END)
		if (strcmp(out->certificates[i].cert, r->cert) == 0 &&
		    strcmp(out->certificates[i].key, r->key) == 0)
			return i;
	out->certificates = jaco_arena_append(arena, out->certificates, out->n_certificates,
					      sizeof(*out->certificates));
	out->certificates[out->n_certificates] = (struct tables_certificate){r->cert, r->key, hash};
	slots_add(index, hash, (uint32_t)out->n_certificates);
	return out->n_certificates++;
}

/* A domain's routes are adjacent, with the root path first; the first certificate applies. */
static void tables_read_certificates(const struct jaco_view *view, struct jaco_arena *arena,
				     struct tables *out)
{
	const struct jaco_view_entry *entry;
	struct slots index = {.n = 0};
	const char *domain = "";

	JACO_VIEW_FOREACH(view, "/route/", entry) {
		const struct wire_route *r = entry->msg;

		if (r->tls != JACO_TLS_CERT || !r->cert || r->cert[0] != '/' || !r->key ||
		    r->key[0] != '/' || strcmp(r->domain, domain) == 0)
			continue;
		domain = r->domain;
		out->domains = jaco_arena_append(arena, out->domains, out->n_domains,
						 sizeof(*out->domains));
		out->domains[out->n_domains++] = (struct tables_domain){
			domain, tables_get_certificate(arena, out, &index, r)};
	}
	slots_fini(&index);
}

static void tables_add_stored(const struct jaco_view *view, struct jaco_arena *arena,
			      struct tables *out, const char *domain)
{
	const struct wire_cert *cert = jaco_keys_find_cert(view, domain);

	if (!cert)
		return;
	out->stored = jaco_arena_append(arena, out->stored, out->n_stored, sizeof(*out->stored));
	out->stored[out->n_stored++] = cert;
}

/* Collect the certificates that certd obtained for domains with `tls: auto`. */
static void tables_read_stored(const struct jaco_view *view, const struct jaco_config *config,
			       struct jaco_arena *arena, struct tables *out)
{
	const struct jaco_view_entry *entry;
	const char *domain = "";

	JACO_VIEW_FOREACH(view, "/route/", entry) {
		const struct wire_route *r = entry->msg;

		if (r->tls == JACO_TLS_AUTO && strcmp(r->domain, domain) != 0)
			tables_add_stored(view, arena, out, r->domain);
		domain = r->domain;
		out->has_ask |=
			r->ask_service && r->tls == JACO_TLS_AUTO && config->acme_enabled;
	}
	JACO_VIEW_FOREACH(view, "/domain/", entry)
		if (out->has_ask)
			tables_add_stored(
				view, arena, out,
				((const struct wire_customer_domain *)entry->msg)->domain);
}

static void tables_read_gateways(const struct jaco_view *view, const char *host,
				 struct jaco_arena *arena, struct tables *out)
{
	const struct jaco_view_entry *entry;
	uint32_t ip;

	JACO_VIEW_FOREACH(view, "/subnet/", entry) {
		const struct wire_subnet *subnet = entry->msg;

		if (strcmp(subnet->host, host) != 0 || !jaco_ipv4_parse(subnet->gateway, &ip))
			continue;
		out->gateways =
			jaco_arena_append(arena, out->gateways, out->n_gateways, sizeof(ip));
		out->gateways[out->n_gateways++] = ip;
	}
}

static void tables_digest_entries(struct jaco_buf *buf, const struct jaco_view *view,
				  const char *prefix)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, prefix, entry)
		jaco_buf_printf(buf, "%s %llu\n", entry->key, (unsigned long long)entry->revision);
}

/* Covers the inputs of routing_hold_ms(). */
static void tables_digest_staying(struct jaco_buf *buf, const struct jaco_view *view)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/replica/", entry)
		jaco_buf_printf(buf, "%s %d\n", entry->key, tables_is_staying(entry->msg));
}

void tables_read(const struct jaco_view *view, const struct jaco_config *config, const char *host,
		 struct jaco_arena *arena, struct tables *out)
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	char ip[JACO_NETMATCH_TEXT_BYTES], ip4[JACO_NETMATCH_TEXT_BYTES];
	char ip6[JACO_NETMATCH_TEXT_BYTES];

	*out = (struct tables){.foreign = jaco_nets_of_others(config->wg_interface, arena)};
	(void)jaco_cidr_parse(config->ipam_pool, &out->range, &err);
	tables_read_replicas(view, host, arena, out);
	tables_read_inside(view, config, host, arena, out);
	published_read(view, config, host, arena, out);
	tables_read_certificates(view, arena, out);
	tables_read_stored(view, config, arena, out);
	tables_read_gateways(view, host, arena, out);
	tables_digest_entries(&buf, view, "/route/");
	tables_digest_entries(&buf, view, "/tcproute/");
	tables_digest_entries(&buf, view, "/cert/");
	tables_digest_entries(&buf, view, "/domain/");
	tables_digest_entries(&buf, view, "/sleep/");
	tables_digest_entries(&buf, view, TABLES_CHALLENGES);
	tables_digest_staying(&buf, view);
	for (size_t i = 0; i < out->n_inside; i++) {
		jaco_netmatch_render(ip, &out->inside[i]);
		jaco_buf_printf(&buf, "%s\n", ip);
	}
	for (size_t i = 0; i < out->n_serving; i++) {
		(void)jaco_netmatch_ip_render(ip, &out->serving[i].ip);
		(void)jaco_netmatch_ip_render(ip6, &out->serving[i].ip6);
		(void)jaco_netmatch_ip_render(ip4, &out->serving[i].ip4);
		jaco_buf_printf(&buf, "%s %u %llu %s %s %s %s %d %d\n", out->serving[i].id,
				out->serving[i].generation,
				(unsigned long long)out->serving[i].revision,
				out->serving[i].host, ip, ip4, ip6,
				out->serving[i].sees_clients, out->serving[i].is_healthy);
	}
	jaco_sha256(jaco_buf_str(&buf), buf.n, out->digest);
}
