/* SPDX-License-Identifier: Apache-2.0
 *
 * unmanaged.c - detects an engine restart by the changed handle of its chain, and unmanaged
 * containers by the ports of Docker's own bridges. */
#include "daemons/fwd-nft/host/unmanaged.h"

#include <arpa/inet.h> /* before the headers of the kernel, which repeat its types */
#include <libmnl/libmnl.h>
#include <libnftnl/common.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <net/if.h>
#include <netlink/route/link.h>
#include <stdalign.h>
#include <string.h>
#include <unistd.h>

#include "daemons/fwd-nft/kernel/message.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/nl.h"

#define REQUEST_BYTES 1024

static int unmanaged_on_chain(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	const struct nlattr *handle = message_attr(msg, NFTA_CHAIN_HANDLE);

	if (handle && mnl_attr_get_payload_len(handle) == sizeof(uint64_t))
		*(uint64_t *)ctx = be64toh(mnl_attr_get_u64(handle));
	return 0;
}

/* The handle of chain DOCKER in table nat, which every Docker version has; 0 if it is missing. */
static uint64_t unmanaged_find_handle(struct jaco_netlink *nl)
{
	alignas(NLMSG_ALIGNTO) char buf[REQUEST_BYTES] = {0};
	struct nlmsghdr *request = nftnl_nlmsg_build_hdr(buf, NFT_MSG_GETCHAIN, NFPROTO_IPV4, 0, 0);
	struct jaco_err ignored = JACO_ERR_INIT;
	uint64_t handle = 0;

	mnl_attr_put_strz(request, NFTA_CHAIN_TABLE, "nat");
	mnl_attr_put_strz(request, NFTA_CHAIN_NAME, "DOCKER");
	(void)jaco_netlink_ask(nl, request, unmanaged_on_chain, &handle, &ignored);
	return handle;
}

static void unmanaged_set_handle(struct unmanaged *unmanaged, uint64_t handle)
{
	struct jaco_err err = JACO_ERR_INIT;
	char text[24];

	unmanaged->handle = handle;
	(void)jaco_str_format(text, sizeof(text), "%llu", (unsigned long long)handle);
	if (!handle)
		(void)unlink(unmanaged->path);
	else if (jaco_fs_replace_cache(unmanaged->path, text, strlen(text), 0600, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot record the firewall flush", &err);
}

void unmanaged_open(struct unmanaged *unmanaged, const char *dir)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	(void)jaco_str_format(unmanaged->path, sizeof(unmanaged->path), "%s/flushed", dir);
	if (jaco_fs_read(unmanaged->path, 24, &text, NULL) < 0 ||
	    !jaco_str_to_u64(jaco_buf_str(&text), UINT64_MAX, &unmanaged->handle))
		unmanaged->handle = 0;
}

void unmanaged_note_flush(struct unmanaged *unmanaged, struct jaco_netlink *nl)
{
	unmanaged_set_handle(unmanaged, unmanaged_find_handle(nl));
}

/* Docker's bridges are named docker0 and br-<id>; ours are jaco-<id>. */
static bool unmanaged_on_link(struct nlmsghdr *answer, void *ctx)
{
	struct rtnl_link *link = jaco_nl_parse(answer);
	char name[IF_NAMESIZE];

	if (link && rtnl_link_get_master(link) &&
	    if_indextoname((unsigned)rtnl_link_get_master(link), name))
		*(bool *)ctx |= jaco_str_starts(name, "docker") || jaco_str_starts(name, "br-");
	rtnl_link_put(link);
	return true;
}

static bool unmanaged_has_containers(void)
{
	struct ifinfomsg head = {.ifi_family = AF_UNSPEC};
	struct jaco_err err = JACO_ERR_INIT;
	bool found = false;

	if (jaco_nl_dump(NETLINK_ROUTE, jaco_nl_request(RTM_GETLINK, 0, &head, sizeof(head)),
			 unmanaged_on_link, &found, sizeof(found)) < 0) {
		(void)jaco_err_errno(&err, "rtnetlink");
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot read network interfaces", &err);
	}
	return found;
}

bool unmanaged_lack_rules(struct unmanaged *unmanaged, struct jaco_netlink *nl)
{
	if (unmanaged->handle && unmanaged_find_handle(nl) != unmanaged->handle)
		unmanaged_set_handle(unmanaged, 0);
	return unmanaged->handle && unmanaged_has_containers();
}
