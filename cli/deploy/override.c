/* SPDX-License-Identifier: Apache-2.0
 *
 * override.c - jaco maintenance and password: change all routes, without a release. */
#include <crypt.h>
#include <stdio.h>
#include <string.h>

#include "cli/command/ask.h"
#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/variables.h"

#define BCRYPT_COST  10
#define PASSWORD_MAX 72 /* bcrypt ignores the rest */

/* @value: NULL removes the override.  Afterwards @view has the routes and published ports. */
static int override_send(struct cli *cli, const char *name, const char *value,
			 struct jaco_view *view, struct jaco_err *err)
{
	static const char *const prefixes[] = {"/route/", "/tcproute/", NULL};
	struct wire_env_set req = {.deployment = cli_arg(cli, 0)};
	struct wire_applied got;

	if (value)
		wire_dict_add(&req.set, name, value, &cli->arena);
	else
		wire_strs_add(&req.unset, name, &cli->arena);
	if (cli_call(cli, &wire_raftd_env_set, &req, &got, err) < 0)
		return jaco_err_pass(err);
	(void)out_message(cli, &wire_changed_desc,
			  &(struct wire_changed){.revision = got.store_revision});
	return deployment_view_load(cli, view, prefixes, req.deployment, err);
}

static bool override_covers(struct cli *cli, const struct wire_route *route)
{
	return jaco_str_eq(route->deployment, cli_arg(cli, 0)) && !route->redirect_to;
}

static void override_say(struct cli *cli, const struct wire_route *route, const char *text)
{
	out_say(cli, "%s%s %s", route->domain, jaco_str_eq(route->path, "/") ? "" : route->path,
		text);
}

/* Warn of the ways in which clients still get through. */
static void override_warn(struct cli *cli, const struct jaco_view *view)
{
	bool has_route = false, has_port = false;

	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		has_route |= override_covers(cli, route);
	JACO_VIEW_FOREACH_RECORD(view, "/tcproute/", wire_tcproute, port)
		has_port |= jaco_str_eq(port->deployment, cli_arg(cli, 0));
	if (!has_route)
		fprintf(stderr, "warning: %s has no route yet, so this has no effect until then\n",
			cli_arg(cli, 0));
	if (has_port)
		fprintf(stderr, "warning: the published ports of %s stay open\n", cli_arg(cli, 0));
}

static bool override_is_switch(const char *word)
{
	return jaco_str_eq(word, "on") || jaco_str_eq(word, "off");
}

static int override_check_maintenance(struct cli *cli, struct jaco_err *err)
{
	if (override_is_switch(cli_arg(cli, 1)))
		return 0;
	if (override_is_switch(cli_arg(cli, 0)))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the deployment comes first. Run: jaco maintenance %s %s",
				    cli_arg(cli, 1), cli_arg(cli, 0));
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "write: jaco maintenance DEPLOYMENT on, or off");
}

int override_maintenance(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	bool is_on = jaco_str_eq(cli_arg(cli, 1), "on");

	if (override_check_maintenance(cli, err) < 0 ||
	    override_send(cli, JACO_OVERRIDE_MAINTENANCE, is_on ? "on" : NULL, &view, err) < 0)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(&view, "/route/", wire_route, route)
		if (override_covers(cli, route))
			override_say(
				cli, route,
				!route->maintenance ? "is out of maintenance"
				: is_on             ? "shows the maintenance page"
					: "stays in maintenance: its route in jaco.yaml says so");
	if (!is_on)
		return 0;
	override_warn(cli, &view);
	out_say(cli, "to end it, run: jaco maintenance %s off", cli_arg(cli, 0));
	return 0;
}

/* Only the hash leaves this process.  Returns NULL on error. */
static const char *override_ask_hash(struct cli *cli, struct jaco_err *err)
{
	struct crypt_data *data = jaco_arena_alloc(&cli->arena, sizeof(*data));
	char password[256], salt[CRYPT_GENSALT_OUTPUT_SIZE], seed[16];
	const char *hash = NULL;
	int rc = ask_secret("password", password, sizeof(password), err);

	if (rc == 0 && strlen(password) > PASSWORD_MAX)
		rc = jaco_err_set(err, JACO_VALIDATION_FAILED,
				  "the password is longer than %d bytes", PASSWORD_MAX);
	jaco_random_bytes(seed, sizeof(seed));
	if (rc == 0 &&
	    crypt_gensalt_rn("$2b$", BCRYPT_COST, seed, sizeof(seed), salt, sizeof(salt)))
		hash = crypt_rn(password, salt, data, sizeof(*data));
	if (rc == 0 && !hash)
		(void)jaco_err_errno(err, "cannot hash the password");
	jaco_wipe(password, sizeof(password));
	return hash;
}

/* With a mistyped name, the real site would stay open. */
static int override_check_password(struct cli *cli, struct jaco_err *err)
{
	const char *name = cli_arg(cli, 0), *user = cli_arg(cli, 1);
	int exists;

	if (!user == !cli_opt(cli, "off") || (user && strchr(user, ':')))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "write: jaco password DEPLOYMENT USER, which asks for the "
				    "password, or jaco password DEPLOYMENT --off");
	if (override_is_switch(user))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name a user, or add --off to remove the password");
	if (jaco_name_check_deployment(name, err) < 0)
		return jaco_err_pass(err);
	exists = cli_opt(cli, "yes") ? 1 : revision_find(cli, name, true, NULL, err);
	if (exists != 0)
		return JACO_MIN(exists, 0);
	return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND,
			    "there is no deployment %s. Before its first apply, add --yes", name);
}

int override_password(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const char *user = cli_arg(cli, 1), *hash = NULL;

	if (override_check_password(cli, err) < 0)
		return jaco_err_pass(err);
	if (user) {
		hash = override_ask_hash(cli, err);
		if (!hash)
			return jaco_err_pass(err);
	}
	if (override_send(cli, JACO_OVERRIDE_LOGIN,
			  user ? jaco_arena_printf(&cli->arena, "%s:%s", user, hash) : NULL, &view,
			  err) < 0)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(&view, "/route/", wire_route, route)
		if (override_covers(cli, route))
			override_say(
				cli, route,
				route->basic_auth.n == 0 ? "requires no password"
				: hash && jaco_str_eq(route->basic_auth.v[0].password_hash, hash)
					? "requires this password"
					: "keeps the login of its route in jaco.yaml");
	if (user)
		override_warn(cli, &view);
	return 0;
}
