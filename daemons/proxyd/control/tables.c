/* SPDX-License-Identifier: Apache-2.0
 *
 * tables.c - see tables.h. */
#include "daemons/proxyd/control/tables.h"

#include <string.h>

#include "daemons/proxyd/decide/slots.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/trim.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/ip6.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/wire.h"

/* --- what the view keeps --- */

static enum jaco_view_need tables_trim_deployment(struct wire_deployment *deployment)
{
	if (JACO_FIND(deployment->services.v, deployment->services.n, .network_mode, "host"))
		return jaco_trim_deployment(deployment);
	return JACO_VIEW_NOTHING;
}

enum jaco_view_need tables_trim(const struct jaco_desc *desc, void *msg, const char *host)
{
	struct wire_obs_firewall *firewall = msg;
	const struct wire_subnet *subnet = msg;

	if (desc == &wire_deployment_desc)
		return tables_trim_deployment(msg);
	if (desc == &wire_replica_desc)
		return jaco_trim_replica(msg);
	if (desc == &wire_obs_replica_desc)
		return jaco_trim_observed(msg);
	if (desc == &wire_subnet_desc && !jaco_str_eq(subnet->host, host))
		return JACO_VIEW_NOTHING;
	if (desc == &wire_operation_desc && !jaco_operation_pauses(msg))
		return JACO_VIEW_NOTHING;
	if (desc != &wire_obs_firewall_desc)
		return JACO_VIEW_WHOLE;
	*firewall = (struct wire_obs_firewall){.clients = firewall->clients,
					       .substitutes = firewall->substitutes};
	return JACO_VIEW_TRIMMED;
}

/* --- networks --- */

struct inside {
	struct jaco_arena *arena;
	struct tables *out;
};

static void tables_add_inside(struct inside *inside, struct jaco_netmatch net)
{
	struct tables *out = inside->out;

	if (jaco_netmatch_any(out->inside, out->n_inside, &net.ip))
		return;
	*JACO_ARENA_APPEND(inside->arena, out->inside, out->n_inside) = net;
}

/* @deployment owns the network; NULL: none does. */
static void tables_add_inside_text(struct inside *inside, const char *text, const char *deployment)
{
	struct tables *out = inside->out;
	struct jaco_netmatch net;

	if (!text || jaco_netmatch_parse(text, &net, NULL) < 0)
		return;
	tables_add_inside(inside, net);
	if (!deployment)
		return;
	*JACO_ARENA_APPEND(inside->arena, out->subnets, out->n_subnets) =
		(struct route_subnet){net, deployment};
}

/* Replicas cannot see loopback, link-local or container clients, because responses to them would
 * bypass proxyd; Docker 28 drops those to its other containers.  A manifest may define subnets
 * outside the pool. */
static void tables_read_inside(const struct backends_input *in, const struct jaco_config *config,
			       struct jaco_arena *arena, struct tables *out)
{
	const struct jaco_view *view = in->view;
	const struct wire_cluster_meta *meta = jaco_view_get(view, "/cluster/meta");
	struct inside inside = {arena, out};

	tables_add_inside_text(&inside, "127.0.0.0/8", NULL);
	tables_add_inside_text(&inside, "::1", NULL);
	tables_add_inside_text(&inside, "fe80::/10", NULL);
	for (size_t i = 0; i < in->docker.n; i++) {
		struct jaco_cidr net = jaco_cidr_network(in->docker.v[i]);

		if (!jaco_cidr_overlaps(net, out->range))
			tables_add_inside(&inside, jaco_netmatch_of_cidr(net));
	}
	out->first_pool = out->n_inside;
	tables_add_inside_text(&inside, config->ipam_pool, NULL);
	if (meta)
		tables_add_inside(&inside, jaco_ip6_net(meta->id, out->range));
	JACO_VIEW_FOREACH_RECORD(view, "/subnet/", wire_subnet, subnet) {
		if (strcmp(subnet->host, in->host) != 0)
			continue;
		tables_add_inside_text(&inside, subnet->cidr, subnet->deployment);
		tables_add_inside_text(&inside, subnet->cidr6, subnet->deployment);
	}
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
	struct slots index = {.n = 0};
	const char *domain = "";

	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, r) {
		if (r->tls != JACO_TLS_CERT || !r->cert || r->cert[0] != '/' || !r->key ||
		    r->key[0] != '/' || strcmp(r->domain, domain) == 0)
			continue;
		domain = r->domain;
		*JACO_ARENA_APPEND(arena, out->domains, out->n_domains) = (struct tables_domain){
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
	*JACO_ARENA_APPEND(arena, out->stored, out->n_stored) = cert;
}

/* Collect the certificates that certd obtained for domains with `tls: auto`. */
static void tables_read_stored(const struct jaco_view *view, const struct jaco_config *config,
			       struct jaco_arena *arena, struct tables *out)
{
	const char *domain = "";

	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, r) {
		if (r->tls == JACO_TLS_AUTO && strcmp(r->domain, domain) != 0)
			tables_add_stored(view, arena, out, r->domain);
		domain = r->domain;
		out->has_ask |=
			r->ask_service && r->tls == JACO_TLS_AUTO && config->acme_enabled;
	}
	JACO_VIEW_FOREACH_RECORD(view, "/domain/", wire_customer_domain, record)
		if (out->has_ask)
			tables_add_stored(view, arena, out, record->domain);
}

static void tables_read_gateways(const struct jaco_view *view, const char *host,
				 struct jaco_arena *arena, struct tables *out)
{
	uint32_t ip;

	JACO_VIEW_FOREACH_RECORD(view, "/subnet/", wire_subnet, subnet) {
		if (strcmp(subnet->host, host) != 0 || !jaco_ipv4_parse(subnet->gateway, &ip))
			continue;
		*JACO_ARENA_APPEND(arena, out->gateways, out->n_gateways) = ip;
	}
}

/* --- the digest --- */

static void tables_digest_service(struct jaco_buf *buf, const struct tables *tables,
				  const char *deployment, const char *service)
{
	if (service)
		jaco_buf_add(buf, &backends_get(tables->backends, deployment, service)->digest,
			     sizeof(uint64_t));
}

/* Only the replicas that a route or port leads to are in the table. */
static void tables_digest_targets(struct jaco_buf *buf, const struct tables *tables,
				  const struct jaco_view_entry *entry)
{
	const struct wire_tcproute *port = entry->msg;
	const struct wire_route *route = entry->msg;

	if (entry->desc == &wire_tcproute_desc)
		tables_digest_service(buf, tables, port->deployment, port->service);
	if (entry->desc != &wire_route_desc)
		return;
	tables_digest_service(buf, tables, route->deployment, route->service);
	for (size_t i = 0; i < route->former.n; i++)
		tables_digest_service(buf, tables, route->deployment, route->former.v[i].service);
	tables_digest_service(buf, tables, route->deployment, route->canary_service);
	tables_digest_service(buf, tables, route->deployment, route->ask_service);
	if (route->forward_auth)
		tables_digest_service(buf, tables, route->forward_auth->deployment,
				      route->forward_auth->service);
}

static void tables_digest(const struct jaco_view *view, struct tables *out)
{
	static const char *const prefixes[] = {"/route/",        "/tcproute/", "/cert/",
					       "/domain/",       "/sleep/",    "/operation/",
					       TABLES_CHALLENGES};
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;
	char text[JACO_NETMATCH_TEXT_BYTES];
	const struct jaco_view_entry *entry;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(prefixes); i++)
		JACO_VIEW_FOREACH(view, prefixes[i], entry) {
			jaco_buf_add(&buf, entry->key, strlen(entry->key) + 1);
			jaco_buf_add(&buf, &entry->revision, sizeof(entry->revision));
			tables_digest_targets(&buf, out, entry);
		}
	for (size_t i = 0; i < out->n_inside; i++) {
		jaco_netmatch_render(text, &out->inside[i]);
		jaco_buf_printf(&buf, "%s\n", text);
	}
	for (size_t i = 0; i < out->n_subnets; i++) {
		jaco_netmatch_render(text, &out->subnets[i].net);
		jaco_buf_printf(&buf, "%s %s\n", text, out->subnets[i].deployment);
	}
	jaco_sha256(jaco_buf_str(&buf), buf.n, out->digest);
}

void tables_read(const struct backends *backends, const struct backends_input *in,
		 const struct jaco_config *config, struct jaco_arena *arena, struct tables *out)
{
	*out = (struct tables){.backends = backends, .range = in->range};
	tables_read_inside(in, config, arena, out);
	tables_read_certificates(in->view, arena, out);
	tables_read_stored(in->view, config, arena, out);
	tables_read_gateways(in->view, in->host, arena, out);
	tables_digest(in->view, out);
}
