/* SPDX-License-Identifier: Apache-2.0
 *
 * deployment.h - finds the records of a deployment in the facts of a call, and has the small rules
 * that several of its handlers share.  Pure. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"
#include "libjaco/model/manifest/manifest.h"

const char *deploy_key(struct jaco_arena *arena, const char *name);
const char *deploy_revision_key(struct jaco_arena *arena, const char *name, uint64_t number);

/* The prefix of the replicas of @service, or of the whole deployment if that is NULL. */
const char *deploy_replicas_prefix(struct jaco_arena *arena, const char *name, const char *service);

/* A copy of the record, which the caller may change.
 *
 * @out_revision  store revision of the record, for draft_compare(); may be NULL
 *
 * Errors: deployment_not_found. */
int deploy_read(const struct api_facts *facts, const char *name, struct wire_deployment *out,
		uint64_t *out_revision, struct jaco_err *err);

/* The stored files of revision @number, or NULL.  raftd's facts have none. */
const struct wire_revision *deploy_find_revision(const struct api_facts *facts, const char *name,
						 uint64_t number);

/* The same, or the error of deploy_refuse_revision(). */
int deploy_read_revision(const struct api_facts *facts, const char *name, uint64_t number,
			 struct wire_revision *out, struct jaco_err *err);

/* Always fails with REVISION_NOT_FOUND. */
int deploy_refuse_revision(const char *name, uint64_t number, struct jaco_err *err);

/* Parse the files of @revision.  Returns NULL and sets @err if this version cannot parse them. */
const struct jaco_manifest *deploy_manifest(const struct wire_revision *revision,
					    struct jaco_arena *arena, struct jaco_err *err);

/* Let @manifest mount the current copies of the data of @now. */
void deploy_resolve(const struct jaco_view *view, const struct wire_deployment *now,
		    const struct jaco_manifest *manifest, struct jaco_arena *arena);

/* The manifest of the current revision of @now, with those copies; NULL on error. */
const struct jaco_manifest *deploy_read_manifest(const struct api_facts *facts,
						 const struct wire_deployment *now,
						 struct jaco_err *err);

/* Another hash than @hash, and another one in each @revision. */
const char *deploy_derive_hash(const char *hash, uint64_t revision, struct jaco_arena *arena);

/* List in @specs the hash of @service, unless it is that of @written, which may be NULL. */
void deploy_list_hash(const struct jaco_service *written, const struct wire_service *service,
		      struct wire_dict *specs, struct jaco_arena *arena);

/* Write @next, a changed copy of the current revision of @now, as one that continues its release.
 * The caller writes @now.  @who and @why are for the history. */
void deploy_continue(struct draft *txn, const struct api_facts *facts, struct wire_deployment *now,
		     struct wire_revision next, const char *who, const char *why);

const struct wire_rollout *deploy_find_rollout(const struct api_facts *facts,
					       const char *deployment, const char *service);

/* Resume the paused or aborted rollout of @service.  Returns true if there was one. */
bool deploy_resume(struct draft *txn, const struct api_facts *facts,
		   const struct wire_deployment *deployment, const char *service);

/* Is the rollout of @service paused after a migration, with replicas of an earlier release left? */
bool deploy_is_release_held(const struct api_facts *facts, const struct wire_deployment *deployment,
			    const struct wire_service *service);

/* Is any node waiting to retry a failed image pull for @deployment? */
bool deploy_waits_for_image(const struct api_facts *facts, const char *deployment);

/* Returns NULL if @deployment has no service @name. */
struct wire_service *deploy_service(const struct wire_deployment *deployment, const char *name);

/* Check that a user may scale @service to @replicas.  Errors: VALIDATION_FAILED. */
int deploy_may_scale(const struct wire_deployment *deployment, const struct wire_service *service,
		     uint32_t replicas, struct jaco_err *err);

/* Always fails with VALIDATION_FAILED: @job is a scheduled job, not a long-running service. */
int deploy_refuse_job(const char *deployment, const char *job, struct jaco_err *err);

/* Errors: CONFLICT - @deployment was stopped with `jaco stop`. */
int deploy_refuse_stopped(const struct wire_deployment *deployment, struct jaco_err *err);

/* Always fails with PATH_NOT_FOUND: the cluster has no storage for backups. */
int deploy_refuse_storage(struct jaco_err *err);

/* Fail with that if @job is a backup or a backup drill, and there is no storage. */
int deploy_require_storage(const struct api_facts *facts, const struct wire_deployment *deployment,
			   const struct wire_service *job, struct jaco_err *err);

/* The key of a mounted file that containers have changed; with @name "", the prefix of all. */
const char *deploy_edit_key(const char *deployment, const char *name, struct jaco_arena *arena);
