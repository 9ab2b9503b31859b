/* SPDX-License-Identifier: Apache-2.0
 *
 * pin.c - deploy.pin: completes a revision with the image of a service's first container. */
#include "daemons/raftd/deploy/deploy.h"
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/wire/pins.h"

static void pin_put(struct draft *txn, const struct api_facts *facts,
		    const struct wire_revision *stored, const struct wire_pin *pin)
{
	struct wire_revision record;
	const char *key;

	if (!stored || jaco_pins_find_own(stored, pin->service))
		return;
	record = *stored;
	record.images.v = jaco_arena_alloc_n(txn->arena, stored->images.n + 1, sizeof(*pin));
	for (size_t i = 0; i < stored->images.n; i++)
		record.images.v[i] = stored->images.v[i];
	record.images.v[record.images.n++] = *pin;
	key = deploy_revision_key(txn->arena, record.deployment, record.number);
	draft_replace(txn, key, api_facts_get_version(facts, key), &wire_revision_desc, &record);
}

/* Nothing that runs changes, so the audit log has no entry. */
int raftd_on_deploy_pin(struct raftd *raftd, struct jaco_call *call,
			const struct wire_deploy_pin *req, struct jaco_err *err)
{
	const struct api_facts *facts = api_facts_read(raftd, req->deployment, call->arena, err);
	struct draft txn = api_begin(raftd, call);
	struct wire_revision record;

	if (!facts || deploy_read_revision(facts, req->deployment, req->revision, &record, err) < 0)
		return jaco_err_pass(err);
	if (record.time != req->time || req->pin->update)
		return jaco_err_set(err, JACO_CONFLICT, "the image is not of that revision of %s",
				    req->deployment);
	pin_put(&txn, facts, &record, req->pin);
	pin_put(&txn, facts, deploy_find_revision(facts, req->deployment, record.release),
		req->pin);
	if (txn.txn.n_ops > 0)
		return api_commit(&txn, call, req, api_reply_changed, NULL, err);
	if (api_check(&txn, err) < 0)
		return jaco_err_pass(err);
	api_reply_changed(raftd, call, facts->view->revision, NULL);
	return 0;
}
