/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/httpd.h"

#include <stdio.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#include "tests/lib/test.h"

#define ASK "GET / HTTP/1.1\r\n\r\n"

struct fixture {
	struct jaco_loop loop;
	struct jaco_httpd httpd;
	struct jaco_addr addr;
	int crowd[JACO_HTTPD_CONNS_MAX];
	size_t n_bytes; /* of each answer */
	bool is_stream; /* answers have no end */
};

static void on_request(struct jaco_httpd_call *call, void *ctx)
{
	static char body[16 * 1024 * 1024];
	struct fixture *fx = ctx;

	if (fx->is_stream)
		jaco_httpd_begin(call, "");
	else
		jaco_httpd_reply(call, 200, "", body, fx->n_bytes);
}

static void set_up(struct fixture *fx)
{
	struct jaco_addr any = jaco_addr_ipv4(0x7f000001, 0);
	struct jaco_err err = JACO_ERR_INIT;

	*fx = (struct fixture){.n_bytes = 2};
	JT_OK(jaco_loop_open(&fx->loop, &err), &err);
	JT_OK(jaco_httpd_open(&fx->httpd, &fx->loop, &any, on_request, fx, &err), &err);
	fx->addr.n = sizeof(fx->addr.storage);
	JT_EQ(getsockname(fx->httpd.fd, &fx->addr.sa, &fx->addr.n), 0);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(fx->crowd); i++)
		fx->crowd[i] = -1;
}

static void tear_down(struct fixture *fx)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(fx->crowd); i++)
		jaco_fd_close(&fx->crowd[i]);
	jaco_httpd_close(&fx->httpd);
	jaco_loop_close(&fx->loop);
}

static int call(struct fixture *fx, const char *said)
{
	struct jaco_err err = JACO_ERR_INIT;
	bool pending;
	int fd = jaco_sock_connect(&fx->addr, &pending, &err);

	JT_TRUE(fd >= 0);
	jaco_loop_once(&fx->loop, 10);
	JT_EQ(send(fd, said, strlen(said), MSG_NOSIGNAL), strlen(said));
	jaco_loop_once(&fx->loop, 10);
	return fd;
}

/* Does the next one get its answer? */
static bool is_served(struct fixture *fx)
{
	jaco_auto(jaco_fd) int fd = call(fx, ASK);
	char head[16] = "";

	for (int i = 0; i < 200 && recv(fd, head, 15, MSG_PEEK) < 15; i++)
		jaco_loop_once(&fx->loop, 10);
	return jaco_str_eq(head, "HTTP/1.1 200 OK");
}

JT_CASE(slow_client_is_evicted_at_the_connection_limit)
{
	static const struct {
		const char *said;
		size_t n_bytes;
	} crowds[] = {{"GET", 2}, {ASK, 16 * 1024 * 1024}}; /* slow to ask, slow to read */

	for (size_t k = 0; k < JACO_ARRAY_SIZE(crowds); k++) {
		struct fixture fx;

		set_up(&fx);
		fx.n_bytes = crowds[k].n_bytes;
		for (size_t i = 0; i < JACO_ARRAY_SIZE(fx.crowd); i++)
			fx.crowd[i] = call(&fx, crowds[k].said);
		JT_EQ(fx.httpd.n_calls, JACO_HTTPD_CONNS_MAX);
		fx.n_bytes = 2;
		JT_TRUE(is_served(&fx));
		JT_TRUE(is_served(&fx));
		tear_down(&fx);
	}
}

JT_CASE(streaming_client_is_not_evicted)
{
	struct fixture fx;
	char byte;

	set_up(&fx);
	fx.is_stream = true;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(fx.crowd); i++)
		fx.crowd[i] = call(&fx, ASK);
	{
		struct jaco_err err = JACO_ERR_INIT;
		bool pending;
		jaco_auto(jaco_fd) int fd = jaco_sock_connect(&fx.addr, &pending, &err);
		ssize_t n = -1;

		for (int i = 0; i < 200 && n < 0; i++) {
			jaco_loop_once(&fx.loop, 10);
			n = recv(fd, &byte, 1, 0);
		}
		JT_EQ(n, 0);
	}
	JT_EQ(fx.httpd.n_calls, JACO_HTTPD_CONNS_MAX);
	tear_down(&fx);
}

JT_CASE(listener_pauses_during_descriptor_exhaustion_and_resumes)
{
	struct fixture fx;
	struct jaco_err err = JACO_ERR_INIT;
	struct rlimit before, none;
	bool pending;
	int passes = 0;

	set_up(&fx);
	JT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
	fx.crowd[0] = jaco_sock_connect(&fx.addr, &pending, &err);
	none = (struct rlimit){.rlim_cur = 3, .rlim_max = before.rlim_max};
	JT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
	for (struct jaco_time end = jaco_time_add_ms(jaco_loop_now(&fx.loop), 60);
	     jaco_time_before(jaco_loop_now(&fx.loop), end);)
		jaco_loop_once(&fx.loop, 20), passes++;
	JT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
	JT_TRUE(passes < 20); /* not once per instant */
	JT_EQ(fx.httpd.n_calls, 0);
	JT_TRUE(is_served(&fx));
	tear_down(&fx);
}

/* What a POST of @said is answered with; its body comes in two pieces. */
static void post(struct fixture *fx, const char *said, const char *rest, char head[static 16])
{
	jaco_auto(jaco_fd) int fd = call(fx, said);

	memset(head, 0, 16);
	JT_EQ(send(fd, rest, strlen(rest), MSG_NOSIGNAL), strlen(rest));
	for (int i = 0; i < 200 && recv(fd, head, 12, MSG_PEEK) < 12; i++)
		jaco_loop_once(&fx->loop, 10);
}

static void on_post(struct jaco_httpd_call *call, void *ctx)
{
	size_t n;
	const char *body = jaco_httpd_body(call, &n);

	(void)ctx;
	JT_TRUE(body != NULL);
	JT_EQ(n, 5);
	JT_STR(body, "hello");
	jaco_httpd_reply(call, 200, "", NULL, 0);
}

JT_CASE(post_body_is_read_completely_up_to_the_configured_limit)
{
	struct fixture fx;
	char head[16];

	set_up(&fx);
	post(&fx, "POST / HTTP/1.1\r\nContent-Length: 5\r\n\r\n", "hello", head);
	JT_STR(head, "HTTP/1.1 405");
	fx.httpd.body_max = 5;
	fx.httpd.fn = on_post;
	post(&fx, "POST / HTTP/1.1\r\nContent-Length: 5\r\n\r\nhel", "lo", head);
	JT_STR(head, "HTTP/1.1 200");
	post(&fx, "POST / HTTP/1.1\r\nContent-Length: 6\r\n\r\n", "hello!", head);
	JT_STR(head, "HTTP/1.1 413");
	post(&fx, "POST / HTTP/1.1\r\nContent-Length: -1\r\n\r\n", "", head);
	JT_STR(head, "HTTP/1.1 400");
	post(&fx, "POST / HTTP/1.1\r\n\r\n", "", head);
	JT_STR(head, "HTTP/1.1 400");
	tear_down(&fx);
}

JT_MAIN(JT_RUN(post_body_is_read_completely_up_to_the_configured_limit),
	JT_RUN(slow_client_is_evicted_at_the_connection_limit),
	JT_RUN(streaming_client_is_not_evicted),
	JT_RUN(listener_pauses_during_descriptor_exhaustion_and_resumes))
