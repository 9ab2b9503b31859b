/* SPDX-License-Identifier: Apache-2.0
 *
 * relayed.c - admits calls for other daemons, decoding only those that need an audit record. */
#include "daemons/raftd/api/relayed.h"

#include <string.h>

#include "daemons/raftd/access/exec.h"
#include "daemons/raftd/access/scope.h"
#include "daemons/raftd/data/expected.h"
#include "daemons/raftd/data/volume.h"
#include "daemons/raftd/forward/relay.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

static void relayed_on_audited(struct raftd *raftd, struct jaco_call *call, uint64_t revision,
			       void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (relay_pass(raftd->relay, call, &err) < 0)
		jaco_call_fail(call, &err);
}

/* Removing volumes is irreversible and leaves no other trace, so audit it and drop their /volume/
 * records.  A deployment that was applied again keeps its data, even on nodes without replicas. */
static int relayed_audit_removal(struct raftd *raftd, struct jaco_call *call, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct wire_volume_query query;
	struct wire_deployment record;
	uint64_t revision = 0;
	const char *key;
	int rc;

	if (jaco_unpack(&wire_volume_query_desc, call->raw_params, call->raw_params_bytes,
			call->arena, &query, err) < 0)
		return -(int)err->code;
	key = jaco_keys_deployment(call->arena, query.deployment);
	rc = store_get(&raftd->node.store, key, &wire_deployment_desc, call->arena, &record,
		       &revision, err);
	if (rc < 0)
		return rc;
	if (rc > 0 && !record.deleting)
		return jaco_err_set(err, JACO_CONFLICT, "%s is deployed and keeps its volumes",
				    query.deployment);
	draft_compare(&txn, key, revision);
	draft_audit(&txn, JACO_AUDIT_DELETE, call->identity,
		    (const char *const[]){"volumes_of", query.deployment, NULL});
	draft_delete_prefix(&txn, jaco_arena_printf(call->arena, "/volume/%s/", query.deployment));
	if (expected_delete_volumes(&txn, query.deployment, err) < 0)
		return -(int)err->code;
	return api_commit(&txn, call, call->raw_params, relayed_on_audited, NULL, err);
}

/* A backup gives access to the data of the deployment. */
static int relayed_audit_backup(struct raftd *raftd, struct jaco_call *call, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct wire_backup_open open;
	const char *owner;

	if (jaco_unpack(&wire_backup_open_desc, call->raw_params, call->raw_params_bytes,
			call->arena, &open, err) < 0)
		return -(int)err->code;
	owner = open.owner ? open.owner : open.deployment;
	if (scope_check(call, owner, err) < 0)
		return -(int)err->code;
	if (open.volume && call->scope &&
	    !jaco_str_starts(open.volume, jaco_arena_printf(call->arena, "jaco_%s_", owner)))
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "the token of %s does not cover volume %s", call->identity,
				    open.volume);
	draft_audit(&txn, JACO_AUDIT_EXEC, call->identity,
		    (const char *const[]){"deployment", open.deployment, "node", open.node,
					  "read_backup", open.part,
					  open.volume ? "write_volume" : NULL, open.volume, NULL});
	return api_commit(&txn, call, NULL, relayed_on_audited, NULL, err);
}

/* Uploading an image can change which program runs under its name. */
static int relayed_audit_image(struct raftd *raftd, struct jaco_call *call, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct draft txn = api_begin(raftd, call);
	struct wire_image_put put;

	if (jaco_unpack(&wire_image_put_desc, call->raw_params, call->raw_params_bytes, call->arena,
			&put, err) < 0)
		return -(int)err->code;
	put.verify = call->scope != NULL;
	if (jaco_pack(&packed, &wire_image_put_desc, &put, err) < 0)
		return -(int)err->code;
	call->raw_params = jaco_arena_memdup(call->arena, packed.data, packed.n);
	call->raw_params_bytes = packed.n;
	draft_audit(&txn, JACO_AUDIT_IMAGE_PUT, call->identity,
		    (const char *const[]){"image", put.image, "id", put.id, "node",
					  raftd->node.host, NULL});
	return api_commit(&txn, call, NULL, relayed_on_audited, NULL, err);
}

/* These methods filter their answers themselves, so pass them the deployments of a confined token.
 * daemon.call does not get here: it refuses streams, and scope.c refuses the others. */
static int relayed_limit_query(struct jaco_call *call, const struct jaco_method *method,
			       struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	union {
		struct wire_past_query events;
		struct wire_status_query status;
		struct wire_load_query load;
		struct wire_sizes_query sizes;
	} query;
	struct wire_strs *scope = NULL;

	if (method == &wire_hookd_events_list)
		scope = &query.events.deployments;
	else if (method == &wire_hookd_status_report)
		scope = &query.status.deployments;
	else if (method == &wire_hookd_load_history)
		scope = &query.load.deployments;
	else if (method == &wire_runtimed_volume_sizes)
		scope = &query.sizes.deployments;
	if (!call->scope || !scope)
		return 0;
	if (jaco_unpack(method->in, call->raw_params, call->raw_params_bytes, call->arena, &query,
			err) < 0)
		return -(int)err->code;
	*scope = *call->scope;
	if (jaco_pack(&packed, method->in, &query, err) < 0)
		return -(int)err->code;
	call->raw_params = jaco_arena_memdup(call->arena, packed.data, packed.n);
	call->raw_params_bytes = packed.n;
	return 0;
}

int relayed_call(void *ctx, struct jaco_call *call, const void *req, struct jaco_err *err)
{
	struct raftd *raftd = ctx;
	const struct jaco_method *method = jaco_method_find(call->method_name);

	if (!method || !relay_owner(call->method_name))
		return jaco_err_set(err, JACO_UNKNOWN_METHOD, "no method %s here",
				    call->method_name);
	/* admins may call whatever raftd may call; daemons are limited to their own role */
	if (!(method->roles & (call->role | (call->role & ROLE_ADMIN ? ROLE_RAFTD : 0))))
		return jaco_err_set(err, JACO_PERMISSION_DENIED, "%s may not call %s",
				    call->identity, call->method_name);
	if (method == &wire_runtimed_volume_send && !(call->role & ROLE_RUNTIMED))
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "%s may not call %s: it is for nodes. Use volume.open",
				    call->identity, call->method_name);
	if (method == &wire_runtimed_standby_source && !(call->role & ROLE_RUNTIMED))
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "%s may not call %s: it is for nodes", call->identity,
				    call->method_name);
	if (relayed_limit_query(call, method, err) < 0)
		return -(int)err->code;
	if (method == &wire_runtimed_exec_open)
		return exec_admit(raftd, call, relayed_on_audited, err);
	if (method == &wire_runtimed_volume_open)
		return volume_admit(raftd, call, relayed_on_audited, err);
	if (method == &wire_runtimed_backup_open)
		return relayed_audit_backup(raftd, call, err);
	if (method == &wire_runtimed_volume_users)
		return volume_admit_users(raftd, call, relayed_on_audited, err);
	if (method == &wire_runtimed_volume_remove)
		return volume_admit_removal(raftd, call, relayed_on_audited, err);
	if (method == &wire_runtimed_image_put)
		return relayed_audit_image(raftd, call, err);
	return method == &wire_runtimed_volumes_remove ? relayed_audit_removal(raftd, call, err)
						       : relay_pass(raftd->relay, call, err);
}

/* --- daemon.call: methods that every daemon has, addressed by daemon name --- */

static void relayed_on_daemon_reply(void *ctx, const void *packed, size_t n,
				    const struct jaco_err *err)
{
	struct jaco_call *call = ctx;
	struct wire_daemon_answer answer = {.result = {packed, n}};

	if (err && err->code != JACO_OK)
		jaco_call_fail(call, err);
	else
		jaco_call_reply(call, raftd_daemon_call, &answer);
}

int raftd_on_daemon_call(struct raftd *raftd, struct jaco_call *call,
			 const struct wire_daemon_call *req, struct jaco_err *err)
{
	const struct jaco_method *method = jaco_method_find(req->method);

	if (!jaco_str_is_in(req->daemon, relay_daemons, RELAY_DAEMONS))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "daemon: there is no daemon %s to forward calls to",
				    req->daemon);
	if (!method || method->flags & METHOD_STREAM)
		return jaco_err_set(err, JACO_UNKNOWN_METHOD, "%s does not provide %s this way",
				    req->daemon, req->method);
	if (!(method->roles & (ROLE_ADMIN | ROLE_RAFTD)))
		return jaco_err_set(err, JACO_PERMISSION_DENIED, "%s may not call %s",
				    call->identity, req->method);
	return relay_ask(raftd->relay, call, req->daemon, req->method, req->params,
			 relayed_on_daemon_reply, err);
}
