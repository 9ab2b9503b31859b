/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/routes/override.h"

#include <string.h>

#include "daemons/deployd/admission/routes/exposure.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/scope.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/variables.h"
#include "libjaco/wire/records.h"

#define USER_MAX 128 /* of basic_user.user */
#define HASH_MAX 256 /* of basic_user.password_hash */

bool override_has_login(const struct env *env)
{
	return env->overrides.user != NULL;
}

bool override_has_maintenance(const struct env *env)
{
	return env->overrides.maintenance;
}

void override_add_maintenance(const struct env *env, struct wire_route *route)
{
	route->probed = !route->maintenance && !route->redirect_to && override_has_maintenance(env);
	route->maintenance |= route->probed;
}

/* A route with forward_auth has a user too. */
void override_add_login(const struct env *env, struct wire_route *route, struct jaco_arena *arena)
{
	struct wire_basic_user user = {.user = env->overrides.user,
				       .password_hash = env->overrides.password_hash};

	if (!user.user || route->redirect_to || route->basic_auth.n > 0)
		return;
	route->basic_auth.v = jaco_arena_memdup(arena, &user, sizeof(user));
	route->basic_auth.n = 1;
	route->password = true;
	for (size_t i = 0; i < env->overrides.open.n; i++)
		wire_strs_add(&route->open, env->overrides.open.v[i], arena);
}

struct jaco_ways_change override_read_ways(const struct env *env,
					   const struct jaco_manifest *manifest,
					   struct jaco_arena *arena)
{
	struct jaco_ways_change change = jaco_ways_read_manifest(manifest, arena);

	for (size_t i = 0; i < change.n_routes; i++) {
		override_add_login(env, &change.routes[i], arena);
		override_add_maintenance(env, &change.routes[i]);
	}
	return change;
}

/* --- previews and copies --- */

const char *override_find_giver(const struct env *env)
{
	return env->overrides.giver;
}

static bool override_follows(const struct env *env)
{
	return env->overrides.giver || (!env->overrides.stays_open && !override_has_login(env));
}

static void override_copy_login(struct env *env, const struct env *from)
{
	struct wire_overrides copy = from->overrides;

	env->is_changed |= override_has_login(env) || override_has_login(from);
	copy.maintenance = env->overrides.maintenance;
	copy.giver = override_has_login(from) ? from->deployment : NULL;
	copy.stays_open = false;
	env->overrides = copy;
}

int override_inherit(const struct api_facts *facts, const char *original, struct env *env,
		     struct jaco_err *err)
{
	struct env from;

	if (env_read(facts, original, &from, err) < 0)
		return jaco_err_pass(err);
	if (override_follows(env))
		override_copy_login(env, &from);
	return 0;
}

struct wire_strs override_list_followers(const struct api_facts *facts, const char *deployment)
{
	struct wire_strs all = {.n = 0};

	wire_strs_add(&all, deployment, facts->arena);
	for (size_t i = 0; i < all.n; i++)
		JACO_VIEW_FOREACH_RECORD(facts->view, "/deployment/", wire_deployment, one)
			if (!one->deleting && jaco_str_eq(jaco_ways_find_original(one), all.v[i]))
				wire_strs_add(&all, one->name, facts->arena);
	return (struct wire_strs){all.v + 1, all.n - 1};
}

/* --- a request --- */

int override_translate(const struct wire_env_set *req, struct jaco_arena *arena,
		       struct wire_route_override *out, struct jaco_err *err)
{
	const char *name, *text = req->set.n > 0 ? req->set.v[0].value : NULL;
	size_t n = text ? strcspn(text, ":") : 0;

	if (req->set.n + req->unset.n != 1 || req->pushed.data)
		return 0;
	name = text ? req->set.v[0].key : req->unset.v[0];
	*out = (struct wire_route_override){.deployment = req->deployment,
					    .password = jaco_str_eq(name, JACO_OVERRIDE_LOGIN),
					    .on = text != NULL,
					    .confirmed = req->confirmed};
	if (!out->password && !jaco_str_eq(name, JACO_OVERRIDE_MAINTENANCE))
		return 0;
	if (!out->password && text && !jaco_str_eq(text, "on"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "maintenance is on, or unset");
	if (out->password && text && text[n]) {
		out->user = jaco_arena_strndup(arena, text, n);
		out->password_hash = text + n + 1;
	}
	return 1;
}

static bool override_is_word(const char *text, size_t max)
{
	for (const char *c = text; c && *c; c++)
		if ((unsigned char)*c <= ' ' || *c == 0x7f)
			return false;
	return text && strlen(text) <= max && jaco_str_is_utf8(text, strlen(text));
}

/* A malformed login may be a password, so no error quotes it. */
static int override_check_login(const struct wire_route_override *req, struct jaco_err *err)
{
	if (!override_is_word(req->user, USER_MAX) || !*req->user || strchr(req->user, ':') ||
	    !override_is_word(req->password_hash, HASH_MAX))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "a login needs a password hash, and a user name of at most %d "
				    "bytes without spaces",
				    USER_MAX);
	return jaco_ingress_check_hash(req->password_hash, err);
}

/* A new password must not lock out the clients of an API. */
static int override_read_open(const struct env *env, const struct wire_route_override *req,
			      struct jaco_arena *arena, struct wire_strs *out, struct jaco_err *err)
{
	*out = req->open.n == 0 ? env->overrides.open : (struct wire_strs){.n = 0};
	if (req->open.n == 1 && jaco_str_eq(req->open.v[0], "none"))
		return 0;
	for (size_t i = 0; i < req->open.n; i++) {
		size_t n = jaco_ingress_measure_prefix(req->open.v[i]);

		if (n < 2 || strcspn(req->open.v[i], "*{}^,") < n)
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"cannot leave \"%.80s\" open: write a prefix of whole "
				"segments, such as /api, and repeat --except for another",
				req->open.v[i]);
		wire_strs_add(out, jaco_arena_strndup(arena, req->open.v[i], n), arena);
	}
	return 0;
}

/* A password may precede the first apply, so that the site is never open. */
static int override_check(const struct wire_route_override *req, bool exists, struct jaco_err *err)
{
	if (!req->password && !exists)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    req->deployment);
	if (req->password && req->on)
		return override_check_login(req, err);
	if (req->user || req->password_hash || req->open.n > 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "user, password_hash and open need both password and on");
	return 0;
}

/* The records keep what a rollout in progress has noted in them. */
static int override_put_routes(struct draft *txn, const struct api_facts *facts,
			       const struct env *env, const struct wire_deployment *deployment,
			       struct jaco_err *err)
{
	const struct jaco_manifest *manifest = deploy_read_manifest(facts, deployment, err);

	if (!manifest)
		return jaco_err_pass(err);
	for (size_t i = 0; i < manifest->n_routes; i++) {
		struct wire_route *own = jaco_records_route(manifest, i, 0, txn->arena), *route;
		const char *key = jaco_records_route_key(own->domain, own->path, txn->arena);
		const struct jaco_view_entry *entry = jaco_view_entry(facts->view, key);

		route = entry ? jaco_view_copy(entry, txn->arena) : NULL;
		if (!route || !jaco_str_eq(route->deployment, deployment->name))
			continue;
		route->maintenance = own->maintenance;
		route->basic_auth = own->basic_auth;
		route->password = false;
		route->open = own->open;
		override_add_login(env, route, txn->arena);
		override_add_maintenance(env, route);
		draft_replace(txn, key, entry->revision, &wire_route_desc, route);
	}
	return 0;
}

/* Store @env, which @req has changed, with the routes of its deployment. */
static int override_store(struct draft *txn, const struct api_facts *facts,
			  const struct jaco_call *call, const struct env *env,
			  const struct wire_route_override *req, struct jaco_err *err)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(facts->view, env->deployment);
	const char *key = deploy_key(txn->arena, env->deployment);
	const char *message =
		jaco_arena_printf(txn->arena, "%s %s", req->password ? "password" : "maintenance",
				  req->on ? "on" : "off");

	if (record && !record->deleting &&
	    ((req->on &&
	      exposure_check_override(facts, record, req->password, req->confirmed, err) < 0) ||
	     override_put_routes(txn, facts, env, record, err) < 0))
		return jaco_err_pass(err);
	draft_compare(txn, key, api_facts_get_version(facts, key));
	env_put(txn, facts, env);
	draft_audit_at(
		txn, facts->now_ms, JACO_AUDIT_APPLY, call->identity,
		(const char *const[]){"deployment", env->deployment, "message", message, NULL});
	return 0;
}

/* One set of files also serves customers, whose sites a password would close. */
static bool override_may_be_customer(const struct wire_deployment *copy, const struct env *env)
{
	return !copy->preview_of && !override_has_login(env) &&
	       !jaco_name_is_staging(copy->name, copy->original);
}

/* A token may not change a copy that it does not cover. */
static int override_pass_on(struct draft *txn, const struct api_facts *facts,
			    const struct jaco_call *call, const struct env *env,
			    const struct wire_route_override *req, struct jaco_err *err)
{
	struct wire_strs names = override_list_followers(facts, env->deployment);
	struct env *changed = jaco_arena_alloc_n(txn->arena, names.n + 1, sizeof(*changed));
	size_t n = 1;

	changed[0] = *env;
	for (size_t i = 0; i < names.n; i++) {
		const struct wire_deployment *record =
			jaco_keys_find_deployment(facts->view, names.v[i]);
		const struct env *from =
			JACO_FIND(changed, n, .deployment, jaco_ways_find_original(record));
		bool is_covered = record->preview_of || scope_covers(call, record->name);

		if (env_read(facts, record->name, &changed[n], err) < 0)
			return jaco_err_pass(err);
		if (!from || !override_follows(&changed[n]))
			continue;
		if (!is_covered && req->on)
			return jaco_err_set(err, JACO_PERMISSION_DENIED,
					    "the token of %s does not cover %s, a copy of %s that "
					    "needs the password too",
					    call->identity, record->name, from->deployment);
		if (req->on && !req->confirmed && override_may_be_customer(record, &changed[n]))
			return jaco_err_set(
				err, JACO_CONFLICT,
				"the password would also close %s, a copy of %s that may "
				"serve customers. To close all copies, add --yes. To keep "
				"this one open, first run: jaco password %s --off",
				record->name, from->deployment, record->name);
		override_copy_login(&changed[n], from);
		if (is_covered && changed[n].is_changed &&
		    override_store(txn, facts, call, &changed[n++], req, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

int override_put(struct draft *txn, const struct api_facts *facts, const struct jaco_call *call,
		 struct env *env, const struct wire_route_override *req, struct jaco_err *err)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(facts->view, req->deployment);
	bool exists = record && !record->deleting;
	struct wire_overrides now = {.maintenance = env->overrides.maintenance};

	if (override_check(req, exists, err) < 0)
		return jaco_err_pass(err);
	if (!req->password) {
		env->is_changed |= req->on || now.maintenance;
		env->overrides.maintenance = req->on;
		return override_store(txn, facts, call, env, req, err);
	}
	if (req->on && override_read_open(env, req, txn->arena, &now.open, err) < 0)
		return jaco_err_pass(err);
	now.user = req->user;
	now.password_hash = req->password_hash;
	now.stays_open = !req->on && (!exists || jaco_ways_find_original(record));
	env->is_changed |= req->on || now.stays_open || env_has_overrides(env);
	env->overrides = now;
	if (override_store(txn, facts, call, env, req, err) < 0)
		return jaco_err_pass(err);
	return override_pass_on(txn, facts, call, env, req, err);
}
