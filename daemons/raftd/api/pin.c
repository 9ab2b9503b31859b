/* SPDX-License-Identifier: Apache-2.0
 *
 * pin.c - deploy.pin: completes a revision with the image of a service's first container. */
#include "daemons/raftd/request/api.h"
#include "libjaco/api/deployment.h"
#include "libjaco/wire/pins.h"

/* Nothing that runs changes, so the audit log has no entry. */
int raftd_on_deploy_pin(struct raftd *raftd, struct jaco_call *call,
			const struct wire_deploy_pin *req, struct jaco_err *err)
{
	const char *key = deploy_revision_key(call->arena, req->deployment, req->revision);
	struct draft txn = api_begin(raftd, call);
	struct wire_revision record;
	struct wire_pin *pins;
	uint64_t version;
	int rc = store_get(&raftd->node.store, key, &wire_revision_desc, call->arena, &record,
			   &version, err);

	if (rc < 0)
		return rc;
	if (rc == 0 || record.time != req->time || req->pin->update)
		return jaco_err_set(err, JACO_CONFLICT, "the image belongs to no revision of %s",
				    req->deployment);
	if (jaco_pins_find_own(&record, req->pin->service)) {
		api_reply_changed(raftd, call, version, NULL);
		return 0;
	}
	pins = jaco_arena_alloc_n(call->arena, record.images.n + 1, sizeof(*pins));
	for (size_t i = 0; i < record.images.n; i++)
		pins[i] = record.images.v[i];
	pins[record.images.n++] = *req->pin;
	record.images.v = pins;
	draft_replace(&txn, key, version, &wire_revision_desc, &record);
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}
