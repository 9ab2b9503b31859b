/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/admission/override.h"

#include <string.h>

#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"
#include "libjaco/rules/variables.h"
#include "libjaco/wire/records.h"

#define USER_MAX 128 /* of basic_user.user */
#define HASH_MAX 256 /* of basic_user.password_hash */

static const char *override_find(const struct env *env, const char *name)
{
	const struct wire_variable_use *found =
		JACO_FIND(env->record.uses.v, env->record.uses.n, .keys, name);

	return found ? found->text : NULL;
}

bool override_has_login(const struct env *env)
{
	return override_find(env, JACO_OVERRIDE_LOGIN) != NULL;
}

bool override_has_maintenance(const struct env *env)
{
	return override_find(env, JACO_OVERRIDE_MAINTENANCE) != NULL;
}

void override_add_maintenance(const struct env *env, struct wire_route *route)
{
	route->probed = !route->maintenance && !route->redirect_to && override_has_maintenance(env);
	route->maintenance |= route->probed;
}

/* A route with forward_auth has a user too. */
void override_add_login(const struct env *env, struct wire_route *route, struct jaco_arena *arena)
{
	const char *login = override_find(env, JACO_OVERRIDE_LOGIN);
	struct wire_basic_user user;

	if (!login || route->redirect_to || route->basic_auth.n > 0)
		return;
	user = (struct wire_basic_user){
		.user = jaco_arena_strndup(arena, login, strcspn(login, ":")),
		.password_hash = strchr(login, ':') + 1};
	route->basic_auth.v = jaco_arena_memdup(arena, &user, sizeof(user));
	route->basic_auth.n = 1;
}

void override_replace(struct env *env, const char *name, const char *text, struct jaco_arena *arena)
{
	struct wire_variable_use *all = NULL;
	size_t n = 0;

	if (!text && !override_find(env, name))
		return;
	for (size_t i = 0; i < env->record.uses.n; i++)
		if (!jaco_str_eq(env->record.uses.v[i].keys, name))
			*JACO_ARENA_APPEND(arena, all, n) = env->record.uses.v[i];
	if (text)
		*JACO_ARENA_APPEND(arena, all, n) =
			(struct wire_variable_use){.keys = name, .text = text};
	env->record.uses.v = all;
	env->record.uses.n = n;
	env->is_changed = true;
}

/* --- a request --- */

static const char *override_get_name(const struct wire_env_set *req)
{
	return req->set.n > 0 ? req->set.v[0].key : req->unset.v[0];
}

bool override_is_requested(const struct wire_env_set *req)
{
	return req->set.n + req->unset.n == 1 && !req->pushed.data &&
	       (jaco_str_eq(override_get_name(req), JACO_OVERRIDE_MAINTENANCE) ||
		jaco_str_eq(override_get_name(req), JACO_OVERRIDE_LOGIN));
}

/* A malformed @text may be a password, so no error quotes it. */
static int override_check_login(const char *text, struct jaco_err *err)
{
	size_t n = strcspn(text, ":");
	bool is_valid = n > 0 && n <= USER_MAX && text[n] && strlen(text + n + 1) <= HASH_MAX &&
			jaco_str_is_utf8(text, strlen(text));

	for (const char *c = text; *c; c++)
		is_valid &= (unsigned char)*c > ' ' && *c != 0x7f;
	if (!is_valid)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "a login needs a password hash, and a user name of at most %d "
				    "bytes without spaces",
				    USER_MAX);
	return jaco_ingress_check_hash(text + n + 1, err);
}

/* A password may precede the first apply, so that the site is never open. */
static int override_check(const struct api_facts *facts, const struct wire_env_set *req,
			  bool exists, struct jaco_err *err)
{
	bool is_login = jaco_str_eq(override_get_name(req), JACO_OVERRIDE_LOGIN);

	if (!is_login && !exists)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    req->deployment);
	if (req->set.n == 0)
		return 0;
	if (is_login)
		return override_check_login(req->set.v[0].value, err);
	return jaco_str_eq(req->set.v[0].value, "on")
		       ? 0
		       : jaco_err_set(err, JACO_VALIDATION_FAILED, "maintenance is on, or unset");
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
		override_add_login(env, route, txn->arena);
		override_add_maintenance(env, route);
		draft_replace(txn, key, entry->revision, &wire_route_desc, route);
	}
	return 0;
}

int override_put(struct draft *txn, const struct api_facts *facts, struct env *env,
		 const struct wire_env_set *req, const char *identity, struct jaco_err *err)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(facts->view, req->deployment);
	const char *key = deploy_key(txn->arena, req->deployment), *name = override_get_name(req);
	bool exists = record && !record->deleting;
	const char *message = jaco_arena_printf(
		txn->arena, "%s %s",
		jaco_str_eq(name, JACO_OVERRIDE_LOGIN) ? "password" : "maintenance",
		req->set.n > 0 ? "on" : "off");

	if (override_check(facts, req, exists, err) < 0)
		return jaco_err_pass(err);
	override_replace(env, name, req->set.n > 0 ? req->set.v[0].value : NULL, txn->arena);
	if (exists && override_put_routes(txn, facts, env, record, err) < 0)
		return jaco_err_pass(err);
	draft_compare(txn, key, api_facts_get_version(facts, key));
	env_put(txn, facts, env);
	draft_audit_at(
		txn, facts->now_ms, JACO_AUDIT_APPLY, identity,
		(const char *const[]){"deployment", req->deployment, "message", message, NULL});
	return 0;
}
