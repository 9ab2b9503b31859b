/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/request/deployment.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/records.h"

const char *deploy_key(struct jaco_arena *arena, const char *name)
{
	return jaco_keys_deployment(arena, name);
}

const char *deploy_revision_key(struct jaco_arena *arena, const char *name, uint64_t number)
{
	return jaco_arena_printf(arena, "/revision/%s/%llu", name, (unsigned long long)number);
}

int deploy_read(struct raftd *raftd, struct jaco_call *call, const char *name,
		struct wire_deployment *out, uint64_t *out_revision, struct jaco_err *err)
{
	int rc = store_get(&raftd->node.store, deploy_key(call->arena, name), &wire_deployment_desc,
			   call->arena, out, out_revision, err);

	if (rc == 0)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    name);
	if (rc > 0 && out->deleting)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "%s is being deleted", name);
	return rc;
}

int deploy_read_revision(struct raftd *raftd, struct jaco_call *call, const char *name,
			 uint64_t number, struct wire_revision *out, struct jaco_err *err)
{
	int rc = store_get(&raftd->node.store, deploy_revision_key(call->arena, name, number),
			   &wire_revision_desc, call->arena, out, NULL, err);

	return rc ? rc
		  : jaco_err_set(err, JACO_REVISION_NOT_FOUND,
				 "revision %llu of %s is no longer stored",
				 (unsigned long long)number, name);
}

const struct jaco_manifest *deploy_manifest(const struct wire_revision *revision,
					    struct jaco_arena *arena, struct jaco_err *err)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	const struct jaco_manifest *manifest = NULL;

	return jaco_records_manifest(revision, &findings, &manifest, err) < 0 ? NULL : manifest;
}

/* --- services, routes and rollouts --- */

const struct jaco_manifest *deploy_read_manifest(struct raftd *raftd, struct jaco_call *call,
						 const struct wire_deployment *now,
						 struct jaco_err *err)
{
	struct wire_revision text;

	if (deploy_read_revision(raftd, call, now->name, now->revision, &text, err) < 0)
		return NULL;
	return deploy_manifest(&text, call->arena, err);
}

struct wire_service *deploy_service(const struct wire_deployment *deployment, const char *name)
{
	return JACO_FIND(deployment->services.v, deployment->services.n, .name, name);
}

int deploy_drop_ingress(struct draft *txn, struct raftd *raftd, const char *deployment,
			const char *const *keep, size_t n_keep, struct jaco_err *err)
{
	const struct jaco_view *census = store_census(&raftd->node.store, err);
	const struct jaco_view_entry *entry;
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_tcproute port;
	int rc;

	if (!census)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH(census, "/route/", entry)
		if (jaco_str_eq(((const struct wire_route *)entry->msg)->deployment, deployment) &&
		    !jaco_str_is_in(entry->key, keep, n_keep))
			draft_delete(txn, entry->key);
	while ((rc = store_next(&raftd->node.store, "/tcproute/", key, &wire_tcproute_desc,
				txn->arena, &port, NULL, err)) > 0)
		if (jaco_str_eq(port.deployment, deployment) && !jaco_str_is_in(key, keep, n_keep))
			draft_delete(txn, key);
	return rc;
}

static const char *deploy_rollout_key(struct jaco_arena *arena, const char *deployment,
				      const char *service)
{
	return jaco_arena_printf(arena, "/rollout/%s/%s", deployment, service);
}

static bool deploy_is_rollback_pending(const struct wire_deployment *deployment,
				       const struct wire_rollout *rollout)
{
	return rollout->from_revision && rollout->to_revision == deployment->revision;
}

/* A paused or aborted rollout blocks all further steps of its revision.  A new request implies that
 * the user has seen the failure, so delete the record, also that of a rolled-back rollout.  Keep it
 * only while the rollback of the revision is still pending. */
int deploy_resume(struct draft *txn, struct jaco_call *call,
		  const struct wire_deployment *deployment, const char *service,
		  struct jaco_err *err)
{
	const char *key = deploy_rollout_key(call->arena, deployment->name, service);
	struct wire_rollout rollout;
	uint64_t revision;
	int rc = store_get(&txn->raftd->node.store, key, &wire_rollout_desc, call->arena, &rollout,
			   &revision, err);
	bool has_stopped = rc > 0 && (rollout.state == JACO_ROLLOUT_PAUSED ||
				      rollout.state == JACO_ROLLOUT_ABORTED);

	if (rc < 0)
		return rc;
	if (has_stopped || (rc > 0 && rollout.state == JACO_ROLLOUT_ROLLED_BACK &&
			    !deploy_is_rollback_pending(deployment, &rollout))) {
		draft_compare(txn, key, revision);
		draft_delete(txn, key);
	}
	return has_stopped;
}

bool deploy_is_release_held(struct raftd *raftd, struct jaco_call *call,
			    const struct wire_deployment *deployment,
			    const struct wire_service *service)
{
	const char *name = deployment->name;
	const char *prefix = jaco_keys_replica(
		call->arena, jaco_arena_printf(call->arena, "%s/%s/", name, service->name));
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_rollout rollout;

	if (service->one_shot ||
	    store_get(&raftd->node.store, deploy_rollout_key(call->arena, name, service->name),
		      &wire_rollout_desc, call->arena, &rollout, NULL, &ignored) <= 0 ||
	    rollout.state != JACO_ROLLOUT_PAUSED || !rollout.migrated ||
	    rollout.to_revision != deployment->revision)
		return false;
	RAFTD_FOREACH_READABLE(raftd, prefix, wire_replica, replica, call->arena)
		if (replica.generations.n > 0 &&
		    !jaco_str_eq(replica.generations.v[0].spec_hash, service->spec_hash))
			return true;
	return false;
}

bool deploy_waits_for_image(struct raftd *raftd, struct jaco_call *call, const char *deployment)
{
	const struct records *records = &raftd->node.records;
	struct jaco_arena *arena = call->arena;
	const struct record *record = NULL;
	const char *prefix = jaco_arena_printf(arena, "/obs/replica/%s-", deployment);
	struct wire_obs_replica seen;

	while ((record = records_next(records, prefix, record ? record->key : NULL))) {
		if (jaco_unpack(&wire_obs_replica_desc, record->value.data, record->value.n, arena,
				&seen, NULL) < 0 ||
		    strcmp(seen.deployment, deployment) != 0)
			continue;
		for (size_t i = 0; i < seen.generations.n; i++) {
			const char *code = seen.generations.v[i].code;

			if (jaco_str_eq(code, jaco_code_name(JACO_IMAGE_NOT_FOUND)) ||
			    jaco_str_eq(code, jaco_code_name(JACO_IMAGE_PULL_FAILED)))
				return true;
		}
	}
	return false;
}

int deploy_refuse_job(const char *deployment, const char *job, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "%s is a scheduled job. To run it now: jaco run %s/%s", job, deployment,
			    job);
}

int deploy_refuse_stopped(const struct wire_deployment *deployment, struct jaco_err *err)
{
	return deployment->stopped
		       ? jaco_err_set(err, JACO_CONFLICT, "%s is stopped. Run: jaco start %s",
				      deployment->name, deployment->name)
		       : 0;
}

int deploy_may_scale(const struct wire_deployment *deployment, const struct wire_service *service,
		     uint32_t replicas, struct jaco_err *err)
{
	if (service->job)
		return deploy_refuse_job(deployment->name, service->name, err);
	if (service->placement == JACO_PLACE_GLOBAL)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s is global: one replica runs on every node", service->name);
	if (service->single && replicas > 1)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s has %s, so it cannot have more than one replica",
				    service->name,
				    service->standby_of ? "a standby" : "single: true");
	return 0;
}
