/* SPDX-License-Identifier: Apache-2.0
 *
 * edit_api.c - decides edit.put, with which a node shares a mounted file. */
#include "daemons/deployd/admission/data/edits.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"

int deployd_on_edit_put(struct deployd *deployd, struct jaco_call *call,
			const struct wire_edit_content *req, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct draft txn = decision_begin(call);

	if (!facts || edits_put(&txn, facts, req, err) < 0)
		return jaco_err_pass(err);
	return decision_commit_changed(&txn, call, err);
}
