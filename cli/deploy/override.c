/* SPDX-License-Identifier: Apache-2.0
 *
 * override.c - jaco maintenance and password: change all routes, without a release. */
#include <crypt.h>
#include <stdio.h>
#include <string.h>

#include "cli/command/ask.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/variables.h"
#include "libjaco/rules/ways.h"
#include "libjaco/wire/records.h"

#define BCRYPT_COST  10
#define PASSWORD_MAX 72 /* bcrypt ignores the rest */

/* For a server with the previous release, which would ignore the open paths. */
static int override_send_older(struct cli *cli, const struct wire_route_override *req,
			       struct wire_applied *out, struct jaco_err *err)
{
	const char *name = req->password ? JACO_OVERRIDE_LOGIN : JACO_OVERRIDE_MAINTENANCE;
	struct wire_env_set older = {.deployment = req->deployment, .confirmed = req->confirmed};

	jaco_err_clear(err);
	if (req->open.n > 0)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "--except needs JACO " JACO_VERSION " on all nodes. Run: jaco "
				    "server upgrade");
	if (req->user)
		wire_dict_add(
			&older.set, name,
			jaco_arena_printf(&cli->arena, "%s:%s", req->user, req->password_hash),
			&cli->arena);
	else if (req->on)
		wire_dict_add(&older.set, name, "on", &cli->arena);
	else
		wire_strs_add(&older.unset, name, &cli->arena);
	return cli_call(cli, &wire_raftd_env_set, &older, out, err);
}

/* Afterwards @view has the routes and published ports. */
static int override_send(struct cli *cli, struct wire_route_override req, struct jaco_view *view,
			 struct jaco_err *err)
{
	static const char *const prefixes[] = {"/route/", "/tcproute/", "/deployment/", NULL};
	struct wire_applied got;
	int rc;

	req.deployment = cli_arg(cli, 0);
	req.confirmed = cli_opt(cli, "yes") != NULL;
	rc = cli_call(cli, &wire_raftd_route_override, &req, &got, err);
	if (rc == -JACO_UNKNOWN_METHOD)
		rc = override_send_older(cli, &req, &got, err);
	if (rc < 0)
		return jaco_err_pass(err);
	(void)out_message(cli, &wire_changed_desc,
			  &(struct wire_changed){.revision = got.store_revision});
	return cli_view(cli, view, prefixes, err);
}

static const char *override_name(struct cli *cli, const struct jaco_way *way)
{
	struct jaco_port port;

	if (way->kind == JACO_WAY_ROUTE)
		return jaco_ways_name(way->route->domain, way->path, &cli->arena);
	(void)jaco_records_ports(way->published, &port);
	return jaco_arena_printf(&cli->arena, "port %s/%s",
				 jaco_port_text(port.published, port.more, &cli->arena),
				 jaco_proto_name(port.proto));
}

/* Say what has become of the published ports of the deployment. */
static void override_print_ports(struct cli *cli, const struct jaco_ways *ways)
{
	bool has_route = false;

	for (const struct jaco_way *way = ways->v; way < ways->v + ways->n; way++) {
		if (!jaco_str_eq(way->deployment, cli_arg(cli, 0)))
			continue;
		has_route |= way->kind == JACO_WAY_ROUTE && way->service;
		if (way->kind != JACO_WAY_PORT)
			continue;
		if (way->is_closed)
			out_say(cli, "%s is closed meanwhile", override_name(cli, way));
		else
			out_say(cli, "%s of %s stays open: %s", override_name(cli, way),
				way->service,
				way->is_public ? "no route leads to it" : "its address is private");
	}
	if (!has_route)
		fprintf(stderr, "warning: %s has no route yet, so this has no effect until then\n",
			cli_arg(cli, 0));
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
	struct jaco_ways ways;

	if (override_check_maintenance(cli, err) < 0 ||
	    override_send(cli, (struct wire_route_override){.on = is_on}, &view, err) < 0)
		return jaco_err_pass(err);
	ways = jaco_ways_list(&view, NULL, &cli->arena);
	for (const struct jaco_way *way = ways.v; way < ways.v + ways.n; way++)
		if (way->kind == JACO_WAY_ROUTE && way->service && !jaco_ways_is_part(way) &&
		    jaco_str_eq(way->deployment, cli_arg(cli, 0)))
			out_say(cli, "%s %s", override_name(cli, way),
				!way->route->maintenance ? "is out of maintenance"
				: is_on ? "shows the maintenance page"
					: "stays in maintenance: its route in jaco.yaml says so");
	if (!is_on)
		return 0;
	override_print_ports(cli, &ways);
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
	if (!user && cli_opt(cli, "except"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--off opens all paths, so it takes no --except");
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

/* Is @deployment the one of the command, or a preview or copy of that? */
static bool override_is_related(struct cli *cli, const struct jaco_view *view,
				const char *deployment)
{
	for (size_t i = 0; deployment && i < view->n; i++) { /* originals can form a circle */
		const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);

		if (jaco_str_eq(deployment, cli_arg(cli, 0)))
			return true;
		deployment = record ? jaco_ways_find_original(record) : NULL;
	}
	return false;
}

/* A copy may have its own password.  A confined token sees no hash, so the user's name decides. */
static bool override_has_password(struct cli *cli, const struct jaco_way *way, const char *hash)
{
	const struct wire_route *login = way->rules[JACO_WAY_LOGIN];
	const struct wire_basic_user *user = login ? login->basic_auth.v : NULL;

	return hash && user &&
	       (jaco_str_eq(user->password_hash, hash) ||
		(login->password && *user->password_hash != '$' &&
		 jaco_str_eq(user->user, cli_arg(cli, 1))));
}

static const char *override_describe_login(struct cli *cli, const struct jaco_way *way,
					   const char *hash)
{
	const struct wire_route *login = way->rules[JACO_WAY_LOGIN];

	if (!login)
		return "requires no password";
	if (override_has_password(cli, way, hash))
		return "requires this password";
	return login->password ? "keeps its own password" : "keeps the login of jaco.yaml";
}

static void override_print_logins(struct cli *cli, const struct jaco_view *view,
				  const struct jaco_ways *ways, const char *hash)
{
	const char *copy = NULL;

	for (const struct jaco_way *way = ways->v; way < ways->v + ways->n; way++) {
		if (way->kind != JACO_WAY_ROUTE || !way->service ||
		    !override_is_related(cli, view, way->deployment))
			continue;
		out_say(cli, "%s %s", override_name(cli, way),
			override_describe_login(cli, way, hash));
		if (override_has_password(cli, way, hash) &&
		    jaco_keys_find_deployment(view, way->deployment)->original &&
		    !jaco_str_eq(way->deployment, cli_arg(cli, 0)))
			copy = way->deployment;
	}
	if (copy)
		out_say(cli,
			"copies follow their original. To open one, run: jaco password %s --off",
			copy);
}

int override_password(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const char *user = cli_arg(cli, 1), *hash = NULL;
	struct jaco_strings paths = cli_opts(cli, "except");
	struct jaco_ways ways;

	if (override_check_password(cli, err) < 0)
		return jaco_err_pass(err);
	if (user) {
		hash = override_ask_hash(cli, err);
		if (!hash)
			return jaco_err_pass(err);
	}
	if (override_send(cli,
			  (struct wire_route_override){.password = true,
						       .on = user != NULL,
						       .user = user,
						       .password_hash = hash,
						       .open = {paths.items, paths.n}},
			  &view, err) < 0)
		return jaco_err_pass(err);
	ways = jaco_ways_list(&view, NULL, &cli->arena);
	override_print_logins(cli, &view, &ways, hash);
	if (user)
		override_print_ports(cli, &ways);
	return 0;
}
