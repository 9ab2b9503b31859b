/* SPDX-License-Identifier: Apache-2.0
 *
 * ingress.c - reports what a request to each route would get.  proxyd's own code chooses the
 * replicas.  This ingress is beside the leader, and sends no figures to schedd. */
#include "daemons/proxyd/control/backends.h"
#include "libjaco/base/str.h"
#include "tests/generated/simulator/simulator.h"

static const char *const topics[] = {"/route/", "/replica/", "/obs/node/*/liveness",
				     "/obs/replica/", NULL};
static const struct jaco_daemon_spec proxyd_spec = {
	.name = "proxyd", .role = ROLE_PROXYD, .topics = topics, .debounce_ms = 20};
static struct jaco_daemon proxyd;
static struct backends backends;
static json_t *reported; /* by domain */

static bool ingress_gets_answer(const struct backend *backend, uint32_t port)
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
			return network_reaches(node);
	}
	return false;
}

/* proxyd tries the other replicas, and then holds the request if the service is to run. */
static const char *ingress_judge(const struct wire_route *route)
{
	const struct backends_service *service =
		backends_get(&backends, route->deployment, route->service);

	for (size_t i = 0; i < service->n_serving; i++)
		if (ingress_gets_answer(&service->serving[i], route->port))
			return "answered";
	return service->is_staying ? "held" : "refused";
}

void ingress_check(void)
{
	struct jaco_view *view = &proxyd.view;
	struct jaco_changes all = {.is_all = true};
	json_t *routes = json_object();

	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route) {
		if (json_object_size(routes) == 0)
			backends_update(
				&backends, &all,
				&(struct backends_input){.view = view, .host = proxyd.host});
		json_object_set_new(routes, route->domain, json_string(ingress_judge(route)));
	}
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
	proxyd = JACO_DAEMON_INIT(proxyd_spec);
	sim_begin_daemon(&proxyd, sim_directory, "leader");
	SIM_MUST(jaco_daemon_subscribe(&proxyd, ingress_on_view, NULL, &err));
}
