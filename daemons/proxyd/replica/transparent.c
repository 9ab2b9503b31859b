/* SPDX-License-Identifier: Apache-2.0
 *
 * transparent.c - see transparent.h. */
#include "daemons/proxyd/replica/transparent.h"

#include <errno.h>
#include <netinet/in.h>

#include "libjaco/base/hash.h"

#define IPV4_ONLY_MS 60000 /* then IPv6 is tried again, or a substitute */
#define SUBNET_BYTES 8     /* of an IPv6 address: a client chooses the rest */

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

static struct jaco_addr transparent_choose_substitute(const struct transparent_options *opts)
{
	const struct route_table *table = opts->table;
	size_t n = jaco_netmatch_ip_is_v4(&opts->client) ? sizeof(opts->client.b) : SUBNET_BYTES;
	uint64_t hash = jaco_hash(table->substitute_seed, opts->client.b, n);
	uint32_t size = jaco_cidr_last(table->substitutes) - table->substitutes.addr + 1;

	return jaco_addr_ipv4(table->substitutes.addr + 1 + (uint32_t)(hash % (size - 2)), 0);
}

/* Returns -1 if no substitute is used. */
static int transparent_connect_as_substitute(int type, const struct transparent_options *opts,
					     uint16_t port, bool *out_pending)
{
	const struct route_endpoint *endpoint = opts->endpoint;
	struct jaco_addr from, to;

	if (!opts->may_substitute || !endpoint->sees_substitutes ||
	    !opts->table->substitutes.bits ||
	    opts->upstream->worker->now_ms < opts->upstream->plain_until_ms ||
	    jaco_netmatch_ip_is_private(&opts->client) ||
	    jaco_netmatch_any(opts->table->inside, opts->table->n_inside, &opts->client))
		return -1;
	from = transparent_choose_substitute(opts);
	to = upstream_addr(endpoint->sees_clients ? &endpoint->ip4 : &endpoint->ip, port);
	return transparent_connect_from(type, &from, &to, out_pending);
}

int transparent_connect(int type, const struct transparent_options *opts, bool *out_pending,
			enum transparent_source *out_source)
{
	struct jaco_addr to = opts->upstream->addr;
	uint16_t port = (uint16_t)(jaco_addr_port(&to) + opts->nth);
	int fd = transparent_connect_as_client(type, opts, port, out_pending);

	*out_source = fd >= 0 && !jaco_netmatch_ip_is_v4(&opts->client) ? TRANSPARENT_IPV6
									: TRANSPARENT_IPV4;
	if (fd >= 0)
		return fd;
	fd = transparent_connect_as_substitute(type, opts, port, out_pending);
	if (fd >= 0) {
		*out_source = TRANSPARENT_SUBSTITUTE;
		return fd;
	}
	jaco_addr_set_port(&to, port);
	return transparent_connect_from(type, NULL, &to, out_pending);
}

void transparent_avoid_substitutes(struct upstream *upstream)
{
	upstream->plain_until_ms = upstream->worker->now_ms + IPV4_ONLY_MS;
}

void transparent_failed(struct upstream *upstream, bool is_ipv6)
{
	upstream->ipv4_until_ms = is_ipv6 ? upstream->worker->now_ms + IPV4_ONLY_MS : 0;
}
