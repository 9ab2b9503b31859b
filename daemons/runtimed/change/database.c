/* SPDX-License-Identifier: Apache-2.0
 *
 * database.c - serves database.check: runs recipe/query.sh in the container of a database. */
#include <string.h>

#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/recipe/recipe.h"

#define QUERY_MS    8000
#define QUERIES_MAX 32

TAILQ_HEAD(database_queries, database_query);

struct database_query {
	struct jaco_life life;
	TAILQ_ENTRY(database_query) entry;
	struct runtimed *rt;
	struct jaco_call *call;
	struct engine_call *exec;
	struct jaco_timer timer;
	struct wire_database_state state;
	char reason[160]; /* the last line on stderr */
};

static void database_free(struct jaco_life *life)
{
	jaco_free(JACO_CONTAINER_OF(life, struct database_query, life));
}

static void database_end(struct database_query *query)
{
	engine_cancel(query->exec);
	TAILQ_REMOVE(query->rt->parts.database, query, entry);
	jaco_life_end(&query->life);
}

static void database_on_cancel(struct jaco_call *call, void *ctx)
{
	database_end(ctx);
}

static void database_on_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct database_query *query = ctx;
	jaco_auto(jaco_buf) struct jaco_buf masked = JACO_BUF_INIT;
	char line[sizeof(query->reason)];

	if (is_stderr)
		text = quote_copy(query->rt, NULL, text, n, &masked);
	(void)jaco_str_format(line, sizeof(line), "%.*s", (int)JACO_MIN(n, sizeof(line) - 1), text);
	jaco_str_make_utf8(line);
	if (is_stderr)
		(void)jaco_str_copy(query->reason, sizeof(query->reason), line);
	else if (jaco_str_eq(line, "accepted"))
		query->state.accepted = true;
	else if (jaco_str_eq(line, "refused"))
		query->state.refused = true;
	else if (jaco_str_eq(line, "open"))
		query->state.open = true;
	else if (jaco_str_eq(line, "recent"))
		query->state.recent = true;
	else if (jaco_str_starts(line, "writes "))
		(void)jaco_str_to_u64(line + strlen("writes "), INT64_MAX, &query->state.writes);
}

static void database_on_done(void *ctx, const struct jaco_err *failure)
{
	struct database_query *query = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	query->exec = NULL;
	if (failure) {
		jaco_err_set(&err, JACO_UNAVAILABLE, "cannot query the database: %s",
			     query->reason[0] ? query->reason : failure->text);
		jaco_call_fail(query->call, &err);
	} else {
		/* far below the queue limit */
		(void)jaco_call_event(query->call, runtimed_database_check, &query->state, NULL);
		jaco_call_end(query->call);
	}
	database_end(query);
}

static void database_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct database_query *query = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_TIMEOUT, "the database did not answer in time");
	jaco_call_fail(query->call, &err);
	database_end(query);
}

static const struct slot *database_find_slot(const struct runtimed *rt,
					     const struct wire_database_query *req)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (slot->service && !slot->is_once && slot->has_container &&
		    slot->c.state == ENGINE_RUNNING &&
		    jaco_str_eq(slot->deployment, req->deployment) &&
		    jaco_str_eq(slot->service_name, req->service))
			return slot;
	return NULL;
}

static void database_set_variable(struct jaco_hook *hook, const char *key, const char *value,
				  struct jaco_arena *arena)
{
	*JACO_ARENA_APPEND(arena, hook->environment.items, hook->environment.n) =
		(struct jaco_pair){key, value};
}

static int database_describe_login(const struct slot *slot, const struct wire_database_query *req,
				   struct jaco_arena *arena, struct jaco_hook *hook,
				   struct jaco_err *err)
{
	char *address = jaco_arena_alloc(arena, JACO_IPV4_TEXT_BYTES);

	if (!slot_address(slot))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s/%s has no address of its own",
				    req->deployment, req->service);
	jaco_ipv4_render(address, slot_address(slot));
	database_set_variable(hook, "JACO_ADDRESS", address, arena);
	database_set_variable(hook, "JACO_USER", req->user, arena);
	database_set_variable(hook, "JACO_PASSWORD", req->password ? req->password : "", arena);
	return 0;
}

/* The script puts the addresses into a statement. */
static int database_describe_clients(const struct wire_database_query *req,
				     struct jaco_arena *arena, struct jaco_hook *hook,
				     struct jaco_err *err)
{
	const char *clients = "";

	for (size_t i = 0; i < req->clients.n; i++) {
		const char *client = req->clients.v[i];

		if (client[strspn(client, "0123456789abcdef.:")])
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "clients must be IP addresses");
		clients = jaco_arena_printf(arena, "%s%s%s", clients, i ? "," : "", client);
	}
	database_set_variable(hook, "JACO_CLIENTS", clients, arena);
	return 0;
}

static int database_check_room(const struct runtimed *rt, struct jaco_err *err)
{
	const struct database_query *query;
	size_t n = 0;

	TAILQ_FOREACH(query, rt->parts.database, entry)
		n++;
	return n < QUERIES_MAX ? 0
			       : jaco_err_set(err, JACO_TOO_MANY_REQUESTS,
					      "too many queries to databases are in progress");
}

int runtimed_on_database_check(struct runtimed *rt, struct jaco_call *call,
			       const struct wire_database_query *req, struct jaco_err *err)
{
	const struct slot *slot = database_find_slot(rt, req);
	const char *words[] = {"/bin/sh", "-c", NULL};
	struct jaco_hook hook = {.command = {words, JACO_ARRAY_SIZE(words)}};
	struct database_query *query;

	if (runtimed_need_engine(rt, err) < 0 || database_check_room(rt, err) < 0)
		return jaco_err_pass(err);
	if (!slot)
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s/%s is not running on this node",
				    req->deployment, req->service);
	words[2] = jaco_recipe_query(slot->service, req->user != NULL, call->arena);
	if (!words[2])
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s/%s is not a database that supports this query",
				    req->deployment, req->service);
	if ((req->user ? database_describe_login(slot, req, call->arena, &hook, err)
		       : database_describe_clients(req, call->arena, &hook, err)) < 0)
		return jaco_err_pass(err);
	query = jaco_alloc(sizeof(*query));
	query->rt = rt;
	query->call = call;
	TAILQ_INSERT_TAIL(rt->parts.database, query, entry);
	jaco_life_begin(&query->life, rt->loop, database_free);
	jaco_life_timer(&query->life, &query->timer, database_on_timer, query);
	jaco_timer_arm(&query->timer, QUERY_MS);
	jaco_call_on_cancel(call, database_on_cancel, query);
	query->exec = engine_exec(rt->engine, slot->c.id, &hook, database_on_line, database_on_done,
				  query);
	return 0;
}

/* Fail all calls in progress with @why. */
static void database_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	struct database_query *query;

	while ((query = TAILQ_FIRST(rt->parts.database))) {
		jaco_call_fail(query->call, why);
		database_end(query);
	}
}

static void database_open(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.database);
}

const struct part database_part = {
	.size = sizeof(struct database_queries), .open = database_open, .stop = database_stop_all};
