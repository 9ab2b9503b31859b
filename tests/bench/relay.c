/* SPDX-License-Identifier: Apache-2.0
 *
 * relay - copies bytes between clients and one server on loopback, and parses nothing.  It makes
 * only the system calls that every proxy needs, so its speed is their bound.
 *
 *   relay PORT SERVER_PORT
 *
 * Writes block, which is harmless for the small responses of the benchmark. */
#include <err.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#define FDS_MAX 4096

static int other_end[FDS_MAX];

static struct sockaddr_in relay_address(const char *port)
{
	return (struct sockaddr_in){.sin_family = AF_INET,
				    .sin_port = htons((uint16_t)strtol(port, NULL, 10)),
				    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static void relay_watch(int poller, int fd, int other)
{
	struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};

	if (fd < 0 || fd >= FDS_MAX || epoll_ctl(poller, EPOLL_CTL_ADD, fd, &event) < 0 ||
	    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) < 0)
		err(1, "socket");
	other_end[fd] = other;
}

static void relay_accept(int poller, int listener, const struct sockaddr_in *to)
{
	int client = accept(listener, NULL, NULL), server = socket(AF_INET, SOCK_STREAM, 0);

	if (connect(server, (const struct sockaddr *)to, sizeof(*to)) < 0)
		err(1, "connect");
	relay_watch(poller, client, server);
	relay_watch(poller, server, client);
}

static void relay_copy(int fd)
{
	static char buf[65536];
	ssize_t n = recv(fd, buf, sizeof(buf), MSG_DONTWAIT);

	if (n < 0 ? errno == EAGAIN : n && send(other_end[fd], buf, (size_t)n, MSG_NOSIGNAL) == n)
		return;
	(void)shutdown(other_end[fd], SHUT_RDWR); /* its own event closes it */
	other_end[other_end[fd]] = other_end[fd];
	close(fd);
}

int main(int argc, char **argv)
{
	int poller = epoll_create1(0), listener = socket(AF_INET, SOCK_STREAM, 0);
	struct epoll_event events[256];
	struct sockaddr_in from, to;

	if (argc != 3)
		errx(64, "usage: relay PORT SERVER_PORT");
	from = relay_address(argv[1]);
	to = relay_address(argv[2]);
	if (bind(listener, (struct sockaddr *)&from, sizeof(from)) < 0 ||
	    listen(listener, 1024) < 0)
		err(1, "listen");
	relay_watch(poller, listener, listener);
	for (;;) {
		int n = epoll_wait(poller, events, 256, -1);

		for (int i = 0; i < n; i++) {
			if (events[i].data.fd == listener)
				relay_accept(poller, listener, &to);
			else
				relay_copy(events[i].data.fd);
		}
	}
}
