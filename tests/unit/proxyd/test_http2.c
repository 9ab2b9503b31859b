/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/decide/http2.h"

#include <stdio.h>

#include "tests/lib/test.h"

struct pair {
	const char *name, *value;
};

/* What these fields mean, as text, or the refusal as a number. */
static const char *text_of(const struct pair *fields, bool has_body)
{
	static char room[4096], out[4096];
	struct http2_head h = {.data = room, .cap = sizeof(room)};
	static struct http1_head head;
	int status, n;

	for (; fields->name; fields++)
		JT_TRUE(http2_field(&h, fields->name, strlen(fields->name), fields->value,
				    strlen(fields->value)));
	h.has_body = has_body;
	status = http2_request(&h, &head);
	if (status) {
		snprintf(out, sizeof(out), "%d", status);
		return out;
	}
	JT_EQ(head.framing, has_body ? HTTP1_CHUNKED : HTTP1_NO_BODY);
	n = snprintf(out, sizeof(out), "%.*s %.*s%.*s", (int)head.method_text.n, head.method_text.p,
		     (int)head.path.n, head.path.p, (int)head.query.n, head.query.p);
	for (size_t i = 0; i < head.n_fields; i++)
		n += snprintf(out + n, sizeof(out) - (size_t)n, "\n%.*s: %.*s",
			      head.fields[i].name_n, head.fields[i].name, head.fields[i].value_n,
			      head.fields[i].value);
	return out;
}

#define GET {":method", "GET"}, {":path", "/x?y"}, {":scheme", "https"}, {":authority", "a.test"}

JT_CASE(pseudo_headers_are_accepted_in_any_order)
{
	const struct pair fields[] = {{":authority", "a.test"}, {":path", "/x"}, {":method", "PUT"},
				      {":scheme", "https"}, {"x", ""}, {NULL, NULL}};

	JT_STR(text_of(fields, true), "PUT /x\nhost: a.test\nx: ");
}

JT_CASE(cookie_headers_are_joined)
{
	const struct pair fields[] = {
		GET,        {"cookie", "a=1"}, {"x", "1"},     {"cookie", "b=2"},
		{"y", "2"}, {"cookie", "c=3"}, {"cookie", ""}, {NULL, NULL}};

	JT_STR(text_of(fields, false), "GET /x?y\nhost: a.test\nCookie: a=1; b=2; c=3\n"
				       "x: 1\ny: 2");
}

JT_CASE(cookie_headers_count_once_toward_the_field_limit)
{
	struct pair fields[128] = {GET}, many[128] = {GET};

	for (size_t i = 4; i < 124; i++) {
		fields[i] = (struct pair){"cookie", "a=1"};
		many[i] = (struct pair){"x", "1"};
	}
	JT_EQ(strlen(text_of(fields, false)),
	      strlen("GET /x?y\nhost: a.test\nCookie: ") + 120 * 5 - 2);
	JT_STR(text_of(many, false), "431");
}

JT_CASE(host_must_match_authority)
{
	const struct pair same[] = {GET, {"host", "a.test"}, {NULL, NULL}};
	const struct pair other[] = {GET, {"host", "b.test"}, {NULL, NULL}};
	const struct pair alone[] = {{":method", "GET"}, {":path", "/"}, {":scheme", "https"},
				     {"host", "b.test"}, {NULL, NULL}};

	JT_STR(text_of(same, false), "GET /x?y\nhost: a.test");
	JT_STR(text_of(other, false), "400");
	JT_STR(text_of(alone, false), "GET /\nhost: b.test");
}

JT_CASE(header_injection_is_rejected)
{
	const struct pair bad[][6] = {
		{GET, {"x", "1\r\ny: 2"}},
		{GET, {"x\r\ny", "1"}},
		{GET, {"x: y", "1"}},
		{GET, {"x", " 1"}},
		{GET, {"x", "1\t"}},
		{GET, {"X", "1"}},
		{{"x", "1"}, {":method", "GET"}, {":path", "/"}, {":scheme", "http"}},
		{{":method", "GET / HTTP/1.1\r\nx: y\r\n"}, {":path", "/"}, {":scheme", "http"}},
		{{":method", "GET"}, {":path", "/ HTTP/1.1\r\nx: y"}, {":scheme", "http"}},
		{{":method", "GET"}, {":path", "/"}, {":scheme", "http"}, {":authority", "a\r\nb"}},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(bad); i++)
		JT_STR(text_of(bad[i], false), "400");
}

JT_CASE(header_lines_are_converted_to_fields)
{
	const char text[] = "Date: now\r\nx: \r\n\r\n";
	nghttp2_nv fields[1];

	JT_EQ(http2_fields_of(text, sizeof(text) - 1, fields, 1), 2);
	JT_EQ(fields[0].namelen, 4);
	JT_MEM(fields[0].value, "now", fields[0].valuelen);
}

JT_MAIN(JT_RUN(pseudo_headers_are_accepted_in_any_order), JT_RUN(cookie_headers_are_joined),
	JT_RUN(cookie_headers_count_once_toward_the_field_limit), JT_RUN(host_must_match_authority),
	JT_RUN(header_injection_is_rejected), JT_RUN(header_lines_are_converted_to_fields))
