/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/inspect/report_net.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/netmatch.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/ways.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

/* --- paths --- */

static const struct wire_obs_peer *find_peer(const struct wire_obs_mesh *mesh, const char *host)
{
	return mesh ? JACO_FIND(mesh->peers.v, mesh->peers.n, .host, host) : NULL;
}

/* Why @host cannot say what it hears, or NULL. */
static const char *why_silent(const struct jaco_view *view, const char *host,
			      const struct wire_obs_mesh *mesh, struct jaco_arena *arena)
{
	if (jaco_liveness_is_lost(view, host))
		return jaco_arena_printf(arena, "%s is unreachable", host);
	if (!mesh)
		return jaco_arena_printf(arena, "%s has not reported yet", host);
	if (!jaco_str_eq(mesh->state, "ready"))
		return jaco_arena_printf(arena, "no mesh on %s: %s", host,
					 mesh->message ? mesh->message : mesh->state);
	return NULL;
}

static void judge(struct wire_mesh_row *row, const struct wire_obs_peer *heard, const char *silent,
		  struct jaco_arena *arena)
{
	if (silent || !heard) {
		row->verdict = "unknown";
		row->message = silent ? silent
				      : jaco_arena_printf(arena, "%s has no record of %s yet",
							  row->to, row->from);
	} else if (!heard->hears) {
		row->verdict = "lost";
		row->since = heard->heard;
		row->message = jaco_arena_printf(
			arena,
			heard->heard ? "%s no longer receives packets from %s%s%s"
				     : "%s has never received packets from %s%s%s",
			row->to, row->from, heard->relay ? "; packets are relayed by " : "",
			heard->relay ? heard->relay : "");
	} else if (row->loss_permille >= REPORT_LOSSY_PERMILLE && row->loss_permille < 1000) {
		row->verdict = "lossy";
		row->message = jaco_arena_printf(arena, "%u.%u %% packet loss, round trip",
						 row->loss_permille / 10, row->loss_permille % 10);
	} else {
		row->verdict =
			"ok"; /* all probes lost, yet heard: the way back is the broken one */
	}
}

static struct wire_mesh_row make_path(const struct jaco_view *view, const char *from,
				      const char *to, struct jaco_arena *arena)
{
	const struct wire_obs_mesh *sender = jaco_view_getf(view, "/obs/node/%s/mesh", from);
	const struct wire_obs_mesh *receiver = jaco_view_getf(view, "/obs/node/%s/mesh", to);
	const struct wire_obs_peer *sent = find_peer(sender, to);
	const char *silent = why_silent(view, to, receiver, arena);
	struct wire_mesh_row row = {.from = from, .to = to};

	if (receiver)
		row.address6 = receiver->address6;
	if (!silent && !why_silent(view, from, sender, arena) && sent) {
		row.rtt_us = sent->rtt_us;
		row.loss_permille = sent->loss_permille;
		row.mtu = sent->mtu;
		row.endpoint = sent->endpoint;
		if (sent->handshake_age_ms >= 0)
			row.handshake = (uint64_t)(jaco_time_wall_ms() - sent->handshake_age_ms);
	}
	judge(&row, find_peer(receiver, from), silent, arena);
	return row;
}

struct wire_mesh_row *report_mesh(const struct jaco_view *view, struct jaco_arena *arena,
				  size_t *out_n)
{
	struct wire_mesh_row *rows = NULL;

	*out_n = 0;
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, from)
		JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, to)
			if (to != from)
				*JACO_ARENA_APPEND(arena, rows, *out_n) =
					make_path(view, from->host, to->host, arena);
	return rows;
}

/* --- scopes --- */

static void add_subnet(struct jaco_arena *arena, struct wire_dict *subnets, const char *host,
		       const char *cidr)
{
	if (!cidr)
		return;
	*JACO_ARENA_APPEND(arena, subnets->v, subnets->n) = (struct wire_pair){host, cidr};
}

static struct wire_scope_row *list_subnets(const struct jaco_view *view, struct jaco_arena *arena,
					   size_t *out_n)
{
	struct wire_scope_row *rows = NULL, *row;

	*out_n = 0;
	JACO_VIEW_FOREACH_RECORD(view, "/subnet/", wire_subnet,
				 subnet) { /* /subnet/<deployment>/<network>/<host> */
		row = *out_n ? &rows[*out_n - 1] : NULL;
		if (!row || !jaco_str_eq(row->deployment, subnet->deployment) ||
		    !jaco_str_eq(row->network, subnet->network)) {
			row = JACO_ARENA_APPEND(arena, rows, *out_n);
			*row = (struct wire_scope_row){.scope = subnet->scope,
						       .deployment = subnet->deployment,
						       .network = subnet->network};
		}
		row->internal = row->internal || subnet->internal;
		add_subnet(arena, &row->subnets, subnet->host, subnet->cidr);
		add_subnet(arena, &row->subnets6, subnet->host, subnet->cidr6);
	}
	return rows;
}

static const char *find_shared(const struct jaco_view *view, const char *deployment,
			       const char *network)
{
	const struct wire_network *membership =
		jaco_records_membership(jaco_keys_find_deployment(view, deployment), network);

	return membership ? membership->shared : NULL;
}

/* A network that the files no longer have is a member until its last container has ended. */
static bool is_in_use(const struct jaco_view *view, const struct wire_scope_row *row,
		      struct jaco_arena *arena)
{
	const struct wire_replica_row *replicas;
	size_t n;

	if (jaco_records_network(jaco_keys_find_deployment(view, row->deployment), row->network))
		return true;
	replicas = jaco_report_replicas(view, row->deployment, NULL, arena, &n);
	for (size_t i = 0; i < n; i++)
		if (JACO_FIND(replicas[i].addresses.v, replicas[i].addresses.n, .network,
			      row->network))
			return true;
	return false;
}

/* Append @row, unless there is one of its deployment in its shared network.  The empty name stands
 * for any deployment. */
static void add_missing(struct wire_scope_row **rows, size_t *n, struct wire_scope_row row,
			struct jaco_arena *arena)
{
	for (size_t i = 0; i < *n; i++)
		if (jaco_str_eq((*rows)[i].shared, row.shared) &&
		    (!*row.deployment || jaco_str_eq((*rows)[i].deployment, row.deployment)))
			return;
	*JACO_ARENA_APPEND(arena, *rows, *n) = row;
}

static void list_members(struct wire_scope_row *row, const struct wire_scope_row *rows, size_t n,
			 struct jaco_arena *arena)
{
	for (size_t i = 0; row->shared && i < n && row->members.n < JACO_SERVICES_MAX; i++)
		if (jaco_str_eq(rows[i].shared, row->shared) && *rows[i].deployment)
			wire_strs_add(&row->members, rows[i].deployment, arena);
}

struct wire_scope_row *report_scopes(const struct jaco_view *view, const struct wire_strs *created,
				     struct jaco_arena *arena, size_t *out_n)
{
	struct wire_scope_row *rows = list_subnets(view, arena, out_n);

	for (size_t i = 0; i < *out_n; i++) {
		const char *shared = find_shared(view, rows[i].deployment, rows[i].network);

		rows[i].shared = shared && is_in_use(view, &rows[i], arena) ? shared : NULL;
	}
	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, deployment) {
		for (size_t i = 0; i < deployment->networks.n; i++) {
			const struct wire_network *network = &deployment->networks.v[i];
			struct wire_scope_row row = {.deployment = deployment->name,
						     .network = network->name,
						     .internal = network->internal,
						     .shared = network->shared};

			if (row.shared)
				add_missing(&rows, out_n, row, arena);
		}
	}
	for (size_t i = 0; i < created->n; i++) {
		struct wire_scope_row row = {
			.deployment = "", .network = created->v[i], .shared = created->v[i]};

		add_missing(&rows, out_n, row, arena);
	}
	for (size_t i = 0; i < *out_n; i++)
		list_members(&rows[i], rows, *out_n, arena);
	return rows;
}

/* --- exposure --- */

struct exposure {
	const struct jaco_view *view;
	struct jaco_arena *arena;
	struct jaco_ways ways;
	struct wire_exposure_row *rows;
	size_t n;
};

static void expose(struct exposure *e, const char *node, const char *kind, const char *what,
		   const char *to, const char *from)
{
	*JACO_ARENA_APPEND(e->arena, e->rows, e->n) = (struct wire_exposure_row){
		.node = node, .kind = kind, .what = what, .to = to, .from = from};
}

static const char *allowed_clients(const struct jaco_way *way, struct jaco_arena *arena)
{
	const struct wire_route *allow = way->rules[JACO_WAY_ALLOW];
	const struct wire_route *login = way->rules[JACO_WAY_LOGIN];
	const char *text = "everybody";

	for (size_t i = 0; allow && i < allow->allow.n; i++)
		text = i ? jaco_arena_printf(arena, "%s, %s", text, allow->allow.v[i])
			 : allow->allow.v[0];
	if (login && login->forward_auth)
		text = jaco_arena_printf(arena, "%s with a login at %s/%s", text,
					 login->forward_auth->deployment,
					 login->forward_auth->service);
	else if (login)
		text = jaco_arena_printf(arena, "%s with a password", text);
	if (way->rules[JACO_WAY_RATE])
		text = jaco_arena_printf(arena, "%s, at %s", text, way->rules[JACO_WAY_RATE]->rate);
	return way->route->maintenance ? "nobody: maintenance" : text;
}

static void expose_route(struct exposure *e, const char *node, const struct jaco_way *way)
{
	const struct wire_route *route = way->route;
	const char *what = jaco_arena_printf(e->arena, "%s://%s%s",
					     route->tls == JACO_TLS_OFF ? "http" : "https",
					     route->domain, way->path);
	const char *to = route->service ? jaco_arena_printf(e->arena, "%s/%s:%u", route->deployment,
							    route->service, route->port)
			 : route->redirect_to
				 ? jaco_arena_printf(e->arena, "redirect by %s", route->deployment)
				 : "the dashboard, with a token";

	expose(e, node, "route", what, to, allowed_clients(way, e->arena));
	if (route->canary_service)
		expose(e, node, "route", what,
		       jaco_arena_printf(e->arena, "%s/%s:%u", route->deployment,
					 route->canary_service, route->canary_port),
		       allowed_clients(way, e->arena));
}

static bool has_replica(const struct jaco_view *view, const char *deployment, const char *service,
			const char *node, struct jaco_arena *arena)
{
	size_t n;
	struct wire_replica_row *rows = jaco_report_replicas(view, deployment, service, arena, &n);

	return JACO_FIND(rows, n, .node, node);
}

static void expose_port_at(struct exposure *e, const char *node, const struct jaco_way *way,
			   const struct jaco_port *port, const char *at)
{
	expose(e, node, "port",
	       jaco_arena_printf(e->arena, strchr(at, ':') ? "[%s]:%s/%s" : "%s:%s/%s", at,
				 jaco_port_text(port->published, port->more, e->arena),
				 jaco_proto_name(port->proto)),
	       jaco_arena_printf(e->arena, "%s/%s:%s", way->deployment, way->service,
				 jaco_port_text(port->target, port->more, e->arena)),
	       way->is_closed                ? "nobody: password or maintenance"
	       : jaco_port_is_loopback(port) ? "this node"
					     : "everybody");
}

static void expose_port(struct exposure *e, const char *node, const struct jaco_way *way)
{
	const struct wire_tcproute *route = way->published;
	struct jaco_port port;

	(void)jaco_records_ports(route, &port);
	if (route->host_mode &&
	    !has_replica(e->view, way->deployment, way->service, node, e->arena))
		return;
	expose_port_at(e, node, way, &port, route->host_ip ? route->host_ip : "0.0.0.0");
	if (!route->host_ip && !route->ipv4_only)
		expose_port_at(e, node, way, &port, "::");
}

static void expose_way(struct exposure *e, const char *node, const struct jaco_way *way)
{
	const char *to =
		way->service ? jaco_arena_printf(e->arena, "%s/%s", way->deployment, way->service)
			     : NULL;

	switch (way->kind) {
	case JACO_WAY_ROUTE:
		expose_route(e, node, way);
		break;
	case JACO_WAY_PORT:
		expose_port(e, node, way);
		break;
	case JACO_WAY_HOST:
		if (has_replica(e->view, way->deployment, way->service, node, e->arena))
			expose(e, node, "host", "the ports that it opens", to,
			       "whom the host's firewall admits");
		break;
	case JACO_WAY_PROXY:
		if (jaco_str_eq(way->node, node))
			expose(e, node, "proxy", way->proxy ? way->proxy : "on port 80 or 443", to,
			       "whom that proxy admits");
		break;
	}
}

static const char *describe_other_names(const struct exposure *e)
{
	for (const struct jaco_way *way = e->ways.v; way < e->ways.v + e->ways.n; way++)
		if (way->kind == JACO_WAY_ROUTE && jaco_str_eq(way->route->domain, "*"))
			return "everyone: routes; * for other names and the node's address";
	return "everyone: routes; 404 for other names";
}

/* What a route or the lack of one answers at; published ports have rows of their own. */
static void expose_ingress(struct exposure *e, const char *node)
{
	const struct wire_obs_ingress *ingress =
		jaco_view_getf(e->view, "/obs/node/%s/ingress", node);

	for (size_t i = 0; ingress && i < ingress->listeners.n; i++) {
		const char *text = ingress->listeners.v[i];
		const char *colon = strrchr(text, ':');
		size_t at = colon ? jaco_view_lower(
					    e->view,
					    jaco_arena_printf(e->arena, "/tcproute/%s/", colon + 1))
				  : 0;

		if (colon && !strchr(colon, '-') &&
		    !jaco_view_below(e->view, at,
				     jaco_arena_printf(e->arena, "/tcproute/%s/", colon + 1)))
			expose(e, node, "ingress", jaco_arena_printf(e->arena, "%s/tcp", text),
			       "proxyd", describe_other_names(e));
	}
}

static void expose_public_zone(struct exposure *e, const char *node)
{
	const struct wire_cluster_domain *domain = jaco_keys_find_cluster_domain(e->view, "");
	const struct wire_obs_edge *edge = jaco_view_getf(e->view, "/obs/node/%s/edge", node);

	for (size_t i = 0; domain && edge && i < 2 * edge->listeners.n; i++)
		expose(e, node, "dns",
		       jaco_arena_printf(e->arena, "%s/%s", edge->listeners.v[i / 2],
					 i % 2 ? "tcp" : "udp"),
		       "dnsd", jaco_arena_printf(e->arena, "everyone: only %s", domain->name));
}

static void expose_subnet(struct exposure *e, const struct wire_subnet *subnet, const char *cidr)
{
	expose(e, subnet->host, "bridge",
	       jaco_arena_printf(e->arena, "%s %s", cidr, subnet->bridge),
	       jaco_arena_printf(e->arena, "%s/%s", subnet->deployment, subnet->network),
	       "its scope and the nodes");
}

static void expose_bridges(struct exposure *e, const char *node)
{
	JACO_VIEW_FOREACH_RECORD(e->view, "/subnet/", wire_subnet, subnet) {
		if (!jaco_str_eq(subnet->host, node))
			continue;
		expose_subnet(e, subnet, subnet->cidr);
		if (subnet->cidr6)
			expose_subnet(e, subnet, subnet->cidr6);
	}
}

struct wire_exposure_row *report_exposure(const struct jaco_view *view, struct jaco_arena *arena,
					  size_t *out_n)
{
	struct exposure e = {view, arena, jaco_ways_list(view, NULL, arena)};

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		expose_ingress(&e, node->host);
		for (size_t i = 0; i < e.ways.n; i++)
			expose_way(&e, node->host, &e.ways.v[i]);
		expose_public_zone(&e, node->host);
		expose_bridges(&e, node->host);
		for (size_t i = 0; i < node->wg_endpoints.n; i++)
			expose(&e, node->host, "peer",
			       jaco_arena_printf(arena, "%s/udp", node->wg_endpoints.v[i]),
			       "the mesh", "members' keys");
		if (node->peer_addr)
			expose(&e, node->host, "peer",
			       jaco_arena_printf(arena, "%s/tcp", node->peer_addr), "raftd",
			       "members' certificates, join tokens");
		if (node->api_addr)
			expose(&e, node->host, "api",
			       jaco_arena_printf(arena, "%s/tcp", node->api_addr), "raftd",
			       "operators' tokens");
	}
	*out_n = e.n;
	return e.rows;
}

/* --- names --- */

static void add_replica(const struct jaco_view *view, const struct wire_replica_row *row,
			struct jaco_arena *arena, struct report_end **ends, size_t *n)
{
	for (size_t i = 0; i < row->addresses.n; i++) {
		const struct wire_replica_address *at = &row->addresses.v[i];

		*JACO_ARENA_APPEND(arena, *ends, *n) = (struct report_end){
			.replica = row->id,
			.address = at->address,
			.address6 = at->address6,
			.deployment = row->deployment,
			.network = at->network,
			.shared = find_shared(view, row->deployment, at->network),
		};
	}
}

int report_ends(const struct jaco_view *view, const char *text, struct jaco_arena *arena,
		struct report_end **out, size_t *out_n, struct jaco_err *err)
{
	const char *slash = strchr(text, '/');
	struct wire_replica_row *rows;
	size_t n_rows;
	struct jaco_netmatch_ip ip;

	*out = NULL;
	*out_n = 0;
	if (jaco_netmatch_ip_parse(text, &ip)) {
		*out = jaco_arena_alloc(arena, sizeof(**out));
		(*out)[(*out_n)++] = (struct report_end){.address = text};
		return 0;
	}
	rows = jaco_report_replicas(view, NULL, NULL, arena, &n_rows);
	for (size_t i = 0; i < n_rows; i++) {
		bool is_service = slash && strlen(rows[i].deployment) == (size_t)(slash - text) &&
				  jaco_str_starts(text, rows[i].deployment) &&
				  jaco_str_eq(slash + 1, rows[i].service);

		if (is_service || jaco_str_eq(rows[i].id, text))
			add_replica(view, &rows[i], arena, out, out_n);
	}
	if (*out_n)
		return 0;
	return jaco_err_set(
		err, JACO_REPLICA_NOT_FOUND,
		"%s is not an address, a replica or a DEPLOYMENT/SERVICE with an address", text);
}

static bool is_same_scope(const struct report_end *a, const struct report_end *b)
{
	if (a->shared || b->shared)
		return jaco_str_eq(a->shared, b->shared);
	return jaco_str_eq(a->deployment, b->deployment) && jaco_str_eq(a->network, b->network);
}

bool report_is_likely(const struct report_end *from, const struct report_end *froms, size_t n_froms,
		      const struct report_end *to, const struct report_end *tos, size_t n_tos)
{
	if (!from->replica || !to->replica || is_same_scope(from, to))
		return true;
	for (size_t i = 0; i < n_froms; i++) {
		if (!jaco_str_eq(froms[i].replica, from->replica))
			continue;
		for (size_t k = 0; k < n_tos; k++)
			if (jaco_str_eq(tos[k].replica, to->replica) &&
			    is_same_scope(&froms[i], &tos[k]))
				return false;
	}
	return true;
}
