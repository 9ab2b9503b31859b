/* SPDX-License-Identifier: Apache-2.0
 *
 * resumed.c - serves node.resumed: records what the standbys lack after `jaco node resume`. */
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/standby_kind.h"
#include "libjaco/rules/former.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/standby.h"

/* The old data has writes that no other copy has, so it must not become a standby. */
static void resumed_keep_original(struct draft *txn, const struct api_facts *facts,
				  const struct wire_operation *takeover)
{
	const char *prefix = jaco_keys_standby(
		txn->arena, jaco_arena_printf(txn->arena, "%s/", takeover->deployment));

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_standby, one)
		if (one->reuses == takeover->id)
			draft_delete(txn, jaco_standby_key(one->deployment, one->id, txn->arena));
}

/* The loss now ends when the node has returned, and counts even if it was dismissed. */
static void resumed_mark_loss(struct draft *txn, const struct api_facts *facts,
			      const struct wire_operation *stored, uint64_t since)
{
	const char *key = jaco_operation_key(stored->deployment, stored->id, txn->arena);
	struct wire_operation takeover = *stored;

	takeover.has = 0; /* what is cleared is left out */
	if (takeover.lossless)
		takeover.copied = since;
	takeover.lossless = false;
	takeover.rewound = facts->now_ms;
	takeover.settled = jaco_former_is_equal(&takeover);
	draft_replace(txn, key, api_facts_get_version(facts, key), &wire_operation_desc, &takeover);
	resumed_keep_original(txn, facts, &takeover);
}

/* A primary that has stopped waiting for its standby needs a new round. */
static int resumed_check_standby(struct draft *txn, const struct api_facts *facts,
				 const struct wire_resumed_standby *ref, struct jaco_err *err)
{
	const char *key = jaco_standby_key(ref->deployment, ref->id, txn->arena);
	const struct wire_standby *stored = jaco_view_get(facts->view, key);
	struct wire_standby next;

	draft_compare(txn, key, api_facts_get_version(facts, key));
	if (stored && stored->operation)
		return jaco_err_set(err, JACO_CONFLICT, "the promotion of %s/%s is in progress",
				    stored->deployment, stored->service);
	if (!stored || !JACO_STANDBY_WAITS(stored))
		return 0;
	next = *stored;
	next.has = 0;
	next.synchronous = false;
	next.round++;
	draft_put(txn, key, &wire_standby_desc, &next);
	return 0;
}

int deployd_on_node_resumed(struct deployd *deployd, struct jaco_call *call,
			    const struct wire_node_resumed *req, struct jaco_err *err)
{
	const struct api_facts *facts = basis_read_facts(deployd, NULL, call->arena, err);
	struct draft txn = decision_begin(call);

	if (!facts)
		return jaco_err_pass(err);
	for (size_t i = 0; i < req->standbys.n; i++) {
		const struct wire_resumed_standby *ref = &req->standbys.v[i];
		const char *prefix = jaco_keys_operation(
			call->arena, jaco_arena_printf(call->arena, "%s/", ref->deployment));

		if (resumed_check_standby(&txn, facts, ref, err) < 0)
			return jaco_err_pass(err);
		JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_operation, one)
			if (one->standby == ref->id && one->abandons && one->switched &&
			    jaco_str_eq(one->from_node, facts->host))
				resumed_mark_loss(&txn, facts, one, req->since);
	}
	draft_audit_at(&txn, req->since, JACO_AUDIT_OPERATION, req->author,
		       (const char *const[]){"node", facts->host, "step", "resume", NULL});
	return decision_commit_changed(&txn, call, err);
}
