/* SPDX-License-Identifier: Apache-2.0
 *
 * scope.c - one rule per kind of request; what no rule allows is denied. */
#include "daemons/raftd/access/scope.h"

#include <string.h>

#include "daemons/raftd/access/redact.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/name.h"

#define REVISIONS "/revision/"
#define ROUTES    "/route/"
#define OBSERVED  "/obs/replica/"
#define ROLLOUTS  "/rollout/"
#define RESTARTS  "/restart/"
#define CRONS     "/cron/"
#define NODES     "/obs/node/"
#define AUDIT     "/audit/"
#define RECORDS   "/deployment/"

static int denied(const struct jaco_call *call, struct jaco_err *err, const char *what)
{
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "the token of %s may not %s",
			    call->identity, what);
}

const struct jaco_strings *scope_names(const struct jaco_call *call)
{
	struct jaco_strings *names;

	if (!call->scope)
		return NULL;
	names = jaco_arena_alloc(call->arena, sizeof(*names));
	*names = (struct jaco_strings){call->scope->v, call->scope->n};
	return names;
}

bool scope_covers(const struct jaco_call *call, const char *deployment)
{
	return !call->scope ||
	       (deployment && jaco_name_is_in_scope(call->scope->v, call->scope->n, deployment));
}

/* @path begins with the name of a deployment and a slash. */
static bool covers_path(const struct jaco_call *call, const char *path)
{
	return strchr(path, '/') &&
	       scope_covers(call, jaco_arena_strndup(call->arena, path, strcspn(path, "/")));
}

int scope_check(const struct jaco_call *call, const char *deployment, struct jaco_err *err)
{
	if (scope_covers(call, deployment))
		return 0;
	return jaco_err_set(err, JACO_PERMISSION_DENIED,
			    "the token of %s does not cover deployment %s", call->identity,
			    deployment);
}

bool scope_has_network(const struct jaco_call *call, const char *name)
{
	return !call->scope || call->allow_privileged || wire_strs_has(call->networks, name);
}

int scope_refuse_network(const struct jaco_call *call, const char *name, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PERMISSION_DENIED,
			    "the token of %s may not use the shared network %s. Use a token issued "
			    "with --network %s",
			    call->identity, name, name);
}

/* The text field @name of a message; NULL when there is none or it is absent. */
static const char *text_of(const struct jaco_desc *desc, const void *msg, const char *name)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct jaco_field *field = &desc->fields[i];
		const char *value;

		if (field->kind != JACO_KIND_STR || strcmp(field->name, name) != 0)
			continue;
		memcpy(&value, (const char *)msg + field->offset, sizeof(value));
		return value;
	}
	return NULL;
}

/* --- the veil --- */

/* Does the record belong to somebody else?  One that does not say whose it is does. */
static bool is_foreign(const struct jaco_call *call, const struct wire_entry *entry,
		       struct jaco_arena *arena)
{
	const struct jaco_desc *desc = jaco_keyspace_find(entry->key)->desc;
	void *record = jaco_arena_alloc(arena, desc->size);

	if (jaco_unpack(desc, entry->value.data, entry->value.n, arena, record, NULL) < 0)
		return true;
	return !scope_covers(
		call, text_of(desc, record, desc == &wire_deployment_desc ? "name" : "deployment"));
}

static const struct veil {
	const char *prefix, *end; /* of the key */
	const struct jaco_desc *desc;
	redact_fn *redact;
	bool from_readers; /* also what is their own */
	bool from_others;  /* who has a scope, and not this in it */
} veils[] = {
	/* check_key() keeps others away from revisions */
	{REVISIONS, "", &wire_revision_desc, redact_revision, true, false},
	{ROUTES, "", &wire_route_desc, redact_route, true, true},
	{AUDIT, "", &wire_audit_desc, redact_audit, true, false},
	{RECORDS, "", &wire_deployment_desc, redact_deployment, false, true},
	{OBSERVED, "", &wire_obs_replica_desc, redact_obs_replica, false, true},
	{ROLLOUTS, "", &wire_rollout_desc, redact_rollout, false, true},
	{RESTARTS, "", &wire_restart_desc, redact_restart, false, true},
	{CRONS, "", &wire_cron_desc, redact_cron, false, true},
	{NODES, "/hooks", &wire_obs_hooks_desc, redact_obs_hooks, false, true},
	{"/operation/", "", &wire_operation_desc, redact_operation, false, true},
};

/* What stands between @call and the value, or NULL. */
static const struct veil *find_veil(const struct jaco_call *call, const struct wire_entry *entry,
				    struct jaco_arena *arena)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(veils); i++) {
		const struct veil *veil = &veils[i];

		if (!jaco_str_starts(entry->key, veil->prefix) ||
		    !jaco_str_ends(entry->key, veil->end))
			continue;
		if (veil->from_readers && call->read_only)
			return veil;
		return veil->from_others && call->scope && is_foreign(call, entry, arena) ? veil
											  : NULL;
	}
	return NULL;
}

/* Keep the items of @list that belong to the caller's deployments. */
#define SCOPE_KEEP_OWN(call, list)                                                                 \
	do {                                                                                       \
		size_t kept_ = 0;                                                                  \
												   \
		for (size_t i_ = 0; i_ < (list).n; i_++)                                           \
			if (scope_covers(call, (list).v[i_].deployment))                           \
				(list).v[kept_++] = (list).v[i_];                                  \
		(list).n = kept_;                                                                  \
	} while (0)

/* Some reports of a node have lists about all deployments. */
static void scope_veil_lists(const struct jaco_call *call, struct wire_entry *entry,
			     struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	const struct jaco_desc *desc =
		jaco_str_ends(entry->key, "/operations") ? &wire_obs_operations_desc
		: jaco_str_ends(entry->key, "/standbys") ? &wire_obs_standbys_desc
		: jaco_str_ends(entry->key, "/archives") ? &wire_obs_archives_desc
		: jaco_str_ends(entry->key, "/requests") ? &wire_obs_requests_desc
		: jaco_str_ends(entry->key, "/dns")      ? &wire_obs_dns_desc
							 : NULL;
	union {
		struct wire_obs_operations operations;
		struct wire_obs_standbys standbys;
		struct wire_obs_archives archives;
		struct wire_obs_requests requests;
		struct wire_obs_dns dns;
	} seen;

	if (!desc)
		return;
	if (jaco_unpack(desc, entry->value.data, entry->value.n, arena, &seen, NULL) >= 0) {
		if (desc == &wire_obs_operations_desc) {
			SCOPE_KEEP_OWN(call, seen.operations.operations);
		} else if (desc == &wire_obs_standbys_desc) {
			SCOPE_KEEP_OWN(call, seen.standbys.standbys);
		} else if (desc == &wire_obs_archives_desc) {
			SCOPE_KEEP_OWN(call, seen.archives.archives);
		} else if (desc == &wire_obs_dns_desc) {
			SCOPE_KEEP_OWN(call, seen.dns.unknown);
		} else {
			SCOPE_KEEP_OWN(call, seen.requests.routes);
			SCOPE_KEEP_OWN(call, seen.requests.replicas);
		}
		(void)jaco_pack(&out, desc, &seen, NULL);
	}
	entry->value =
		(struct wire_bin){jaco_arena_memdup(arena, jaco_buf_str(&out), out.n), out.n};
}

void scope_veil(const struct jaco_call *call, struct wire_entry *entry, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_BOUND(JACO_VALUE_MAX);
	struct jaco_err err = JACO_ERR_INIT;
	const struct veil *veil;
	int rc;

	if ((!call->read_only && !call->scope) || !entry->value.data)
		return;
	if (jaco_str_starts(entry->key, NODES))
		scope_veil_lists(call, entry, arena);
	veil = find_veil(call, entry, arena);
	if (!veil)
		return;
	rc = redact_packed(veil->redact, veil->desc, entry->value, arena, &out, &err);
	if (rc < 0) /* nothing rather than too much */
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "a value is hidden whole", &err,
				 KV_STR(key, entry->key));
	entry->value = (struct wire_bin){jaco_arena_memdup(arena, rc < 0 ? "" : out.data,
							   rc < 0 ? 0 : out.n),
					 rc < 0 ? 0 : out.n};
}

/* --- reading keys --- */

static int check_key(const struct jaco_call *call, const char *key, struct jaco_err *err)
{
	const char *deployment = key + sizeof(REVISIONS) - 1;

	if (call->scope && (jaco_str_starts(key, AUDIT) || jaco_str_starts(AUDIT, key)))
		return denied(call, err, "read the whole audit log");
	if (!jaco_str_starts(key, REVISIONS))
		return jaco_str_starts(REVISIONS, key) ? denied(call, err, "read all revisions")
						       : 0;
	if (!call->scope)
		return 0;
	if (!strchr(deployment, '/'))
		return denied(call, err, "read all revisions");
	return covers_path(call, deployment)
		       ? 0
		       : denied(call, err, "read revisions of other deployments");
}

static int check_watch(const struct jaco_call *call, const struct wire_watch *req,
		       struct jaco_err *err)
{
	for (size_t i = 0; i < req->prefixes.n; i++) {
		if (check_key(call, req->prefixes.v[i], err) < 0)
			return -(int)err->code;
		/* one by one and without their values they may be had */
		if (call->read_only && jaco_str_starts(req->prefixes.v[i], REVISIONS))
			return denied(call, err, "watch revisions");
	}
	return 0;
}

/* --- logs --- */

/* Does one of its deployments have that replica? */
static int check_replica(struct raftd *raftd, const struct jaco_call *call, const char *id,
			 struct jaco_err *err)
{
	for (size_t i = 0; i < call->scope->n; i++) {
		const char *allowed = call->scope->v[i];
		size_t n = strcspn(allowed, "*");
		const char *prefix = jaco_arena_printf(call->arena, "/replica/%.*s%s", (int)n,
						       allowed, allowed[n] ? "" : "/");
		char key[JACO_KEY_MAX + 1] = "";
		struct wire_replica replica;

		while (store_next(&raftd->node.store, prefix, key, &wire_replica_desc, call->arena,
				  &replica, NULL, err) > 0)
			if (strcmp(replica.id, id) == 0)
				return 0;
	}
	return jaco_err_set(err, JACO_PERMISSION_DENIED,
			    "the token of %s does not cover the deployment of replica %s",
			    call->identity, id);
}

/* --- the rules --- */

static int check_reading(const struct jaco_call *call, const struct jaco_method *method,
			 const void *req, struct jaco_err *err)
{
	if (method == &wire_raftd_kv_get)
		return check_key(call, ((const struct wire_get *)req)->key, err);
	if (method == &wire_raftd_kv_range)
		return check_key(call, ((const struct wire_range *)req)->prefix, err);
	if (method == &wire_raftd_kv_watch)
		return check_watch(call, req, err);
	if (method == &wire_hookd_load_history && call->scope &&
	    ((const struct wire_load_query *)req)->nodes)
		return denied(call, err, "read the load of nodes");
	return 0;
}

/* Methods that name no deployment, and show only the shape of the cluster or filter their
 * answer. */
static bool is_for_every_token(const struct jaco_method *method)
{
	static const struct jaco_method *const allowed[] = {
		&wire_daemon_hello,         &wire_daemon_status,        &wire_fwd_can,
		&wire_fwd_ruleset,          &wire_hookd_events_list,    &wire_ipamd_list,
		&wire_ipamd_preflight,      &wire_meshd_status,         &wire_raftd_audit_list,
		&wire_raftd_auth,           &wire_raftd_cert_list,      &wire_raftd_cluster_status,
		&wire_raftd_kv_get,         &wire_raftd_kv_range,       &wire_raftd_kv_watch,
		&wire_raftd_leader_watch,   &wire_runtimed_volume_list, &wire_hookd_status_report,
		&wire_hookd_load_history,   &wire_raftd_token_self,     &wire_runtimed_volume_sizes,
		&wire_raftd_node_drain_plan};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(allowed); i++)
		if (method == allowed[i])
			return true;
	return false;
}

/* What `jaco apply --build` asks of the nodes for images of its deployments.  Pieces go to the
 * image that the same identity has begun. */
static bool is_own_image(const struct jaco_call *call, const struct jaco_method *method,
			 const void *req)
{
	const char *image = text_of(method->in, req, "image");

	if (method == &wire_runtimed_image_send)
		return true;
	if ((method != &wire_runtimed_image_put && method != &wire_runtimed_image_list) ||
	    !image || !jaco_str_starts(image, JACO_BUILT))
		return false;
	return jaco_imageref_is_valid(image) && covers_path(call, image + strlen(JACO_BUILT));
}

/* Requests that name what they are about may only name what is in scope. */
static int check_naming(struct raftd *raftd, const struct jaco_call *call,
			const struct jaco_method *method, const void *req, struct jaco_err *err)
{
	const char *deployment = text_of(method->in, req, "deployment");
	const char *replica = text_of(method->in, req, "replica");

	if (deployment && scope_check(call, deployment, err) < 0)
		return -(int)err->code;
	/* a volume that is filled has none; who opened the session has been asked, and it is his */
	if (method == &wire_runtimed_exec_send && jaco_str_eq(replica, "-"))
		return 0;
	if (replica && check_replica(raftd, call, replica, err) < 0)
		return -(int)err->code;
	if (deployment || replica || is_own_image(call, method, req) ||
	    method == &wire_raftd_deploy_apply) /* it checks by itself */
		return 0;
	if (!is_for_every_token(method))
		return denied(call, err, "do this: it does not concern one of its deployments");
	return 0;
}

static bool is_reading(const struct jaco_method *method, const void *req)
{
	if (method == &wire_raftd_deploy_apply)
		return ((const struct wire_apply *)req)->dry_run;
	return method->flags & METHOD_READ;
}

static int check(struct raftd *raftd, struct jaco_call *call, const struct jaco_method *method,
		 const void *req, struct jaco_err *err)
{
	if (call->read_only && method == &wire_runtimed_backup_open)
		return denied(call, err, "list or read backups: it is read-only");
	if (call->read_only && !is_reading(method, req))
		return denied(call, err, "change anything: it is read-only");
	if (check_reading(call, method, req, err) < 0)
		return -(int)err->code;
	return call->scope ? check_naming(raftd, call, method, req, err) : 0;
}

/* A call passed on to a daemon by name is what it carries. */
static int check_carried(struct raftd *raftd, struct jaco_call *call,
			 const struct wire_daemon_call *req, struct jaco_err *err)
{
	const struct jaco_method *method = jaco_method_find(req->method);
	void *carried;

	if (!method)
		return 0; /* the relay says so */
	if (call->scope && method == &wire_hookd_events_list) /* only relayed.c filters it */
		return denied(call, err, "read the events of all deployments");
	if (call->scope && method == &wire_hookd_status_report) /* likewise */
		return denied(call, err, "read the status of all deployments");
	carried = jaco_arena_alloc(call->arena, method->in->size);
	if (jaco_unpack(method->in, req->params.data, req->params.n, call->arena, carried, err) < 0)
		return -(int)err->code;
	return check(raftd, call, method, carried, err);
}

int scope_admit(void *ctx, struct jaco_call *call, const struct jaco_method *method,
		const void *req, struct jaco_err *err)
{
	if ((!call->read_only && !call->scope) || method == &wire_raftd_session_begin ||
	    method == &wire_raftd_session_end)
		return 0;
	if (method == &wire_raftd_daemon_call)
		return check_carried(ctx, call, req, err);
	return check(ctx, call, method, req, err);
}
