/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/deploy/deploy.h"

#include "daemons/deployd/admission/data/original.h"
#include "daemons/deployd/admission/variables/env.h"
#include "daemons/deployd/deploy/inquiry.h"
#include "daemons/raftd/api/storage.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"

static void deploy_add_looks(struct api_facts *facts, const struct admission_request *request)
{
	for (size_t i = 0; i < request->options->seen.n; i++)
		api_facts_add_look(facts, &request->options->seen.v[i]);
	for (size_t i = 0; request->looks && i < request->looks->n; i++) {
		const struct admission_look *look = &request->looks->v[i];

		for (size_t k = 0; k < look->n_rows; k++)
			if (look->method == &wire_runtimed_volume_look)
				api_facts_add_look(facts, look->rows[k]);
			else if (look->method == &wire_runtimed_volume_list)
				api_facts_add_volumes(facts, look->rows[k]);
	}
}

static const struct api_facts *deploy_read_facts(struct raftd *raftd, const struct jaco_call *call,
						 const struct admission_request *request,
						 struct jaco_err *err)
{
	struct api_facts *facts =
		api_facts_read(raftd, request->files.deployment, call->arena, err);
	const char *copied = request->options->secrets_of, *original;

	/* any other deployment may have what the files ask for */
	if (!facts || census_check(&raftd->node.store.census, NULL, err) < 0 ||
	    api_facts_add_sealed(facts, &raftd->node.store,
				 env_key(request->files.deployment, call->arena), err) < 0)
		return NULL;
	if (copied && !jaco_str_eq(copied, request->files.deployment) &&
	    api_facts_add_revisions(facts, &raftd->node.store, copied, err) < 0)
		return NULL;
	original = original_find(request->options,
				 jaco_keys_find_deployment(facts->view, request->files.deployment));
	if (original && api_facts_add_revisions(facts, &raftd->node.store, original, err) < 0)
		return NULL;
	original = original_find_any(request->options, &request->files, NULL);
	if (original && api_facts_add_sealed(facts, &raftd->node.store,
					     env_key(original, call->arena), err) < 0)
		return NULL;
	deploy_add_looks(facts, request);
	if (call->role & ROLE_ADMIN)
		jaco_sshd_read("", &facts->sshd);
	facts->has_storage = storage_exists(raftd);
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
	for (size_t i = 0; i < plan->questions.n; i++)
		jaco_log_warning("applied despite a warning", KV_STR(deployment, plan->deployment),
				 KV_STR(reason, plan->questions.v[i].text));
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
	struct admission_looks looks;
	uint64_t revision; /* of the deployment before the first inquiry */
	bool was_stopped;
	unsigned tries;
};

/* Stored files were chosen for the revision that was in force before the nodes were asked. */
static int deploy_check_unchanged(struct deploy_attempt *attempt, const struct api_facts *facts,
				  const char *name, struct jaco_err *err)
{
	const struct wire_deployment *now = jaco_keys_find_deployment(facts->view, name);
	uint64_t revision = now && !now->deleting ? now->revision : 0;
	bool is_stopped = now && now->stopped;

	if (attempt->looks.n_rounds > 0 && !attempt->cause.is_by_user &&
	    (revision != attempt->revision || is_stopped != attempt->was_stopped))
		return jaco_err_set(err, JACO_CONFLICT, "%s has changed in the meantime. Try again",
				    name);
	attempt->revision = revision;
	attempt->was_stopped = is_stopped;
	return 0;
}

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
		.tags = &attempt->tags,
		/* an operation has had them when it was submitted */
		.looks = cause->upgrade || cause->group ? NULL : &attempt->looks};
	const struct api_facts *facts = deploy_read_facts(raftd, call, &request, err);
	struct draft txn = api_begin(raftd, call);
	struct wire_applied plan, *answer;
	int outcome;

	if (!facts)
		return jaco_err_pass(err);
	if (deploy_check_unchanged(attempt, facts, request.files.deployment, err) < 0) {
		if (!cause->env || attempt->tries + 1 >= API_TRIES)
			return jaco_err_pass(err);
		jaco_err_clear(err); /* a value fits any files */
		return api_rerun(raftd, call, cause->req, attempt->tries, err);
	}
	outcome = admission_decide(&request, facts, &plan, &txn, err);
	if (outcome < 0)
		return jaco_err_pass(err);
	if (outcome == ADMISSION_INQUIRE) {
		inquiry_begin(raftd, call, &attempt->tags, &attempt->looks, deploy_on_inquired,
			      attempt);
		return 0;
	}
	if (cause->finish)
		return cause->finish(
			&(struct deploy_result){raftd, call, facts, cause, &plan, outcome, &txn},
			err);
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

	if (cause->restored)
		attempt.cause.restored =
			jaco_arena_memdup(call->arena, cause->restored, sizeof(*cause->restored));
	return deploy_decide(jaco_arena_memdup(call->arena, &attempt, sizeof(attempt)), err);
}

int raftd_on_deploy_apply(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
			  struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY, .is_by_user = true, .req = req};

	return deploy_run(raftd, call, req, &cause, err);
}
