/* SPDX-License-Identifier: Apache-2.0
 *
 * decided.h - has deployd decide a call, and commits the transaction that it drafts.
 *
 * deployd changes nothing itself.  If it dies, nothing has happened yet, and its successor gets the
 * same question.  After a conflict it is asked again, as a handler would run again. */
#pragma once

#include "daemons/raftd/request/api.h"

/* The handler of each method in libjaco/wire/def/decided.def.
 * Errors: those of the decision and of a write; UNAVAILABLE - deployd is not running. */
jaco_handler decided_call;

/* The same for a call that raftd continues: @then runs instead of the reply, with @req as its
 * context. */
int decided_begin(struct raftd *raftd, struct jaco_call *call, const void *req,
		  api_committed_fn *then, struct jaco_err *err);
