/* SPDX-License-Identifier: Apache-2.0
 *
 * env_list.c - jaco env list, get and export: show the variables that are in force. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/deploy/pushed.h"
#include "cli/deploy/save.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/manifest/variables/dotenv.h"
#include "libjaco/rules/variables.h"
#include "libjaco/status/report/changes.h"

#define NAMES_WIDTH 200
#define PUSHED_FILE "server git"

static const struct out_column env_columns[] = {
	{"NAME", "name"}, {"FROM", "file"},     {"CHANGED BY", "author"},
	{"AGE", "time"},  {"USED BY", "users"}, {NULL, NULL},
};

/* Lower wins.  Other env files than the project's hold variables of their own. */
static int env_rank(const struct wire_variable *one)
{
	if (one->origin == JACO_ORIGIN_OPTION || one->origin == JACO_ORIGIN_SET)
		return one->origin == JACO_ORIGIN_SET;
	return !one->passed ? 2 : one->project ? 3 : 4;
}

static bool env_is_shadowed(const struct jaco_strmap *best, const struct wire_variable *one)
{
	const struct wire_variable *first = jaco_strmap_find(best, one->name);

	return first != one && (env_rank(one) < 4 || first->origin == JACO_ORIGIN_SET);
}

/* Leave one row for each variable in force, sorted by name. */
static void env_choose(struct cli *cli, struct wire_variables *all)
{
	struct wire_variable *rows =
		jaco_arena_alloc_n(&cli->arena, all->list.n + 1, sizeof(*rows));
	jaco_auto(jaco_strmap) struct jaco_strmap best = JACO_STRMAP_INIT;
	size_t n = 0;

	for (size_t i = 0; i < all->list.n; i++) {
		const struct wire_variable *first = jaco_strmap_find(&best, all->list.v[i].name);

		if (!first || env_rank(&all->list.v[i]) < env_rank(first))
			jaco_strmap_put(&best, all->list.v[i].name, &all->list.v[i]);
	}
	for (size_t i = 0; i < all->list.n; i++)
		if (!env_is_shadowed(&best, &all->list.v[i]))
			rows[n++] = all->list.v[i];
	JACO_SORT(rows, n, name);
	all->list.v = rows;
	all->list.n = n;
}

/* Before the first push, the cluster has only the file that jaco server git has stored. */
static void env_add_pushed(struct cli *cli, struct wire_variables *all)
{
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(&cli->arena);
	struct wire_variable *list;
	struct jaco_pairs pairs;

	if (all->pushed.n == 0)
		return;
	(void)jaco_dotenv_parse(".env", all->pushed.data, all->pushed.n, &vars, &JACO_ERR_INIT);
	pairs = jaco_vars_list(&vars, &cli->arena);
	list = jaco_arena_alloc_n(&cli->arena, all->list.n + pairs.n + 1, sizeof(*list));
	for (size_t i = 0; i < all->list.n; i++)
		list[i] = all->list.v[i];
	for (size_t i = 0; i < pairs.n; i++)
		list[all->list.n++] = (struct wire_variable){.name = pairs.items[i].key,
							     .value = pairs.items[i].value,
							     .origin = JACO_ORIGIN_FILE,
							     .file = PUSHED_FILE,
							     .passed = true,
							     .project = true};
	all->list.v = list;
}

static int env_read(struct cli *cli, struct wire_variables *out, struct jaco_err *err)
{
	struct wire_deployment_ref req = {.deployment = cli_arg(cli, 0)};
	int exists = revision_find(cli, req.deployment, true, NULL, err);

	*out = (struct wire_variables){.complete = false};
	if (exists < 0 || cli_call(cli, &wire_raftd_env_get, &req, out, err) < 0)
		return jaco_err_pass(err);
	if (!pushed_checkout(cli))
		env_add_pushed(cli, out);
	if (pushed_checkout(cli))
		return 0;
	if (!exists && out->list.n == 0)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    req.deployment);
	if (exists && !out->complete)
		fprintf(stderr,
			"warning: an older version or a script has applied %s, so variables of its "
			"files may be missing or outdated. Run jaco apply once where the .env is\n",
			req.deployment);
	return 0;
}

static const char *env_name_origin(const struct wire_variable *one)
{
	if (one->origin == JACO_ORIGIN_SET)
		return "env set";
	if (one->origin == JACO_ORIGIN_OPTION)
		return "--set";
	return one->file ? one->file : "shell";
}

int env_list(struct cli *cli, struct jaco_err *err)
{
	struct wire_variables all;

	if (env_read(cli, &all, err) < 0)
		return jaco_err_pass(err);
	env_choose(cli, &all);
	for (size_t i = 0; i < all.list.n; i++) {
		struct wire_variable *row = &all.list.v[i];

		*row = (struct wire_variable){
			.name = row->name,
			.origin = row->origin,
			.file = cli->format == CLI_TABLE ? env_name_origin(row) : row->file,
			.author = row->author,
			.time = row->time,
			.users = row->users};
		if (row->users.n == 0 && wire_strs_has(&all.built, row->name))
			wire_strs_add(&row->users, "(a build)", &cli->arena);
	}
	out_rows(cli, &wire_variable_desc, all.list.v, all.list.n, env_columns);
	return 0;
}

static int env_refuse_values(const struct cli *cli, struct jaco_err *err)
{
	return jaco_err_set(
		err, JACO_PERMISSION_DENIED,
		"a read-only token gets no values. For the names, run: jaco env list %s",
		cli_arg(cli, 0));
}

int env_get(struct cli *cli, struct jaco_err *err)
{
	const char *deployment = cli_arg(cli, 0), *name = cli_arg(cli, 1);
	const struct wire_variable *found = NULL;
	struct wire_variables all;

	if (env_read(cli, &all, err) < 0)
		return jaco_err_pass(err);
	env_choose(cli, &all);
	for (const struct wire_variable *row = all.list.v; row < all.list.v + all.list.n; row++)
		if (jaco_str_eq(row->name, name) && (!found || env_rank(row) < env_rank(found)))
			found = row;
	if (!found)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND,
				    "%s has no variable %s. For the names, run: jaco env list %s",
				    deployment, name, deployment);
	if (!found->value)
		return env_refuse_values(cli, err);
	for (const struct wire_variable *row = all.list.v; row < all.list.v + all.list.n; row++)
		if (jaco_str_eq(row->name, name) && env_rank(row) == env_rank(found) &&
		    !jaco_str_eq(row->value, found->value))
			return jaco_err_set(err, JACO_CONFLICT,
					    "%s has different values in the env files of %s", name,
					    deployment);
	if (cli->format == CLI_JSON || cli->format == CLI_YAML)
		out_json(cli, json_pack("{ss}", name, found->value), false);
	else if (puts(found->value) < 0 || fflush(stdout) != 0)
		return jaco_err_errno(err, "cannot write the value");
	return 0;
}

static bool env_has_reference(const struct wire_variable *one)
{
	for (const char *at = one->text; at && (at = strchr(at, '$')); at += 2)
		if (at[1] != '$')
			return true;
	return false;
}

/* Other env files than the project's hold variables of their own. */
static bool env_is_in_other_file(const struct wire_variable *one)
{
	return one->passed && !one->project;
}

/* The lines of an env file.  Of those with one name, the first counts. */
struct env_lines {
	struct jaco_dotenv_line *v;
	size_t n;
	bool is_project;         /* it is the .env of the project */
	struct wire_strs others; /* env files whose variables are left out */
};

static void env_add_line(struct cli *cli, struct env_lines *lines, const struct wire_variable *one)
{
	if (!jaco_variables_find_service(one->name, &cli->arena))
		*JACO_ARENA_APPEND(&cli->arena, lines->v, lines->n) = (struct jaco_dotenv_line){
			one->name, one->value, env_has_reference(one) ? one->text : NULL};
}

/* The name under which @all has the env file @path, which is relative to jaco.yaml; or NULL. */
static const char *env_find_file(const struct wire_variables *all, const char *path)
{
	const char *found = NULL;

	for (size_t i = 0; path && i < all->list.n; i++) {
		const char *file = all->list.v[i].file;

		if (file && jaco_str_ends(path, file) && (!found || strlen(file) > strlen(found)) &&
		    (jaco_str_eq(path, file) || path[strlen(path) - strlen(file) - 1] == '/'))
			found = file;
	}
	return found;
}

/* The .env of a copy is that of its original too, which must not get the values of the copy. */
static bool env_is_file_of_original(struct cli *cli, const char *path)
{
	struct wire_deployment record;
	const char *original;

	if (!path || !(jaco_str_eq(path, ".env") || jaco_str_ends(path, "/.env")) ||
	    !revision_current(cli, cli_arg(cli, 0), true, &record))
		return false;
	original = record.preview_of ? record.preview_of : record.original;
	return original && revision_current(cli, original, true, NULL);
}

/* The variables that belong into @path; for NULL or an unknown file, those of the project. */
static struct env_lines env_choose_lines(struct cli *cli, struct wire_variables all,
					 const char *path)
{
	const char *file = env_find_file(&all, path);
	bool is_shared = env_is_file_of_original(cli, path), is_project = !is_shared;
	struct env_lines lines = {.n = 0};

	for (const struct wire_variable *one = all.list.v; one < all.list.v + all.list.n; one++) {
		const struct wire_variable *first =
			JACO_FIND(all.list.v, all.list.n, .name, one->name);

		if (file && jaco_str_eq(one->file, file)) {
			if (!is_shared)
				env_add_line(cli, &lines,
					     first->origin == JACO_ORIGIN_SET ? first : one);
			else if (!env_has_reference(one))
				env_add_line(cli, &lines, one);
			is_project &= !env_is_in_other_file(one);
		} else if (env_is_in_other_file(one)) {
			wire_strs_add(&lines.others, one->file, &cli->arena);
		}
	}
	lines.is_project = is_project;
	env_choose(cli, &all);
	for (size_t i = 0; is_project && i < all.list.n; i++)
		if (!all.list.v[i].file || jaco_str_eq(all.list.v[i].file, PUSHED_FILE) ||
		    (!file && !env_is_in_other_file(&all.list.v[i])))
			env_add_line(cli, &lines, &all.list.v[i]);
	for (size_t i = 0; path && i < all.spare.n; i++)
		if (file ? jaco_str_eq(all.spare.v[i].file, file)
			 : jaco_str_eq(all.spare.v[i].file, path))
			env_add_line(cli, &lines, &all.spare.v[i]);
	if (is_shared)
		fprintf(stderr,
			"%s is also that of the original, so it gets no value that only %s has\n",
			out_printable(&cli->arena, path), cli_arg(cli, 0));
	return lines;
}

static const char *env_on_shell_name(void *, const char *name)
{
	return getenv(name);
}

/* A new file starts as the one of git push, which may have lines that no compose file uses. */
static int env_merge(struct cli *cli, const char *path, const struct env_lines *lines,
		     struct wire_bin pushed, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf old = JACO_BUF_SECRET(0), text = JACO_BUF_SECRET(0);
	const struct jaco_vars shell = {.find = env_on_shell_name};
	struct jaco_strings changed = {.n = 0};
	bool is_new = !jaco_fs_exists(path);

	if (is_new && lines->is_project)
		jaco_buf_add(&old, pushed.data, pushed.n);
	if ((!is_new && jaco_fs_read(path, 2 * JACO_YAML_BYTES_MAX, &old, err) < 0) ||
	    jaco_dotenv_merge(&(struct jaco_document){path, old.data, old.n}, lines->v, lines->n,
			      &shell, &cli->arena, &text, &changed, err) < 0 ||
	    ((changed.n > 0 || (is_new && text.n > 0)) && save_file(path, &text, 0600, err) < 0))
		return jaco_err_wrap(err, "%s is unchanged", path);
	if (is_new && text.n > 0)
		out_say(cli, "%s written", path);
	else if (changed.n == 0)
		out_say(cli, "%s is up to date", path);
	else
		out_say(cli, "%s: updated %s", path,
			jaco_changes_list(changed.items, changed.n, NAMES_WIDTH, &cli->arena));
	return 0;
}

static int env_print(struct cli *cli, const struct env_lines *lines, struct jaco_buf *text,
		     struct jaco_err *err)
{
	struct jaco_strings changed = {.n = 0};
	json_t *object;

	if (cli->format == CLI_JSON || cli->format == CLI_YAML) {
		object = json_object();
		for (size_t i = 0; i < lines->n; i++)
			json_object_set_new(object, lines->v[i].name,
					    json_string(lines->v[i].value));
		out_json(cli, object, false);
		return 0;
	}
	if (jaco_dotenv_merge(&(struct jaco_document){.name = "-"}, lines->v, lines->n, NULL,
			      &cli->arena, text, &changed, err) < 0)
		return jaco_err_pass(err);
	if (fwrite(jaco_buf_str(text), 1, text->n, stdout) != text->n || fflush(stdout) != 0)
		return jaco_err_errno(err, "cannot write the variables");
	return 0;
}

int env_export(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	const char *path = cli_opt(cli, "into");
	struct env_lines lines = {.n = 0};
	struct wire_variables all;

	if (path && !*path)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--into needs a file");
	if (path && (jaco_str_ends(path, ".yaml") || jaco_str_ends(path, ".yml")))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s is no env file. Name one, such as --into .env", path);
	if (env_read(cli, &all, err) < 0)
		return jaco_err_pass(err);
	if (pushed_checkout(cli)) { /* its hook needs the file as it was stored */
		jaco_buf_add(&text, all.pushed.data, all.pushed.n);
		return env_print(cli, &lines, &text, err);
	}
	for (size_t i = 0; i < all.list.n; i++)
		if (!all.list.v[i].value)
			return env_refuse_values(cli, err);
	lines = env_choose_lines(cli, all, path);
	if ((path ? env_merge(cli, path, &lines, all.pushed, err)
		  : env_print(cli, &lines, &text, err)) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < lines.others.n; i++)
		fprintf(stderr,
			"the variables of %s are left out. For those, run: jaco env export %s "
			"--into "
			"%s\n",
			out_printable(&cli->arena, lines.others.v[i]), cli_arg(cli, 0),
			jaco_variables_name_file(lines.others.v[i]));
	return 0;
}
