/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/io/sock.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#include "tests/lib/test.h"

static bool is_public(const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_addr addr;

	JT_OK(jaco_addr_parse(&addr, text, 80, &err), &err);
	return jaco_addr_is_public(&addr);
}

JT_CASE(private_and_reserved_addresses_are_not_public)
{
	static const char *const inside[] = {
		"127.0.0.1",         "10.1.2.3",        "172.31.0.1",    "192.168.1.1",
		"169.254.169.254",   "100.64.0.1",      "0.0.0.0",       "224.0.0.1",
		"203.0.113.9",       "[::1]",           "[fe80::1]",     "[fd00:ec2::254]",
		"[::ffff:10.0.0.1]", "[2002:a00:1::1]", "[2001:db8::1]",
	};
	static const char *const outside[] = {"9.9.9.9", "172.32.0.1", "192.0.1.1",
					      "[2620:fe::fe]"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(inside); i++)
		JT_FALSE(is_public(inside[i]));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(outside); i++)
		JT_TRUE(is_public(outside[i]));
}

static int segment_of(int fd)
{
	int bytes = 0;
	socklen_t n = sizeof(bytes);

	JT_EQ(getsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &bytes, &n), 0);
	return bytes;
}

JT_CASE(write_to_a_full_pipe_fails_with_eagain)
{
	static const char data[1 << 20];
	int ends[2];

	JT_EQ(pipe2(ends, O_NONBLOCK), 0);
	JT_EQ(jaco_fd_write(ends[1], "one", 3, 0), 0);
	JT_EQ(jaco_fd_write(ends[1], data, sizeof(data), 0), -1);
	JT_EQ(errno, EAGAIN);
	jaco_fd_close(&ends[0]);
	jaco_fd_close(&ends[1]);
}

JT_CASE(small_mss_applies_to_both_directions)
{
	struct jaco_addr addr = jaco_addr_ipv4(INADDR_LOOPBACK, 0), peer;
	struct jaco_err err = JACO_ERR_INIT;
	int listener = jaco_sock_listen_tcp(&addr, JACO_SOCK_SMALL, &err), client, server;
	bool is_pending;

	JT_TRUE(listener >= 0);
	addr.n = sizeof(addr.storage);
	JT_EQ(getsockname(listener, &addr.sa, &addr.n), 0);
	client = jaco_sock_connect(&addr, &is_pending, &err);
	JT_TRUE(client >= 0);
	JT_EQ(poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, 10000), 1);
	server = jaco_sock_accept(listener, &peer);
	JT_TRUE(server >= 0);
	JT_TRUE(segment_of(client) <= 1220);
	JT_TRUE(segment_of(server) <= 1220);
	jaco_fd_close(&client);
	jaco_fd_close(&server);
	jaco_fd_close(&listener);
}

JT_MAIN(JT_RUN(private_and_reserved_addresses_are_not_public),
	JT_RUN(small_mss_applies_to_both_directions),
	JT_RUN(write_to_a_full_pipe_fails_with_eagain))
