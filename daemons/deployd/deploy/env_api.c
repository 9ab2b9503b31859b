/* SPDX-License-Identifier: Apache-2.0
 *
 * env_api.c - serves env.set, env.get and route.override: the settings outside of revisions. */
#include <string.h>

#include "daemons/deployd/admission/revision.h"
#include "daemons/deployd/admission/routes/override.h"
#include "daemons/deployd/admission/variables/authors.h"
#include "daemons/deployd/admission/variables/env.h"
#include "daemons/deployd/deploy/deploy.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/masked.h"
#include "libjaco/base/str.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/provenance.h"
#include "libjaco/rules/variables.h"

#define USERS_MAX   64   /* of variable.users */
#define REMOVED_MAX 1024 /* of variables.spare */

/* @out_current: the revision in force, or NULL. */
static struct api_facts *env_api_read(struct deployd *deployd, struct jaco_call *call,
				      const char *name, struct env *out,
				      const struct wire_revision **out_current,
				      struct jaco_err *err)
{
	struct api_facts *facts = jaco_name_check_deployment(name, err) < 0
					  ? NULL
					  : basis_read_facts(deployd, name, call->arena, err);
	const struct wire_deployment *record;

	if (!facts || env_read(facts, name, out, err) < 0)
		return NULL;
	record = jaco_keys_find_deployment(facts->view, name);
	*out_current = record && !record->deleting
			       ? deploy_find_revision(facts, name, record->revision)
			       : NULL;
	return facts;
}

/* --- env.set --- */

static int env_api_commit(struct draft *txn, struct jaco_call *call, const struct api_facts *facts,
			  const struct wire_env_set *req, struct jaco_err *err)
{
	struct wire_applied answer = {.deployment = req->deployment,
				      .dry_run = req->dry_run,
				      .store_revision = facts->view->revision};

	return decision_commit(req->dry_run ? NULL : txn, call, raftd_env_set, &answer, err);
}

/* No revision uses the values yet. */
static int env_api_store(struct deployd *deployd, struct jaco_call *call,
			 const struct api_facts *facts, struct env *env,
			 const struct wire_env_set *req, struct jaco_err *err)
{
	const struct wire_provenance *who =
		jaco_provenance_make(call->identity, req->provenance, NULL, call->arena);
	const char *key = deploy_key(call->arena, req->deployment);
	struct draft txn = decision_begin(call);

	if (env_change(env, facts, req, jaco_provenance_name_person(who, call->arena), err) < 0)
		return jaco_err_pass(err);
	draft_compare(&txn, key, api_facts_get_version(facts, key));
	env_put(&txn, facts, env);
	env_audit(&txn, facts, req, call->identity);
	return env_api_commit(&txn, call, facts, req, err);
}

static int env_api_override(struct draft *txn, struct jaco_call *call, struct api_facts *facts,
			    struct env *env, const struct wire_route_override *req,
			    struct jaco_err *err)
{
	struct wire_strs followers = override_list_followers(facts, req->deployment);

	for (size_t i = 0; i < followers.n; i++)
		if (api_facts_check(facts->view, followers.v[i], err) < 0)
			return jaco_err_pass(err);
	return override_put(txn, facts, call, env, req, err);
}

/* @req has asked for @change. */
static int env_api_set_override(struct jaco_call *call, struct api_facts *facts, struct env *env,
				const struct wire_env_set *req,
				const struct wire_route_override *change, struct jaco_err *err)
{
	struct draft txn = decision_begin(call);

	if (env_api_override(&txn, call, facts, env, change, err) < 0)
		return jaco_err_pass(err);
	return env_api_commit(&txn, call, facts, req, err);
}

/* The names of @req->restore get the values that they had in the revision @req->from, or none. */
static int env_api_restore(const struct api_facts *facts, const struct wire_revision *current,
			   struct wire_env_set *req, struct jaco_err *err)
{
	struct wire_revision revision;
	struct wire_variables table, now;

	if (req->set.n + req->unset.n > 0 || req->pushed.data)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "restore cannot be combined with set, unset or pushed");
	if (req->from == JACO_REVISION_STAGED)
		return deploy_refuse_revision(req->deployment, req->from, err);
	if (deploy_read_revision(facts, req->deployment,
				 revision_find_last(facts, req->deployment, req->from), &revision,
				 err) < 0 ||
	    masked_open(facts->seal_key, req->deployment, &wire_variables_desc, revision.variables,
			facts->arena, &table, err) < 0 ||
	    masked_open(facts->seal_key, req->deployment, &wire_variables_desc,
			current ? current->variables : (struct wire_bin){.n = 0}, facts->arena,
			&now, err) < 0)
		return jaco_err_pass(err);
	return env_restore(facts, &table, &now, req, err);
}

int deployd_on_env_set(struct deployd *deployd, struct jaco_call *call,
		       const struct wire_env_set *req, struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY, .req = req};
	const struct wire_revision *current;
	struct env env;
	struct api_facts *facts = env_api_read(deployd, call, req->deployment, &env, &current, err);
	struct wire_route_override change;
	int rc;

	if (!facts)
		return jaco_err_pass(err);
	if (req->restore.n > 0) {
		struct wire_env_set *own = jaco_arena_memdup(call->arena, req, sizeof(*req));

		if (env_api_restore(facts, current, own, err) < 0)
			return jaco_err_pass(err);
		req = own;
	}
	rc = override_translate(req, call->arena, &change, err);
	if (rc != 0)
		return rc < 0 ? rc : env_api_set_override(call, facts, &env, req, &change, err);
	if (req->pushed.data && call->scope)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "the token of %s may not change the .env of a repository",
				    call->identity);
	if (!current || req->pushed.data) /* the next push brings those values */
		return env_api_store(deployd, call, facts, &env, req, err);
	cause.env = req;
	cause.is_pooled = current->pooled;
	return deploy_run(deployd, call,
			  &(struct wire_apply){.jaco = current->jaco,
					       .compose = current->compose,
					       .dry_run = req->dry_run,
					       .confirmed = req->confirmed,
					       .provenance = req->provenance,
					       .message = env_describe(req, call->arena)},
			  &cause, err);
}

/* --- route.override --- */

int deployd_on_route_override(struct deployd *deployd, struct jaco_call *call,
			      const struct wire_route_override *req, struct jaco_err *err)
{
	const struct wire_revision *current;
	struct env env;
	struct api_facts *facts = env_api_read(deployd, call, req->deployment, &env, &current, err);
	struct draft txn = decision_begin(call);

	if (!facts || env_api_override(&txn, call, facts, &env, req, err) < 0)
		return jaco_err_pass(err);
	return decision_commit(&txn, call, raftd_route_override,
			       &(struct wire_applied){.deployment = req->deployment}, err);
}

/* --- env.get --- */

struct env_api_name {
	struct wire_strs users;
	bool is_required;
};

static struct env_api_name *env_api_get_name(struct jaco_strmap *names, const char *name,
					     struct jaco_arena *arena)
{
	if (!jaco_strmap_find(names, name))
		jaco_strmap_put(names, name, jaco_arena_alloc(arena, sizeof(struct env_api_name)));
	return jaco_strmap_find(names, name);
}

static const char *env_api_name_user(const char *path, struct jaco_arena *arena)
{
	const char *section = jaco_variables_get_part(path, 0, arena);
	const char *name = jaco_variables_get_part(path, 1, arena);

	if (jaco_str_eq(section, "services"))
		return name;
	return *name ? jaco_arena_printf(arena, "%s.%s", section, name) : NULL;
}

static void env_api_find_users(struct jaco_values *values, const struct wire_variables *table,
			       struct jaco_strmap *names)
{
	struct jaco_arena *arena = values->arena;
	jaco_auto(jaco_values) struct jaco_values none = jaco_variables_open(NULL, arena);

	for (size_t i = 0; i < table->uses.n; i++) {
		const struct wire_variable_use *use = &table->uses.v[i];
		struct jaco_expansion now = jaco_variables_expand(values, use);
		struct jaco_expansion without = jaco_variables_expand(&none, use);
		const char *user = env_api_name_user(use->keys, arena);

		for (size_t k = 0; user && k < now.names.n; k++) {
			struct env_api_name *name = env_api_get_name(names, now.names.v[k], arena);

			if (name->users.n < USERS_MAX)
				wire_strs_add(&name->users, user, arena);
			name->is_required |= without.blank || without.error || use->bare;
		}
	}
}

/* Returns what the caller gets of @variable. */
static struct wire_variable env_api_describe(const struct jaco_call *call,
					     struct jaco_values *values, struct jaco_strmap *names,
					     const struct wire_variable *variable)
{
	const struct env_api_name *name = env_api_get_name(names, variable->name, call->arena);

	return (struct wire_variable){
		.name = variable->name,
		.origin = variable->origin,
		.text = call->read_only || !strchr(variable->text, '$') ? NULL : variable->text,
		.value = call->read_only ? NULL : jaco_variables_evaluate(values, variable).text,
		.file = variable->file,
		.passed = variable->passed,
		.project = variable->project,
		.required = name->is_required,
		.author = variable->author,
		.time = variable->time,
		.users = name->users};
}

/* The lines that the env files have lost, and that would take effect again. */
static void env_api_add_removed(const struct wire_variables *table, struct wire_variables *answer,
				struct jaco_arena *arena)
{
	jaco_auto(jaco_strmap) struct jaco_strmap used = jaco_variables_list_used(table, arena);
	size_t n = 0;

	for (size_t i = 0; i < table->list.n && n < REMOVED_MAX; i++) {
		const struct wire_variable *one = &table->list.v[i];

		n += !one->text;
		if (!one->text && authors_is_read(table, &used, one))
			*JACO_ARENA_APPEND(arena, answer->spare.v,
					   answer->spare.n) = (struct wire_variable){
				.name = one->name, .origin = one->origin, .file = one->file};
	}
}

static int env_api_answer(struct jaco_call *call, const struct wire_variables *table,
			  struct wire_bin pushed, struct jaco_err *err)
{
	jaco_auto(jaco_values) struct jaco_values values = jaco_variables_open(table, call->arena);
	jaco_auto(jaco_strmap) struct jaco_strmap names = JACO_STRMAP_INIT;
	struct wire_variables answer = {.open = table->open,
					.built = table->built,
					.applied = table->applied,
					.complete = table->complete};

	env_api_find_users(&values, table, &names);
	for (size_t i = 0; i < table->list.n; i++)
		if (table->list.v[i].text && table->list.v[i].origin != JACO_ORIGIN_BUILTIN)
			*JACO_ARENA_APPEND(call->arena, answer.list.v, answer.list.n) =
				env_api_describe(call, &values, &names, &table->list.v[i]);
	env_api_add_removed(table, &answer, call->arena);
	if (!call->read_only)
		answer.pushed = pushed;
	return decision_reply(call, raftd_env_get, &answer, err);
}

int deployd_on_env_get(struct deployd *deployd, struct jaco_call *call,
		       const struct wire_deployment_ref *req, struct jaco_err *err)
{
	const struct wire_revision *current;
	struct wire_variables table;
	struct wire_variable *all;
	struct env env;
	size_t n = 0;
	const struct api_facts *facts =
		env_api_read(deployd, call, req->deployment, &env, &current, err);

	if (!facts || masked_open(facts->seal_key, req->deployment, &wire_variables_desc,
				  current ? current->variables : (struct wire_bin){.n = 0},
				  call->arena, &table, err) < 0)
		return jaco_err_pass(err);
	all = jaco_arena_alloc_n(call->arena, env.record.list.n + table.list.n + 1, sizeof(*all));
	for (size_t i = 0; i < env.record.list.n; i++)
		all[n++] = env.record.list.v[i];
	for (size_t i = 0; i < table.list.n; i++)
		if (table.list.v[i].origin != JACO_ORIGIN_SET)
			all[n++] = table.list.v[i];
	table.list.v = all;
	table.list.n = n;
	return env_api_answer(call, &table, env.record.pushed, err);
}
