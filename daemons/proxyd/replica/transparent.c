/* SPDX-License-Identifier: Apache-2.0
 *
 * transparent.c - see transparent.h. */
#include "daemons/proxyd/replica/transparent.h"

#include <errno.h>
#include <netinet/in.h>

#define IPV4_ONLY_MS 60000 /* then IPv6 is tried again */

/* With @from NULL, use an address of this host. */
static int transparent_connect_from(int type, const struct jaco_addr *from,
				    const struct jaco_addr *to, bool *out_pending)
{
	jaco_auto(jaco_fd) int fd =
		socket(to->sa.sa_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int on = 1;

	if (fd < 0)
		return -1;
	if (from) {
		/* ip(7): choose the port in connect(), so that ports do not run out */
		(void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on));
		if (setsockopt(fd, IPPROTO_IP, IP_TRANSPARENT, &on, sizeof(on)) < 0 ||
		    bind(fd, &from->sa, from->n) < 0)
			return -1;
	}
	*out_pending = connect(fd, &to->sa, to->n) < 0;
	return *out_pending && errno != EINPROGRESS ? -1 : jaco_fd_take(&fd);
}

/* Returns -1 if the client's address cannot be used for this replica. */
static int transparent_connect_as_client(int type, const struct transparent_options *opts,
					 uint16_t port, bool *out_pending)
{
	bool is_v4 = jaco_netmatch_ip_is_v4(&opts->client);
	const struct jaco_netmatch_ip *ip = is_v4 ? &opts->endpoint->ip4 : &opts->endpoint->ip6;
	struct jaco_addr from, to;

	if (!opts->endpoint->sees_clients || jaco_netmatch_ip_is_v4(ip) != is_v4 ||
	    (!is_v4 && opts->upstream->worker->now_ms < opts->upstream->ipv4_until_ms) ||
	    jaco_netmatch_any(opts->table->inside, opts->table->n_inside, &opts->client))
		return -1;
	from = upstream_addr(&opts->client, 0);
	to = upstream_addr(ip, port);
	return transparent_connect_from(type, &from, &to, out_pending);
}

int transparent_connect(int type, const struct transparent_options *opts, bool *out_pending,
			bool *out_ipv6)
{
	struct jaco_addr to = opts->upstream->addr;
	uint16_t port = (uint16_t)(jaco_addr_port(&to) + opts->nth);
	int fd = transparent_connect_as_client(type, opts, port, out_pending);

	*out_ipv6 = fd >= 0 && !jaco_netmatch_ip_is_v4(&opts->client);
	if (fd >= 0)
		return fd;
	jaco_addr_set_port(&to, port);
	return transparent_connect_from(type, NULL, &to, out_pending);
}

void transparent_failed(struct upstream *upstream, bool is_ipv6)
{
	upstream->ipv4_until_ms = is_ipv6 ? upstream->worker->now_ms + IPV4_ONLY_MS : 0;
}
