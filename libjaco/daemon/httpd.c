/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/httpd.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/chan.h"

#define REQUEST_MS 10000 /* time limit for receiving the request */
#define DRAIN_MS   20
#define PAUSE_MS   100

struct jaco_httpd_call {
	TAILQ_ENTRY(jaco_httpd_call) link;
	struct jaco_httpd *httpd; /* NULL: the server was closed or evicted this call */
	struct jaco_life life;
	struct jaco_chan chan;
	struct jaco_timer timer;
	char *head; /* request line and headers, split in place; NULL until complete */
	const char *path, *query, *fields;
	struct jaco_buf body;
	size_t n_body; /* Content-Length */
	bool is_head;  /* HEAD: no body */
	bool is_post;
	bool is_handled; /* the request is complete, or refused */
	bool is_done;    /* the whole response is queued */
	jaco_httpd_fn *on_gone;
	void *gone_ctx;
};

static void httpd_free_call(struct jaco_life *life)
{
	struct jaco_httpd_call *call = JACO_CONTAINER_OF(life, struct jaco_httpd_call, life);

	if (call->httpd) {
		TAILQ_REMOVE(&call->httpd->calls, call, link);
		call->httpd->n_calls--;
	}
	jaco_chan_close(&call->chan);
	jaco_buf_fini(&call->body);
	jaco_free(call->head);
	jaco_free(call);
}

static void httpd_disconnect(struct jaco_httpd_call *call)
{
	jaco_httpd_fn *fn = call->on_gone;

	call->on_gone = NULL;
	if (fn)
		fn(call, call->gone_ctx);
	jaco_life_end(&call->life);
}

static void httpd_on_end(struct jaco_chan *chan, const struct jaco_err *err, void *ctx)
{
	httpd_disconnect(ctx);
}

/* Close the connection when the request times out, or once a finished response has drained. */
static void httpd_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct jaco_httpd_call *call = ctx;

	if (call->is_done && jaco_chan_queued(&call->chan))
		jaco_timer_arm(timer, DRAIN_MS);
	else
		httpd_disconnect(call);
}

/* --- request --- */

static char *httpd_split(char *text, const char *at)
{
	char *end = strstr(text, at);

	if (!end)
		return NULL;
	*end = '\0';
	return end + strlen(at);
}

/* Parse "GET /path?query HTTP/1.1".  Returns an HTTP error status, or 0. */
static int httpd_parse_line(struct jaco_httpd_call *call)
{
	char *fields = httpd_split(call->head, "\r\n");
	char *target = httpd_split(call->head, " ");
	char *version = target ? httpd_split(target, " ") : NULL;
	char *query;

	call->fields = fields ? fields : "";
	if (!version || *target != '/' || !jaco_str_starts(version, "HTTP/1."))
		return 400;
	call->is_head = jaco_str_eq(call->head, "HEAD");
	call->is_post = jaco_str_eq(call->head, "POST") && call->httpd->body_max;
	if (!call->is_head && !call->is_post && !jaco_str_eq(call->head, "GET"))
		return 405;
	query = strchr(target, '?');
	if (query)
		*query++ = '\0';
	call->path = target;
	call->query = query ? query : "";
	return 0;
}

static int httpd_parse_length(struct jaco_httpd_call *call)
{
	char text[24];
	uint64_t n;

	if (!jaco_httpd_header(call, "Content-Length", text, sizeof(text)) ||
	    !jaco_str_to_u64(text, INT64_MAX, &n))
		return 400;
	call->n_body = (size_t)n;
	return n > call->httpd->body_max ? 413 : 0;
}

/* False: the headers are incomplete, or the request was rejected. */
static bool httpd_parse_head(struct jaco_httpd_call *call)
{
	struct jaco_buf *in = &call->chan.in;
	const char *end = memmem(in->data, in->n, "\r\n\r\n", 4);
	size_t n = end ? (size_t)(end - in->data) + 2 : in->n;
	int status;

	if (n > JACO_HTTPD_REQUEST_MAX || memchr(in->data, '\0', n)) {
		httpd_disconnect(call);
		return false;
	}
	if (!end)
		return false;
	call->head = jaco_alloc(n + 1);
	memcpy(call->head, in->data, n);
	jaco_buf_consume(in, n + 2);
	status = httpd_parse_line(call);
	if (!status && call->is_post)
		status = httpd_parse_length(call);
	if (!status)
		return true;
	call->is_handled = true;
	jaco_httpd_reply(call, status, "", NULL, 0);
	return false;
}

static void httpd_on_data(struct jaco_chan *chan, void *ctx)
{
	struct jaco_httpd_call *call = ctx;

	if (!call->is_handled && !call->head && !httpd_parse_head(call))
		return;
	if (!call->is_handled && chan->in.n >= call->n_body) {
		call->is_handled = true;
		jaco_timer_disarm(&call->timer);
		jaco_buf_add(&call->body, chan->in.data, call->n_body);
		call->httpd->fn(call, call->httpd->ctx);
	}
	if (call->is_handled)
		jaco_buf_reset(&chan->in); /* only one request per connection */
}

static void httpd_start_call(struct jaco_httpd *httpd, int take_fd)
{
	static const struct jaco_chan_ops ops = {httpd_on_data, httpd_on_end};
	struct jaco_httpd_call *call = jaco_alloc(sizeof(*call));

	call->httpd = httpd;
	TAILQ_INSERT_TAIL(&httpd->calls, call, link);
	httpd->n_calls++;
	jaco_life_begin(&call->life, httpd->loop, httpd_free_call);
	jaco_life_timer(&call->life, &call->timer, httpd_on_timer, call);
	jaco_timer_arm(&call->timer, REQUEST_MS);
	jaco_chan_open(&call->chan, &call->life, take_fd, false,
		       JACO_HTTPD_REQUEST_MAX + httpd->body_max, &ops, call);
}

/* Evict one client.  False: all clients are being served. */
static bool httpd_evict(struct jaco_httpd *httpd)
{
	struct jaco_httpd_call *call;

	TAILQ_FOREACH(call, &httpd->calls, link)
		if (!call->is_handled || call->is_done)
			break;
	if (!call)
		return false;
	TAILQ_REMOVE(&httpd->calls, call, link);
	httpd->n_calls--;
	call->httpd = NULL;
	httpd_disconnect(call);
	return true;
}

void jaco_httpd_take(struct jaco_httpd *httpd, int take_fd)
{
	if (httpd->n_calls == JACO_HTTPD_CONNS_MAX && !httpd_evict(httpd))
		jaco_fd_close(&take_fd);
	else
		httpd_start_call(httpd, take_fd);
}

static void httpd_on_accept(struct jaco_io *io, unsigned events, void *ctx)
{
	struct jaco_httpd *httpd = ctx;
	struct jaco_addr peer;
	int fd;

	while ((fd = jaco_sock_accept(io->fd, &peer)) >= 0) {
		bool is_full = httpd->n_calls == JACO_HTTPD_CONNS_MAX;

		if (is_full && !httpd_evict(httpd)) {
			jaco_fd_close(&fd);
			continue;
		}
		httpd_start_call(httpd, fd);
		if (is_full)
			return; /* one per pass: the evicted client's descriptor is still open */
	}
	/* The client stays in the backlog and the socket stays readable, so pause accepting. */
	if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
		jaco_io_set(io, 0);
		jaco_timer_arm(&httpd->rest, PAUSE_MS);
	}
}

static void httpd_resume_accept(struct jaco_timer *timer, void *ctx)
{
	struct jaco_httpd *httpd = ctx;

	jaco_io_set(&httpd->io, JACO_IO_READ);
}

void jaco_httpd_init(struct jaco_httpd *httpd, struct jaco_loop *loop, jaco_httpd_fn *fn, void *ctx)
{
	*httpd = (struct jaco_httpd){.loop = loop, .fd = -1, .fn = fn, .ctx = ctx};
	TAILQ_INIT(&httpd->calls);
	jaco_timer_init(loop, &httpd->rest, httpd_resume_accept, httpd);
}

int jaco_httpd_open(struct jaco_httpd *httpd, struct jaco_loop *loop, const struct jaco_addr *addr,
		    jaco_httpd_fn *fn, void *ctx, struct jaco_err *err)
{
	int fd = jaco_sock_listen_tcp(addr, 0, err);

	if (fd < 0)
		return -(int)err->code;
	jaco_httpd_init(httpd, loop, fn, ctx);
	httpd->fd = fd;
	jaco_io_start(loop, &httpd->io, fd, JACO_IO_READ, httpd_on_accept, httpd);
	return 0;
}

void jaco_httpd_close(struct jaco_httpd *httpd)
{
	struct jaco_httpd_call *call;

	if (!httpd->loop)
		return;
	jaco_io_stop(&httpd->io);
	jaco_timer_fini(&httpd->rest);
	jaco_fd_close(&httpd->fd);
	TAILQ_FOREACH(call, &httpd->calls, link) {
		call->httpd = NULL;
		httpd_disconnect(call);
	}
	*httpd = (struct jaco_httpd){.fd = -1};
}

const char *jaco_httpd_path(const struct jaco_httpd_call *call)
{
	return call->path;
}

const char *jaco_httpd_query(const struct jaco_httpd_call *call)
{
	return call->query;
}

const char *jaco_httpd_body(const struct jaco_httpd_call *call, size_t *out_n)
{
	*out_n = call->body.n;
	return call->is_post ? jaco_buf_str(&call->body) : NULL;
}

/* --- response --- */

static const char *httpd_reason_phrase(int status)
{
	switch (status) {
	case 200:
		return "OK";
	case 400:
		return "Bad Request";
	case 403:
		return "Forbidden";
	case 404:
		return "Not Found";
	case 405:
		return "Method Not Allowed";
	case 413:
		return "Content Too Large";
	default:
		return "Service Unavailable";
	}
}

void jaco_httpd_reply(struct jaco_httpd_call *call, int status, const char *fields,
		      const void *body, size_t n)
{
	char head[1024];

	if (!jaco_str_format(head, sizeof(head),
			     "HTTP/1.1 %d %s\r\nConnection: close\r\nContent-Length: %zu\r\n%s\r\n",
			     status, httpd_reason_phrase(status), n, fields)) {
		httpd_disconnect(call);
		return;
	}
	jaco_chan_send(&call->chan, head, strlen(head));
	if (n && !call->is_head)
		jaco_chan_send(&call->chan, body, n);
	jaco_httpd_end(call);
}

void jaco_httpd_begin(struct jaco_httpd_call *call, const char *fields)
{
	char head[1024];

	(void)jaco_str_format(head, sizeof(head), "HTTP/1.1 200 OK\r\nConnection: close\r\n%s\r\n",
			      fields);
	jaco_chan_send(&call->chan, head, strlen(head));
	if (call->is_head)
		jaco_httpd_end(call);
}

void jaco_httpd_send(struct jaco_httpd_call *call, const void *data, size_t n)
{
	if (!call->is_done && !jaco_life_is_over(&call->life))
		jaco_chan_send(&call->chan, data, n);
}

size_t jaco_httpd_queued(const struct jaco_httpd_call *call)
{
	return jaco_chan_queued(&call->chan);
}

void jaco_httpd_end(struct jaco_httpd_call *call)
{
	call->is_done = true;
	if (!jaco_life_is_over(&call->life))
		jaco_timer_arm(&call->timer, DRAIN_MS);
}

void jaco_httpd_on_gone(struct jaco_httpd_call *call, jaco_httpd_fn *fn, void *ctx)
{
	call->on_gone = fn;
	call->gone_ctx = ctx;
}

bool jaco_httpd_field(const char *fields, const char *name, char *out, size_t bytes)
{
	size_t n = strlen(name), n_found = 0, length = 0;
	const char *value = "";

	for (const char *at = fields; *at; at += strspn(at, "\r\n")) {
		size_t line = strcspn(at, "\r\n");

		if (line > n && at[n] == ':' && strncasecmp(at, name, n) == 0) {
			size_t blanks = strspn(at + n + 1, " \t");

			value = at + n + 1 + blanks;
			length = line > n + 1 + blanks ? line - n - 1 - blanks : 0;
			n_found++;
		}
		at += line;
	}
	*out = '\0';
	return n_found == 1 && length < bytes &&
	       jaco_str_format(out, bytes, "%.*s", (int)length, value);
}

bool jaco_httpd_header(const struct jaco_httpd_call *call, const char *name, char *out,
		       size_t bytes)
{
	return jaco_httpd_field(call->fields, name, out, bytes);
}

const char *jaco_httpd_fields(const struct jaco_httpd_call *call)
{
	return call->fields;
}
