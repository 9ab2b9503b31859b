/* SPDX-License-Identifier: Apache-2.0
 *
 * visitors.c - sends requests to every route, and counts them as an ingress does.
 *
 * A request enters at the node of the container that answers it.  While no container answers,
 * nothing is counted. */
#include "libjaco/base/str.h"
#include "tests/generated/simulator/simulator.h"

#define TICK_MS      1000
#define PER_TICK     2 /* requests to each route */
#define WINDOW_MS    60000
#define CLIENTS      8
#define RECOVERED_OK 10 /* successes in a row that end a failure */

static struct jaco_timer timer;
static bool are_present;
static json_t *visits; /* of the last minute, oldest first */

struct tally {
	struct wire_request_counts counts;
	struct wire_request_sample sample;
	struct wire_symptom failed;
};

void visitors_send(struct sim_node *node, json_t *container, const char *domain, uint32_t port)
{
	static unsigned n_visits;
	int64_t now_ms = jaco_time_wall_ms();
	bool is_ok = program_answer(node, container);

	if (!sim_number(container, "first_request"))
		sim_set(container, "first_request", now_ms);
	sim_set(container, "visited_port", port);
	json_array_append_new(visits, json_pack("{s:I, s:s, s:s, s:s, s:i, s:i}", "time",
						(json_int_t)now_ms, "node", node->name, "id",
						sim_text(container, "id"), "domain", domain,
						"client", n_visits++ % CLIENTS, "is_ok", is_ok));
	if (is_ok && !sim_number(container, "first_ok"))
		sim_set(container, "first_ok", now_ms);
}

static void visitors_on_tick(struct jaco_timer *ticking, void *ctx)
{
	while (json_array_size(visits) > 0 &&
	       sim_number(json_array_get(visits, 0), "time") + WINDOW_MS <= jaco_time_wall_ms())
		json_array_remove(visits, 0);
	for (size_t i = 0; are_present && i < PER_TICK; i++)
		ingress_visit();
	ingress_check();
	if (are_present || json_array_size(visits) > 0)
		jaco_timer_arm(ticking, TICK_MS);
}

void visitors_open(struct jaco_loop *loop)
{
	visits = json_array();
	jaco_timer_init(loop, &timer, visitors_on_tick, NULL);
}

void visitors_set_present(bool is_on)
{
	are_present = is_on;
	jaco_timer_arm(&timer, TICK_MS);
}

/* --- reports --- */

static void visitors_count_failure(struct tally *tally, const json_t *visit)
{
	struct wire_request_counts *counts = &tally->counts;

	counts->last_failed = (uint64_t)sim_number(visit, "time");
	if (counts->failed++ == 0)
		counts->first_failed = counts->last_failed;
	counts->status = 500;
	tally->sample.failed = tally->sample.regressed = counts->failed;
	tally->sample.failed_clients |= UINT64_C(1) << sim_number(visit, "client");
	tally->failed = (struct wire_symptom){
		.count = counts->failed,
		.of_client = (counts->failed + CLIENTS - 1) / CLIENTS,
		.general = counts->failed,
		.span_ms = (uint32_t)(counts->last_failed - counts->first_failed)};
}

/* Of the visits at @node whose @key is @value. */
static struct tally *visitors_count(const struct sim_node *node, const char *key, const char *value,
				    struct jaco_arena *arena)
{
	struct tally *tally = jaco_arena_alloc(arena, sizeof(*tally));
	const json_t *visit, *failing = NULL;
	unsigned n_since = 0;
	size_t i;

	json_array_foreach(visits, i, visit)
	{
		if (!jaco_str_eq(sim_text(visit, key), value) ||
		    !jaco_str_eq(sim_text(visit, "node"), node->name))
			continue;
		if (!sim_number(visit, "is_ok")) {
			visitors_count_failure(tally, visit);
			failing = json_object_get(node->containers, sim_text(visit, "id"));
			n_since = 0;
			continue;
		}
		tally->sample.ok = tally->sample.served = ++tally->counts.ok;
		tally->sample.served_clients |= UINT64_C(1) << sim_number(visit, "client");
		n_since++;
	}
	tally->counts.recovered =
		tally->counts.failed && (n_since >= RECOVERED_OK || !program_is_ready(failing));
	return tally;
}

static bool visitors_are_failing(const struct wire_request_counts *counts)
{
	return counts->failed && !counts->recovered;
}

void visitors_report_route(const struct sim_node *node, const struct wire_route *route,
			   struct jaco_arena *arena, struct wire_obs_requests *report)
{
	struct tally *tally = visitors_count(node, "domain", route->domain, arena);
	struct wire_route_requests *row;

	if (tally->counts.ok + tally->counts.failed == 0)
		return;
	row = JACO_ARENA_APPEND(arena, report->routes.v, report->routes.n);
	while (visitors_are_failing(&tally->counts) && row > report->routes.v) {
		row[0] = row[-1];
		row--;
	}
	*row = (struct wire_route_requests){.deployment = route->deployment,
					    .service = route->service,
					    .domain = route->domain,
					    .counts = &tally->counts,
					    .clients = tally->sample.served_clients,
					    .day_clients = (UINT64_C(1) << CLIENTS) - 1,
					    .failed = tally->counts.failed ? &tally->failed : NULL};
}

/* The row of a connect check, or a new one. */
static struct wire_replica_requests *visitors_get_row(const json_t *container,
						      struct jaco_arena *arena,
						      struct wire_obs_requests *report)
{
	const json_t *labels = json_object_get(container, "labels");
	struct wire_replica_requests *row,
		own = {.deployment = sim_text(labels, "jaco.deployment"),
		       .service = sim_text(labels, "jaco.service"),
		       .replica = sim_text(labels, "jaco.replica_id"),
		       .generation = (uint32_t)sim_parse(labels, "jaco.generation"),
		       .revision = (uint64_t)sim_parse(labels, "jaco.revision"),
		       .port = (uint32_t)sim_number(container, "visited_port")};

	for (size_t i = 0; i < report->replicas.n; i++) {
		row = &report->replicas.v[i];
		if (jaco_str_eq(row->replica, own.replica) && row->generation == own.generation &&
		    row->port == own.port)
			return row;
	}
	row = JACO_ARENA_APPEND(arena, report->replicas.v, report->replicas.n);
	*row = own;
	return row;
}

void visitors_report_containers(const struct sim_node *node, struct jaco_arena *arena,
				struct wire_obs_requests *report)
{
	json_t *container;
	const char *id;

	json_object_foreach(node->containers, id, container)
	{
		struct wire_replica_requests *row;
		struct tally *tally;

		if (!sim_number(container, "first_request"))
			continue;
		tally = visitors_count(node, "id", id, arena);
		if (tally->counts.ok + tally->counts.failed == 0)
			continue; /* an ingress may drop an idle row */
		row = visitors_get_row(container, arena, report);
		row->counts = &tally->counts;
		row->sample = &tally->sample;
		row->first = (uint64_t)sim_number(container, "first_request");
		row->first_ok = (uint64_t)sim_number(container, "first_ok");
		while (visitors_are_failing(&tally->counts) && row > report->replicas.v) {
			struct wire_replica_requests other = row[-1];

			row[-1] = row[0];
			*row-- = other;
		}
	}
}
