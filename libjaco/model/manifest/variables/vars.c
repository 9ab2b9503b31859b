/* SPDX-License-Identifier: Apache-2.0
 *
 * vars.c - variables for interpolation. */
#include "libjaco/model/manifest/variables/vars.h"

#include <string.h>

#include "libjaco/model/manifest/yaml/read.h"

void jaco_vars_set(struct jaco_vars *vars, const char *name, const char *value)
{
	bool is_new = !jaco_strmap_find(&vars->entries, name);

	jaco_strmap_put(&vars->entries, is_new ? jaco_arena_strdup(vars->arena, name) : name,
			jaco_arena_strdup(vars->arena, value));
}

void jaco_vars_set_line(struct jaco_vars *vars, const char *name, const char *value,
			struct jaco_vars_line line)
{
	jaco_vars_set(vars, name, value);
	jaco_strmap_put(&vars->lines, jaco_arena_strdup(vars->arena, name),
			jaco_arena_memdup(vars->arena, &line, sizeof(line)));
}

bool jaco_vars_set_pair(struct jaco_vars *vars, const char *pair)
{
	const char *equals = strchr(pair, '=');

	if (!equals || equals == pair)
		return false;
	jaco_vars_set(vars, jaco_arena_strndup(vars->arena, pair, (size_t)(equals - pair)),
		      equals + 1);
	return true;
}

static void note(struct jaco_vars_asked *asked, const char *name, struct jaco_arena *arena)
{
	char *kept;

	if (jaco_strmap_find(&asked->names, name))
		return;
	kept = jaco_arena_strdup(arena, name);
	if (asked->names.n < JACO_VARS_ASKED_SHOWN)
		asked->first[asked->names.n] = kept;
	jaco_strmap_put(&asked->names, kept, kept);
}

static const char *ask(struct jaco_vars_beside *beside, const char *name)
{
	const char *value = jaco_strmap_find(&beside->vars.entries, name);
	const char *over = value ? jaco_strmap_find(&beside->shell.entries, name) : NULL;

	note(over    ? &beside->over
	     : value ? &beside->file
		     : &beside->missed,
	     name, beside->vars.arena);
	return over ? over : value;
}

static const char *vars_find(const struct jaco_vars *vars, const char *name)
{
	const char *value = vars->outer ? vars_find(vars->outer, name) : NULL;

	if (!value && vars->find)
		return vars->find(vars->ctx, name);
	if (!value && vars->beside)
		value = ask(vars->beside, name);
	return value ? value : jaco_strmap_find(&vars->entries, name);
}

const char *jaco_vars_get(const struct jaco_vars *vars, const char *name)
{
	const char *value = vars_find(vars, name);

	for (; !value && vars; vars = vars->outer)
		if (vars->last)
			value = jaco_vars_get(vars->last, name);
	return value;
}

void jaco_vars_beside_fini(struct jaco_vars_beside *beside)
{
	jaco_vars_fini(&beside->vars);
	jaco_strmap_fini(&beside->file.names);
	jaco_strmap_fini(&beside->over.names);
	jaco_strmap_fini(&beside->missed.names);
}

struct jaco_pairs jaco_vars_list(const struct jaco_vars *vars, struct jaco_arena *arena)
{
	struct jaco_pairs pairs = {0};

	pairs.items = jaco_arena_alloc_n(arena, vars->entries.n + 1, sizeof(*pairs.items));
	for (size_t i = 0; i < vars->entries.n_slots; i++)
		if (vars->entries.slots[i].key)
			pairs.items[pairs.n++] = (struct jaco_pair){vars->entries.slots[i].key,
								    vars->entries.slots[i].value};
	jaco_pairs_sort(&pairs);
	return pairs;
}

void jaco_vars_fini(struct jaco_vars *vars)
{
	jaco_strmap_fini(&vars->entries);
	jaco_strmap_fini(&vars->lines);
}
