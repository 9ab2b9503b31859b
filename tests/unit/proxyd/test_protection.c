/* SPDX-License-Identifier: Apache-2.0
 *
 * What admit() does with a path that the replica may read as one of another route. */
#include "daemons/proxyd/decide/admit.h"
#include "libjaco/base/str.h"

#include "tests/lib/test.h"

#define PASS 0

static bool is_mixed, is_limited;
static const char *fields = "";

static bool is_within_rate(const void *ctx, const struct route *route)
{
	return !is_limited;
}

/* The status for /admin%2Fx from 192.0.2.1, which takes the route @root. */
static int ask(struct route root, struct route admin)
{
	static struct admit_verdict verdict;
	static struct http1_head head;
	char text[256], scratch[256];
	struct route_table *table = route_table_new(1);
	struct jaco_netmatch_ip ip = jaco_netmatch_ip_of_v4(0xc0000201);
	struct jaco_err err = JACO_ERR_INIT;
	struct admit_request req = {.table = table,
				    .head = &head,
				    .ip = &ip,
				    .peer = &ip,
				    .is_within_rate = is_within_rate,
				    .scratch = scratch};

	(void)jaco_str_format(text, sizeof(text),
			      "PUT /admin%%2Fx HTTP/1.1\r\nHost: a.test\r\n%s\r\n", fields);
	JT_EQ(http1_parse_request(&head, text, strlen(text)), 0);
	root.domain = admin.domain = "a.test";
	admin.path = "/admin";
	JT_OK(route_table_add(table, &root, &err), &err);
	JT_OK(route_table_add(table, &admin, &err), &err);
	route_table_seal(table);
	admit(&req, &verdict);
	is_mixed = verdict.match.mixed != NULL;
	route_table_unref(table);
	return verdict.step == ADMIT_ANSWER ? verdict.answer.status : PASS;
}

static const struct route plain = {.service = "a/web"};

JT_CASE(password_counts_only_for_the_same_users)
{
	static const struct route_user ada = {"ada", "1"}, other = {"ada", "2"};
	struct route a = {.users = &ada, .n_users = 1}, b = {.users = &other, .n_users = 1};

	JT_EQ(ask(plain, a), 400);
	JT_EQ(ask(b, a), 400);
	JT_EQ(ask(a, plain), PASS);
	JT_EQ(ask(a, a), PASS);
	JT_TRUE(!is_mixed);
}

JT_CASE(login_counts_only_for_the_same_url_and_exemptions)
{
	static const struct jaco_netmatch everybody = {.bits = 0};
	struct route login = {.service = "a/login", .port = 80}, second = login, third = login;
	struct route_auth auth = {.login = &login, .host = "login", .path = "/"};
	struct route_auth others[] = {auth, auth, auth, auth, {.login = NULL}};

	second.service = "b/login";
	third.port = 81;
	others[0].login = &second;
	others[1].login = &third;
	others[2].path = "/?group=guests";
	others[3].exempt = &everybody;
	others[3].n_exempt = 1;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(others); i++)
		JT_EQ(ask((struct route){.auth = &others[i]}, (struct route){.auth = &auth}), 400);
	JT_EQ(ask((struct route){.auth = &auth}, (struct route){.auth = &auth}), PASS);
	JT_TRUE(!is_mixed);
}

JT_CASE(allowed_client_passes)
{
	struct jaco_netmatch net = {jaco_netmatch_ip_of_v4(0xc0000200), 120};

	JT_EQ(ask(plain, (struct route){.allow = &net, .n_allow = 1}), PASS);
	net.bits = 128;
	JT_EQ(ask(plain, (struct route){.allow = &net, .n_allow = 1}), 400);
}

JT_CASE(request_counts_for_the_other_rate)
{
	JT_EQ(ask(plain, (struct route){.rate = {1, 1000}}), PASS);
	is_limited = true;
	JT_EQ(ask(plain, (struct route){.rate = {1, 1000}}), 429);
	is_limited = false;
}

JT_CASE(body_must_fit_the_other_limit)
{
	fields = "Content-Length: 10\r\n";
	JT_EQ(ask(plain, (struct route){.max_body = 10}), PASS);
	JT_EQ(ask(plain, (struct route){.max_body = 9}), 400);
	fields = "Transfer-Encoding: chunked\r\n";
	JT_EQ(ask((struct route){.max_body = 9}, (struct route){.max_body = 10}), PASS);
	JT_EQ(ask(plain, (struct route){.max_body = 10}), 400);
	fields = "";
}

JT_CASE(maintenance_closes_every_spelling_but_a_redirect_stays)
{
	struct route closed = {.maintenance = ""};

	JT_EQ(ask(plain, closed), 400);
	JT_EQ(ask((struct route){.redirect_to = "/x", .redirect_code = 302}, closed), 302);
}

JT_MAIN(JT_RUN(password_counts_only_for_the_same_users),
	JT_RUN(login_counts_only_for_the_same_url_and_exemptions), JT_RUN(allowed_client_passes),
	JT_RUN(request_counts_for_the_other_rate), JT_RUN(body_must_fit_the_other_limit),
	JT_RUN(maintenance_closes_every_spelling_but_a_redirect_stays))
