/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/deploy.h"

#include "daemons/raftd/admission/env.h"
#include "daemons/raftd/data/storage.h"
#include "daemons/raftd/deploy/inquiry.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"

static const struct api_facts *deploy_read_facts(struct raftd *raftd, const struct jaco_call *call,
						 const struct admission_request *request,
						 struct jaco_err *err)
{
	struct api_facts *facts =
		api_facts_read(raftd, request->files.deployment, call->arena, err);
	const char *copied = request->options->secrets_of;

	/* any other deployment may have what the files ask for */
	if (!facts || census_check(&raftd->node.store.census, NULL, err) < 0 ||
	    api_facts_add_sealed(facts, &raftd->node.store,
				 env_key(request->files.deployment, call->arena), err) < 0)
		return NULL;
	if (copied && !jaco_str_eq(copied, request->files.deployment) &&
	    api_facts_add_revisions(facts, &raftd->node.store, copied, err) < 0)
		return NULL;
	api_facts_add_looks(facts, request->options);
	if (call->role & ROLE_ADMIN)
		jaco_sshd_read("", &facts->sshd);
	facts->exposes_storage_password = call->scope && storage_exposes_password(raftd);
	return facts;
}

static void deploy_on_committed(struct raftd *raftd, struct jaco_call *call, uint64_t revision,
				void *ctx)
{
	struct wire_applied *plan = ctx;

	if (!plan->upgrade)
		jaco_log_notice("applied", KV_STR(deployment, plan->deployment),
				KV_STR(identity, call->identity), KV_INT(revision, plan->revision));
	plan->store_revision = revision;
	jaco_call_reply(call, raftd_deploy_apply, plan);
}

/* One try of an apply, in the arena of its call. */
struct deploy_attempt {
	struct raftd *raftd;
	struct jaco_call *call;
	struct wire_apply req;
	struct deploy_cause cause;
	struct admission_tags tags;
	unsigned tries;
};

static void deploy_on_inquired(void *ctx);

static int deploy_decide(struct deploy_attempt *attempt, struct jaco_err *err)
{
	struct raftd *raftd = attempt->raftd;
	struct jaco_call *call = attempt->call;
	const struct wire_apply *req = &attempt->req;
	const struct deploy_cause *cause = &attempt->cause;
	struct admission_request request = {
		.files = documents_parse(req->jaco, req->compose, call->arena),
		.options = req,
		.cause = cause,
		.caller = call,
		.tags = &attempt->tags};
	const struct api_facts *facts = deploy_read_facts(raftd, call, &request, err);
	struct draft txn = api_begin(raftd, call);
	struct wire_applied plan, *answer;
	int outcome = facts ? admission_decide(&request, facts, &plan, &txn, err) : -1;

	if (outcome < 0)
		return jaco_err_pass(err);
	if (outcome == ADMISSION_INQUIRE) {
		inquiry_begin(raftd, call, &attempt->tags, deploy_on_inquired, attempt);
		return 0;
	}
	if (outcome == ADMISSION_NOTHING) {
		jaco_call_reply(call, raftd_deploy_apply, &plan);
		return 0;
	}
	if (outcome == ADMISSION_REVISION)
		api_request_id(&txn, call, req->request_id);
	if (cause->upgrade) /* the caller is schedd, with operation.switch */
		return api_commit(&txn, call, cause->req, api_reply_changed, NULL, err);
	/* the plan borrows from the facts, which change before the commit is answered */
	answer = jaco_arena_alloc(call->arena, sizeof(*answer));
	if (jaco_copy_msg(&wire_applied_desc, &plan, call->arena, answer, err) < 0)
		return jaco_err_pass(err);
	return api_commit(&txn, call, cause->req, deploy_on_committed, answer, err);
}

/* A pull can take minutes, so the caller's rights and all facts are read again. */
static void deploy_on_inquired(void *ctx)
{
	struct deploy_attempt *attempt = ctx;
	struct raftd *raftd = attempt->raftd;
	struct jaco_call *call = attempt->call;
	struct jaco_err err = JACO_ERR_INIT;

	raftd->tries = attempt->tries;
	if (api_authorize(raftd, call, &err) < 0 || deploy_decide(attempt, &err) < 0)
		jaco_call_fail(call, &err);
	raftd->tries = 0;
}

int deploy_run(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
	       const struct deploy_cause *cause, struct jaco_err *err)
{
	struct deploy_attempt attempt = {raftd, call, *req, *cause, .tries = raftd->tries};

	return deploy_decide(jaco_arena_memdup(call->arena, &attempt, sizeof(attempt)), err);
}

int raftd_on_deploy_apply(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
			  struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY, .is_by_user = true, .req = req};

	return deploy_run(raftd, call, req, &cause, err);
}
