/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_network.c - detects problems with a node's firewall, mesh, DNS and ingress ports.
 * report_ingress.c covers the ports that deployments publish. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

#define LOST_MS 15000 /* a new peer needs a few seconds for its first handshake */

static void network_check_isolation(struct jaco_conditions *list, const char *host,
				    const struct wire_obs_firewall *firewall)
{
	struct jaco_conditions_item *one;

	if (firewall->ready)
		return;
	one = jaco_conditions_item_add(list,
				       firewall->code ? JACO_CONDITIONS_NOT_ISOLATED
						      : JACO_CONDITIONS_ISOLATION_PENDING,
				       host, NULL, firewall->message, firewall->since);
	if (firewall->code)
		one->code = firewall->code;
}

/* Add a port that the host's firewall blocks.  Clients get no response, although every daemon is
 * healthy. */
static void network_add_closed_port(struct jaco_conditions *list, const char *host,
				    const struct wire_port_problem *port, bool is_limited)
{
	bool is_web = port->port == 80 || port->port == 443;
	enum jaco_conditions_id id = is_limited ? JACO_CONDITIONS_PORT_LIMITED
				     : is_web   ? JACO_CONDITIONS_HTTP_PORT_CLOSED
						: JACO_CONDITIONS_PORT_CLOSED;
	const char *name = jaco_arena_printf(
		list->arena, "%s port %s", port->protocol == JACO_PROTOCOL_UDP ? "UDP" : "TCP",
		jaco_report_port_number(port->port, port->last, list->arena));
	struct jaco_conditions_item *one =
		jaco_conditions_item_report(list, id, host, name, port->message, port->fault);

	one->port = port->port;
}

static void network_check_firewall(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_firewall *firewall =
		jaco_liveness_topic(list->view, host, "firewall");

	if (!firewall)
		return;
	network_check_isolation(list, host, firewall);
	if (firewall->refusal)
		(void)jaco_conditions_item_report(list, JACO_CONDITIONS_HOST_RULES, host, NULL,
						  firewall->refusal, firewall->refusal_fault);
	if (firewall->obstacle)
		(void)jaco_conditions_item_report(list, JACO_CONDITIONS_HOST_SETTING, host, NULL,
						  firewall->obstacle, firewall->obstacle_fault);
	if (firewall->flushed)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_HOST_FLUSHED, host, NULL, NULL,
					       0);
	for (size_t i = 0; i < firewall->closed.n; i++)
		network_add_closed_port(list, host, &firewall->closed.v[i], false);
	for (size_t i = 0; i < firewall->limited.n; i++)
		network_add_closed_port(list, host, &firewall->limited.v[i], true);
}

static bool network_sees_loss(const struct jaco_view *view, const char *host, const char *peer)
{
	const struct wire_obs_mesh *mesh = jaco_liveness_topic(view, host, "mesh");

	for (size_t i = 0; mesh && i < mesh->peers.n; i++)
		if (jaco_str_eq(mesh->peers.v[i].host, peer))
			return mesh->peers.v[i].lossy && mesh->peers.v[i].hears;
	return false;
}

/* Both ends measure the round trip, so only one of them reports it. */
static void network_check_loss(struct jaco_conditions *list, const char *host,
			       const struct wire_obs_peer *peer)
{
	if (!peer->lossy || !peer->hears || jaco_liveness_is_lost(list->view, peer->host) ||
	    (strcmp(host, peer->host) > 0 && network_sees_loss(list->view, peer->host, host)))
		return;
	(void)jaco_conditions_item_add(
		list, JACO_CONDITIONS_MESH_LOSSY, host, peer->host,
		jaco_arena_printf(list->arena, "%u %% packet loss", peer->loss_permille / 10), 0);
}

/* If gossip over TCP reaches a peer but WireGuard does not, UDP is blocked. */
static void network_check_mesh(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_mesh *mesh = jaco_liveness_topic(list->view, host, "mesh");
	int64_t before = jaco_time_wall_ms() - LOST_MS;

	if (mesh && !jaco_str_eq(mesh->state, "ready"))
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_MESH_DOWN, host, NULL,
					       mesh->message, 0);
	for (size_t i = 0; mesh && i < mesh->peers.n; i++) {
		const struct wire_obs_peer *peer = &mesh->peers.v[i];
		uint64_t since = peer->silent ? peer->silent : peer->heard;
		const char *port = peer->endpoint ? strrchr(peer->endpoint, ':') : NULL;

		network_check_loss(list, host, peer);
		if (peer->hears || (!peer->heard && (int64_t)since >= before) ||
		    jaco_liveness_is_lost(list->view, peer->host))
			continue;
		if (peer->relay)
			(void)jaco_conditions_item_add(list, JACO_CONDITIONS_MESH_RELAYED, host,
						       peer->host, peer->relay, since);
		else
			(void)jaco_conditions_item_add(
				list, JACO_CONDITIONS_MESH_LOST, host, peer->host,
				port ? jaco_arena_printf(list->arena, "port %s", port + 1)
				     : "packets",
				since);
	}
}

static bool network_is_published(const struct jaco_view *view, const struct wire_port_problem *port)
{
	struct jaco_port published;

	JACO_VIEW_FOREACH_RECORD(view, "/tcproute/", wire_tcproute, route)
		if (jaco_records_ports(route, &published) && route->protocol == port->protocol &&
		    port->port >= published.published &&
		    port->port <= (uint32_t)published.published + published.more)
			return true;
	return false;
}

/* Note the connections that the previous proxyd still serves after a restart. */
static void network_note_finishing(struct jaco_conditions *list, const char *host,
				   const struct wire_obs_ingress *ingress)
{
	uint32_t n = 0;
	uint64_t until = 0;
	char when[JACO_RFC3339_BYTES];

	for (size_t i = 0; i < ingress->finishing.n; i++) {
		n += ingress->finishing.v[i].connections;
		until = JACO_MAX(until, ingress->finishing.v[i].until);
	}
	if (n == 0)
		return;
	jaco_rfc3339_render(when, (int64_t)until);
	(void)jaco_conditions_item_add(
		list, JACO_CONDITIONS_INGRESS_FINISHING, host,
		jaco_arena_printf(list->arena, "%u connection%s", n, JACO_PLURAL(n)),
		jaco_arena_printf(list->arena,
				  "jaco-proxyd was restarted, they will be closed by %s", when),
		0);
}

/* Another web server has both ports, which is one fault.  True if a condition now names @port. */
static bool network_join_taken(struct jaco_conditions *list, const char *host,
			       const struct wire_port_problem *port)
{
	for (struct jaco_conditions_item *one = list->v; one && one < list->v + list->n; one++) {
		if (one->id != JACO_CONDITIONS_HTTP_PORT_TAKEN || !jaco_str_eq(one->host, host) ||
		    !jaco_str_eq(one->code, "port_in_use") || !jaco_str_eq(port->code, one->code))
			continue;
		if (one->port != port->port)
			one->effect = jaco_arena_printf(list->arena,
							"%s serves no requests on port %u or %u",
							host, one->port, port->port);
		return true;
	}
	return false;
}

static const char *network_describe_problem(const struct wire_port_problem *port)
{
	if (port->kept)
		return "it is kept for another program, which has stopped";
	return jaco_str_eq(port->code, "port_in_use") ? "another program uses it" : port->message;
}

static void network_check_ingress(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_ingress *ingress = jaco_liveness_topic(list->view, host, "ingress");
	const struct wire_obs_requests *report = jaco_liveness_topic(list->view, host, "requests");

	if (report && report->file_limit)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_INGRESS_FILES, host, NULL,
					       JACO_FAULTS_NUMBER(report->file_limit), 0);
	for (size_t i = 0; ingress && i < ingress->problems.n; i++) {
		const struct wire_port_problem *port = &ingress->problems.v[i];
		struct jaco_conditions_item *one;

		if (network_is_published(list->view, port) || network_join_taken(list, host, port))
			continue;
		one = jaco_conditions_item_add(list, JACO_CONDITIONS_HTTP_PORT_TAKEN, host,
					       jaco_report_port_number(port->port, 0, list->arena),
					       network_describe_problem(port), 0);
		one->code = port->code;
		one->port = port->port;
	}
	if (ingress)
		network_note_finishing(list, host, ingress);
	if (ingress && ingress->message)
		(void)jaco_conditions_item_report(list, JACO_CONDITIONS_INGRESS_DEGRADED, host,
						  NULL, ingress->message, ingress->fault);
}

void jaco_conditions_network_add(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_dns *dns = jaco_liveness_topic(list->view, host, "dns");
	const struct wire_obs_addresses *addresses =
		jaco_liveness_topic(list->view, host, "addresses");

	network_check_firewall(list, host);
	network_check_mesh(list, host);
	network_check_ingress(list, host);
	if (dns && dns->message)
		(void)jaco_conditions_item_report(list, JACO_CONDITIONS_DNS_DEGRADED, host, NULL,
						  dns->message, dns->fault);
	if (addresses)
		(void)jaco_conditions_item_report(list, JACO_CONDITIONS_ADDRESS_CLASH, host, NULL,
						  addresses->message, addresses->fault);
}
