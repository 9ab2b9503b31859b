/* SPDX-License-Identifier: Apache-2.0
 *
 * gate.c - decides whether a new container has become healthy in time. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/constraint.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"

/* A program may exit a few times while what it needs is starting. */
#define CRASH_RESTARTS 2

#define LACK_MS 2000 /* for a node to look again at what it has lacked */

/* The wait for a certificate, or for a job with @older-data, does not count. */
static enum gate gate_deadline(const struct plan_pass *pass, int64_t from_ms, int64_t limit_ms)
{
	if (!jaco_skew_is_future(pass->service->certified_ms, pass->world->now_ms))
		from_ms = JACO_MAX(from_ms, pass->service->certified_ms);
	if (!jaco_skew_is_future(pass->service->prepared_ms, pass->world->now_ms))
		from_ms = JACO_MAX(from_ms, pass->service->prepared_ms);
	return plan_is_due(pass->plan, pass->world, from_ms + limit_ms) ? GATE_FAILED
									: GATE_WAITING;
}

/* What its node lacks to start the new container of @replica; or NULL. */
static const char *gate_find_lack(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *observed = world_seen(pass->world, replica);
	bool has_started = observed && observed->state != JACO_REPLICA_PENDING &&
			   observed->state != JACO_REPLICA_PULLING;

	return !has_started && pass_is_current(pass, &replica->now)
		       ? constraint_find_lack(pass->service, replica->now.host)
		       : NULL;
}

/* After a switch there is nothing to return to, and a dependency may be down for any time.  The
 * steps that follow such a wait are not late either. */
static bool gate_awaits_others(const struct plan_pass *pass, const struct world_replica *replica,
			       const struct world_observed *observed)
{
	static const char *const waits[] = {"depends_on_unmet", "isolation_pending", ""};

	return pass->service->n_depends > 0 && replica->old.generation &&
	       replica->old.revision < pass->service->switched_in &&
	       jaco_str_is_in(observed->code, waits, JACO_ARRAY_SIZE(waits));
}

enum gate gate_of(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *observed = world_seen(pass->world, replica);
	const struct world_node *node = world_node(pass->world, replica->now.host);
	int64_t timeout_ms = pass->service->timeout_ms, patience_ms = pass->service->patience_ms;

	if (node && node->is_down && !replica->is_global)
		return GATE_WAITING; /* that is no verdict on the release; drain.c ends the wait */
	if (gate_find_lack(pass, replica))
		return gate_deadline(pass, replica->since_ms, LACK_MS);
	if (!observed)
		return gate_deadline(pass, replica->since_ms,
				     failure_is_starting(pass, replica) ? timeout_ms : patience_ms);
	if (pass->service->awaits_job && strcmp(observed->code, "depends_on_unmet") == 0)
		return GATE_WAITING;
	if (observed->state == JACO_REPLICA_DEGRADED && observed->failures &&
	    observed->restarts >= CRASH_RESTARTS)
		return gate_deadline(pass, replica->since_ms, patience_ms);
	switch (observed->state) {
	case JACO_REPLICA_RUNNING:
		return pass->service->is_job ? GATE_WAITING : GATE_PASSED;
	case JACO_REPLICA_COMPLETED:
		return GATE_PASSED;
	case JACO_REPLICA_FAILED:
		return GATE_FAILED;
	case JACO_REPLICA_PULLING:
		return GATE_WAITING;
	case JACO_REPLICA_PENDING:
		/* it may not start before an older one has stopped, or without its files */
		if (strcmp(observed->code, JACO_REPLICA_DATA_IN_USE) == 0 ||
		    strcmp(observed->code, JACO_REPLICA_DATA_MISSING) == 0 ||
		    strcmp(observed->code, JACO_REPLICA_CERTIFICATE_MISSING) == 0)
			return GATE_WAITING;
		if (gate_awaits_others(pass, replica, observed))
			return GATE_WAITING;
		if (replica->phase == WORLD_PREPARING &&
		    strcmp(observed->code, JACO_REPLICA_PREPARED) == 0)
			return GATE_PASSED;
		if ((replica->phase == WORLD_PREPARING || replica->phase == WORLD_STARTING) &&
		    strcmp(observed->code, jaco_code_name(JACO_VALIDATION_FAILED)) == 0)
			return GATE_FAILED; /* its node will not change its mind */
		return gate_deadline(pass, replica->since_ms, patience_ms);
	case JACO_REPLICA_END:
		return gate_deadline(pass, replica->since_ms, patience_ms);
	case JACO_REPLICA_STARTING:
	case JACO_REPLICA_DEGRADED:
	case JACO_REPLICA_UPDATING:
	case JACO_REPLICA_DRAINING:
	case JACO_REPLICA_STOPPED:
		return gate_deadline(pass, JACO_MAX(replica->since_ms, observed->since_ms),
				     failure_limit_ms(pass, observed, timeout_ms));
	}
	return GATE_WAITING;
}

const char *gate_describe(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *observed = world_seen(pass->world, replica);
	bool was_healthy = replica->is_compared || replica->phase == WORLD_YIELDING ||
			   replica->phase == WORLD_MONITORING || replica->phase == WORLD_SETTLED;
	const char *message = observed && observed->message[0] ? observed->message
			      : was_healthy ? "it was healthy, but did not keep running"
					    : "not healthy in time";

	if (serving_judge(pass, replica) == SERVING_BAD)
		message = serving_describe(pass, replica);
	if (gate_find_lack(pass, replica))
		message = jaco_arena_printf(pass->plan->arena, "this node lacks %s",
					    gate_find_lack(pass, replica));
	return jaco_arena_printf(pass->plan->arena, "%s on %s%s: %s", replica->id,
				 replica->now.host,
				 failure_is_half_done(pass, replica)
					 ? " may have changed part of the data before it failed"
					 : "",
				 message);
}

const char *gate_find_failure(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *observed = world_seen(pass->world, replica);

	if (observed && strcmp(observed->code, "depends_on_unmet") == 0)
		return NULL;
	return gate_of(pass, replica) == GATE_FAILED ? gate_describe(pass, replica) : NULL;
}
