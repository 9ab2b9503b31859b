/* SPDX-License-Identifier: Apache-2.0
 *
 * edit.c - serves edit.get, with which a node reads a mounted file that another one has changed. */
#include "daemons/raftd/request/api.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/masked.h"

int raftd_on_edit_get(struct raftd *raftd, struct jaco_call *call,
		      const struct wire_edit_content *req, struct jaco_err *err)
{
	struct wire_edit_content content;
	struct wire_edit record;
	int rc = store_get(&raftd->node.store,
			   deploy_edit_key(req->deployment, req->name, call->arena),
			   &wire_edit_desc, call->arena, &record, NULL, err);

	if (rc == 0)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no such file",
				    req->deployment);
	if (rc < 0 || masked_open_edit(raftd->seal_key, &record, call->arena, &content, err) < 0)
		return jaco_err_pass(err);
	jaco_call_reply(call, raftd_edit_get, &content);
	return 0;
}
