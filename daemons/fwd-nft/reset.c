/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/fwd-nft/reset.h"

#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/fwd-nft/kernel/flush.h"
#include "daemons/fwd-nft/kernel/raw.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/io/sock.h"

#define SEARCH_MIN_MS 1000
#define SEARCH_MAX_MS 64000
#define ROUND_MS      600 /* a socket answers one such SYN in 500 ms (tcp_invalid_ratelimit) */
#define TRIES         10
#define BURST         32 /* SYNs whose responses fit into the capture's buffer */
#define BURST_MS      5
#define READS_MAX     1024 /* before other events get their turn */

static int reset_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct segment_flow));
}

static struct reset_socket *reset_find(const struct reset *reset, size_t n,
				       const struct segment_flow *flow)
{
	return n ? bsearch(flow, reset->sockets, n, sizeof(*reset->sockets), reset_compare) : NULL;
}

static void reset_stop_capture(struct reset *reset)
{
	jaco_io_stop(&reset->capture);
	jaco_fd_close(&reset->fd);
}

static void reset_finish(struct reset *reset)
{
	reset_stop_capture(reset);
	jaco_timer_disarm(&reset->round);
	jaco_free(reset->sockets);
	reset->sockets = NULL;
	reset->n_sockets = reset->cap = reset->next = 0;
}

/* --- the exchange with each socket --- */

/* An entry of conntrack would translate the segment, or make it take another port. */
static int reset_send(struct reset *reset, const struct segment_flow *flow, uint8_t flags,
		      uint32_t seq, struct jaco_err *err)
{
	return flush_flow(reset->nl, flow, err) < 0 ? jaco_err_pass(err)
						    : raw_answer(flow, flags, seq, err);
}

static void reset_on_packets(struct jaco_io *io, unsigned events, void *ctx)
{
	struct jaco_err ignored = JACO_ERR_INIT; /* the next round fails in the same way */
	struct reset *reset = ctx;
	uint8_t packet[128];
	ssize_t n;

	for (int i = 0; i < READS_MAX && (n = recv(reset->fd, packet, sizeof(packet), 0)) >= 0;
	     i++) {
		struct reset_socket *socket = NULL;
		struct segment seen;

		if (segment_parse(&seen, packet, (size_t)n))
			socket = reset_find(reset, reset->n_sockets, &seen.flow);
		if (!socket || !socket->is_asked || !(seen.flags & (TH_ACK | TH_RST)))
			continue;
		socket->is_asked = false; /* each interface on its way shows the packet */
		if (seen.flags & TH_RST)
			socket->tries = 0;
		else
			(void)reset_send(reset, &seen.flow, TH_RST, seen.ack, &ignored);
	}
}

static void reset_on_round(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct reset *reset = ctx;
	bool is_first = reset->next == 0;
	size_t n_sent = 0;

	for (; reset->next < reset->n_sockets && n_sent < BURST; reset->next++) {
		struct reset_socket *socket = &reset->sockets[reset->next];

		if (socket->tries == 0)
			continue;
		socket->tries--;
		socket->is_asked = true;
		n_sent++;
		if (reset_send(reset, &socket->flow, TH_SYN, 0, &err) < 0 && socket->tries == 0)
			JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot reset a connection", &err);
	}
	if (is_first && n_sent == 0) {
		reset_finish(reset);
		return;
	}
	reset->next %= reset->n_sockets;
	jaco_timer_arm(timer, reset->next ? BURST_MS : ROUND_MS);
}

/* --- finding the sockets --- */

static void reset_on_flow(void *ctx, const struct segment_flow *flow)
{
	struct reset *reset = ctx;

	*JACO_APPEND(reset->sockets, reset->n_sockets, reset->cap) =
		(struct reset_socket){.flow = *flow, .tries = TRIES};
}

/* The list may have a socket already, since its own packets bring it back into conntrack. */
static void reset_drop_known(struct reset *reset, size_t n_known)
{
	size_t n = n_known;

	for (size_t i = n_known; i < reset->n_sockets; i++)
		if (!reset_find(reset, n_known, &reset->sockets[i].flow))
			reset->sockets[n++] = reset->sockets[i];
	reset->n_sockets = n;
}

static int reset_start_capture(struct reset *reset, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_netmatch_ip *peers =
		jaco_arena_alloc_n(&arena, reset->n_sockets, sizeof(*peers));
	int fd;

	for (size_t i = 0; i < reset->n_sockets; i++)
		peers[i] = reset->sockets[i].flow.target;
	fd = raw_open_capture(peers, reset->n_sockets, err);
	if (fd < 0)
		return jaco_err_pass(err);
	reset_stop_capture(reset);
	reset->fd = fd;
	jaco_io_start(reset->loop, &reset->capture, fd, JACO_IO_READ, reset_on_packets, reset);
	return 0;
}

static void reset_on_search(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct reset *reset = ctx;
	size_t n_known = reset->n_sockets;

	if (reset->n_lost && reset->search_ms <= SEARCH_MAX_MS) {
		jaco_timer_arm(timer, reset->search_ms);
		reset->search_ms *= 2;
	}
	if (flush_list_peers(reset->lost, reset->n_lost, reset_on_flow, reset, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot list connections", &err);
	reset_drop_known(reset, n_known);
	if (reset->n_sockets == n_known)
		return;
	jaco_log_notice("resetting connections with lost containers",
			KV_INT(count, reset->n_sockets - n_known));
	qsort(reset->sockets, reset->n_sockets, sizeof(*reset->sockets), reset_compare);
	reset->next = 0;
	if (reset_start_capture(reset, &err) < 0) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot reset connections", &err);
		reset_finish(reset);
		return;
	}
	jaco_timer_arm(&reset->round, 0);
}

void reset_sync(struct reset *reset, const struct input *input)
{
	struct jaco_netmatch_ip fresh;
	size_t n = input->n_lost;
	bool has_new = input_lost(input->lost, n, reset->lost, reset->n_lost, &fresh, 1) > 0;

	jaco_free(reset->lost);
	reset->lost = n ? jaco_memdup(input->lost, n * sizeof(fresh)) : NULL;
	reset->n_lost = n;
	if (!has_new)
		return;
	reset->search_ms = SEARCH_MIN_MS;
	reset_on_search(&reset->search, reset);
}

void reset_open(struct reset *reset, struct jaco_loop *loop, struct jaco_netlink *nl)
{
	*reset = (struct reset){.loop = loop, .nl = nl, .fd = -1};
	jaco_timer_init(loop, &reset->search, reset_on_search, reset);
	jaco_timer_init(loop, &reset->round, reset_on_round, reset);
}

void reset_close(struct reset *reset)
{
	if (!reset->loop)
		return;
	reset_finish(reset);
	jaco_timer_fini(&reset->search);
	jaco_timer_fini(&reset->round);
	jaco_free(reset->lost);
	*reset = (struct reset){.loop = NULL};
}
