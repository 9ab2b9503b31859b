/* SPDX-License-Identifier: Apache-2.0
 *
 * relayed.c - admits calls for other daemons, and audits those that reach data or images. */
#include "daemons/raftd/api/relayed.h"

#include <string.h>

#include "daemons/raftd/access/exec.h"
#include "daemons/raftd/access/scope.h"
#include "daemons/raftd/data/expected.h"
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
static int relayed_audit_removal(struct raftd *raftd, struct jaco_call *call,
				 const struct wire_volume_query *query, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct wire_deployment record;
	uint64_t revision = 0;
	const char *key = jaco_keys_deployment(call->arena, query->deployment);
	int rc = store_get(&raftd->node.store, key, &wire_deployment_desc, call->arena, &record,
			   &revision, err);

	if (rc < 0)
		return rc;
	if (rc > 0 && !record.deleting)
		return jaco_err_set(err, JACO_CONFLICT, "%s is deployed and keeps its volumes",
				    query->deployment);
	draft_compare(&txn, key, revision);
	draft_audit(&txn, JACO_AUDIT_DELETE, call->identity,
		    (const char *const[]){"volumes_of", query->deployment, NULL});
	draft_delete_prefix(&txn, jaco_arena_printf(call->arena, "/volume/%s/", query->deployment));
	if (expected_delete_volumes(&txn, query->deployment, err) < 0)
		return -(int)err->code;
	return api_commit(&txn, call, query, relayed_on_audited, NULL, err);
}

/* Write an audit record, then pass the call on. */
static int relayed_audit(struct raftd *raftd, struct jaco_call *call, enum jaco_audit_type type,
			 const char *const *pairs, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);

	draft_audit(&txn, type, call->identity, pairs);
	return api_commit(&txn, call, NULL, relayed_on_audited, NULL, err);
}

/* A confined token covers only the volumes that are named after its deployment @owner. */
static int relayed_check_volume(const struct jaco_call *call, const char *owner, const char *volume,
				struct jaco_err *err)
{
	if (!call->scope ||
	    jaco_str_starts(volume, jaco_arena_printf(call->arena, "jaco_%s_", owner)))
		return 0;
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "the token of %s does not cover volume %s",
			    call->identity, volume);
}

static int relayed_audit_volume(struct raftd *raftd, struct jaco_call *call,
				const struct wire_volume_open *open, struct jaco_err *err)
{
	const char *const pairs[] = {"deployment",
				     open->deployment,
				     "node",
				     open->node,
				     open->into ? "write_volume" : "read_volume",
				     open->volume,
				     NULL};

	if (relayed_check_volume(call, open->deployment, open->volume, err) < 0)
		return jaco_err_pass(err);
	return relayed_audit(raftd, call, JACO_AUDIT_EXEC, pairs, err);
}

static int relayed_audit_volume_removal(struct raftd *raftd, struct jaco_call *call,
					const struct wire_volume_remove *req, struct jaco_err *err)
{
	return relayed_audit(raftd, call, JACO_AUDIT_DELETE,
			     (const char *const[]){"volume", req->volume, "deployment",
						   req->deployment, "node", req->node, NULL},
			     err);
}

/* Only stopping the containers is audited. */
static int relayed_audit_users(struct raftd *raftd, struct jaco_call *call,
			       const struct wire_volume_users *req, struct jaco_err *err)
{
	const char *const pairs[] = {"node", req->node, "stop_users_of", req->volume, NULL};

	return req->stop ? relayed_audit(raftd, call, JACO_AUDIT_EXEC, pairs, err)
			 : relay_pass(raftd->relay, call, err);
}

/* A backup gives access to the data of the deployment. */
static int relayed_audit_backup(struct raftd *raftd, struct jaco_call *call,
				const struct wire_backup_open *open, struct jaco_err *err)
{
	const char *owner = open->owner ? open->owner : open->deployment;

	if (scope_check(call, owner, err) < 0 ||
	    (open->volume && relayed_check_volume(call, owner, open->volume, err) < 0))
		return -(int)err->code;
	return relayed_audit(raftd, call, JACO_AUDIT_EXEC,
			     (const char *const[]){"deployment", open->deployment, "node",
						   open->node, "read_backup", open->part,
						   open->volume ? "write_volume" : NULL,
						   open->volume, NULL},
			     err);
}

/* Pass on @req instead of what the caller has sent. */
static int relayed_replace_request(struct jaco_call *call, const struct jaco_desc *desc,
				   const void *req, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;

	if (jaco_pack(&packed, desc, req, err) < 0)
		return -(int)err->code;
	call->raw_params = jaco_arena_memdup(call->arena, packed.data, packed.n);
	call->raw_params_bytes = packed.n;
	return 0;
}

/* Uploading an image can change which program runs under its name. */
static int relayed_audit_image(struct raftd *raftd, struct jaco_call *call,
			       const struct wire_image_put *req, struct jaco_err *err)
{
	struct wire_image_put put = *req;

	put.verify = call->scope != NULL;
	if (relayed_replace_request(call, &wire_image_put_desc, &put, err) < 0)
		return -(int)err->code;
	return relayed_audit(raftd, call, JACO_AUDIT_IMAGE_PUT,
			     (const char *const[]){"image", put.image, "id", put.id, "node",
						   raftd->node.host, NULL},
			     err);
}

/* These methods filter their answers themselves, so pass them the deployments of a confined token.
 * daemon.call does not get here: it refuses streams, and scope.c refuses the others. */
static int relayed_limit_query(struct jaco_call *call, const struct jaco_method *method,
			       const void *req, struct jaco_err *err)
{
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
	memcpy(&query, req, method->in->size);
	*scope = *call->scope;
	return relayed_replace_request(call, method->in, &query, err);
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
	if (relayed_limit_query(call, method, req, err) < 0)
		return -(int)err->code;
	if (method == &wire_runtimed_exec_open)
		return exec_admit(raftd, call, req, relayed_on_audited, err);
	if (method == &wire_runtimed_volume_open)
		return relayed_audit_volume(raftd, call, req, err);
	if (method == &wire_runtimed_backup_open)
		return relayed_audit_backup(raftd, call, req, err);
	if (method == &wire_runtimed_volume_users)
		return relayed_audit_users(raftd, call, req, err);
	if (method == &wire_runtimed_volume_remove)
		return relayed_audit_volume_removal(raftd, call, req, err);
	if (method == &wire_runtimed_image_put)
		return relayed_audit_image(raftd, call, req, err);
	return method == &wire_runtimed_volumes_remove
		       ? relayed_audit_removal(raftd, call, req, err)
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
