/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_silent.c - detects the faults of healthy replicas that no HTTP request shows: a
 * published port that no longer answers, and a name that a replica keeps asking for in vain. */
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/status/explain/needs.h"
#include "libjaco/wire/records.h"

#define BOUNCES_MIN 3     /* fewer refused datagrams are strays */
#define ASKING_MS   15000 /* earlier queries may be those of the address's previous container */

struct silent {
	struct jaco_conditions *list;
	const struct wire_deployment *record;
	const struct wire_service *service;
	const struct wire_replica_row *row;
	const struct wire_obs_gen *seen;
};

/* One replica stands for all.  The fault takes its cause and remedy from @chain. */
static void silent_add(const struct silent *s, enum jaco_conditions_id id, const char *name,
		       const struct chain *chain, bool is_note)
{
	struct jaco_conditions_item *one = NULL;

	for (size_t i = 0; i < s->list->n; i++) {
		struct jaco_conditions_item *other = &s->list->v[i];

		if (other->id == id && jaco_str_eq(other->name, name))
			one = other;
		else if (other->id == JACO_CONDITIONS_REQUESTS &&
			 jaco_str_eq(other->cause, chain->v[0].what))
			return;
	}
	if (one && (is_note || !one->is_note))
		return;
	if (!one)
		one = jaco_conditions_item_add(s->list, id, NULL, name, NULL, 0);
	one->cause = chain->v[0].what;
	one->code = chain->code;
	one->remedy = chain->remedy;
	one->deployment = s->record->name;
	one->is_note = is_note;
	if (!is_note)
		chain_add_rollback(&one->remedy, chain->view, s->record, s->service->name,
				   chain->arena);
}

static struct chain silent_begin(const struct silent *s)
{
	struct chain chain = chain_begin(s->list->view, s->list->facts, s->list->arena);

	chain.deployment = s->record->name;
	return chain;
}

/* --- ports --- */

/* The published port that leads to @port of the service, or to any if that is NULL; or NULL. */
static const struct wire_tcproute *silent_find_published(const struct silent *s,
							 const struct wire_opened_port *port)
{
	JACO_VIEW_FOREACH_RECORD(s->list->view, "/tcproute/", wire_tcproute, route)
		if (jaco_str_eq(route->deployment, s->record->name) &&
		    jaco_str_eq(route->service, s->service->name) &&
		    (!port ||
		     (route->target_port == port->port && route->protocol == port->protocol)))
			return route;
	return NULL;
}

static uint64_t silent_count_bounces(const struct silent *s, uint32_t port)
{
	uint64_t n = 0;

	JACO_VIEW_FOREACH_RECORD(s->list->view, "/node/", wire_node, node) {
		const struct wire_obs_requests *report =
			jaco_liveness_topic(s->list->view, node->host, "requests");

		for (size_t i = 0; report && i < report->replicas.n; i++) {
			const struct wire_replica_requests *one = &report->replicas.v[i];

			if (one->sample && one->port == port &&
			    one->generation == s->row->generation &&
			    jaco_str_eq(one->replica, s->row->id))
				n += one->sample->bounced;
		}
	}
	return n;
}

static const struct wire_obs_gen *silent_find_serving(const struct jaco_view *view,
						      const struct wire_replica_row *row)
{
	const struct wire_replica_gen gen = {.generation = row->generation, .host = row->node};

	return row->healthy && !jaco_liveness_is_lost(view, row->node)
		       ? jaco_view_seen(view, row->id, &gen)
		       : NULL;
}

/* Do clients notice that @port is closed?  The ingress prefers the replicas that have it open.
 * Refused TCP connections are failing requests, which have their own alarm. */
static bool silent_loses_datagrams(const struct silent *s, const struct wire_opened_port *port)
{
	size_t n;
	const struct wire_replica_row *rows = jaco_report_replicas(
		s->list->view, s->record->name, s->service->name, s->list->arena, &n);

	for (size_t i = 0; i < n; i++) {
		const struct wire_obs_gen *seen = silent_find_serving(s->list->view, &rows[i]);

		for (size_t k = 0; seen && k < seen->ports.n; k++)
			if (seen->ports.v[k].port == port->port &&
			    seen->ports.v[k].protocol == port->protocol && !seen->ports.v[k].closed)
				return false;
	}
	return port->protocol == JACO_PROTOCOL_UDP &&
	       silent_count_bounces(s, port->port) >= BOUNCES_MIN;
}

static void silent_check_port(const struct silent *s, const struct wire_opened_port *port)
{
	const struct wire_tcproute *route = silent_find_published(s, port);
	bool is_udp = port->protocol == JACO_PROTOCOL_UDP;
	struct chain chain = silent_begin(s);

	if (!route)
		return;
	if (port->closed) {
		chain_add(&chain, 0, "%s does not listen on port %u", s->row->id, port->port);
		chain_remedy(
			&chain, "port_silent",
			"`jaco logs %s` may show why; make %s listen on 0.0.0.0:%u or correct its "
			"ports:, then run `jaco apply`",
			s->row->id, s->service->name, port->port);
	} else {
		chain_add(&chain, 0, "%s pile up at port %u of %s",
			  is_udp ? "unread datagrams" : "waiting connections", port->port,
			  s->row->id);
		chain_remedy(
			&chain, "port_silent",
			"`jaco logs %s` may show why; `jaco restart %s/%s` starts it again, but "
			"ends its work in progress",
			s->row->id, s->record->name, s->service->name);
	}
	silent_add(s, JACO_CONDITIONS_PORT_SILENT,
		   jaco_arena_printf(chain.arena, "%s port %u of %s/%s", is_udp ? "UDP" : "TCP",
				     route->port, s->record->name, s->service->name),
		   &chain, port->closed && !silent_loses_datagrams(s, port));
}

/* --- names --- */

/* A server may do without a name, as a monitor does without one of its targets.  If it cannot, its
 * requests show that. */
static bool silent_is_worker(const struct silent *s)
{
	JACO_VIEW_FOREACH_RECORD(s->list->view, "/route/", wire_route, route)
		if (jaco_str_eq(route->deployment, s->record->name) &&
		    jaco_str_eq(route->service, s->service->name))
			return false;
	return !s->service->expose.n && !s->seen->image_port && !silent_find_published(s, NULL);
}

static void silent_check_query(const struct silent *s, const struct wire_unknown_name *query)
{
	struct chain chain = silent_begin(s);

	if (query->repeated >= s->seen->started + ASKING_MS &&
	    jaco_needs_explain_query(&chain, s->row, query))
		silent_add(
			s, JACO_CONDITIONS_NAME_LOST,
			jaco_arena_printf(chain.arena, "%s/%s", s->record->name, s->service->name),
			&chain, !jaco_str_eq(chain.code, "name_removed") || !silent_is_worker(s));
}

/* --- replicas --- */

/* A container of the previous release is about to be replaced. */
static void silent_check_replica(struct silent *s)
{
	const struct jaco_view *view = s->list->view;
	const struct wire_unknown_name *query;

	s->service = jaco_records_service(s->record, s->row->service);
	s->seen = silent_find_serving(view, s->row);
	if (!s->seen || !s->service || s->service->job ||
	    !jaco_str_eq(s->row->spec_hash, s->service->spec_hash))
		return;
	for (size_t i = 0; i < s->seen->ports.n; i++)
		if (s->seen->ports.v[i].closed || s->seen->ports.v[i].stuck)
			silent_check_port(s, &s->seen->ports.v[i]);
	for (size_t at = 0; (query = jaco_needs_next_query(view, s->row, &at));)
		silent_check_query(s, query);
}

void jaco_conditions_silent_add(struct jaco_conditions *list, const struct wire_deployment *record,
				const char *service)
{
	size_t n;
	const struct wire_replica_row *rows =
		jaco_report_replicas(list->view, record->name, service, list->arena, &n);

	for (size_t i = 0; i < n && !record->stopped && !record->deleting; i++)
		silent_check_replica(
			&(struct silent){.list = list, .record = record, .row = &rows[i]});
}

bool chain_silent(struct chain *chain, const struct wire_deployment *record, const char *service)
{
	struct jaco_conditions list = chain_conditions(chain);

	jaco_conditions_silent_add(&list, record, service);
	for (size_t i = 0; i < list.n; i++)
		if (!list.v[i].is_note) {
			chain_condition(chain, &list.v[i]);
			return true;
		}
	return false;
}
