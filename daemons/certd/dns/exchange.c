/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/dns/exchange.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/life.h"

#define RESOLV_CONF      "/etc/resolv.conf"
#define RESOLV_BYTES_MAX 65536
#define ROUNDS           2
#define ANSWER_MS        3000
#define QUERY_MAX        2048 /* ample for a name, a record and a signature */
#define REPLY_MAX        65535
#define HEADER_BYTES     12
#define FLAG_ANSWER      0x80 /* in byte 2 */
#define FLAG_TRUNCATED   0x02
#define OPCODE           0x78

struct exchange {
	struct jaco_life life;
	struct jaco_io io;
	struct jaco_timer timer;
	struct jaco_addr servers[EXCHANGE_SERVERS_MAX];
	size_t n_servers, turn;
	int fd;
	uint8_t query[2 + QUERY_MAX]; /* starts with the length prefix for TCP */
	size_t query_end, query_n;
	uint8_t *reply; /* 2 + REPLY_MAX bytes */
	size_t reply_n;
	exchange_fn *fn;
	void *ctx;
};

static void exchange_try_next(struct exchange *exchange);

size_t exchange_resolvers(struct jaco_addr out[static EXCHANGE_SERVERS_MAX])
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	char *save = NULL, *line;
	size_t n = 0;

	if (jaco_fs_read(RESOLV_CONF, RESOLV_BYTES_MAX, &text, NULL) >= 0 && text.n)
		for (line = strtok_r(text.data, "\r\n", &save); line;
		     line = strtok_r(NULL, "\r\n", &save)) {
			char *words = NULL, *word = strtok_r(line, " \t", &words);
			char *server = strtok_r(NULL, " \t", &words);

			if (server && strcmp(word, "nameserver") == 0 && n < EXCHANGE_SERVERS_MAX &&
			    jaco_addr_parse(&out[n], server, 53, NULL) >= 0)
				n++;
		}
	if (n == 0) /* the default of resolv.conf(5) */
		out[n++] = jaco_addr_ipv4(0x7f000001, 53);
	return n;
}

/* --- responses --- */

/* Match the ID and the question, to reject spoofed responses.  The response to an UPDATE need not
 * repeat the zone section (RFC 2136 section 3.8). */
static bool exchange_is_response(const struct exchange *exchange, const uint8_t *msg, size_t n)
{
	const uint8_t *asked = exchange->query + 2;

	return n >= exchange->query_end && memcmp(msg, asked, 2) == 0 && (msg[2] & FLAG_ANSWER) &&
	       memcmp(msg + HEADER_BYTES, asked + HEADER_BYTES,
		      exchange->query_end - HEADER_BYTES) == 0;
}

static void exchange_deliver(struct exchange *exchange, const uint8_t *msg, size_t n)
{
	if (exchange->fn(exchange->ctx, msg, n))
		jaco_life_end(&exchange->life);
	else if (!jaco_life_is_over(&exchange->life))
		exchange_try_next(exchange);
}

/* --- sending --- */

static void exchange_close_socket(struct exchange *exchange)
{
	jaco_io_stop(&exchange->io);
	jaco_fd_close(&exchange->fd);
}

static void exchange_on_tcp(struct jaco_io *io, unsigned events, void *ctx)
{
	struct exchange *exchange = ctx;
	uint8_t *reply = exchange->reply;
	size_t want = exchange->reply_n < 2 ? 2 : 2 + (size_t)(reply[0] << 8 | reply[1]);
	ssize_t n;

	if (events & JACO_IO_WRITE) { /* send() reports a failed connect */
		if (send(exchange->fd, exchange->query, 2 + exchange->query_n, MSG_NOSIGNAL) !=
		    (ssize_t)(2 + exchange->query_n))
			exchange_try_next(exchange);
		else
			jaco_io_set(io, JACO_IO_READ);
		return;
	}
	n = recv(exchange->fd, reply + exchange->reply_n, want - exchange->reply_n, 0);
	if (n < 0 && errno == EAGAIN)
		return;
	if (n <= 0) {
		exchange_try_next(exchange);
		return;
	}
	exchange->reply_n += (size_t)n;
	if (exchange->reply_n < want || want == 2)
		return;
	if (exchange_is_response(exchange, reply + 2, want - 2))
		exchange_deliver(exchange, reply + 2, want - 2);
	else
		exchange_try_next(exchange);
}

static void exchange_send_tcp(struct exchange *exchange)
{
	bool is_pending;

	exchange_close_socket(exchange);
	exchange->reply_n = 0;
	exchange->fd = jaco_sock_connect(&exchange->servers[exchange->turn % exchange->n_servers],
					 &is_pending, NULL);
	if (exchange->fd < 0) {
		exchange->fd = -1;
		exchange_try_next(exchange);
		return;
	}
	jaco_life_watch(&exchange->life, &exchange->io, exchange->fd, JACO_IO_WRITE,
			exchange_on_tcp, exchange);
	jaco_timer_arm(&exchange->timer, ANSWER_MS);
}

static void exchange_on_udp(struct jaco_io *io, unsigned events, void *ctx)
{
	struct exchange *exchange = ctx;
	ssize_t n = recv(exchange->fd, exchange->reply, REPLY_MAX, 0);

	if (n < 0 && errno != EAGAIN) {
		exchange_try_next(exchange); /* nothing listens on that port */
		return;
	}
	if (n < 0 || !exchange_is_response(exchange, exchange->reply, (size_t)n))
		return;
	if (exchange->reply[2] & FLAG_TRUNCATED)
		exchange_send_tcp(exchange);
	else
		exchange_deliver(exchange, exchange->reply, (size_t)n);
}

static bool exchange_send_udp(struct exchange *exchange)
{
	const struct jaco_addr *addr = &exchange->servers[exchange->turn % exchange->n_servers];

	exchange_close_socket(exchange);
	exchange->fd = socket(addr->sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (exchange->fd < 0 || connect(exchange->fd, &addr->sa, addr->n) < 0 ||
	    send(exchange->fd, exchange->query + 2, exchange->query_n, MSG_NOSIGNAL) < 0)
		return false;
	jaco_life_watch(&exchange->life, &exchange->io, exchange->fd, JACO_IO_READ, exchange_on_udp,
			exchange);
	jaco_timer_arm(&exchange->timer, ANSWER_MS);
	return true;
}

static void exchange_try_servers(struct exchange *exchange)
{
	for (; exchange->turn < ROUNDS * exchange->n_servers; exchange->turn++)
		if (exchange_send_udp(exchange))
			return;
	jaco_life_end(&exchange->life);
	(void)exchange->fn(exchange->ctx, NULL, 0);
}

static void exchange_try_next(struct exchange *exchange)
{
	exchange->turn++;
	exchange_try_servers(exchange);
}

static void exchange_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct exchange *exchange = ctx;

	if (exchange->fd < 0)
		exchange_try_servers(exchange);
	else
		exchange_try_next(exchange);
}

/* --- lifetime --- */

static void exchange_free(struct jaco_life *life)
{
	struct exchange *exchange = JACO_CONTAINER_OF(life, struct exchange, life);

	jaco_fd_close(&exchange->fd);
	jaco_free(exchange->reply);
	jaco_free(exchange);
}

/* The offset after the single question, whose name is uncompressed (RFC 1035 section 4.1.2). */
static size_t exchange_question_end(const uint8_t *query, size_t n)
{
	size_t at = HEADER_BYTES;

	if (query[2] & OPCODE)
		return HEADER_BYTES;
	while (at < n && query[at])
		at += 1 + (size_t)query[at];
	return JACO_MIN(at + 5, n);
}

struct exchange *exchange_start(struct jaco_loop *loop, const struct jaco_addr *servers,
				size_t n_servers, const uint8_t *query, size_t n, exchange_fn *fn,
				void *ctx)
{
	struct exchange *exchange = jaco_alloc(sizeof(*exchange));

	exchange->fd = -1;
	exchange->reply = jaco_alloc(2 + REPLY_MAX);
	exchange->fn = fn;
	exchange->ctx = ctx;
	if (n >= HEADER_BYTES && n <= QUERY_MAX) {
		exchange->n_servers = JACO_MIN(n_servers, (size_t)EXCHANGE_SERVERS_MAX);
		memcpy(exchange->servers, servers, exchange->n_servers * sizeof(*servers));
		memcpy(exchange->query + 2, query, n);
		exchange->query[0] = (uint8_t)(n >> 8);
		exchange->query[1] = (uint8_t)n;
		exchange->query_n = n;
		exchange->query_end = exchange_question_end(query, n);
	}
	jaco_life_begin(&exchange->life, loop, exchange_free);
	jaco_life_timer(&exchange->life, &exchange->timer, exchange_on_timer, exchange);
	jaco_timer_arm(&exchange->timer, 0);
	return exchange;
}

void exchange_cancel(struct exchange *exchange)
{
	if (exchange)
		jaco_life_end(&exchange->life);
}
