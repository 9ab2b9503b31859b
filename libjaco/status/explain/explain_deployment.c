/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_deployment.c - explains why a deployment or service is not in its desired state.  It
 * checks replicas first, then rolled-back revisions, then ports and certificates. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/explain/explain_chain.h"
#include "libjaco/status/legacy.h"
#include "libjaco/status/report/report_rollback.h"

/* Explain a stopped rollout, or with @is_undone one that was rolled back.  False: none. */
static bool chain_failed_rollout(struct chain *chain, const struct wire_deployment *deployment,
				 const char *service, bool is_undone)
{
	const struct wire_rollout *rollout = chain_find_failed(chain->view, deployment, service);
	const char *text, *remedy;

	if (!rollout || (rollout->state == JACO_ROLLOUT_ROLLED_BACK) != is_undone)
		return false;
	text = jaco_report_rollout(chain->view, deployment, rollout, &remedy, chain->arena);
	chain_add(chain, rollout->updated, "%s", text);
	chain->output = jaco_legacy_read_line(rollout->fault, rollout->reason, chain->arena);
	chain_remedy(chain,
		     rollout->code ? rollout->code
		     : is_undone   ? "rolled_back"
				   : "paused",
		     "%s", remedy);
	return true;
}

static bool chain_closed_port(struct chain *chain, const struct wire_deployment *deployment)
{
	size_t n;
	struct wire_port_row *ports =
		jaco_report_ports(chain->view, deployment->name, chain->arena, &n);

	for (size_t i = 0; i < n; i++) {
		bool is_taken = jaco_str_eq(ports[i].code, "port_in_use");

		if (!ports[i].problem)
			continue;
		chain_add(chain, 0, "%s", jaco_report_port(&ports[i], chain->arena));
		chain_remedy(chain, is_taken ? "port_in_use" : "port_unavailable",
			     is_taken
				     ? "stop the program that uses port %u on the node, or publish "
				       "another port, then run `jaco apply`"
				     : "check the addresses of the node, or publish a port other "
				       "than %u, "
				       "then run `jaco apply`",
			     ports[i].bad_port ? ports[i].bad_port : ports[i].port);
		return true;
	}
	return false;
}

/* Explain a route whose certificate is missing or expires soon. */
static bool chain_route_certs(struct chain *chain, const struct wire_deployment *deployment)
{
	struct jaco_conditions certificates = chain_conditions(chain);

	jaco_conditions_certificate_add(&certificates, deployment->name);
	if (certificates.n == 0) /* spare each deployment a search of all routes */
		return false;
	JACO_VIEW_FOREACH_RECORD(chain->view, "/route/", wire_route, route)
		if (jaco_str_eq(route->deployment, deployment->name) &&
		    chain_cert(chain, route->domain))
			return true;
	return false;
}

/* --- one service --- */

/* All existing replicas run, but there are too few of them. */
static void chain_scheduler(struct chain *chain, const struct wire_operation *promotion)
{
	const struct jaco_conditions list = chain_conditions(chain);
	const struct jaco_conditions_item *alarm = jaco_conditions_item_no_majority(&list);

	if (alarm) {
		chain_add(chain, 0, "%s", jaco_conditions_item_what(alarm, chain->arena));
		chain_remedy(chain, "quorum_lost",
			     "start the missing nodes: `jaco cluster status` names them");
	}
	if (promotion)
		chain_add(chain, 0,
			  "its standby on %s takes over once the old container on %s has certainly "
			  "stopped",
			  promotion->node, promotion->from_node);
	else
		chain_add(chain, 0, "the scheduler has not placed all replicas yet");
	chain_pass(chain, "placing");
}

/* Write the first link last: its wording depends on whether the root cause is a fault. */
static void chain_set_headline(struct chain *chain, const char *deployment,
			       const struct wire_service *service,
			       const struct jaco_report_progress *p)
{
	const char *state = p->old_ready ? "is being updated" : "is starting";
	const char *done = p->old_ready ? "updated" : "running";

	/* Without restart:, any service that has no port may complete, even a database. */
	if (service->one_shot && service->max_restarts != JACO_RESTART_BUDGET) {
		state = "has not completed";
		done = "completed";
	} else if (!chain->is_passing) {
		state = p->ready + p->old_ready ? "is degraded" : "is down";
	}
	chain->service = service->name;
	chain->v[0].what =
		jaco_arena_printf(chain->arena, "%s/%s %s: %zu of %zu replicas %s", deployment,
				  service->name, state, p->ready, p->wanted, done);
}

/* Returns the service to follow next, or NULL if the chain has ended. */
static const char *chain_follow_service(struct chain *chain,
					const struct wire_deployment *deployment,
					const char *service)
{
	struct jaco_report_progress p;

	if (chain_failed_rollout(chain, deployment, service, false))
		return NULL;
	p = jaco_report_service(chain->view, deployment->name,
				chain_find_service(chain->view, deployment->name, service),
				chain->arena);
	if (p.worst)
		return chain_replica(chain, p.worst);
	chain_scheduler(chain, jaco_standby_find_promotion(chain->view, deployment->name, service));
	return NULL;
}

bool chain_service(struct chain *chain, const char *deployment, const char *service)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(chain->view, deployment);
	const struct wire_service *first = chain_find_service(chain->view, deployment, service);
	bool is_top = chain->n == 0;
	struct jaco_report_progress p;

	if (!chain_is_short(chain, deployment, service))
		return false;
	if (is_top)
		chain_add(chain, 0, "%s", "");
	while (service) {
		chain->depth++;
		service = chain_follow_service(chain, record, service);
	}
	if (!is_top)
		return true;
	chain_offer_rollback(chain, jaco_keys_find_deployment(chain->view, deployment),
			     chain->row ? chain->row->service : first->name);
	p = jaco_report_service(chain->view, deployment, first, chain->arena);
	chain_set_headline(chain, deployment, first, &p);
	return true;
}

/* --- the whole deployment --- */

/* A first restart and a migration have a remedy, but need none yet.  They must hide no fault. */
static bool chain_is_routine(const struct chain *chain, const char *deployment, const char *service)
{
	struct chain trial = chain_begin(chain->view, chain->facts, chain->arena);

	trial.deployment = deployment;
	return chain_service(&trial, deployment, service) && trial.is_passing && trial.remedy.text;
}

/* Returns the first failed service in start order, or else the first one that is not ready. */
static const char *chain_find_worst(struct chain *chain, const struct wire_deployment *deployment,
				    size_t *out_old, const char **out_routine)
{
	const char *worst = NULL;
	bool has_failed = false;

	*out_old = 0;
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		struct jaco_report_progress p =
			jaco_report_service(chain->view, deployment->name, service, chain->arena);

		*out_old += p.old;
		if (p.ready >= p.wanted || has_failed || (worst && !p.failed))
			continue;
		if (chain_is_routine(chain, deployment->name, service->name)) {
			*out_routine = *out_routine ? *out_routine : service->name;
			continue;
		}
		worst = service->name;
		has_failed = p.failed > 0;
	}
	return worst;
}

/* Explain problems that exist although all replicas run. */
static bool chain_other_problem(struct chain *chain, const struct wire_deployment *deployment,
				size_t n_old)
{
	const struct wire_service *services = deployment->services.v;
	struct jaco_conditions inside = chain_conditions(chain);
	bool is_crashing;

	jaco_conditions_replica_add(&inside, deployment->name);
	is_crashing = inside.n && inside.v[0].id == JACO_CONDITIONS_CRASHES && deployment->undoes;
	for (size_t i = 0; !is_crashing && i < deployment->services.n; i++)
		if (chain_failed_rollout(chain, deployment, services[i].name, true))
			return true;
	if (chain_closed_port(chain, deployment))
		return true;
	if (inside.n) {
		chain_condition(chain, &inside.v[0]);
		return true;
	}
	for (size_t i = 0; i < deployment->services.n; i++)
		if (services[i].job && chain_job(chain, deployment->name, services[i].name))
			return true;
	return chain_route_certs(chain, deployment);
}

bool chain_deployment(struct chain *chain, const struct wire_deployment *deployment)
{
	const char *worst, *routine = NULL;
	size_t n_old;

	if (deployment->deleting) {
		chain_add(chain, deployment->updated, "%s is being deleted", deployment->name);
		chain_pass(chain, "deleting");
		return true;
	}
	for (size_t i = 0; i < deployment->services.n; i++)
		if (chain_failed_rollout(chain, deployment, deployment->services.v[i].name, false))
			return true;
	worst = chain_find_worst(chain, deployment, &n_old, &routine);
	if ((worst && chain_service(chain, deployment->name, worst)) ||
	    chain_other_problem(chain, deployment, n_old) ||
	    (routine && chain_service(chain, deployment->name, routine)))
		return true;
	if (n_old) {
		chain_add(chain, deployment->updated, "%s is being updated: %zu old replica%s left",
			  deployment->name, n_old, JACO_PLURAL(n_old));
		chain_pass(chain, "updating");
	}
	return n_old > 0;
}
