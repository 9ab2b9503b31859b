/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/decide/admit.h"
#include "daemons/proxyd/decide/page.h"
#include "libjaco/base/str.h"

#include "tests/lib/test.h"

static struct admit_verdict verdict;
static char body[16]; /* of the answer */
static const char *method = "GET", *fields = ""; /* of the request */

static bool has(const void *store, const char *host)
{
	return store && strcmp(host, store) == 0;
}

/* What becomes of a request to @target for a.test, when @route is all there is. */
static void ask(const struct route *route, const char *target, const char *certificate)
{
	static char text[256], scratch[256];
	static struct http1_head head;
	struct jaco_netmatch_ip ip;
	struct route_table *table = route_table_new(1);
	struct jaco_err err = JACO_ERR_INIT;
	struct admit_request ask = {.table = table,
				    .head = &head,
				    .ip = &ip,
				    .peer = &ip,
				    .https_port = 443,
				    .has_certificate = has,
				    .store = certificate,
				    .scratch = scratch};

	(void)jaco_str_format(text, sizeof(text), "%s %s HTTP/1.1\r\nHost: a.test\r\n%s\r\n",
			      method, target, fields);
	JT_EQ(http1_parse_request(&head, text, strlen(text)), 0);
	JT_TRUE(jaco_netmatch_ip_parse("192.0.2.1", &ip));
	JT_OK(route_table_add(table, route, &err), &err);
	route_table_seal(table);
	verdict.answer.body = NULL;
	admit(&ask, &verdict);
	if (verdict.step == ADMIT_LOGIN)
		admit_login(&ask, ADMIT_RIGHT, &verdict);
	(void)jaco_str_copy(body, sizeof(body),
			    verdict.answer.body ? verdict.answer.body : "");
	route_table_unref(table);
}

JT_CASE(request_without_a_route_gets_404)
{
	ask(&(struct route){.domain = "b.test", .path = "/", .service = "s"}, "/", NULL);
	JT_EQ(verdict.step, ADMIT_ANSWER);
	JT_EQ(verdict.answer.status, 404);
}

JT_CASE(https_redirect_requires_a_certificate)
{
	struct route route = {.domain = "a.test", .path = "/", .service = "s",
			      .tls = ROUTE_TLS_AUTO};

	ask(&route, "/x?y", NULL);
	JT_EQ(verdict.step, ADMIT_PASS);
	ask(&route, "/x?y", "a.test");
	JT_EQ(verdict.answer.status, 308);
	JT_STR(verdict.answer.fields, "Location: https://a.test/x?y\r\n");
	ask(&route, "/.well-known/acme-challenge/token", "a.test");
	JT_EQ(verdict.step, ADMIT_PASS);
	fields = "X-Forwarded-Proto: https\r\n"; /* TLS ends before us: no circle */
	ask(&route, "/", "a.test");
	fields = "";
	JT_EQ(verdict.step, ADMIT_PASS);
}

JT_CASE(maintenance_response_precedes_authentication)
{
	static const struct route_user user = {.name = "u", .hash = "x"};
	struct route route = {.domain = "a.test", .path = "/", .service = "s", .users = &user,
			      .n_users = 1, .maintenance = "later"};

	ask(&route, "/", NULL);
	JT_EQ(verdict.answer.status, 503);
	JT_STR(body, "later");
}

JT_CASE(custom_pages_require_a_client_that_accepts_html)
{
	static const struct pages pages = {{[PAGE_404] = "<p>lost", [PAGE_5XX] = "<p>closed"}};
	static const struct {
		const char *fields;
		bool is_taken;
	} cases[] = {
		{"", true},
		{"Accept: */*\r\n", true},
		{"Accept: application/json\r\nAccept: text/*;q=0.1\r\n", true},
		{"Accept: application/json\r\n", false},
		{"Accept: */*, text/html;q=0\r\n", false},
	};
	struct route route = {.domain = "a.test", .path = "/x", .service = "s", .pages = &pages,
			      .maintenance = ""};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++) {
		fields = cases[i].fields;
		ask(&route, "/x", NULL);
		JT_EQ(verdict.answer.status, 503);
		JT_EQ(strcmp(body, "<p>closed") == 0, cases[i].is_taken);
		ask(&route, "/", NULL);
		JT_EQ(verdict.answer.status, 404);
		JT_EQ(strcmp(body, "<p>lost") == 0, cases[i].is_taken);
	}
	fields = "";
}

/* Browsers ask without the password. */
JT_CASE(cors_preflight_is_answered_before_authentication)
{
	static const struct route_user user = {.name = "u", .hash = "x"};
	static const char *const origins[] = {"https://page.test"};
	static const struct route_header rule = {.name = "Access-Control-Allow-Origin",
						 .value = "https://page.test"};
	struct route route = {.domain = "a.test", .path = "/", .service = "s", .users = &user,
			      .n_users = 1, .cors = origins, .n_cors = 1, .maintenance = "later",
			      .response = {.set = &rule, .n_set = 1}}; /* for replicas' responses */

	method = "OPTIONS";
	fields = "Origin: https://page.test\r\nAccess-Control-Request-Method: PUT\r\n"
		 "Access-Control-Request-Headers: authorization,x-own\r\n";
	ask(&route, "/", NULL);
	JT_EQ(verdict.answer.status, 200);
	JT_STR(verdict.answer.fields, "Access-Control-Allow-Methods: PUT\r\n"
				      "Access-Control-Allow-Headers: authorization,x-own\r\n"
				      "Access-Control-Max-Age: 600\r\n"
				      "Access-Control-Allow-Origin: https://page.test\r\n"
				      "Access-Control-Allow-Credentials: true\r\n"
				      "Vary: Origin\r\n");
	fields = "Origin: https://other.test\r\nAccess-Control-Request-Method: PUT\r\n";
	ask(&route, "/", NULL);
	JT_EQ(verdict.answer.status, 503);
	JT_STR(verdict.answer.fields, "Retry-After: 60\r\nVary: Origin\r\n");
	method = "GET";
	fields = "";
}

JT_MAIN(JT_RUN(request_without_a_route_gets_404), JT_RUN(https_redirect_requires_a_certificate),
	JT_RUN(maintenance_response_precedes_authentication),
	JT_RUN(custom_pages_require_a_client_that_accepts_html),
	JT_RUN(cors_preflight_is_answered_before_authentication))
