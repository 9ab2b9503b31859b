/* SPDX-License-Identifier: Apache-2.0
 *
 * edge.c - ranks the public addresses of the members, and keeps the best ones.
 *
 * From worst to least bad: the node is cut off from the majority, its ingress does not serve, its
 * HTTPS port fails, its HTTP port fails, it is leaving.  A failed probe counts only if that port
 * responds on some node, and if the witness reaches some address of that IP version. */
#include "libjaco/rules/edge.h"

#include <limits.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/rules/liveness.h"

/* Each penalty outweighs all smaller ones together. */
enum { EDGE_LEAVING = 1, EDGE_NO_HTTP = 2, EDGE_NO_HTTPS = 4, EDGE_DOWN = 8, EDGE_CUT_OFF = 16 };

void jaco_edge_read(const struct jaco_view *view, struct jaco_edge *out)
{
	out->n = 0;
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		struct jaco_edge_node one = {
			.node = node,
			.report = jaco_view_getf(view, "/obs/node/%s/edge", node->host),
			.is_lost = jaco_liveness_is_lost(view, node->host)};
		size_t at = out->n;

		if (at == JACO_NODES_MAX)
			break;
		one.is_witness = one.report && !one.is_lost;
		for (; at > 0 && out->v[at - 1].node->raft_id > node->raft_id; at--)
			out->v[at] = out->v[at - 1];
		out->v[at] = one;
		out->n++;
	}
}

bool jaco_edge_is_leaving(const struct wire_node *node)
{
	return node->absent || node->intent == JACO_NODE_INTENT_DRAINING ||
	       (node->intent == JACO_NODE_INTENT_CORDONED && node->drain_started);
}

static bool edge_is_ipv6(const char *address)
{
	return strchr(address, ':') != NULL;
}

/* Some routers do not forward connections from inside to a public address. */
static bool edge_reaches_family(const struct wire_obs_edge *report, const char *address)
{
	for (size_t i = 0; i < report->probes.n; i++)
		if (report->probes.v[i].open &&
		    edge_is_ipv6(report->probes.v[i].address) == edge_is_ipv6(address))
			return true;
	return false;
}

/* If @address is NULL, the best result of any address. */
static enum jaco_edge_port edge_gather(const struct jaco_edge *edge, const char *address,
				       uint32_t port, bool is_udp)
{
	enum jaco_edge_port found = JACO_EDGE_UNKNOWN;

	for (size_t i = 0; i < edge->n; i++) {
		const struct wire_obs_edge *report = edge->v[i].report;

		for (size_t k = 0; edge->v[i].is_witness && k < report->probes.n; k++) {
			const struct wire_edge_probe *probe = &report->probes.v[k];

			if (probe->port != port || probe->udp != is_udp ||
			    (address && !jaco_str_eq(probe->address, address)))
				continue;
			if (probe->open)
				return JACO_EDGE_OPEN;
			if (found != JACO_EDGE_BLOCKED &&
			    edge_reaches_family(report, probe->address))
				found = probe->lasting ? JACO_EDGE_BLOCKED : JACO_EDGE_FAILING;
		}
	}
	return found;
}

/* A port that responds nowhere is closed on purpose, or is filtered on the way out. */
enum jaco_edge_port jaco_edge_port(const struct jaco_edge *edge, const char *address, uint32_t port,
				   bool is_udp)
{
	return edge_gather(edge, NULL, port, is_udp) == JACO_EDGE_OPEN
		       ? edge_gather(edge, address, port, is_udp)
		       : JACO_EDGE_UNKNOWN;
}

static bool edge_is_failing(const struct jaco_edge *edge, const char *address, uint32_t port)
{
	enum jaco_edge_port state = jaco_edge_port(edge, address, port, false);

	return state == JACO_EDGE_FAILING || state == JACO_EDGE_BLOCKED;
}

static bool edge_responds(const struct jaco_edge *edge, const struct wire_obs_edge *report)
{
	for (size_t i = 0; report && i < report->addresses.n; i++)
		if (jaco_edge_port(edge, report->addresses.v[i],
				   report->https_port ? report->https_port : report->http_port,
				   false) == JACO_EDGE_OPEN)
			return true;
	return false;
}

/* If most members are lost but still respond in public, the services run on their side. */
static bool edge_is_outnumbered(const struct jaco_edge *edge)
{
	size_t n = 0;

	for (size_t i = 0; i < edge->n; i++)
		n += edge->v[i].is_lost && edge_responds(edge, edge->v[i].report);
	return 2 * n > edge->n;
}

static unsigned edge_penalty(const struct jaco_edge *edge, const struct jaco_edge_node *one,
			     const char *address, bool is_outnumbered)
{
	return (one->is_lost != is_outnumbered ? EDGE_CUT_OFF : 0) |
	       (one->report->serving ? 0 : EDGE_DOWN) |
	       (edge_is_failing(edge, address, one->report->https_port) ? EDGE_NO_HTTPS : 0) |
	       (edge_is_failing(edge, address, one->report->http_port) ? EDGE_NO_HTTP : 0) |
	       (jaco_edge_is_leaving(one->node) ? EDGE_LEAVING : 0);
}

/* Append the best addresses of a family, unless their penalty exceeds @best.  Returns it. */
static unsigned edge_add_best(const struct jaco_edge *edge, bool is_ipv6, unsigned best,
			      struct wire_strs *out)
{
	bool is_outnumbered = edge_is_outnumbered(edge);
	size_t first = out->n;

	for (size_t i = 0; i < edge->n; i++)
		for (size_t k = 0; edge->v[i].report && k < edge->v[i].report->addresses.n; k++) {
			const char *address = edge->v[i].report->addresses.v[k];
			unsigned penalty;

			if (edge_is_ipv6(address) != is_ipv6)
				continue;
			penalty = edge_penalty(edge, &edge->v[i], address, is_outnumbered);
			if (penalty < best) {
				best = penalty;
				out->n = first;
			}
			if (penalty == best && !wire_strs_has(out, address))
				out->v[out->n++] = address;
		}
	return best;
}

struct wire_strs jaco_edge_answer(const struct jaco_edge *edge, struct jaco_arena *arena)
{
	struct wire_strs out = {.v = jaco_arena_alloc_n(arena, 2 * edge->n + 1, sizeof(*out.v))};

	(void)edge_add_best(edge, true, edge_add_best(edge, false, UINT_MAX, &out), &out);
	return out;
}
