/* SPDX-License-Identifier: Apache-2.0
 *
 * operate.c - changes to a running deployment: delete, scale, restart, stop, start; its history. */
#include <stdlib.h>
#include <string.h>

#include "daemons/deployd/admission/data/colocate.h"
#include "daemons/deployd/admission/data/edits.h"
#include "daemons/deployd/admission/data/together.h"
#include "daemons/deployd/admission/foresee.h"
#include "daemons/deployd/admission/rerun.h"
#include "daemons/deployd/admission/revision.h"
#include "daemons/deployd/admission/routes/claim.h"
#include "daemons/deployd/admission/variables/env.h"
#include "daemons/deployd/data/expected.h"
#include "daemons/deployd/data/volume.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/masked.h"
#include "libjaco/api/masked.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/time.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/rules/gate.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/schedules.h"

#define HISTORY_MAX 100

/* Subnets stay until ipamd sees that no container uses them: a firewall scope must outlive the last
 * packet of its containers. */
static void forget(struct draft *txn, const char *deployment)
{
	static const char *const below[] = {"/revision/", "/rollout/", "/counter/",
					    "/cron/",     "/sleep/",   "/upgraded/"};

	draft_compare_empty(txn, jaco_arena_printf(txn->arena, "/replica/%s/", deployment));
	draft_delete(txn, deploy_key(txn->arena, deployment));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(below); i++)
		draft_delete_prefix(txn,
				    jaco_arena_printf(txn->arena, "%s%s/", below[i], deployment));
}

/* They stay as long as the data, whose passwords they may be.  A repository keeps its .env.
 * Maintenance always ends. */
static void operate_forget_values(struct draft *txn, const struct api_facts *facts,
				  const char *deployment, bool with_data)
{
	struct env env;

	if (with_data)
		draft_delete_prefix(txn, deploy_edit_key(deployment, "", txn->arena));
	if (env_read(facts, deployment, &env, &JACO_ERR_INIT) < 0)
		return;
	env.is_changed = env.overrides.maintenance;
	env.overrides.maintenance = false;
	if (with_data && (env.record.list.n > 0 || env_has_overrides(&env))) {
		env.record.list.n = 0;
		env.overrides = (struct wire_overrides){.user = NULL};
		env.is_changed = true;
	}
	if (env.is_changed)
		env_put(txn, facts, &env);
}

static bool is_expired(const struct wire_deployment *deployment)
{
	int64_t now_ms = jaco_time_wall_ms();

	/* if a clock that was ahead set the expiry, schedd knows when it is due */
	return deployment->expires && (deployment->expires <= (uint64_t)now_ms ||
				       jaco_skew_is_future((int64_t)deployment->asked, now_ms));
}

/* What runs ends first, in the scheduler's order and with its names and networks; who has seen the
 * last of it asks again, and then the deployment goes. */
int deployd_on_deploy_delete(struct deployd *deployd, struct jaco_call *call,
			     const struct wire_delete *req, struct jaco_err *err)
{
	struct draft txn = decision_begin(call);
	const struct api_facts *facts = basis_salvage_facts(deployd, call->arena);
	const char *key = deploy_key(call->arena, req->deployment);
	const struct jaco_view_entry *entry = jaco_view_entry(facts->view, key);
	struct wire_deployment deployment;
	bool runs; /* a replica is on the books: its container runs, or may */

	if (!entry)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    req->deployment);
	deployment = *(struct wire_deployment *)jaco_view_copy(entry, call->arena);
	runs = jaco_view_count(facts->view,
			       deploy_replicas_prefix(call->arena, req->deployment, NULL)) > 0;
	/* it only finishes a deletion, and begins that of a preview whose time is over */
	if (call->role == ROLE_SCHEDD && !deployment.deleting && !is_expired(&deployment))
		return jaco_err_set(err, JACO_CONFLICT, "%s was applied again", req->deployment);
	if (runs && deployment.deleting)
		return decision_reply_unchanged(call, facts, err);
	draft_compare(&txn, key, entry->revision);
	if (!deployment.deleting)
		draft_audit(&txn, JACO_AUDIT_DELETE, call->identity,
			    (const char *const[]){
				    "deployment", req->deployment, "volumes",
				    req->volumes || deployment.expires ? "true" : "false", NULL});
	/* a manifest that cannot be read must not prevent a deletion */
	if (!deployment.expires && !deployment.deleting)
		volume_keep_sources(&txn, facts, &deployment,
				    deploy_read_manifest(facts, &deployment, &JACO_ERR_INIT));
	/* a password that was set since the deletion began is for the next apply */
	if (call->role != ROLE_SCHEDD || !deployment.deleting)
		operate_forget_values(&txn, facts, req->deployment,
				      req->volumes || deployment.expires);
	deployment.deleting = true;
	deployment.updated = (uint64_t)jaco_time_wall_ms();
	if (runs)
		draft_put(&txn, key, &wire_deployment_desc, &deployment);
	else
		forget(&txn, req->deployment);
	claim_release(&txn, facts, req->deployment, &(struct wire_strs){.n = 0});
	return decision_commit_changed(&txn, call, err);
}

static struct wire_service *need_service(const struct wire_deployment *deployment, const char *name,
					 struct jaco_err *err)
{
	struct wire_service *service = deploy_service(deployment, name);

	if (!service)
		jaco_err_set(err, JACO_UNKNOWN_SERVICE, "deployment %s has no service %s",
			     deployment->name, name);
	return service;
}

/* Check the new number against the manifest in force; with @is_reset, take it from there. */
static int scale_read_manifest(const struct api_facts *facts,
			       const struct wire_deployment *deployment,
			       struct wire_service *service, bool is_reset, uint32_t *replicas,
			       struct jaco_err *err)
{
	const struct jaco_manifest *manifest = deploy_read_manifest(facts, deployment, err);
	const struct jaco_service *found;

	if (!manifest)
		return -(int)err->code;
	found = jaco_manifest_service(manifest, service->name);
	if (is_reset)
		*replicas = found ? found->replicas : 0;
	return together_scale(facts, manifest, service, *replicas, err);
}

/* A manifest that cannot be read does not prevent scaling. */
static bool scale_is_override(const struct api_facts *facts,
			      const struct wire_deployment *deployment, const char *service,
			      uint32_t replicas)
{
	const struct jaco_manifest *manifest =
		deploy_read_manifest(facts, deployment, &JACO_ERR_INIT);
	const struct jaco_service *found =
		manifest ? jaco_manifest_service(manifest, service) : NULL;

	return !found || found->replicas != replicas;
}

static const char *scale_describe_tie(const struct api_facts *facts,
				      const struct wire_deployment *deployment,
				      const struct wire_service *service)
{
	const struct jaco_manifest *manifest =
		service->replicas > 1 ? deploy_read_manifest(facts, deployment, &JACO_ERR_INIT)
				      : NULL;
	struct jaco_copies copies = api_facts_get_copies(facts, deployment);

	return manifest ? colocate_describe_tie(&copies, manifest, service) : NULL;
}

int deployd_on_deploy_scale(struct deployd *deployd, struct jaco_call *call,
			    const struct wire_scale *req, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct draft txn = decision_begin(call);
	struct wire_deployment deployment;
	struct wire_service *service;
	uint32_t replicas = req->replicas;
	struct wire_changed answer = {};
	uint64_t revision;

	if (!req->reset && !JACO_HAS(req, scale, replicas))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "replicas or reset is required");
	if (!facts || deploy_read(facts, req->deployment, &deployment, &revision, err) < 0)
		return -(int)err->code;
	service = need_service(&deployment, req->service, err);
	if (!service || deploy_refuse_stopped(&deployment, err) < 0)
		return -(int)err->code;
	if (deploy_may_scale(&deployment, service, req->reset ? 0 : replicas, err) < 0)
		return -(int)err->code;
	if ((req->reset || (replicas > 1 && (service->stateful || service->volumes.n > 0))) &&
	    scale_read_manifest(facts, &deployment, service, req->reset, &replicas, err) < 0)
		return -(int)err->code;
	/* A standby is made while its owner runs, so protect may have to choose another one. */
	if (service->standby_of && (replicas == 0) != (service->replicas == 0))
		deployment.expanded = false;
	JACO_SET(service, service, replicas, replicas);
	JACO_SET(service, service, scaled,
		 !req->reset && scale_is_override(facts, &deployment, req->service, replicas));
	if (foresee_change(facts, &deployment, NULL, err) < 0)
		return jaco_err_pass(err);
	deployment.updated = (uint64_t)jaco_time_wall_ms();
	draft_replace(&txn, deploy_key(call->arena, req->deployment), revision,
		      &wire_deployment_desc, &deployment);
	draft_audit(&txn, JACO_AUDIT_SCALE, call->identity,
		    (const char *const[]){"deployment", req->deployment, "service", req->service,
					  "replicas",
					  jaco_arena_printf(call->arena, "%u", replicas), NULL});
	answer.effect = scale_describe_tie(facts, &deployment, service);
	return decision_commit(&txn, call, raftd_deploy_scale, &answer, err);
}

int deployd_on_deploy_restart(struct deployd *deployd, struct jaco_call *call,
			      const struct wire_deployment_ref *req, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct draft txn = decision_begin(call);
	struct wire_deployment deployment;
	const bool *is_restarted;
	uint64_t revision;

	if (!facts || deploy_read(facts, req->deployment, &deployment, &revision, err) < 0 ||
	    deploy_refuse_stopped(&deployment, err) < 0 ||
	    (req->service && !need_service(&deployment, req->service, err)))
		return -(int)err->code;
	is_restarted = rerun_find_restarted(&deployment, req->service, call->arena);
	for (size_t i = 0; i < deployment.services.n; i++) {
		struct wire_service *service = &deployment.services.v[i];

		if (!is_restarted[i])
			continue;
		if (req->service && service->job)
			return deploy_refuse_job(req->deployment, req->service, err);
		service->restart_nonce++;
		if (!deploy_is_release_held(facts, &deployment, service))
			(void)deploy_resume(&txn, facts, &deployment, service->name);
	}
	deployment.updated = (uint64_t)jaco_time_wall_ms();
	draft_replace(&txn, deploy_key(call->arena, req->deployment), revision,
		      &wire_deployment_desc, &deployment);
	draft_audit(&txn, JACO_AUDIT_RESTART, call->identity,
		    (const char *const[]){"deployment", req->deployment, "service",
					  req->service ? req->service : "*", NULL});
	return decision_commit_changed(&txn, call, err);
}

static int set_stopped(struct deployd *deployd, struct jaco_call *call,
		       const struct wire_deployment_ref *req, bool is_stopped, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct draft txn = decision_begin(call);
	struct wire_deployment deployment;
	uint64_t revision;

	if (req->service && !is_stopped)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "only a whole deployment can be started. For one service, run "
				    "`jaco restart %s/%s`, or `jaco scale --reset %s/%s` if it was "
				    "scaled to 0",
				    req->deployment, req->service, req->deployment, req->service);
	if (req->service)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "only a whole deployment can be stopped and started. For one "
				    "service, run: jaco scale %s/%s 0",
				    req->deployment, req->service);
	if (!facts || deploy_read(facts, req->deployment, &deployment, &revision, err) < 0)
		return -(int)err->code;
	if (deployment.stopped == is_stopped)
		return decision_reply_unchanged(call, facts, err);
	if (!is_stopped && foresee_change(facts, &deployment, NULL, err) < 0)
		return jaco_err_pass(err);
	deployment.stopped = is_stopped;
	deployment.updated = (uint64_t)jaco_time_wall_ms();
	draft_replace(&txn, deploy_key(call->arena, req->deployment), revision,
		      &wire_deployment_desc, &deployment);
	draft_audit(&txn, JACO_AUDIT_SCALE, call->identity,
		    (const char *const[]){"deployment", req->deployment, "stopped",
					  is_stopped ? "true" : "false", NULL});
	return decision_commit_changed(&txn, call, err);
}

int deployd_on_deploy_stop(struct deployd *deployd, struct jaco_call *call,
			   const struct wire_deployment_ref *req, struct jaco_err *err)
{
	return set_stopped(deployd, call, req, true, err);
}

int deployd_on_deploy_start(struct deployd *deployd, struct jaco_call *call,
			    const struct wire_deployment_ref *req, struct jaco_err *err)
{
	return set_stopped(deployd, call, req, false, err);
}

int deployd_on_deploy_start_empty(struct deployd *deployd, struct jaco_call *call,
				  const struct wire_part_ref *req, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct draft txn = decision_begin(call);
	struct wire_deployment deployment;
	uint64_t revision;

	if (!facts || deploy_read(facts, req->deployment, &deployment, &revision, err) < 0 ||
	    expected_start_empty(&txn, facts, &deployment, req->part, err) < 0)
		return jaco_err_pass(err);
	draft_compare(&txn, deploy_key(call->arena, req->deployment), revision);
	draft_audit(&txn, JACO_AUDIT_RESTART, call->identity,
		    (const char *const[]){"deployment", req->deployment, "start_empty", req->part,
					  NULL});
	return decision_commit_changed(&txn, call, err);
}

int deployd_on_job_run(struct deployd *deployd, struct jaco_call *call,
		       const struct wire_deployment_ref *req, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct draft txn = decision_begin(call);
	struct wire_deployment deployment;
	struct wire_service *service;
	uint64_t revision;

	if (!facts || deploy_read(facts, req->deployment, &deployment, &revision, err) < 0)
		return -(int)err->code;
	service = need_service(&deployment, req->service ? req->service : "", err);
	if (!service)
		return -(int)err->code;
	if (!service->job)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is a service, not a job",
				    req->service);
	if (deploy_refuse_stopped(&deployment, err) < 0 ||
	    deploy_require_storage(facts, &deployment, service, err) < 0)
		return -(int)err->code;
	((struct wire_job *)service->job)->asked++;
	draft_replace(&txn, deploy_key(call->arena, req->deployment), revision,
		      &wire_deployment_desc, &deployment);
	draft_audit(
		&txn, JACO_AUDIT_JOB_RUN, call->identity,
		(const char *const[]){"deployment", req->deployment, "job", req->service, NULL});
	return decision_commit_changed(&txn, call, err);
}

static int operate_set_schedule(struct deployd *deployd, struct jaco_call *call,
				const struct wire_deployment_ref *req, bool is_off,
				struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct draft txn = decision_begin(call);
	struct wire_deployment deployment;
	const struct wire_service *job = NULL;
	uint64_t revision;

	if (!facts || deploy_read(facts, req->deployment, &deployment, &revision, err) < 0 ||
	    (req->service && !(job = need_service(&deployment, req->service, err))) ||
	    jaco_gate_require(facts->view, "jaco job enable and disable", err) < 0)
		return jaco_err_pass(err);
	if (job && !jaco_schedules_is_users(&deployment, job))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED, "%s/%s %s", req->deployment, job->name,
			job->job ? "protects data, so it always runs" : "is a service, not a job");
	jaco_schedules_set(&deployment, req->service, is_off, call->arena);
	deployment.updated = (uint64_t)jaco_time_wall_ms();
	draft_replace(&txn, deploy_key(call->arena, req->deployment), revision,
		      &wire_deployment_desc, &deployment);
	draft_audit(&txn, JACO_AUDIT_SCALE, call->identity,
		    (const char *const[]){"deployment", req->deployment, "job",
					  req->service ? req->service : "*", "schedule",
					  is_off ? "off" : "on", NULL});
	return decision_commit_changed(&txn, call, err);
}

int deployd_on_job_enable(struct deployd *deployd, struct jaco_call *call,
			  const struct wire_deployment_ref *req, struct jaco_err *err)
{
	return operate_set_schedule(deployd, call, req, false, err);
}

int deployd_on_job_disable(struct deployd *deployd, struct jaco_call *call,
			   const struct wire_deployment_ref *req, struct jaco_err *err)
{
	return operate_set_schedule(deployd, call, req, true, err);
}

static int newest_first(const void *a, const void *b)
{
	const struct wire_revision *x = a, *y = b;

	return (x->number < y->number) - (x->number > y->number);
}

int deployd_on_deploy_history(struct deployd *deployd, struct jaco_call *call,
			      const struct wire_deployment_ref *req, struct jaco_err *err)
{
	const char *prefix = jaco_keys_revision(
		call->arena, jaco_arena_printf(call->arena, "%s/", req->deployment));
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct wire_deployment deployment;
	struct wire_history history = {.has = 0};

	if (!facts || deploy_read(facts, req->deployment, &deployment, NULL, err) < 0)
		return -(int)err->code;
	history.revisions.v =
		jaco_arena_alloc_n(call->arena, HISTORY_MAX, sizeof(*history.revisions.v));
	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_revision, stored) {
		struct wire_revision revision = *stored;
		uint64_t last = revision_find_last(facts, req->deployment, revision.number);

		revision.jaco = revision.compose = (struct wire_bin){.data = "", .n = 0};
		revision = masked_strip(revision);
		revision.last = last > revision.number ? last : 0;
		if (revision.number != JACO_REVISION_STAGED && !revision.release &&
		    history.revisions.n < HISTORY_MAX)
			history.revisions.v[history.revisions.n++] = revision;
	}
	qsort(history.revisions.v, history.revisions.n, sizeof(*history.revisions.v), newest_first);
	return decision_reply(call, raftd_deploy_history, &history, err);
}

/* Nothing changes, so the audit log has no entry. */
int deployd_on_deploy_report(struct deployd *deployd, struct jaco_call *call,
			     const struct wire_deploy_report *req, struct jaco_err *err)
{
	const char *key = deploy_revision_key(call->arena, req->deployment, req->revision);
	struct draft txn = decision_begin(call);
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	const struct jaco_view_entry *entry = facts ? jaco_view_entry(facts->view, key) : NULL;
	struct wire_revision record;

	if (!facts)
		return jaco_err_pass(err);
	if (!entry)
		return jaco_err_set(err, JACO_REVISION_NOT_FOUND, "%s has no revision %llu",
				    req->deployment, (unsigned long long)req->revision);
	record = *(const struct wire_revision *)entry->msg;
	record.traffic = req->traffic;
	draft_replace(&txn, key, entry->revision, &wire_revision_desc, &record);
	return decision_commit_changed(&txn, call, err);
}
