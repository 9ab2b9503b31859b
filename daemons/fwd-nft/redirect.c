/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/fwd-nft/redirect.h"

#include <errno.h>
#include <linux/if_link.h>
#include <net/if.h>
#include <string.h>

#include "daemons/fwd-nft/kernel/flush.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/io/address.h"
#include "libjaco/io/nl.h"

static bool redirect_is_in(const struct ruleset_subnet *subnet, const struct jaco_netmatch_ip *ip)
{
	struct jaco_netmatch net = ruleset_net(subnet, jaco_netmatch_ip_is_v4(ip));

	return net.bits && jaco_netmatch_contains(&net, ip);
}

static bool redirect_touches(const struct ruleset_subnet *subnet, const struct ruleset_input *input)
{
	for (size_t i = 0; i < input->n_redirects; i++)
		if (redirect_is_in(subnet, &input->redirects[i].from) ||
		    redirect_is_in(subnet, &input->redirects[i].to))
			return true;
	return false;
}

/* "ip link set BRIDGE type bridge nf_call_iptables 1 nf_call_ip6tables 1".  It stays on, because
 * translated connections outlive their redirect. */
static int redirect_filter_bridge(unsigned iface)
{
	struct ifinfomsg head = {.ifi_index = (int)iface};
	struct nl_msg *request = jaco_nl_request(RTM_NEWLINK, 0, &head, sizeof(head));
	struct nlattr *info = nla_nest_start(request, IFLA_LINKINFO), *data;

	JACO_ASSERT(nla_put_string(request, IFLA_INFO_KIND, "bridge") == 0);
	data = nla_nest_start(request, IFLA_INFO_DATA);
	JACO_ASSERT(nla_put_u8(request, IFLA_BR_NF_CALL_IPTABLES, 1) == 0 &&
		    nla_put_u8(request, IFLA_BR_NF_CALL_IP6TABLES, 1) == 0);
	nla_nest_end(request, data);
	nla_nest_end(request, info);
	return jaco_nl_ask(NETLINK_ROUTE, request, NULL, NULL);
}

/* Our addresses are those without a subnet: the gateway has one. */
static bool redirect_is_ours(const struct jaco_address *address)
{
	return address->net.bits == 128;
}

/* At its start, Docker takes the first IPv4 address of a bridge for the gateway.  If that is ours,
 * it loses the network.  Returns the first index in @have that ours may have. */
static size_t redirect_find_start(const struct jaco_addresses *have, unsigned iface)
{
	for (size_t i = 0; i < have->n; i++)
		if (have->v[i].iface == iface && !redirect_is_ours(&have->v[i]) &&
		    jaco_netmatch_ip_is_v4(&have->v[i].net.ip))
			return i + 1;
	return SIZE_MAX;
}

static bool redirect_is_present(const struct jaco_addresses *have, size_t start,
				const struct jaco_address *address)
{
	for (size_t i = start; i < have->n; i++)
		if (have->v[i].iface == address->iface &&
		    memcmp(&have->v[i].net.ip, &address->net.ip, sizeof(address->net.ip)) == 0)
			return true;
	return false;
}

static bool redirect_has_work(const struct ruleset_subnet *subnet, const struct input *input,
			      const struct jaco_addresses *have)
{
	for (size_t i = 0; i < have->n; i++)
		if (redirect_is_ours(&have->v[i]) && redirect_is_in(subnet, &have->v[i].net.ip))
			return true;
	return redirect_touches(subnet, &input->ruleset);
}

static int redirect_sync_bridge(const struct ruleset_subnet *subnet, unsigned iface,
				const struct input *input, const struct jaco_addresses *have)
{
	size_t start = redirect_find_start(have, iface);

	for (size_t i = 0; i < have->n; i++) {
		const struct jaco_address *address = &have->v[i];

		if (address->iface == iface && redirect_is_ours(address) &&
		    redirect_is_in(subnet, &address->net.ip) &&
		    (i < start || !input_has(input->gone, input->n_gone, &address->net.ip)) &&
		    jaco_address_change(address, false) < 0)
			return -1;
	}
	if (!redirect_touches(subnet, &input->ruleset))
		return 0;
	if (redirect_filter_bridge(iface) < 0)
		return -1;
	for (size_t i = 0; start != SIZE_MAX && i < input->n_gone; i++) {
		struct jaco_address address = {{input->gone[i], 128}, iface};

		if (redirect_is_in(subnet, &address.net.ip) &&
		    !redirect_is_present(have, start, &address) &&
		    jaco_address_change(&address, true) < 0)
			return -1;
	}
	return 0;
}

/* An engine creates and removes bridges at any time. */
static int redirect_sync_bridges(struct redirects *redirects, const struct input *input,
				 struct jaco_arena *arena, struct jaco_err *err)
{
	struct jaco_addresses have = {.arena = arena};
	int rc = 0;

	if (jaco_address_list(&have, AF_UNSPEC, 0) < 0)
		return jaco_err_errno(err, "addresses of the bridges");
	for (size_t i = 0; i < input->ruleset.n_subnets; i++) {
		const struct ruleset_subnet *subnet = &input->ruleset.subnets[i];
		bool has_work = subnet->bridge && redirect_has_work(subnet, input, &have);
		unsigned iface = has_work ? if_nametoindex(subnet->bridge) : 0;

		redirects->is_local |= has_work;
		if (iface && redirect_sync_bridge(subnet, iface, input, &have) < 0 &&
		    errno != ENODEV)
			rc = jaco_err_errno(err, "bridge %s", subnet->bridge);
	}
	return rc;
}

/* A client that keeps sending datagrams would keep its untranslated flow for ever. */
static int redirect_flush_new(struct redirects *redirects, const struct input *input,
			      struct jaco_arena *arena, struct jaco_err *err)
{
	struct jaco_netmatch_ip *fresh =
		jaco_arena_alloc_n(arena, input->n_gone + 1, sizeof(*fresh));
	size_t n = input_lost(input->gone, input->n_gone, redirects->gone, redirects->n_gone, fresh,
			      input->n_gone);

	if (n > 0 && flush_unconnected(fresh, n, err) < 0)
		return jaco_err_pass(err);
	jaco_free(redirects->gone);
	redirects->n_gone = input->n_gone;
	redirects->gone =
		input->n_gone ? jaco_memdup(input->gone, input->n_gone * sizeof(*fresh)) : NULL;
	return 0;
}

int redirect_sync(struct redirects *redirects, const struct input *input, struct jaco_arena *arena,
		  struct jaco_err *err)
{
	redirects->is_local = false;
	if (redirects->is_clean && input->ruleset.n_redirects == 0)
		return 0;
	redirects->is_clean = false;
	if (redirect_sync_bridges(redirects, input, arena, err) < 0 ||
	    redirect_flush_new(redirects, input, arena, err) < 0)
		return jaco_err_pass(err);
	redirects->is_clean = input->n_gone == 0;
	return 0;
}

void redirect_fini(struct redirects *redirects)
{
	jaco_free(redirects->gone);
	*redirects = (struct redirects){.gone = NULL};
}
