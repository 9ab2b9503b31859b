/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/variables/env.h"

#include <string.h>

#include "libjaco/api/masked.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/variables/interpolate.h"
#include "libjaco/rules/variables.h"

#define RECORD_MAX  65536 /* of sealed.data */
#define NAMES_SHOWN 3

static const char *env_key(const char *deployment, struct jaco_arena *arena)
{
	return jaco_keys_variables(arena, deployment);
}

/* A seal covers the name of its message, and this record has always had that of variables. */
static struct jaco_desc env_describe_record(void)
{
	struct jaco_desc desc = wire_env_record_desc;

	desc.name = wire_variables_desc.name;
	return desc;
}

/* Release 0.2.0 keeps both overrides as uses with the names of rules/variables.h.  When it rewrites
 * the record, it drops the field overrides. */
static struct wire_overrides env_read_older(const struct wire_env_record *record,
					    struct jaco_arena *arena)
{
	const struct wire_variable_use *login =
		JACO_FIND(record->uses.v, record->uses.n, .keys, JACO_OVERRIDE_LOGIN);
	const char *colon = login && login->text ? strchr(login->text, ':') : NULL;

	return (struct wire_overrides){
		.maintenance = JACO_FIND(record->uses.v, record->uses.n, .keys,
					 JACO_OVERRIDE_MAINTENANCE) != NULL,
		.user = colon ? jaco_arena_strndup(arena, login->text,
						   (size_t)(colon - login->text))
			      : NULL,
		.password_hash = colon ? colon + 1 : NULL};
}

/* Without that form, the first apply after a downgrade would open the site. */
static void env_add_older(struct wire_env_record *record, const struct wire_overrides *overrides,
			  struct jaco_arena *arena)
{
	if (overrides->maintenance)
		*JACO_ARENA_APPEND(arena, record->uses.v, record->uses.n) =
			(struct wire_variable_use){.keys = JACO_OVERRIDE_MAINTENANCE, .text = "on"};
	if (overrides->user)
		*JACO_ARENA_APPEND(arena, record->uses.v, record->uses.n) =
			(struct wire_variable_use){
				.keys = JACO_OVERRIDE_LOGIN,
				.text = jaco_arena_printf(arena, "%s:%s", overrides->user,
							  overrides->password_hash)};
}

int env_read(const struct api_facts *facts, const char *deployment, struct env *out,
	     struct jaco_err *err)
{
	const char *key = env_key(deployment, facts->arena);
	const struct wire_sealed *sealed = jaco_view_get(facts->view, key);
	struct jaco_desc desc = env_describe_record();
	struct wire_env_record stored;

	*out = (struct env){deployment, .version = api_facts_get_version(facts, key)};
	if (!sealed)
		return 0;
	if (masked_open(facts->seal_key, deployment, &desc, sealed->data, facts->arena, &stored,
			err) < 0)
		return jaco_err_pass(err);
	out->record = (struct wire_variables){.list = {stored.list.v, stored.list.n},
					      .pushed = stored.pushed};
	out->overrides =
		stored.overrides ? *stored.overrides : env_read_older(&stored, facts->arena);
	return 0;
}

bool env_has_overrides(const struct env *env)
{
	return env->overrides.maintenance || env->overrides.user || env->overrides.stays_open;
}

static int env_seal(const struct api_facts *facts, const struct env *env, struct jaco_arena *arena,
		    struct wire_bin *out, struct jaco_err *err)
{
	struct wire_env_record record = {.list = {env->record.list.v, env->record.list.n},
					 .pushed = env->record.pushed};
	struct wire_overrides overrides = env->overrides;
	struct jaco_desc desc = env_describe_record();

	record.overrides = env_has_overrides(env) ? &overrides : NULL;
	env_add_older(&record, &overrides, arena);
	return masked_seal(facts->seal_key, env->deployment, &desc, &record, arena, out, err);
}

void env_replace(struct env *env, const char *name, const struct wire_variable *variable,
		 struct jaco_arena *arena)
{
	struct wire_variables *record = &env->record;
	struct wire_variable *all = JACO_FIND(record->list.v, record->list.n, .name, name);

	if (all ? variable && jaco_str_eq(all->text, variable->text) : !variable)
		return;
	env->is_changed = true;
	if (all) {
		*all = variable ? *variable : record->list.v[--record->list.n];
		return;
	}
	all = jaco_arena_alloc_n(arena, record->list.n + 1, sizeof(*all));
	for (size_t i = 0; i < record->list.n; i++)
		all[i] = record->list.v[i];
	all[record->list.n++] = *variable;
	record->list.v = all;
}

static int env_check(const struct env *env, const struct wire_env_set *req, struct jaco_err *err)
{
	for (size_t i = 0; i < req->set.n; i++)
		if (jaco_variables_check(req->set.v[i].key, req->set.v[i].value, err) < 0)
			return jaco_err_pass(err);
	for (size_t i = 0; i < req->unset.n && !req->pushed.data; i++) {
		const char *name = req->unset.v[i];

		if (jaco_variables_check(name, NULL, err) < 0)
			return jaco_err_pass(err);
		if (wire_dict_get(&req->set, name))
			return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is both set and unset",
					    name);
	}
	if (req->set.n + req->unset.n == 0 && !req->pushed.data)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "no variable is named");
	return 0;
}

int env_change(struct env *env, const struct api_facts *facts, const struct wire_env_set *req,
	       const char *person, struct jaco_err *err)
{
	struct jaco_arena *arena = facts->arena;
	struct wire_bin sealed;

	if (env_check(env, req, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < req->unset.n; i++)
		env_replace(env, req->unset.v[i], NULL, arena);
	for (size_t i = 0; i < req->set.n; i++)
		env_replace(env, req->set.v[i].key,
			    &(struct wire_variable){
				    .name = req->set.v[i].key,
				    .origin = JACO_ORIGIN_SET,
				    .text = jaco_interpolate_escape(arena, req->set.v[i].value),
				    .author = person,
				    .time = facts->now_ms},
			    arena);
	if (req->pushed.data) {
		env->record.pushed = req->pushed;
		env->is_changed = true;
	}
	if (env_seal(facts, env, arena, &sealed, err) < 0)
		return jaco_err_pass(err);
	if (sealed.n > RECORD_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "the variables that are set for %s would have %zu bytes, and "
				    "at most %d fit. Use secrets for large values",
				    env->deployment, sealed.n, RECORD_MAX);
	return 0;
}

/* A value from the files of that revision counts too, since the current files may have another. */
static const char *env_find_earlier(struct jaco_values *then, const struct wire_variables *table,
				    const char *name)
{
	const struct wire_variable *one = jaco_variables_find_set(then, name);
	const struct wire_variable *own =
		jaco_variables_find(then, &(struct wire_variable){.name = name});

	if (!one || (own && own->origin == JACO_ORIGIN_OPTION))
		one = own ? own : JACO_FIND(table->list.v, table->list.n, .name, name);
	return one && one->text ? jaco_variables_evaluate(then, one).text : NULL;
}

/* Do @those have each entry for @name that the files of @table have? */
static bool env_has_own(const struct wire_variables *table, const struct jaco_values *those,
			const char *name)
{
	for (size_t i = 0; i < table->list.n; i++) {
		const struct wire_variable *one = &table->list.v[i], *other;

		if (one->origin == JACO_ORIGIN_SET || !jaco_str_eq(one->name, name))
			continue;
		other = jaco_variables_find(those, one);
		if (!other || !jaco_str_eq(one->text, other->text))
			return false;
	}
	return true;
}

/* If the files still have the earlier value, they decide again.  Each env_file may have its own. */
int env_restore(const struct api_facts *facts, const struct wire_variables *table,
		const struct wire_variables *current, struct wire_env_set *req,
		struct jaco_err *err)
{
	jaco_auto(jaco_values) struct jaco_values then = jaco_variables_open(table, facts->arena);
	jaco_auto(jaco_values) struct jaco_values now = jaco_variables_open(current, facts->arena);
	struct env env;

	if (env_read(facts, req->deployment, &env, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < req->restore.n; i++) {
		const char *name = req->restore.v[i], *value = env_find_earlier(&then, table, name);
		bool is_set = JACO_FIND(env.record.list.v, env.record.list.n, .name, name);

		if (jaco_variables_check(name, NULL, err) < 0)
			return jaco_err_pass(err);
		if (value ? !jaco_variables_find_set(&then, name) &&
				    env_has_own(table, &now, name) &&
				    env_has_own(current, &then, name)
			  : is_set)
			wire_strs_add(&req->unset, name, facts->arena);
		else if (value && !wire_dict_get(&req->set, name))
			wire_dict_add(&req->set, name, value, facts->arena);
		else if (!value)
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"%s has no value in revision %llu of %s, and is not set now", name,
				(unsigned long long)req->from, req->deployment);
	}
	return 0;
}

struct wire_strs env_list_names(const struct wire_env_set *req, struct jaco_arena *arena)
{
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; i < req->set.n; i++)
		wire_strs_add(&names, req->set.v[i].key, arena);
	for (size_t i = 0; i < req->unset.n; i++)
		wire_strs_add(&names, req->unset.v[i], arena);
	return names;
}

const char *env_describe(const struct wire_env_set *req, struct jaco_arena *arena)
{
	size_t n = req->set.n + req->unset.n;
	const char *text = "";

	if (req->pushed.data)
		return "new .env for git push";
	for (size_t i = 0; i < JACO_MIN(n, (size_t)NAMES_SHOWN); i++)
		text = jaco_arena_printf(arena, "%s%s%.64s %s", text, i ? ", " : "",
					 i < req->set.n ? req->set.v[i].key
							: req->unset.v[i - req->set.n],
					 i < req->set.n ? "set" : "unset");
	return n > NAMES_SHOWN ? jaco_arena_printf(arena, "%s, and %zu more", text, n - NAMES_SHOWN)
			       : text;
}

void env_put(struct draft *txn, const struct api_facts *facts, const struct env *env)
{
	const char *key = env_key(env->deployment, txn->arena);
	struct wire_sealed record = {.updated = facts->now_ms};

	draft_compare(txn, key, env->version);
	if (!env->is_changed)
		return;
	if (env->record.list.n + env->record.pushed.n == 0 && !env_has_overrides(env))
		draft_delete(txn, key);
	else if (env_seal(facts, env, txn->arena, &record.data, &txn->err) == 0)
		draft_put(txn, key, &wire_sealed_desc, &record);
}

void env_audit(struct draft *txn, const struct api_facts *facts, const struct wire_env_set *req,
	       const char *identity)
{
	draft_audit_at(txn, facts->now_ms, JACO_AUDIT_APPLY, identity,
		       (const char *const[]){"deployment", req->deployment, "message",
					     env_describe(req, txn->arena), NULL});
}
