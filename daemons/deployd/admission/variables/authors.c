/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/variables/authors.h"

#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"

#define FORMER_MAX    8 /* of variable.former */
#define DIGEST_DIGITS 12
#define ABSENT        "-"
#define REMOVED_MS    (UINT64_C(30) * 24 * 3600 * 1000) /* for which a removal is remembered */
#define UNDONE_MAX    64

static const char *authors_digest(const char *text, struct jaco_arena *arena)
{
	char digest[JACO_SHA256_TEXT_BYTES];

	if (!text)
		return ABSENT;
	jaco_sha256_text(text, strlen(text), digest);
	return jaco_arena_strndup(arena, digest, DIGEST_DIGITS);
}

bool authors_has_had(const struct wire_variable *variable, const char *text,
		     struct jaco_arena *arena)
{
	return jaco_str_eq(variable->text, text) ||
	       wire_strs_has(&variable->former, authors_digest(text, arena));
}

/* @old may be NULL. */
static void authors_update_one(const struct authors *authors, const struct wire_variable *old,
			       struct wire_variable *now, struct wire_dict *undone)
{
	struct jaco_arena *arena = authors->arena;

	if (old && (now->kept || jaco_str_eq(old->text, now->text))) {
		struct wire_variable same = *old;

		same.origin = now->kept ? old->origin : now->origin;
		same.file = now->kept ? old->file : now->file;
		same.project = now->project;
		*now = same;
		return;
	}
	*now = (struct wire_variable){.name = now->name,
				      .origin = now->origin,
				      .text = now->text,
				      .file = now->file,
				      .passed = now->passed,
				      .project = now->project,
				      .author = authors->person,
				      .time = authors->now_ms};
	if (now->origin == JACO_ORIGIN_BUILTIN || !authors->old->complete)
		return;
	wire_strs_add(&now->former, authors_digest(old ? old->text : NULL, arena), arena);
	for (size_t i = 0; old && i < old->former.n && now->former.n < FORMER_MAX; i++)
		wire_strs_add(&now->former, old->former.v[i], arena);
	if (old && now->origin != JACO_ORIGIN_OPTION && old->origin != JACO_ORIGIN_OPTION &&
	    old->author && !jaco_str_eq(old->author, authors->person) &&
	    authors_has_had(old, now->text, arena) && undone->n < UNDONE_MAX &&
	    !wire_dict_get(undone, now->name))
		wire_dict_add(undone, now->name, old->author, arena);
}

struct wire_dict authors_update(const struct authors *authors, struct wire_variables *table)
{
	const struct wire_variables *before = authors->old;
	jaco_auto(jaco_values) struct jaco_values old = jaco_variables_open(before, authors->arena);
	jaco_auto(jaco_values) struct jaco_values sent = jaco_variables_open(table, authors->arena);
	struct wire_variable *all = jaco_arena_alloc_n(
		authors->arena, table->list.n + before->list.n + 1, sizeof(*all));
	struct wire_dict undone = {.n = 0};
	size_t n = 0;

	for (size_t i = 0; i < table->list.n; i++) {
		all[n] = table->list.v[i];
		if (all[n].origin == JACO_ORIGIN_SET)
			continue; /* only env.h has those */
		authors_update_one(authors, jaco_variables_find(&old, &all[n]), &all[n], &undone);
		n++;
	}
	for (size_t i = 0; i < before->list.n; i++) {
		const struct wire_variable *one = &before->list.v[i];

		if (one->origin == JACO_ORIGIN_SET || jaco_variables_find(&sent, one))
			continue;
		all[n] = *one;
		if (!table->partial && one->origin != JACO_ORIGIN_FILE)
			continue;
		if (!table->partial) {
			all[n].text = NULL;
			authors_update_one(authors, one, &all[n], &undone);
		}
		n += all[n].text || all[n].time + REMOVED_MS > authors->now_ms;
	}
	table->list.v = all;
	table->list.n = n;
	return undone;
}

bool authors_is_read(const struct wire_variables *table, const struct jaco_strmap *used,
		     const struct wire_variable *variable)
{
	if (!variable->passed)
		return jaco_strmap_find(used, variable->name) ||
		       wire_strs_has(&table->applied, variable->name) ||
		       wire_strs_has(&table->built, variable->name);
	for (size_t i = 0; i < table->uses.n; i++)
		if (jaco_str_eq(table->uses.v[i].file, variable->file))
			return true;
	return false;
}

/* The entry of @name that this apply changes, and that both revisions read; or NULL. */
static const struct wire_variable *authors_find_stale(const struct apply *apply, const char *name,
						      const struct jaco_strmap *used_before,
						      const struct jaco_strmap *used_now)
{
	const struct wire_variables *now = &apply->variables, *set = &apply->env.record;

	if (JACO_FIND(set->list.v, set->list.n, .name, name))
		return NULL;
	for (const struct wire_variable *one = now->list.v; one < now->list.v + now->list.n; one++)
		if (jaco_str_eq(one->name, name) && one->time == apply->facts->now_ms &&
		    authors_is_read(now, used_now, one) &&
		    authors_is_read(&apply->old_variables, used_before, one))
			return one;
	return NULL;
}

static int authors_refuse(const struct apply *apply, const struct wire_variable *stale,
			  struct jaco_err *err)
{
	const char *name = apply->files.deployment, *file = stale->file ? stale->file : "";
	const char *cure = jaco_arena_printf(apply->arena, "jaco env export %s --into %s", name,
					     jaco_variables_name_file(file));

	if (apply->req->pushed)
		cure = jaco_arena_printf(apply->arena,
					 "jaco env export %s --into FILE && jaco server git %s "
					 "--env-file FILE",
					 name, name);
	else if (!*file)
		cure = jaco_arena_printf(apply->arena, "jaco env get %s %s", name, stale->name);
	jaco_err_set(
		err, JACO_CONFLICT,
		"nothing was changed: %.100s would undo the change of %.100s by %.100s. If it is "
		"outdated, run: %s",
		*file ? file : "this shell or pipeline", stale->name,
		wire_dict_get(&apply->undone, stale->name), cure);
	jaco_err_detail(err, "hint", "to undo that change, %s",
			apply->req->pushed ? "run: git push -o yes" : "add --yes");
	return jaco_err_pass(err);
}

/* Shells differ by design, as in the name of a branch, so only their keys are refused. */
int authors_check_undone(struct apply *apply, struct jaco_err *err)
{
	jaco_auto(jaco_strmap) struct jaco_strmap before = JACO_STRMAP_INIT, now = JACO_STRMAP_INIT;
	const struct wire_variable *refused = NULL;
	struct wire_dict undone = {.n = 0};

	if (apply->undone.n == 0)
		return 0;
	before = jaco_variables_list_used(&apply->old_variables, apply->arena);
	now = jaco_variables_list_used(&apply->variables, apply->arena);
	for (size_t i = 0; i < apply->undone.n; i++) {
		const struct wire_pair *pair = &apply->undone.v[i];
		const struct wire_variable *one =
			authors_find_stale(apply, pair->key, &before, &now);

		if (!one)
			continue;
		wire_dict_add(&undone, pair->key, pair->value, apply->arena);
		if (!refused &&
		    (one->file || jaco_variables_is_key(one->name, one->text ? one->text : "")))
			refused = one;
	}
	apply->undone = undone;
	return refused && !apply->req->confirmed && !apply->req->dry_run
		       ? authors_refuse(apply, refused, err)
		       : 0;
}
