/* SPDX-License-Identifier: Apache-2.0
 *
 * rights.c - the rules that rights.def names, and the walk that applies them to a request. */
#include "daemons/raftd/access/rights.h"

#include <string.h>

#include "daemons/raftd/request/api.h"
#include "libjaco/api/node_path.h"
#include "libjaco/api/scope.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/name.h"

#define REVISIONS "/revision/"
#define AUDIT     "/audit/"
#define VOLUMES   "jaco_" /* followed by the deployment, which has no "_" in its name, and "_" */

/* One request while it is judged. */
struct rights {
	struct raftd *raftd;
	struct jaco_call *call;
	const char *key;        /* of the value, in a map */
	const char *deployment; /* the last one that it names */
	const char *volume;     /* which must be of that deployment; NULL: none */
	bool names_own;         /* it names a deployment, a replica or an image of a scoped token */
};

/* Judges one value of a field.  @value is "" if the field has no text. */
typedef int rights_rule_fn(struct rights *rights, const char *value, struct jaco_err *err);

static int rights_deny(const struct jaco_call *call, const char *what, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "the token of %s may not %s",
			    call->identity, what);
}

static int rights_deny_name(const struct jaco_call *call, const char *kind, const char *name,
			    struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "the token of %s does not cover %s %.255s",
			    call->identity, kind, name);
}

static int rights_deny_foreign(const struct jaco_call *call, struct jaco_err *err)
{
	return rights_deny(call, "do this: it does not concern one of its deployments", err);
}

/* Is @name @prefix, a deployment of the token, @separator and anything else? */
static bool rights_is_own(const struct jaco_call *call, const char *name, const char *prefix,
			  char separator)
{
	const char *owner = jaco_str_starts(name, prefix) ? name + strlen(prefix) : "";
	const char *end = strchr(owner, separator);

	return end &&
	       scope_covers(call, jaco_arena_strndup(call->arena, owner, (size_t)(end - owner)));
}

/* --- the rules --- */

static int rights_rule_any(struct rights *rights, const char *value, struct jaco_err *err)
{
	return 0;
}

static int rights_rule_unscoped(struct rights *rights, const char *value, struct jaco_err *err)
{
	return rights->call->scope ? rights_deny_foreign(rights->call, err) : 0;
}

/* A pattern such as shop-pr-* also matches text that is no name, and that keys are built from. */
static int rights_rule_deployment(struct rights *rights, const char *value, struct jaco_err *err)
{
	const struct jaco_call *call = rights->call;

	if (call->scope && jaco_name_check_deployment(value, NULL) < 0)
		return rights_deny_name(call, "deployment", value, err);
	rights->deployment = value;
	rights->names_own = true;
	return scope_check(call, value, err);
}

static bool rights_has_replica(const struct rights *rights, const struct jaco_view *census,
			       const char *pattern, const char *id)
{
	size_t n = strcspn(pattern, "*");
	const char *prefix = jaco_arena_printf(rights->call->arena, "/replica/%.*s%s", (int)n,
					       pattern, pattern[n] ? "" : "/");

	JACO_VIEW_FOREACH_RECORD(census, prefix, wire_replica, replica)
		if (jaco_str_eq(replica->id, id) && scope_covers(rights->call, replica->deployment))
			return true;
	return false;
}

/* The input for a volume, or for a service without replicas, names the replica "-".  runtimed
 * accepts it only from the caller that opened the session. */
static int rights_rule_replica(struct rights *rights, const char *value, struct jaco_err *err)
{
	const struct wire_strs *scope = rights->call->scope;
	bool is_own = !scope || jaco_str_eq(value, "-");
	const struct jaco_view *census =
		is_own ? NULL : store_census(&rights->raftd->node.store, err);

	if (!is_own && !census)
		return jaco_err_pass(err);
	for (size_t i = 0; !is_own && i < scope->n; i++)
		is_own = rights_has_replica(rights, census, scope->v[i], value);
	if (!is_own)
		return rights_deny_name(rights->call, "the deployment of replica", value, err);
	rights->names_own = true;
	return 0;
}

/* Some engines find an image by its digest under any name. */
static int rights_rule_image(struct rights *rights, const char *value, struct jaco_err *err)
{
	const struct jaco_call *call = rights->call;

	if (call->scope && (!jaco_imageref_is_valid(value) || strchr(value, '@') ||
			    !rights_is_own(call, value, JACO_BUILT, '/')))
		return rights_deny_name(call, "image", value, err);
	rights->names_own = true;
	return 0;
}

static int rights_rule_key(struct rights *rights, const char *value, struct jaco_err *err)
{
	const struct jaco_call *call = rights->call;

	if (!call->scope && !call->read_only)
		return 0;
	if (call->scope && (jaco_str_starts(value, AUDIT) || jaco_str_starts(AUDIT, value)))
		return rights_deny(call, "read the whole audit log", err);
	if (!jaco_str_starts(value, REVISIONS))
		return jaco_str_starts(REVISIONS, value)
			       ? rights_deny(call, "read all revisions", err)
			       : 0;
	return !call->scope || rights_is_own(call, value, REVISIONS, '/')
		       ? 0
		       : rights_deny(call, "read revisions of other deployments", err);
}

/* A read-only token gets revisions one by one, without their values. */
static int rights_rule_watch(struct rights *rights, const char *value, struct jaco_err *err)
{
	if (rights_rule_key(rights, value, err) < 0)
		return jaco_err_pass(err);
	return rights->call->read_only && jaco_str_starts(value, REVISIONS)
		       ? rights_deny(rights->call, "watch revisions", err)
		       : 0;
}

/* runtimed takes a name with a slash for a path, and an engine may do so too. */
static int rights_rule_volume(struct rights *rights, const char *value, struct jaco_err *err)
{
	const struct jaco_call *call = rights->call;

	if (call->allow_privileged && !call->scope)
		return 0;
	if (!call->allow_privileged && strchr(value, '/'))
		return node_path_refuse(call, value, err);
	if (!jaco_name_is_engine_volume(value))
		return rights_deny_name(call, "volume", value, err);
	rights->volume = value;
	return 0;
}

/* The second half of that rule, once the whole request is known. */
static int rights_check_volume(const struct rights *rights, struct jaco_err *err)
{
	const struct jaco_call *call = rights->call;
	const struct api_facts *facts;

	if (call->scope &&
	    (!rights->deployment ||
	     !jaco_str_starts(rights->volume,
			      jaco_arena_printf(call->arena, VOLUMES "%s_", rights->deployment))))
		return rights_deny_name(call, "volume", rights->volume, err);
	facts = api_read_facts(rights->raftd, NULL, call->arena, err);
	return facts ? node_path_check_volume(facts, call, rights->volume, err)
		     : jaco_err_pass(err);
}

/* A deployment also owns its anonymous volumes, and those that it created under a fixed name. */
static int rights_rule_removable(struct rights *rights, const char *value, struct jaco_err *err)
{
	const struct jaco_call *call = rights->call;

	if (call->scope &&
	    (!jaco_name_is_engine_volume(value) ||
	     (jaco_str_starts(value, VOLUMES) && strchr(value + strlen(VOLUMES), '_') &&
	      !rights_is_own(call, value, VOLUMES, '_'))))
		return rights_deny_name(call, "volume", value, err);
	return 0;
}

static int rights_rule_path(struct rights *rights, const char *value, struct jaco_err *err)
{
	if (rights_rule_unscoped(rights, value, err) < 0)
		return jaco_err_pass(err);
	return node_path_is_allowed(rights->call, value)
		       ? 0
		       : node_path_refuse(rights->call, value, err);
}

/* Every backup job mounts a repository that is a directory, and writes to it. */
static int rights_rule_repository(struct rights *rights, const char *value, struct jaco_err *err)
{
	return jaco_str_eq(rights->key, "RESTIC_REPOSITORY") && *value == '/'
		       ? rights_rule_path(rights, value, err)
		       : rights_rule_unscoped(rights, value, err);
}

/* --- the table --- */

enum rights_who { WHO_UNSCOPED, WHO_ANY, WHO_OWN, WHO_SESSION, WHO_NODES };

/* For which callers raftd replaces the value. */
enum rights_filled { FILLED_NEVER, FILLED_IF_SCOPED, FILLED_ALWAYS };

static const struct rights_call {
	const struct jaco_method *method;
	enum rights_who who;
} rights_calls[] = {
#define CALL(method, who) {&wire_##method, WHO_##who},
#define PLAIN(message, field)
#define NAMES(message, field, kind, rule)
#define HANDLER(message, field, kind, function, allowed)
#include "daemons/raftd/access/rights.def"
#undef CALL
#undef PLAIN
#undef NAMES
#undef HANDLER
};

/* Any value passes, since rights_fill() replaces it. */
#define rights_rule_filter rights_rule_any, .filled = FILLED_IF_SCOPED
#define rights_rule_scope  rights_rule_any, .filled = FILLED_ALWAYS

static const struct rights_row {
	const struct jaco_desc *desc;
	size_t offset;
	rights_rule_fn *judge;
	enum rights_filled filled;
} rights_rows[] = {
#define CALL(method, who)
#define NAMES(message, field, kind, rule)                                                          \
	{.desc = &wire_##message##_desc,                                                           \
	 .offset = offsetof(struct wire_##message, field),                                         \
	 .judge = rights_rule_##rule},
#define PLAIN(message, field)                            NAMES(message, field, none, any)
#define HANDLER(message, field, kind, function, allowed) NAMES(message, field, kind, any)
#include "daemons/raftd/access/rights.def"
};

static enum rights_who rights_find_who(const struct jaco_method *method)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rights_calls); i++)
		if (rights_calls[i].method == method)
			return rights_calls[i].who;
	return WHO_UNSCOPED;
}

static const struct rights_row *rights_find_row(const struct jaco_desc *desc,
						const struct jaco_field *field)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rights_rows); i++)
		if (rights_rows[i].desc == desc && rights_rows[i].offset == field->offset)
			return &rights_rows[i];
	return NULL;
}

/* --- the walk --- */

static int rights_walk(struct rights *rights, const struct jaco_desc *desc, const void *msg,
		       struct jaco_err *err);

static int rights_rule_missing(struct rights *rights, const char *value, struct jaco_err *err)
{
	return rights_deny(rights->call, "send this request: rights.def lacks one of its fields",
			   err);
}

/* The depth is that of the message's definition. */
static int rights_walk_field(struct rights *rights, const struct jaco_field *field,
			     const struct rights_row *row, const void *at, struct jaco_err *err)
{
	rights_rule_fn *judge = row ? row->judge : rights_rule_missing;
	const struct wire_strs *strs = at;
	const struct wire_dict *dict = at;
	struct {
		const char *v;
		size_t n;
	} items = {.n = 1};
	int rc = 0;

	switch (field->kind) {
	case JACO_KIND_STR:
		return judge(rights, *(const char *const *)at, err);
	case JACO_KIND_BIN:
		return judge(rights, "", err);
	case JACO_KIND_STRS:
		for (size_t i = 0; rc >= 0 && i < strs->n; i++)
			rc = judge(rights, strs->v[i], err);
		return rc;
	case JACO_KIND_DICT:
		for (size_t i = 0; rc >= 0 && i < dict->n; i++) {
			rights->key = dict->v[i].key;
			rc = judge(rights, dict->v[i].value, err);
		}
		return rc;
	case JACO_KIND_SUB:
	case JACO_KIND_LIST:
		memcpy(&items, at, field->kind == JACO_KIND_SUB ? sizeof(items.v) : sizeof(items));
		for (size_t i = 0; rc >= 0 && i < items.n; i++)
			rc = rights_walk(rights, field->item, items.v + i * field->item->size, err);
		return rc;
	case JACO_KIND_BOOL:
		return row && *(const bool *)at ? judge(rights, "", err) : 0;
	case JACO_KIND_U32:
	case JACO_KIND_U64:
	case JACO_KIND_TIME:
	case JACO_KIND_I64:
	case JACO_KIND_ENUM:
		break;
	}
	return row ? judge(rights, "", err) : 0;
}

static int rights_walk(struct rights *rights, const struct jaco_desc *desc, const void *msg,
		       struct jaco_err *err)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct jaco_field *field = &desc->fields[i];

		if (jaco_field_is_set(desc, i, msg) &&
		    rights_walk_field(rights, field, rights_find_row(desc, field),
				      (const char *)msg + field->offset, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

const void *rights_fill(const struct jaco_call *call, const struct jaco_desc *desc, const void *req)
{
	struct wire_strs scope = call->scope ? *call->scope : (struct wire_strs){.n = 0};
	char *copy = NULL;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rights_rows); i++) {
		const struct rights_row *row = &rights_rows[i];

		if (row->desc != desc || row->filled == FILLED_NEVER ||
		    (row->filled == FILLED_IF_SCOPED && !call->scope))
			continue;
		copy = copy ? copy : jaco_arena_memdup(call->arena, req, desc->size);
		memcpy(copy + row->offset, &scope, sizeof(scope));
	}
	return copy ? copy : req;
}

/* --- requests --- */

static int rights_check_reading(const struct jaco_call *call, const struct jaco_method *method,
				const void *req, struct jaco_err *err)
{
	if (method == &wire_raftd_deploy_apply ? ((const struct wire_apply *)req)->dry_run
					       : method->flags & METHOD_READ)
		return 0;
	return rights_deny(call,
			   method == &wire_runtimed_backup_open
				   ? "list or read backups: it is read-only"
				   : "change anything: it is read-only",
			   err);
}

static int rights_check(struct raftd *raftd, struct jaco_call *call,
			const struct jaco_method *method, const void *req, struct jaco_err *err)
{
	struct rights rights = {.raftd = raftd, .call = call};
	enum rights_who who = rights_find_who(method);

	if (call->read_only && who != WHO_SESSION &&
	    rights_check_reading(call, method, req, err) < 0)
		return jaco_err_pass(err);
	if (call->scope && who == WHO_UNSCOPED)
		return rights_deny_foreign(call, err);
	if (rights_walk(&rights, method->in, req, err) < 0 ||
	    (rights.volume && rights_check_volume(&rights, err) < 0))
		return jaco_err_pass(err);
	if (call->scope && who == WHO_OWN && !rights.names_own)
		return rights_deny_foreign(call, err);
	return 0;
}

/* daemon.call passes its parameters on unchanged, so no filter could be set in them. */
static int rights_check_carried(struct raftd *raftd, struct jaco_call *call,
				const struct wire_daemon_call *req, struct jaco_err *err)
{
	const struct jaco_method *method = jaco_method_find(req->method);
	void *carried;

	if (!method)
		return 0; /* the handler reports it */
	carried = jaco_arena_alloc(call->arena, method->in->size);
	if (call->scope && rights_fill(call, method->in, carried) != carried)
		return rights_deny(call, "use daemon.call for this: it concerns all deployments",
				   err);
	if (jaco_unpack(method->in, req->params.data, req->params.n, call->arena, carried, err) < 0)
		return jaco_err_pass(err);
	return rights_check(raftd, call, method, carried, err);
}

int rights_admit(void *ctx, struct jaco_call *call, const struct jaco_method *method,
		 const void *req, struct jaco_err *err)
{
	if (!(call->role & ROLE_RUNTIMED) && rights_find_who(method) == WHO_NODES)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "%s may not call %s: it is for nodes", call->identity,
				    method->name);
	if (!call->read_only && !call->scope && call->allow_privileged)
		return 0;
	if (rights_check(ctx, call, method, req, err) < 0)
		return jaco_err_pass(err);
	return method == &wire_raftd_daemon_call ? rights_check_carried(ctx, call, req, err) : 0;
}
