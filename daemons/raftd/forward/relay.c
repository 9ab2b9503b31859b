/* SPDX-License-Identifier: Apache-2.0
 *
 * relay.c - routes calls by the method tables in libjaco/wire/def, without decoding them. */
#include "daemons/raftd/forward/relay.h"

#include <string.h>
#include <sys/stat.h>

#include "daemons/raftd/forward/spread.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/io/life.h"
#include "libjaco/wire/daemons.h"

#define RELAY_DEADLINE_MS 30000
#define DRAIN_POLL_MS     20

struct relay {
	struct node *node;
	struct link *link;
	struct spread *spread;
	struct jaco_client clients[JACO_DAEMONS_PEERS];
	bool is_open[JACO_DAEMONS_PEERS];
	ino_t sockets[JACO_DAEMONS_PEERS]; /* that the clients connected to */
	TAILQ_HEAD(, relay_stream) streams;
};

/* Which daemon a method belongs to. */
static const struct {
	const char *method;
	const char *name;
} owners[] = {
#define METHOD(d, m, n, in, out, r, f) {n, #d},
#include "libjaco/wire/pass_methods.h"
#include "libjaco/wire/def/schedd.def"
#include "libjaco/wire/def/ipamd.def"
#include "libjaco/wire/def/meshd.def"
#include "libjaco/wire/def/fwd.def"
#include "libjaco/wire/def/dnsd.def"
#include "libjaco/wire/def/proxyd.def"
#include "libjaco/wire/def/imaged.def"
#include "libjaco/wire/def/runtimed.def"
#include "libjaco/wire/def/hookd.def"
#include "libjaco/wire/pass_end.h"
	{NULL, NULL}};

const char *relay_owner(const char *method)
{
	for (size_t i = 0; owners[i].method; i++)
		if (strcmp(owners[i].method, method) == 0)
			return strcmp(owners[i].name, "fwd") == 0 ? "fwd-nft" : owners[i].name;
	return NULL;
}

/* No automatic reconnect, so a stopped daemon costs nothing until it is called.  A new socket
 * means a new process: the previous server of proxyd keeps its connection, and it may hang. */
struct jaco_client *relay_client(struct relay *relay, const char *name)
{
	struct stat st = {0};
	char path[108];

	for (size_t i = 0; i < JACO_DAEMONS_PEERS; i++) {
		struct jaco_client *client = &relay->clients[i];

		if (strcmp(jaco_daemons_peers[i].name, name) != 0)
			continue;
		jaco_daemon_peer_path(relay->node->daemon, name, path);
		if ((stat(path, &st) < 0 || st.st_ino == relay->sockets[i]) && client->is_up)
			return client;
		if (relay->is_open[i])
			jaco_client_close(client);
		relay->sockets[i] = st.st_ino;
		relay->is_open[i] = true;
		return jaco_daemon_connect(relay->node->daemon, client, name) ? client : NULL;
	}
	return NULL;
}

static void relay_on_reply(void *call, const void *packed, size_t n, const struct jaco_err *err)
{
	if (err && err->code != JACO_OK)
		jaco_call_fail(call, err);
	else
		jaco_call_reply_raw(call, packed, n);
}

/* --- calls with a single reply share one connection --- */

static void relay_on_cancel(struct jaco_call *call, void *ctx)
{
	jaco_client_cancel(ctx);
}

int relay_ask(struct relay *relay, struct jaco_call *call, const char *name, const char *method,
	      struct wire_bin params, jaco_raw_fn *on_reply, struct jaco_err *err)
{
	struct jaco_client *client = relay_client(relay, name);

	if (!client)
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not running on this node", name);
	jaco_call_on_cancel(call, relay_on_cancel,
			    jaco_client_call_raw(client, method, params.data, params.n,
						 call->identity, RELAY_DEADLINE_MS, NULL, on_reply,
						 call));
	return 0;
}

/* --- one connection per stream: closing it tells the daemon that the reader is gone --- */

struct relay_stream {
	TAILQ_ENTRY(relay_stream) link;
	struct jaco_life life; /* the stream may end inside a callback of its client */
	struct relay *relay;
	struct jaco_client client;
	struct jaco_call *call;  /* NULL once the stream has ended */
	struct jaco_timer drain; /* armed while a slow reader pauses reads from the daemon */
};

static void relay_stream_free(struct jaco_life *life)
{
	struct relay_stream *stream = JACO_CONTAINER_OF(life, struct relay_stream, life);

	TAILQ_REMOVE(&stream->relay->streams, stream, link);
	jaco_client_close(&stream->client);
	jaco_free(stream);
}

static void relay_stream_end(struct relay_stream *stream)
{
	stream->call = NULL;
	jaco_life_end(&stream->life);
}

static void relay_stream_on_event(void *ctx, const void *packed, size_t n,
				  const struct jaco_err *err)
{
	struct relay_stream *stream = ctx;

	if (!stream->call)
		return;
	/* pause at half the limit: the rest is for events already read, so none is lost */
	(void)jaco_call_event_raw(stream->call, packed, n, NULL);
	if (jaco_call_queued(stream->call) > JACO_OUTPUT_HIGH_WATER / 2) {
		jaco_client_listen(&stream->client, false);
		jaco_timer_arm_if_idle(&stream->drain, DRAIN_POLL_MS);
	}
}

static void relay_stream_on_drain(struct jaco_timer *timer, void *ctx)
{
	struct relay_stream *stream = ctx;

	if (stream->call && jaco_call_queued(stream->call) > JACO_OUTPUT_HIGH_WATER / 4)
		jaco_timer_arm(timer, DRAIN_POLL_MS);
	else
		jaco_client_listen(&stream->client, true);
}

static void relay_stream_on_reply(void *ctx, const void *packed, size_t n,
				  const struct jaco_err *err)
{
	struct relay_stream *stream = ctx;

	if (!stream->call)
		return;
	relay_on_reply(stream->call, packed, n, err);
	relay_stream_end(stream);
}

static void relay_stream_on_cancel(struct jaco_call *call, void *ctx)
{
	relay_stream_end(ctx);
}

static int relay_stream_open(struct relay *relay, struct jaco_call *call, const char *name,
			     const void *params, size_t n, struct jaco_err *err)
{
	struct relay_stream *stream = jaco_alloc(sizeof(*stream));

	stream->relay = relay;
	stream->call = call;
	TAILQ_INSERT_TAIL(&relay->streams, stream, link);
	jaco_life_begin(&stream->life, &relay->node->daemon->loop, relay_stream_free);
	jaco_life_timer(&stream->life, &stream->drain, relay_stream_on_drain, stream);
	if (!jaco_daemon_connect(relay->node->daemon, &stream->client, name)) {
		relay_stream_end(stream);
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not running on this node", name);
	}
	jaco_call_on_cancel(call, relay_stream_on_cancel, stream);
	(void)jaco_client_call_raw(&stream->client, call->method_name, params, n, call->identity, 0,
				   relay_stream_on_event, relay_stream_on_reply, stream);
	return 0;
}

/* Forward to the node named in the call.  No deadline: output waits until the client reads it. */
static int relay_pass_to_node(struct relay *relay, struct jaco_call *call, const char *name,
			      struct jaco_err *err)
{
	struct wire_at_node at;

	if (jaco_unpack(&wire_at_node_desc, call->raw_params, call->raw_params_bytes, call->arena,
			&at, err) < 0)
		return -(int)err->code;
	return jaco_str_eq(at.node, relay->node->host)
		       ? relay_stream_open(relay, call, name, call->raw_params,
					   call->raw_params_bytes, err)
		       : spread_call(relay->spread, call, name, call->raw_params,
				     call->raw_params_bytes, err);
}

int relay_pass(struct relay *relay, struct jaco_call *call, struct jaco_err *err)
{
	static const uint8_t empty_map = 0x80;
	const char *name = relay_owner(call->method_name);
	const void *params = call->raw_params_bytes ? call->raw_params : &empty_map;
	size_t n = call->raw_params_bytes ? call->raw_params_bytes : 1;

	if (spread_takes_one(call->method_name))
		return relay_pass_to_node(relay, call, name, err);
	if (spread_takes(call->method_name) && !TAILQ_EMPTY(&relay->link->peers))
		return spread_call(relay->spread, call, name, params, n, err);
	if (jaco_method_find(call->method_name)->flags & METHOD_STREAM)
		return relay_stream_open(relay, call, name, params, n, err);
	return relay_ask(relay, call, name, call->method_name,
			 (struct wire_bin){.data = params, .n = n}, relay_on_reply, err);
}

bool relay_has_run(const struct relay *relay, const struct wire_secrets_query *query)
{
	const struct relay_stream *stream;

	TAILQ_FOREACH(stream, &relay->streams, link) {
		const struct jaco_call *call = stream->call;

		if (call &&
		    spread_is_run(call->method_name,
				  (struct wire_bin){call->raw_params, call->raw_params_bytes},
				  query))
			return true;
	}
	return spread_has_run(relay->spread, query);
}

struct relay *relay_new(struct node *node, struct link *link, struct spread *spread)
{
	struct relay *relay = jaco_alloc(sizeof(*relay));

	relay->node = node;
	relay->link = link;
	relay->spread = spread;
	TAILQ_INIT(&relay->streams);
	return relay;
}

void relay_free(struct relay *relay)
{
	struct relay_stream *stream;

	if (!relay)
		return;
	TAILQ_FOREACH (stream, &relay->streams, link) {
		if (stream->call)
			jaco_call_on_cancel(stream->call, NULL, NULL);
		relay_stream_end(stream);
	}
	jaco_life_settle(&relay->node->daemon->loop);
	for (size_t i = 0; i < JACO_DAEMONS_PEERS; i++)
		if (relay->is_open[i])
			jaco_client_close(&relay->clients[i]);
	jaco_free(relay);
}
