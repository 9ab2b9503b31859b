/* SPDX-License-Identifier: Apache-2.0
 *
 * edit_api.c - serves edit.get and edit.put, with which nodes share a mounted file. */
#include "daemons/deployd/admission/data/edits.h"
#include "daemons/raftd/request/api.h"

int raftd_on_edit_get(struct raftd *raftd, struct jaco_call *call,
		      const struct wire_edit_content *req, struct jaco_err *err)
{
	struct wire_edit_content content;
	struct wire_edit record;
	int rc = store_get(&raftd->node.store, edits_key(req->deployment, req->name, call->arena),
			   &wire_edit_desc, call->arena, &record, NULL, err);

	if (rc == 0)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no such file",
				    req->deployment);
	if (rc < 0 || edits_open(raftd->seal_key, &record, call->arena, &content, err) < 0)
		return jaco_err_pass(err);
	jaco_call_reply(call, raftd_edit_get, &content);
	return 0;
}

int raftd_on_edit_put(struct raftd *raftd, struct jaco_call *call,
		      const struct wire_edit_content *req, struct jaco_err *err)
{
	const struct api_facts *facts = api_facts_read(raftd, req->deployment, call->arena, err);
	struct draft txn = api_begin(raftd, call);

	if (!facts || edits_put(&txn, facts, req, err) < 0)
		return jaco_err_pass(err);
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}
