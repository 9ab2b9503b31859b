/* SPDX-License-Identifier: Apache-2.0
 *
 * network.c - jaco net create and jaco net remove: shared networks that no deployment declares.
 *
 * An apply may join a network while it is removed.  The network then lives on through that member,
 * as it would if the apply had come first and its declarer had left. */
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/api_facts.h"
#include "libjaco/api/network_members.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/name.h"

int deployd_on_network_create(struct deployd *deployd, struct jaco_call *call,
			      const struct wire_network_ref *req, struct jaco_err *err)
{
	struct wire_shared_network record = {.name = req->name,
					     .created = (uint64_t)jaco_time_wall_ms()};
	struct draft txn = decision_begin(call);
	const struct api_facts *facts = basis_read_facts(deployd, NULL, call->arena, err);
	struct network_members members;

	if (!facts || jaco_name_check_shared_network(req->name, err) < 0)
		return jaco_err_pass(err);
	members = network_members_read(facts->view, req->name, NULL);
	if (members.created)
		return decision_reply(call, raftd_network_create,
				      &(struct wire_changed){.revision = members.created}, err);
	draft_replace(&txn, jaco_keys_network(call->arena, req->name), 0, &wire_shared_network_desc,
		      &record);
	draft_audit(&txn, JACO_AUDIT_NETWORK_CREATE, call->identity,
		    (const char *const[]){"network", req->name, NULL});
	return decision_commit_changed(&txn, call, err);
}

int deployd_on_network_remove(struct deployd *deployd, struct jaco_call *call,
			      const struct wire_network_ref *req, struct jaco_err *err)
{
	const char *key = jaco_keys_network(call->arena, req->name);
	struct draft txn = decision_begin(call);
	const struct api_facts *facts = basis_read_facts(deployd, NULL, call->arena, err);
	struct network_members members;

	if (!facts)
		return jaco_err_pass(err);
	members = network_members_read(facts->view, req->name, NULL);
	if (members.any)
		return jaco_err_set(err, JACO_CONFLICT,
				    "cannot remove network %s: %s is a member. Remove the network "
				    "from its compose file and apply it. To list all members, run: "
				    "jaco net",
				    req->name, members.any);
	if (!members.created)
		return jaco_err_set(err, JACO_UNKNOWN_NETWORK, "there is no shared network %s",
				    req->name);
	draft_compare(&txn, key, members.created);
	draft_delete(&txn, key);
	draft_audit(&txn, JACO_AUDIT_NETWORK_REMOVE, call->identity,
		    (const char *const[]){"network", req->name, NULL});
	return decision_commit_changed(&txn, call, err);
}
