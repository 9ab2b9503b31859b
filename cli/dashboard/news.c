/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/news.h"

#include <stdio.h>

#include "cli/dashboard/patch.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/print.h"

#define QUEUE_MAX (4 * 1024 * 1024) /* bytes queued for one slow browser */
#define CHANGE_MS 250
#define TICK_MS   10000
#define BEAT_MS   2000
#define PING_MS   3000

struct news_stream {
	TAILQ_ENTRY(news_stream) link;
	struct news *news;
	struct jaco_httpd_call *http;
	bool is_current; /* it was sent news->state */
};

static void news_send_event(const struct news_stream *stream, const char *name, const char *json)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (jaco_httpd_queued(stream->http) > QUEUE_MAX)
		return;
	jaco_buf_printf(&text, "event: %s\ndata: ", name);
	jaco_buf_add_str(&text, json);
	jaco_buf_add_str(&text, "\n\n");
	jaco_httpd_send(stream->http, text.data, text.n);
}

static void news_broadcast(const struct news *news, const char *name, const char *json)
{
	const struct news_stream *stream;

	TAILQ_FOREACH(stream, &news->streams, link)
		news_send_event(stream, name, json);
}

/* --- state --- */

static void news_send_state(struct news_stream *stream, const char *name, const json_t *json)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	stream->is_current = jaco_httpd_queued(stream->http) <= QUEUE_MAX;
	if (!stream->is_current)
		return;
	jaco_json_print_compact(&text, json);
	news_send_event(stream, name, jaco_buf_str(&text));
}

/* Rebuild the state, and send each page what it lacks. */
static void news_update_state(struct news *news)
{
	struct news_stream *stream;
	json_t *state, *patch;

	calm_forget(&news->calm, &news->view.changes);
	jaco_changes_fini(&news->view.changes);
	state = state_make(&news->view, &news->doubts.cluster, &news->caller, &news->calm);
	json_object_set_new(state, "is_current", json_boolean(news->is_current));
	patch = patch_make(news->state, state);
	TAILQ_FOREACH(stream, &news->streams, link) {
		if (!stream->is_current)
			news_send_state(stream, "state", state);
		else if (patch)
			news_send_state(stream, "state-patch", patch);
	}
	json_decref(patch);
	json_decref(news->state);
	news->state = state;
}

static void news_on_change_timer(struct jaco_timer *timer, void *ctx)
{
	struct news *news = ctx;

	jaco_doubts_ask(&news->doubts);
	if (!TAILQ_EMPTY(&news->streams))
		news_update_state(news);
}

static void news_on_doubts(void *ctx)
{
	struct news *news = ctx;

	jaco_timer_arm_if_idle(&news->change, CHANGE_MS);
}

static void news_on_change(struct jaco_view *view, void *ctx)
{
	news_on_doubts(ctx);
}

/* --- the pulse --- */

static void news_send_pulse(struct news *news)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	jaco_buf_add_char(&text, '{');
	if (news->certs.n) {
		jaco_buf_add_str(&text, "\"certs\":");
		jaco_buf_add(&text, news->certs.data, news->certs.n);
	}
	jaco_buf_add_char(&text, '}');
	news_broadcast(news, "load", text.data);
}

static void news_on_certs(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_cert_list *list = out;
	struct news *news = ctx;

	news->listing = NULL;
	jaco_buf_reset(&news->certs);
	if (!err) {
		json_t *json = jaco_json_from_msg(&wire_cert_list_desc, list);

		jaco_json_print_compact(&news->certs, json);
		json_decref(json);
	}
	news_send_pulse(news);
}

static void news_on_tick(struct jaco_timer *timer, void *ctx)
{
	struct news *news = ctx;
	struct jaco_client *client = &news->cli->client;

	if (TAILQ_EMPTY(&news->streams))
		return;
	jaco_timer_arm(timer, TICK_MS);
	jaco_doubts_ask(&news->doubts);
	if (!news->is_current || news->listing)
		news_send_pulse(news);
	else
		news->listing = jaco_client_call(client, &wire_raftd_cert_list, NULL, TICK_MS,
						 news_on_certs, news);
}

/* --- the connection --- */

static void news_on_ping(void *ctx, const void *out, const struct jaco_err *err)
{
	struct news *news = ctx;

	news->ping = NULL;
	news->is_silent = err && err->code == JACO_TIMEOUT;
	if (!err && news->view.is_live)
		news->heard = jaco_time_now();
}

/* The client's own keepalive gives up a connection, so it has to wait much longer. */
static void news_on_beat(struct jaco_timer *timer, void *ctx)
{
	struct news *news = ctx;
	char json[48];

	jaco_timer_arm(timer, BEAT_MS);
	if (!news->ping)
		news->ping = jaco_client_call(&news->cli->client, &wire_daemon_hello, NULL, PING_MS,
					      news_on_ping, news);
	(void)jaco_str_format(json, sizeof(json), "{\"age_ms\":%lld}",
			      (long long)jaco_time_diff_ms(jaco_time_now(), news->heard));
	news_broadcast(news, "beat", json);
}

void news_check_connection(struct news *news)
{
	struct cli *cli = news->cli;

	if (news->is_up != cli->client.is_up) {
		news->is_up = cli->client.is_up;
		jaco_view_connected(&news->view, news->is_up);
	}
	if (news->is_current == (news->view.is_live && !news->is_silent))
		return;
	news->is_current = !news->is_current;
	if (news->is_current)
		news->heard = jaco_time_now();
	if (!cli->is_quiet)
		fputs(news->is_current ? "The cluster is responding again.\n"
				       : "The cluster is not responding. Reconnecting ...\n",
		      stderr);
	jaco_timer_arm(&news->change, 0);
	jaco_timer_arm(&news->tick, 0);
}

/* --- streams --- */

static void news_on_disconnect(struct jaco_httpd_call *http, void *ctx)
{
	struct news_stream *stream = ctx;

	TAILQ_REMOVE(&stream->news->streams, stream, link);
	jaco_free(stream);
}

void news_stream(struct news *news, struct jaco_httpd_call *http, const char *fields)
{
	struct news_stream *stream = jaco_alloc(sizeof(*stream));

	stream->news = news;
	stream->http = http;
	jaco_timer_arm(&news->tick, 0);
	jaco_timer_arm(&news->beat, 0);
	TAILQ_INSERT_TAIL(&news->streams, stream, link);
	jaco_httpd_on_gone(http, news_on_disconnect, stream);
	jaco_httpd_begin(http, fields);
	news_update_state(news);
}

static void news_release(struct news *news)
{
	jaco_timer_fini(&news->change);
	jaco_timer_fini(&news->tick);
	jaco_timer_fini(&news->beat);
	jaco_doubts_fini(&news->doubts);
}

int news_open(struct news *news, struct cli *cli, struct jaco_err *err)
{
	int rc = cli_call(cli, &wire_raftd_token_self, NULL, &news->caller, err);

	if (rc < 0)
		return rc;
	news->cli = cli;
	news->is_up = news->is_current = true;
	news->heard = jaco_time_now();
	TAILQ_INIT(&news->streams);
	jaco_doubts_init(&news->doubts, &cli->client, news_on_doubts, news);
	jaco_timer_init(&cli->loop, &news->change, news_on_change_timer, news);
	jaco_timer_init(&cli->loop, &news->tick, news_on_tick, news);
	jaco_timer_init(&cli->loop, &news->beat, news_on_beat, news);
	rc = cli_view_report(cli, &news->view, err);
	news->view.on_change = news_on_change;
	news->view.ctx = news;
	news->view.sift = jaco_conditions_sift;
	if (rc < 0)
		news_release(news);
	else
		jaco_timer_arm(&news->beat, BEAT_MS);
	return rc;
}

void news_close(struct news *news)
{
	jaco_client_cancel(news->listing);
	jaco_client_cancel(news->ping);
	news_release(news);
	json_decref(news->state);
	calm_fini(&news->calm);
	jaco_buf_fini(&news->certs);
	jaco_view_close(&news->view);
}
