/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/routes/exposure.h"

#include "libjaco/api/deployment.h"
#include "libjaco/status/report/changes.h"
#include "libjaco/wire/records.h"

#define NAMES_WIDTH 300

static struct jaco_ways exposure_list_own(const struct api_facts *facts, const char *deployment,
					  const struct jaco_ways_change *change)
{
	struct jaco_ways ways = jaco_ways_list(facts->view, change, facts->arena);
	size_t n = 0;

	for (size_t i = 0; i < ways.n; i++)
		if (jaco_str_eq(ways.v[i].deployment, deployment))
			ways.v[n++] = ways.v[i];
	return (struct jaco_ways){ways.v, n};
}

static int exposure_refuse_proxy(const struct jaco_way *way, const char *rule, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_CONFLICT,
			    "%s would not hold: the proxy %.64s on %s reaches %s/%s without JACO's "
			    "ingress. Set it in that proxy. Or stop the proxy, and run: jaco node "
			    "take-ports %s",
			    rule, way->proxy ? way->proxy : "with port 80 or 443", way->node,
			    way->deployment, way->service, way->node);
}

/* --- an apply --- */

/* The routes that jaco import has written repeat the old proxy's own rules. */
static bool exposure_is_new_rule(const struct jaco_ways *before, const struct jaco_way *way)
{
	const struct wire_route *own = way->route;
	bool has_login = own->forward_auth || (own->basic_auth.n > 0 && !own->password);
	bool has_maintenance = own->maintenance && !own->probed, has_allow = own->allow.n > 0;

	for (size_t i = 0; i < before->n; i++) {
		const struct jaco_way *old = &before->v[i];

		if (old->kind != JACO_WAY_ROUTE || !jaco_str_eq(old->service, way->service) ||
		    !jaco_str_eq(old->path, way->path))
			continue;
		has_login &= !old->rules[JACO_WAY_LOGIN];
		has_allow &= !old->rules[JACO_WAY_ALLOW];
		has_maintenance &= !old->route->maintenance;
	}
	return has_login || has_allow || has_maintenance;
}

static int exposure_check_proxy(const struct apply *apply, const struct jaco_way *proxy,
				struct jaco_err *err)
{
	struct jaco_ways before = exposure_list_own(apply->facts, proxy->deployment, NULL);

	for (size_t i = 0; i < apply->ways.n; i++) {
		const struct jaco_way *way = &apply->ways.v[i];

		if (way->kind == JACO_WAY_ROUTE && !jaco_ways_is_part(way) &&
		    jaco_str_eq(way->service, proxy->service) && exposure_is_new_rule(&before, way))
			return exposure_refuse_proxy(
				proxy,
				jaco_arena_printf(apply->arena, "the new rule of %.100s",
						  jaco_ways_name(way->route->domain, way->path,
								 apply->arena)),
				err);
	}
	return 0;
}

/* A first apply only warns, since deployments are applied and restored in any order. */
static int exposure_check_login(const struct apply *apply, const struct wire_route *route,
				struct jaco_err *err)
{
	const struct wire_route_auth *auth = route->forward_auth;
	const struct jaco_view *view = apply->facts->view;

	if (!auth || jaco_str_eq(auth->deployment, route->deployment) ||
	    jaco_records_service(jaco_keys_find_deployment(view, auth->deployment), auth->service))
		return 0;
	JACO_VIEW_FOREACH_RECORD(view, jaco_keys_route(apply->arena, route->domain), wire_route,
				 old)
		if (jaco_str_eq(old->domain, route->domain) &&
		    jaco_str_eq(old->path, route->path) &&
		    !(old->forward_auth && jaco_str_eq(old->forward_auth->service, auth->service) &&
		      jaco_str_eq(old->forward_auth->deployment, auth->deployment)))
			return jaco_err_set(
				err, JACO_CONFLICT,
				"%.200s would refuse all requests, since its login service "
				"%s/%s does not exist. Apply that first, or correct "
				"forward_auth",
				jaco_ways_name(route->domain, route->path, apply->arena),
				auth->deployment, auth->service);
	return 0;
}

/* Only a user's files are refused: a rollback or a new variable changes no rule. */
int exposure_check(struct apply *apply, struct jaco_ways_change change, struct jaco_err *err)
{
	apply->ways = exposure_list_own(apply->facts, change.deployment, &change);
	if (!apply->cause->is_by_user)
		return 0;
	for (size_t i = 0; i < apply->ways.n; i++)
		if (apply->ways.v[i].kind == JACO_WAY_PROXY &&
		    exposure_check_proxy(apply, &apply->ways.v[i], err) < 0)
			return jaco_err_pass(err);
	for (size_t i = 0; i < change.n_routes; i++)
		if (exposure_check_login(apply, &change.routes[i], err) < 0)
			return jaco_err_pass(err);
	return jaco_ways_check(apply->manifest, &apply->findings, err);
}

/* --- its plan --- */

/* A rule, and the other places where it holds. */
struct exposure_rule {
	const char *name;
	struct wire_strs places;
};

static struct plan_rows exposure_list_spread(const struct jaco_ways *ways, struct jaco_arena *arena)
{
	static const char *const kinds[JACO_WAY_RULES] = {"allow", "login", "rate"};
	struct exposure_rule *rules = NULL, *rule;
	struct plan_rows rows = {.n = 0};
	size_t n = 0;

	for (const struct jaco_way *way = ways->v; way < ways->v + ways->n; way++)
		for (size_t k = 0; k < JACO_WAY_RULES; k++) {
			const struct wire_route *from = way->rules[k];
			const char *name;

			if (!from || from == way->route)
				continue;
			name = jaco_arena_printf(arena, "%s of %.200s", kinds[k],
						 jaco_ways_name(from->domain, from->path, arena));
			rule = JACO_FIND(rules, n, .name, name);
			if (!rule) {
				rule = JACO_ARENA_APPEND(arena, rules, n);
				*rule = (struct exposure_rule){name};
			}
			wire_strs_add(&rule->places,
				      jaco_ways_name(way->route->domain, way->path, arena), arena);
		}
	for (rule = rules; rule < rules + n; rule++) {
		jaco_sort_by_text(rule->places.v, rule->places.n, sizeof(*rule->places.v), 0);
		plan_rows_add(&rows, arena, JACO_DIFF_ADDED, rule->name,
			      jaco_arena_printf(arena, "also holds at %s",
						jaco_changes_list(rule->places.v, rule->places.n,
								  NAMES_WIDTH, arena)));
	}
	return rows;
}

void exposure_list_changes(const struct apply *apply, struct plan_rows *rows)
{
	struct jaco_ways before =
		exposure_list_own(apply->facts, apply->manifest->deployment, NULL);
	struct plan_rows old = exposure_list_spread(&before, apply->arena);
	struct plan_rows now = exposure_list_spread(&apply->ways, apply->arena);

	for (const struct wire_change *row = now.v; row < now.v + now.n; row++) {
		const struct wire_change *was = plan_rows_find(&old, row->object);

		if (!was || !jaco_str_eq(was->effect, row->effect))
			plan_rows_add(rows, apply->arena, was ? JACO_DIFF_CHANGED : JACO_DIFF_ADDED,
				      row->object, row->effect);
	}
	for (const struct wire_change *row = old.v; row < old.v + old.n; row++)
		if (!plan_rows_find(&now, row->object))
			plan_rows_add(rows, apply->arena, JACO_DIFF_REMOVED, row->object,
				      "no longer holds on other routes");
}

bool exposure_is_closed(const struct jaco_ways *ways, const char *name, struct jaco_arena *arena)
{
	struct jaco_port port;

	for (const struct jaco_way *way = ways->v; way < ways->v + ways->n; way++)
		if (way->is_closed && jaco_records_ports(way->published, &port) &&
		    jaco_str_starts(name, jaco_arena_printf(arena, "%s/tcp",
							    jaco_port_text(port.published,
									   port.more, arena))))
			return true;
	return false;
}

/* --- jaco password and jaco maintenance --- */

static int exposure_refuse_port(const struct api_facts *facts, const struct wire_deployment *record,
				const struct jaco_way *way, const char *rule, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = deploy_read_manifest(facts, record, &JACO_ERR_INIT);
	const char *advice = "give the service a route in jaco.yaml, and close the port";
	struct jaco_port port;

	(void)jaco_records_ports(way->published, &port);
	port.written = port.published;
	for (size_t i = 0; manifest && i < manifest->n_published; i++)
		if (jaco_port_shared(&manifest->published[i].port, &port))
			port.written = manifest->published[i].port.written;
	if (way->route)
		advice = jaco_ways_advise_port(
			way->service, &port, record->original ? record->name : NULL, facts->arena);
	return jaco_err_set(err, JACO_CONFLICT,
			    "%s would not hold: port %s leads to %s/%s without a route. First %s; "
			    "then apply",
			    rule, jaco_port_text(port.published, port.more, facts->arena),
			    way->deployment, way->service, advice);
}

/* Maintenance ends, so it closes such a port by itself.  A password would close it for good. */
int exposure_check_override(const struct api_facts *facts, const struct wire_deployment *record,
			    bool is_password, bool is_confirmed, struct jaco_err *err)
{
	struct jaco_ways ways = exposure_list_own(facts, record->name, NULL);
	const char *rule = is_password ? "a password" : "maintenance";
	bool has_route = false;

	for (const struct jaco_way *way = ways.v; way < ways.v + ways.n; way++) {
		has_route |= way->kind == JACO_WAY_ROUTE && way->service;
		if (way->kind == JACO_WAY_PROXY)
			return exposure_refuse_proxy(way, rule, err);
		if (way->is_public && way->published->protocol == JACO_PROTOCOL_TCP &&
		    (!has_route || (is_password && way->route && !way->route->password)))
			return exposure_refuse_port(facts, record, way, rule, err);
		if (way->kind == JACO_WAY_HOST && way->route && !is_confirmed)
			return jaco_err_set(err, JACO_CONFLICT,
					    "%s would not hold: %s/%s listens on port %u of its "
					    "server. Close that port in the server's firewall, "
					    "except on wg-jaco, and add --yes",
					    rule, way->deployment, way->service, way->route->port);
	}
	return 0;
}
