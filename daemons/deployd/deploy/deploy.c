/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/deploy/deploy.h"

#include "daemons/deployd/admission/data/original.h"
#include "daemons/deployd/deploy/inquiry.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"

static void deploy_add_looks(struct api_facts *facts, const struct admission_request *request)
{
	for (size_t i = 0; i < request->options->seen.n; i++)
		basis_add_look(facts, &request->options->seen.v[i]);
	for (size_t i = 0; request->looks && i < request->looks->n; i++) {
		const struct admission_look *look = &request->looks->v[i];

		for (size_t k = 0; k < look->n_rows; k++)
			if (look->method == &wire_runtimed_volume_look)
				basis_add_look(facts, look->rows[k]);
			else if (look->method == &wire_runtimed_volume_list)
				basis_add_volumes(facts, look->rows[k]);
	}
}

static const struct api_facts *deploy_read_facts(struct deployd *deployd,
						 const struct jaco_call *call,
						 const struct admission_request *request,
						 struct jaco_err *err)
{
	struct api_facts *facts =
		basis_read_facts(deployd, request->files.deployment, call->arena, err);
	const char *copied = request->options->secrets_of, *original;

	/* any other deployment may have what the files ask for */
	if (!facts || api_facts_check(facts->view, NULL, err) < 0 ||
	    (copied && basis_add_revisions(facts, copied, err) < 0))
		return NULL;
	original = original_find_any(
		request->options, &request->files,
		jaco_keys_find_deployment(facts->view, request->files.deployment));
	if (original && basis_add_revisions(facts, original, err) < 0)
		return NULL;
	deploy_add_looks(facts, request);
	if (call->role & ROLE_ADMIN)
		jaco_sshd_read("", &facts->sshd);
	facts->exposes_storage_password &= call->scope != NULL;
	return facts;
}

/* One try of an apply, in the arena of its call. */
struct deploy_attempt {
	struct deployd *deployd;
	struct jaco_call *call;
	struct wire_apply req;
	struct deploy_cause cause;
	struct admission_tags tags;
	struct admission_looks looks;
	uint64_t revision; /* of the deployment before the first inquiry */
	bool was_stopped;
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

static int deploy_decide(void *ctx, struct jaco_err *err)
{
	struct deploy_attempt *attempt = ctx;
	struct deployd *deployd = attempt->deployd;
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
	const struct api_facts *facts = deploy_read_facts(deployd, call, &request, err);
	struct draft txn = decision_begin(call);
	struct wire_applied plan;
	int outcome;

	if (!facts)
		return jaco_err_pass(err);
	/* a value fits any files, so it can be set in the new ones */
	if (deploy_check_unchanged(attempt, facts, request.files.deployment, err) < 0)
		return cause->env ? decision_repeat(call, err) : jaco_err_pass(err);
	outcome = admission_decide(&request, facts, &plan, &txn, err);
	if (outcome < 0)
		return jaco_err_pass(err);
	if (outcome == ADMISSION_INQUIRE) {
		inquiry_begin(deployd, call, &attempt->tags, &attempt->looks, deploy_on_inquired,
			      attempt);
		return 0;
	}
	if (cause->finish)
		return cause->finish(
			&(struct deploy_result){deployd, call, facts, cause, &plan, outcome, &txn},
			err);
	if (cause->upgrade) /* the caller is schedd, with operation.switch */
		return decision_commit_changed(&txn, call, err);
	if (outcome == ADMISSION_NOTHING)
		return decision_reply(call, raftd_deploy_apply, &plan, err);
	return decision_send(call, &txn, outcome == ADMISSION_REVISION ? req->request_id : NULL,
			     &wire_applied_desc, &plan, err);
}

/* A pull can take minutes, so all facts are read again. */
static void deploy_on_inquired(void *ctx)
{
	struct deploy_attempt *attempt = ctx;

	basis_await_call(attempt->deployd, attempt->call, deploy_decide, attempt);
}

int deploy_run(struct deployd *deployd, struct jaco_call *call, const struct wire_apply *req,
	       const struct deploy_cause *cause, struct jaco_err *err)
{
	struct deploy_attempt attempt = {deployd, call, *req, *cause};

	if (cause->restored)
		attempt.cause.restored =
			jaco_arena_memdup(call->arena, cause->restored, sizeof(*cause->restored));
	return deploy_decide(jaco_arena_memdup(call->arena, &attempt, sizeof(attempt)), err);
}

int deployd_on_deploy_apply(struct deployd *deployd, struct jaco_call *call,
			    const struct wire_apply *req, struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY, .is_by_user = true, .req = req};

	return deploy_run(deployd, call, req, &cause, err);
}
