/* SPDX-License-Identifier: Apache-2.0
 *
 * cause.c - finds an outage of another service that explains why the containers of a release fail.
 *
 * A release is known to need what it lists in depends_on, asks DNS for, or names in its errors,
 * also in other deployments.  Many compose files do not list their database, so any other service
 * with data is a guess.  A part of the same release that fails too is no cause; its needs are. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "libjaco/base/str.h"

#define RECOVERY_MS 30000 /* after the return of a need, a crash may still be its result */
#define REPORT_MS   7000  /* until DNS has reported a name that was asked for in vain */

struct search {
	const struct plan_pass *pass;
	int64_t began_ms; /* of the rollout, or of its trial */
	struct verdict_cause cause;
	const struct world_service *known; /* that is down */
};

/* The state of the replicas of one service. */
struct uptime {
	int64_t up_ms;   /* since when one has been up without interruption; INT64_MAX: none is */
	int64_t down_ms; /* then: the latest time at which it may have gone down */
	bool is_failing; /* by itself */
};

static struct uptime cause_read_uptime(const struct world *world,
				       const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);
	struct uptime time = {.up_ms = INT64_MAX, .down_ms = n ? 0 : service->updated_ms};

	if (service->is_stopped || service->is_deleted)
		return (struct uptime){.up_ms = INT64_MAX, .down_ms = service->updated_ms};
	for (size_t i = 0; i < n; i++) {
		const struct world_replica *replica = &replicas[i];
		const struct world_node *node = world_node(world, replica->now.host);
		const struct world_observed *seen = world_seen(world, replica);

		if (replica->is_done ||
		    (service->is_one_shot && seen && seen->state == JACO_REPLICA_FAILED))
			return (struct uptime){.up_ms = INT64_MIN};
		time.is_failing |= seen && seen->failures;
		if (node && !node->is_reachable)
			time.down_ms = JACO_MAX(time.down_ms, node->unreachable_since_ms);
		else if (node && seen && seen->state == JACO_REPLICA_RUNNING)
			time.up_ms = JACO_MIN(time.up_ms, seen->since_ms);
		else
			time.down_ms =
				JACO_MAX(time.down_ms, seen ? seen->since_ms : replica->since_ms);
	}
	return time;
}

/* Has the current release replaced or added the containers of @service? */
static bool cause_is_released(const struct plan_pass *pass, const struct world_service *service)
{
	const struct world_rollout *rollout =
		world_rollout(pass->world, service->deployment, service->name);
	size_t n;
	const struct world_replica *first =
		world_replicas(pass->world, service->deployment, service->name, &n);

	if (!jaco_str_eq(service->deployment, pass->deployment))
		return false;
	if (rollout && rollout->revision >= service->release)
		return rollout->from_revision || rollout->trial.release == service->release;
	return n > 0 && first->now.generation == 1 && first->now.placed_ms >= service->applied_ms;
}

/* A worker beside its web server is ready once it runs. */
static bool cause_is_same_program(const struct world_service *a, const struct world_service *b)
{
	for (size_t i = 0; i < a->n_volumes; i++)
		if (jaco_str_is_in(a->volumes[i], b->volumes, b->n_volumes))
			return true;
	return jaco_str_eq(a->image, b->image) && a->image[0] && !b->has_schema;
}

/* An outage from before the release did not keep its predecessor from serving. */
static void cause_add(struct search *search, const struct world_service *need, bool is_certain)
{
	const struct plan_pass *pass = search->pass;
	struct uptime time = cause_read_uptime(pass->world, need);
	bool is_own = jaco_str_eq(need->deployment, pass->deployment);
	bool is_released = cause_is_released(pass, need);
	bool is_sibling = is_released && cause_is_same_program(pass->service, need);
	bool is_down = time.up_ms == INT64_MAX, is_recent = time.down_ms > pass->rollout.started_ms;
	struct verdict_cause *cause = &search->cause;

	if (need == pass->service || need->job || need->is_job || need->is_retired ||
	    (is_released && time.is_failing) || (is_sibling && !is_certain) ||
	    (is_down && !is_recent && (!is_own || need->replicas == 0)))
		return;
	cause->up_ms = JACO_MAX(cause->up_ms, time.up_ms);
	if (is_down)
		cause->excuses_ms = INT64_MAX;
	else if (time.up_ms > search->began_ms)
		cause->excuses_ms =
			JACO_MAX(cause->excuses_ms, time.up_ms + (is_sibling ? 0 : RECOVERY_MS));
	if (is_down && is_certain && is_recent && !is_released)
		search->known = need;
}

/* A container that fails at once may do so before DNS has said what it asks for. */
static void cause_await_report(struct search *search)
{
	const struct world *world = search->pass->world;

	for (size_t i = 0; i < world->n_services; i++) {
		const struct world_service *other = &world->services[i];
		struct uptime time = cause_read_uptime(world, other);

		if (!other->job && !jaco_str_eq(other->deployment, search->pass->deployment) &&
		    time.up_ms == INT64_MAX && !time.is_failing &&
		    time.down_ms > search->pass->rollout.started_ms &&
		    !plan_is_due(search->pass->plan, world, time.down_ms + REPORT_MS))
			search->cause.excuses_ms = search->cause.up_ms = INT64_MAX;
	}
}

/* Adds what the failing containers of @service need. */
static void cause_add_asked(struct search *search, const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(search->pass->world, service->deployment, service->name, &n);
	bool has_neighbours = false;

	for (size_t i = 0; i < n; i++) {
		const struct world_observed *seen = world_seen(search->pass->world, &replicas[i]);

		for (size_t k = 0; seen && k < seen->n_needs; k++)
			cause_add(search, seen->needs[k], true);
		has_neighbours |= seen && seen->has_neighbours;
	}
	if (has_neighbours && service == search->pass->service)
		cause_await_report(search);
}

static const struct world_service *cause_find_noted(const struct plan_pass *pass)
{
	const char *needs = pass->rollout.needs, *slash = needs ? strchr(needs, '/') : NULL;

	return slash ? world_service(pass->world,
				     jaco_arena_strndup(pass->plan->arena, needs,
							(size_t)(slash - needs)),
				     slash + 1)
		     : NULL;
}

static struct search cause_search(const struct plan_pass *pass, bool is_of_proxy)
{
	const struct world_rollout *rollout = &pass->rollout;
	struct search search = {.pass = pass,
				.began_ms = rollout->state == JACO_ROLLOUT_COMPLETED
						    ? rollout->trial.began_ms
						    : rollout->started_ms,
				.cause.up_ms = INT64_MIN};

	if (cause_find_noted(pass))
		cause_add(&search, cause_find_noted(pass), true);
	ORDER_FOREACH(pass, other)
	{
		if (other == pass->service || cause_is_released(pass, other))
			cause_add_asked(&search, other);
		if (order_needs(pass->service, other->name))
			cause_add(&search, other, true);
		else if (is_of_proxy || (other->is_stateful && !order_needs(other, pass->name)))
			cause_add(&search, other, is_of_proxy);
	}
	search.cause.is_known = search.known != NULL;
	return search;
}

struct verdict_cause cause_find(const struct plan_pass *pass, bool is_of_proxy)
{
	return cause_search(pass, is_of_proxy).cause;
}

void cause_note(struct plan_pass *pass)
{
	const struct world_service *known = NULL;
	bool has_asked = false;

	for (size_t i = 0; pass->has_rollout && !has_asked && i < pass->n_work; i++) {
		const struct world_observed *seen = world_seen(pass->world, &pass->work[i]);

		has_asked = seen && seen->n_needs > 0;
	}
	if (has_asked)
		known = cause_search(pass, false).known;
	if (known)
		pass->rollout.needs = jaco_arena_printf(pass->plan->arena, "%s/%s",
							known->deployment, known->name);
}
