/* SPDX-License-Identifier: Apache-2.0
 *
 * forward.c - see forward.h. */
#include "daemons/proxyd/decide/forward.h"

#include "daemons/proxyd/decide/cors.h"
#include "daemons/proxyd/decide/forwarded.h"
#include "libjaco/base/str.h"

#define OVERHEAD_BYTES 2048 /* everything we add besides route rules */

static void put_span(struct forward_out *out, struct http1_span span)
{
	forward_put(out, span.p, span.n);
}

static void put_field(struct forward_out *out, const char *name, size_t name_n, const char *value,
		      size_t value_n)
{
	if (JACO_UNLIKELY((size_t)(out->end - out->p) < name_n + value_n + 4)) {
		out->overflow = true;
		return;
	}
	memcpy(out->p, name, name_n);
	out->p += name_n;
	*out->p++ = ':';
	*out->p++ = ' ';
	memcpy(out->p, value, value_n);
	out->p += value_n;
	*out->p++ = '\r';
	*out->p++ = '\n';
}

void forward_put_u64(struct forward_out *out, uint64_t value)
{
	char digits[20];
	size_t n = sizeof(digits);

	do {
		digits[--n] = (char)('0' + value % 10);
		value /= 10;
	} while (value);
	forward_put(out, digits + n, sizeof(digits) - n);
}

static void put_framing(struct forward_out *out, enum http1_framing framing, uint64_t length)
{
	switch (framing) {
	case HTTP1_LENGTH:
		FORWARD_LIT(out, "Content-Length: ");
		forward_put_u64(out, length);
		FORWARD_LIT(out, "\r\n");
		break;
	case HTTP1_CHUNKED:
		FORWARD_LIT(out, "Transfer-Encoding: chunked\r\n");
		break;
	case HTTP1_NO_BODY:
	case HTTP1_UNTIL_CLOSE:
		break;
	}
}

static bool is_ruled_out(const struct route_header_ops *ops, const struct http1_field *field)
{
	return ops->n_set + ops->n_remove && route_has_rule(ops, field->name, field->name_n);
}

static void put_set(struct forward_out *out, const struct route_header_ops *ops)
{
	for (size_t i = 0; i < ops->n_set; i++)
		put_field(out, ops->set[i].name, ops->set[i].name_n, ops->set[i].value,
			  ops->set[i].value_n);
}

/* --- requests --- */

static bool passes_to_replica(const struct http1_field *field, const struct forward_client *client,
			      bool expects_continue)
{
	switch ((enum http1_field_id)field->id) {
	case HTTP1_F_OTHER:
		return client->is_trusted || !forwarded_needs_trust(field);
	case HTTP1_F_AUTHORIZATION:
	case HTTP1_F_COOKIE:
	case HTTP1_F_DATE:
	case HTTP1_F_TRAILER:
		return true;
	case HTTP1_F_EXPECT:
		return expects_continue;
	case HTTP1_F_FORWARDED: /* forwarded_put() writes these */
	case HTTP1_F_VIA:
	case HTTP1_F_X_FORWARDED_FOR:
	case HTTP1_F_X_FORWARDED_HOST:
	case HTTP1_F_X_FORWARDED_PORT:
	case HTTP1_F_X_FORWARDED_PREFIX:
	case HTTP1_F_X_FORWARDED_PROTO:
	case HTTP1_F_X_REAL_IP:
	case HTTP1_F_X_REQUEST_ID:
	case HTTP1_F_CONNECTION:
	case HTTP1_F_CONTENT_LENGTH:
	case HTTP1_F_HOST:
	case HTTP1_F_HTTP2_SETTINGS:
	case HTTP1_F_KEEP_ALIVE:
	case HTTP1_F_PROXY_AUTHENTICATE:
	case HTTP1_F_PROXY_AUTHORIZATION:
	case HTTP1_F_PROXY_CONNECTION:
	case HTTP1_F_TE:
	case HTTP1_F_TRANSFER_ENCODING:
	case HTTP1_F_UPGRADE:
	case HTTP1_F_ALIAS:
	case HTTP1_F_END:
		return false;
	}
	return false;
}

void forward_request(struct forward_out *out, const struct http1_head *head,
		     struct http1_span path, const struct forward_client *client,
		     const struct route *route, enum http1_framing framing, bool upgrade)
{
	const struct http1_field *protocol = upgrade ? http1_find(head, HTTP1_F_UPGRADE) : NULL;

	put_span(out, head->method_text);
	FORWARD_LIT(out, " ");
	put_span(out, path);
	put_span(out, head->query);
	FORWARD_LIT(out, " HTTP/1.1\r\n");
	if (!route_headers_have(route->request.set, route->request.n_set, "host", 4))
		put_field(out, "Host", 4, head->authority.p, head->authority.n);
	for (size_t i = 0; i < head->n_fields; i++) {
		const struct http1_field *f = &head->fields[i];

		if (!passes_to_replica(f, client, head->expects_continue) ||
		    is_ruled_out(&route->request, f) || http1_is_nominated(head, f) ||
		    (client->has_password && f->id == HTTP1_F_AUTHORIZATION))
			continue;
		put_field(out, f->name, f->name_n, f->value, f->value_n);
	}
	forwarded_put(out, head, client, route);
	put_set(out, &route->request);
	if (protocol) {
		FORWARD_LIT(out, "Connection: upgrade\r\n");
		put_field(out, "Upgrade", 7, protocol->value, protocol->value_n);
	} else if (head->accepts_trailers) {
		FORWARD_LIT(out, "Connection: TE\r\nTE: trailers\r\n");
	}
	put_framing(out, framing, head->length);
	FORWARD_LIT(out, "\r\n");
}

/* --- responses --- */

static bool passes_to_client(const struct http1_field *field)
{
	switch ((enum http1_field_id)field->id) {
	case HTTP1_F_OTHER:
	case HTTP1_F_DATE:
	case HTTP1_F_TRAILER:
	case HTTP1_F_AUTHORIZATION:
	case HTTP1_F_COOKIE:
	case HTTP1_F_EXPECT:
	case HTTP1_F_FORWARDED:
	case HTTP1_F_HOST:
	case HTTP1_F_X_FORWARDED_FOR:
	case HTTP1_F_X_FORWARDED_HOST:
	case HTTP1_F_X_FORWARDED_PORT:
	case HTTP1_F_X_FORWARDED_PREFIX:
	case HTTP1_F_X_FORWARDED_PROTO:
	case HTTP1_F_X_REAL_IP:
	case HTTP1_F_X_REQUEST_ID:
	case HTTP1_F_VIA:
		return true;
	case HTTP1_F_CONNECTION:
	case HTTP1_F_CONTENT_LENGTH:
	case HTTP1_F_HTTP2_SETTINGS:
	case HTTP1_F_KEEP_ALIVE:
	case HTTP1_F_PROXY_AUTHENTICATE:
	case HTTP1_F_PROXY_AUTHORIZATION:
	case HTTP1_F_PROXY_CONNECTION:
	case HTTP1_F_TE:
	case HTTP1_F_TRANSFER_ENCODING:
	case HTTP1_F_UPGRADE:
	case HTTP1_F_ALIAS:
	case HTTP1_F_END:
		return false;
	}
	return false;
}

static void put_status(struct forward_out *out, const struct http1_head *head)
{
	char code[3] = {(char)('0' + head->status / 100), (char)('0' + head->status / 10 % 10),
			(char)('0' + head->status % 10)};

	FORWARD_LIT(out, "HTTP/1.1 ");
	forward_put(out, code, 3);
	FORWARD_LIT(out, " ");
	put_span(out, head->reason);
	FORWARD_LIT(out, "\r\n");
}

/* Returns whether a Date passed. */
static bool put_response_fields(struct forward_out *out, const struct http1_head *head,
				const struct route *route)
{
	bool has_date = false;

	for (size_t i = 0; i < head->n_fields; i++) {
		const struct http1_field *f = &head->fields[i];

		if (!passes_to_client(f) || http1_is_nominated(head, f) ||
		    (route && (is_ruled_out(&route->response, f) ||
			       (route->n_cors && cors_replaces(f)))))
			continue;
		has_date |= f->id == HTTP1_F_DATE;
		put_field(out, f->name, f->name_n, f->value, f->value_n);
	}
	return has_date;
}

/* A length that describes a body which is not sent: answers to HEAD, and 304. */
static void put_described_length(struct forward_out *out, const struct http1_head *head)
{
	const struct http1_field *f = http1_find(head, HTTP1_F_CONTENT_LENGTH);

	if (f && head->status >= 200 && head->status != 204)
		put_field(out, "Content-Length", 14, f->value, f->value_n);
}

void forward_response(struct forward_out *out, const struct http1_head *head,
		      const struct forward_reply *reply)
{
	const struct http1_field *protocol;

	put_status(out, head);
	if (!put_response_fields(out, head, reply->route) && reply->date)
		put_field(out, "Date", 4, reply->date, strlen(reply->date));
	put_set(out, &reply->route->response);
	if (reply->route->n_cors)
		cors_put(out, &reply->route->response, reply->origin);
	if (reply->sticky)
		put_field(out, "Set-Cookie", 10, reply->sticky, strlen(reply->sticky));
	FORWARD_LIT(out, "Via: 1.1 jaco\r\n");
	if (reply->upgrade) {
		protocol = http1_find(head, HTTP1_F_UPGRADE);
		FORWARD_LIT(out, "Connection: upgrade\r\n");
		if (protocol)
			put_field(out, "Upgrade", 7, protocol->value, protocol->value_n);
	} else if (!reply->keep_alive) {
		FORWARD_LIT(out, "Connection: close\r\n");
	} else if (reply->client_is_1_0) {
		FORWARD_LIT(out, "Connection: keep-alive\r\n");
	}
	if (reply->framing == HTTP1_NO_BODY)
		put_described_length(out, head);
	else
		put_framing(out, reply->framing, head->length);
	FORWARD_LIT(out, "\r\n");
}

void forward_interim(struct forward_out *out, const struct http1_head *head)
{
	put_status(out, head);
	(void)put_response_fields(out, head, NULL); /* a Date is not added to these */
	FORWARD_LIT(out, "\r\n");
}

/* Trailers may not change framing, routing, authentication or caching after the fact. */
static bool may_trail(const struct http1_field *field)
{
	static const char *const never[] = {
		"age", "cache-control", "content-encoding", "content-range", "content-type",
		"expires", "location", "max-forwards", "pragma", "range", "retry-after",
		"set-cookie", "vary", "warning", "www-authenticate",
	};

	if (field->id != HTTP1_F_OTHER)
		return false;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(never); i++) {
		size_t k = 0;

		while (k < field->name_n && never[i][k] == jaco_ascii_lower(field->name[k]))
			k++;
		if (k == field->name_n && never[i][k] == '\0')
			return false;
	}
	return true;
}

void forward_trailers(struct forward_out *out, const struct http1_head *trailers)
{
	for (size_t i = 0; i < trailers->n_fields; i++) {
		const struct http1_field *f = &trailers->fields[i];

		if (may_trail(f))
			put_field(out, f->name, f->name_n, f->value, f->value_n);
	}
	FORWARD_LIT(out, "\r\n");
}

static size_t ops_bytes(const struct route_header_ops *ops)
{
	size_t n = 0;

	for (size_t i = 0; i < ops->n_set; i++)
		n += ops->set[i].name_n + ops->set[i].value_n + 4u;
	return n;
}

size_t forward_bound(size_t head_bytes, const struct route *route)
{
	size_t rules = JACO_MAX(ops_bytes(&route->request), ops_bytes(&route->response));

	/* A field "a:b" grows by the blank we write; a host is repeated three times. */
	return head_bytes + HTTP1_FIELDS_MAX * 4 + 3 * GRAMMAR_HOST_MAX + OVERHEAD_BYTES + rules;
}
