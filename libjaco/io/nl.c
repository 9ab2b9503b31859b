/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/io/nl.h"

#include <errno.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

#define READ_BYTES 32768 /* the kernel's limit for one part of a dump */
#define DUMP_TRIES 8
#define MORE       (-1)

struct nl_msg *jaco_nl_request(int type, int flags, const void *head, size_t n)
{
	struct nl_msg *request = nlmsg_alloc_simple(type, flags);

	JACO_ASSERT(request && nlmsg_append(request, (void *)head, n, NLMSG_ALIGNTO) == 0);
	return request;
}

/* Returns MORE, or the errno that ends the conversation; 0 is success. */
static int nl_take_answer(struct nlmsghdr *answer, jaco_nl_fn *fn, void *ctx)
{
	int status = 0;

	if (answer->nlmsg_flags & NLM_F_DUMP_INTR)
		return EINTR;
	if (answer->nlmsg_type != NLMSG_ERROR && answer->nlmsg_type != NLMSG_DONE)
		return answer->nlmsg_type < NLMSG_MIN_TYPE || !fn || fn(answer, ctx) ? MORE
										     : EBADMSG;
	if (nlmsg_datalen(answer) >= (int)sizeof(status))
		memcpy(&status, nlmsg_data(answer), sizeof(status));
	return status < 0 ? -status : 0;
}

static int nl_read_answers(struct nl_sock *sock, jaco_nl_fn *fn, void *ctx)
{
	int result = MORE;

	while (result == MORE) {
		struct sockaddr_nl from;
		unsigned char *buf = NULL;
		int n = nl_recv(sock, &from, &buf, NULL), left = n;

		if (n <= 0)
			return EIO;
		for (struct nlmsghdr *answer = (void *)buf;
		     result == MORE && !from.nl_pid && nlmsg_ok(answer, left);
		     answer = nlmsg_next(answer, &left))
			result = nl_take_answer(answer, fn, ctx);
		jaco_wipe(buf, (size_t)n);
		jaco_free(buf);
	}
	return result;
}

/* Returns an errno, or 0. */
static int nl_converse(int bus, struct nl_msg *request, bool is_dump, jaco_nl_fn *fn, void *ctx)
{
	struct nl_sock *sock = nl_socket_alloc();
	int result;

	JACO_ASSERT(sock);
	nl_socket_set_msg_buf_size(sock, READ_BYTES);
	nlmsg_hdr(request)->nlmsg_pid = NL_AUTO_PORT;
	errno = 0;
	result = nl_connect(sock, bus);
	if (result >= 0 && is_dump) /* before Linux 4.20 nothing is filtered */
		(void)setsockopt(nl_socket_get_fd(sock), SOL_NETLINK, NETLINK_GET_STRICT_CHK,
				 &(int){1}, sizeof(int));
	if (result >= 0 && nl_send_auto(sock, request) >= 0)
		result = nl_read_answers(sock, fn, ctx);
	else
		result = errno ? errno : EIO;
	nl_socket_free(sock);
	return result;
}

static int nl_finish(struct nl_msg *take_request, int result)
{
	jaco_wipe(nlmsg_hdr(take_request), nlmsg_hdr(take_request)->nlmsg_len);
	nlmsg_free(take_request);
	errno = result;
	return result ? -1 : 0;
}

int jaco_nl_ask(int bus, struct nl_msg *take_request, jaco_nl_fn *fn, void *ctx)
{
	return nl_finish(take_request, nl_converse(bus, take_request, false, fn, ctx));
}

int jaco_nl_dump(int bus, struct nl_msg *take_request, jaco_nl_fn *fn, void *ctx, size_t ctx_bytes)
{
	char start[JACO_NL_CTX_MAX];
	int result = EINTR;

	JACO_ASSERT(ctx_bytes <= sizeof(start));
	memcpy(start, ctx, ctx_bytes);
	nlmsg_hdr(take_request)->nlmsg_flags |= NLM_F_DUMP;
	for (int i = 0; i < DUMP_TRIES && result == EINTR; i++) {
		memcpy(ctx, start, ctx_bytes);
		result = nl_converse(bus, take_request, true, fn, ctx);
	}
	return nl_finish(take_request, result);
}

static void nl_keep_object(struct nl_object *object, void *ctx)
{
	nl_object_get(object);
	nl_object_put(*(struct nl_object **)ctx);
	*(struct nl_object **)ctx = object;
}

void *jaco_nl_parse(struct nlmsghdr *answer)
{
	struct nl_msg *message = nlmsg_convert(answer);
	struct nl_object *object = NULL;

	JACO_ASSERT(message);
	nlmsg_set_proto(message, NETLINK_ROUTE);
	(void)nl_msg_parse(message, nl_keep_object, &object); /* no object then */
	nlmsg_free(message);
	return object;
}

struct nl_addr *jaco_nl_addr(const struct jaco_netmatch *net)
{
	bool is_ipv4 = net->bits >= 96 && jaco_netmatch_ip_is_v4(&net->ip);
	struct nl_addr *addr = is_ipv4 ? nl_addr_build(AF_INET, net->ip.b + 12, 4)
				       : nl_addr_build(AF_INET6, net->ip.b, 16);

	JACO_ASSERT(addr);
	nl_addr_set_prefixlen(addr, is_ipv4 ? net->bits - 96 : net->bits);
	return addr;
}

bool jaco_nl_read_addr(const struct nl_addr *addr, struct jaco_netmatch *out)
{
	int family = addr ? nl_addr_get_family(addr) : AF_UNSPEC;
	unsigned n = family == AF_INET ? 4 : 16;

	if ((family != AF_INET && family != AF_INET6) || nl_addr_get_prefixlen(addr) > n * 8 ||
	    (nl_addr_get_len(addr) != n && nl_addr_get_len(addr) != 0))
		return false;
	*out = (struct jaco_netmatch){.bits = (uint8_t)(128 - n * 8 + nl_addr_get_prefixlen(addr))};
	if (family == AF_INET)
		out->ip = jaco_netmatch_ip_of_v4(0);
	memcpy(out->ip.b + 16 - n, nl_addr_get_binary_addr(addr), nl_addr_get_len(addr));
	return true;
}
