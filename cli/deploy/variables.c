/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/variables.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/variables/interpolate.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/variables.h"

#define NAMES_SHOWN 3

/* --- from the cluster --- */

/* After an error there are none.  deployd fills in those that were set anyway, and blanks
 * nothing. */
static const struct wire_variables *variables_fetch(struct cli *cli, const char *deployment)
{
	struct wire_variables *got = jaco_arena_alloc(&cli->arena, sizeof(*got));

	if (cli_call(cli, &wire_raftd_env_get,
		     &(struct wire_deployment_ref){.deployment = deployment}, got, NULL) < 0)
		*got = (struct wire_variables){.complete = false};
	return got;
}

/* A read-only token gets no values, but the files must be valid: "1" is also a number. */
static const char *variables_get_value(const struct wire_variable *one)
{
	if (one->value)
		return one->value;
	return wire_strs_has(&one->users, "routes.basic_auth") ? "nobody:$1$x$" : "1";
}

/* A project that never had a .env misses none: there, a default applies as it always has. */
struct jaco_variables variables_list_stored(void *ctx, const char *deployment)
{
	struct cli *cli = ctx;
	struct jaco_variables out = {.n = 0};
	const struct wire_variables *all;
	bool had_file = false;

	if (!cli->variables)
		cli->variables = variables_fetch(cli, deployment);
	all = cli->variables;
	for (size_t i = 0; i < all->list.n; i++)
		had_file |= all->list.v[i].origin == JACO_ORIGIN_FILE &&
			    (!all->list.v[i].passed || all->list.v[i].project);
	for (size_t i = 0; i < all->list.n; i++) {
		const struct wire_variable *one = &all->list.v[i];

		if (jaco_variables_find_service(one->name, &cli->arena))
			continue; /* only deployd fills it in */
		if (one->origin == JACO_ORIGIN_SET ||
		    (all->complete && (had_file || one->passed || one->required)))
			*JACO_ARENA_APPEND(&cli->arena, out.items, out.n) =
				(struct jaco_variable){.name = one->name,
						       .value = variables_get_value(one),
						       .written = one->text,
						       .file = one->file,
						       .origin = one->origin,
						       .is_passed = one->passed};
	}
	return out;
}

/* --- to the cluster --- */

static void variables_add(struct cli *cli, struct wire_variables *table,
			  const struct jaco_variable *one)
{
	*JACO_ARENA_APPEND(&cli->arena, table->list.v, table->list.n) = (struct wire_variable){
		.name = one->name,
		.origin = one->origin,
		.text = one->written ? one->written
				     : jaco_interpolate_escape(&cli->arena, one->value),
		.file = getenv("JACO_NO_FILES") && one->file && !one->is_kept ? "dashboard"
									      : one->file,
		.passed = one->is_passed,
		.project = one->is_project,
		.kept = one->is_kept};
}

/* A line of an env file may see more than the table has, such as a later line's earlier value. */
static void variables_flatten(struct cli *cli, struct wire_variables *table,
			      const struct jaco_variables *own)
{
	jaco_auto(jaco_values) struct jaco_values values = jaco_variables_open(table, &cli->arena);

	for (size_t i = 0; i < own->n; i++) {
		struct jaco_expansion got = jaco_variables_evaluate(&values, &table->list.v[i]);

		if (got.error || !jaco_str_eq(got.text, own->items[i].value))
			table->list.v[i].text =
				jaco_interpolate_escape(&cli->arena, own->items[i].value);
	}
}

/* Where the table does not yield the scalar, only another apply can fill in a new value. */
static void variables_list_uses(struct cli *cli, struct wire_variables *table,
				const struct jaco_resolved *files)
{
	jaco_auto(jaco_values) struct jaco_values values = jaco_variables_open(table, &cli->arena);
	struct jaco_scalars scalars =
		jaco_variables_list_all(files->jaco_tree, files->tree, &cli->arena);

	for (size_t i = 0; i < scalars.n; i++) {
		const struct jaco_yaml_node *node = scalars.v[i].node;
		struct wire_variable_use use = {.keys = scalars.v[i].path,
						.text = node->written,
						.file = node->env_file,
						.bare = node->is_bare};
		struct jaco_expansion got = {.text = NULL};

		if (use.text || use.file)
			got = jaco_variables_expand(&values, &use);
		if (got.names.n > 0 && jaco_variables_is_current(&got, node))
			*JACO_ARENA_APPEND(&cli->arena, table->uses.v, table->uses.n) = use;
		else
			for (size_t k = 0; k < got.names.n; k++)
				wire_strs_add(&table->applied, got.names.v[k], &cli->arena);
	}
}

struct wire_variables *variables_gather(struct cli *cli, const struct jaco_resolved *files,
					bool is_copy)
{
	struct jaco_variables stored = variables_list_stored(cli, files->manifest->deployment);
	struct wire_variables *table = jaco_arena_alloc(&cli->arena, sizeof(*table));
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_SECRET(0);

	*table = (struct wire_variables){.open = {files->open.items, files->open.n},
					 .kept = {files->unchosen.items, files->unchosen.n},
					 .partial = is_copy,
					 .lacks_file = files->lacks_env};
	for (size_t i = 0; i < files->built.n; i++)
		wire_strs_add(&table->built, files->built.items[i].key, &cli->arena);
	for (size_t i = 0; i < files->applied.n; i++)
		wire_strs_add(&table->applied, files->applied.items[i].key, &cli->arena);
	for (size_t i = 0; i < files->variables.n; i++)
		variables_add(cli, table, &files->variables.items[i]);
	for (size_t i = 0; i < stored.n; i++)
		if (stored.items[i].origin == JACO_ORIGIN_SET)
			variables_add(cli, table, &stored.items[i]);
	variables_flatten(cli, table, &files->variables);
	variables_list_uses(cli, table, files);
	table->list.n = files->variables.n;
	return jaco_pack(&packed, &wire_variables_desc, table, NULL) >= 0 &&
			       packed.n <= JACO_VARIABLES_MAX
		       ? table
		       : NULL;
}

/* --- for the user --- */

static const char *variables_join(struct cli *cli, const struct wire_strs *names)
{
	const char *text = "";

	for (size_t i = 0; i < JACO_MIN(names->n, (size_t)NAMES_SHOWN); i++)
		text = jaco_arena_printf(&cli->arena, "%s%s%s", text, i ? ", " : "", names->v[i]);
	return names->n > NAMES_SHOWN ? jaco_arena_printf(&cli->arena, "%s and %zu more", text,
							  names->n - NAMES_SHOWN)
				      : text;
}

static void variables_warn(struct cli *cli, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	out_add_message(&out, out_error_width(cli), "warning: ", out_printable(&cli->arena, text));
	fputs(jaco_buf_str(&out), stderr);
}

/* @original: its variables, as far as this caller may read them. */
static bool variables_is_inherited(const struct wire_variables *original,
				   const struct jaco_variable *one, bool has_env_file)
{
	for (size_t i = 0; i < original->list.n; i++)
		if (jaco_str_eq(original->list.v[i].name, one->name) &&
		    jaco_str_eq(original->list.v[i].value, one->value))
			return true;
	return has_env_file && jaco_str_eq(one->file, ".env") &&
	       !(original->complete && original->list.n > 0 && original->list.v[0].value);
}

/* --env-file changes the interpolation, but not what env_file passes, as in docker compose. */
static void variables_warn_inherited(struct cli *cli, const struct jaco_resolved *files,
				     bool has_env_file)
{
	const struct wire_variables *own = cli->variables, *original = NULL;
	const char *name = files->manifest->deployment;
	struct wire_strs keys = {.n = 0};

	for (size_t i = 0; i < files->variables.n; i++) {
		const struct jaco_variable *one = &files->variables.items[i];
		const struct wire_variable *first =
			own ? JACO_FIND(own->list.v, own->list.n, .name, one->name) : NULL;

		if (!one->is_passed || !jaco_variables_is_key(one->name, one->value) ||
		    (first && first->origin == JACO_ORIGIN_SET))
			continue;
		original = original ? original : variables_fetch(cli, files->original);
		if (variables_is_inherited(original, one, has_env_file))
			wire_strs_add(&keys, one->name, &cli->arena);
	}
	if (keys.n > 0)
		variables_warn(cli, jaco_arena_printf(
					    &cli->arena,
					    "env_file gives %s the keys of %s: %s. To give "
					    "it its own, run: jaco env set %s --env-file %s",
					    name, files->original, variables_join(cli, &keys), name,
					    has_env_file ? cli_opt(cli, "env-file") : "FILE"));
}

void variables_print_sources(struct cli *cli, const struct jaco_resolved *files, bool has_env_file)
{
	struct wire_strs kept = {.n = 0}, missing = {.n = 0};

	for (size_t i = 0; i < files->variables.n; i++) {
		const struct jaco_variable *one = &files->variables.items[i];

		if (!one->is_kept)
			continue;
		wire_strs_add(&kept, one->name, &cli->arena);
		wire_strs_add(&missing, one->is_passed ? one->file : ".env", &cli->arena);
	}
	if (kept.n > 0 && !getenv("JACO_NO_FILES"))
		out_say(cli, "no %s here, so %s keep%s the value%s in force",
			variables_join(cli, &missing), variables_join(cli, &kept),
			kept.n == 1 ? "s" : "", OUT_S(kept.n));
	if (files->original && !cli->is_quiet && cli->format == CLI_TABLE)
		variables_warn_inherited(cli, files, has_env_file);
}

size_t variables_warn_undone(struct cli *cli, const struct wire_applied *got)
{
	for (size_t i = 0; i < got->undone.n; i++)
		variables_warn(cli, jaco_arena_printf(
					    &cli->arena, "%s: your value undoes the change by %s",
					    got->undone.v[i].key, got->undone.v[i].value));
	return got->undone.n;
}

/* Without the cluster's values, a copy would get those of .env, which are its original's.  So only
 * its own env file counts as yours. */
static void variables_print_kept_in_copy(struct cli *cli, const struct wire_applied *got,
					 const struct jaco_resolved *files)
{
	const char *path = cli_opt(cli, "env-file");
	const struct wire_variables *stored = cli->variables;
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; path && stored && i < files->variables.n; i++) {
		const struct jaco_variable *one = &files->variables.items[i];
		const struct wire_variable *set =
			JACO_FIND(stored->list.v, stored->list.n, .name, one->name);

		if (set && wire_dict_get(&got->kept_variables, one->name) && one->file &&
		    !jaco_str_eq(one->file, ".env") && jaco_str_ends(path, one->file) &&
		    !jaco_str_eq(one->value, set->value))
			wire_strs_add(&names, one->name, &cli->arena);
	}
	if (names.n > 0)
		out_say(cli,
			"the cluster's value wins over yours for %s. To use yours, run: jaco env "
			"set %s --env-file %s",
			variables_join(cli, &names), got->deployment,
			jaco_variables_name_file(path));
}

void variables_print_kept(struct cli *cli, const struct wire_applied *got,
			  const struct jaco_resolved *files)
{
	const struct wire_dict *kept = &got->kept_variables;
	const char *name = kept->n == 1 ? kept->v[0].key : "NAME";
	const char *service = jaco_variables_find_service(name, &cli->arena);
	struct wire_strs names = {.n = 0};

	if (files->original || files->manifest->preview_of) {
		variables_print_kept_in_copy(cli, got, files);
		return;
	}
	for (size_t i = 0; i < kept->n; i++)
		wire_strs_add(&names,
			      jaco_arena_printf(&cli->arena, "%s (set by %s)", kept->v[i].key,
						kept->v[i].value),
			      &cli->arena);
	if (kept->n > 0)
		out_say(cli,
			"the cluster's value wins over yours for %s. To use yours, run: jaco env "
			"unset %s%s%s %s",
			variables_join(cli, &names), got->deployment, service ? "/" : "",
			service ? service : "", service ? name + strlen(service) + 1 : name);
}
