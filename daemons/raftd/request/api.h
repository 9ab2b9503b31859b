/* SPDX-License-Identifier: Apache-2.0
 *
 * api.h - what the answering files share: reading records, building transactions, committing them
 * and answering the caller.
 *
 * A handler reads the local state, builds one transaction whose compares name everything it read,
 * and hands it to api_commit().  When a compare fails the state had moved on: the handler runs
 * again on the new state, a few times, before the caller sees `conflict`. */
#pragma once

#include "daemons/raftd/raftd.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"

#define API_TRIES 5

/* The census with the reports, as facts without revisions and variables.  @deployment is as for
 * api_facts_check(); "": only the members matter.  NULL: a record cannot be read. */
const struct api_facts *api_read_facts(struct raftd *raftd, const char *deployment,
				       struct jaco_arena *arena, struct jaco_err *err);

struct draft api_begin(struct raftd *raftd, struct jaco_call *call);

/* A retry with the same id by the same identity, of a daemon on the same node, is answered as the
 * first try was; what others call alike is something else.  NULL or "": none. */
void api_request_id(struct draft *txn, const struct jaco_call *call, const char *request_id);

/* Fail with the first error of building @txn, if there was one. */
int api_check(const struct draft *txn, struct jaco_err *err);

/* Answers the call when the transaction is committed. */
typedef void api_committed_fn(struct raftd *raftd, struct jaco_call *call, uint64_t revision,
			      void *ctx);

/*
 * Propose and, later, answer.  When a compare fails the handler of @call runs again, with @req
 * (NULL: `conflict` at once).
 * Returns as a handler does.
 */
int api_commit(struct draft *txn, struct jaco_call *call, const void *req,
	       api_committed_fn *on_committed, void *ctx, struct jaco_err *err);

/* Run the handler of @call again with @req, after @tries earlier repetitions. */
int api_rerun(struct raftd *raftd, struct jaco_call *call, const void *req, unsigned tries,
	      struct jaco_err *err);

/* on_committed for methods that answer {revision}. */
void api_reply_changed(struct raftd *raftd, struct jaco_call *call, uint64_t revision, void *ctx);

/* Pack and seal @msg as the data of the record at @key. */
int api_seal(struct raftd *raftd, const char *key, const struct jaco_desc *desc, const void *msg,
	     struct jaco_arena *arena, struct wire_bin *out, struct jaco_err *err);

/* Like store_get(), for a message that api_seal() has sealed. */
int api_get_sealed(struct raftd *raftd, const char *key, const struct jaco_desc *desc,
		   struct jaco_arena *arena, void *out, uint64_t *out_revision,
		   struct jaco_err *err);

/* Make the value of @entry what the caller may read. */
void api_veil(const struct jaco_call *call, struct wire_entry *entry, struct jaco_arena *arena);

/* Role, term or leader changed. */
void api_tell_leadership(struct raftd *raftd);

/* The handlers, one per METHOD row: raftd_on_<method>(). */
#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f)                                                             \
	int d##_on_##m(struct raftd *raftd, struct jaco_call *call, const struct wire_##in *req,   \
		       struct jaco_err *err);
#include "libjaco/wire/def/raftd.def"
#include "libjaco/wire/pass_end.h"

/* Every method and relayed call passes here first. */
int api_authorize(void *ctx, struct jaco_call *call, struct jaco_err *err);
