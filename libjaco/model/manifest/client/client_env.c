/* SPDX-License-Identifier: Apache-2.0
 *
 * client_env.c - the .env that nobody names, and what such files see.
 *
 * As docker compose has it, it is read where no other file is named.  It may hold what is right
 * only where somebody develops, so people are told which of its variables are used.  What is wrong
 * with it is an error only when one of them is, or when one that is asked for might be in the part
 * that was not read: a default in its place would be a silent mistake. */
#include <errno.h>
#include <string.h>

#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/variables/dotenv.h"

/* What the lines of the .env see that nobody names: @outer, and the shell behind it, as docker
 * compose has it.  Borrows from both. */
static struct jaco_vars jaco_client_lines(const struct jaco_client *client,
					  const struct jaco_vars *outer)
{
	struct jaco_vars lines = client->shell;

	lines.outer = outer;
	return lines;
}

static bool is_named(const struct jaco_client *client, const struct jaco_yaml_node *jaco)
{
	const struct jaco_yaml_node *environment = jaco_yaml_get(jaco, "environment");

	/* an empty text says that none is meant */
	return client->options->n_env_files > 0 || (environment && !jaco_yaml_is_null(environment));
}

static const char *env_beside(const struct jaco_client *client, const char *path)
{
	return jaco_client_join(client->arena, jaco_client_dir(client->arena, path), ".env");
}

/* Errors: UNAVAILABLE - there is none. */
static int fetch_env(struct jaco_client *client, const char *beside, struct jaco_err *err)
{
	int rc;

	client->beside_path = env_beside(client, beside);
	rc = jaco_client_fetch(client, client->beside_path, &client->beside_file, err);
	/* a directory of this name is a virtual environment of Python */
	return rc < 0 && err->sys_errno == EISDIR ? -(int)JACO_UNAVAILABLE : rc;
}

/* What is beside the compose file, as docker compose has it, or else beside jaco.yaml. */
static int choose_env(struct jaco_client *client, struct jaco_err *err)
{
	const struct jaco_manifest_options *options = client->options;
	int rc = -(int)JACO_UNAVAILABLE;

	if (options->n_compose_paths > 0)
		rc = fetch_env(client, options->compose_paths[0], err);
	return rc == -(int)JACO_UNAVAILABLE ? fetch_env(client, options->jaco_path, err) : rc;
}

void jaco_client_find_env(struct jaco_client *client, const struct jaco_yaml_node *jaco,
			  struct jaco_vars *vars)
{
	struct jaco_vars_beside *beside = &client->beside;
	struct jaco_err err = JACO_ERR_INIT;
	int rc;

	if (is_named(client, jaco))
		return;
	rc = choose_env(client, &err);
	beside->shell = jaco_client_lines(client, vars->outer);
	beside->vars = (struct jaco_vars){.arena = client->arena, .outer = &beside->shell};
	if (rc != -JACO_UNAVAILABLE || jaco_client_recall(client, NULL, &beside->vars))
		vars->beside = beside;
	if (rc == -JACO_UNAVAILABLE)
		return;
	client->beside_file.name = client->beside_path;
	if (rc >= 0)
		rc = jaco_dotenv_parse(client->beside_path, client->beside_file.data,
				       client->beside_file.n, &beside->vars, &err);
	if (rc < 0)
		client->beside_fault = jaco_arena_strdup(client->arena, err.text);
}

/* "A is", "A and B are", "A, B, C and 4 more are" */
static const char *list_asked(const struct jaco_client *client, const struct jaco_vars_asked *asked)
{
	size_t n_shown = JACO_MIN(asked->names.n, JACO_VARS_ASKED_SHOWN);
	const char *text = "";

	for (size_t i = 0; i < n_shown; i++)
		text = jaco_arena_printf(client->arena, "%s%s%.100s", text,
					 i == 0                    ? ""
					 : i + 1 == asked->names.n ? " and "
								   : ", ",
					 asked->first[i]);
	if (asked->names.n > n_shown)
		text = jaco_arena_printf(client->arena, "%s and %zu more", text,
					 asked->names.n - n_shown);
	return jaco_arena_printf(client->arena, "%s %s", text, asked->names.n == 1 ? "is" : "are");
}

/* Whether @name may be set in the part that was not read.  Two are asked for in every project, and
 * must be seen in the file. */
static bool may_set(const struct jaco_document *file, const char *name)
{
	if (strcmp(name, "COMPOSE_FILE") != 0 && strcmp(name, "COMPOSE_PROFILES") != 0)
		return true;
	return file->data && memmem(file->data, file->n, name, strlen(name));
}

static bool is_missed(const struct jaco_client *client)
{
	const struct jaco_strmap *names = &client->beside.missed.names;

	for (size_t i = 0; i < names->n_slots; i++)
		if (names->slots[i].key && may_set(&client->beside_file, names->slots[i].key))
			return true;
	return false;
}

/* Once more, for what there is to say of its lines. */
static void check_lines(struct jaco_client *client)
{
	jaco_auto(jaco_vars) struct jaco_vars again = {.arena = client->arena,
						       .outer = &client->beside.shell};
	struct jaco_err known = JACO_ERR_INIT;

	(void)jaco_dotenv_read(&client->beside_file, &again, &client->warned, client->findings,
			       &known);
}

const char *jaco_client_tell_env(struct jaco_client *client)
{
	const struct jaco_vars_asked *file = &client->beside.file, *over = &client->beside.over;
	bool is_used = file->names.n || over->names.n;
	const char *text = NULL;

	if (client->beside_fault && (is_used || is_missed(client)))
		jaco_findings_error(client->findings, JACO_VALIDATION_FAILED,
				    (struct jaco_pos){.file = client->beside_path}, "",
				    "to ignore that file, write \"environment: ''\" into jaco.yaml",
				    "%.400s", client->beside_fault);
	if (client->beside_file.data && (is_used || client->warned.entries.n > 0))
		check_lines(client);
	if (file->names.n && !client->variables.lacks_env)
		text = jaco_arena_printf(client->arena, "%s set by %.200s",
					 list_asked(client, file), client->beside_path);
	if (over->names.n)
		text = jaco_arena_printf(
			client->arena, "%s%s%s set by this shell, over %.200s", text ? text : "",
			text ? "; " : "", list_asked(client, over),
			client->variables.lacks_env ? "the values in force" : client->beside_path);
	if (client->used.file.names.n)
		text = jaco_arena_printf(client->arena, "%s%s%s set by this shell",
					 text ? text : "", text ? "; " : "",
					 list_asked(client, &client->used.file));
	return text;
}
