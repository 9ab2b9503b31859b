/* SPDX-License-Identifier: Apache-2.0
 *
 * redeploy.c - jaco rollback, jaco secret set and follow_tag: apply the files of a stored revision
 * again, unchanged, with another secret or with the new image of a tag. */
#include "daemons/deployd/deploy/redeploy.h"

#include <string.h>

#include "daemons/deployd/admission/revision.h"
#include "daemons/deployd/data/volume.h"
#include "daemons/deployd/deploy/deploy.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/operation.h"

/* The last healthy revision with other files; 0: none.  Older versions made the revision before a
 * switch of volumes the rollback target. */
static int redeploy_find_release(const struct api_facts *facts, const struct wire_deployment *now,
				 uint64_t *out, struct jaco_err *err)
{
	const struct wire_revision *earlier;
	struct wire_revision current;

	if (deploy_read_revision(facts, now->name, now->revision, &current, err) < 0)
		return jaco_err_pass(err);
	for (*out = now->previous; *out > 0; *out = JACO_MIN(earlier->previous, *out - 1)) {
		earlier = deploy_find_revision(facts, now->name, *out);
		if (!earlier || !volume_is_same_release(&current, earlier, facts->arena))
			break;
	}
	return 0;
}

int redeploy_read_rollback_target(const struct api_facts *facts, const struct wire_rollback *req,
				  struct wire_revision *out, struct wire_rolled_back *answer,
				  struct jaco_err *err)
{
	struct wire_deployment now;
	uint64_t to = req->to;

	if (deploy_read(facts, req->deployment, &now, NULL, err) < 0 ||
	    deploy_refuse_stopped(&now, err) < 0)
		return -(int)err->code;
	if (req->undoes && req->undoes != now.revision)
		return jaco_err_set(err, JACO_CONFLICT, "revision %llu of %s is current, not %llu",
				    (unsigned long long)now.revision, req->deployment,
				    (unsigned long long)req->undoes);
	if (to == 0 && now.previous_failed)
		return jaco_err_set(err, JACO_NO_PREVIOUS_REVISION,
				    "%s was already rolled back, because revision %llu failed. To "
				    "return to it anyway, add --to %llu",
				    req->deployment, (unsigned long long)now.previous,
				    (unsigned long long)now.previous);
	if (to == 0 && redeploy_find_release(facts, &now, &to, err) < 0)
		return -(int)err->code;
	answer->repeated = to == 0 && now.rejected;
	if (answer->repeated) /* it has its effect already */
		to = now.revision;
	if (to == 0 && now.revision == 1)
		return jaco_err_set(err, JACO_NO_PREVIOUS_REVISION, "%s has only one revision",
				    req->deployment);
	if (to == 0)
		return jaco_err_set(err, JACO_NO_PREVIOUS_REVISION,
				    "cannot roll back %s: its earlier revisions never became "
				    "healthy, or are the same as the current one. To list them, "
				    "run jaco history %s; to choose one, add --to N",
				    req->deployment, req->deployment);
	if (to == JACO_REVISION_STAGED)
		return jaco_err_set(err, JACO_REVISION_NOT_FOUND, "%s has no revision %llu",
				    req->deployment, (unsigned long long)to);
	answer->revision = to = revision_find_last(facts, now.name, to);
	if (!req->to)
		revision_skipped(facts, &now, answer);
	if (deploy_read_revision(facts, req->deployment, to, out, err) < 0)
		return jaco_err_pass(err);
	answer->revision = out->release ? out->release : to;
	return 0;
}

int deployd_on_deploy_rollback(struct deployd *deployd, struct jaco_call *call,
			       const struct wire_rollback *req, struct jaco_err *err)
{
	struct wire_rolled_back *rolled_back = jaco_arena_alloc(call->arena, sizeof(*rolled_back));
	struct wire_revision restored = {.number = 0};
	struct deploy_cause cause = {.audit = JACO_AUDIT_ROLLBACK,
				     .restored = &restored,
				     .rolled_back = rolled_back,
				     .undoes = req->undoes,
				     .may_discard = req->discard,
				     .req = req};
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct wire_apply apply = {.has = 0};

	if (!facts || redeploy_read_rollback_target(facts, req, &restored, rolled_back, err) < 0)
		return -(int)err->code;
	cause.is_pooled = restored.pooled;
	apply.jaco = restored.jaco;
	apply.compose = restored.compose;
	apply.provenance = req->provenance;
	apply.answers = req->answers;
	apply.confirmed = req->confirmed;
	apply.seen.v = req->seen.v;
	apply.seen.n = req->seen.n;
	apply.message = jaco_arena_printf(call->arena, "rollback to revision %llu",
					  (unsigned long long)rolled_back->revision);
	return deploy_run(deployd, call, &apply, &cause, err);
}

int deployd_on_secret_set(struct deployd *deployd, struct jaco_call *call,
			  const struct wire_secret_set *req, struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY, .secret = req, .req = req};
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct wire_apply apply = {.has = 0};
	struct wire_deployment now;
	struct wire_revision text;

	if (!facts ||
	    deploy_read(facts, req->deployment, &now, NULL, err) < 0 ||
	    deploy_refuse_stopped(&now, err) < 0 ||
	    deploy_read_revision(facts, now.name, now.revision, &text, err) < 0)
		return -(int)err->code;
	cause.is_pooled = text.pooled;
	apply.jaco = text.jaco;
	apply.compose = text.compose;
	apply.provenance = req->provenance;
	apply.confirmed = req->confirmed;
	apply.message = jaco_arena_printf(call->arena, "secret %s changed", req->name);
	return deploy_run(deployd, call, &apply, &cause, err);
}

/* A new image waits until the deployment's rollouts have finished, so that there is a working
 * revision to return to. */
static int redeploy_check_no_rollout(const struct api_facts *facts, const char *deployment,
				     struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(facts->arena, "/rollout/%s/", deployment);

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_rollout, rollout)
		if (rollout->state == JACO_ROLLOUT_IN_PROGRESS || rollout->overdue)
			return jaco_err_set(err, JACO_CONFLICT, "%s/%s is being rolled out",
					    deployment, rollout->service);
	return 0;
}

static int redeploy_check_follow(const struct wire_deployment *now, const struct wire_follow *req,
				 struct jaco_err *err)
{
	const struct wire_service *service = deploy_service(now, req->service);

	if (strlen(req->digest) != JACO_HASH_MAX ||
	    strspn(req->digest, "0123456789abcdef") != JACO_HASH_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%.64s is not a SHA-256",
				    req->digest);
	if (!service || !service->image || !jaco_str_starts(service->image, req->image) ||
	    !strchr("@", service->image[strlen(req->image)]))
		return jaco_err_set(err, JACO_CONFLICT, "%s/%s does not run %s", now->name,
				    req->service, req->image);
	return 0;
}

/* Each image is tried only once, even if it was rolled back. */
int deployd_on_deploy_follow(struct deployd *deployd, struct jaco_call *call,
			     const struct wire_follow *req, struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY, .moved = req, .req = req};
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct wire_apply apply = {.has = 0};
	struct wire_deployment now;
	struct wire_applied answer;
	struct wire_revision text;

	if (!facts || deploy_read(facts, req->deployment, &now, NULL, err) < 0 ||
	    deploy_refuse_stopped(&now, err) < 0 || redeploy_check_follow(&now, req, err) < 0)
		return -(int)err->code;
	if (jaco_str_eq(deploy_service(&now, req->service)->followed, req->digest)) {
		answer = (struct wire_applied){.deployment = now.name, .revision = now.revision};
		return decision_reply(call, raftd_deploy_follow, &answer, err);
	}
	if (redeploy_check_no_rollout(facts, now.name, err) < 0 ||
	    deploy_read_revision(facts, now.name, now.revision, &text, err) < 0)
		return -(int)err->code;
	cause.is_pooled = text.pooled;
	apply.jaco = text.jaco;
	apply.compose = text.compose;
	apply.message = jaco_arena_printf(
		call->arena, "%s: %s moved%s%.12s to sha256:%.12s", req->service, req->image,
		req->from ? " from sha256:" : "", req->from ? req->from : "", req->digest);
	return deploy_run(deployd, call, &apply, &cause, err);
}
