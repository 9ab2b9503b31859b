/* SPDX-License-Identifier: Apache-2.0
 *
 * flush.c - ctnetlink (linux/netfilter/nfnetlink_conntrack.h) and rtnetlink(7) through libmnl.
 *
 * Entries are gathered in one dump and deleted after it: deleting while a dump runs makes the
 * kernel skip entries. */
#include "daemons/fwd-nft/kernel/flush.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/rtnetlink.h>
#include <linux/neighbour.h>
#include <stdalign.h>
#include <string.h>

#include "daemons/fwd-nft/kernel/message.h"
#include "libjaco/base/buf.h"

#define ASK_ROOM   512
#define FOUND_MAX  (8 * 1024 * 1024) /* some 50,000 entries at once; a caller may ask again */

struct search {
	const struct jaco_netmatch_ip *addresses;
	size_t n;
	uint8_t family;        /* AF_INET or AF_INET6: what is looked through */
	struct jaco_buf found; /* deletion requests, one after the other */
	size_t n_found;
	bool spares_open;
	flush_peer_fn *on_peer;
	void *ctx;
};

/* @attr: an address of the family that is looked through, or NULL. */
static bool is_wanted(const struct search *search, const struct nlattr *attr)
{
	size_t bytes = search->family == AF_INET ? 4 : 16;

	if (!attr || mnl_attr_get_payload_len(attr) != bytes)
		return false;
	for (size_t i = 0; i < search->n; i++)
		if (jaco_netmatch_ip_is_v4(&search->addresses[i]) == (bytes == 4) &&
		    memcmp(search->addresses[i].b + 16 - bytes, mnl_attr_get_payload(attr),
			   bytes) == 0)
			return true;
	return false;
}

/* The nested attribute of @type in @outer, or NULL. */
static const struct nlattr *find_nested(const struct nlattr *outer, uint16_t type)
{
	const struct nlattr *attr;

	if (!outer)
		return NULL;
	mnl_attr_for_each_nested(attr, outer)
		if (mnl_attr_get_type(attr) == type)
			return attr;
	return NULL;
}

/* The sources of the two directions are the real ends, also if an address was translated. */
static bool tuple_mentions(const struct search *search, const struct nlattr *tuple)
{
	const struct nlattr *ip = find_nested(tuple, CTA_TUPLE_IP);
	bool is_v4 = search->family == AF_INET;

	return ip && is_wanted(search, find_nested(ip, is_v4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC));
}

static bool flush_read(void *out, size_t bytes, const struct nlattr *outer, uint16_t type)
{
	const struct nlattr *attr = find_nested(outer, type);

	if (!attr || mnl_attr_get_payload_len(attr) != bytes)
		return false;
	memcpy(out, mnl_attr_get_payload(attr), bytes);
	return true;
}

/* Is it a TCP connection in a state from @first to half-closed? */
static bool flush_is_tcp_from(const struct nlmsghdr *msg, enum tcp_conntrack first)
{
	const struct nlattr *tcp = find_nested(message_attr(msg, CTA_PROTOINFO), CTA_PROTOINFO_TCP);
	uint8_t state;

	return flush_read(&state, 1, tcp, CTA_PROTOINFO_TCP_STATE) && state >= first &&
	       state <= TCP_CONNTRACK_CLOSE_WAIT;
}

static void keep_request(struct search *search, const struct nlmsghdr *request)
{
	jaco_buf_add(&search->found, request, NLMSG_ALIGN(request->nlmsg_len));
	search->n_found += !search->found.overflow;
}

static void copy_attr(struct nlmsghdr *request, const struct nlattr *attr)
{
	mnl_attr_put(request, attr->nla_type, mnl_attr_get_payload_len(attr),
		     mnl_attr_get_payload(attr));
}

static int on_connection(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	alignas(NLMSG_ALIGNTO) char room[ASK_ROOM] = {0};
	struct nlmsghdr *request = mnl_nlmsg_put_header(room);
	struct nfgenmsg *head = mnl_nlmsg_put_extra_header(request, sizeof(*head));
	const struct nlattr *attr;
	struct search *search = ctx;
	bool hit = false;

	request->nlmsg_type = NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE;
	head->nfgen_family = search->family;
	head->version = NFNETLINK_V0;
	if (mnl_nlmsg_get_payload_len(msg) < sizeof(*head))
		return 0;
	mnl_attr_for_each(attr, msg, sizeof(*head)) {
		uint16_t type = mnl_attr_get_type(attr);

		if (type == CTA_TUPLE_ORIG || type == CTA_TUPLE_REPLY)
			hit = tuple_mentions(search, attr) || hit;
		/* the original tuple, the zone and the id name the entry exactly */
		if ((type == CTA_TUPLE_ORIG || type == CTA_ID || type == CTA_ZONE) &&
		    request->nlmsg_len + attr->nla_len + MNL_ALIGNTO <= ASK_ROOM)
			copy_attr(request, attr);
	}
	if (hit && !(search->spares_open && flush_is_tcp_from(msg, TCP_CONNTRACK_ESTABLISHED)))
		keep_request(search, request);
	return 0;
}

static bool flush_read_flow(struct segment_flow *out, const struct nlattr *tuple, bool is_v4)
{
	const struct nlattr *ip = find_nested(tuple, CTA_TUPLE_IP);
	const struct nlattr *ports = find_nested(tuple, CTA_TUPLE_PROTO);
	size_t skip = is_v4 ? 12 : 0;

	out->source = out->target = jaco_netmatch_ip_of_v4(0);
	return flush_read(out->source.b + skip, 16 - skip, ip,
			  is_v4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC) &&
	       flush_read(out->target.b + skip, 16 - skip, ip,
			  is_v4 ? CTA_IP_V4_DST : CTA_IP_V6_DST) &&
	       flush_read(&out->source_port, 2, ports, CTA_PROTO_SRC_PORT) &&
	       flush_read(&out->target_port, 2, ports, CTA_PROTO_DST_PORT);
}

/* An unanswered SYN from one of the addresses has no socket behind it. */
static int flush_on_peer(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	const struct nlattr *sent = message_attr(msg, CTA_TUPLE_ORIG), *own = NULL;
	const struct nlattr *reply = message_attr(msg, CTA_TUPLE_REPLY);
	const struct search *search = ctx;
	struct segment_flow flow;

	if (tuple_mentions(search, reply) && flush_is_tcp_from(msg, TCP_CONNTRACK_SYN_SENT))
		own = sent;
	else if (tuple_mentions(search, sent) && flush_is_tcp_from(msg, TCP_CONNTRACK_ESTABLISHED))
		own = reply;
	if (flush_read_flow(&flow, own, search->family == AF_INET))
		search->on_peer(search->ctx, &flow);
	return 0;
}

static int on_neighbour(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	alignas(NLMSG_ALIGNTO) char room[ASK_ROOM] = {0};
	struct nlmsghdr *request = mnl_nlmsg_put_header(room);
	struct ndmsg *head = mnl_nlmsg_put_extra_header(request, sizeof(*head));
	const struct nlattr *attr;
	struct search *search = ctx;

	if (msg->nlmsg_type != RTM_NEWNEIGH || mnl_nlmsg_get_payload_len(msg) < sizeof(*head))
		return 0;
	request->nlmsg_type = RTM_DELNEIGH;
	*head = *(const struct ndmsg *)mnl_nlmsg_get_payload(msg);
	/* what an administrator pinned stays */
	if (head->ndm_family != search->family || head->ndm_state & (NUD_PERMANENT | NUD_NOARP))
		return 0;
	mnl_attr_for_each(attr, msg, sizeof(*head)) {
		if (mnl_attr_get_type(attr) != NDA_DST || !is_wanted(search, attr))
			continue;
		copy_attr(request, attr);
		keep_request(search, request);
	}
	return 0;
}

static int delete_found(struct jaco_netlink *nl, struct search *search, size_t *out_deleted,
			struct jaco_err *err)
{
	char *at = search->found.data;

	for (size_t i = 0; i < search->n_found; i++) {
		struct nlmsghdr *request = (struct nlmsghdr *)at;

		at += NLMSG_ALIGN(request->nlmsg_len);
		if (jaco_netlink_ask(nl, request, NULL, NULL, err) == 0)
			(*out_deleted)++;
		else if (err->sys_errno != ENOENT)
			return -(int)err->code;
	}
	return 0;
}

static int run(int bus, struct nlmsghdr *dump, jaco_netlink_fn *fn, struct search *search,
	       size_t *out_deleted, struct jaco_err *err)
{
	jaco_auto(jaco_netlink) struct jaco_netlink nl = JACO_NETLINK_INIT;
	int rc;

	search->found = JACO_BUF_BOUND(FOUND_MAX);
	search->n_found = 0;
	rc = jaco_netlink_open(&nl, bus, err);
	if (rc == 0)
		rc = jaco_netlink_dump(&nl, dump, fn, search, err);
	if (rc == 0 || err->code == JACO_CONFLICT) /* a table in motion: delete what was seen */
		rc = delete_found(&nl, search, out_deleted, err);
	jaco_buf_fini(&search->found);
	return rc;
}

static int flush_family(struct search *search, struct flush_count *count, struct jaco_err *err)
{
	alignas(NLMSG_ALIGNTO) char room[ASK_ROOM] = {0};
	struct nlmsghdr *dump = mnl_nlmsg_put_header(room);
	struct nfgenmsg *head = mnl_nlmsg_put_extra_header(dump, sizeof(*head));
	struct ndmsg *neighbour;

	dump->nlmsg_type = NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET;
	head->nfgen_family = search->family;
	head->version = NFNETLINK_V0;
	if (search->on_peer)
		return run(NETLINK_NETFILTER, dump, flush_on_peer, search, &count->connections,
			   err);
	if (run(NETLINK_NETFILTER, dump, on_connection, search, &count->connections, err) < 0)
		return jaco_err_wrap(err, "flushing conntrack");
	memset(room, 0, sizeof(room));
	dump = mnl_nlmsg_put_header(room);
	neighbour = mnl_nlmsg_put_extra_header(dump, sizeof(*neighbour));
	dump->nlmsg_type = RTM_GETNEIGH;
	neighbour->ndm_family = search->family;
	if (run(NETLINK_ROUTE, dump, on_neighbour, search, &count->neighbours, err) < 0)
		return jaco_err_wrap(err, "flushing neighbours");
	return 0;
}

static int flush_search(struct search *search, struct flush_count *out_count, struct jaco_err *err)
{
	static const uint8_t families[] = {AF_INET, AF_INET6};
	struct flush_count count = {0};

	for (size_t f = 0; f < JACO_ARRAY_SIZE(families); f++) {
		size_t i = 0;

		search->family = families[f];
		while (i < search->n &&
		       jaco_netmatch_ip_is_v4(&search->addresses[i]) != (families[f] == AF_INET))
			i++;
		if (i < search->n && flush_family(search, &count, err) < 0)
			return -(int)err->code;
	}
	if (out_count)
		*out_count = count;
	return 0;
}

int flush_addresses(const struct jaco_netmatch_ip *addresses, size_t n,
		    struct flush_count *out_count, struct jaco_err *err)
{
	return flush_search(&(struct search){.addresses = addresses, .n = n}, out_count, err);
}

int flush_unconnected(const struct jaco_netmatch_ip *addresses, size_t n, struct jaco_err *err)
{
	struct search search = {.addresses = addresses, .n = n, .spares_open = true};

	return flush_search(&search, NULL, err);
}

int flush_list_peers(const struct jaco_netmatch_ip *addresses, size_t n, flush_peer_fn *fn,
		     void *ctx, struct jaco_err *err)
{
	struct search search = {.addresses = addresses, .n = n, .on_peer = fn, .ctx = ctx};

	return flush_search(&search, NULL, err);
}

static void flush_put_flow(struct nlmsghdr *request, const struct segment_flow *flow, bool is_v4)
{
	struct nlattr *tuple = mnl_attr_nest_start(request, CTA_TUPLE_ORIG);
	struct nlattr *part = mnl_attr_nest_start(request, CTA_TUPLE_IP);
	size_t skip = is_v4 ? 12 : 0;

	mnl_attr_put(request, is_v4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC, 16 - skip,
		     flow->source.b + skip);
	mnl_attr_put(request, is_v4 ? CTA_IP_V4_DST : CTA_IP_V6_DST, 16 - skip,
		     flow->target.b + skip);
	mnl_attr_nest_end(request, part);
	part = mnl_attr_nest_start(request, CTA_TUPLE_PROTO);
	mnl_attr_put_u8(request, CTA_PROTO_NUM, IPPROTO_TCP);
	mnl_attr_put_u16(request, CTA_PROTO_SRC_PORT, flow->source_port);
	mnl_attr_put_u16(request, CTA_PROTO_DST_PORT, flow->target_port);
	mnl_attr_nest_end(request, part);
	mnl_attr_nest_end(request, tuple);
}

int flush_flow(struct jaco_netlink *nl, const struct segment_flow *flow, struct jaco_err *err)
{
	alignas(NLMSG_ALIGNTO) char room[ASK_ROOM] = {0};
	struct nlmsghdr *request = mnl_nlmsg_put_header(room);
	struct nfgenmsg *head = mnl_nlmsg_put_extra_header(request, sizeof(*head));
	bool is_v4 = jaco_netmatch_ip_is_v4(&flow->source);

	request->nlmsg_type = NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE;
	head->nfgen_family = is_v4 ? AF_INET : AF_INET6;
	flush_put_flow(request, flow, is_v4);
	if (jaco_netlink_ask(nl, request, NULL, NULL, err) < 0 && err->sys_errno != ENOENT)
		return jaco_err_wrap(err, "flushing conntrack");
	return 0;
}
