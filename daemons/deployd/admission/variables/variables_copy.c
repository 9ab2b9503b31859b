/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/variables/variables_copy.h"

#include "daemons/deployd/admission/data/original.h"
#include "daemons/deployd/admission/variables/authors.h"
#include "libjaco/api/masked.h"
#include "libjaco/api/scope.h"
#include "libjaco/base/str.h"

#define KEYS_MAX 256 /* bounds the work */

/* The variables of one revision. */
struct copy_side {
	const struct wire_variables *table;
	struct jaco_values values;
	struct jaco_strmap used;
};

static struct copy_side copy_side_open(const struct wire_variables *table, struct jaco_arena *arena)
{
	return (struct copy_side){table, jaco_variables_open(table, arena),
				  jaco_variables_list_used(table, arena)};
}

static void copy_side_cleanup(struct copy_side *side)
{
	jaco_variables_close(&side->values);
	jaco_strmap_fini(&side->used);
}

/* The value of @one if it is a key that may reach a container; else NULL. */
static const char *copy_find_key(struct copy_side *side, const struct wire_variable *one)
{
	const struct wire_variable *set = jaco_variables_find_set(&side->values, one->name);
	const char *value;

	if (!one->text || (set && set != one) || !jaco_strmap_find(&side->used, one->name))
		return NULL;
	value = jaco_variables_evaluate(&side->values, one).text;
	return value && jaco_variables_is_key(one->name, value) ? value : NULL;
}

/* The entry through which @original has @value for @name, or NULL. */
static const struct wire_variable *copy_find_same(struct copy_side *original, const char *name,
						  const char *value)
{
	for (size_t i = 0; i < original->table->list.n; i++) {
		const struct wire_variable *one = &original->table->list.v[i];

		if (jaco_str_eq(one->name, name) &&
		    jaco_str_eq(copy_find_key(original, one), value))
			return one;
	}
	return NULL;
}

/* Does @original have, or did it recently have, the text of @own? */
static bool copy_is_shared(const struct copy_side *original, const struct wire_variable *own,
			   struct jaco_arena *arena)
{
	for (size_t i = 0; i < original->table->list.n; i++) {
		const struct wire_variable *one = &original->table->list.v[i];

		if (jaco_str_eq(one->name, own->name) && authors_has_had(one, own->text, arena))
			return true;
	}
	return false;
}

struct copy_past {
	struct jaco_strmap shared; /* by name */
	struct jaco_strmap own;    /* by name: the entry */
};

static void copy_past_cleanup(struct copy_past *past)
{
	jaco_strmap_fini(&past->shared);
	jaco_strmap_fini(&past->own);
}

static struct copy_past copy_read_past(const struct apply *apply, const struct copy_side *original)
{
	jaco_auto(copy_side) struct copy_side old =
		copy_side_open(&apply->old_variables, apply->arena);
	struct copy_past past = {JACO_STRMAP_INIT, JACO_STRMAP_INIT};

	for (size_t i = 0, n = 0; i < old.table->list.n && n < KEYS_MAX; i++) {
		const struct wire_variable *one = &old.table->list.v[i];

		if (!copy_find_key(&old, one))
			continue;
		n++;
		jaco_strmap_put(copy_is_shared(original, one, apply->arena) ? &past.shared
									    : &past.own,
				one->name, (void *)one);
	}
	return past;
}

/* Has nobody chosen the value of @one for the copy?  @theirs: the original's entry for it. */
static bool copy_is_inherited(const struct apply *apply, const struct wire_variable *one,
			      const struct wire_variable *theirs)
{
	const struct wire_env_set *req = apply->cause->env;

	if (one->origin == JACO_ORIGIN_SET)
		return req && req->from && wire_dict_get(&req->set, one->name);
	return one->file &&
	       (jaco_str_eq(one->file, ".env") || jaco_str_eq(one->file, theirs->file));
}

/* @own: the entry that gave the copy a key of its own, or NULL. */
static int copy_refuse(const struct apply *apply, const char *original,
		       const struct wire_variable *one, const struct wire_variable *own,
		       struct jaco_err *err)
{
	const char *copy = apply->files.deployment, *cure = "";

	if (apply->cause->is_by_user && own && own->file && !own->passed)
		cure = jaco_arena_printf(apply->arena, ". To keep its own, add --env-file %s",
					 jaco_variables_name_file(own->file));
	else if (apply->cause->is_by_user)
		cure = jaco_arena_printf(apply->arena,
					 ". To give it keys of its own, first run: jaco env set %s "
					 "--env-file FILE",
					 copy);
	jaco_err_set(err, JACO_CONFLICT, "nothing was changed: %s would get the %.100s of %s%s",
		     copy, one->name, original, cure);
	jaco_err_detail(err, "hint", "to share the keys of %s, add --yes", original);
	return jaco_err_pass(err);
}

static int copy_compare(const struct apply *apply, const char *name,
			const struct wire_variables *table, struct jaco_err *err)
{
	jaco_auto(copy_side) struct copy_side original = copy_side_open(table, apply->arena);
	jaco_auto(copy_side) struct copy_side now = copy_side_open(&apply->variables, apply->arena);
	jaco_auto(copy_past) struct copy_past past = copy_read_past(apply, &original);

	for (size_t i = 0, n = 0; i < now.table->list.n && n < KEYS_MAX; i++) {
		const struct wire_variable *one = &now.table->list.v[i], *own, *theirs;
		const char *value = copy_find_key(&now, one);

		n += value != NULL;
		theirs = value ? copy_find_same(&original, one->name, value) : NULL;
		own = jaco_strmap_find(&past.own, one->name);
		if (theirs && copy_is_inherited(apply, one, theirs) &&
		    !jaco_strmap_find(&past.shared, one->name) && (own || past.shared.n == 0))
			return copy_refuse(apply, name, one, own, err);
	}
	return 0;
}

/* A push has an env file of its own.  A refusal must tell nothing to a caller who cannot read the
 * original's values. */
static bool copy_may_refuse(const struct apply *apply, const char *original)
{
	const struct deploy_cause *cause = apply->cause;

	if (apply->req->confirmed || apply->req->pushed || apply->call->read_only ||
	    !scope_covers(apply->call, original) ||
	    jaco_str_eq(original, apply->files.deployment) ||
	    (apply->old_text.deployment && !apply->old_variables.complete))
		return false;
	return cause->is_by_user || cause->env ||
	       (cause->restored && !cause->undoes && !cause->group);
}

int variables_copy_check(const struct apply *apply, struct jaco_err *err)
{
	const char *name = original_find(apply->req, apply_find_current(apply));
	const struct wire_deployment *record =
		name ? jaco_keys_find_deployment(apply->facts->view, name) : NULL;
	const struct wire_revision *revision =
		record ? deploy_find_revision(apply->facts, name, record->revision) : NULL;
	struct wire_variables table;

	if (!revision || !copy_may_refuse(apply, name) ||
	    masked_open(apply->facts->seal_key, name, &wire_variables_desc, revision->variables,
			apply->arena, &table, &JACO_ERR_INIT) < 0)
		return 0;
	return copy_compare(apply, name, &table, err);
}
