/* SPDX-License-Identifier: Apache-2.0
 *
 * Users type passwords into the database's client: arguments of jaco exec are in the audit log. */
#include "libjaco/model/recipe/initial.h"

#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"

#define NAME_BYTES_MAX 64

struct initial_value {
	const char *variable; /* that sets it; NULL: none does */
	const char *text; /* "" if it is not set; NULL if it is in a file that JACO cannot read */
	bool is_secret;
	bool is_blank; /* without @variable: one is set to nothing */
};

struct initial_setting {
	struct initial_value before, after;
};

struct initial {
	struct jaco_arena *arena;
	const struct jaco_service *before, *after;
	const char *variables;       /* that have changed */
	const char *client;          /* the command that opens a session */
	struct jaco_buf *statements; /* to enter there, each after a space */
	const char *note;
	struct jaco_initial_change change;
};

/* --- values --- */

/* As the entry points do, drop the newlines at the end of a file. */
static struct initial_value initial_read_file(const struct initial *initial,
					      const struct jaco_service *service,
					      const char *variable, const char *path)
{
	for (size_t i = 0; i < service->n_files; i++) {
		const struct jaco_file *file = &service->files[i];
		const char *content = (const char *)file->content;
		size_t n = file->content_bytes;

		if (!content || !jaco_str_eq(file->target, path))
			continue;
		while (n > 0 && content[n - 1] == '\n')
			n--;
		return (struct initial_value){variable,
					      jaco_arena_strndup(initial->arena, content, n), true};
	}
	return (struct initial_value){.variable = variable};
}

/* The first of the NULL-terminated @variables that is set, itself or as VARIABLE_FILE. */
static struct initial_value initial_read(const struct initial *initial,
					 const struct jaco_service *service,
					 const char *const *variables)
{
	bool is_blank = false;

	for (; *variables; variables++) {
		const char *of_file = jaco_arena_printf(initial->arena, "%s_FILE", *variables);
		const char *text = jaco_pairs_get(&service->environment, *variables);
		const char *path = jaco_pairs_get(&service->environment, of_file);

		if (text && *text)
			return (struct initial_value){*variables, text, false};
		if (path && *path)
			return initial_read_file(initial, service, of_file, path);
		is_blank |= text != NULL;
	}
	return (struct initial_value){.text = "", .is_blank = is_blank};
}

static struct initial_setting initial_get(const struct initial *initial, const char *variable,
					  const char *alias)
{
	const char *const variables[] = {variable, alias, NULL};

	return (struct initial_setting){initial_read(initial, initial->before, variables),
					initial_read(initial, initial->after, variables)};
}

static void initial_default(struct initial_setting *setting, struct initial_setting otherwise)
{
	if (!setting->before.variable)
		setting->before = otherwise.before;
	if (!setting->after.variable)
		setting->after = otherwise.after;
}

/* True if @setting gets another value; the warning then names its variable.  An empty password
 * counts, since it usually comes from a shell variable that is not set. */
static bool initial_note_change(struct initial *initial, struct initial_setting setting)
{
	const char *variable =
		setting.after.variable ? setting.after.variable : setting.before.variable;

	if (!variable || !setting.before.text || !setting.after.text ||
	    !(*setting.after.text || (setting.after.is_blank && strstr(variable, "PASSWORD"))) ||
	    jaco_str_eq(setting.before.text, setting.after.text))
		return false;
	if (!strstr(initial->variables, variable))
		initial->variables = jaco_arena_printf(initial->arena, "%s%s%s", initial->variables,
						       *initial->variables ? ", " : "", variable);
	return true;
}

static void initial_add_login(struct initial *initial, const char *user,
			      struct initial_setting password)
{
	if (user && password.before.text && password.after.text)
		initial->change.logins[initial->change.n_logins++] = (struct jaco_initial_login){
			user, password.before.text, password.after.text};
}

/* @placeholder stands for a name that is secret, unknown, or would need quoting. */
static const char *initial_name(struct initial_value value, const char *placeholder)
{
	if (!value.text || !*value.text || value.is_secret || strlen(value.text) > NAME_BYTES_MAX)
		return placeholder;
	for (const char *at = value.text; *at; at++)
		if (!jaco_ascii_is_alnum(*at) && *at != '_' &&
		    (at == value.text || !strchr(".-", *at)))
			return placeholder;
	return value.text;
}

/* --- databases --- */

/* A session cannot rename its own role, so a new user is added.  Without an earlier password, the
 * server either needs none or has never started. */
static void initial_check_postgres(struct initial *initial)
{
	const struct initial_value postgres = {.text = "postgres"};
	struct initial_setting user = initial_get(initial, "POSTGRES_USER", NULL);
	struct initial_setting database = initial_get(initial, "POSTGRES_DB", NULL);
	struct initial_setting password = initial_get(initial, "POSTGRES_PASSWORD", NULL);
	const char *role;
	bool is_new_user;

	initial_default(&user, (struct initial_setting){postgres, postgres});
	initial_default(&database, user);
	role = initial_name(user.after, "USER");
	is_new_user = initial_note_change(initial, user);
	initial->client =
		jaco_arena_printf(initial->arena, "psql -U %s template1",
				  initial_name(user.before, is_new_user ? "OLD_USER" : "USER"));
	if (initial_note_change(initial, database)) {
		const char *old = initial_name(database.before, "OLD_DATABASE");

		initial->change.has_new_database = true;
		jaco_buf_printf(
			initial->statements,
			" SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = "
			"'%s'; ALTER DATABASE \"%s\" RENAME TO \"%s\";",
			old, old, initial_name(database.after, "DATABASE"));
	}
	if (is_new_user)
		jaco_buf_printf(initial->statements, " CREATE ROLE \"%s\" SUPERUSER LOGIN;", role);
	if ((password.before.variable && initial_note_change(initial, password)) || is_new_user) {
		jaco_buf_printf(initial->statements, " \\password \"%s\"", role);
		initial_add_login(initial, user.after.text, password);
	}
}

/* A custom image is recognized by its volume, which is the same for both servers. */
static bool initial_is_mariadb(const struct jaco_service *service)
{
	for (size_t i = 0; i < service->environment.n; i++)
		if (jaco_str_starts(service->environment.items[i].key, "MARIADB_"))
			return true;
	return service->image && strstr(service->image, "mariadb");
}

static struct initial_setting initial_get_mysql(const struct initial *initial, const char *name)
{
	return initial_get(initial, jaco_arena_printf(initial->arena, "MARIADB_%s", name),
			   jaco_arena_printf(initial->arena, "MYSQL_%s", name));
}

/* Without an earlier password, that of root is random, or the server has never started. */
static void initial_check_mysql_root(struct initial *initial)
{
	struct initial_setting password = initial_get_mysql(initial, "ROOT_PASSWORD");
	struct initial_setting empty = initial_get(initial, "MARIADB_ALLOW_EMPTY_ROOT_PASSWORD",
						   "MYSQL_ALLOW_EMPTY_PASSWORD");

	if (!(password.before.variable || empty.before.variable) ||
	    !initial_note_change(initial, password))
		return;
	jaco_buf_printf(initial->statements,
			" ALTER USER IF EXISTS 'root'@'localhost' IDENTIFIED BY "
			"'NEW_ROOT_PASSWORD', 'root'@'%%' IDENTIFIED BY 'NEW_ROOT_PASSWORD';");
	initial_add_login(initial, "root", password);
}

static void initial_check_mysql_names(struct initial *initial, struct initial_setting user)
{
	struct initial_setting database = initial_get_mysql(initial, "DATABASE");
	const char *name = initial_name(database.after, "DATABASE");
	const char *account = initial_name(user.after, "USER");
	bool is_new_user = initial_note_change(initial, user);
	bool is_new_database = initial_note_change(initial, database);
	bool is_first_user = is_new_user && !user.before.variable;

	initial->change.has_new_database = is_new_database;
	if (is_first_user)
		jaco_buf_printf(initial->statements,
				" CREATE USER '%s'@'%%' IDENTIFIED BY 'NEW_PASSWORD';", account);
	else if (is_new_user)
		jaco_buf_printf(initial->statements, " RENAME USER '%s'@'%%' TO '%s'@'%%';",
				initial_name(user.before, "OLD_USER"), account);
	if (!database.after.variable || !(is_new_database || is_first_user))
		return;
	/* backticks enclose the commands of a remedy */
	jaco_buf_printf(initial->statements,
			" SET sql_mode = ANSI_QUOTES; CREATE DATABASE IF NOT EXISTS \"%s\";", name);
	if (user.after.variable)
		jaco_buf_printf(initial->statements, " GRANT ALL ON \"%s\".* TO '%s'@'%%';", name,
				account);
	if (is_new_database && database.before.variable)
		initial->note = ". The tables stay in the old database";
}

/* The user changes its own password if it can, since that of root is often random. */
static void initial_check_mysql(struct initial *initial)
{
	struct initial_setting user = initial_get_mysql(initial, "USER");
	struct initial_setting password = initial_get_mysql(initial, "PASSWORD");
	const char *account = initial_name(user.after, "USER"), *login = "root";
	bool is_mariadb = initial_is_mariadb(initial->after);

	initial_check_mysql_root(initial);
	initial_check_mysql_names(initial, user);
	if (user.before.variable && user.after.variable && password.before.variable &&
	    initial_note_change(initial, password)) {
		if (initial->statements->n == 0)
			login = account;
		jaco_buf_printf(initial->statements, " SET PASSWORD FOR '%s'@'%%' = %s;", account,
				is_mariadb ? "PASSWORD('NEW_PASSWORD')" : "'NEW_PASSWORD'");
	}
	if (user.before.variable && user.after.variable && password.before.variable &&
	    !(jaco_str_eq(user.before.text, user.after.text) &&
	      jaco_str_eq(password.before.text, password.after.text)))
		initial_add_login(initial, user.after.text, password);
	initial->client = jaco_arena_printf(initial->arena, "%s -u %s -p",
					    is_mariadb ? "mariadb" : "mysql", login);
}

/* While there is no user, the server lets a local client create the first one. */
static void initial_check_mongo(struct initial *initial)
{
	struct initial_setting user =
		initial_get(initial, "MONGO_INITDB_ROOT_USERNAME", "MONGODB_INITDB_ROOT_USERNAME");
	struct initial_setting password =
		initial_get(initial, "MONGO_INITDB_ROOT_PASSWORD", "MONGODB_INITDB_ROOT_PASSWORD");
	const char *account = initial_name(user.after, "USER"), *login = account;

	if (initial_note_change(initial, user)) {
		login = initial_name(user.before, "OLD_USER");
		jaco_buf_printf(
			initial->statements,
			" db.createUser({user: '%s', pwd: passwordPrompt(), roles: ['root']})",
			account);
	} else if (initial_note_change(initial, password)) {
		jaco_buf_printf(initial->statements,
				" db.changeUserPassword('%s', passwordPrompt())", account);
	}
	if (initial->statements->n > 0)
		initial_add_login(initial, user.after.text, password);
	initial->client = user.before.variable ? jaco_arena_printf(initial->arena,
								   "mongosh admin -u %s -p", login)
					       : "mongosh admin";
}

typedef void initial_check_fn(struct initial *initial);

static initial_check_fn *initial_find_check(const struct jaco_service *service)
{
	const struct jaco_recipe *recipe = service->job ? NULL : jaco_recipe_find(service);
	const char *script = recipe ? recipe->script : NULL;

	return script == recipe_postgres_sh ? initial_check_postgres
	       : script == recipe_mysql_sh  ? initial_check_mysql
	       : script == recipe_mongo_sh  ? initial_check_mongo
					    : NULL;
}

/* --- services --- */

bool jaco_initial_applies(const struct jaco_service *service)
{
	return initial_find_check(service) != NULL;
}

/* Without a mount for it, the data is in the image's volume, which the next container inherits. */
bool jaco_initial_keeps_data(const struct jaco_service *before, const struct jaco_service *after)
{
	bool has_any = false;

	for (size_t i = 0; i < after->n_mounts; i++) {
		const struct jaco_mount *mount = &after->mounts[i];

		if (jaco_mounts_role(after, mount) != JACO_MOUNTS_DATA)
			continue;
		has_any = true;
		for (size_t k = 0; k < before->n_mounts; k++)
			if (jaco_str_eq(jaco_pieces_place(&before->mounts[k]),
					jaco_pieces_place(mount)))
				return true;
	}
	return !has_any;
}

struct jaco_initial_change jaco_initial_compare(const char *deployment,
						const struct jaco_service *before,
						const struct jaco_service *after,
						struct jaco_arena *arena)
{
	initial_check_fn *check = initial_find_check(after);
	jaco_auto(jaco_buf) struct jaco_buf statements = JACO_BUF_INIT;
	struct initial initial = {.arena = arena,
				  .before = before,
				  .after = after,
				  .variables = "",
				  .statements = &statements,
				  .note = ""};

	if (check && before && jaco_initial_keeps_data(before, after))
		check(&initial);
	if (statements.n == 0)
		return (struct jaco_initial_change){.variables = NULL};
	initial.change.variables = initial.variables;
	initial.change.client = jaco_arena_printf(arena, "jaco exec %s/%s -- %s", deployment,
						  after->name, initial.client);
	initial.change.statements = jaco_arena_strdup(arena, jaco_buf_str(&statements) + 1);
	initial.change.note = initial.note;
	initial.change.steps =
		jaco_arena_printf(arena, "run `%s` and enter `%s`%s", initial.change.client,
				  initial.change.statements, initial.note);
	return initial.change;
}

void jaco_initial_warn(const struct jaco_service *service, const struct jaco_initial_change *change,
		       enum jaco_code code, struct jaco_findings *findings)
{
	struct jaco_arena *arena = findings->arena;

	jaco_findings_add(
		findings,
		&(struct jaco_finding){
			.severity = JACO_SEVERITY_WARNING,
			.code = code,
			.pos = service->pos,
			.path = jaco_arena_printf(arena, "services.%s.environment", service->name),
			.message = jaco_arena_printf(
				arena,
				"the image reads %s only for an empty volume, so this release does "
				"not change the database%s",
				change->variables, code ? ", and needs --yes until then" : ""),
			.remedy = jaco_arena_printf(arena, "to change it, %s", change->steps),
			.detail_key = JACO_DETAIL_DATABASE,
			.detail_value = service->name});
}
