/* SPDX-License-Identifier: Apache-2.0
 *
 * http.c - runs exchanges on libcurl.  Only this file and http_call include a curl header.
 *
 * curl forbids calling back into a multi handle from inside its callbacks (write, header, socket,
 * timer).  So while `depth` > 0 a new exchange is only queued and a cancelled one only marked; both
 * are carried out on the way out, in settle(). */
#include "libjaco/io/http.h"

#include <string.h>
#include <sys/queue.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/http_call.h"
#include "libjaco/io/life.h"

#define IDLE_CONNECTIONS 8L

struct watch {
	struct jaco_io io;
	struct jaco_http *http;
	TAILQ_ENTRY(watch) entry;
};

struct jaco_http {
	struct jaco_life life;
	struct jaco_loop *loop;
	CURLM *multi;
	struct jaco_timer timer;  /* curl's */
	struct jaco_timer settle; /* ours: queued work */
	unsigned depth;           /* inside curl, or inside settle() */
	TAILQ_HEAD(, jaco_http_call) calls;
	TAILQ_HEAD(, watch) watches;
};

static void call_free(struct jaco_http_call *call)
{
	struct jaco_http *http = call->http;

	TAILQ_REMOVE(&http->calls, call, entry);
	if (call->state == CALL_ACTIVE)
		curl_multi_remove_handle(http->multi, call->easy);
	curl_easy_cleanup(call->easy);
	curl_slist_free_all(call->headers);
	curl_slist_free_all(call->connect_to);
	jaco_buf_fini(&call->body);
	jaco_buf_fini(&call->feed);
	jaco_buf_fini(&call->header_text);
	jaco_free(call);
}

static void fill_error(struct jaco_http_call *call, struct jaco_err *err)
{
	const char *why = call->why[0] ? call->why : curl_easy_strerror(call->result);
	curl_off_t connect_us = 0;

	(void)curl_easy_getinfo(call->easy, CURLINFO_CONNECT_TIME_T, &connect_us);
	if (call->is_too_large)
		(void)jaco_err_set(err, JACO_MESSAGE_TOO_LARGE, "http: the reply is too large");
	else if (call->result == CURLE_OPERATION_TIMEDOUT)
		(void)jaco_err_set(err, JACO_TIMEOUT, "http: %s", why);
	else
		(void)jaco_err_set(err, JACO_UNAVAILABLE, "http: %s", why);
	if (call->addresses[0])
		jaco_err_detail(err, "address", "%s", call->addresses);
	if (call->addresses[0] && (connect_us > 0 || call->is_connected))
		jaco_err_detail(err, "connected", "yes");
	if (call->is_refused)
		jaco_err_detail(err, "refused", "not public");
}

static void finish(struct jaco_http_call *call)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_http_reply reply = {.status = call->status,
					.body = jaco_buf_str(&call->body),
					.body_bytes = call->body.n,
					.call = call};

	if (call->result != CURLE_OK || call->is_too_large)
		fill_error(call, &err);
	call->http->depth++; /* a callback that cancels its own call only marks it */
	if (!call->is_cancelled)
		call->on_done(call->ctx, err.code ? NULL : &reply, err.code ? &err : NULL);
	call->http->depth--;
	call_free(call);
}

/* The peer may close idle connections at any time.  curl then tries the next idle one, and gives up
 * after five, or at once if it was sending a body.  An upload cannot be read again. */
static bool call_met_stale_connection(const struct jaco_http_call *call)
{
	long n_new = 1;

	(void)curl_easy_getinfo(call->easy, CURLINFO_NUM_CONNECTS, &n_new);
	return n_new == 0 && call->status == 0 && !call->is_fed && !call->is_repeated &&
	       (call->result == CURLE_SEND_ERROR || call->result == CURLE_RECV_ERROR ||
		call->result == CURLE_GOT_NOTHING || call->result == CURLE_HTTP2);
}

static void collect_ended(struct jaco_http *http)
{
	CURLMsg *msg;
	int left;

	while ((msg = curl_multi_info_read(http->multi, &left))) {
		struct jaco_http_call *call = NULL;

		if (msg->msg != CURLMSG_DONE)
			continue;
		curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, (char **)&call);
		call->result = msg->data.result;
		http_call_note_status(call);
		curl_multi_remove_handle(http->multi, call->easy);
		call->state = CALL_ENDED;
		if (call_met_stale_connection(call) &&
		    curl_easy_setopt(call->easy, CURLOPT_FRESH_CONNECT, 1L) == CURLE_OK) {
			call->is_repeated = true;
			call->state = CALL_QUEUED;
		}
	}
}

/* Start what is queued, end what has ended.  Callbacks run from here only, so they may do anything;
 * what they queue is found by the next round. */
static void settle(struct jaco_http *http)
{
	struct jaco_http_call *call;
	bool again = true;

	if (http->depth > 0) {
		jaco_timer_arm_if_idle(&http->settle, 0);
		return;
	}
	while (again && !jaco_life_is_over(&http->life)) {
		again = false;
		collect_ended(http);
		TAILQ_FOREACH(call, &http->calls, entry)
		{
			if (call->is_cancelled || call->state == CALL_ENDED) {
				finish(call);
				again = true;
				break;
			}
			if (call->state != CALL_QUEUED)
				continue;
			http->depth++;
			call->state = CALL_ACTIVE;
			if (curl_multi_add_handle(http->multi, call->easy) != CURLM_OK) {
				call->result = CURLE_FAILED_INIT;
				call->state = CALL_ENDED;
				again = true;
			}
			http->depth--;
		}
	}
}

static void act(struct jaco_http *http, curl_socket_t fd, int mask)
{
	int running;

	if (jaco_life_is_over(&http->life))
		return;
	http->depth++;
	(void)curl_multi_socket_action(http->multi, fd, mask, &running);
	http->depth--;
	settle(http);
}

static void on_settle(struct jaco_timer *timer, void *ctx)
{
	settle(ctx);
}

static void on_timer(struct jaco_timer *timer, void *ctx)
{
	act(ctx, CURL_SOCKET_TIMEOUT, 0);
}

static void on_io(struct jaco_io *io, unsigned events, void *ctx)
{
	struct watch *watch = ctx;
	int mask = (events & JACO_IO_READ ? CURL_CSELECT_IN : 0) |
		   (events & JACO_IO_WRITE ? CURL_CSELECT_OUT : 0);

	act(watch->http, io->fd, mask); /* may free @watch */
}

/* curl_multi_setopt(3) CURLMOPT_TIMERFUNCTION. */
static int set_timer(CURLM *multi, long ms, void *ctx)
{
	struct jaco_http *http = ctx;

	if (ms < 0 || jaco_life_is_over(&http->life))
		jaco_timer_disarm(&http->timer);
	else
		jaco_timer_arm(&http->timer, ms);
	return 0;
}

static void watch_free(struct watch *watch)
{
	TAILQ_REMOVE(&watch->http->watches, watch, entry);
	jaco_io_stop(&watch->io);
	jaco_free(watch);
}

/* CURLMOPT_SOCKETFUNCTION. */
static int set_socket(CURL *easy, curl_socket_t fd, int what, void *ctx, void *socket_ctx)
{
	struct jaco_http *http = ctx;
	struct watch *watch = socket_ctx;
	unsigned events = (what & CURL_POLL_IN ? JACO_IO_READ : 0) |
			  (what & CURL_POLL_OUT ? JACO_IO_WRITE : 0);

	if (what == CURL_POLL_REMOVE) {
		if (watch) {
			curl_multi_assign(http->multi, fd, NULL);
			watch_free(watch);
		}
		return 0;
	}
	if (watch) {
		jaco_io_set(&watch->io, events);
		return 0;
	}
	watch = jaco_alloc(sizeof(*watch));
	watch->http = http;
	watch->io.fd = -1;
	TAILQ_INSERT_TAIL(&http->watches, watch, entry);
	jaco_io_start(http->loop, &watch->io, fd, events, on_io, watch);
	curl_multi_assign(http->multi, fd, watch);
	return 0;
}

/* Debian's curl loads GnuTLS for LDAP and RTMP, and it would set itself up in 250 kB of each
 * daemon.  This is what its macro GNUTLS_SKIP_GLOBAL_INIT defines. */
int _gnutls_global_init_skip(void);
int _gnutls_global_init_skip(void)
{
	return 1;
}

/* With its first exchange: half a megabyte that a process which never asks anybody does without.
 * curl counts who has begun. */
static void begin_curl(struct jaco_http *http)
{
	if (http->multi)
		return;
	JACO_ASSERT(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
	http->multi = curl_multi_init();
	JACO_ASSERT(http->multi);
	curl_multi_setopt(http->multi, CURLMOPT_SOCKETFUNCTION, set_socket);
	curl_multi_setopt(http->multi, CURLMOPT_SOCKETDATA, http);
	curl_multi_setopt(http->multi, CURLMOPT_TIMERFUNCTION, set_timer);
	curl_multi_setopt(http->multi, CURLMOPT_TIMERDATA, http);
	curl_multi_setopt(http->multi, CURLMOPT_MAXCONNECTS, IDLE_CONNECTIONS);
}

struct jaco_http_call *jaco_http_start(struct jaco_http *http,
				       const struct jaco_http_request *request,
				       jaco_http_done_fn *on_done, void *ctx)
{
	struct jaco_http_call *call = jaco_alloc(sizeof(*call));
	size_t max = request->body_max ? request->body_max : JACO_HTTP_BODY_MAX_DEFAULT;

	begin_curl(http);
	*call = (struct jaco_http_call){.http = http,
					.easy = curl_easy_init(),
					.body = JACO_BUF_BOUND(max),
					.header_text = JACO_BUF_BOUND(JACO_HTTP_HEADER_BYTES_MAX),
					.on_data = request->on_data,
					.is_fed = request->is_fed,
					.on_taken = request->on_taken,
					.preface = request->preface,
					.preface_bytes = request->preface_bytes,
					.on_done = on_done,
					.ctx = ctx};
	JACO_ASSERT(call->easy);
	TAILQ_INSERT_TAIL(&http->calls, call, entry);
	if (!http_call_set(call, request)) {
		call->result = CURLE_URL_MALFORMAT;
		call->state = CALL_ENDED;
	}
	jaco_timer_arm_if_idle(&http->settle, 0);
	return call;
}

void jaco_http_cancel(struct jaco_http_call *call)
{
	if (!call)
		return;
	call->is_cancelled = true;
	if (call->http->depth > 0)
		jaco_timer_arm_if_idle(&call->http->settle, 0);
	else
		call_free(call);
}

/* Both ways: who has to wait says so again.  Unpausing delivers what curl kept, so it counts as
 * being inside curl. */
static void go_on(struct jaco_http_call *call)
{
	if (call->state != CALL_ACTIVE)
		return;
	call->http->depth++;
	(void)curl_easy_pause(call->easy, CURLPAUSE_CONT);
	call->http->depth--;
	jaco_timer_arm_if_idle(&call->http->settle, 0);
}

void jaco_http_pause(struct jaco_http_call *call, bool on)
{
	if (call->is_paused == on)
		return;
	call->is_paused = on;
	if (!on)
		go_on(call);
}

static void feed_on(struct jaco_http_call *call)
{
	if (!call->is_starved)
		return;
	call->is_starved = false;
	go_on(call);
}

void jaco_http_feed(struct jaco_http_call *call, const void *data, size_t n)
{
	JACO_ASSERT(call->is_fed && !call->is_fed_all);
	if (call->n_fed > call->feed.n / 2) { /* an engine that keeps pace is never quite done */
		jaco_buf_consume(&call->feed, call->n_fed);
		call->n_fed = 0;
	}
	jaco_buf_add(&call->feed, data, n);
	feed_on(call);
}

void jaco_http_feed_end(struct jaco_http_call *call)
{
	call->is_fed_all = true;
	feed_on(call);
}

size_t jaco_http_unsent(const struct jaco_http_call *call)
{
	return call->feed.n - call->n_fed;
}

const char *jaco_http_header(const struct jaco_http_call *call, const char *name)
{
	const char *at = jaco_buf_str(&call->header_text);

	for (size_t i = 0; i < call->n_headers; i++) {
		const char *value = at + strlen(at) + 1;

		if (jaco_str_eq_nocase(at, name))
			return value;
		at = value + strlen(value) + 1;
	}
	return NULL;
}

const char *jaco_http_addresses(const struct jaco_http_call *call)
{
	return call->addresses;
}

void jaco_http_escape(struct jaco_buf *out, const char *text)
{
	for (; *text; text++) {
		if (jaco_ascii_is_alnum(*text) || strchr("-._~", *text))
			jaco_buf_add_char(out, *text);
		else
			jaco_buf_printf(out, "%%%02X", (unsigned)(unsigned char)*text);
	}
}

static void on_life_over(struct jaco_life *life)
{
	struct jaco_http *http = JACO_CONTAINER_OF(life, struct jaco_http, life);
	struct jaco_http_call *call;
	struct watch *watch;

	while ((call = TAILQ_FIRST(&http->calls)))
		call_free(call);
	if (http->multi) {
		curl_multi_cleanup(http->multi);
		curl_global_cleanup();
	}
	while ((watch = TAILQ_FIRST(&http->watches)))
		watch_free(watch);
	jaco_free(http);
}

struct jaco_http *jaco_http_new(struct jaco_loop *loop)
{
	struct jaco_http *http = jaco_alloc(sizeof(*http));

	http->loop = loop;
	TAILQ_INIT(&http->calls);
	TAILQ_INIT(&http->watches);
	jaco_life_begin(&http->life, loop, on_life_over);
	jaco_life_timer(&http->life, &http->timer, on_timer, http);
	jaco_life_timer(&http->life, &http->settle, on_settle, http);
	return http;
}

void jaco_http_free(struct jaco_http *http)
{
	struct jaco_http_call *call;

	if (!http)
		return;
	TAILQ_FOREACH(call, &http->calls, entry)
		call->is_cancelled = true;
	jaco_life_end(&http->life);
}
