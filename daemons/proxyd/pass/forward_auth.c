/* SPDX-License-Identifier: Apache-2.0
 *
 * forward_auth.c - see forward_auth.h.
 *
 * The stream gets its own stream_ops, which first stand in for the client, and later add the login
 * service's cookies to the response. */
#include "daemons/proxyd/pass/forward_auth.h"

#include "daemons/proxyd/decide/auth_request.h"
#include "daemons/proxyd/pass/attempt.h"
#include "daemons/proxyd/pass/choice.h"
#include "daemons/proxyd/pass/failure.h"
#include "daemons/proxyd/pass/observe.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/mem.h"
#include "libjaco/model/ingress.h"

#define BODY_MAX ((uint64_t)64 * 1024) /* of a 2xx response: read only to reuse its connection */

/* The fields of a stream that describe the request that it sends. */
struct request {
	struct iobuf *out;
	struct relay up;
	char *preface;
	size_t preface_n;
	enum http1_method method;
	bool wants_upgrade, is_stream, owes_end;
};

struct forward_auth {
	struct stream_ops ops;
	const struct stream_ops *client;
	struct request other;  /* the one that the stream does not send at the moment */
	struct iobuf *cookies; /* Set-Cookie lines, terminated; NULL: none */
	char *sign_in;         /* the page for this request; NULL: none */
};

static struct forward_auth *forward_auth_of(const struct stream *s)
{
	return JACO_CONTAINER_OF((struct stream_ops *)s->ops, struct forward_auth, ops);
}

static void forward_auth_fini(struct stream *s)
{
	struct forward_auth *a = forward_auth_of(s);

	iobuf_put(&s->part.worker->bufs, &a->other.out);
	iobuf_put(&s->part.worker->bufs, &a->cookies);
	jaco_free(a->other.preface);
	jaco_free(a->sign_in);
	jaco_free(a);
}

static void forward_auth_swap_requests(struct stream *s, struct forward_auth *a)
{
	struct request next = a->other;

	a->other = (struct request){.out = s->out,
				    .up = s->up,
				    .preface = s->preface,
				    .preface_n = s->preface_n,
				    .method = s->method,
				    .wants_upgrade = s->wants_upgrade,
				    .is_stream = s->is_stream,
				    .owes_end = s->owes_end};
	s->out = next.out;
	s->head_n = next.out->n;
	s->up = next.up;
	s->preface = next.preface;
	s->preface_n = next.preface_n;
	s->method = next.method;
	s->wants_upgrade = next.wants_upgrade;
	s->is_stream = next.is_stream;
	s->owes_end = next.owes_end;
}

static void forward_auth_restore_ops(struct forward_auth *a)
{
	a->ops = *a->client;
	a->ops.fini = forward_auth_fini;
}

/* --- the application's response --- */

static void forward_auth_head_with_cookies(struct stream *s, const struct http1_head *head,
					   size_t bytes)
{
	struct forward_auth *a = forward_auth_of(s);
	struct http1_head more = *head;

	auth_request_add_cookies(&more, a->cookies->data);
	a->client->head(s, &more, bytes + a->cookies->n);
}

/* The login service may have replaced the session, also if the application then fails. */
static void forward_auth_answer_with_cookies(struct stream *s, const struct answer *answer)
{
	jaco_auto(jaco_buf) struct jaco_buf fields = JACO_BUF_INIT;
	struct forward_auth *a = forward_auth_of(s);
	struct answer more = *answer;

	jaco_buf_printf(&fields, "%s%s", answer->fields ? answer->fields : "", a->cookies->data);
	more.fields = jaco_buf_str(&fields);
	a->client->answer(s, &more);
}

/* --- the request is refused --- */

/* The client must learn that the body is unread, or it would parse it as the next request. */
static void forward_auth_refuse(struct stream *s, struct forward_auth *a)
{
	forward_auth_restore_ops(a);
	s->up = a->other.up;
	s->is_upload_broken |= !s->up.is_done;
}

static void forward_auth_on_answer(struct stream *s, const struct answer *answer)
{
	forward_auth_refuse(s, forward_auth_of(s));
	s->ops->answer(s, answer);
}

static void forward_auth_pass_refusal(struct stream *s, const struct http1_head *head, size_t bytes)
{
	struct forward_auth *a = forward_auth_of(s);
	struct http1_head refusal = *head;

	result_login_response(s);
	observe_refusal(s, a->other.out);
	forward_auth_refuse(s, a);
	if (a->other.method == HTTP1_M_HEAD) { /* the login service got a GET, and sends a body */
		refusal.framing = HTTP1_NO_BODY;
		s->keep_uconn = false;
	}
	if (a->sign_in) {
		auth_request_redirect(&refusal, a->sign_in);
		s->status = refusal.status;
		bytes += sizeof("Found"
				"Location: \r\n") +
			 strlen(a->sign_in);
	}
	s->ops->head(s, &refusal, bytes);
}

/* --- the request is granted --- */

static void forward_auth_copy_headers(struct stream *s, struct forward_auth *a,
				      const struct http1_head *head, size_t room)
{
	struct iobuf *request;
	struct forward_out out;

	if (iobuf_room(a->other.out) < room)
		iobuf_enlarge(&s->part.worker->bufs, &a->other.out, a->other.out->n + room);
	request = a->other.out;
	/* Overwrite the empty line at the end of the head. */
	out = (struct forward_out){request->data + request->n - 2, request->data + request->cap,
				   false};
	auth_request_put_copied(&out, head, s->route->guarded);
	FORWARD_LIT(&out, "\r\n");
	JACO_ASSERT(!out.overflow);
	request->n = (uint32_t)(out.p - request->data);
}

static void forward_auth_keep_cookies(struct stream *s, struct forward_auth *a,
				      const struct http1_head *head, size_t room)
{
	struct iobuf *lines = iobuf_get(&s->part.worker->bufs, room);
	struct forward_out out = {lines->data, lines->data + lines->cap - 1, false};

	auth_request_put_cookies(&out, head);
	JACO_ASSERT(!out.overflow);
	*out.p = '\0';
	lines->n = (uint32_t)(out.p - lines->data);
	if (lines->n)
		a->cookies = lines;
	else
		iobuf_put(&s->part.worker->bufs, &lines);
}

static void forward_auth_on_head(struct stream *s, const struct http1_head *head, size_t bytes)
{
	size_t room = bytes + (size_t)HTTP1_FIELDS_MAX * 2; /* "a:b\n" is written as "a: b\r\n" */

	if (head->status >= 300) {
		forward_auth_pass_refusal(s, head, bytes);
		return;
	}
	forward_auth_copy_headers(s, forward_auth_of(s), head, room);
	forward_auth_keep_cookies(s, forward_auth_of(s), head, room);
	s->status = 0; /* the client has no response yet */
	relay_init(&s->down, &s->part.worker->bufs, head->framing, HTTP1_UNTIL_CLOSE, head->length);
}

static enum stream_io forward_auth_discard_body(struct stream *s)
{
	while (s->keep_uconn && s->down.bytes < BODY_MAX) {
		enum relay_state state = stream_prepare(s);
		int got;

		if (state == RELAY_DONE || state == RELAY_BAD)
			return state == RELAY_DONE ? STREAM_DONE : STREAM_BROKEN;
		if (state == RELAY_SEND) {
			stream_sent(s, s->down.payload);
			continue;
		}
		got = stream_read(s);
		if (got <= 0)
			return got < 0 ? STREAM_BROKEN : STREAM_WAIT;
	}
	return STREAM_DONE;
}

static void forward_auth_send_to_application(struct stream *s, struct forward_auth *a)
{
	upstream_unref(s->upstream);
	s->upstream = NULL;
	s->is_upload_broken = false;
	s->n_interims = 0;
	s->scan = (struct http1_scan){.takes_lf = true};
	s->route = s->route->guarded;
	s->login_ms = (uint32_t)(s->part.worker->now_ms - s->start_ms);
	attempt_reset(s);
	choice_refresh(s);
	forward_auth_swap_requests(s, a);
	forward_auth_restore_ops(a);
	if (a->cookies) {
		a->ops.head = forward_auth_head_with_cookies;
		a->ops.answer = forward_auth_answer_with_cookies;
	}
	stream_send(s);
}

static void forward_auth_on_finished(struct stream *s, bool is_ok)
{
	static const struct answer bad_gateway = {502, "Bad Gateway", NULL, NULL};

	attempt_end(s, is_ok && s->keep_uconn && s->down.is_done && !s->is_upload_broken);
	s->down = (struct relay){.pool = NULL};
	s->is_started = s->is_cut_off = s->keep_uconn = false;
	if (is_ok)
		forward_auth_send_to_application(s, forward_auth_of(s));
	else
		failure_respond(s, &bad_gateway);
}

/* --- the request to the login service --- */

static void forward_auth_on_drained(struct stream *s)
{
}

static void forward_auth_on_interim(struct stream *s, const struct http1_head *head, size_t bytes)
{
}

static bool forward_auth_on_flush(struct stream *s)
{
	return true;
}

/* The request has no body, so `fill` is never called. */
static const struct stream_ops asking_ops = {.drained = forward_auth_on_drained,
					     .interim = forward_auth_on_interim,
					     .flush = forward_auth_on_flush,
					     .head = forward_auth_on_head,
					     .pump = forward_auth_discard_body,
					     .answer = forward_auth_on_answer,
					     .finished = forward_auth_on_finished,
					     .fini = forward_auth_fini};

/* @start has the client's head, with a normalised path. */
static void forward_auth_ask(struct stream *s, const struct stream_start *start)
{
	struct iobuf_pool *bufs = &s->part.worker->bufs;
	struct forward_auth *a = jaco_alloc(sizeof(*a));
	struct iobuf *get = iobuf_get(bufs, auth_request_bound(start->head_bytes, s->route));
	struct forward_out out = {get->data, get->data + get->cap, false};

	auth_request_write(&out, start->head, start->client, s->route);
	JACO_ASSERT(!out.overflow);
	get->n = (uint32_t)(out.p - get->data);
	*a = (struct forward_auth){
		.ops = asking_ops, .client = s->ops, .other = {.out = get, .method = HTTP1_M_GET}};
	a->sign_in = auth_request_sign_in(start->head, start->client->is_tls, s->route->auth);
	relay_init(&a->other.up, bufs, HTTP1_NO_BODY, HTTP1_NO_BODY, 0);
	s->ops = &a->ops;
	s->route = route_login(s->route);
	if (s->route->send_proxy) {
		a->other.preface = jaco_memdup(JACO_INGRESS_LOCAL, JACO_INGRESS_LOCAL_BYTES);
		a->other.preface_n = JACO_INGRESS_LOCAL_BYTES;
	}
	forward_auth_swap_requests(s, a);
}

void forward_auth_start(struct worker *w, const struct stream_start *start, bool is_exempt)
{
	struct route_match match = *start->match;
	const struct route *route = match.route;
	struct http1_head head = *start->head, stripped;
	struct stream_start own = *start;
	struct stream *s;

	/* The login service and the application must not read different paths in "/a/../b".  If
	 * match.rest points into the scratch space, this writes the same bytes again. */
	if (route_login(route) && head.path.p[0] == '/') {
		head.path.n = (uint32_t)route_path_normalise(head.path.p, head.path.n, w->scratch);
		head.path.p = w->scratch;
		if (route_stripped_n(route) == 0)
			match.rest = head.path;
	}
	stripped = head;
	auth_request_strip(&stripped, route->auth, false);
	own.head = &stripped;
	own.match = &match;
	s = stream_open(w, &own);
	s->up.drops_trailers = true; /* some servers read them as headers */
	own.head = &head;
	if (route_login(route) && !is_exempt)
		forward_auth_ask(s, &own);
	stream_send(s);
}
