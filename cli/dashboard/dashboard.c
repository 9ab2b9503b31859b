/* SPDX-License-Identifier: Apache-2.0
 *
 * dashboard.c - jaco dashboard: serves the page at a secret URL on loopback, or to one user who
 * signed in at dashboard.domain (domain.h).
 *
 * Other local users can connect to loopback, and so can any web page in a local browser.  So the
 * URL contains a secret, the Host header must name loopback (against DNS rebinding), and cross-site
 * requests are rejected.  A cookie would be weaker: browsers send it to every port of 127.0.0.1.
 * Commands are POSTs that repeat the secret in a header, which cross-site pages cannot send. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/command/cli.h"
#include "cli/commands.h"
#include "cli/dashboard/amend.h"
#include "cli/dashboard/command.h"
#include "cli/dashboard/domain.h"
#include "cli/dashboard/guard.h"
#include "cli/dashboard/load_table.h"
#include "cli/dashboard/news.h"
#include "cli/terminal/out.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/httpd.h"
#include "libjaco/io/life.h"
#include "libjaco/io/manager.h"
#include "libjaco/io/notify.h"
#include "libjaco/wire/print.h"

#define SECRET_BYTES 24
#define SECRET_TEXT  (JACO_BASE64_BYTES(SECRET_BYTES))

#define TEXT "Content-Type: text/plain; charset=utf-8\r\n" GUARD_FIELDS
#define JSON "Content-Type: application/json\r\n" GUARD_FIELDS

#define IDLE_MS 300000 /* an idle session's process exits; the next request starts a new one */
#define ANSWER_MS     10000
#define STEPS_MAX     400
#define ALL_STEPS_MAX 64 /* for all deployments */
#define TIME_MAX      (UINT64_C(1) << 48)

struct dashboard {
	struct cli *cli;
	struct news news;
	struct commands commands;
	struct jaco_httpd httpd;
	char secret[SECRET_TEXT]; /* "" in a session, where the cookie is the secret */
	uint16_t port;
	bool is_session;
	int handoff_fd; /* receives the session's connections (domain.h) */
	struct jaco_io handoff;
	struct jaco_timer idle;
};

/* --- access checks --- */

static bool dashboard_is_own_host(const struct dashboard *dashboard, const char *host)
{
	char own[2][32];

	(void)jaco_str_format(own[0], sizeof(own[0]), "127.0.0.1:%u", dashboard->port);
	(void)jaco_str_format(own[1], sizeof(own[1]), "localhost:%u", dashboard->port);
	return jaco_str_eq(host, own[0]) || jaco_str_eq(host, own[1]);
}

static bool dashboard_is_allowed(const struct dashboard *dashboard,
				 const struct jaco_httpd_call *http)
{
	char host[64];

	if (dashboard->is_session) /* jaco-proxyd forwards only requests for the domain */
		return guard_is_own_page(http, "https://");
	return jaco_httpd_header(http, "Host", host, sizeof(host)) &&
	       dashboard_is_own_host(dashboard, host) && guard_is_own_page(http, "http://");
}

static bool dashboard_secret_matches(const struct dashboard *dashboard, const char *text)
{
	size_t n = strlen(dashboard->secret);

	return strlen(text) >= n && jaco_secret_eq(text, dashboard->secret, n);
}

/* Returns "rest" of "/<secret>/rest", or NULL if the secret is wrong. */
static const char *dashboard_strip_secret(const struct dashboard *dashboard, const char *path)
{
	size_t n = strlen(dashboard->secret);

	if (dashboard->is_session)
		return path + 1;
	return dashboard_secret_matches(dashboard, path + 1) && path[n + 1] == '/' ? path + n + 2
										   : NULL;
}

/* --- the documents of a revision --- */

struct documents {
	struct jaco_httpd_call *http;
	struct jaco_pending *pending; /* NULL once the reply has arrived */
	char fields[1024];
};

static void documents_on_disconnect(struct jaco_httpd_call *http, void *ctx)
{
	struct documents *documents = ctx;

	jaco_client_cancel(documents->pending);
	jaco_free(documents);
}

static void documents_on_record(void *ctx, const void *out, const struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct documents *documents = ctx;
	const struct wire_got *got = out;
	struct wire_revision revision;
	json_t *json;

	documents->pending = NULL;
	if (err || !got->entry ||
	    jaco_unpack(&wire_revision_desc, got->entry->value.data, got->entry->value.n, &arena,
			&revision, NULL) < 0) {
		jaco_httpd_reply(documents->http, 404, documents->fields, NULL, 0);
		return;
	}
	json = jaco_json_from_msg(&wire_revision_desc, &revision);
	jaco_json_print_compact(&text, json);
	json_decref(json);
	jaco_httpd_reply(documents->http, 200, documents->fields, text.data, text.n);
}

/* Reply to @http, whose query is "DEPLOYMENT/REVISION", with the record as JSON, or 404. */
static void documents_send(struct cli *cli, struct jaco_httpd_call *http, const char *fields)
{
	const char *name = jaco_httpd_query(http);
	char key[JACO_DEPLOYMENT_MAX + 64];
	struct wire_get req = {.key = key};
	struct documents *documents;

	if (strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_./") != strlen(name) ||
	    !jaco_str_format(key, sizeof(key), "/revision/%s", name)) {
		jaco_httpd_reply(http, 400, fields, NULL, 0);
		return;
	}
	documents = jaco_alloc(sizeof(*documents));
	documents->http = http;
	(void)jaco_str_copy(documents->fields, sizeof(documents->fields), fields);
	jaco_httpd_on_gone(http, documents_on_disconnect, documents);
	documents->pending = jaco_client_call(&cli->client, &wire_raftd_kv_get, &req, ANSWER_MS,
					      documents_on_record, documents);
}

/* Answer a POST of {text, addition} with the result of amend_document(), or 400 and the reason. */
static void documents_amend(struct jaco_httpd_call *http, const char *fields)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	size_t n;
	const char *body = jaco_httpd_body(http, &n), *text = "", *addition = "";
	json_auto_t *request = json_loadb(body, n, 0, NULL);

	(void)json_unpack(request, "{s:s, s:s}", "text", &text, "addition", &addition);
	if (amend_document(text, addition, &out, &err) < 0)
		jaco_httpd_reply(http, 400, fields, err.text, strlen(err.text));
	else
		jaco_httpd_reply(http, 200, fields, out.data, out.n);
}

/* --- the history of CPU, memory and requests, for the graphs --- */

struct load_request {
	struct jaco_life life;
	struct jaco_httpd_call *http;
	const char *fields;
	struct jaco_pending *pending;
	struct jaco_timer deadline;
	struct load_table table;
};

static void load_request_free(struct jaco_life *life)
{
	struct load_request *request = JACO_CONTAINER_OF(life, struct load_request, life);

	load_table_fini(&request->table);
	jaco_free(request);
}

static void load_on_disconnect(struct jaco_httpd_call *http, void *ctx)
{
	struct load_request *request = ctx;

	jaco_client_cancel(request->pending);
	jaco_life_end(&request->life);
}

/* @problem may be NULL. */
static void load_reply(struct load_request *request, const char *problem)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	load_table_add(&request->table, &(struct wire_load_series){.node = "", .problem = problem});
	load_table_print(&request->table, &text);
	jaco_httpd_on_gone(request->http, NULL, NULL);
	jaco_httpd_reply(request->http, 200, request->fields, text.data, text.n);
	load_on_disconnect(NULL, request);
}

static void load_on_series(void *ctx, const void *event)
{
	load_table_add(&((struct load_request *)ctx)->table, event);
}

static void load_on_end(void *ctx, const void *out, const struct jaco_err *err)
{
	struct load_request *request = ctx;

	request->pending = NULL;
	load_reply(request, err ? err->text : NULL);
}

static void load_on_deadline(struct jaco_timer *timer, void *ctx)
{
	load_reply(ctx, "not all nodes answered in time");
}

/* Modifies @text, from which @query borrows. */
static bool load_parse(char *text, struct wire_load_query *query, uint64_t *out_n)
{
	const char *start = strsep(&text, "/"), *step = strsep(&text, "/");
	const char *n = strsep(&text, "/");

	if (!text || !jaco_str_to_u64(start, TIME_MAX, &query->since) ||
	    !jaco_str_to_u64(step, TIME_MAX, &query->step_ms) ||
	    !jaco_str_to_u64(n, *text ? STEPS_MAX : ALL_STEPS_MAX, out_n) || !query->step_ms ||
	    !*out_n)
		return false;
	query->until = query->since + *out_n * query->step_ms;
	query->nodes = jaco_str_eq(text, "-");
	query->deployment = *text && !query->nodes ? text : NULL;
	return true;
}

/* Reply to the query "START/STEP/N/WHAT" with a table (load_table.h) of N steps; times are in
 * milliseconds.  WHAT is a deployment for its services, "-" for the nodes, or empty for all
 * deployments and nodes.  A failure is the problem of the node "".  @fields: complete response
 * header lines, in static storage. */
static void load_send(struct cli *cli, struct jaco_httpd_call *http, const char *fields)
{
	struct wire_load_query query = {.has = 0};
	struct load_request *request;
	char text[128];
	uint64_t n;

	if (!jaco_str_copy(text, sizeof(text), jaco_httpd_query(http)) ||
	    !load_parse(text, &query, &n)) {
		jaco_httpd_reply(http, 400, fields, NULL, 0);
		return;
	}
	request = jaco_alloc(sizeof(*request));
	*request = (struct load_request){.http = http,
					 .fields = fields,
					 .table = {.start_ms = query.since,
						   .step_ms = query.step_ms,
						   .n = (size_t)n,
						   .by_service = query.deployment != NULL}};
	jaco_life_begin(&request->life, &cli->loop, load_request_free);
	jaco_life_timer(&request->life, &request->deadline, load_on_deadline, request);
	jaco_timer_arm(&request->deadline, ANSWER_MS);
	jaco_httpd_on_gone(http, load_on_disconnect, request);
	request->pending = jaco_client_stream(&cli->client, &wire_hookd_load_history, &query,
					      load_on_series, load_on_end, request);
}

/* --- requests --- */

static void dashboard_handle_post(struct dashboard *dashboard, struct jaco_httpd_call *http,
				  const char *name)
{
	char token[SECRET_TEXT + 1];

	if (!jaco_httpd_header(http, "Jaco-Token", token, sizeof(token)) ||
	    !dashboard_secret_matches(dashboard, token))
		jaco_httpd_reply(http, 403, TEXT, NULL, 0);
	else if (jaco_str_eq(name, "run"))
		command_run(&dashboard->commands, http, TEXT);
	else if (jaco_str_eq(name, "input"))
		command_input(&dashboard->commands, http, TEXT);
	else if (jaco_str_eq(name, "amend"))
		documents_amend(http, TEXT);
	else
		jaco_httpd_reply(http, 404, TEXT, NULL, 0);
}

static void dashboard_handle_get(struct dashboard *dashboard, struct jaco_httpd_call *http,
				 const char *name)
{
	if (guard_send_page(http, name))
		return;
	if (jaco_str_eq(name, "news"))
		news_stream(&dashboard->news, http,
			    "Content-Type: text/event-stream\r\n" GUARD_FIELDS);
	else if (jaco_str_eq(name, "load"))
		load_send(dashboard->cli, http, JSON);
	else if (jaco_str_eq(name, "revision"))
		documents_send(dashboard->cli, http, JSON);
	else
		jaco_httpd_reply(http, 404, TEXT, NULL, 0);
}

static void dashboard_on_request(struct jaco_httpd_call *http, void *ctx)
{
	struct dashboard *dashboard = ctx;
	const char *name = dashboard_strip_secret(dashboard, jaco_httpd_path(http));
	size_t n;

	if (!dashboard_is_allowed(dashboard, http))
		jaco_httpd_reply(http, 403, TEXT, NULL, 0);
	else if (!name)
		jaco_httpd_reply(http, 404, TEXT, NULL, 0);
	else if (jaco_httpd_body(http, &n))
		dashboard_handle_post(dashboard, http, name);
	else
		dashboard_handle_get(dashboard, http, name);
}

static int dashboard_listen(struct dashboard *dashboard, struct jaco_err *err)
{
	const char *text = cli_opt(dashboard->cli, "port");
	uint8_t raw[SECRET_BYTES];
	struct jaco_addr addr;
	uint64_t port = 0;

	if (text && !jaco_str_to_u64(text, 65535, &port))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--port %s is not a valid port",
				    text);
	jaco_random_bytes(raw, sizeof(raw));
	jaco_base64url_encode(dashboard->secret, raw, sizeof(raw));
	addr = jaco_addr_ipv4(0x7f000001, (uint16_t)port);
	if (jaco_httpd_open(&dashboard->httpd, &dashboard->cli->loop, &addr, dashboard_on_request,
			    dashboard, err) < 0)
		return -(int)err->code;
	dashboard->httpd.body_max = COMMAND_BODY_MAX;
	addr.n = sizeof(addr.storage);
	if (getsockname(dashboard->httpd.fd, &addr.sa, &addr.n) < 0)
		return jaco_err_errno(err, "getsockname");
	dashboard->port = jaco_addr_port(&addr);
	return 0;
}

/* --- a session at dashboard.domain --- */

static void dashboard_on_handoff(struct jaco_io *io, unsigned events, void *ctx)
{
	struct dashboard *dashboard = ctx;
	struct jaco_notice notice;

	if (!jaco_manager_receive(io->fd, &notice))
		return;
	if (notice.n_fds == 0) /* the session has ended */
		jaco_loop_stop(&dashboard->cli->loop);
	for (size_t i = 0; i < notice.n_fds; i++)
		jaco_httpd_take(&dashboard->httpd, notice.fds[i]);
}

static void dashboard_on_idle(struct jaco_timer *timer, void *ctx)
{
	struct dashboard *dashboard = ctx;

	if (dashboard->httpd.n_calls == 0)
		jaco_loop_stop(&dashboard->cli->loop);
	else
		jaco_timer_arm(timer, IDLE_MS);
}

static int dashboard_serve_session(struct dashboard *dashboard, struct jaco_err *err)
{
	struct jaco_loop *loop = &dashboard->cli->loop;

	dashboard->is_session = true;
	jaco_httpd_init(&dashboard->httpd, loop, dashboard_on_request, dashboard);
	dashboard->httpd.body_max = COMMAND_BODY_MAX;
	jaco_io_start(loop, &dashboard->handoff, dashboard->handoff_fd, JACO_IO_READ,
		      dashboard_on_handoff, dashboard);
	jaco_timer_init(loop, &dashboard->idle, dashboard_on_idle, dashboard);
	jaco_timer_arm(&dashboard->idle, IDLE_MS);
	return write(dashboard->handoff_fd, "+", 1) == 1 ? 0 : jaco_err_errno(err, "the session");
}

/* --- main loop --- */

static bool dashboard_keeps_running(const struct dashboard *dashboard)
{
	const struct cli *cli = dashboard->cli;

	return !cli->loop.is_stopping && !(dashboard->is_session && cli_is_rejected(&cli->client));
}

static int dashboard_serve(struct dashboard *dashboard, struct jaco_err *err)
{
	if (dashboard->handoff_fd >= 0)
		return dashboard_serve_session(dashboard, err);
	if (dashboard_listen(dashboard, err) < 0)
		return -(int)err->code;
	printf("http://127.0.0.1:%u/%s/\n", dashboard->port, dashboard->secret);
	fflush(stdout);
	out_say(dashboard->cli, "Open this address in a browser on this machine. It is secret and "
				"works until this command ends (Ctrl-C).");
	return 0;
}

int dashboard_run(struct cli *cli, struct jaco_err *err)
{
	struct dashboard dashboard = {.cli = cli, .commands = {.cli = cli}};
	int rc, listener;

	jaco_notify_take_fds();
	listener = jaco_notify_take_fd(DOMAIN_LISTENER);
	if (listener >= 0)
		return domain_run(cli, listener, err);
	dashboard.handoff_fd = jaco_notify_take_fd(DOMAIN_HANDOFF);
	TAILQ_INIT(&dashboard.commands.all);
	if (news_open(&dashboard.news, cli, err) < 0)
		return -(int)err->code;
	rc = dashboard_serve(&dashboard, err);
	while (rc >= 0 && dashboard_keeps_running(&dashboard)) {
		jaco_loop_once(&cli->loop, 1000);
		news_check_connection(&dashboard.news);
	}
	jaco_io_stop(&dashboard.handoff);
	jaco_timer_fini(&dashboard.idle);
	jaco_httpd_close(&dashboard.httpd);
	jaco_life_settle(&cli->loop);
	news_close(&dashboard.news);
	if (cli->loop.is_stopping)
		return 0;
	return rc < 0 ? rc : cli_lost(cli, err);
}
