/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/variables/variables.h"

#include <string.h>

#include "daemons/deployd/admission/data/original.h"
#include "daemons/deployd/admission/rollback.h"
#include "daemons/deployd/admission/routes/override.h"
#include "daemons/deployd/admission/variables/authors.h"
#include "daemons/deployd/admission/variables/carry.h"
#include "daemons/deployd/admission/variables/logins.h"
#include "daemons/deployd/admission/variables/variables_copy.h"
#include "libjaco/api/masked.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/advice.h"
#include "libjaco/model/manifest/variables/interpolate.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/provenance.h"

#define GUESSED_MIN 12    /* bytes of a value that is masked even where no use is known */
#define RECORD_REST 65536 /* of a revision, beside its documents and variables */

struct filling {
	struct apply *apply;
	struct jaco_arena *arena;
	struct wire_variables *table;     /* of the new revision */
	struct wire_variables base;       /* of the revision that the files may be a copy of */
	struct jaco_scalars scalars, old; /* of the files, and of the current revision */
	struct jaco_strmap masks;         /* by path */
	struct jaco_strmap taken;         /* paths that have a use */
	struct wire_strs switches;        /* names that the switches of routes use */
	bool is_switched;                 /* jaco.yaml has changed */
};

static void variables_cleanup(struct filling *filling)
{
	jaco_strmap_fini(&filling->masks);
	jaco_strmap_fini(&filling->taken);
}

static struct jaco_scalars variables_list_all(const struct documents *files,
					      struct jaco_arena *arena)
{
	return jaco_variables_list_all(files->jaco_tree, files->compose_tree, arena);
}

/* --- what was stored --- */

/* The revision whose files the apply has, or may have copied; NULL: none. */
static const struct wire_revision *variables_find_base(const struct apply *apply)
{
	const char *other = apply->req->secrets_of;
	const struct wire_deployment *copied =
		other ? jaco_keys_find_deployment(apply->facts->view, other) : NULL;

	if (apply->cause->restored)
		return apply->cause->restored;
	if (apply->cause->upgrade)
		return deploy_find_revision(apply->facts, apply->old.name, JACO_REVISION_STAGED);
	if (copied)
		return deploy_find_revision(apply->facts, other, copied->revision);
	return apply->old_text.deployment ? &apply->old_text : NULL;
}

/* A scalar that still has the mask of @base gets its text again. */
static int variables_reveal(struct filling *filling, const struct wire_revision *base,
			    struct jaco_err *err)
{
	struct documents files;
	struct jaco_scalars real;
	struct wire_masked masks;

	if (base->masked.n == 0)
		return 0;
	files = documents_parse_revision(base, filling->arena);
	if (masked_reveal(filling->apply->facts->seal_key, base, &files, &masks, err) < 0)
		return jaco_err_pass(err);
	real = jaco_variables_list_scalars(files.compose_tree, filling->arena);
	for (size_t i = 0; i < masks.texts.n; i++) {
		const struct wire_variable_use *mask = &masks.texts.v[i];
		struct jaco_yaml_node *node =
			jaco_variables_find_scalar(&filling->scalars, mask->keys);

		if (!node || !jaco_str_eq(node->text, mask->text))
			continue;
		*node = *jaco_yaml_new_text(filling->arena,
					    jaco_variables_find_scalar(&real, mask->keys)->text,
					    node->pos);
		jaco_strmap_put(&filling->masks, mask->keys, (void *)mask->text);
		filling->apply->files.is_edited = true;
	}
	return 0;
}

/* Rule 1 for a revision of an older version: the uses of the current one are the best guess. */
static bool variables_lacks_uses(const struct apply *apply)
{
	return apply->cause->restored && apply->cause->restored->variables.n == 0;
}

/* A copy of a database needs its password, but gets none of the other deployment's variables. */
static int variables_read(struct filling *filling, struct jaco_err *err)
{
	struct apply *apply = filling->apply;
	const struct wire_revision *base = variables_find_base(apply);
	const char *name = apply->files.deployment;
	const uint8_t *key = apply->facts->seal_key;
	const char *original = apply_find_current(apply)
				       ? NULL
				       : original_find_any(apply->req, &apply->files, NULL);

	if (env_read(apply->facts, name, &apply->env, err) < 0 ||
	    (original && override_inherit(apply->facts, original, &apply->env, err) < 0) ||
	    masked_open(key, name, &wire_variables_desc, apply->old_text.variables, apply->arena,
			&apply->old_variables, err) < 0 ||
	    (base && variables_reveal(filling, base, err) < 0))
		return jaco_err_pass(err);
	if (!base || !jaco_str_eq(base->deployment, name))
		return 0;
	return masked_open(key, name, &wire_variables_desc, base->variables, apply->arena,
			   &filling->base, err);
}

/* Rule 2.  @then is a copy of the target's compose document. */
static int variables_roll_back(struct filling *filling, struct jaco_yaml_node *then,
			       struct jaco_err *err)
{
	struct apply *apply = filling->apply;
	bool lacks_uses = variables_lacks_uses(apply);

	if (rollback_decide(apply, then, &filling->base,
			    lacks_uses ? &apply->old_variables : &filling->base, err) < 0)
		return jaco_err_pass(err);
	filling->scalars = variables_list_all(&apply->files, apply->arena);
	if (lacks_uses && apply->env.record.list.n > 0) {
		filling->base = apply->old_variables;
		filling->base.complete = false;
	}
	return 0;
}

/* --- the table --- */

/* Whoever applies next might mount or read what the value names. */
static int variables_check_rights(const struct apply *apply, const struct wire_env_set *req,
				  struct jaco_err *err)
{
	for (size_t i = 0; i < req->set.n && apply->call->scope && !apply->call->allow_privileged;
	     i++)
		if (wire_strs_has(&apply->old_variables.applied, req->set.v[i].key) &&
		    !jaco_str_starts(req->set.v[i].key, "COMPOSE_"))
			return jaco_err_set(err, JACO_PERMISSION_DENIED,
					    "the token of %s may not set %s, which chooses mounts, "
					    "networks or domains. Change it in .env, and apply",
					    apply->call->identity, req->set.v[i].key);
	return 0;
}

static int variables_check_services(const struct apply *apply, const struct wire_env_set *req,
				    struct jaco_err *err)
{
	const struct jaco_yaml_node *all = jaco_yaml_get(apply->files.compose_tree, "services");

	for (size_t i = 0; i < req->set.n; i++) {
		const char *service = jaco_variables_find_service(req->set.v[i].key, apply->arena);

		if (service && !jaco_yaml_get(all, service))
			return jaco_err_set(err, JACO_UNKNOWN_SERVICE, "%s has no service %.63s",
					    apply->files.deployment, service);
	}
	return 0;
}

/* The command would succeed, and a leaked key would stay in use. */
static int variables_check_known(const struct apply *apply, const struct wire_env_set *req,
				 struct jaco_err *err)
{
	const struct wire_variables *old = &apply->old_variables;
	jaco_auto(jaco_strmap) struct jaco_strmap used =
		jaco_variables_list_used(old, apply->arena);

	for (size_t i = 0; !old->complete && !req->confirmed && i < req->set.n; i++) {
		const char *name = req->set.v[i].key;

		if (old->open.n > 0 || strchr(name, '/') || jaco_strmap_find(&used, name))
			continue;
		jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"nothing was changed: no container would get %.100s. An older version "
			"or a script has applied %s, so the uses of its variables are not known",
			name, apply->old.name);
		jaco_err_detail(err, "hint",
				"run jaco apply once in the project, and repeat this. To save the "
				"value for that apply, add --yes");
		return jaco_err_pass(err);
	}
	return 0;
}

static int variables_change_env(struct filling *filling, struct jaco_err *err)
{
	struct apply *apply = filling->apply;

	if (!apply->cause->env)
		return 0;
	if (variables_check_rights(apply, apply->cause->env, err) < 0 ||
	    variables_check_services(apply, apply->cause->env, err) < 0 ||
	    variables_check_known(apply, apply->cause->env, err) < 0)
		return jaco_err_pass(err);
	return env_change(&apply->env, apply->facts, apply->cause->env,
			  jaco_provenance_name_person(apply->provenance, filling->arena), err);
}

/* Does a value that was set end the --set of an earlier apply, which @variable is from? */
static bool variables_is_replaced(const struct apply *apply, const struct wire_variable *variable)
{
	const struct wire_env_set *req = apply->cause->env;

	return variable->origin == JACO_ORIGIN_OPTION &&
	       (wire_strs_has(&apply->rollback.kept, variable->name) ||
		(req && wire_dict_get(&req->set, variable->name)));
}

/* Files that come without their variables may have been made from other values. */
static bool variables_is_complete(const struct filling *filling)
{
	const struct apply *apply = filling->apply;
	const struct wire_variables *sent = apply->req->variables;

	if (sent && (!sent->partial || !apply->old_text.deployment))
		return true;
	return filling->base.complete &&
	       (sent || !apply->cause->is_by_user || apply->req->volumes.n > 0);
}

/* Give @table the entries of the current files for the names that a rollback keeps. */
static void variables_keep_names(const struct apply *apply, struct wire_variables *table)
{
	const struct wire_strs *names = &apply->rollback.names;
	const struct wire_variables *old = &apply->old_variables;
	struct wire_variables kept = {.has = 0};

	for (size_t i = 0; i < table->list.n + old->list.n; i++) {
		bool is_old = i >= table->list.n;
		const struct wire_variable *one =
			is_old ? &old->list.v[i - table->list.n] : &table->list.v[i];

		if (wire_strs_has(names, one->name) == is_old && one->origin != JACO_ORIGIN_SET)
			*JACO_ARENA_APPEND(apply->arena, kept.list.v, kept.list.n) = *one;
	}
	table->list = kept.list;
}

static void variables_make_table(struct filling *filling)
{
	struct apply *apply = filling->apply;
	const struct wire_variables *sent = apply->req->variables, *set = &apply->env.record;
	struct wire_variables *table = filling->table;
	struct authors authors = {&filling->base,
				  jaco_provenance_name_person(apply->provenance, filling->arena),
				  apply->facts->now_ms, filling->arena};
	struct wire_variable *all;

	*table = sent ? *sent : (struct wire_variables){.partial = true};
	apply->undone = authors_update(&authors, table);
	*table = (struct wire_variables){
		.list = table->list,
		.open = table->partial ? filling->base.open : table->open,
		.built = table->partial ? filling->base.built : table->built,
		.applied = table->partial ? filling->base.applied : table->applied,
		.complete = variables_is_complete(filling)};
	for (size_t i = 0; i < table->list.n; i++)
		if (variables_is_replaced(apply, &table->list.v[i]))
			table->list.v[i].origin = JACO_ORIGIN_SHELL;
	if (apply->rollback.names.n > 0)
		variables_keep_names(apply, table);
	all = jaco_arena_alloc_n(filling->arena, table->list.n + set->list.n + 1, sizeof(*all));
	for (size_t i = 0; i < table->list.n; i++)
		all[i] = table->list.v[i];
	for (size_t i = 0; i < set->list.n; i++)
		all[table->list.n++] = set->list.v[i];
	table->list.v = all;
}

/* --- the uses --- */

static void variables_add_use(struct filling *filling, struct wire_variable_use use)
{
	struct wire_variables *table = filling->table;

	if (!use.keys || jaco_strmap_find(&filling->taken, use.keys) ||
	    !jaco_variables_find_scalar(&filling->scalars, use.keys))
		return;
	jaco_strmap_put(&filling->taken, use.keys, filling);
	*JACO_ARENA_APPEND(filling->arena, table->uses.v, table->uses.n) = use;
}

/* Without its own uses, a rollback cannot know what its target had in place of a variable. */
static bool variables_is_dropped(const struct apply *apply, const char *path)
{
	return rollback_keeps_path(apply, path) ||
	       (variables_lacks_uses(apply) &&
		jaco_str_eq(jaco_variables_get_part(path, 2, apply->arena), "image"));
}

/* A service that is kept must not change, although the variables of the request may have. */
static void variables_gather_uses(struct filling *filling, struct jaco_values *values)
{
	const struct apply *apply = filling->apply;
	const struct wire_variables *sent = apply->req->variables;
	jaco_auto(jaco_values) struct jaco_values base =
		jaco_variables_open(&filling->base, filling->arena);

	for (size_t i = 0; sent && i < sent->uses.n; i++)
		variables_add_use(filling, sent->uses.v[i]);
	for (size_t i = 0; apply->rollback.paths.n > 0 && i < apply->old_variables.uses.n; i++)
		if (rollback_keeps_path(apply, apply->old_variables.uses.v[i].keys))
			variables_add_use(filling, apply->old_variables.uses.v[i]);
	for (size_t i = 0; i < filling->base.uses.n; i++) {
		const struct wire_variable_use *old = &filling->base.uses.v[i];
		struct jaco_yaml_node *node =
			jaco_variables_find_scalar(&filling->scalars, old->keys);
		struct wire_variable_use use = {.keys = NULL};

		if (variables_is_dropped(apply, old->keys))
			continue;
		if (node && (!sent || sent->partial))
			use = carry_use(&base, old, node);
		else if (node && wire_strs_has(&sent->kept, jaco_variables_get_part(
								    old->keys, 1, filling->arena)))
			use = carry_use(values, old, node);
		variables_add_use(filling, use);
	}
}

static struct jaco_yaml_node *variables_find_environment(const struct filling *filling,
							 const char *service)
{
	const struct jaco_yaml_node *root = filling->apply->files.compose_tree;

	return jaco_yaml_get(jaco_yaml_get(jaco_yaml_get(root, "services"), service),
			     "environment");
}

/* Give the environment of the service @name the variable @key, unless it has a use there.  @file is
 * for a new scalar.  With @overrides, one of the files gets a use too, which keeps its text. */
static void variables_pass(struct filling *filling, const char *name, const char *key,
			   const char *file, bool overrides)
{
	struct documents *files = &filling->apply->files;
	struct jaco_yaml_node *service =
		jaco_yaml_get(jaco_yaml_get(files->compose_tree, "services"), name);
	struct jaco_yaml_node *map = variables_find_environment(filling, name);
	struct wire_variable_use use = {
		.keys = jaco_variables_make_path(name, key, filling->arena)};
	const struct jaco_yaml_node *own = jaco_variables_find_scalar(&filling->scalars, use.keys);
	struct wire_variables *table = filling->table;

	if (!service || service->kind != JACO_YAML_MAP || (own && !overrides) ||
	    jaco_strmap_find(&filling->taken, use.keys))
		return;
	if (jaco_yaml_is_null(map)) {
		map = jaco_yaml_new(filling->arena, JACO_YAML_MAP, service->pos);
		jaco_yaml_set(filling->arena, service, "environment", service->pos, map);
	}
	if (map->kind != JACO_YAML_MAP)
		return;
	if (!own) {
		jaco_yaml_append_text(filling->arena, map, key, map->pos, "");
		use.file = file;
	} else if (!jaco_yaml_is_null(own)) {
		use.text = jaco_interpolate_escape(filling->arena, own->text);
	}
	jaco_strmap_put(&filling->taken, use.keys, filling);
	*JACO_ARENA_APPEND(filling->arena, table->uses.v, table->uses.n) = use;
	files->is_edited = true;
}

static void variables_list_switches(struct filling *filling, struct jaco_values *values)
{
	for (size_t i = 0; i < filling->table->uses.n; i++) {
		const struct wire_variable_use *use = &filling->table->uses.v[i];
		struct wire_strs names = {.n = 0};

		if (jaco_str_starts(use->keys, JACO_SWITCHES))
			names = jaco_variables_expand(values, use).names;
		for (size_t k = 0; k < names.n; k++)
			wire_strs_add(&filling->switches, names.v[k], filling->arena);
	}
}

/* As if the project's .env had a line for each variable that was set for all services.  But the
 * switch of a route must not replace containers. */
static void variables_extend(struct filling *filling, const char *name)
{
	const struct wire_strs *open = &filling->table->open;
	const char *service = jaco_variables_find_service(name, filling->arena);

	if (service)
		variables_pass(filling, service, name + strlen(service) + 1,
			       wire_strs_has(open, service) ? ".env" : NULL, true);
	if (service || wire_strs_has(&filling->switches, name))
		return;
	for (size_t i = 0; i < open->n; i++)
		variables_pass(filling, open->v[i], name, ".env", false);
}

/* --- the scalars --- */

static int variables_refuse_blank(const struct filling *filling, const char *name, const char *path,
				  struct jaco_err *err)
{
	return jaco_err_set(
		err, JACO_VALIDATION_FAILED,
		"%.100s is not set, so %.63s would lose its value. Apply with the "
		"whole env file, or run: jaco env set %s %.100s%s. To empty it, add --set %.100s=",
		name, jaco_variables_get_part(path, 1, filling->arena),
		filling->apply->files.deployment, name,
		filling->apply->old_variables.complete ? "" : " --yes", name);
}

static bool variables_is_secret(const char *name)
{
	return strcasestr(name, "PASSW") || strcasestr(name, "SECRET");
}

/* Is @name unset by mistake?  A .env that lacks other names may have dropped them on purpose. */
static bool variables_is_missed(const struct filling *filling, const struct jaco_values *values,
				const char *name)
{
	bool was_known = jaco_variables_find(values, &(struct wire_variable){.name = name});

	if (filling->apply->req->variables->lacks_file)
		return was_known || !filling->base.complete;
	return was_known && variables_is_secret(name);
}

/* Rules 3 and 4.  Returns 1 if @use still has a scalar. */
static int variables_fill_one(struct filling *filling, struct jaco_values *values,
			      const struct wire_variable_use *use, struct jaco_err *err)
{
	struct apply *apply = filling->apply;
	const struct wire_variables *sent = apply->req->variables;
	struct jaco_yaml_node *node = jaco_variables_find_scalar(&filling->scalars, use->keys);
	const struct jaco_yaml_node *old = jaco_variables_find_scalar(&filling->old, use->keys);
	struct jaco_expansion now = jaco_variables_expand(values, use);
	bool is_same = old && jaco_variables_is_current(&now, old);

	if (!node)
		return 0;
	if (now.error)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s", now.error);
	if (logins_check_use(apply, values, use, &now, err) < 0)
		return jaco_err_pass(err);
	if (now.blank && sent && old && !is_same && !jaco_yaml_is_null(old) &&
	    variables_is_missed(filling, values, now.blank))
		return variables_refuse_blank(filling, now.blank, use->keys, err);
	if (now.blank && apply->cause->restored && !apply->cause->undoes && !is_same &&
	    !jaco_variables_is_current(&now, node))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"revision %llu needs %.100s, which is no longer set. Run `jaco env "
			"set %s %.100s --from %llu`, and then: jaco rollback %s --to %llu",
			(unsigned long long)apply->cause->restored->number, now.blank,
			apply->files.deployment, now.blank,
			(unsigned long long)apply->cause->restored->number, apply->files.deployment,
			(unsigned long long)apply->cause->restored->number);
	if (apply->call->read_only && !is_same)
		return 1;
	(void)jaco_strmap_remove(&filling->masks, use->keys);
	if (!jaco_str_eq(now.text, now.mask))
		jaco_strmap_put(&filling->masks, use->keys, (void *)now.mask);
	if (jaco_variables_is_current(&now, node))
		return 1;
	if (jaco_str_starts(use->keys, JACO_SWITCHES))
		filling->is_switched = true;
	else
		apply->files.is_edited = true;
	*node = *jaco_yaml_new_text(filling->arena, now.text ? now.text : "", node->pos);
	node->is_plain = !now.text;
	if (now.text || use->bare)
		return 1;
	(void)jaco_yaml_remove(
		variables_find_environment(filling,
					   jaco_variables_get_part(use->keys, 1, filling->arena)),
		jaco_variables_get_part(use->keys, 3, filling->arena));
	return 0;
}

/* The command fills values into more places than it can describe, such as included projects. */
static const char *variables_guess_mask(const struct filling *filling, struct jaco_values *values,
					const char *text)
{
	const struct wire_variables *set = &filling->apply->env.record;

	for (size_t i = 0; i < set->list.n && strlen(text) >= GUESSED_MIN; i++) {
		const struct wire_variable *one = &set->list.v[i];
		const char *value = strlen(one->text) >= GUESSED_MIN
					    ? jaco_variables_evaluate(values, one).text
					    : NULL;
		const char *at = value ? strstr(text, value) : NULL;

		if (at)
			return jaco_arena_printf(filling->arena, "%.*s${%s}%s", (int)(at - text),
						 text, one->name, at + strlen(value));
	}
	return NULL;
}

static void variables_list_masks(struct filling *filling, struct jaco_values *values)
{
	struct wire_masked *masks = &filling->apply->masks;

	for (size_t i = 0; i < filling->scalars.n; i++) {
		const struct jaco_scalar *one = &filling->scalars.v[i];
		const char *mask = jaco_strmap_find(&filling->masks, one->path);

		if (!mask && !jaco_strmap_find(&filling->taken, one->path))
			mask = variables_guess_mask(filling, values, one->node->text);
		if (mask && masked_is_possible(one->path, one->node->text, filling->arena))
			*JACO_ARENA_APPEND(filling->arena, masks->texts.v, masks->texts.n) =
				(struct wire_variable_use){.keys = one->path, .text = mask};
	}
}

/* Where the files have another value than the one that was set. */
static void variables_list_kept(struct filling *filling, struct jaco_values *values)
{
	struct apply *apply = filling->apply;

	for (size_t i = 0; i < filling->table->list.n; i++) {
		const struct wire_variable *own = &filling->table->list.v[i];
		const struct wire_variable *set = jaco_variables_find_set(values, own->name);

		if (set && own->text && own->origin != JACO_ORIGIN_OPTION &&
		    !wire_dict_get(&apply->kept_variables, own->name) &&
		    !jaco_str_eq(jaco_variables_evaluate(values, own).text,
				 jaco_variables_evaluate(values, set).text))
			wire_dict_add(&apply->kept_variables, own->name, set->author,
				      filling->arena);
	}
}

/* The same for a value that was set for one service. */
static void variables_list_overridden(struct filling *filling, struct jaco_values *values,
				      const struct wire_variable *set)
{
	const char *service = jaco_variables_find_service(set->name, filling->arena);
	const struct wire_variables *table = filling->table;
	const struct wire_variable_use *use;
	struct wire_variable_use elsewhere;
	struct jaco_expansion own;
	const char *name, *path;

	if (!service)
		return;
	name = set->name + strlen(service) + 1;
	path = jaco_variables_make_path(service, name, filling->arena);
	use = JACO_FIND(table->uses.v, table->uses.n, .keys, path);
	if (!use)
		return;
	elsewhere = *use;
	elsewhere.keys = name;
	own = jaco_variables_expand(values, &elsewhere);
	if (own.text && jaco_str_eq(own.text, own.mask) &&
	    !jaco_str_eq(own.text, jaco_variables_expand(values, use).text))
		wire_dict_add(&filling->apply->kept_variables, set->name, set->author,
			      filling->arena);
}

static int variables_fill_all(struct filling *filling, struct jaco_err *err)
{
	struct apply *apply = filling->apply;
	struct wire_variables *table = filling->table;
	jaco_auto(jaco_values) struct jaco_values values =
		jaco_variables_open(table, filling->arena);
	size_t n = 0;

	variables_gather_uses(filling, &values);
	variables_list_switches(filling, &values);
	for (size_t i = 0; i < apply->env.record.list.n; i++)
		variables_extend(filling, apply->env.record.list.v[i].name);
	if (apply->env.record.list.n > 0)
		filling->scalars = variables_list_all(&apply->files, filling->arena);
	for (size_t i = 0; i < table->uses.n; i++) {
		int rc = variables_fill_one(filling, &values, &table->uses.v[i], err);

		if (rc < 0)
			return rc;
		table->uses.v[n] = table->uses.v[i];
		n += (size_t)rc;
	}
	table->uses.n = n;
	variables_list_masks(filling, &values);
	if (apply->req->variables && !apply->req->variables->lacks_file)
		variables_list_kept(filling, &values);
	for (size_t i = 0; apply->req->variables && i < apply->env.record.list.n; i++)
		variables_list_overridden(filling, &values, &apply->env.record.list.v[i]);
	if (filling->is_switched)
		documents_write_jaco(&apply->files);
	/* this drops the user's own x- sections, whose anchors may have values too */
	apply->files.is_edited |= apply->masks.texts.n > 0;
	return 0;
}

/* The hashes of a restored revision do not hold for services whose values have changed since. */
static void variables_list_refilled(struct apply *apply, struct jaco_yaml_node *before)
{
	struct documents files = apply->files;
	const struct jaco_manifest *then, *now;
	struct jaco_findings findings;

	files.compose_tree = before;
	if (documents_resolve(&files, &findings, &then, &JACO_ERR_INIT) < 0 ||
	    documents_resolve(&apply->files, &findings, &now, &JACO_ERR_INIT) < 0)
		return;
	for (size_t i = 0; i < now->n_services; i++) {
		const struct jaco_service *old = jaco_manifest_service(then, now->services[i].name);

		if (!old || !jaco_str_eq(old->spec_hash, now->services[i].spec_hash))
			wire_strs_add(&apply->refilled, now->services[i].name, apply->arena);
	}
}

int variables_fill(struct apply *apply, struct jaco_err *err)
{
	__attribute__((cleanup(variables_cleanup))) struct filling filling = {
		.apply = apply, .arena = apply->arena, .table = &apply->variables};
	struct jaco_yaml_node *before = NULL;

	filling.scalars = variables_list_all(&apply->files, apply->arena);
	filling.old = variables_list_all(&apply->old_files, apply->arena);
	if (variables_read(&filling, err) < 0 || variables_change_env(&filling, err) < 0)
		return jaco_err_pass(err);
	if (apply->cause->restored && apply->files.compose_tree) {
		before = jaco_yaml_copy(apply->arena, apply->files.compose_tree);
		if (variables_roll_back(&filling, before, err) < 0)
			return jaco_err_pass(err);
	}
	variables_make_table(&filling);
	if (variables_fill_all(&filling, err) < 0 || authors_check_undone(apply, err) < 0 ||
	    variables_copy_check(apply, err) < 0)
		return jaco_err_pass(err);
	if (before && apply->env.record.list.n + filling.base.list.n + apply->rollback.paths.n > 0)
		variables_list_refilled(apply, before);
	return 0;
}

/* --- lines that an env_file has lost --- */

/* Does the image of the database @now read @name, and get no other password in its place? */
static bool variables_is_needed(const struct jaco_service *before, const struct jaco_service *now,
				const char *name)
{
	static const char *const prefixes[] = {"POSTGRES", "MYSQL_", "MARIADB_", "MONGO", "REDIS_"};
	bool is_read = false;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(prefixes); i++)
		is_read |= jaco_str_starts(name, prefixes[i]);
	for (size_t i = 0; is_read && i < now->environment.n; i++) {
		const char *other = now->environment.items[i].key;

		if (strstr(other, "PASSW") && !jaco_pairs_get(&before->environment, other))
			return false;
	}
	return is_read && jaco_recipe_find(now);
}

/* Nothing in the files names such a variable, so any other may have become obsolete. */
static int variables_check_dropped(struct apply *apply, struct jaco_err *err)
{
	const struct wire_variables *old = &apply->old_variables, *sent = apply->req->variables;
	struct wire_strs warned = {.n = 0};

	for (size_t i = 0; sent && !sent->partial && apply->old_manifest && i < old->uses.n; i++) {
		const struct wire_variable_use *use = &old->uses.v[i];
		const char *service = jaco_variables_get_part(use->keys, 1, apply->arena);
		const char *name = jaco_variables_get_part(use->keys, 3, apply->arena), *value;
		const struct jaco_service *now = jaco_manifest_service(apply->manifest, service);
		const struct jaco_service *before =
			jaco_manifest_service(apply->old_manifest, service);
		const char *text;

		if (!use->file || !before || !now || !variables_is_secret(name))
			continue;
		value = jaco_pairs_get(&before->environment, name);
		if (!value || !*value || jaco_pairs_get(&now->environment, name) ||
		    JACO_FIND(sent->list.v, sent->list.n, .name, name))
			continue;
		text = jaco_arena_printf(apply->arena, "%s no longer gets %.100s from %.100s",
					 service, name, use->file);
		if (variables_is_needed(before, now, name))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "%s. Add the line again. To remove the password, first "
					    "apply --yes with the line %.100s=",
					    text, name);
		if (!wire_strs_has(&warned, name))
			jaco_advice_add(&apply->findings, now->pos, "env_file",
					"if it still needs the value, add the line again", text);
		wire_strs_add(&warned, name, apply->arena);
	}
	return 0;
}

/* A stored revision may have a larger value, in a service that it does not run. */
int variables_check(struct apply *apply, struct jaco_err *err)
{
	if (apply->cause->is_by_user || apply->cause->env)
		jaco_variables_check_sizes(apply->manifest, apply->files.compose_tree, NULL,
					   &apply->findings);
	return variables_check_dropped(apply, err);
}

/* --- the revision --- */

int variables_mask(struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest;
	struct jaco_findings findings;

	if (apply->masks.texts.n == 0)
		return 0;
	masked_swap(&apply->masks, &apply->files);
	if (documents_resolve(&apply->files, &findings, &manifest, err) < 0)
		return jaco_err_wrap(err, "the files are valid only with the values that were set");
	return masked_seal(apply->facts->seal_key, apply->files.deployment, &wire_masked_desc,
			   &apply->masks, apply->arena, &apply->masked, err);
}

void variables_describe(struct apply *apply, struct wire_applied *plan)
{
	plan->kept_variables = apply->kept_variables;
	if (plan->changed)
		plan->undone = apply->undone;
}

struct wire_bin variables_seal(const struct apply *apply, bool is_kept)
{
	size_t used = apply->files.jaco.n + apply->stored.n + apply->masked.n + RECORD_REST;
	struct wire_variables table = apply->variables;
	struct wire_bin sealed;

	table.changed = is_kept             ? apply->old_variables.changed
			: apply->cause->env ? env_list_names(apply->cause->env, apply->arena)
					    : apply->rollback.changed;
	table.spare = is_kept ? apply->old_variables.spare : apply->rollback.suspected.spare;
	if ((table.list.n == 0 && !table.complete) ||
	    masked_seal(apply->facts->seal_key, apply->files.deployment, &wire_variables_desc,
			&table, apply->arena, &sealed, &JACO_ERR_INIT) < 0 ||
	    sealed.n > JACO_DOCUMENT_MAX || used + sealed.n > JACO_VALUE_MAX)
		return (struct wire_bin){.n = 0};
	return sealed;
}
