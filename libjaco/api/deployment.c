/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/deployment.h"

#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/rules/data.h"
#include "libjaco/wire/records.h"

const char *deploy_key(struct jaco_arena *arena, const char *name)
{
	return jaco_keys_deployment(arena, name);
}

const char *deploy_replicas_prefix(struct jaco_arena *arena, const char *name, const char *service)
{
	return jaco_keys_replica(arena, service ? jaco_arena_printf(arena, "%s/%s/", name, service)
						: jaco_arena_printf(arena, "%s/", name));
}

const char *deploy_revision_key(struct jaco_arena *arena, const char *name, uint64_t number)
{
	return jaco_arena_printf(arena, "/revision/%s/%llu", name, (unsigned long long)number);
}

int deploy_read(const struct api_facts *facts, const char *name, struct wire_deployment *out,
		uint64_t *out_revision, struct jaco_err *err)
{
	const struct jaco_view_entry *entry =
		jaco_view_entry(facts->view, deploy_key(facts->arena, name));

	if (!entry)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    name);
	*out = *(struct wire_deployment *)jaco_view_copy(entry, facts->arena);
	if (out_revision)
		*out_revision = entry->revision;
	return out->deleting
		       ? jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "%s is being deleted", name)
		       : 0;
}

const struct wire_revision *deploy_find_revision(const struct api_facts *facts, const char *name,
						 uint64_t number)
{
	return jaco_view_get(facts->view, deploy_revision_key(facts->arena, name, number));
}

int deploy_refuse_revision(const char *name, uint64_t number, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_REVISION_NOT_FOUND, "revision %llu of %s is no longer stored",
			    (unsigned long long)number, name);
}

int deploy_read_revision(const struct api_facts *facts, const char *name, uint64_t number,
			 struct wire_revision *out, struct jaco_err *err)
{
	const struct wire_revision *stored = deploy_find_revision(facts, name, number);

	if (!stored)
		return deploy_refuse_revision(name, number, err);
	*out = *stored;
	return 0;
}

const struct jaco_manifest *deploy_manifest(const struct wire_revision *revision,
					    struct jaco_arena *arena, struct jaco_err *err)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	const struct jaco_manifest *manifest = NULL;

	return jaco_records_manifest(revision, &findings, &manifest, err) < 0 ? NULL : manifest;
}

/* --- services and rollouts --- */

void deploy_resolve(const struct jaco_view *view, const struct wire_deployment *now,
		    const struct jaco_manifest *manifest, struct jaco_arena *arena)
{
	struct jaco_data data = jaco_data_read(view, now, arena);

	jaco_data_resolve(&data, UINT64_MAX, manifest, arena);
}

const struct jaco_manifest *deploy_read_manifest(const struct api_facts *facts,
						 const struct wire_deployment *now,
						 struct jaco_err *err)
{
	const struct jaco_manifest *manifest;
	struct wire_revision text;

	if (deploy_read_revision(facts, now->name, now->revision, &text, err) < 0)
		return NULL;
	manifest = deploy_manifest(&text, facts->arena, err);
	if (manifest)
		deploy_resolve(facts->view, now, manifest, facts->arena);
	return manifest;
}

const char *deploy_derive_hash(const char *hash, uint64_t revision, struct jaco_arena *arena)
{
	const char *text = jaco_arena_printf(arena, "%s %llu", hash, (unsigned long long)revision);
	char *derived = jaco_arena_alloc(arena, JACO_SHA256_TEXT_BYTES);

	jaco_sha256_text(text, strlen(text), derived);
	return derived;
}

void deploy_list_hash(const struct jaco_service *written, const struct wire_service *service,
		      struct wire_dict *specs, struct jaco_arena *arena)
{
	struct wire_pair *listed = JACO_FIND(specs->v, specs->n, .key, service->name);

	if (listed)
		listed->value = service->spec_hash;
	else if (written && !jaco_str_eq(written->spec_hash, service->spec_hash))
		wire_dict_add(specs, service->name, service->spec_hash, arena);
}

void deploy_continue(struct draft *txn, const struct api_facts *facts, struct wire_deployment *now,
		     struct wire_revision next, const char *who, const char *why)
{
	now->continues = now->continues ? now->continues : now->revision;
	now->release = next.release = now->release ? now->release : now->revision;
	now->message = next.message = why;
	now->updated = next.time = facts->now_ms;
	now->undoes = 0;
	next.has = 0; /* what is cleared is left out */
	next.number = ++now->revision;
	next.previous = now->previous;
	next.author = who;
	next.skips = NULL;
	next.converts.n = 0;
	next.data_of = next.group = 0;
	next.traffic = NULL;
	draft_put(txn, deploy_revision_key(txn->arena, now->name, next.number), &wire_revision_desc,
		  &next);
}

struct wire_service *deploy_service(const struct wire_deployment *deployment, const char *name)
{
	return JACO_FIND(deployment->services.v, deployment->services.n, .name, name);
}

static const char *deploy_rollout_key(struct jaco_arena *arena, const char *deployment,
				      const char *service)
{
	return jaco_arena_printf(arena, "/rollout/%s/%s", deployment, service);
}

const struct wire_rollout *deploy_find_rollout(const struct api_facts *facts,
					       const char *deployment, const char *service)
{
	return jaco_view_get(facts->view, deploy_rollout_key(facts->arena, deployment, service));
}

static bool deploy_is_rollback_pending(const struct wire_deployment *deployment,
				       const struct wire_rollout *rollout)
{
	return rollout->from_revision && rollout->to_revision == deployment->revision;
}

/* A paused or aborted rollout blocks all further steps of its revision.  A new request implies that
 * the user has seen the failure, so delete the record, also that of a rolled-back rollout.  Keep it
 * only while the rollback of the revision is still pending. */
bool deploy_resume(struct draft *txn, const struct api_facts *facts,
		   const struct wire_deployment *deployment, const char *service)
{
	const char *key = deploy_rollout_key(facts->arena, deployment->name, service);
	const struct wire_rollout *rollout = jaco_view_get(facts->view, key);
	bool has_stopped = rollout && (rollout->state == JACO_ROLLOUT_PAUSED ||
				       rollout->state == JACO_ROLLOUT_ABORTED);
	bool was_rolled_back = rollout && rollout->state == JACO_ROLLOUT_ROLLED_BACK &&
			       !deploy_is_rollback_pending(deployment, rollout);

	if (has_stopped || was_rolled_back) {
		draft_compare(txn, key, api_facts_get_version(facts, key));
		draft_delete(txn, key);
	}
	return has_stopped;
}

bool deploy_is_release_held(const struct api_facts *facts, const struct wire_deployment *deployment,
			    const struct wire_service *service)
{
	const struct wire_rollout *rollout =
		deploy_find_rollout(facts, deployment->name, service->name);
	const char *prefix = deploy_replicas_prefix(facts->arena, deployment->name, service->name);

	if (service->one_shot || !rollout || rollout->state != JACO_ROLLOUT_PAUSED ||
	    !rollout->migrated || rollout->to_revision != deployment->revision)
		return false;
	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_replica, replica)
		if (replica->generations.n > 0 &&
		    !jaco_str_eq(replica->generations.v[0].spec_hash, service->spec_hash))
			return true;
	return false;
}

bool deploy_waits_for_image(const struct api_facts *facts, const char *deployment)
{
	const char *prefix = jaco_arena_printf(facts->arena, "/obs/replica/%s-", deployment);

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_obs_replica, seen) {
		if (!jaco_str_eq(seen->deployment, deployment))
			continue;
		for (size_t i = 0; i < seen->generations.n; i++) {
			const char *code = seen->generations.v[i].code;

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
	for (size_t i = 0; replicas > 1 && i < deployment->pieces.n; i++)
		if (deployment->pieces.v[i].covered &&
		    wire_strs_has(&deployment->pieces.v[i].writers, service->name))
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"%s has a protected anonymous volume, %s. To give up its "
				"protection, set the replicas in the files and run jaco apply",
				service->name, deployment->pieces.v[i].name);
	if (service->single && replicas > 1 && !(service->shares && service->together))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"%s has %s, so it cannot have more than one replica%s", service->name,
			service->standby_of ? "a standby of data that it cannot share"
					    : "single: true",
			service->standby_of ? ". To give that up, set replicas and standby: false "
					      "in jaco.yaml, and run jaco apply"
					    : "");
	return 0;
}

int deploy_refuse_storage(struct jaco_err *err)
{
	return jaco_err_set(
		err, JACO_PATH_NOT_FOUND,
		"the cluster has no storage for backups. Run: jaco backup setup REPOSITORY");
}

int deploy_require_storage(const struct api_facts *facts, const struct wire_deployment *deployment,
			   const struct wire_service *job, struct jaco_err *err)
{
	const char *name = job->name;
	const struct wire_service *backup;

	if (jaco_str_starts(name, JACO_DRILL_JOB))
		name = jaco_arena_printf(facts->arena, JACO_BACKUP_JOB "%s",
					 name + strlen(JACO_DRILL_JOB));
	backup = deploy_service(deployment, name);
	return backup && backup->job && backup->job->backup && !facts->has_storage
		       ? deploy_refuse_storage(err)
		       : 0;
}

const char *deploy_edit_key(const char *deployment, const char *name, struct jaco_arena *arena)
{
	return jaco_keys_edit(arena, jaco_arena_printf(arena, "%s/%s", deployment, name));
}
