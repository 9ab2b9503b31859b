/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/deploy.h"

#include "daemons/raftd/data/storage.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/log.h"

static const struct api_facts *deploy_read_facts(struct raftd *raftd, const struct jaco_call *call,
						 const struct admission_request *request,
						 struct jaco_err *err)
{
	struct api_facts *facts =
		api_facts_read(raftd, request->files.deployment, call->arena, err);

	/* any other deployment may have what the files ask for */
	if (!facts || census_check(&raftd->node.store.census, NULL, err) < 0)
		return NULL;
	api_facts_add_looks(facts, request->options);
	if (call->role & ROLE_ADMIN)
		jaco_sshd_read("", &facts->sshd);
	facts->exposes_storage_password = call->scope && storage_exposes_password(raftd);
	return facts;
}

/* The plan borrows from the facts, which change before the commit is answered. */
static struct wire_applied *deploy_copy_plan(const struct wire_applied *plan,
					     struct jaco_arena *arena, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct wire_applied *copy = jaco_arena_alloc(arena, sizeof(*copy));

	if (jaco_pack(&packed, &wire_applied_desc, plan, err) < 0 ||
	    jaco_unpack(&wire_applied_desc, packed.data, packed.n, arena, copy, err) < 0)
		return NULL;
	return copy;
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

int deploy_run(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
	       const struct deploy_cause *cause, struct jaco_err *err)
{
	struct admission_request request = {
		.files = documents_parse(req->jaco, req->compose, call->arena),
		.options = req,
		.cause = cause,
		.caller = call};
	const struct api_facts *facts = deploy_read_facts(raftd, call, &request, err);
	struct draft txn = api_begin(raftd, call);
	struct wire_applied plan, *answer;
	int outcome = facts ? admission_decide(&request, facts, &plan, &txn, err) : -1;

	if (outcome < 0)
		return jaco_err_pass(err);
	if (outcome == ADMISSION_NOTHING) {
		jaco_call_reply(call, raftd_deploy_apply, &plan);
		return 0;
	}
	if (outcome == ADMISSION_REVISION)
		api_request_id(&txn, call, req->request_id);
	if (cause->upgrade) /* the caller is schedd, with operation.switch */
		return api_commit(&txn, call, cause->req, api_reply_changed, NULL, err);
	answer = deploy_copy_plan(&plan, call->arena, err);
	return answer ? api_commit(&txn, call, cause->req, deploy_on_committed, answer, err)
		      : jaco_err_pass(err);
}

int raftd_on_deploy_apply(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
			  struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY, .is_by_user = true, .req = req};

	return deploy_run(raftd, call, req, &cause, err);
}
