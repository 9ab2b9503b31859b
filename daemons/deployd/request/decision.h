/* SPDX-License-Identifier: Apache-2.0
 *
 * decision.h - sends raftd the result of a call: the answer, and the transaction that must be
 * committed first.
 *
 * A handler reads facts, and builds one transaction whose compares name everything it read.  If one
 * fails, raftd asks again.  Its call has the identity and the rights of raftd's caller.  A handler
 * returns what these functions return; after a success the call is gone. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"
#include "libjaco/wire/rpc.h"

struct deployd;

static inline struct draft decision_begin(const struct jaco_call *call)
{
	return (struct draft){.arena = call->arena, .login = call->login};
}

/* @txn may be NULL.  With @request_id, a retry of the caller is not applied twice. */
int decision_send(struct jaco_call *call, const struct draft *txn, const char *request_id,
		  const struct jaco_desc *desc, const void *answer, struct jaco_err *err);

/* Answer with @msg, as method @m does, and change nothing. */
#define decision_reply(call, m, msg, err)                                                          \
	decision_send(call, NULL, NULL, wire_##m.out, JACO_OUT(m, msg), err)

/* The same after @txn is committed.  raftd sets changed.revision and applied.store_revision. */
#define decision_commit(txn, call, m, msg, err)                                                    \
	decision_send(call, txn, NULL, wire_##m.out, JACO_OUT(m, msg), err)

/* Both for methods that answer {revision}. */
int decision_reply_unchanged(struct jaco_call *call, const struct api_facts *facts,
			     struct jaco_err *err);
int decision_commit_changed(const struct draft *txn, struct jaco_call *call, struct jaco_err *err);

/* Fail with @err, unless raftd asks again, as after a conflict. */
int decision_repeat(struct jaco_call *call, struct jaco_err *err);

/* The handlers, one for each row: deployd_on_<method>(). */
#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f)                                                             \
	int deployd_on_##m(struct deployd *deployd, struct jaco_call *call,                        \
			   const struct wire_##in *req, struct jaco_err *err);
#include "daemons/deployd/request/handlers.def"
#include "libjaco/wire/pass_end.h"
