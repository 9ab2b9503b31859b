/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/decide/encoding.h"
#include "libjaco/base/str.h"

#include "tests/lib/test.h"

static struct http1_head head;

static void respond(const char *fields)
{
	static char text[512];

	(void)jaco_str_format(text, sizeof(text), "HTTP/1.1 %s\r\n\r\n", fields);
	JT_EQ(http1_parse_response(&head, text, strlen(text), HTTP1_M_GET), 0);
}

JT_CASE(gzip_is_negotiated_from_accept_encoding)
{
	static const struct {
		const char *value;
		bool is_taken;
	} cases[] = {
		{"gzip", true},		    {"br, gzip;q=0.5", true}, {"deflate, GZIP", true},
		{", gzip ;q=1.0,br", true}, {"gzip;q=0", false},      {"gzip;q=0.00, br", false},
		{"gzipped", false},	    {"br", false},	      {"", false},
		{" , ,", false},	    {"identity, br, ", false},
	};
	char text[128];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++) {
		(void)jaco_str_format(text, sizeof(text),
				      "GET / HTTP/1.1\r\nHost: a\r\nAccept-Encoding: %s\r\n\r\n",
				      cases[i].value);
		JT_EQ(http1_parse_request(&head, text, strlen(text)), 0);
		if ((encoding_of(&head) == ENCODING_GZIP) != cases[i].is_taken)
			fail_msg("%s", cases[i].value);
	}
}

JT_CASE(only_complete_text_responses_are_compressed)
{
	static const char *const good[] = {
		"200 OK\r\nContent-Type: text/html; charset=utf-8",
		"404 Not Found\r\nContent-Type: application/problem+json",
		"200 OK\r\nContent-Type: image/svg+xml\r\nCache-Control: max-age=60",
		"200 OK\r\nContent-Type: application/wasm",
	};
	static const char *const bad[] = {
		"200 OK",
		"200 OK\r\nContent-Type: image/png",
		"200 OK\r\nContent-Type: text/event-stream",
		"200 OK\r\nContent-Type: application/grpc+json",
		"200 OK\r\nContent-Type: application/vnd.openxmlformats-officedocument.x",
		"200 OK\r\nContent-Type: text/css\r\nContent-Encoding: br",
		"200 OK\r\nContent-Type: text/css\r\nCache-Control: public, No-Transform",
		"206 Partial Content\r\nContent-Type: text/css\r\nContent-Range: bytes 0-1/9",
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(good); i++) {
		respond(good[i]);
		JT_TRUE(encoding_suits(&head));
	}
	for (size_t i = 0; i < JACO_ARRAY_SIZE(bad); i++) {
		respond(bad[i]);
		JT_FALSE(encoding_suits(&head));
	}
}

JT_MAIN(JT_RUN(gzip_is_negotiated_from_accept_encoding),
	JT_RUN(only_complete_text_responses_are_compressed))
