/* SPDX-License-Identifier: Apache-2.0
 *
 * relayed.c - passes calls on to other daemons, and audits those that reach data or images. */
#include "daemons/raftd/api/relayed.h"

#include "daemons/raftd/access/exec.h"
#include "daemons/raftd/access/rights.h"
#include "daemons/raftd/forward/relay.h"
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/request/decided.h"
#include "libjaco/api/node_path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/kept_files.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/daemons.h"

static void relayed_on_audited(struct raftd *raftd, struct jaco_call *call, uint64_t revision,
			       void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (relay_pass(raftd->relay, call, &err) < 0)
		jaco_call_fail(call, &err);
}

/* deployd drafts the audit record, and drops the records of the volumes. */
static int relayed_audit_removal(struct raftd *raftd, struct jaco_call *call, const void *request,
				 struct jaco_err *err)
{
	return decided_begin(raftd, call, request, relayed_on_audited, err);
}

/* Write an audit record, then pass the call on. */
static int relayed_audit(struct raftd *raftd, struct jaco_call *call, enum jaco_audit_type type,
			 const char *const *pairs, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);

	draft_audit(&txn, type, call->identity, pairs);
	return api_commit(&txn, call, NULL, relayed_on_audited, NULL, err);
}

static int relayed_audit_volume(struct raftd *raftd, struct jaco_call *call, const void *request,
				struct jaco_err *err)
{
	const struct wire_volume_open *open = request;
	const char *const pairs[] = {"deployment",
				     open->deployment,
				     "node",
				     open->node,
				     open->into ? "write_volume" : "read_volume",
				     open->volume,
				     NULL};

	return relayed_audit(raftd, call, JACO_AUDIT_EXEC, pairs, err);
}

/* The record names the data, so the rules for volumes and paths are applied here. */
static int relayed_check_former(const struct api_facts *facts, const struct jaco_call *call,
				const char *deployment, const char *data, struct jaco_err *err)
{
	if (*data == '/')
		return node_path_is_allowed(call, data) ? 0 : node_path_refuse(call, data, err);
	if (call->scope && !jaco_str_starts(data, JACO_REPLICA_VOLUME_PREFIX) &&
	    !jaco_str_starts(data, jaco_arena_printf(call->arena, "jaco_%s_", deployment)))
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "the token of %s does not cover volume %s", call->identity,
				    data);
	return node_path_check_volume(facts, call, data, err);
}

/* The files of a container need the same rights as a command in it. */
static int relayed_audit_kept(struct raftd *raftd, struct jaco_call *call,
			      const struct api_facts *facts, const struct wire_volume_former *req,
			      struct jaco_err *err)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(facts->view, req->deployment);
	struct jaco_kept_files all = jaco_kept_files_list(facts->view, record, NULL, call->arena);

	for (size_t i = 0; i < all.n; i++) {
		const char *service = all.v[i].record->service;

		if (all.v[i].record->id != req->id || !jaco_str_eq(all.v[i].node, req->node))
			continue;
		if (exec_check_service(raftd, call, record->name, service, record->revision, err) <
		    0)
			return jaco_err_pass(err);
		return relayed_audit(raftd, call, JACO_AUDIT_EXEC,
				     (const char *const[]){"deployment", req->deployment, "node",
							   req->node, "read_old_copy", service,
							   NULL},
				     err);
	}
	return jaco_err_set(err, JACO_PATH_NOT_FOUND, "there is no such loss");
}

static int relayed_audit_former(struct raftd *raftd, struct jaco_call *call, const void *request,
				struct jaco_err *err)
{
	const struct wire_volume_former *req = request;
	const struct api_facts *facts = api_read_facts(raftd, req->deployment, call->arena, err);
	const struct wire_operation *takeover;

	if (!facts)
		return jaco_err_pass(err);
	takeover = jaco_view_get(facts->view,
				 jaco_operation_key(req->deployment, req->id, call->arena));
	if (!takeover)
		return relayed_audit_kept(raftd, call, facts, req, err);
	for (size_t i = 0; i < takeover->volumes.n; i++)
		if (relayed_check_former(facts, call, req->deployment, takeover->volumes.v[i].from,
					 err) < 0)
			return jaco_err_pass(err);
	return relayed_audit(raftd, call, JACO_AUDIT_EXEC,
			     (const char *const[]){"deployment", req->deployment, "node", req->node,
						   "read_old_copy", takeover->part,
						   req->owner ? "as" : NULL, req->owner, NULL},
			     err);
}

static int relayed_audit_volume_removal(struct raftd *raftd, struct jaco_call *call,
					const void *request, struct jaco_err *err)
{
	const struct wire_volume_remove *req = request;

	return relayed_audit(raftd, call, JACO_AUDIT_DELETE,
			     (const char *const[]){"volume", req->volume, "deployment",
						   req->deployment, "node", req->node, NULL},
			     err);
}

/* Only stopping the containers is audited. */
static int relayed_audit_users(struct raftd *raftd, struct jaco_call *call, const void *request,
			       struct jaco_err *err)
{
	const struct wire_volume_users *req = request;
	const char *const pairs[] = {"node", req->node, "stop_users_of", req->volume, NULL};

	return req->stop ? relayed_audit(raftd, call, JACO_AUDIT_EXEC, pairs, err)
			 : relay_pass(raftd->relay, call, err);
}

/* A backup gives access to the data of the deployment. */
static int relayed_audit_open(struct raftd *raftd, struct jaco_call *call,
			      const struct wire_backup_open *open, struct jaco_err *err)
{
	const char *what = open->volume    ? "write_volume"
			   : !open->path   ? NULL
			   : !open->put    ? "path"
			   : open->replace ? "replace_path"
					   : "write_path";
	const char *which = open->volume ? open->volume : open->path;

	return relayed_audit(raftd, call, JACO_AUDIT_EXEC,
			     (const char *const[]){"deployment", open->deployment, "node",
						   open->node, "read_backup", open->part, what,
						   which, NULL},
			     err);
}

static void relayed_on_put_checked(struct raftd *raftd, struct jaco_call *call, uint64_t revision,
				   void *open)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (relayed_audit_open(raftd, call, open, &err) < 0)
		jaco_call_fail(call, &err);
}

static int relayed_audit_backup(struct raftd *raftd, struct jaco_call *call, const void *request,
				struct jaco_err *err)
{
	const struct wire_backup_open *open = request;

	return open->put ? decided_begin(raftd, call, open, relayed_on_put_checked, err)
			 : relayed_audit_open(raftd, call, open, err);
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
static int relayed_audit_image(struct raftd *raftd, struct jaco_call *call, const void *request,
			       struct jaco_err *err)
{
	struct wire_image_put put = *(const struct wire_image_put *)request;

	put.verify = call->scope != NULL;
	if (relayed_replace_request(call, &wire_image_put_desc, &put, err) < 0)
		return -(int)err->code;
	return relayed_audit(raftd, call, JACO_AUDIT_IMAGE_PUT,
			     (const char *const[]){"image", put.image, "id", put.id, "node",
						   raftd->node.host, NULL},
			     err);
}

/* Nothing can be written without a majority, so the node reports its author later. */
static int relayed_audit_resume(struct raftd *raftd, struct jaco_call *call, const void *request,
				struct jaco_err *err)
{
	struct wire_node_resume req = *(const struct wire_node_resume *)request;

	req.author = call->identity;
	if (relayed_replace_request(call, &wire_node_resume_desc, &req, err) < 0)
		return jaco_err_pass(err);
	return relay_pass(raftd->relay, call, err);
}

static int relayed_audit_ports(struct raftd *raftd, struct jaco_call *call, const void *request,
			       struct jaco_err *err)
{
	const struct wire_ports_take *req = request;

	return relayed_audit(
		raftd, call, JACO_AUDIT_EXEC,
		(const char *const[]){"node", req->node, "take_ports", "ingress", NULL}, err);
}

static int relayed_audit_exec(struct raftd *raftd, struct jaco_call *call, const void *request,
			      struct jaco_err *err)
{
	return exec_admit(raftd, call, request, relayed_on_audited, err);
}

/* Writes the audit record of a call, and passes the call on. */
typedef int relayed_audit_fn(struct raftd *raftd, struct jaco_call *call, const void *request,
			     struct jaco_err *err);

static relayed_audit_fn *relayed_find_audit(const struct jaco_method *method)
{
	static const struct {
		const struct jaco_method *method;
		relayed_audit_fn *audit;
	} audits[] = {{&wire_proxyd_ports_take, relayed_audit_ports},
		      {&wire_runtimed_backup_open, relayed_audit_backup},
		      {&wire_runtimed_exec_open, relayed_audit_exec},
		      {&wire_imaged_image_put, relayed_audit_image},
		      {&wire_runtimed_node_resume, relayed_audit_resume},
		      {&wire_runtimed_volume_former, relayed_audit_former},
		      {&wire_runtimed_volume_open, relayed_audit_volume},
		      {&wire_runtimed_volume_remove, relayed_audit_volume_removal},
		      {&wire_runtimed_volume_users, relayed_audit_users},
		      {&wire_runtimed_volumes_remove, relayed_audit_removal}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(audits); i++)
		if (audits[i].method == method)
			return audits[i].audit;
	return NULL;
}

int relayed_call(void *ctx, struct jaco_call *call, const void *req, struct jaco_err *err)
{
	struct raftd *raftd = ctx;
	const struct jaco_method *method = jaco_method_find(call->method_name);
	relayed_audit_fn *audit = relayed_find_audit(method);
	const void *filled;

	if (!method || !relay_owner(call->method_name))
		return jaco_err_set(err, JACO_UNKNOWN_METHOD, "no method %s here",
				    call->method_name);
	/* admins may call whatever raftd may call; daemons are limited to their own role */
	if (!(method->roles & (call->role | (call->role & ROLE_ADMIN ? ROLE_RAFTD : 0))))
		return jaco_err_set(err, JACO_PERMISSION_DENIED, "%s may not call %s",
				    call->identity, call->method_name);
	filled = rights_fill(call, method->in, req);
	if (filled != req && relayed_replace_request(call, method->in, filled, err) < 0)
		return jaco_err_pass(err);
	return audit ? audit(raftd, call, filled, err) : relay_pass(raftd->relay, call, err);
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

	if (!jaco_daemons_find(req->daemon) || jaco_str_eq(req->daemon, "raftd"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "daemon: there is no daemon %s to forward calls to",
				    req->daemon);
	if (!method || method->flags & METHOD_STREAM)
		return jaco_err_set(err, JACO_UNKNOWN_METHOD, "%s does not provide %s this way",
				    req->daemon, req->method);
	if (!(method->roles & (ROLE_ADMIN | ROLE_RAFTD)))
		return jaco_err_set(err, JACO_PERMISSION_DENIED, "%s may not call %s",
				    call->identity, req->method);
	if (relayed_find_audit(method))
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "daemon.call cannot carry %s, which is audited. Call it "
				    "directly, without --daemon",
				    req->method);
	return relay_ask(raftd->relay, call, req->daemon, req->method, req->params,
			 relayed_on_daemon_reply, err);
}
