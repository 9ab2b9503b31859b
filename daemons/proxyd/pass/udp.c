/* SPDX-License-Identifier: Apache-2.0
 *
 * udp.c - see udp.h. */
#include "daemons/proxyd/pass/udp.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/queue.h>
#include <unistd.h>

#include "daemons/proxyd/decide/balance.h"
#include "daemons/proxyd/decide/route.h"
#include "daemons/proxyd/replica/transparent.h"
#include "daemons/proxyd/replica/hold.h"
#include "daemons/proxyd/replica/outcome.h"
#include "daemons/proxyd/replica/upstream.h"
#include "daemons/proxyd/worker/part.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"

#define FLOW_IDLE_MS   60000 /* upper limit */
#define FLOW_SLOTS     1024
#define FLOWS_MAX      8192 /* per port or range, per worker; each holds a descriptor */
#define DATAGRAM_BYTES 65536
#define BATCH          64
#define BOUNCED_MS     5000 /* a replica that refuses a datagram gets no new flows for this long */

static_assert(DATAGRAM_BYTES <= HTTP1_HEAD_MAX, "a worker's scratch holds any datagram");

/* The local address that a client sent to, as the control message that makes it the source of
 * responses: IP_PKTINFO in ip(7), IPV6_PKTINFO in ipv6(7).  Routing alone might pick another. */
struct pktinfo {
	size_t n; /* 0: unknown, so routing picks the source */
	alignas(struct cmsghdr) char bytes[CMSG_SPACE(sizeof(struct in6_pktinfo))];
};

/* One socket of the listener. */
struct udp_socket {
	struct jaco_io io;
	struct udp_port *port;
	int fd;
	uint16_t nth; /* index in a port range, from 0 */
};

struct udp_flow {
	struct part part;
	LIST_ENTRY(udp_flow) link; /* in port->slots, until it ends */
	struct udp_socket *sock;
	struct jaco_addr client;
	struct pktinfo pktinfo;
	struct upstream *upstream;
	uint32_t idle_ms;
	bool is_ipv6; /* uses IPv6, and the replica has not responded yet */
	bool is_new;  /* it has sent no datagram yet */
	bool is_range; /* a replica need not listen on every port of a range */
	struct jaco_io io;
	int fd; /* connected to the replica */
};

LIST_HEAD(flow_list, udp_flow);

struct udp_port {
	struct part part;
	uint64_t id;
	struct udp_socket *sockets;
	size_t n_sockets;
	size_t n_flows;
	struct flow_list slots[FLOW_SLOTS];
};

static struct flow_list *udp_slot_of(const struct udp_socket *sock, const struct jaco_addr *client)
{
	uint64_t hash = jaco_hash(JACO_HASH_START, &sock->nth, sizeof(sock->nth));

	hash = jaco_hash(hash, &client->storage, client->n);
	return &sock->port->slots[hash % FLOW_SLOTS];
}

static void udp_flow_end(struct part *part)
{
	struct udp_flow *flow = JACO_CONTAINER_OF(part, struct udp_flow, part);

	if (part_is_over(part))
		return;
	LIST_REMOVE(flow, link);
	flow->sock->port->n_flows--;
	flow->upstream->peer.in_flight--;
	flow->upstream->peer.published--;
	part_end(part);
}

static void udp_flow_fini(struct part *part)
{
	struct udp_flow *flow = JACO_CONTAINER_OF(part, struct udp_flow, part);

	jaco_fd_close(&flow->fd);
	upstream_unref(flow->upstream);
	jaco_free(flow);
}

static const struct part_kind flow_kind = {
	.end = udp_flow_end, .fini = udp_flow_fini, .on_time = udp_flow_end};

/* Convert a received control message for sending.  Routing picks the interface, which may differ
 * from the incoming one, unless the address is link-local. */
static void udp_reverse_pktinfo(struct pktinfo *pktinfo)
{
	struct cmsghdr *head = (struct cmsghdr *)pktinfo->bytes;
	struct in_pktinfo *v4 = (struct in_pktinfo *)CMSG_DATA(head);
	struct in6_pktinfo *v6 = (struct in6_pktinfo *)CMSG_DATA(head);

	if (pktinfo->n == 0)
		return;
	if (head->cmsg_level == IPPROTO_IP) {
		v4->ipi_ifindex = 0;
		/* Unset for datagrams that were queued before IP_PKTINFO was enabled. */
		if (v4->ipi_spec_dst.s_addr == INADDR_ANY)
			v4->ipi_spec_dst = v4->ipi_addr;
		v4->ipi_addr.s_addr = INADDR_ANY;
	} else if (IN6_IS_ADDR_MULTICAST(&v6->ipi6_addr)) {
		pktinfo->n = 0;
	} else if (!IN6_IS_ADDR_LINKLOCAL(&v6->ipi6_addr)) {
		v6->ipi6_ifindex = 0;
	}
}

static ssize_t udp_receive(int fd, char *datagram, struct jaco_addr *out_client,
			   struct pktinfo *out_pktinfo)
{
	struct iovec iov = {datagram, DATAGRAM_BYTES};
	struct msghdr msg = {.msg_name = &out_client->storage,
			     .msg_namelen = sizeof(out_client->storage),
			     .msg_iov = &iov,
			     .msg_iovlen = 1,
			     .msg_control = out_pktinfo->bytes,
			     .msg_controllen = sizeof(out_pktinfo->bytes)};
	ssize_t n = recvmsg(fd, &msg, 0);

	out_client->n = msg.msg_namelen;
	out_pktinfo->n = msg.msg_controllen;
	udp_reverse_pktinfo(out_pktinfo);
	return n;
}

/* Drops the datagram if the socket buffer is full or the local address no longer exists. */
static void udp_send_reply(struct udp_flow *flow, char *datagram, size_t n)
{
	struct iovec iov = {datagram, n};
	struct msghdr msg = {.msg_name = &flow->client.storage,
			     .msg_namelen = flow->client.n,
			     .msg_iov = &iov,
			     .msg_iovlen = 1,
			     .msg_control = flow->pktinfo.n ? flow->pktinfo.bytes : NULL,
			     .msg_controllen = flow->pktinfo.n};

	(void)sendmsg(flow->sock->fd, &msg, 0);
}

static void udp_count(const struct udp_flow *flow, enum sample_count what)
{
	struct outcome *outcome = flow->upstream->endpoint.outcome;

	if (outcome && !flow->is_range)
		sample_count(&outcome->lanes[flow->part.worker->index].sample, what);
}

/* Port unreachable: end the flow, so that the next datagram picks a replica again. */
static void udp_flow_refused(struct udp_flow *flow)
{
	transparent_failed(flow->upstream, flow->is_ipv6);
	if (!flow->is_ipv6 && !flow->is_range) {
		udp_count(flow, SAMPLE_BOUNCED);
		flow->upstream->bounced_until_ms = flow->part.worker->now_ms + BOUNCED_MS;
	}
	udp_flow_end(&flow->part);
}

static void udp_on_reply(struct jaco_io *io, unsigned events, void *ctx)
{
	struct udp_flow *flow = ctx;
	struct worker *w = flow->part.worker;

	worker_touch(w);
	for (int i = 0; i < BATCH; i++) {
		ssize_t n = recv(io->fd, w->scratch, DATAGRAM_BYTES, 0);

		if (n < 0) {
			if (errno != EAGAIN && errno != EINTR)
				udp_flow_refused(flow);
			return;
		}
		flow->is_ipv6 = false;
		udp_count(flow, SAMPLE_REPLIES);
		part_time(&flow->part, flow->idle_ms);
		udp_send_reply(flow, w->scratch, (size_t)n);
	}
}

/* Returns the chosen replica's endpoint in the table, or NULL. */
static const struct route_endpoint *udp_choose(struct worker *w, const struct route_l4 *l4)
{
	struct balance_ask ask = {.kind = BALANCE_TWO, .now_ms = w->now_ms, .prng = &w->prng};
	struct balance_peer **peers = jaco_alloc_n(l4->n_targets, sizeof(struct balance_peer *));
	const struct route_endpoint *chosen = NULL;
	struct upstream *const *upstreams = w->hold->upstreams;
	uint32_t n = 0;
	int i;

	for (uint32_t k = 0; k < l4->n_targets; k++)
		if (upstreams[l4->targets[k]]->bounced_until_ms <= w->now_ms)
			peers[n++] = &upstreams[l4->targets[k]]->peer;
	if (n == 0)
		for (; n < l4->n_targets; n++)
			peers[n] = &upstreams[l4->targets[n]]->peer;
	i = balance_pick(&ask, peers, n);
	for (uint32_t k = 0; i >= 0 && k < l4->n_targets; k++)
		if (peers[i] == &upstreams[l4->targets[k]]->peer)
			chosen = &w->table->endpoints[l4->targets[k]];
	jaco_free(peers);
	return chosen;
}

static struct udp_flow *udp_flow_new(struct udp_socket *sock, const struct jaco_addr *client,
				     const struct pktinfo *pktinfo)
{
	struct udp_port *port = sock->port;
	struct worker *w = port->part.worker;
	const struct route_l4 *l4 = route_table_l4(w->table, port->id);
	const struct route_endpoint *endpoint =
		l4 && port->n_flows < FLOWS_MAX ? udp_choose(w, l4) : NULL;
	struct transparent_options opts = {.table = w->table,
					   .endpoint = endpoint,
					   .client = jaco_netmatch_ip_of(&client->sa),
					   .nth = sock->nth};
	enum transparent_source source;
	bool pending;
	struct udp_flow *flow;
	struct upstream *up;
	int fd;

	if (!endpoint)
		return NULL;
	opts.upstream = up = w->hold->upstreams[endpoint - w->table->endpoints];
	fd = transparent_connect(SOCK_DGRAM, &opts, &pending, &source);
	if (fd < 0)
		return NULL;
	flow = jaco_alloc(sizeof(*flow));
	part_begin(&flow->part, w, &flow_kind);
	flow->sock = sock;
	flow->client = *client;
	flow->pktinfo = *pktinfo;
	flow->idle_ms = JACO_MIN(l4->idle_ms, (uint32_t)FLOW_IDLE_MS);
	flow->fd = fd;
	flow->is_ipv6 = source == TRANSPARENT_IPV6;
	flow->is_new = true;
	flow->is_range = l4->is_range;
	flow->upstream = up;
	up->refs++;
	up->peer.in_flight++;
	up->peer.published++;
	LIST_INSERT_HEAD(udp_slot_of(sock, client), flow, link);
	port->n_flows++;
	WORKER_COUNT(w, udp_flows);
	jaco_life_watch(&flow->part.life, &flow->io, fd, JACO_IO_READ, udp_on_reply, flow);
	return flow;
}

static bool udp_flow_is_stale(const struct udp_flow *flow)
{
	return flow->upstream->is_gone;
}

static bool udp_flow_matches(const struct udp_flow *flow, const struct udp_socket *sock,
			     const struct jaco_addr *client, const struct pktinfo *pktinfo)
{
	return flow->sock == sock && flow->client.n == client->n && flow->pktinfo.n == pktinfo->n &&
	       memcmp(&flow->client.storage, &client->storage, client->n) == 0 &&
	       memcmp(flow->pktinfo.bytes, pktinfo->bytes, pktinfo->n) == 0;
}

static struct udp_flow *udp_find_flow(struct udp_socket *sock, const struct jaco_addr *client,
				      const struct pktinfo *pktinfo)
{
	struct udp_flow *flow;

	LIST_FOREACH(flow, udp_slot_of(sock, client), link)
		if (udp_flow_matches(flow, sock, client, pktinfo)) {
			if (!udp_flow_is_stale(flow))
				return flow;
			udp_flow_end(&flow->part);
			break;
		}
	return udp_flow_new(sock, client, pktinfo);
}

/* Returns false, and ends the flow, if the replica refuses.  A local container refuses before
 * send() returns, so the first datagram of a flow can still go to another replica, or over IPv4. */
static bool udp_deliver(struct udp_flow *flow, const char *datagram, size_t n)
{
	bool is_checked = flow->is_ipv6 || flow->is_new;

	flow->is_new = false;
	udp_count(flow, SAMPLE_DATAGRAMS);
	part_time(&flow->part, flow->idle_ms);
	if ((send(flow->fd, datagram, n, 0) >= 0 || errno != ECONNREFUSED) &&
	    (!is_checked || jaco_sock_error(flow->fd, NULL) == 0))
		return true;
	udp_flow_refused(flow);
	return false;
}

static void udp_on_datagram(struct jaco_io *io, unsigned events, void *ctx)
{
	struct udp_socket *sock = ctx;
	struct worker *w = sock->port->part.worker;
	struct pktinfo pktinfo = {.bytes = ""}; /* the kernel does not clear the padding */

	worker_touch(w);
	for (int i = 0; i < BATCH; i++) {
		struct jaco_addr client;
		struct udp_flow *flow;
		ssize_t n = udp_receive(io->fd, w->scratch, &client, &pktinfo);

		if (n < 0)
			return;
		flow = udp_find_flow(sock, &client, &pktinfo);
		if (flow && !udp_deliver(flow, w->scratch, (size_t)n) &&
		    (flow = udp_flow_new(sock, &client, &pktinfo)))
			(void)udp_deliver(flow, w->scratch, (size_t)n);
	}
}

/* --- lifecycle --- */

void udp_end(struct udp_port *port)
{
	for (size_t i = 0; i < FLOW_SLOTS; i++)
		while (!LIST_EMPTY(&port->slots[i]))
			udp_flow_end(&LIST_FIRST(&port->slots[i])->part);
	part_end(&port->part);
}

static void udp_port_end(struct part *part)
{
	udp_end(JACO_CONTAINER_OF(part, struct udp_port, part));
}

static void udp_port_fini(struct part *part)
{
	struct udp_port *port = JACO_CONTAINER_OF(part, struct udp_port, part);

	jaco_free(port->sockets);
	jaco_free(port);
}

static const struct part_kind port_kind = {.end = udp_port_end, .fini = udp_port_fini};

struct udp_port *udp_begin(struct worker *worker, uint64_t id, size_t n)
{
	struct udp_port *port = jaco_alloc(sizeof(*port));

	part_begin(&port->part, worker, &port_kind);
	port->id = id;
	port->sockets = jaco_alloc_n(n, sizeof(*port->sockets));
	for (size_t i = 0; i < FLOW_SLOTS; i++)
		LIST_INIT(&port->slots[i]);
	return port;
}

void udp_add(struct udp_port *port, int fd, uint16_t nth)
{
	struct udp_socket *sock = &port->sockets[port->n_sockets++];
	int on = 1;

	*sock = (struct udp_socket){.port = port, .fd = fd, .nth = nth};
	/* Each family has its own option; on a dual-stack socket, the IPv6 one covers IPv4 too. */
	if (setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on)) < 0)
		(void)setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &on, sizeof(on));
	jaco_life_watch(&port->part.life, &sock->io, fd, JACO_IO_READ, udp_on_datagram, sock);
}
