/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_replica.c - explains a replica that is down or unhealthy.  The code from its node or the
 * scheduler selects the next step: the node, another service, or remedies.def. */
#include <stdlib.h>
#include <string.h>

#include "libjaco/daemon/keys.h"
#include "libjaco/status/explain/explain_chain.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/imageref.h"
#include "libjaco/status/explain/needs.h"
#include "libjaco/status/conditions/planned.h"

#define MOVES_WITHIN_MS (5 * 60 * 1000)
#define WRONG_PORT_MS   30000 /* until a program that listens elsewhere is not just starting */
#define RETURN_MS       (60 * 1000) /* for a node that is back to start its containers */
#define MIGRATION_MS    600000      /* as long as a slow start may take */
#define RESTART_MS      30000       /* to be healthy again after a single exit */
#define RELEASED_MS     120000 /* a container that starts later was not started by the release */
#define RECOVERY_MS     300000 /* for a program to start again, as after a power cut */
#define EXIT_SIGTERM    143

static const struct wire_replica_row *
chain_find_running(const struct chain *chain, const char *deployment, const char *service)
{
	size_t n;
	const struct wire_replica_row *rows =
		jaco_report_replicas(chain->view, deployment, service, chain->arena, &n);

	for (size_t i = 0; i < n; i++)
		if (rows[i].state == JACO_REPLICA_RUNNING)
			return &rows[i];
	return NULL;
}

/* The dependency @name completed, but for another revision, because a rollout stopped midway.
 * Returns the service of that rollout, or NULL. */
static const char *chain_follow_rollout(struct chain *chain, const struct wire_replica_row *row,
					const char *name)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(chain->view, row->deployment);
	const struct wire_rollout *rollout =
		deployment ? chain_find_failed(chain->view, deployment, row->service) : NULL;

	chain_add(chain, 0, "%s/%s has completed, but for a different revision", row->deployment,
		  name);
	if (rollout && rollout->state != JACO_ROLLOUT_ROLLED_BACK)
		return row->service;
	chain_pass(chain, "depends_on_unmet");
	return NULL;
}

/* The job has the schedule @older-data.  Its failure is a condition of its own. */
static void chain_await_job(struct chain *chain, const struct wire_replica_row *row,
			    const char *job)
{
	const struct wire_cron *cron =
		jaco_view_getf(chain->view, "/cron/%s/%s", row->deployment, job);
	const struct wire_job_run *run =
		cron && cron->runs.n ? &cron->runs.v[cron->runs.n - 1] : NULL;
	const char *name = jaco_arena_printf(chain->arena, "%s/%s", row->deployment, job);

	if (!run || run->state == JACO_RUN_SUCCEEDED ||
	    (run->state != JACO_RUN_FAILED && !run->retry))
		chain_pass(chain, "depends_on_unmet");
	else
		chain_remedy(
			chain, "depends_on_unmet",
			"fix the error that `jaco job history %s` shows, then run `jaco run %s`",
			name, name);
}

/* Returns the dependency that @row waits for, if that service has a problem of its own. */
static const char *chain_follow_dependency(struct chain *chain, const struct wire_replica_row *row)
{
	const char *wait = row->waits_for ? row->waits_for : "";
	size_t n = strcspn(wait, " ");
	const char *name = jaco_arena_strndup(chain->arena, wait, n);
	const struct wire_service *other = chain_find_service(chain->view, row->deployment, name);

	if (!other)
		return NULL;
	if (other->job) {
		chain_await_job(chain, row, name);
		return NULL;
	}
	if (chain_is_short(chain, row->deployment, name))
		return name;
	if (strstr(wait, "service_completed_successfully")) {
		const struct wire_replica_row *run =
			chain_find_running(chain, row->deployment, name);

		if (!run)
			return chain_follow_rollout(chain, row, name);
		chain_add(chain, 0, "%s/%s is still running and has not exited", row->deployment,
			  name);
		chain_remedy(chain, "depends_on_unmet",
			     "if %s is not meant to exit, set condition: service_healthy in the "
			     "depends_on of %s, then run `jaco apply`",
			     name, row->service);
		chain->is_passing = llabs(jaco_time_wall_ms() - (int64_t)run->since) < MIGRATION_MS;
	}
	return NULL;
}

/* A replica may exit or fail its health check because a dependency is completely down.  Returns
 * that dependency, or NULL. */
static const char *chain_find_down_dependency(struct chain *chain,
					      const struct wire_replica_row *row)
{
	const struct wire_service *service =
		chain_find_service(chain->view, row->deployment, row->service);

	if (!jaco_str_eq(row->code, "container_exited") &&
	    !jaco_str_eq(row->code, "restart_exhausted") &&
	    !jaco_str_eq(row->code, "health_gate_failed"))
		return NULL;
	for (size_t i = 0; service && i < service->depends_on.n; i++) {
		const char *name = service->depends_on.v[i].service;
		const struct wire_service *wanted =
			chain_find_service(chain->view, row->deployment, name);
		struct jaco_report_progress p = {.ready = 0};

		if (wanted)
			p = jaco_report_service(chain->view, row->deployment, wanted, chain->arena);
		if (!p.ready && !p.old_ready && chain_is_short(chain, row->deployment, name))
			return name;
	}
	return NULL;
}

static bool chain_is_node_problem(const struct wire_replica_row *row)
{
	return (!row->code && !jaco_str_eq(row->node, "-")) ||
	       jaco_str_eq(row->code, "node_unreachable") ||
	       jaco_str_eq(row->code, "isolation_pending") ||
	       jaco_str_eq(row->waits_for, JACO_REPLICA_WAITS_FOR_ENGINE) ||
	       jaco_str_eq(row->waits_for, JACO_REPLICA_WAITS_FOR_DISK);
}

/* Returns the node that has the data of a replica that cannot be placed. */
static const char *chain_find_data_node(const struct wire_replica *replica)
{
	return replica && replica->generations.n
		       ? replica->generations.v[replica->generations.n - 1].host
		       : NULL;
}

static const struct wire_replica *chain_find_replica(struct chain *chain,
						     const struct wire_replica_row *row)
{
	const char *prefix =
		jaco_arena_printf(chain->arena, "/replica/%s/%s/", row->deployment, row->service);

	JACO_VIEW_FOREACH_RECORD(chain->view, prefix, wire_replica, replica)
		if (jaco_str_eq(replica->id, row->id))
			return replica;
	return NULL;
}

/* The replica's node was lost recently, so another node will take over.  A replica that has not
 * moved within MOVES_WITHIN_MS is assumed to stay. */
static bool chain_pending_move(struct chain *chain, const struct wire_replica_row *row)
{
	const struct wire_service *service =
		chain_find_service(chain->view, row->deployment, row->service);
	const struct wire_obs_liveness *live =
		jaco_view_getf(chain->view, "/obs/node/%s/liveness", row->node);

	if (!jaco_str_eq(row->code, "node_unreachable") || !service || !service->reschedule ||
	    !live || jaco_time_wall_ms() - (int64_t)live->since > MOVES_WITHIN_MS)
		return false;
	chain_add(chain, live->since,
		  "%s is unreachable: another node takes over after reschedule_after (default: "
		  "60s)",
		  row->node);
	chain_pass(chain, "node_unreachable");
	return true;
}

/* End the chain if @row has no container because its data is missing, or only on a standby. */
static bool chain_missing_data(struct chain *chain, const struct wire_replica_row *row)
{
	struct jaco_conditions list = chain_conditions(chain);

	if (!jaco_conditions_takeover_add(
		    &list, jaco_keys_find_deployment(chain->view, row->deployment), row->service))
		jaco_conditions_missing_add(&list, row->deployment, row->service);
	if (list.n > 0)
		chain_condition(chain, &list.v[0]);
	return list.n > 0;
}

bool chain_may_be_restarting(const struct chain *chain, const struct wire_replica_row *row)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(chain->view, row->deployment);

	return record && (record->release || row->since > record->updated + RELEASED_MS) &&
	       !row->failures && jaco_time_wall_ms() - (int64_t)row->since < RECOVERY_MS;
}

/* The container has not become healthy for minutes, and no rollout will end the wait. */
static bool chain_never_listens(const struct chain *chain, const struct wire_replica_row *row)
{
	const struct wire_service *service =
		chain_find_service(chain->view, row->deployment, row->service);
	const struct wire_rollout *rollout = jaco_keys_find_rollout(
		chain->view,
		jaco_arena_printf(chain->arena, "%s/%s", row->deployment, row->service));
	bool is_elsewhere =
		row->fault && jaco_faults_find(row->fault->code) == JACO_FAULTS_WRONG_PORT;

	return row->state == JACO_REPLICA_STARTING && !row->code && row->message &&
	       !(rollout && rollout->state == JACO_ROLLOUT_IN_PROGRESS) &&
	       !(is_elsewhere && chain_may_be_restarting(chain, row)) &&
	       jaco_time_wall_ms() - (int64_t)row->since >
		       (is_elsewhere ? WRONG_PORT_MS
				     : 2 * jaco_report_deadline_ms(service, JACO_DEADLINE_WARM_UP));
}

/* A shutdown stops the containers that have stayed, and they start again after it. */
static bool chain_planned_stop(struct chain *chain, const struct wire_replica_row *row)
{
	if ((!jaco_str_eq(row->code, "container_exited") &&
	     !jaco_str_eq(row->code, JACO_REPLICA_LEFT_STOPPED)) ||
	    row->failures > 1 || row->state != JACO_REPLICA_DEGRADED ||
	    !jaco_planned_is_rebooting(chain->view, row->node))
		return false;
	chain_add(chain, 0, "it stopped for the planned absence of %s", row->node);
	chain_pass(chain, "node_absent");
	return true;
}

/* A node that is back reports the containers that its shutdown stopped as exited.  No record has
 * the time of the exit, so this is a guess, which changes only the words. */
static bool chain_stopped_with_node(struct chain *chain, const struct wire_replica_row *row,
				    const struct wire_replica *replica)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(chain->view, row->deployment);
	const struct wire_obs_liveness *live =
		jaco_view_getf(chain->view, "/obs/node/%s/liveness", row->node);
	const struct wire_obs_gen *seen;

	if (row->state != JACO_REPLICA_DEGRADED || !jaco_str_eq(row->code, "container_exited") ||
	    row->failures > 1 || !replica || replica->generations.n != 1)
		return false;
	if (!deployment || !live || live->state != JACO_LIVENESS_ALIVE ||
	    live->since <= deployment->updated ||
	    jaco_time_wall_ms() - (int64_t)live->since > RETURN_MS)
		return false;
	seen = jaco_view_seen(chain->view, row->id, &replica->generations.v[0]);
	if (!seen || !JACO_HAS(seen, obs_gen, exit_code) ||
	    (seen->exit_code != 0 && seen->exit_code != EXIT_SIGTERM))
		return false;
	chain_add(chain, live->since, "%s has just returned from a reboot or an outage", row->node);
	chain_remedy(chain, row->code, "wait for the restart; if it fails, see `jaco logs %s`",
		     row->id);
	return true;
}

/* Find the cause and return it as chain_replica() does, which ends a chain that stays open. */
static const char *chain_replica_cause(struct chain *chain, const struct wire_replica_row *row)
{
	const struct wire_replica *replica = chain_find_replica(chain, row);

	if (chain_missing_data(chain, row) ||
	    (jaco_str_eq(row->code, JACO_REPLICA_CERTIFICATE_MISSING) &&
	     chain_cert(chain, row->waits_for)))
		return NULL;
	if (jaco_str_eq(row->code, "no_eligible_node") ||
	    jaco_str_eq(row->code, "cannot_satisfy_host_placement")) {
		return replica ? chain_placement(chain, replica,
						 chain_find_service(chain->view, row->deployment,
								    row->service))
			       : NULL;
	}
	if (jaco_str_eq(row->code, "home_unreachable") && chain_find_data_node(replica) &&
	    chain_node(chain, chain_find_data_node(replica)))
		return NULL;
	if (chain_pending_move(chain, row) || chain_planned_stop(chain, row) ||
	    chain_stopped_with_node(chain, row, replica) ||
	    (chain_is_node_problem(row) && chain_node(chain, row->node)))
		return NULL;
	if (jaco_str_eq(row->code, "depends_on_unmet"))
		return chain_follow_dependency(chain, row);
	if (jaco_str_eq(row->code, JACO_REPLICA_LEFT_STOPPED))
		return NULL;
	if ((row->failures || row->state == JACO_REPLICA_DEGRADED ||
	     chain_never_listens(chain, row)) &&
	    jaco_needs_explain_queries(chain, row))
		return NULL;
	return chain_find_down_dependency(chain, row);
}

/* The service has build: in its compose file, and no registry has the image. */
static bool chain_needs_build(const struct chain *chain, const struct wire_replica_row *row)
{
	const struct wire_service *service =
		chain_find_service(chain->view, row->deployment, row->service);
	char registry[JACO_REGKEY_BYTES];

	if (!service || !service->built)
		return false;
	return jaco_str_eq(row->code, "image_not_found") ||
	       (jaco_str_eq(row->code, "image_pull_failed") && row->image &&
		jaco_imageref_repository(row->image, registry) &&
		jaco_str_starts(registry, "docker.io/") &&
		!jaco_str_starts(row->image, "docker.io/"));
}

/* A slow start looks the same as a check that can never pass. */
static void chain_doubt_start(struct chain *chain, const struct wire_replica_row *row)
{
	const struct jaco_conditions list = chain_conditions(chain);

	if (chain->is_passing && jaco_str_eq(chain->code, "starting") && row->message &&
	    jaco_time_wall_ms() - (int64_t)row->since > WRONG_PORT_MS &&
	    !chain_may_be_restarting(chain, row))
		chain->remedy = jaco_conditions_item_remedy(
			&list,
			"wait if `jaco logs {replica}` shows that it is still starting; "
			"otherwise correct its health check or port",
			JACO_VALUES("replica", row->id));
}

const char *chain_replica(struct chain *chain, const struct wire_replica_row *row)
{
	const char *word = jaco_enum_word(&jaco_replica_state_enum, (int)row->state), *next;
	const char *times = row->failures > 1
				    ? jaco_arena_printf(chain->arena, " (failed %u times in a row)",
							row->failures)
				    : "";

	chain->row = row;
	chain_add(chain, row->since, "%s %s %s%s", row->id,
		  row->state == JACO_REPLICA_FAILED ? "has" : "is",
		  jaco_report_state(row, chain->arena), times);
	chain->output = row->fault ? row->fault->output : NULL;
	next = chain_replica_cause(chain, row);
	if (next)
		return next;
	if (chain_needs_build(chain, row))
		chain_remedy(chain, row->code, "run `jaco apply --build`");
	if (chain_never_listens(chain, row))
		chain_remedy_replica(chain, row, "health_gate_failed");
	if (row->code)
		chain_remedy_replica(chain, row, row->code);
	if (row->state == JACO_REPLICA_FAILED ||
	    (row->state == JACO_REPLICA_DEGRADED &&
	     !jaco_str_eq(row->code, JACO_REPLICA_RESTARTING) &&
	     !jaco_str_eq(row->code, JACO_REPLICA_DATA_IN_USE)))
		chain_remedy_replica(chain, row, "container_exited");
	chain_pass(chain, row->code && *row->code ? row->code : word);
	chain_doubt_start(chain, row);
	chain->is_passing |= row->failures == 1 && row->state != JACO_REPLICA_FAILED &&
			     jaco_str_eq(chain->code, "container_exited") &&
			     llabs(jaco_time_wall_ms() - (int64_t)row->since) < RESTART_MS;
	return NULL;
}
