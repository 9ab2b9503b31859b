/* SPDX-License-Identifier: Apache-2.0
 *
 * http2.c - see http2.h.
 *
 * The values of the pseudo-headers are stored first, in the order of arrival.  Each regular field
 * follows as a record: its sizes and id, its name, its value. */
#include "daemons/proxyd/decide/http2.h"

#include <string.h>

#include "libjaco/base/assert.h"

#define IS(text, n, word) ((n) == sizeof(word) - 1 && memcmp(text, word, sizeof(word) - 1) == 0)

struct record {
	uint16_t name_n, value_n;
	uint8_t id; /* enum http1_field_id */
};

uint32_t http2_room(const struct http2_head *h, size_t name_n, size_t value_n)
{
	return (uint32_t)(sizeof(struct record) + name_n + value_n) + h->cookie_n;
}

static struct http2_part http2_append(struct http2_head *h, const void *data, size_t n)
{
	struct http2_part part = {h->n, (uint32_t)n};

	JACO_ASSERT(n <= h->cap - h->n);
	memcpy(h->data + h->n, data, n);
	h->n += (uint32_t)n;
	return part;
}

static void http2_refuse(struct http2_head *h, uint16_t status)
{
	if (h->refusal == 0)
		h->refusal = status;
}

static void http2_put_pseudo(struct http2_head *h, const char *name, size_t name_n,
			     const char *value, size_t value_n)
{
	struct http2_part *part = IS(name, name_n, ":method")      ? &h->method
				  : IS(name, name_n, ":path")      ? &h->path
				  : IS(name, name_n, ":scheme")    ? &h->scheme
				  : IS(name, name_n, ":authority") ? &h->authority
								   : NULL;

	if (h->fields || value_n == 0 || !part || part->n)
		http2_refuse(h, 400);
	else
		*part = http2_append(h, value, value_n);
}

/* Connection-specific fields are forbidden in HTTP/2 (RFC 9113 section 8.2.2). */
static bool http2_is_hop_by_hop(enum http1_field_id id, const char *value, size_t value_n)
{
	return id == HTTP1_F_CONNECTION || id == HTTP1_F_KEEP_ALIVE ||
	       id == HTTP1_F_PROXY_CONNECTION || id == HTTP1_F_TRANSFER_ENCODING ||
	       id == HTTP1_F_UPGRADE || (id == HTTP1_F_TE && !IS(value, value_n, "trailers"));
}

static bool http2_is_lower_token(const char *name, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (name[i] >= 'A' && name[i] <= 'Z')
			return false;
	return grammar_is_token(name, n);
}

static bool http2_is_blank(char c)
{
	return c == ' ' || c == '\t';
}

static bool http2_is_valid_field(const char *name, size_t name_n, const char *value, size_t value_n)
{
	return http2_is_lower_token(name, name_n) && grammar_is_value(value, value_n) &&
	       (value_n == 0 || (!http2_is_blank(value[0]) && !http2_is_blank(value[value_n - 1])));
}

static bool http2_is_zero(const char *value, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (value[i] != '0')
			return false;
	return n > 0;
}

static struct http2_part http2_put_record(struct http2_head *h, const struct record *record,
					  const char *name, const char *value)
{
	http2_append(h, record, sizeof(*record));
	http2_append(h, name, record->name_n);
	return http2_append(h, value, record->value_n);
}

static void http2_put_field(struct http2_head *h, const char *name, size_t name_n,
			    const char *value, size_t value_n)
{
	struct record record = {(uint16_t)name_n, (uint16_t)value_n,
				(uint8_t)http1_field_id(name, name_n)};

	if (!http2_is_valid_field(name, name_n, value, value_n) ||
	    http2_is_hop_by_hop(record.id, value, value_n)) {
		http2_refuse(h, 400);
	} else if (record.id == HTTP1_F_HOST && h->authority.n) {
		if (h->authority.n != value_n || /* a repeated host must be identical */
		    memcmp(h->data + h->authority.at, value, value_n) != 0)
			http2_refuse(h, 400);
	} else if (record.id == HTTP1_F_HOST) {
		h->authority = http2_put_record(h, &record, name, value);
	} else if (record.id == HTTP1_F_COOKIE) {
		h->n_fields += h->cookie_n == 0;
		h->cookie_n += (uint32_t)value_n + 2;
		if (h->cookie_n > HTTP1_LINE_MAX)
			http2_refuse(h, 431);
		else
			http2_put_record(h, &record, name, value);
	} else {
		h->is_empty |= record.id == HTTP1_F_CONTENT_LENGTH && http2_is_zero(value, value_n);
		h->n_fields++;
		http2_put_record(h, &record, name, value);
	}
}

bool http2_field(struct http2_head *h, const char *name, size_t name_n, const char *value,
		 size_t value_n)
{
	if (name_n + value_n > HTTP1_LINE_MAX || h->n > HTTP1_HEAD_MAX ||
	    h->n_fields + 1 >= HTTP1_FIELDS_MAX) /* Host counts as a field too */
		http2_refuse(h, 431);
	if (h->refusal)
		return true;
	if (h->cap - h->n < http2_room(h, name_n, value_n))
		return false;
	if (name_n && name[0] == ':') {
		http2_put_pseudo(h, name, name_n, value, value_n);
		return true;
	}
	if (!h->fields)
		h->fields = h->n;
	if (!h->fields) /* pseudo-headers must come first */
		http2_refuse(h, 400);
	else
		http2_put_field(h, name, name_n, value, value_n);
	return true;
}

static struct http1_span http2_span_of(const struct http2_head *h, struct http2_part part)
{
	return (struct http1_span){h->data + part.at, part.n};
}

/* Check what the syntax of the request line guarantees in HTTP/1.1. */
static int http2_check_pseudo(const struct http2_head *h)
{
	struct http1_span method = http2_span_of(h, h->method), path = http2_span_of(h, h->path);
	struct http1_span scheme = http2_span_of(h, h->scheme);

	if (IS(method.p, method.n, "CONNECT"))
		return 405;
	if (!grammar_is_token(method.p, method.n) || path.n == 0 ||
	    (path.p[0] != '/' && !IS(path.p, path.n, "*")) ||
	    (!IS(scheme.p, scheme.n, "https") && !IS(scheme.p, scheme.n, "http")))
		return 400;
	return 0;
}

/* HTTP/2 may split Cookie into crumbs; HTTP/1.1 needs a single field (RFC 9113 section 8.2.3).
 * They are joined at the end of the buffer, in the space that http2_room() reserved. */
static void http2_add_crumb(const struct http2_head *h, struct http1_field **cookie,
			    struct http1_field *field, struct http1_head *out)
{
	char *joined = h->data + h->n;

	if (!*cookie) {
		field->name = "Cookie"; /* some servers accept only this spelling */
		*cookie = field;
		out->n_fields++;
		return;
	}
	if (field->value_n == 0) /* a value must not end with a space */
		return;
	if ((*cookie)->value != joined)
		(*cookie)->value = memcpy(joined, (*cookie)->value, (*cookie)->value_n);
	memcpy(joined + (*cookie)->value_n, "; ", 2);
	memcpy(joined + (*cookie)->value_n + 2, field->value, field->value_n);
	(*cookie)->value_n = (uint16_t)((*cookie)->value_n + 2 + field->value_n);
}

static void http2_read_records(const struct http2_head *h, struct http1_head *out)
{
	const char *p = h->data + h->fields, *end = h->data + h->n;
	struct http1_field *cookie = NULL;
	struct record record;

	while (h->fields && p < end) {
		struct http1_field *field = &out->fields[out->n_fields];

		memcpy(&record, p, sizeof(record));
		p += sizeof(record);
		*field = (struct http1_field){p, p + record.name_n, record.name_n, record.value_n,
					      record.id};
		p += record.name_n + record.value_n;
		if (record.id == HTTP1_F_COOKIE)
			http2_add_crumb(h, &cookie, field, out);
		else
			out->n_fields += record.id != HTTP1_F_HOST;
	}
}

int http2_request(const struct http2_head *h, struct http1_head *out)
{
	int status = h->refusal ? h->refusal : http2_check_pseudo(h);

	if (status)
		return status;
	http1_begin(out);
	out->minor = 1;
	out->method_text = http2_span_of(h, h->method);
	if (h->authority.n)
		out->fields[out->n_fields++] =
			(struct http1_field){"host", h->data + h->authority.at, 4,
					     (uint16_t)h->authority.n, HTTP1_F_HOST};
	http2_read_records(h, out);
	status = http1_judge_request(out, http2_span_of(h, h->path));
	if (status == 0 && h->has_body && out->framing == HTTP1_NO_BODY)
		out->framing = HTTP1_CHUNKED;
	return status;
}

size_t http2_trailer(char *out, const char *name, size_t name_n, const char *value, size_t value_n)
{
	if (!http2_is_lower_token(name, name_n) || !grammar_is_value(value, value_n))
		return 0;
	memcpy(out, name, name_n);
	memcpy(out + name_n, ": ", 2);
	memcpy(out + name_n + 2, value, value_n);
	memcpy(out + name_n + 2 + value_n, "\r\n", 2);
	return name_n + value_n + 4;
}

size_t http2_fields_of(const char *lines, size_t n, nghttp2_nv *out, size_t cap)
{
	const char *p = lines, *end = lines + n;
	size_t count = 0;

	while (p < end && *p != '\r') {
		const char *stop = memchr(p, '\r', (size_t)(end - p));
		const char *colon = memchr(p, ':', (size_t)(end - p));

		JACO_ASSERT(stop && colon && colon + 2 <= stop);
		if (count < cap)
			out[count] = (nghttp2_nv){(uint8_t *)p, (uint8_t *)colon + 2,
						  (size_t)(colon - p), (size_t)(stop - colon - 2),
						  NGHTTP2_NV_FLAG_NONE};
		count++;
		p = stop + 2;
	}
	return count;
}
