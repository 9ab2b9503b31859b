/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/request/decided.h"

#include "daemons/raftd/kv/access.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"

#define ABSENCE_MS 5000 /* for deployd to return; systemd restarts it after 500 ms */
#define RETRY_MS   20
#define DEATHS_MAX 3 /* of deployd during one call, which may be their cause */

/* Questions of users at once; more wait their turn.  deployd's other connections are for daemons,
 * so that no takeover waits behind applies that pull images. */
#define OPEN_MAX     (JACO_CONNS_PER_SOCKET * 3 / 4)
#define IDENTITY_MAX (JACO_CONNS_PER_SOCKET / 4)

/* One question to deployd.  It has its own connection: closing that ends a pull for a caller who
 * has left. */
struct decided {
	struct jaco_life life;
	TAILQ_ENTRY(decided) link;
	struct decided_list *list; /* that has it; NULL for a daemon's */
	struct raftd *raftd;
	struct jaco_call *call;
	const void *req;
	api_committed_fn *then;
	unsigned tries, n_deaths;
	struct jaco_client client;
	struct jaco_pending *rpc;
	struct jaco_timer retry;
	struct jaco_time due; /* the end of the wait for deployd */
	struct jaco_buf txn, answer;
	const char *request_id;
	bool is_open, is_repeatable;
};

/* --- the answer --- */

static void decided_log_applied(const struct jaco_call *call, const struct wire_applied *plan)
{
	if (plan->revision && !plan->upgrade)
		jaco_log_notice("applied", KV_STR(deployment, plan->deployment),
				KV_STR(identity, call->identity), KV_INT(revision, plan->revision));
	for (size_t i = 0; i < plan->questions.n; i++)
		jaco_log_warning("applied despite a warning", KV_STR(deployment, plan->deployment),
				 KV_STR(reason, plan->questions.v[i].text));
}

/* Only the commit tells the revision of the store. */
static void decided_on_committed(struct raftd *raftd, struct jaco_call *call, uint64_t revision,
				 void *answer)
{
	if (call->method->out == &wire_changed_desc)
		((struct wire_changed *)answer)->revision = revision;
	if (call->method->out == &wire_applied_desc) {
		((struct wire_applied *)answer)->store_revision = revision;
		decided_log_applied(call, answer);
	}
	jaco_call_reply_msg(call, call->method, answer);
}

/* --- the transaction --- */

static int decided_check_op(const struct txn_op *op, const char *key, struct jaco_arena *arena,
			    struct jaco_err *err)
{
	if (op->kind != TXN_PUT)
		return access_delete(ROLE_DEPLOYD, key, err);
	if (access_write(ROLE_DEPLOYD, key, err) < 0)
		return jaco_err_pass(err);
	return access_check_value(key, op->value.data, op->value.n, arena, err);
}

/* Add the draft of deployd to @txn, which begins with the condition on the caller's token. */
static int decided_take_draft(struct draft *txn, const struct jaco_buf *packed,
			      struct jaco_err *err)
{
	struct kv_bytes bytes = {jaco_arena_memdup(txn->arena, packed->data, packed->n), packed->n};
	struct wire_audit audit;
	struct txn draft;

	if (txn_unpack(bytes, txn->arena, &draft, err) < 0 ||
	    (draft.audit.n > 0 && jaco_unpack(&wire_audit_desc, draft.audit.data, draft.audit.n,
					      txn->arena, &audit, err) < 0))
		return jaco_err_pass(err);
	for (size_t i = 0; i < draft.n_ops; i++) {
		const struct txn_op *op = &draft.ops[i];

		if (decided_check_op(op, jaco_arena_strndup(txn->arena, op->key.data, op->key.n),
				     txn->arena, err) < 0)
			return jaco_err_pass(err);
	}
	for (size_t i = 0; i < draft.n_compares; i++)
		*JACO_ARENA_APPEND(txn->arena, txn->txn.compares, txn->txn.n_compares) =
			draft.compares[i];
	txn->txn.ops = draft.ops;
	txn->txn.n_ops = draft.n_ops;
	txn->txn.audit = draft.audit;
	return 0;
}

static int decided_commit(const struct decided *decided, struct jaco_err *err)
{
	struct jaco_call *call = decided->call;
	struct draft txn = api_begin(decided->raftd, call);
	void *ctx = (void *)decided->req;
	int rc;

	if (decided_take_draft(&txn, &decided->txn, err) < 0)
		return jaco_err_wrap(err, "the decision of deployd");
	if (!decided->then) {
		ctx = jaco_arena_alloc(call->arena, call->method->out->size);
		if (jaco_unpack(call->method->out, decided->answer.data, decided->answer.n,
				call->arena, ctx, err) < 0)
			return jaco_err_pass(err);
	}
	api_request_id(&txn, call, decided->request_id);
	decided->raftd->tries = decided->tries;
	rc = api_commit(&txn, call, decided->req,
			decided->then ? decided->then : decided_on_committed, ctx, err);
	decided->raftd->tries = 0;
	return rc;
}

/* A pull can take minutes, so the caller's rights are checked again. */
static int decided_finish(const struct decided *decided, struct jaco_err *err)
{
	struct jaco_call *call = decided->call;

	if (api_authorize(decided->raftd, call, err) < 0)
		return jaco_err_pass(err);
	if (decided->txn.n > 0)
		return decided_commit(decided, err);
	if (decided->then)
		decided->then(decided->raftd, call, 0, (void *)decided->req);
	else
		jaco_call_reply_raw(call, decided->answer.data, decided->answer.n);
	return 0;
}

/* --- taking turns --- */

static void decided_move(struct decided *decided, struct decided_list *list)
{
	if (decided->list)
		TAILQ_REMOVE(decided->list, decided, link);
	decided->list = list;
	if (list)
		TAILQ_INSERT_TAIL(list, decided, link);
}

static bool decided_has_room(const struct raftd *raftd, const char *identity)
{
	const struct decided *other;
	size_t n = 0, n_own = 0;

	TAILQ_FOREACH(other, &raftd->asked, link) {
		n++;
		n_own += jaco_str_eq(other->call->identity, identity);
	}
	return n < OPEN_MAX && n_own < IDENTITY_MAX;
}

static void decided_wait(struct decided *decided)
{
	decided->due =
		jaco_time_add_ms(jaco_loop_now(&decided->raftd->node.daemon->loop), ABSENCE_MS);
}

/* Give the place of @decided to the first question that may have it. */
static void decided_leave(struct decided *decided)
{
	struct raftd *raftd = decided->raftd;
	bool had_place = decided->list == &raftd->asked;
	const char *refused = NULL;
	struct decided *next;

	decided_move(decided, NULL);
	jaco_life_end(&decided->life);
	for (next = TAILQ_FIRST(&raftd->unasked); had_place && next;
	     next = TAILQ_NEXT(next, link)) {
		if (!jaco_str_eq(refused, next->call->identity) &&
		    decided_has_room(raftd, next->call->identity)) {
			decided_move(next, &raftd->asked);
			decided_wait(next);
			jaco_timer_arm(&next->retry, 0);
			return;
		}
		refused = next->call->identity;
	}
}

/* --- asking --- */

static void decided_free(struct jaco_life *life)
{
	struct decided *decided = JACO_CONTAINER_OF(life, struct decided, life);

	if (decided->is_open)
		jaco_client_close(&decided->client);
	jaco_buf_fini(&decided->txn);
	jaco_buf_fini(&decided->answer);
	jaco_free(decided);
}

static void decided_on_cancel(struct jaco_call *call, void *ctx)
{
	struct decided *decided = ctx;

	jaco_client_cancel(decided->rpc);
	decided_leave(decided);
}

static void decided_end(struct decided *decided)
{
	jaco_call_on_cancel(decided->call, NULL, NULL);
	decided_leave(decided);
}

static void decided_on_part(void *ctx, const void *event)
{
	const struct wire_decision *part = event;
	struct decided *decided = ctx;

	if (part->txn.n > 0)
		jaco_buf_add(&decided->txn, part->txn.data, part->txn.n);
	if (part->answer.n > 0)
		jaco_buf_add(&decided->answer, part->answer.data, part->answer.n);
	if (part->request_id)
		decided->request_id = jaco_arena_strdup(decided->call->arena, part->request_id);
	decided->is_repeatable |= part->again;
}

static void decided_on_end(void *ctx, const void *out, const struct jaco_err *failure)
{
	struct decided *decided = ctx;
	struct jaco_call *call = decided->call;
	struct jaco_err err = JACO_ERR_INIT;
	bool has_died = failure && !decided->client.is_up;
	int rc = 0;

	decided->rpc = NULL;
	if (has_died && ++decided->n_deaths < DEATHS_MAX) {
		decided_wait(decided);
		jaco_timer_arm(&decided->retry, RETRY_MS);
		return;
	}
	decided_end(decided);
	if (has_died)
		rc = jaco_err_set(&err, JACO_UNAVAILABLE,
				  "nothing was changed: deployd stopped %d times during this "
				  "request. Run: journalctl -u jaco-deployd",
				  DEATHS_MAX);
	else if (!failure)
		rc = decided_finish(decided, &err);
	else if (decided->is_repeatable && decided->tries + 1 < API_TRIES)
		rc = api_rerun(decided->raftd, call, decided->req, decided->tries, &err);
	else
		jaco_call_fail(call, failure);
	if (rc < 0)
		jaco_call_fail(call, &err);
}

static struct wire_decide decided_describe(const struct jaco_call *call)
{
	return (struct wire_decide){
		.method = call->method_name,
		.params = {call->raw_params, call->raw_params_bytes},
		.identity = call->identity,
		.login = call->login,
		.role = call->role,
		.read_only = call->read_only,
		.allow_privileged = call->allow_privileged,
		.deployments = call->scope ? *call->scope : (struct wire_strs){},
		.networks = call->networks ? *call->networks : (struct wire_strs){}};
}

static void decided_ask(struct decided *decided)
{
	struct wire_decide req = decided_describe(decided->call);

	if (decided->is_open)
		jaco_client_close(&decided->client);
	decided->is_open = true;
	jaco_buf_reset(&decided->txn);
	jaco_buf_reset(&decided->answer);
	decided->request_id = NULL;
	if (jaco_daemon_connect(decided->raftd->node.daemon, &decided->client, "deployd"))
		decided->rpc = jaco_client_stream(&decided->client, &wire_deployd_decide, &req,
						  decided_on_part, decided_on_end, decided);
	else
		jaco_timer_arm(&decided->retry, RETRY_MS);
}

static void decided_on_retry(struct jaco_timer *timer, void *ctx)
{
	struct decided *decided = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_time_before(jaco_loop_now(&decided->raftd->node.daemon->loop), decided->due)) {
		decided_ask(decided);
		return;
	}
	decided_end(decided);
	jaco_err_set(&err, JACO_UNAVAILABLE,
		     "nothing was changed: deployd is not running on %s. Run there: systemctl "
		     "restart jaco-deployd",
		     decided->raftd->node.host);
	jaco_call_fail(decided->call, &err);
}

int decided_begin(struct raftd *raftd, struct jaco_call *call, const void *req,
		  api_committed_fn *then, struct jaco_err *err)
{
	struct decided *decided = jaco_alloc(sizeof(*decided));

	*decided = (struct decided){.raftd = raftd,
				    .call = call,
				    .req = req,
				    .then = then,
				    .tries = raftd->tries,
				    .txn = JACO_BUF_BOUND(2 * JACO_TXN_BYTES_MAX),
				    .answer = JACO_BUF_SECRET(JACO_MESSAGE_MAX)};
	jaco_life_begin(&decided->life, &raftd->node.daemon->loop, decided_free);
	jaco_life_timer(&decided->life, &decided->retry, decided_on_retry, decided);
	if (call->role == ROLE_ADMIN)
		decided_move(decided, decided_has_room(raftd, call->identity) ? &raftd->asked
									      : &raftd->unasked);
	decided_wait(decided);
	if (decided->list != &raftd->unasked)
		decided_ask(decided);
	jaco_call_on_cancel(call, decided_on_cancel, decided);
	return 0;
}

int decided_call(void *raftd, struct jaco_call *call, const void *req, struct jaco_err *err)
{
	return decided_begin(raftd, call, req, NULL, err);
}
