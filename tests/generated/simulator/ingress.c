/* SPDX-License-Identifier: Apache-2.0
 *
 * ingress.c - reports what a request to each route would get.  proxyd's own code chooses the
 * replicas.  This ingress is beside the leader, and reports the nodes' connect checks and what
 * visitors.c has counted. */
#include "daemons/proxyd/control/backends.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/targets.h"
#include "tests/generated/simulator/simulator.h"

static const char *const topics[] = {"/route/", "/replica/", "/obs/node/*/liveness",
				     "/obs/replica/", NULL};
static const struct jaco_daemon_spec proxyd_spec = {
	.name = "proxyd", .role = ROLE_PROXYD, .topics = topics, .debounce_ms = 20};
static struct jaco_daemon proxyd;
static struct backends backends;
static json_t *reported; /* by domain */
static json_t *closed;   /* since when, by container and port */

/* The container that answers on @port, or NULL. */
static json_t *ingress_find_listener(const struct backend *backend, uint32_t port)
{
	const struct sim_node *node = node_find(backend->host);
	json_t *container;
	const char *id;

	json_object_foreach(node->containers, id, container)
	{
		const json_t *labels = json_object_get(container, "labels");

		if (jaco_str_eq(sim_text(labels, "jaco.replica_id"), backend->id) &&
		    sim_parse(labels, "jaco.generation") == backend->generation &&
		    program_listens(container, port))
			return network_reaches(node) ? container : NULL;
	}
	return NULL;
}

/* proxyd tries the other replicas, and then holds the request if the service is to run. */
static const char *ingress_judge(const struct wire_route *route)
{
	const char *name = backends_choose_service(&backends, route);
	const struct backends_service *service = backends_get(&backends, route->deployment, name);

	for (size_t i = 0; i < service->n_serving; i++) {
		const struct backend *one = &service->serving[i];

		if (ingress_find_listener(one, jaco_targets_get_port(route, name, one->revision,
								     one->is_healthy)))
			return "answered";
	}
	return service->is_staying ? "held" : "refused";
}

static bool ingress_is_canary_turn(const struct wire_route *route, size_t turn)
{
	const struct backends_service *canary =
		backends_get(&backends, route->deployment, route->canary_service);

	return canary->n_serving && canary->serving[0].is_healthy &&
	       turn % 4 * 25 < route->canary_weight;
}

/* The replicas take turns. */
static void ingress_visit_route(const struct wire_route *route, size_t turn)
{
	const char *name = ingress_is_canary_turn(route, turn)
				   ? route->canary_service
				   : backends_choose_service(&backends, route);
	const struct backends_service *service = backends_get(&backends, route->deployment, name);

	for (size_t i = 0; i < service->n_serving; i++) {
		const struct backend *one = &service->serving[(turn + i) % service->n_serving];
		uint32_t port = jaco_targets_get_port(route, name, one->revision, one->is_healthy);
		json_t *container = ingress_find_listener(one, port);

		if (container) {
			visitors_send(node_find(one->host), container, route->domain, port);
			return;
		}
	}
}

static void ingress_update_backends(void)
{
	backends_update(&backends, &(struct jaco_changes){.is_all = true},
			&(struct backends_input){.view = &proxyd.view, .host = proxyd.host});
}

void ingress_visit(void)
{
	static size_t turn;

	ingress_update_backends();
	turn++;
	JACO_VIEW_FOREACH_RECORD(&proxyd.view, "/route/", wire_route, route)
		ingress_visit_route(route, turn);
}

static void ingress_knock(const struct backend *one, uint32_t port, struct jaco_arena *arena,
			  struct wire_obs_requests *report)
{
	static struct wire_request_counts none;
	const char *key = jaco_arena_printf(arena, "%s %u %u", one->id, one->generation, port);

	if (ingress_find_listener(one, port))
		json_object_del(closed, key);
	else if (!json_object_get(closed, key))
		json_object_set_new(closed, key, json_integer(jaco_time_wall_ms()));
	*JACO_ARENA_APPEND(arena, report->replicas.v, report->replicas.n) =
		(struct wire_replica_requests){.deployment = one->deployment,
					       .service = one->service,
					       .replica = one->id,
					       .generation = one->generation,
					       .revision = one->revision,
					       .port = port,
					       .counts = &none,
					       .connects = !json_object_get(closed, key),
					       .unreachable = (uint64_t)sim_number(closed, key)};
}

void ingress_report_quiet(void)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_ingress report = {.has = 0};

	JACO_VIEW_FOREACH_RECORD(&proxyd.view, "/route/", wire_route, route)
		*JACO_ARENA_APPEND(&arena, report.quiet.v, report.quiet.n) = (struct wire_quiet){
			.deployment = route->deployment, .service = route->service, .since = 1};
	for (size_t i = 0; i < SIM_NODES; i++)
		control_report(sim_nodes[i].name, "ingress", &wire_obs_ingress_desc, &report);
}

static void ingress_report(const struct sim_node *node)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_requests report = {.has = 0};

	JACO_VIEW_FOREACH_RECORD(&proxyd.view, "/route/", wire_route, route) {
		const struct backends_service *service =
			backends_get(&backends, route->deployment, route->service);

		for (size_t i = 0; i < service->n_serving; i++) {
			const struct backend *one = &service->serving[i];
			uint32_t port =
				jaco_targets_get_port(route, one->service, one->revision, true);

			if (!one->is_healthy || !jaco_str_eq(one->host, node->name))
				continue;
			ingress_knock(one, port, &arena, &report);
			if (port != route->port && jaco_targets_is_tried(route, one->revision))
				ingress_knock(one, route->port, &arena, &report);
		}
		visitors_report_route(node, route, &arena, &report);
	}
	visitors_report_containers(node, &arena, &report);
	control_report(node->name, "requests", &wire_obs_requests_desc, &report);
}

void ingress_check(void)
{
	struct jaco_view *view = &proxyd.view;
	json_t *routes = json_object();

	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route) {
		if (json_object_size(routes) == 0)
			ingress_update_backends();
		json_object_set_new(routes, route->domain, json_string(ingress_judge(route)));
	}
	for (size_t i = 0; i < SIM_NODES; i++)
		if (json_object_size(routes) + json_object_size(reported) > 0 &&
		    network_reaches(&sim_nodes[i]))
			ingress_report(&sim_nodes[i]);
	if (!json_equal(routes, reported))
		sim_record("routes", NULL, json_pack("{s:O}", "routes", routes));
	json_decref(reported);
	reported = routes;
}

static void ingress_on_view(struct jaco_view *view, void *ctx)
{
	ingress_check();
}

void ingress_open(void)
{
	reported = json_object();
	closed = json_object();
	proxyd = JACO_DAEMON_INIT(proxyd_spec);
	sim_begin_daemon(&proxyd, sim_directory, "leader");
	visitors_open(&proxyd.loop);
	SIM_MUST(jaco_daemon_subscribe(&proxyd, ingress_on_view, NULL, &err));
}
