/* SPDX-License-Identifier: Apache-2.0
 *
 * database.c - models what the scripts of the recipes find in a database server.
 *
 * A database keeps the passwords of its first start.  A program with TRANSACTION_MS has a
 * transaction open for so long after its start, and then commits it. */
#include <string.h>

#include "libjaco/base/str.h"
#include "tests/generated/simulator/request.h"

#define EXEC_MS 100

static json_t *accounts; /* by deployment/service: the variables of its first start */

/* All databases have one schema.  Each start of a program with NEW_TABLE adds a table to it, and
 * with NEW_CONSTRAINT a constraint to its first table. */
static unsigned n_tables, n_constraints;
static bool is_locked; /* the next look at the schema fails */

static const char *database_label(const json_t *container, const char *name)
{
	return sim_text(json_object_get(container, "labels"), name);
}

static json_t *database_get_accounts(const json_t *container)
{
	char name[JACO_KEY_MAX];

	(void)jaco_str_format(name, sizeof(name), "%s/%s",
			      database_label(container, "jaco.deployment"),
			      database_label(container, "jaco.service"));
	accounts = accounts ? accounts : json_object();
	if (!json_object_get(accounts, name))
		json_object_set_new(accounts, name, json_copy(json_object_get(container, "env")));
	return json_object_get(accounts, name);
}

void database_note_start(const json_t *container)
{
	(void)database_get_accounts(container);
	n_tables += sim_parse(json_object_get(container, "env"), "NEW_TABLE") != 0;
	n_constraints += sim_parse(json_object_get(container, "env"), "NEW_CONSTRAINT") != 0;
}

int database_set_password(const char *name, const char *variable, const char *password)
{
	return json_object_set_new(json_object_get(accounts, name), variable,
				   json_string(password)) < 0;
}

void database_lock(void)
{
	is_locked = true;
}

static void database_print(struct request *request, const char *line)
{
	if (request->call.each.line)
		request->call.each.line(request->call.ctx, false, line, strlen(line));
}

static void database_log_in(struct request *request, const json_t *container, const json_t *env)
{
	static const char *const of_root[] = {"MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD"};
	static const char *const of_user[] = {"POSTGRES_PASSWORD", "MARIADB_PASSWORD",
					      "MYSQL_PASSWORD", "MONGO_INITDB_ROOT_PASSWORD"};
	const json_t *kept = database_get_accounts(container);
	const char *password = "";

	for (size_t i = 0; i < JACO_ARRAY_SIZE(of_root) && !*password; i++)
		if (jaco_str_eq(sim_text(env, "JACO_USER"), "root"))
			password = sim_text(kept, of_root[i]);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(of_user) && !*password; i++)
		password = sim_text(kept, of_user[i]);
	database_print(request, jaco_str_eq(password, sim_text(env, "JACO_PASSWORD")) ? "accepted"
										      : "refused");
}

/* Containers have no addresses here, so each transaction of the deployment counts. */
static void database_report_activity(struct request *request, const json_t *server)
{
	unsigned n_writes = 1;
	json_t *container;
	const char *id;
	char line[32];

	for (size_t i = 0; i < SIM_NODES; i++) {
		json_object_foreach(sim_nodes[i].containers, id, container)
		{
			int64_t ms = sim_parse(json_object_get(container, "env"), "TRANSACTION_MS");

			if (!ms || sim_number(container, "state") != ENGINE_RUNNING ||
			    !jaco_str_eq(database_label(container, "jaco.deployment"),
					 database_label(server, "jaco.deployment")))
				continue;
			if (jaco_time_wall_ms() < sim_number(container, "started") + ms)
				database_print(request, "open");
			else
				n_writes++;
		}
	}
	(void)jaco_str_format(line, sizeof(line), "writes %u", n_writes);
	database_print(request, line);
}

static void database_list_schema(struct request *request)
{
	char line[32];

	for (unsigned i = 0; i <= n_tables; i++) {
		(void)jaco_str_format(line, sizeof(line), "a 1 table t%u", i);
		database_print(request, line);
	}
	for (unsigned i = 0; i < n_constraints; i++) {
		(void)jaco_str_format(line, sizeof(line), "s %u table t0", i);
		database_print(request, line);
	}
}

static void database_on_exec(struct request *request)
{
	const json_t *env = request->subject;
	const json_t *container = json_object_get(request->node->containers, sim_text(env, "id"));
	bool is_login = json_object_get(env, "JACO_USER");

	if (!is_login && !json_object_get(env, "JACO_CLIENTS")) {
		if (is_locked) {
			is_locked = false;
			request_fail(request, JACO_CONTAINER_EXITED, "exited with status 1");
			return;
		}
		database_list_schema(request);
	} else if (!program_is_ready(container)) {
		request_fail(request, JACO_CONTAINER_EXITED, "exited with status 1");
		return;
	} else if (is_login) {
		database_log_in(request, container, env);
	} else {
		database_report_activity(request, container);
	}
	request_succeed(request);
}

struct engine_call *engine_exec(struct engine *engine, const char *container,
				const struct jaco_hook *hook, demux_line_fn *each_line,
				engine_done_fn *done, void *ctx)
{
	json_t *env = json_pack("{s:s}", "id", container);
	struct engine_call *call;

	for (size_t i = 0; i < hook->environment.n; i++)
		json_object_set_new(env, hook->environment.items[i].key,
				    json_string(hook->environment.items[i].value));
	call = request_begin(engine, EXEC_MS, database_on_exec, env, ctx);
	call->done.plain = done;
	call->each.line = each_line;
	return call;
}
