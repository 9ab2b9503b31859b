/* SPDX-License-Identifier: Apache-2.0
 *
 * explain.c - resolves a name to an object and dispatches to the explainer for its kind. */
#include "libjaco/status/explain/explain.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/status/explain/explain_chain.h"
#include "libjaco/wire/records.h"

struct query {
	const struct jaco_view *view;
	const struct jaco_facts *facts;
	struct jaco_arena *arena;
	const char *name;
	struct wire_explanation *out;
};

/* Fills q->out.  False: no object of this kind has that name. */
typedef bool explain_fn(const struct query *q, struct jaco_err *err);

static size_t explain_count_ready(const struct query *q, const struct wire_deployment *record,
				  const char *service)
{
	size_t ready = 0;

	for (size_t i = 0; i < record->services.n; i++)
		if (!service || jaco_str_eq(record->services.v[i].name, service))
			ready += jaco_report_service(q->view, record->name, &record->services.v[i],
						     q->arena)
					 .ready;
	return ready;
}

static bool explain_is_job(const struct query *q, const char *deployment, const char *service)
{
	const struct wire_service *record = chain_find_service(q->view, deployment, service);

	return record && record->job;
}

/* Explain a run in progress that waits for a node, an image or its start; else a skipped run. */
static void explain_current_run(struct chain *chain, const char *deployment, const char *job)
{
	const char *id = explain_job_run(chain, deployment, job), *next;
	size_t n;
	struct wire_replica_row *rows =
		jaco_report_replicas(chain->view, deployment, job, chain->arena, &n);

	for (size_t i = 0; id && i < n; i++) {
		if (!jaco_str_eq(rows[i].id, id) || rows[i].state == JACO_REPLICA_RUNNING ||
		    rows[i].state == JACO_REPLICA_COMPLETED)
			continue;
		next = chain_replica(chain, &rows[i]);
		if (next)
			(void)chain_service(chain, deployment, next);
		return;
	}
	chain_skipped(chain, deployment, job);
}

static bool explain_is_global(const struct query *q, const char *deployment, const char *service)
{
	const struct wire_service *record = chain_find_service(q->view, deployment, service);

	return record && record->placement == JACO_PLACE_GLOBAL;
}

/* Add overloaded nodes, which explain why replicas are on fewer nodes than expected. */
static void explain_add_overloaded(const struct query *q)
{
	struct jaco_conditions list = {.view = q->view, .arena = q->arena};

	JACO_VIEW_FOREACH_RECORD(q->view, "/node/", wire_node, node)
		jaco_conditions_overload_add(&list, node->host);
	for (size_t i = 0; i < list.n && q->out->chain.n < CHAIN_LINKS_MAX; i++) {
		struct wire_explain_link *link = &q->out->chain.v[q->out->chain.n++];

		*link = (struct wire_explain_link){
			.what = jaco_conditions_item_what(&list.v[i], q->arena)};
		JACO_SET(link, explain_link, since, list.v[i].since);
	}
}

/* jaco status sends its readers here for any alarm of the deployment. */
static void explain_add_alarm(struct chain *chain, const struct wire_deployment *record)
{
	struct jaco_conditions list = chain_conditions(chain);

	jaco_conditions_deployment_add(&list, record);
	for (size_t i = 0; i < list.n && chain->n == 0; i++)
		if (jaco_conditions_item_needs_action(&list.v[i]))
			chain_condition(chain, &list.v[i]);
}

static bool explain_as_deployment(const struct query *q, struct jaco_err *err)
{
	const char *slash = strchr(q->name, '/');
	const char *service = slash ? slash + 1 : NULL;
	const char *name =
		slash ? jaco_arena_strndup(q->arena, q->name, (size_t)(slash - q->name)) : q->name;
	const struct wire_deployment *record = jaco_keys_find_deployment(q->view, name);
	struct chain chain = chain_begin(q->view, q->facts, q->arena);
	size_t ready;

	if (!record || (service && jaco_report_find(q->view, name, service, err) < 0))
		return false;
	chain.deployment = name;
	if (!record->deleting && explain_is_job(q, name, service)) {
		if (!chain_job(&chain, name, service))
			explain_current_run(&chain, name, service);
		*q->out = chain_finish(&chain, jaco_arena_printf(q->arena, "job %s", q->name),
				       explain_job_well(&chain, name, service));
		return true;
	}
	if (!chain_requests(&chain, name, service, NULL) && !chain_silent(&chain, record, service))
		(void)(!service || record->deleting ? chain_deployment(&chain, record)
						    : chain_service(&chain, name, service));
	if (!service && chain.n == 0)
		explain_add_alarm(&chain, record);
	ready = explain_count_ready(q, record, service);
	*q->out = chain_finish(
		&chain, jaco_arena_printf(q->arena, "deployment %s", q->name),
		service && jaco_report_asleep(q->view, name, service)
			? jaco_arena_printf(q->arena, "%s is stopped until the next request",
					    q->name)
			: jaco_arena_printf(q->arena, "%s is up to date: %zu replica%s running",
					    q->name, ready, JACO_PLURAL(ready)));
	if (q->out->well && ready && !explain_is_global(q, name, service))
		explain_add_overloaded(q);
	return true;
}

/* While one generation replaces another, explain the unhealthy one, or else the newer one. */
static bool explain_as_replica(const struct query *q, struct jaco_err *err)
{
	struct chain chain = chain_begin(q->view, q->facts, q->arena);
	const struct wire_replica_row *found = NULL;
	struct wire_replica_row *rows;
	const char *next;
	size_t n;

	rows = jaco_report_replicas(q->view, NULL, NULL, q->arena, &n);
	for (size_t i = 0; i < n; i++)
		if (jaco_str_eq(rows[i].id, q->name) && (!found || jaco_report_is_ready(found)))
			found = &rows[i];
	if (!found)
		return false;
	chain.deployment = found->deployment;
	next = jaco_report_is_ready(found) ? NULL : chain_replica(&chain, found);
	if (next)
		(void)chain_service(&chain, found->deployment, next);
	*q->out = chain_finish(&chain, jaco_arena_printf(q->arena, "replica %s", found->id),
			       jaco_arena_printf(q->arena, "%s is %s on %s", found->id,
						 jaco_report_state(found, q->arena), found->node));
	return true;
}

static bool explain_as_node(const struct query *q, struct jaco_err *err)
{
	struct jaco_conditions list = {.view = q->view, .facts = q->facts, .arena = q->arena};
	struct chain chain = chain_begin(q->view, q->facts, q->arena);
	const struct wire_node *node = jaco_keys_find_node(q->view, q->name);
	const struct wire_obs_engine *engine = jaco_liveness_topic(q->view, q->name, "engine");

	if (!node)
		return false;
	jaco_conditions_node_add(&list, q->name);
	if (list.n)
		chain_condition(&chain, &list.v[0]);
	*q->out = chain_finish(&chain, jaco_arena_printf(q->arena, "node %s", q->name),
			       jaco_arena_printf(q->arena, "%s is ready%s%s %s", q->name,
						 engine && engine->kind ? ": " : "",
						 engine && engine->kind ? engine->kind : "",
						 engine && engine->version ? engine->version : ""));
	return true;
}

/* Find the route with the longest matching path.  An exact domain wins over a wildcard. */
static const struct wire_route *explain_find_route(const struct query *q)
{
	size_t n = strcspn(q->name, "/");
	const char *domain = jaco_arena_strndup(q->arena, q->name, n);
	const char *path = q->name[n] ? q->name + n : "/";
	const struct wire_route *found = NULL;

	/* try the exact name, then wildcards for ever shorter suffixes, and finally "*" */
	for (const char *at = domain; at && !found; at = *at ? strchrnul(at + 1, '.') : NULL) {
		JACO_VIEW_FOREACH_RECORD(q->view, "/route/", wire_route, route) {
			bool is_match = at == domain
						? jaco_str_eq_nocase(route->domain, domain)
						: route->domain[0] == '*' &&
							  jaco_str_eq_nocase(route->domain + 1, at);

			if (is_match && jaco_str_starts(path, route->path) &&
			    (!found || strlen(route->path) > strlen(found->path)))
				found = route;
		}
	}
	return found;
}

static bool explain_as_route(const struct query *q, struct jaco_err *err)
{
	struct chain chain = chain_begin(q->view, q->facts, q->arena);
	const struct wire_route *route = explain_find_route(q);

	if (route)
		*q->out = explain_route(&chain, route);
	return route != NULL;
}

static bool explain_as_cert(const struct query *q, struct jaco_err *err)
{
	struct chain chain = chain_begin(q->view, q->facts, q->arena);
	const struct wire_route *route = explain_find_route(q);
	struct wire_route mounted = {.domain = q->name, .tls = JACO_TLS_AUTO};

	JACO_VIEW_FOREACH_RECORD(q->view, "/deployment/", wire_deployment, deployment) {
		if (!jaco_records_cert_use(deployment, q->name))
			continue;
		mounted.deployment = deployment->name;
		route = &mounted;
	}
	if (route)
		*q->out = explain_cert(&chain, route->domain, route);
	return route != NULL;
}

static const struct {
	const char *word;
	explain_fn *explain;
	enum jaco_code missing;
} kinds[] = {
	[JACO_EXPLAIN_DEPLOYMENT] = {"deployment", explain_as_deployment,
				     JACO_DEPLOYMENT_NOT_FOUND},
	[JACO_EXPLAIN_REPLICA] = {"replica", explain_as_replica, JACO_REPLICA_NOT_FOUND},
	[JACO_EXPLAIN_NODE] = {"node", explain_as_node, JACO_NODE_NOT_FOUND},
	[JACO_EXPLAIN_ROUTE] = {"route", explain_as_route, JACO_ROUTE_NOT_FOUND},
	[JACO_EXPLAIN_CERT] = {"cert", explain_as_cert, JACO_ROUTE_NOT_FOUND},
};

enum jaco_explain_kind jaco_explain_kind_find(const char *word)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(kinds); i++)
		if (jaco_str_eq(kinds[i].word, word))
			return (enum jaco_explain_kind)i;
	return JACO_EXPLAIN_ANY;
}

int jaco_explain_name(const struct jaco_view *view, const struct jaco_facts *facts,
		      enum jaco_explain_kind kind, const char *name, struct jaco_arena *arena,
		      struct wire_explanation *out, struct jaco_err *err)
{
	struct query q = {view, facts, arena, name, out};
	struct jaco_err why = JACO_ERR_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(kinds); i++)
		if ((kind == JACO_EXPLAIN_ANY || kind == (enum jaco_explain_kind)i) &&
		    kinds[i].explain(&q, &why))
			return 0;
	if (why.code) {
		*err = why;
		return -(int)err->code;
	}
	if (kind != JACO_EXPLAIN_ANY)
		return jaco_err_set(err, kinds[kind].missing, "there is no %s %s",
				    kind == JACO_EXPLAIN_CERT ? "route for" : kinds[kind].word,
				    name);
	return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND,
			    "there is no deployment, service, replica, node or domain %s", name);
}

struct wire_explanation *jaco_explain_all(const struct jaco_view *view,
					  const struct jaco_facts *facts, struct jaco_arena *arena,
					  size_t *out_n)
{
	static const char *const prefixes[] = {"/node/", "/deployment/"};
	static explain_fn *const explain[] = {explain_as_node, explain_as_deployment};
	struct wire_explanation *all = NULL, one;
	const struct jaco_view_entry *entry;

	*out_n = 0;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(prefixes); i++) {
		JACO_VIEW_FOREACH(view, prefixes[i], entry) {
			struct query q = {view, facts, arena, entry->key + strlen(prefixes[i]),
					  &one};

			if (!explain[i](&q, NULL) || one.well)
				continue;
			*JACO_ARENA_APPEND(arena, all, *out_n) = one;
		}
	}
	return all;
}
