/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/request/decision.h"

#include "libjaco/base/limits.h"

/* A transaction may be larger than a message. */
static int decision_send_parts(struct jaco_call *call, const struct jaco_buf *txn,
			       const struct jaco_buf *answer, const char *request_id,
			       struct jaco_err *err)
{
	const size_t most = JACO_SNAPSHOT_BATCH_MAX;

	for (size_t at = 0; at < JACO_MAX(txn->n, answer->n); at += most) {
		struct wire_decision part = {.request_id = request_id};

		if (at < txn->n)
			part.txn = (struct wire_bin){txn->data + at, JACO_MIN(txn->n - at, most)};
		if (at < answer->n)
			part.answer = (struct wire_bin){answer->data + at,
							JACO_MIN(answer->n - at, most)};
		if (jaco_call_event(call, deployd_decide, &part, err) < 0)
			return jaco_err_pass(err);
	}
	jaco_call_end(call);
	return 0;
}

int decision_send(struct jaco_call *call, const struct draft *txn, const char *request_id,
		  const struct jaco_desc *desc, const void *answer, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT,
					    reply = JACO_BUF_SECRET(JACO_MESSAGE_MAX - 128);

	if (txn && txn->err.code != JACO_OK) {
		*err = txn->err;
		return jaco_err_pass(err);
	}
	if ((txn && txn_check(&txn->txn, err) < 0) || jaco_pack(&reply, desc, answer, err) < 0)
		return jaco_err_pass(err);
	if (txn)
		txn_pack(&txn->txn, &packed);
	return decision_send_parts(call, &packed, &reply, request_id, err);
}

int decision_reply_unchanged(struct jaco_call *call, const struct api_facts *facts,
			     struct jaco_err *err)
{
	struct wire_changed answer = {.revision = facts->view->revision};

	return decision_reply(call, raftd_deploy_delete, &answer, err);
}

int decision_commit_changed(const struct draft *txn, struct jaco_call *call, struct jaco_err *err)
{
	return decision_commit(txn, call, raftd_deploy_delete, &(struct wire_changed){}, err);
}

int decision_repeat(struct jaco_call *call, struct jaco_err *err)
{
	(void)jaco_call_event(call, deployd_decide, &(struct wire_decision){.again = true}, NULL);
	return jaco_err_pass(err);
}
