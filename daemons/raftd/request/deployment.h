/* SPDX-License-Identifier: Apache-2.0
 *
 * deployment.h - shared access to a deployment's records for the deploy.* handlers: deploy.c
 * applies new files, redeploy.c applies stored files, operate.c acts on the running deployment, and
 * revision.c manages its history. */
#pragma once

#include "daemons/raftd/request/api.h"

const char *deploy_key(struct jaco_arena *arena, const char *name);
const char *deploy_revision_key(struct jaco_arena *arena, const char *name, uint64_t number);

/* @out_revision  store revision of the record, for draft_compare(); may be NULL
 *
 * Errors: deployment_not_found, internal. */
int deploy_read(struct raftd *raftd, struct jaco_call *call, const char *name,
		struct wire_deployment *out, uint64_t *out_revision, struct jaco_err *err);

/* The stored files of revision @number.  Errors: revision_not_found, internal. */
int deploy_read_revision(struct raftd *raftd, struct jaco_call *call, const char *name,
			 uint64_t number, struct wire_revision *out, struct jaco_err *err);

/* Parse the files of @revision.  Returns NULL and sets @err if this version cannot parse them. */
const struct jaco_manifest *deploy_manifest(const struct wire_revision *revision,
					    struct jaco_arena *arena, struct jaco_err *err);

/* The manifest of the current revision of @now; NULL on error. */
const struct jaco_manifest *deploy_read_manifest(struct raftd *raftd, struct jaco_call *call,
						 const struct wire_deployment *now,
						 struct jaco_err *err);

/* Delete the routes and ports of @deployment whose keys are not in @keep.  Errors: internal. */
int deploy_drop_ingress(struct draft *txn, struct raftd *raftd, const char *deployment,
			const char *const *keep, size_t n_keep, struct jaco_err *err);

/* Resume the paused or aborted rollout of @service.  Returns 1 if there was one, else 0.
 * Errors: internal. */
int deploy_resume(struct draft *txn, struct jaco_call *call,
		  const struct wire_deployment *deployment, const char *service,
		  struct jaco_err *err);

/* Is the rollout of @service paused after a migration, with replicas of an earlier release left? */
bool deploy_is_release_held(struct raftd *raftd, struct jaco_call *call,
			    const struct wire_deployment *deployment,
			    const struct wire_service *service);

/* Is any node waiting to retry a failed image pull for @deployment? */
bool deploy_waits_for_image(struct raftd *raftd, struct jaco_call *call, const char *deployment);

/* Returns NULL if @deployment has no service @name. */
struct wire_service *deploy_service(const struct wire_deployment *deployment, const char *name);

/* Check that a user may scale @service to @replicas.  Errors: VALIDATION_FAILED. */
int deploy_may_scale(const struct wire_deployment *deployment, const struct wire_service *service,
		     uint32_t replicas, struct jaco_err *err);

/* Always fails with VALIDATION_FAILED: @job is a scheduled job, not a long-running service. */
int deploy_refuse_job(const char *deployment, const char *job, struct jaco_err *err);

/* Errors: CONFLICT - @deployment was stopped with `jaco stop`. */
int deploy_refuse_stopped(const struct wire_deployment *deployment, struct jaco_err *err);

/* The reason for an apply. */
struct deploy_cause {
	enum jaco_audit_type audit;
	const struct wire_revision *restored; /* rollback: the revision to apply again */
	uint64_t undoes;                      /* failed revision being rolled back; 0: none */
	bool is_by_user;                      /* deploy.apply, with the files of its caller */
	bool sets_secret;                     /* keep the secret values as they are passed */
	bool is_pooled;                       /* as the stored revision that is applied again */
	const struct wire_follow *moved;      /* follow_tag: the tag that has a new image */
	struct wire_rolled_back *rolled_back; /* rollback: details for the reply */
	bool may_discard;                     /* rollback: rollback.discard */
	bool is_failing;                      /* rollback: rollback.failing */
	const struct wire_operation *upgrade; /* its switch applies the staged files */
	uint64_t upgrade_revision;            /* store revision of that record */
	const char *author;                   /* of those files; NULL: the caller */
	const void *req;                      /* request to run again after a conflict */
};

/* Apply the files of @req and reply to @call.  Errors: those of deploy.apply. */
int deploy_run(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
	       const struct deploy_cause *cause, struct jaco_err *err);
