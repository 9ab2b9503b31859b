/* SPDX-License-Identifier: Apache-2.0
 *
 * drain_plan.c - decides node.drain_plan: what a drain would promote, or why it is refused. */
#include "daemons/deployd/operation/promotion.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/drain_check.h"

int deployd_on_node_drain_plan(struct deployd *deployd, struct jaco_call *call,
			       const struct wire_node_ref *req, struct jaco_err *err)
{
	const struct api_facts *facts = basis_read_facts(deployd, NULL, call->arena, err);
	struct wire_drain_plan plan = {.has = 0};
	struct jaco_err why = JACO_ERR_INIT;

	if (!facts)
		return jaco_err_pass(err);
	if (!jaco_keys_find_node(facts->view, req->host))
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", req->host);
	promotion_list_for_drain(facts, req->host, &plan);
	if (drain_check(facts, req->host, &why) < 0)
		plan.refusal = why.text;
	return decision_reply(call, raftd_node_drain_plan, &plan, err);
}
