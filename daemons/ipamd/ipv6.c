/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/ipamd/ipv6.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/nets.h"
#include "libjaco/daemon/uplink.h"
#include "libjaco/model/faults.h"
#include "libjaco/model/ip6.h"

#define CLUSTER_BITS 48 /* length of the prefix that all networks of a cluster share */

static bool ipv6_is_owner(const struct pool_claim *a, const struct pool_claim *b)
{
	return strcmp(a->deployment, b->deployment) == 0 && strcmp(a->network, b->network) == 0 &&
	       strcmp(a->host, b->host) == 0;
}

/* Is @net unused, both in the cluster and on this host?  The claim @own does not count. */
static bool ipv6_is_free(const struct ipamd *ipamd, const struct jaco_uplink *uplink,
			 const struct jaco_netmatch *net, const struct jaco_netmatch *cluster,
			 const struct pool_claim *own)
{
	const struct pool *pool = &ipamd->pool;

	if (jaco_netmatch_overlaps(net, cluster))
		return false;
	for (size_t i = 0; i < pool->n; i++)
		if (pool->claims[i].net6.bits && !ipv6_is_owner(&pool->claims[i], own) &&
		    jaco_netmatch_overlaps(net, &pool->claims[i].net6))
			return false;
	return !jaco_uplink_overlaps(uplink, net, ipamd->daemon->config.wg_interface);
}

struct jaco_netmatch ipv6_pick(const struct ipamd *ipamd, const struct compose_ipam *compose,
			       const struct pool_claim *claim)
{
	const struct wire_cluster_meta *meta = jaco_view_get(&ipamd->daemon->view, "/cluster/meta");
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_netmatch ours, cluster, net;
	struct jaco_uplink uplink;

	if (!meta || !(compose->has_ipv6 || jaco_nets_are_ipv6_only()))
		return (struct jaco_netmatch){.bits = 0};
	jaco_uplink_read(&arena, &uplink);
	if (uplink.is_ipv6_off || uplink.at_risk)
		return (struct jaco_netmatch){.bits = 0};
	ours = cluster = jaco_ip6_net(meta->id, claim->cidr);
	cluster.bits = CLUSTER_BITS;
	return compose->subnet6 && jaco_netmatch_parse(compose->subnet6, &net, NULL) == 0 &&
			       ipv6_is_free(ipamd, &uplink, &net, &cluster, claim)
		       ? net
		       : ours;
}

bool ipv6_is_outdated(const struct ipamd *ipamd, const struct compose_ipam *compose,
		      const struct pool_claim *claim)
{
	struct jaco_netmatch net;

	if (claim->net6.bits && !compose->subnet6)
		return false;
	net = ipv6_pick(ipamd, compose, claim);
	return net.bits && memcmp(&net, &claim->net6, sizeof(net)) != 0;
}

/* Use the compose file's address, unless it is the one derived from another IPv4 address. */
static struct jaco_netmatch_ip ipv6_address(const struct jaco_netmatch *net, struct jaco_cidr cidr,
					    const char *compose, uint32_t addr)
{
	struct jaco_netmatch_ip own = jaco_ip6_of(net, addr), ip, others;
	uint32_t number;

	if (!compose || !jaco_netmatch_ip_parse(compose, &ip) || !jaco_netmatch_contains(net, &ip))
		return own;
	memcpy(&number, ip.b + JACO_IP6_PREFIX_BITS / 8, sizeof(number));
	number = be32toh(number);
	others = jaco_ip6_of(net, number);
	return jaco_cidr_contains(cidr, number) && memcmp(&ip, &others, sizeof(ip)) == 0 ? own : ip;
}

void ipv6_lease(const struct wire_subnet *subnet, const struct compose_ipam *compose, uint32_t addr,
		struct jaco_arena *arena, struct wire_lease *out)
{
	char text[JACO_NETMATCH_TEXT_BYTES];
	struct jaco_netmatch_ip ip;
	struct jaco_netmatch net;
	struct jaco_cidr cidr;

	if (!subnet->cidr6 || jaco_netmatch_parse(subnet->cidr6, &net, NULL) < 0 ||
	    jaco_cidr_parse(subnet->cidr, &cidr, NULL) < 0)
		return;
	ip = ipv6_address(&net, cidr, compose->own6, addr);
	(void)jaco_netmatch_ip_render(text, &ip);
	out->address6 = jaco_arena_strdup(arena, text);
	ip = jaco_ip6_gateway(&net);
	(void)jaco_netmatch_ip_render(text, &ip);
	out->gateway6 = jaco_arena_strdup(arena, text);
	out->cidr6 = jaco_arena_strdup(arena, subnet->cidr6);
}

static void ipv6_explain_missing(const struct pool_claim *claim, struct jaco_arena *scratch,
				 struct jaco_err *out)
{
	struct jaco_uplink uplink;

	jaco_uplink_read(scratch, &uplink);
	(void)jaco_faults_set(out,
			      uplink.is_ipv6_off ? JACO_FAULTS_IPV6_DISABLED
			      : uplink.at_risk   ? JACO_FAULTS_IPV6_AT_RISK
						 : JACO_FAULTS_IPV6_LATE,
			      JACO_VALUES("deployment", claim->deployment, "network",
					  claim->network, "interface", uplink.at_risk));
}

void ipv6_report_mismatch(struct ipamd *ipamd, struct jaco_err *out)
{
	const struct pool *pool = &ipamd->pool;
	bool is_only = jaco_nets_are_ipv6_only();

	for (size_t i = 0; i < pool->n && !out->code; i++) {
		const struct pool_claim *claim = &pool->claims[i];
		char has[JACO_NETMATCH_TEXT_BYTES];
		struct compose_ipam compose;

		if (strcmp(claim->host, ipamd->daemon->host) != 0)
			continue;
		compose = compose_ipam_read(&ipamd->daemon->view, claim->deployment, claim->network,
					    "", &ipamd->scratch);
		jaco_netmatch_render(has, &claim->net6);
		if (!claim->net6.bits && (is_only || compose.has_ipv6))
			ipv6_explain_missing(claim, &ipamd->scratch, out);
		else if (claim->net6.bits && compose.subnet6 && !jaco_str_eq(compose.subnet6, has))
			(void)jaco_faults_set(out, JACO_FAULTS_OTHER_SUBNET,
					      JACO_VALUES("deployment", claim->deployment,
							  "network", claim->network, "has", has,
							  "wanted", compose.subnet6));
		jaco_arena_reset(&ipamd->scratch);
	}
}
