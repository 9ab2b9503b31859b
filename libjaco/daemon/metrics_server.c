/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/metrics_server.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/common.h"
#include "libjaco/daemon/httpd.h"
#include "libjaco/io/life.h"
#include "libjaco/wire/daemons.h"

#define ANSWER_MS 2000
#define RETRY_MS  10000
#define TEXT_MAX  (4 * 1024 * 1024)

struct jaco_metrics_server {
	struct jaco_daemon *daemon;
	struct jaco_addr addr;
	struct jaco_httpd httpd;
	struct jaco_timer retry;
	bool is_logged; /* the failure to listen */
};

struct jaco_gather {
	struct jaco_daemon *daemon;
	struct jaco_life life;
	struct jaco_timer none; /* finishes if no daemon was queried */
	struct part {
		struct jaco_gather *gather;
		struct jaco_client client;
		bool is_open, is_up;
	} parts[JACO_DAEMONS];
	size_t n_awaited;
	struct jaco_buf text;
	jaco_gathered_fn *done;
	void *ctx;
};

static void gather_free(struct jaco_life *life)
{
	struct jaco_gather *gather = JACO_CONTAINER_OF(life, struct jaco_gather, life);

	for (size_t i = 0; i < JACO_DAEMONS; i++)
		if (gather->parts[i].is_open)
			jaco_client_close(&gather->parts[i].client);
	jaco_buf_fini(&gather->text);
	jaco_free(gather);
}

void jaco_metrics_forget(struct jaco_gather *gather)
{
	jaco_life_end(&gather->life);
}

static void gather_finish(struct jaco_gather *gather)
{
	static const char name[] = "jaco_raftd_daemon_up";
	char label[64];

	jaco_metrics_family(&gather->text, name, "gauge",
			    "1 if this daemon of the node is responding.");
	for (size_t i = 0; i < JACO_DAEMONS; i++) {
		(void)jaco_str_format(label, sizeof(label), "daemon=\"%s\"", jaco_daemons[i].name);
		jaco_metrics_sample(&gather->text, name, label, gather->parts[i].is_up);
	}
	jaco_life_end(&gather->life);
	gather->done(gather->ctx, &gather->text);
}

static void gather_on_reply(void *ctx, const void *out, const struct jaco_err *err)
{
	struct part *part = ctx;
	struct jaco_gather *gather = part->gather;
	const struct wire_metrics_text *reply = out;

	if (jaco_life_is_over(&gather->life))
		return;
	part->is_up = !err;
	if (reply)
		jaco_buf_add_str(&gather->text, reply->text);
	if (--gather->n_awaited == 0)
		gather_finish(gather);
}

static void gather_on_empty(struct jaco_timer *timer, void *ctx)
{
	gather_finish(ctx);
}

static void gather_query(struct jaco_gather *gather, size_t i, const char *routes_of)
{
	const struct wire_metrics_filter filter = {.routes_of = routes_of};
	struct part *part = &gather->parts[i];

	part->gather = gather;
	part->is_open = true;
	if (!jaco_daemon_connect(gather->daemon, &part->client, jaco_daemons[i].name))
		return;
	gather->n_awaited++;
	(void)jaco_client_call(&part->client, &wire_daemon_metrics, &filter, ANSWER_MS,
			       gather_on_reply, part);
}

struct jaco_gather *jaco_metrics_gather(struct jaco_daemon *daemon, const char *routes_of,
					jaco_gathered_fn *done, void *ctx)
{
	struct jaco_gather *gather = jaco_alloc(sizeof(*gather));

	gather->daemon = daemon;
	gather->done = done;
	gather->ctx = ctx;
	gather->text = JACO_BUF_BOUND(TEXT_MAX);
	jaco_life_begin(&gather->life, &daemon->loop, gather_free);
	jaco_life_timer(&gather->life, &gather->none, gather_on_empty, gather);
	if (!routes_of)
		daemon_render_metrics(daemon, &gather->text);
	for (size_t i = 0; i < JACO_DAEMONS; i++) {
		gather->parts[i].is_up = jaco_str_eq(jaco_daemons[i].name, daemon->spec->name);
		if (!gather->parts[i].is_up)
			gather_query(gather, i, routes_of);
	}
	if (gather->n_awaited == 0)
		jaco_timer_arm(&gather->none, 0);
	return gather;
}

/* --- HTTP --- */

static void metrics_on_disconnect(struct jaco_httpd_call *http, void *ctx)
{
	jaco_metrics_forget(ctx);
}

static void metrics_on_gathered(void *ctx, const struct jaco_buf *text)
{
	struct jaco_httpd_call *http = ctx;

	jaco_httpd_on_gone(http, NULL, NULL);
	if (text->overflow)
		jaco_httpd_reply(http, 503, "", NULL, 0);
	else
		jaco_httpd_reply(http, 200,
				 "Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n",
				 text->data, text->n);
}

static bool metrics_is_loopback(const struct jaco_addr *addr)
{
	char text[JACO_ADDR_TEXT_BYTES];

	jaco_addr_render_host(text, addr);
	return jaco_str_starts(text, "127.") || jaco_str_eq(text, "::1");
}

/* Detect DNS rebinding: a web page opened on this node can point its own domain at loopback and
 * read the metrics.  The browser then sends that domain as Host. */
static bool metrics_is_rebinding(const struct jaco_metrics_server *server,
				 const struct jaco_httpd_call *http)
{
	char host[512]; /* fits any valid host name */
	struct jaco_addr addr;

	if (!metrics_is_loopback(&server->addr) ||
	    !jaco_httpd_header(http, "Host", host, sizeof(host)) ||
	    jaco_str_eq(host, "localhost") || jaco_str_starts(host, "localhost:"))
		return false;
	return jaco_addr_parse(&addr, host, 80, NULL) < 0 || !metrics_is_loopback(&addr);
}

static void metrics_on_request(struct jaco_httpd_call *http, void *ctx)
{
	static const char hint[] = "the metrics are at /metrics\n";
	static const char refusal[] = "use localhost or a loopback address\n";
	struct jaco_metrics_server *server = ctx;

	if (metrics_is_rebinding(server, http))
		jaco_httpd_reply(http, 403, "Content-Type: text/plain\r\n", refusal,
				 strlen(refusal));
	else if (jaco_str_eq(jaco_httpd_path(http), "/metrics"))
		jaco_httpd_on_gone(
			http, metrics_on_disconnect,
			jaco_metrics_gather(server->daemon, NULL, metrics_on_gathered, http));
	else
		jaco_httpd_reply(http, 404, "Content-Type: text/plain\r\n", hint, strlen(hint));
}

static void metrics_listen(struct jaco_timer *timer, void *ctx)
{
	struct jaco_metrics_server *server = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_httpd_open(&server->httpd, &server->daemon->loop, &server->addr,
			    metrics_on_request, server, &err) >= 0) {
		server->is_logged = false;
		return;
	}
	if (!server->is_logged)
		JACO_LOG_FAILURE(JACO_LOG_NOTICE, "cannot serve metrics, trying again", &err,
				 KV_STR(option, "metrics_addr"));
	server->is_logged = true;
	jaco_timer_arm(timer, RETRY_MS);
}

struct jaco_metrics_server *jaco_metrics_serve(struct jaco_daemon *daemon)
{
	struct jaco_metrics_server *server;
	struct jaco_addr addr;

	if (jaco_str_eq(daemon->config.metrics_addr, "off") ||
	    jaco_addr_parse(&addr, daemon->config.metrics_addr, 0, NULL) < 0)
		return NULL;
	server = jaco_alloc(sizeof(*server));
	server->daemon = daemon;
	server->addr = addr;
	jaco_timer_init(&daemon->loop, &server->retry, metrics_listen, server);
	metrics_listen(&server->retry, server);
	return server;
}

void jaco_metrics_server_free(struct jaco_metrics_server *server)
{
	if (!server)
		return;
	jaco_timer_fini(&server->retry);
	jaco_httpd_close(&server->httpd);
	jaco_life_settle(&server->daemon->loop);
	jaco_free(server);
}
