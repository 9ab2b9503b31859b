/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/world/requests.h"

#include <stdlib.h>

#include "daemons/schedd/world/record.h"
#include "libjaco/base/str.h"

#define SKEW_MAX_MS (INT64_MAX / 8) /* prevents overflows */
#define EXACT_MS     1000            /* synchronized clocks agree better than a skew is measured */
#define UNCHECKED_MS 10000           /* for the start of a program that is healthy at once */

static const struct wire_obs_requests *requests_of_node(const struct world_node *node,
							const struct jaco_view *view)
{
	return node && node->is_reachable
		       ? jaco_view_getf(view, "/obs/node/%s/requests", node->name)
		       : NULL;
}

/* How far the clock of @node is ahead of ours. */
static int64_t requests_skew_ms(const struct world_node *node, const struct jaco_view *view)
{
	const struct wire_obs_liveness *liveness =
		jaco_view_getf(view, "/obs/node/%s/liveness", node->name);

	return liveness ? JACO_MAX(JACO_MIN(liveness->skew_ms, SKEW_MAX_MS), -SKEW_MAX_MS) : 0;
}

static int64_t requests_local_ms(uint64_t time, int64_t skew_ms)
{
	return time ? record_ms(time) - skew_ms : 0;
}

/* A refused connection does not depend on the client or its request. */
static struct world_sample requests_read_sample(const struct wire_replica_requests *row,
						uint32_t refused)
{
	const struct wire_request_sample *sample = row->sample;
	struct world_sample out;

	if (!sample)
		return (struct world_sample){.ok = 0};
	out = (struct world_sample){.ok = sample->ok,
				    .served = sample->served,
				    .missing = sample->missing,
				    .failed = (uint64_t)sample->failed + refused,
				    .regressed = (uint64_t)sample->regressed + refused,
				    .datagrams = sample->datagrams,
				    .served_clients = sample->served_clients,
				    .failed_clients = refused ? UINT64_MAX : sample->failed_clients,
				    .slow_clients = sample->slow_clients};
	for (size_t i = 0; i < sample->slow.n; i++)
		for (unsigned k = 0; k < WORLD_SLOW_STEPS; k++)
			if (sample->slow.v[i].over_ms == (uint32_t)WORLD_SLOW_MS << k)
				out.slow[k] = sample->slow.v[i].count;
	return out;
}

static void requests_read_ports(const struct wire_replica_requests *row, struct world_port *out)
{
	const struct wire_request_counts *counts = row->counts;

	if (counts->ok || counts->refused || row->connects)
		*out++ = (struct world_port){.number = (uint16_t)row->port,
					     .has_answered = counts->ok || row->connects,
					     .has_refused = counts->refused > 0};
	if (row->sample && row->sample->datagrams)
		*out = (struct world_port){.number = (uint16_t)row->port,
					   .is_udp = true,
					   .has_answered = row->sample->replies > 0,
					   .has_refused = row->sample->bounced > 0};
}

/* @is_checked: the connect check decides about its ports, so refused connections do not count. */
static void requests_add(struct world_requests *sum, const struct wire_replica_requests *row,
			 bool is_checked, int64_t skew_ms)
{
	const struct wire_request_counts *counts = row->counts;
	uint32_t refused = JACO_MIN(counts->refused, counts->failed);
	uint32_t failed = counts->failed - (is_checked ? refused : 0);
	struct world_requests more = {
		.ok = counts->ok,
		.failed = failed,
		.first_failed_ms = requests_local_ms(counts->first_failed, skew_ms),
		.last_failed_ms = requests_local_ms(counts->last_failed, skew_ms),
		.first_ok_ms = requests_local_ms(row->first_ok, skew_ms),
		.is_failing = !counts->recovered,
		.status = counts->status,
		.has_waiting = counts->waiting > 0,
		.hung_ms = requests_local_ms(row->hung, skew_ms),
		.sample = requests_read_sample(row, is_checked ? 0 : refused)};

	more.span_ms = more.last_failed_ms - more.first_failed_ms;
	requests_read_ports(row, more.ports);
	world_add_requests(sum, &more);
}

/* Returns a flag for each observed container: has its node tried to connect to it? */
static const bool *requests_fill_checks(struct world *world, const struct jaco_view *view,
					struct jaco_arena *arena)
{
	bool *is_checked = jaco_arena_alloc_n(arena, world->n_observed + 1, sizeof(*is_checked));

	for (size_t i = 0; i < world->n_nodes; i++) {
		const struct wire_obs_requests *report = requests_of_node(&world->nodes[i], view);

		for (size_t k = 0; report && k < report->replicas.n; k++) {
			const struct wire_replica_requests *row = &report->replicas.v[k];
			const struct world_observed *seen =
				world_observed(world, row->replica, row->generation);
			struct world_requests *sum;

			if (!seen)
				continue;
			is_checked[seen - world->observed] |= row->connects || row->unreachable;
			if (!row->unreachable)
				continue;
			sum = &world->observed[seen - world->observed].requests;
			sum->closed_port = row->port;
			sum->closed_ms = requests_local_ms(
				row->unreachable, requests_skew_ms(&world->nodes[i], view));
		}
	}
	return is_checked;
}

static bool requests_has_route(const struct jaco_view *view, const struct world_replica *replica)
{
	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		if ((!route->maintenance || route->probed) &&
		    jaco_str_eq(route->deployment, replica->deployment) &&
		    jaco_str_eq(route->service, replica->service))
			return true;
	return false;
}

/* Nobody waits for an ingress that reports nothing. */
static void requests_mark_due_checks(struct world *world, const struct jaco_view *view,
				     const bool *is_checked)
{
	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *replica = &world->replicas[i];
		const struct world_observed *seen =
			replica->phase == WORLD_STARTING ? world_seen(world, replica) : NULL;

		if (seen && !is_checked[seen - world->observed] &&
		    requests_of_node(world_node(world, replica->now.host), view) &&
		    requests_has_route(view, replica))
			world->observed[seen - world->observed].requests.is_check_due = true;
	}
}

/* For times that are compared to the millisecond. */
static int64_t requests_exact_ms(int64_t time_ms, const struct world_node *node,
				 const struct jaco_view *view)
{
	int64_t skew_ms = node ? requests_skew_ms(node, view) : 0;

	return time_ms && llabs(skew_ms) > EXACT_MS ? time_ms - skew_ms : time_ms;
}

static void requests_note_visit(struct world_observed *seen, int64_t first_ms)
{
	if (first_ms && (!seen->visited_ms || first_ms < seen->visited_ms))
		seen->visited_ms = first_ms;
}

/* The first request to another service of the deployment of @replica; 0: none. */
static int64_t requests_find_first_of_others(const struct world *world,
					     const struct world_replica *replica)
{
	int64_t first_ms = 0;

	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *other = &world->replicas[i];
		const struct world_observed *seen =
			jaco_str_eq(other->deployment, replica->deployment) &&
					!jaco_str_eq(other->service, replica->service)
				? world_seen(world, other)
				: NULL;

		if (seen && seen->visited_ms && (!first_ms || seen->visited_ms < first_ms))
			first_ms = seen->visited_ms;
	}
	return first_ms;
}

/* A worker or backend gets its work from the services in front of it, once it is ready. */
static void requests_fill_backend_visits(struct world *world, const struct jaco_view *view)
{
	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *replica = &world->replicas[i];
		const struct world_observed *seen = world_seen(world, replica);
		int64_t first_ms, ready_ms;

		if (!seen || !seen->look.is_present || seen->look.format || seen->look.is_final ||
		    seen->visited_ms || seen->state != JACO_REPLICA_RUNNING ||
		    world->now_ms - seen->since_ms > 2 * WORLD_TRIAL_MS ||
		    requests_has_route(view, replica))
			continue;
		first_ms = requests_find_first_of_others(world, replica);
		ready_ms = requests_exact_ms(seen->since_ms, world_node(world, seen->host), view) +
			   (seen->has_no_check ? UNCHECKED_MS : 0);
		if (first_ms)
			world->observed[seen - world->observed].visited_ms =
				JACO_MAX(first_ms, ready_ms);
	}
}

void requests_fill(struct world *world, const struct jaco_view *view, struct jaco_arena *arena)
{
	const bool *is_checked = requests_fill_checks(world, view, arena);

	for (size_t i = 0; i < world->n_nodes; i++) {
		const struct wire_obs_requests *report = requests_of_node(&world->nodes[i], view);
		int64_t skew_ms = requests_skew_ms(&world->nodes[i], view);

		for (size_t k = 0; report && k < report->replicas.n; k++) {
			const struct wire_replica_requests *row = &report->replicas.v[k];
			const struct world_observed *seen =
				world_observed(world, row->replica, row->generation);

			if (!seen)
				continue;
			requests_add(&world->observed[seen - world->observed].requests, row,
				     is_checked[seen - world->observed], skew_ms);
			requests_note_visit(
				&world->observed[seen - world->observed],
				requests_exact_ms(record_ms(row->first), &world->nodes[i], view));
		}
	}
	for (struct world_observed *seen = world->observed;
	     seen < world->observed + world->n_observed; seen++)
		if (seen->look.time_ms)
			seen->look.time_ms = requests_exact_ms(seen->look.time_ms,
							       world_node(world, seen->host), view);
	requests_fill_backend_visits(world, view);
	requests_mark_due_checks(world, view, is_checked);
}
