/* SPDX-License-Identifier: Apache-2.0
 *
 * spread.c - a gathering is a call that waits for its legs: one per member.  An errand is the other
 * end of a leg: a call to a daemon of this node on behalf of a gathering elsewhere. */
#include "daemons/raftd/forward/spread.h"

#include <string.h>

#include "daemons/raftd/store/read.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/io/life.h"

#define POLL_MS          20
#define AGAIN_MS         2000         /* until an endless stream asks a node again */
#define ERRANDS_PER_PEER 320          /* 64 commands that are talked to, four pieces for each */
#define PARAMS_MAX       65536	      /* wire_raft_ask.params */
#define EVENT_MAX        (256 * 1024) /* one event; a log line is at most 64 KiB */

struct leg {
	char host[JACO_HOST_MAX + 1];
	bool is_over;
	bool matters;   /* a replica that is asked for belongs there */
	uint64_t taken; /* bytes passed on and not yet confirmed to the sender */
	bool has_failed;
	uint64_t heard_ms; /* wall: its last event, or when it was first asked */
};

struct gathering {
	TAILQ_ENTRY(gathering) next;
	struct jaco_life life; /* the client may be in the middle of its own call-back */
	struct spread *spread;
	uint64_t id;
	struct jaco_call *call; /* NULL: over */
	bool is_stream; /* of many: one that fails does not end it */
	bool is_rows;   /* with a node and its problem, not log lines */
	const struct wire_logs_query *endless; /* for containers that may start on any node */
	struct jaco_timer again;
	size_t n_legs;
	struct leg legs[JACO_NODES_MAX];
	struct jaco_client client; /* to the daemon of this node, the last leg; or never opened */
	struct jaco_err failure;
	struct jaco_timer poll; /* the reader lags: nothing is confirmed until it has caught up */
};

struct errand {
	TAILQ_ENTRY(errand) next;
	struct jaco_life life;
	struct spread *spread;
	struct link_asker asker;
	uint64_t raft_id; /* who asked */
	uint64_t id;
	uint64_t under_way, window;
	struct jaco_buf exec; /* the parameters, if it is an exec.open */
	struct jaco_client client;
};

struct spread {
	struct node *node;
	struct link *link;
	uint64_t next_id;
	TAILQ_HEAD(, gathering) gatherings;
	TAILQ_HEAD(, errand) errands;
};

/* Which daemon answers, and for whom it is meant: nothing else crosses from node to node. */
static const struct {
	const char *method;
	const char *daemon;
	enum { SPREAD_MERGED, SPREAD_ROWS, SPREAD_ALL, SPREAD_ONE } how;
	uint64_t window; /* 0: SPREAD_WINDOW */
} spreads[] = {{"logs.stream", "runtimed", SPREAD_MERGED, 0},
	       {"metrics.stream", "raftd", SPREAD_MERGED, 0},
	       {"volumes.remove", "runtimed", SPREAD_ALL, 0},
	       {"exec.open", "runtimed", SPREAD_ONE, 0},
	       {"exec.send", "runtimed", SPREAD_ONE, 0},
	       {"node.disk", "runtimed", SPREAD_ONE, 0},
	       {"node.resume", "runtimed", SPREAD_ONE, 0},
	       {"volume.open", "runtimed", SPREAD_ONE, 0},
	       {"volume.former", "runtimed", SPREAD_ONE, SPREAD_BULK_WINDOW},
	       {"volume.send", "runtimed", SPREAD_ONE, SPREAD_BULK_WINDOW},
	       {"standby.source", "runtimed", SPREAD_ONE, 0},
	       {"backup.open", "runtimed", SPREAD_ONE, 0},
	       {"volume.users", "runtimed", SPREAD_ONE, 0},
	       {"volume.peek", "runtimed", SPREAD_ONE, 0},
	       {"database.check", "runtimed", SPREAD_ONE, 0},
	       {"volume.remove", "runtimed", SPREAD_ONE, 0},
	       {"volume.list", "runtimed", SPREAD_ROWS, 0},
	       {"volume.look", "runtimed", SPREAD_ROWS, 0},
	       {"volume.sizes", "runtimed", SPREAD_ROWS, 0},
	       {"load.history", "hookd", SPREAD_ROWS, 0},
	       {"load.paths", "proxyd", SPREAD_ROWS, 0},
	       {"ports.take", "proxyd", SPREAD_ONE, 0},
	       {"image.list", "imaged", SPREAD_ROWS, 0},
	       {"image.pull", "imaged", SPREAD_ONE, 0},
	       {"image.prune", "imaged", SPREAD_ROWS, 0},
	       {"image.prune_all", "imaged", SPREAD_ROWS, 0},
	       {"image.get", "imaged", SPREAD_ONE, SPREAD_BULK_WINDOW}};

static size_t find_spread(const char *method)
{
	size_t i = 0;

	while (i < JACO_ARRAY_SIZE(spreads) && !jaco_str_eq(spreads[i].method, method))
		i++;
	return i;
}

bool spread_takes(const char *method)
{
	return find_spread(method) < JACO_ARRAY_SIZE(spreads);
}

bool spread_takes_one(const char *method)
{
	return spread_takes(method) && spreads[find_spread(method)].how == SPREAD_ONE;
}

/* --- the asking side --- */

static void on_gathering_over(struct jaco_life *life)
{
	struct gathering *g = JACO_CONTAINER_OF(life, struct gathering, life);

	TAILQ_REMOVE(&g->spread->gatherings, g, next);
	jaco_client_close(&g->client);
	jaco_free(g);
}

static void send_taken(struct gathering *g, struct leg *leg, bool is_gone)
{
	struct link_peer *peer = link_find(g->spread->link, leg->host);
	struct wire_raft_taken msg = {.id = g->id, .bytes = leg->taken, .gone = is_gone};

	leg->taken = 0;
	if (peer)
		link_send(peer, "raft.taken", &wire_raft_taken_desc, &msg);
}

static void gathering_end(struct gathering *g)
{
	for (size_t i = 0; i + 1 < g->n_legs; i++)
		if (!g->legs[i].is_over)
			send_taken(g, &g->legs[i], true);
	g->call = NULL;
	jaco_life_end(&g->life);
}

static void on_gathering_cancel(struct jaco_call *call, void *ctx)
{
	gathering_end(ctx);
}

static void answer_if_over(struct gathering *g)
{
	struct jaco_call *call = g->call;

	for (size_t i = 0; i < g->n_legs; i++)
		if (!g->legs[i].is_over)
			return;
	if (g->failure.code != JACO_OK)
		jaco_call_fail(call, &g->failure);
	else
		jaco_call_reply_raw(call, "\x80", 1);
	gathering_end(g);
}

/* Half of the output's bound is left for what is under way already: nothing is lost. */
static bool lags(const struct gathering *g)
{
	return jaco_call_queued(g->call) > JACO_OUTPUT_HIGH_WATER / 4;
}

static void confirm(struct gathering *g)
{
	for (size_t i = 0; i + 1 < g->n_legs; i++)
		if (!g->legs[i].is_over && g->legs[i].taken >= SPREAD_WINDOW / 4)
			send_taken(g, &g->legs[i], false);
	jaco_client_listen(&g->client, true);
}

static void on_poll(struct jaco_timer *timer, void *ctx)
{
	struct gathering *g = ctx;

	if (g->call && lags(g))
		jaco_timer_arm(timer, POLL_MS);
	else if (g->call)
		confirm(g);
}

static void pass_on(struct gathering *g, struct leg *leg, const void *packed, size_t n)
{
	(void)jaco_call_event_raw(g->call, packed, n, NULL);
	leg->taken += n;
	leg->heard_ms = (uint64_t)jaco_time_wall_ms();
	leg->matters = true;
	if (!lags(g)) {
		if (leg->taken >= SPREAD_WINDOW / 4 && leg != &g->legs[g->n_legs - 1])
			send_taken(g, leg, false);
		return;
	}
	jaco_client_listen(&g->client, false);
	jaco_timer_arm_if_idle(&g->poll, POLL_MS);
}

/* A leg ends badly: a stream tells its reader and goes on with the others.  @code may be NULL. */
static void leg_failed(struct gathering *g, struct leg *leg, const char *code, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct wire_log_line line = {
		.replica = "-", .host = leg->host, .text = text, .is_stderr = true};
	struct wire_image_row row = {.node = leg->host, .problem = text};

	leg->has_failed = true;
	if (g->endless)
		jaco_timer_arm_if_idle(&g->again, AGAIN_MS);
	if (!leg->matters)
		return;
	leg->matters = false; /* the next failure is no news */
	if (!g->is_stream)
		jaco_err_set(&g->failure, code ? jaco_code_find(code) : JACO_UNAVAILABLE,
			     "%s: %s", leg->host, text);
	else if (jaco_pack(&packed, g->is_rows ? &wire_image_row_desc : &wire_log_line_desc,
			   g->is_rows ? (const void *)&row : &line, NULL) >= 0)
		(void)jaco_call_event_raw(g->call, packed.data, packed.n, NULL);
}

static void on_local_event(void *ctx, const void *packed, size_t n, const struct jaco_err *err)
{
	struct gathering *g = ctx;

	if (g->call)
		pass_on(g, &g->legs[g->n_legs - 1], packed, n);
}

static void on_local_reply(void *ctx, const void *packed, size_t n, const struct jaco_err *err)
{
	struct gathering *g = ctx;
	struct leg *leg = &g->legs[g->n_legs - 1];

	if (!g->call)
		return;
	leg->is_over = leg->matters = true;
	if (err && err->code != JACO_OK && g->is_rows)
		leg_failed(g, leg, NULL, err->text); /* an engine is away, here as elsewhere */
	else if (err && err->code != JACO_OK)
		g->failure = *err; /* what is wrong with the question is wrong everywhere */
	if (g->endless && g->failure.code != JACO_OK) { /* its reader must learn of it */
		jaco_call_fail(g->call, &g->failure);
		gathering_end(g);
		return;
	}
	answer_if_over(g);
}

/* Silence of a node that has none of them is no loss. */
static bool has_one(struct node *node, struct jaco_arena *arena,
		    const struct wire_logs_query *query, const char *host)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct jaco_err err = JACO_ERR_INIT;
	const char *prefix = query->deployment && !query->replica
				     ? jaco_arena_printf(arena, "/replica/%s/", query->deployment)
				     : "/replica/";
	struct wire_replica replica;

	if (!query->deployment && !query->replica) /* metrics, which every apply asks for */
		return false;
	while (store_next(&node->store, prefix, key, &wire_replica_desc, arena, &replica, NULL,
			  &err) > 0) {
		if (query->replica ? !jaco_str_eq(replica.id, query->replica)
				   : !jaco_str_eq(replica.deployment, query->deployment) ||
					     (query->service &&
					      !jaco_str_eq(replica.service, query->service)))
			continue;
		if (JACO_FIND(replica.generations.v, replica.generations.n, .host, host))
			return true;
	}
	return false;
}

static bool leg_matters(struct gathering *g, const void *params, size_t n, const char *host)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_logs_query query;

	return !g->is_stream || g->is_rows ||
	       jaco_unpack(&wire_logs_query_desc, params, n, &arena, &query, NULL) < 0 ||
	       has_one(g->spread->node, &arena, &query, host);
}

static void ask_peer(struct gathering *g, struct link_peer *peer, const char *method,
		     const void *params, size_t n)
{
	struct wire_raft_ask msg = {.id = g->id, .method = method, .identity = g->call->identity,
				    .params = {.data = params, .n = n}};
	struct leg *leg = &g->legs[g->n_legs++];

	(void)jaco_str_copy(leg->host, sizeof(leg->host), peer->host);
	leg->matters = leg_matters(g, params, n, peer->host);
	leg->heard_ms = (uint64_t)jaco_time_wall_ms();
	if (peer->liveness != JACO_LIVENESS_UNREACHABLE && link_is_up(peer)) {
		link_send(peer, "raft.ask", &wire_raft_ask_desc, &msg);
		return;
	}
	leg->is_over = true;
	leg_failed(g, leg, NULL,
		   g->is_stream ? "is not responding: its entries are missing here"
				: "is not responding, so nothing can be done there");
}

/* A node that returns, for example from a reboot, continues with what has been missed. */
static void spread_on_again(struct jaco_timer *timer, void *ctx)
{
	struct gathering *g = ctx;

	for (size_t i = 0; g->call && i + 1 < g->n_legs; i++) {
		jaco_auto(jaco_buf) struct jaco_buf params = JACO_BUF_INIT;
		struct leg *leg = &g->legs[i];
		struct link_peer *peer = link_find(g->spread->link, leg->host);
		struct wire_logs_query query = {.deployment = g->endless->deployment,
						.service = g->endless->service,
						.replica = g->endless->replica,
						.follow = true,
						.later = true,
						.timestamps = g->endless->timestamps,
						.since = leg->heard_ms};

		if (!leg->has_failed || !peer)
			continue;
		if (!link_is_up(peer) ||
		    jaco_pack(&params, &wire_logs_query_desc, &query, NULL) < 0) {
			jaco_timer_arm_if_idle(timer, AGAIN_MS);
			continue;
		}
		leg->is_over = leg->has_failed = false;
		leg->taken = 0;
		link_send(peer, "raft.ask", &wire_raft_ask_desc,
			  &(struct wire_raft_ask){.id = g->id,
						  .method = g->call->method_name,
						  .identity = g->call->identity,
						  .params = {.data = params.data, .n = params.n}});
	}
}

static const struct wire_logs_query *spread_find_endless(struct jaco_call *call, const void *params,
							 size_t n)
{
	struct wire_logs_query *query = jaco_arena_alloc(call->arena, sizeof(*query));

	return jaco_str_eq(call->method_name, wire_runtimed_logs_stream.name) &&
			       jaco_unpack(&wire_logs_query_desc, params, n, call->arena, query,
					   NULL) >= 0 &&
			       query->follow && query->later
		       ? query
		       : NULL;
}

static struct gathering *gathering_new(struct spread *spread, struct jaco_call *call)
{
	struct gathering *g = jaco_alloc(sizeof(*g));
	bool is_rows = spreads[find_spread(call->method_name)].how == SPREAD_ROWS;

	*g = (struct gathering){.spread = spread,
				.id = ++spread->next_id,
				.call = call,
				.is_rows = is_rows,
				.is_stream =
					is_rows || spreads[find_spread(call->method_name)].how ==
							   SPREAD_MERGED};
	TAILQ_INSERT_TAIL(&spread->gatherings, g, next);
	jaco_life_begin(&g->life, &spread->node->daemon->loop, on_gathering_over);
	jaco_life_timer(&g->life, &g->poll, on_poll, g);
	jaco_life_timer(&g->life, &g->again, spread_on_again, g);
	return g;
}

/* The leg to this node, always the last, is over from the beginning. */
static int ask_one(struct spread *spread, struct jaco_call *call, const void *params, size_t n,
		   struct jaco_err *err)
{
	struct wire_at_node at;
	struct link_peer *peer;
	struct gathering *g;

	if (jaco_unpack(&wire_at_node_desc, params, n, call->arena, &at, err) < 0)
		return -(int)err->code;
	peer = link_find(spread->link, at.node);
	if (!peer)
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", at.node);
	g = gathering_new(spread, call);
	jaco_call_on_cancel(call, on_gathering_cancel, g);
	ask_peer(g, peer, call->method_name, params, n);
	g->legs[g->n_legs++].is_over = true;
	if (g->failure.code != JACO_OK) { /* not heard */
		*err = g->failure;
		gathering_end(g);
		return -(int)err->code;
	}
	return 0;
}

int spread_call(struct spread *spread, struct jaco_call *call, const char *daemon,
		const void *params, size_t n, struct jaco_err *err)
{
	struct gathering *g;
	struct link_peer *peer;

	if (n > PARAMS_MAX)
		return jaco_err_set(err, JACO_MESSAGE_TOO_LARGE,
				    "a request of %zu bytes is too large", n);
	if (spread_takes_one(call->method_name))
		return ask_one(spread, call, params, n, err);
	g = gathering_new(spread, call);
	g->endless = spread_find_endless(call, params, n);
	if (!jaco_daemon_connect(spread->node->daemon, &g->client, daemon)) {
		gathering_end(g);
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not running on this node",
				    daemon);
	}
	jaco_call_on_cancel(call, on_gathering_cancel, g);
	TAILQ_FOREACH(peer, &spread->link->peers, next)
		if (g->n_legs + 1 < JACO_NODES_MAX)
			ask_peer(g, peer, call->method_name, params, n);
	(void)jaco_str_copy(g->legs[g->n_legs].host, sizeof(g->legs[0].host), spread->node->host);
	g->n_legs++;
	(void)jaco_client_call_raw(&g->client, call->method_name, params, n, call->identity, 0,
				   on_local_event, on_local_reply, g);
	return 0;
}

static struct leg *find_leg(struct spread *spread, uint64_t id, const char *host,
			    struct gathering **out)
{
	TAILQ_FOREACH (*out, &spread->gatherings, next) {
		if ((*out)->id != id || !(*out)->call)
			continue;
		for (size_t i = 0; i + 1 < (*out)->n_legs; i++)
			if (!(*out)->legs[i].is_over && strcmp((*out)->legs[i].host, host) == 0)
				return &(*out)->legs[i];
	}
	return NULL;
}

void spread_on_told(struct spread *spread, struct link_peer *peer, const struct wire_raft_told *msg)
{
	struct gathering *g;
	struct leg *leg = spread ? find_leg(spread, msg->id, peer->host, &g) : NULL;

	if (!leg)
		return;
	if (msg->event.n)
		pass_on(g, leg, msg->event.data, msg->event.n);
	if (!msg->end)
		return;
	leg->is_over = true;
	if (msg->error)
		leg_failed(g, leg, msg->code, msg->error);
	answer_if_over(g);
}

/* --- the answering side --- */

static void on_errand_over(struct jaco_life *life)
{
	struct errand *errand = JACO_CONTAINER_OF(life, struct errand, life);

	TAILQ_REMOVE(&errand->spread->errands, errand, next);
	link_asker_end(&errand->asker);
	jaco_client_close(&errand->client);
	jaco_buf_fini(&errand->exec);
	jaco_free(errand);
}

static void on_asker_gone(void *ctx)
{
	struct errand *errand = ctx;

	jaco_life_end(&errand->life);
}

static void tell(struct link_conn *conn, const struct wire_raft_told *msg)
{
	link_tell(conn, "raft.told", &wire_raft_told_desc, msg);
}

static void on_event(void *ctx, const void *packed, size_t n, const struct jaco_err *err)
{
	struct errand *errand = ctx;
	struct wire_raft_told msg = {.id = errand->id, .event = {.data = packed, .n = n}};

	if (jaco_life_is_over(&errand->life) || n > EVENT_MAX)
		return;
	tell(errand->asker.conn, &msg);
	errand->under_way += n;
	if (errand->under_way > errand->window)
		jaco_client_listen(&errand->client, false);
}

static void on_reply(void *ctx, const void *packed, size_t n, const struct jaco_err *err)
{
	struct errand *errand = ctx;
	struct wire_raft_told msg = {.id = errand->id, .end = true};

	if (jaco_life_is_over(&errand->life))
		return;
	if (err && err->code != JACO_OK) {
		msg.error = err->text;
		msg.code = jaco_code_name(err->code);
	}
	tell(errand->asker.conn, &msg);
	jaco_life_end(&errand->life);
}

static size_t count_errands(const struct spread *spread, uint64_t raft_id)
{
	const struct errand *errand;
	size_t n = 0;

	TAILQ_FOREACH (errand, &spread->errands, next)
		n += errand->raft_id == raft_id;
	return n;
}

void spread_on_ask(struct spread *spread, struct link_peer *peer, struct link_conn *conn,
		   const struct wire_raft_ask *msg)
{
	struct wire_raft_told refusal = {.id = msg->id, .end = true};
	size_t which = find_spread(msg->method);
	struct errand *errand;

	if (!spread)
		return; /* closing */
	if (which == JACO_ARRAY_SIZE(spreads))
		refusal.error = "its version of JACO does not support this request";
	else if (count_errands(spread, peer->raft_id) >= ERRANDS_PER_PEER)
		refusal.error = "too many concurrent requests";
	if (refusal.error) {
		tell(conn, &refusal);
		return;
	}
	errand = jaco_alloc(sizeof(*errand));
	*errand = (struct errand){.spread = spread,
				  .raft_id = peer->raft_id,
				  .id = msg->id,
				  .window = spreads[which].window ? spreads[which].window
								  : SPREAD_WINDOW};
	if (jaco_str_eq(msg->method, wire_runtimed_exec_open.name))
		jaco_buf_add(&errand->exec, msg->params.data, msg->params.n);
	TAILQ_INSERT_TAIL(&spread->errands, errand, next);
	link_asker_begin(&errand->asker, conn, on_asker_gone, errand);
	jaco_life_begin(&errand->life, &spread->node->daemon->loop, on_errand_over);
	if (!jaco_daemon_connect(spread->node->daemon, &errand->client, spreads[which].daemon)) {
		char text[64];

		(void)jaco_str_format(text, sizeof(text), "its %s is not running",
				      spreads[which].daemon);
		refusal.error = text;
		tell(conn, &refusal);
		jaco_life_end(&errand->life);
		return;
	}
	(void)jaco_client_call_raw(&errand->client, msg->method, msg->params.data, msg->params.n,
				   msg->identity, 0,
				   on_event, on_reply, errand);
}

void spread_on_taken(struct spread *spread, struct link_peer *peer,
		     const struct wire_raft_taken *msg)
{
	struct errand *errand;

	if (!spread)
		return;
	TAILQ_FOREACH(errand, &spread->errands, next)
		if (errand->raft_id == peer->raft_id && errand->id == msg->id &&
		    !jaco_life_is_over(&errand->life))
			break;
	if (!errand)
		return;
	if (msg->gone) {
		jaco_life_end(&errand->life);
		return;
	}
	errand->under_way -= JACO_MIN(errand->under_way, msg->bytes);
	if (errand->under_way <= errand->window)
		jaco_client_listen(&errand->client, true);
}

bool spread_is_run(const char *method, struct wire_bin params,
		   const struct wire_secrets_query *query)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_exec_open open;

	return params.n > 0 && jaco_str_eq(method, wire_runtimed_exec_open.name) &&
	       jaco_unpack(&wire_exec_open_desc, params.data, params.n, &arena, &open, NULL) >= 0 &&
	       jaco_str_eq(open.replica, "-") && open.revision == query->revision &&
	       jaco_str_eq(open.deployment, query->deployment) &&
	       jaco_str_eq(open.service, query->service);
}

bool spread_has_run(const struct spread *spread, const struct wire_secrets_query *query)
{
	const struct errand *errand;

	TAILQ_FOREACH(errand, &spread->errands, next)
		if (!jaco_life_is_over(&errand->life) &&
		    spread_is_run(wire_runtimed_exec_open.name,
				  (struct wire_bin){errand->exec.data, errand->exec.n}, query))
			return true;
	return false;
}

/* --- both --- */

/* Its answers come on the connection that is lost. */
void spread_peer_down(struct spread *spread, struct link_peer *peer)
{
	struct gathering *g, *next;

	if (!spread)
		return;
	for (g = TAILQ_FIRST(&spread->gatherings); g; g = next) {
		bool was_open = false;

		next = TAILQ_NEXT(g, next);
		for (size_t i = 0; g->call && i + 1 < g->n_legs; i++) {
			struct leg *leg = &g->legs[i];

			if (leg->is_over || strcmp(leg->host, peer->host) != 0)
				continue;
			leg->is_over = was_open = true;
			leg_failed(g, leg, NULL,
				   g->is_stream
					   ? "disconnected: the rest of its entries is missing here"
					   : "disconnected");
		}
		if (was_open)
			answer_if_over(g);
	}
}

struct spread *spread_new(struct node *node, struct link *link)
{
	struct spread *spread = jaco_alloc(sizeof(*spread));

	spread->node = node;
	spread->link = link;
	TAILQ_INIT(&spread->gatherings);
	TAILQ_INIT(&spread->errands);
	return spread;
}

void spread_free(struct spread *spread)
{
	struct gathering *g;
	struct errand *errand;

	if (!spread)
		return;
	TAILQ_FOREACH (g, &spread->gatherings, next) {
		if (g->call)
			jaco_call_on_cancel(g->call, NULL, NULL);
		jaco_life_end(&g->life);
	}
	TAILQ_FOREACH (errand, &spread->errands, next)
		jaco_life_end(&errand->life);
	jaco_life_settle(&spread->node->daemon->loop);
	jaco_free(spread);
}
