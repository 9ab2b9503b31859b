/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/public/responder.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/time.h"
#include "libjaco/io/sock.h"

#define CLIENTS_MAX    128
#define PER_SOURCE_MAX 16
#define IDLE_MS        5000 /* without a complete query */
#define SWEEP_MS       1000
#define BACKOFF_MS     10
#define BATCH          64
#define SEND_BYTES     16384 /* for a client that does not read */

enum { POLL_STOP, POLL_UDP, POLL_TCP, POLL_CLIENTS };

struct responder_client {
	struct jaco_netmatch_ip source;
	int64_t used_ms;
	size_t n;
	uint8_t bytes[2 + REPLY_BYTES];
};

struct responder {
	pthread_t thread;
	int stop;
	_Atomic(struct reply_zone *) next; /* owned by the thread that takes it out */
	/* Only the responder's thread uses the rest. */
	struct reply_zone *zone;
	struct reply_limit limit;
	uint64_t prng;
	int64_t now_ms;
	struct pollfd polls[POLL_CLIENTS + CLIENTS_MAX];
	struct responder_client clients[CLIENTS_MAX];
};

static size_t responder_reply(struct responder *responder, enum reply_mode mode, uint8_t *msg,
			      size_t n)
{
	if (atomic_load(&responder->next)) {
		jaco_free(responder->zone);
		responder->zone = atomic_exchange(&responder->next, NULL);
	}
	return reply_build(responder->zone, mode, (uint32_t)jaco_prng_next(&responder->prng), msg,
			   n);
}

static void responder_serve_udp(struct responder *responder)
{
	int fd = responder->polls[POLL_UDP].fd;
	uint8_t msg[REPLY_BYTES] = {0};

	for (int i = 0; i < BATCH; i++) {
		struct jaco_addr peer = {.n = sizeof(peer.storage)};
		ssize_t got = recvfrom(fd, msg, PACKET_UDP_LIMIT, MSG_DONTWAIT, &peer.sa, &peer.n);
		struct jaco_netmatch_ip source;
		bool is_admitted;
		size_t n;

		if (got < 0)
			return;
		source = jaco_netmatch_ip_of(&peer.sa);
		is_admitted = reply_admit(&responder->limit, &source, responder->now_ms);
		n = responder_reply(responder, is_admitted ? REPLY_UDP : REPLY_LIMITED, msg,
				    (size_t)got);
		if (n)
			(void)sendto(fd, msg, n, MSG_DONTWAIT, &peer.sa, peer.n);
	}
}

/* A free slot or else the longest idle one.  A source with many connections replaces its own. */
static size_t responder_choose_slot(const struct responder *responder,
				    const struct jaco_netmatch_ip *source)
{
	const struct responder_client *clients = responder->clients;
	size_t oldest = 0, oldest_own = 0, n_own = 0;

	for (size_t i = 0; i < CLIENTS_MAX; i++) {
		if (clients[i].used_ms < clients[oldest].used_ms)
			oldest = i;
		if (!clients[i].used_ms || memcmp(&clients[i].source, source, sizeof(*source)) != 0)
			continue;
		if (n_own++ == 0 || clients[i].used_ms < clients[oldest_own].used_ms)
			oldest_own = i;
	}
	return n_own >= PER_SOURCE_MAX ? oldest_own : oldest;
}

static void responder_close_client(struct responder *responder, size_t i)
{
	jaco_fd_close(&responder->polls[POLL_CLIENTS + i].fd);
	responder->clients[i].used_ms = 0;
	responder->clients[i].n = 0;
}

static void responder_accept(struct responder *responder)
{
	struct jaco_addr peer;
	int fd = jaco_sock_accept(responder->polls[POLL_TCP].fd, &peer), bytes = SEND_BYTES;
	struct jaco_netmatch_ip source;
	size_t i;

	if (fd < 0) {
		if (errno == EMFILE || errno == ENFILE)
			(void)poll(NULL, 0, BACKOFF_MS);
		return;
	}
	jaco_sock_set_nodelay(fd);
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
	source = jaco_netmatch_ip_of(&peer.sa);
	i = responder_choose_slot(responder, &source);
	responder_close_client(responder, i);
	responder->polls[POLL_CLIENTS + i].fd = fd;
	responder->clients[i].source = source;
	responder->clients[i].used_ms = responder->now_ms;
}

/* Read the length or the rest of one query, and answer it.  False: close the connection. */
static bool responder_serve_client(struct responder *responder, struct responder_client *client,
				   int fd)
{
	size_t end = 2 + (client->n < 2 ? 0 : (size_t)packet_get16(client->bytes)), n;
	ssize_t got = recv(fd, client->bytes + client->n, end - client->n, MSG_DONTWAIT);

	if (got <= 0)
		return got < 0 && errno == EAGAIN;
	client->n += (size_t)got;
	if (client->n < end)
		return true;
	n = packet_get16(client->bytes);
	if (end == 2)
		return n >= PACKET_HEADER_BYTES && n <= PACKET_UDP_LIMIT;
	n = responder_reply(responder, REPLY_TCP, client->bytes + 2, n);
	packet_put16(client->bytes, (unsigned)n);
	client->n = 0;
	client->used_ms = responder->now_ms;
	return n && send(fd, client->bytes, n + 2, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)n + 2;
}

static void *responder_run(void *ctx)
{
	struct responder *responder = ctx;
	struct pollfd *polls = responder->polls;

	while (!polls[POLL_STOP].revents) {
		if (poll(polls, JACO_ARRAY_SIZE(responder->polls), SWEEP_MS) < 0)
			continue;
		responder->now_ms = jaco_time_now().ns / JACO_MS;
		if (polls[POLL_UDP].revents)
			responder_serve_udp(responder);
		for (size_t i = 0; i < CLIENTS_MAX; i++) {
			const struct pollfd *one = &polls[POLL_CLIENTS + i];
			struct responder_client *client = &responder->clients[i];

			if ((one->revents && !responder_serve_client(responder, client, one->fd)) ||
			    responder->now_ms - client->used_ms > IDLE_MS)
				responder_close_client(responder, i);
		}
		if (polls[POLL_TCP].revents)
			responder_accept(responder);
	}
	return NULL;
}

static void responder_release(struct responder *responder)
{
	for (size_t i = 0; i < CLIENTS_MAX; i++)
		responder_close_client(responder, i);
	jaco_fd_close(&responder->stop);
	jaco_free(atomic_load(&responder->next));
	jaco_free(responder->zone);
	jaco_free(responder);
}

struct responder *responder_new(int udp, int tcp, const struct reply_zone *zone,
				struct jaco_err *err)
{
	struct responder *responder = jaco_alloc(sizeof(*responder));
	sigset_t all, before;
	int rc;

	responder_set_zone(responder, zone);
	jaco_random_bytes(&responder->limit.seed, sizeof(responder->limit.seed));
	jaco_random_bytes(&responder->prng, sizeof(responder->prng));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(responder->polls); i++)
		responder->polls[i] = (struct pollfd){.fd = -1, .events = POLLIN};
	responder->polls[POLL_UDP].fd = udp;
	responder->polls[POLL_TCP].fd = tcp;
	sigfillset(&all); /* signals belong to the main thread */
	pthread_sigmask(SIG_BLOCK, &all, &before);
	responder->polls[POLL_STOP].fd = responder->stop = eventfd(0, EFD_CLOEXEC);
	rc = responder->stop < 0
		     ? EMFILE
		     : pthread_create(&responder->thread, NULL, responder_run, responder);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (rc == 0)
		return responder;
	(void)jaco_err_set(err, JACO_INTERNAL, "cannot start a thread: %s", strerror(rc));
	responder_release(responder);
	return NULL;
}

void responder_set_zone(struct responder *responder, const struct reply_zone *zone)
{
	struct reply_zone *copy = jaco_memdup(zone, sizeof(*zone));

	jaco_free(atomic_exchange(&responder->next, copy));
}

void responder_free(struct responder *responder)
{
	if (!responder)
		return;
	(void)eventfd_write(responder->stop, 1);
	pthread_join(responder->thread, NULL);
	responder_release(responder);
}
