/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/public/endpoint.h"

#include <netinet/in.h>

#include "libjaco/base/str.h"
#include "libjaco/io/keep.h"

#define PREFER_SRC_PUBLIC 2 /* RFC 5014: not a temporary address */

static const char *endpoint_keep_name(const struct endpoint *endpoint, size_t i)
{
	static const char *const names[2][2] = {{"public-udp4", "public-tcp4"},
						{"public-udp6", "public-tcp6"}};

	return names[endpoint->family == AF_INET6][i];
}

static bool endpoint_read_name(int fd, struct jaco_addr *out)
{
	*out = (struct jaco_addr){.n = sizeof(out->storage)};
	return getsockname(fd, &out->sa, &out->n) == 0;
}

void endpoint_init(struct endpoint *endpoint, int family)
{
	struct jaco_addr addr;

	*endpoint = (struct endpoint){.family = family};
	for (size_t i = 0; i < 2; i++)
		endpoint->fds[i] = jaco_keep_take(endpoint_keep_name(endpoint, i));
	if (endpoint->fds[0] >= 0 && endpoint->fds[1] >= 0 &&
	    endpoint_read_name(endpoint->fds[0], &addr))
		jaco_addr_render(endpoint->bound, &addr);
}

void endpoint_fini(struct endpoint *endpoint)
{
	responder_free(endpoint->responder);
	endpoint->responder = NULL;
	endpoint->bound[0] = '\0';
	for (size_t i = 0; i < 2; i++)
		jaco_fd_close(&endpoint->fds[i]);
}

void endpoint_close(struct endpoint *endpoint)
{
	for (size_t i = 0; i < 2; i++)
		if (endpoint->fds[i] >= 0)
			jaco_keep_forget(endpoint_keep_name(endpoint, i));
	endpoint_fini(endpoint);
}

/* The source address of the route to @to.  Connecting a UDP socket sends nothing. */
static bool endpoint_find_source(struct jaco_addr to, struct jaco_addr *out)
{
	jaco_auto(jaco_fd) int fd = socket(to.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int preference = PREFER_SRC_PUBLIC;

	if (fd < 0)
		return false;
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &preference, sizeof(preference));
	return connect(fd, &to.sa, to.n) == 0 && endpoint_read_name(fd, out);
}

static bool endpoint_is_local(struct jaco_addr addr)
{
	jaco_auto(jaco_fd) int fd = -1;

	jaco_addr_set_port(&addr, 0);
	fd = jaco_sock_bind_udp(&addr, 0, NULL);
	return fd >= 0;
}

static bool endpoint_find_public(int family, const struct jaco_config_list *configured,
				 struct jaco_addr *out)
{
	char text[JACO_NETMATCH_TEXT_BYTES];
	struct jaco_netmatch net;

	for (size_t i = 0; i < configured->n; i++)
		if (jaco_netmatch_parse(configured->v[i], &net, NULL) >= 0 &&
		    jaco_netmatch_ip_render(text, &net.ip) &&
		    jaco_addr_parse(out, text, JACO_DOMAIN_PORT, NULL) >= 0 &&
		    out->sa.sa_family == family)
			return true;
	/* only the default route leads to an address from the documentation */
	return configured->n == 0 &&
	       jaco_addr_parse(out, family == AF_INET ? "192.0.2.1" : "2001:db8::1",
			       JACO_DOMAIN_PORT, NULL) >= 0 &&
	       endpoint_find_source(*out, out) && jaco_addr_is_public(out);
}

void endpoint_locate(struct endpoint *endpoint, const struct jaco_config_list *configured,
		     uint16_t port)
{
	struct jaco_addr addr;

	endpoint->address[0] = '\0';
	if (!endpoint_find_public(endpoint->family, configured, &addr))
		return;
	jaco_addr_render_host(endpoint->address, &addr);
	if (endpoint_is_local(addr) || !endpoint_find_source(addr, &endpoint->local))
		endpoint->local = addr;
	jaco_addr_set_port(&endpoint->local, port);
}

static int endpoint_bind(struct endpoint *endpoint, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int udp = jaco_sock_bind_udp(&endpoint->local, JACO_SOCK_FREEBIND, err);
	int tcp = udp < 0 ? udp : jaco_sock_listen_tcp(&endpoint->local, JACO_SOCK_FREEBIND, err);

	if (tcp < 0)
		return tcp;
	endpoint->fds[0] = jaco_fd_take(&udp);
	endpoint->fds[1] = tcp;
	for (size_t i = 0; i < 2; i++)
		jaco_keep_store(endpoint->fds[i], endpoint_keep_name(endpoint, i));
	jaco_addr_render(endpoint->bound, &endpoint->local);
	return 0;
}

int endpoint_serve(struct endpoint *endpoint, const struct reply_zone *zone, struct jaco_err *err)
{
	char wanted[JACO_ADDR_TEXT_BYTES];

	if (!endpoint->address[0]) {
		endpoint_close(endpoint);
		return 0;
	}
	jaco_addr_render(wanted, &endpoint->local);
	if (!jaco_str_eq(wanted, endpoint->bound)) {
		endpoint_close(endpoint);
		if (endpoint_bind(endpoint, err) < 0)
			return jaco_err_pass(err);
	}
	if (endpoint->responder)
		responder_set_zone(endpoint->responder, zone);
	else
		endpoint->responder = responder_new(endpoint->fds[0], endpoint->fds[1], zone, err);
	return endpoint->responder ? 0 : jaco_err_pass(err);
}
