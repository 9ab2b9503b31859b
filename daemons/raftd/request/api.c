/* SPDX-License-Identifier: Apache-2.0
 *
 * api.c - transactions on behalf of callers. */
#include "daemons/raftd/request/api.h"

#include <string.h>

#include "daemons/raftd/request/remote.h"

#include "libjaco/base/digest.h"
#include "libjaco/base/log.h"
#include "libjaco/base/time.h"
#include "libjaco/crypto/seal.h"
#include "libjaco/daemon/keys.h"

const struct api_facts *api_read_facts(struct raftd *raftd, const char *deployment,
				       struct jaco_arena *arena, struct jaco_err *err)
{
	struct store *store = &raftd->node.store;
	struct api_facts facts = {.view = census_view(&store->census, &store->machine, err),
				  .arena = arena,
				  .config = &raftd->node.daemon->config,
				  .host = raftd->node.host,
				  .now_ms = (uint64_t)jaco_time_wall_ms()};

	if (!facts.view || api_facts_check(facts.view, deployment, err) < 0)
		return NULL;
	census_observe(&store->census, &raftd->node.records);
	return jaco_arena_memdup(arena, &facts, sizeof(facts));
}

/* A write of a remote person depends on the token first of all: see remote.h. */
struct draft api_begin(struct raftd *raftd, struct jaco_call *call)
{
	struct draft txn = {.raftd = raftd, .arena = call->arena, .login = call->login};

	if (call->is_remote)
		draft_compare(&txn, jaco_keys_token(call->arena, call->identity),
			      remote_token_revision(raftd, call));
	return txn;
}

void api_request_id(struct draft *txn, const struct jaco_call *call, const char *request_id)
{
	uint8_t hash[JACO_SHA256_BYTES];
	const char *whole;

	if (!request_id || !*request_id)
		return;
	/* neither a host nor an identity has a newline in it */
	whole = jaco_arena_printf(txn->arena, "%s\n%s\n%s", call->identity,
				  call->role == ROLE_ADMIN ? "" : txn->raftd->node.host,
				  request_id);
	jaco_sha256(whole, strlen(whole), hash);
	memcpy(txn->txn.request, hash, sizeof(txn->txn.request));
	txn->txn.has_request = true;
}

int api_check(const struct draft *txn, struct jaco_err *err)
{
	if (txn->err.code != JACO_OK)
		*err = txn->err;
	return jaco_err_pass(&txn->err);
}

/* --- committing --- */

struct commit {
	struct raftd *raftd;
	struct jaco_call *call;
	const void *req;
	api_committed_fn *on_committed;
	void *ctx;
	const struct txn *txn;
	unsigned tries;
};

static void on_cancel(struct jaco_call *call, void *ctx)
{
	struct commit *commit = ctx;

	submit_forget(&commit->raftd->submits, commit);
}

/* A call that is passed on to another daemon has no row. */
static jaco_handler *handler_of(const struct jaco_call *call)
{
	const struct jaco_server *server = call->server;

	for (size_t t = 0; t < server->n_tables; t++)
		for (const struct jaco_service_row *row = server->tables[t].rows; row->method;
		     row++)
			if (row->method == call->method)
				return row->handler;
	return server->fallback;
}

int api_rerun(struct raftd *raftd, struct jaco_call *call, const void *req, unsigned tries,
	      struct jaco_err *err)
{
	int rc;

	raftd->tries = tries + 1;
	rc = handler_of(call)(raftd, call, req, err);
	raftd->tries = 0;
	return rc;
}

static store_done_fn on_done;

/* Repeat a commit that failed only because a dashboard session (session.c) changed the record of
 * the caller's token. */
static int commit_resubmit(struct commit *commit, struct jaco_err *err)
{
	commit->tries++;
	commit->txn->compares[0].revision = remote_token_revision(commit->raftd, commit->call);
	if (submit_txn(&commit->raftd->submits, commit->txn, on_done, commit, err) < 0)
		return -(int)err->code;
	jaco_call_on_cancel(commit->call, on_cancel, commit);
	return 0;
}

static void on_done(void *ctx, const struct machine_result *result, const struct jaco_err *err)
{
	struct commit *commit = ctx;
	struct jaco_call *call = commit->call;
	struct jaco_err failed = JACO_ERR_INIT;

	jaco_call_on_cancel(call, NULL, NULL);
	if (!result) {
		jaco_call_fail(call, err);
		return;
	}
	if (result->is_committed) {
		commit->on_committed(commit->raftd, call, result->revision, commit->ctx);
		return;
	}
	if (call->is_remote && result->failed_compare == 0 &&
	    remote_authorize(commit->raftd, call, &failed) < 0) {
		jaco_call_fail(call, &failed);
		return;
	}
	if (!result->is_repeat && commit->tries + 1 < API_TRIES &&
	    (commit->req || (call->is_remote && result->failed_compare == 0))) {
		if ((commit->req
			     ? api_rerun(commit->raftd, call, commit->req, commit->tries, &failed)
			     : commit_resubmit(commit, &failed)) < 0)
			jaco_call_fail(call, &failed);
		return;
	}
	jaco_err_set(&failed, JACO_CONFLICT, "%.*s changed in the meantime",
		     (int)commit->txn->compares[result->failed_compare].key.n,
		     (const char *)commit->txn->compares[result->failed_compare].key.data);
	jaco_call_fail(call, &failed);
}

int api_commit(struct draft *txn, struct jaco_call *call, const void *req,
	       api_committed_fn *on_committed, void *ctx, struct jaco_err *err)
{
	struct commit *commit = jaco_arena_alloc(call->arena, sizeof(*commit));

	if (api_check(txn, err) < 0)
		return jaco_err_pass(err);
	*commit = (struct commit){
		.raftd = txn->raftd,
		.call = call,
		.req = req,
		.on_committed = on_committed,
		.ctx = ctx,
		.txn = jaco_arena_memdup(call->arena, &txn->txn, sizeof(txn->txn)),
		.tries = txn->raftd->tries,
	};
	if (submit_txn(&txn->raftd->submits, &txn->txn, on_done, commit, err) < 0)
		return -(int)err->code;
	jaco_call_on_cancel(call, on_cancel, commit);
	return 0;
}

int api_seal(struct raftd *raftd, const char *key, const struct jaco_desc *desc, const void *msg,
	     struct jaco_arena *arena, struct wire_bin *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_SECRET(0), sealed = JACO_BUF_INIT;

	if (jaco_pack(&packed, desc, msg, err) < 0 ||
	    jaco_seal_close(raftd->seal_key, key, packed.data, packed.n, &sealed, err) < 0)
		return jaco_err_pass(err);
	*out = (struct wire_bin){jaco_arena_memdup(arena, sealed.data, sealed.n), sealed.n};
	return 0;
}

int api_get_sealed(struct raftd *raftd, const char *key, const struct jaco_desc *desc,
		   struct jaco_arena *arena, void *out, uint64_t *out_revision,
		   struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_SECRET(0);
	struct wire_sealed record;
	int rc = store_get(&raftd->node.store, key, &wire_sealed_desc, arena, &record, out_revision,
			   err);

	if (rc > 0 && (jaco_seal_open(raftd->seal_key, key, record.data.data, record.data.n,
				      &packed, err) < 0 ||
		       jaco_unpack(desc, packed.data, packed.n, arena, out, err) < 0))
		return jaco_err_wrap(err, "%s", key);
	return rc;
}

void api_reply_changed(struct raftd *raftd, struct jaco_call *call, uint64_t revision, void *ctx)
{
	struct wire_changed changed = {.revision = revision};

	jaco_call_reply(call, raftd_deploy_delete, &changed);
}

/* --- who may --- */

int api_authorize(void *ctx, struct jaco_call *call, struct jaco_err *err)
{
	struct raftd *raftd = ctx;
	/* daemons publish what they see and ask who leads from their first second on */
	bool is_early = call->method && ((call->method->flags & METHOD_UNINIT) ||
					 call->method == &wire_raftd_obs_put ||
					 call->method == &wire_raftd_leader_watch);

	if (!is_early && caught_up_has_no_state(raftd))
		return jaco_err_set(err, JACO_NO_LEADER, "%s",
				    caught_up_explain(raftd, call->arena));
	if (!raftd->node.is_initialised && !is_early)
		return jaco_err_set(err, JACO_CLUSTER_UNINITIALIZED,
				    "this node is not in a cluster. Run: jaco cluster init, or "
				    "jaco node join TOKEN");
	if (raftd->node.removed[0] && !is_early &&
	    !(call->method && (call->method->flags & METHOD_READ)))
		return jaco_err_set(err, JACO_CLUSTER_UNINITIALIZED, "%s", raftd->node.removed);
	return call->is_remote ? remote_authorize(raftd, call, err) : 0;
}
