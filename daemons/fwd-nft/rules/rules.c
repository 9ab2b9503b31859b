/* SPDX-License-Identifier: Apache-2.0
 *
 * rules.c - see rules.h.
 *
 * Why the order in forward and input is: same scope, then pool to pool, then the rest.  A packet
 * inside the pool is judged by its addresses alone, never by conntrack, so a connection that was
 * opened while no table was loaded, or by an earlier owner of an address, does not outlive the rule
 * that forbids it; it is also cheaper (a state match costs more than the look-up, measured). */
#include "daemons/fwd-nft/rules/rules.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tuple_common.h>
#include <linux/netfilter/nf_tables.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"

#define STATE_KNOWN (NF_CT_STATE_BIT(IP_CT_ESTABLISHED) | NF_CT_STATE_BIT(IP_CT_RELATED))

#define PRIORITY_FILTER (-5) /* filter - 5: before the engine's and the host's filters */
#define PRIORITY_RAW    (-300)
#define PRIORITY_DSTNAT (-105) /* before the ports that an engine publishes on all addresses */
#define PRIORITY_SRCNAT 100
#define PRIORITY_MANGLE (-150)

#define LINK_LOCAL     0xfe80 /* /10, RFC 4291 section 2.5.6 */
#define MULTICAST      0xff00 /* /8, RFC 4291 section 2.7 */
#define LINK_MULTICAST 0xff02 /* /16 of it */

#define TCP_FLAGS    13 /* offset, RFC 9293 section 3.1 */
#define TCP_FLAG_SYN 0x02
#define TCP_FLAG_RST 0x04

/* Offsets of addresses: RFC 791 section 3.1, RFC 8200 section 3. */
const struct rules_family rules_ipv4 = {NFPROTO_IPV4, 12, 16, 4, RULESET_TYPE_IPV4, ""};
const struct rules_family rules_ipv6 = {NFPROTO_IPV6, 8, 24, 16, RULESET_TYPE_IPV6, "6"};

static void add_cmp(struct ruleset_rule *rule, uint8_t reg, bool invert, const void *data,
		    uint8_t len)
{
	struct ruleset_expr *expr = ruleset_add_expr(rule, RULESET_CMP, 0, len);

	expr->reg = reg;
	expr->invert = invert;
	memcpy(expr->data, data, len);
}

static void add_family(struct ruleset_rule *rule, const struct rules_family *family)
{
	ruleset_add_match(rule, RULESET_META, NFT_META_NFPROTO, &family->protocol, 1);
}

static void add_mask(struct ruleset_rule *rule, uint8_t reg, const void *mask, uint8_t len)
{
	struct ruleset_expr *expr = ruleset_add_expr(rule, RULESET_MASK, 0, len);

	expr->reg = expr->dreg = reg;
	memcpy(expr->data, mask, len);
}

void rules_add_address(struct ruleset_rule *rule, const struct rules_family *family, uint8_t offset,
		       uint8_t reg, uint8_t bits)
{
	uint8_t mask[16] = {0};

	ruleset_add_expr(rule, RULESET_PAYLOAD, offset, family->bytes)->reg = reg;
	if (bits == family->bytes * 8)
		return;
	memset(mask, 0xff, bits / 8);
	if (bits % 8)
		mask[bits / 8] = (uint8_t)(0xff << (8 - bits % 8));
	add_mask(rule, reg, mask, family->bytes);
}

/* The whole address. */
static void add_whole(struct ruleset_rule *rule, const struct rules_family *family, uint8_t offset,
		      uint8_t reg)
{
	rules_add_address(rule, family, offset, reg, family->bytes * 8);
}

/* Whether the IPv6 address at @offset is in the network of @head/@bits. */
static void add_net6(struct ruleset_rule *rule, uint8_t offset, uint8_t reg, uint16_t head,
		     uint8_t bits, bool invert)
{
	uint8_t net[16] = {(uint8_t)(head >> 8), (uint8_t)head};

	rules_add_address(rule, &rules_ipv6, offset, reg, bits);
	add_cmp(rule, reg, invert, net, sizeof(net));
}

static void add_lookup(struct ruleset_rule *rule, const char *set, bool invert)
{
	struct ruleset_expr *expr = ruleset_add_expr(rule, RULESET_LOOKUP, 0, 0);

	expr->invert = invert;
	(void)jaco_str_copy(expr->set, sizeof(expr->set), set); /* our own short names */
}

static void add_verdict(struct ruleset_rule *rule, uint32_t verdict)
{
	if (verdict == NF_DROP)
		ruleset_add_expr(rule, RULESET_COUNTER, 0, 0);
	ruleset_add_expr(rule, RULESET_VERDICT, verdict, 0);
}

static void set_comment(struct ruleset_rule *rule, const char *text)
{
	(void)jaco_str_copy(rule->comment, sizeof(rule->comment), text); /* constants, all short */
}

void rules_set_name(char out[static RULESET_NAME_BYTES], const char *stem,
		    const struct rules_lengths *lengths, size_t i)
{
	const char *suffix = lengths->family->suffix;
	bool fits = i == 0 ? jaco_str_format(out, RULESET_NAME_BYTES, "%s%s", stem, suffix)
			   : jaco_str_format(out, RULESET_NAME_BYTES, "%s%s_%u", stem, suffix,
					     lengths->bits[i]);

	JACO_ASSERT(fits);
}

static void add_nth_lookup(struct ruleset_rule *rule, const char *stem,
			   const struct rules_lengths *lengths, size_t i, bool invert)
{
	char name[RULESET_NAME_BYTES];

	rules_set_name(name, stem, lengths, i);
	add_lookup(rule, name, invert);
}

void rules_pair_name(char out[static RULESET_NAME_BYTES], const struct rules_lengths *lengths,
		     size_t s, size_t d)
{
	const char *suffix = lengths->family->suffix;
	bool fits = s == 0 && d == 0
			    ? jaco_str_format(out, RULESET_NAME_BYTES, "same_scope%s", suffix)
			    : jaco_str_format(out, RULESET_NAME_BYTES, "same_scope%s_%u_%u", suffix,
					      lengths->bits[s], lengths->bits[d]);

	JACO_ASSERT(fits);
}

/* The register behind an address in register 0: the next field of a concatenated key. */
static uint8_t second_reg(const struct rules_family *family)
{
	return family->bytes / 4;
}

static void add_same_scope(struct ruleset_chain *chain, const struct rules_lengths *lengths)
{
	const struct rules_family *family = lengths->family;
	char name[RULESET_NAME_BYTES];

	for (size_t s = 0; s < lengths->n; s++) {
		for (size_t d = 0; d < lengths->n; d++) {
			struct ruleset_rule *rule = ruleset_add_rule(chain);

			add_family(rule, family);
			rules_add_address(rule, family, family->source, 0, lengths->bits[s]);
			rules_add_address(rule, family, family->destination, second_reg(family),
					  lengths->bits[d]);
			rules_pair_name(name, lengths, s, d);
			add_lookup(rule, name, false);
			add_verdict(rule, NF_ACCEPT);
			set_comment(rule, "same scope");
		}
	}
}

/* Whether the packet is part of an existing connection. */
static void add_state(struct ruleset_rule *rule, bool is_known)
{
	static const uint32_t known = STATE_KNOWN, none = 0;

	ruleset_add_expr(rule, RULESET_CT_STATE, 0, 0);
	add_mask(rule, 0, &known, 4);
	add_cmp(rule, 0, is_known, &none, 4);
}

/* Between a container's address of one network and the other nodes' subnets of another of its
 * networks; what is a question becomes right in postrouting (ruleset.h). */
static void add_reach(struct ruleset_chain *chain, const struct rules_lengths *lengths)
{
	const struct rules_family *family = lengths->family;
	uint8_t whole = family->bytes * 8;

	for (size_t i = 0; i < 2 * lengths->n; i++) {
		struct ruleset_rule *rule = ruleset_add_rule(chain);
		bool is_back = i % 2;
		uint8_t bits = lengths->bits[i / 2];

		add_family(rule, family);
		rules_add_address(rule, family, family->source, 0, is_back ? bits : whole);
		rules_add_address(rule, family, family->destination, second_reg(family),
				  is_back ? whole : bits);
		add_nth_lookup(rule, is_back ? "reach_back" : "reach", lengths, i / 2, false);
		if (is_back) /* a neighbour on this host must not connect to the private address */
			add_state(rule, true);
		add_verdict(rule, NF_ACCEPT);
		set_comment(rule, is_back ? "answer to a container of two networks"
					  : "container of two networks");
	}
}

/* Nodes have addresses inside the pool in IPv4 only. */
static void add_container(struct ruleset_rule *rule, const struct rules_lengths *lengths,
			  uint8_t offset)
{
	add_whole(rule, lengths->family, offset, 0);
	add_nth_lookup(rule, "pool", lengths, 0, false);
	if (lengths->family == &rules_ipv4)
		add_lookup(rule, "nodes", true);
}

static void add_other_scope(struct ruleset_chain *chain, const struct rules_lengths *lengths)
{
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_family(rule, lengths->family);
	add_container(rule, lengths, lengths->family->source);
	add_container(rule, lengths, lengths->family->destination);
	add_verdict(rule, NF_DROP);
	set_comment(rule, "another scope");
}

static void add_in_net6(struct ruleset_rule *rule, uint8_t offset, const struct jaco_netmatch *net,
			bool invert)
{
	rules_add_address(rule, &rules_ipv6, offset, 0, net->bits);
	add_cmp(rule, 0, invert, net->ip.b, sizeof(net->ip.b));
}

/* Only nodes may connect to management addresses.  The forward chain needs this rule as well:
 * postrouting would give a container's packet the management address of its node. */
static void add_management(struct ruleset_chain *chain, const struct jaco_netmatch *nodes)
{
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_family(rule, &rules_ipv6);
	add_in_net6(rule, rules_ipv6.destination, nodes, false);
	add_in_net6(rule, rules_ipv6.source, nodes, true);
	add_state(rule, false);
	add_verdict(rule, NF_DROP);
	set_comment(rule, "management address, source is not a node");
}

static void add_internal(struct ruleset_chain *chain, const struct rules_lengths *lengths)
{
	const struct rules_family *family = lengths->family;

	for (size_t i = 0; i < lengths->n; i++) {
		struct ruleset_rule *rule = ruleset_add_rule(chain);

		add_family(rule, family);
		rules_add_address(rule, family, family->source, 0, lengths->bits[i]);
		add_nth_lookup(rule, "internal", lengths, i, false);
		if (family == &rules_ipv6) { /* neighbour discovery; these never leave the link */
			add_net6(rule, family->destination, 0, LINK_LOCAL, 10, true);
			add_net6(rule, family->destination, 0, LINK_MULTICAST, 16, true);
		}
		add_state(rule, false);
		add_verdict(rule, NF_DROP);
		set_comment(rule, "internal network, outside its scope");
	}
}

static void add_from_bridge(struct ruleset_rule *rule)
{
	ruleset_add_expr(rule, RULESET_META, NFT_META_IIFNAME, IFNAMSIZ);
	add_lookup(rule, "bridges", false);
}

/* The address at @offset is of no subnet of the bridge in register 0. */
static void add_strange(struct ruleset_rule *rule, const struct rules_lengths *lengths,
			uint8_t offset)
{
	for (size_t i = 0; i < lengths->n; i++) {
		rules_add_address(rule, lengths->family, offset, 4, lengths->bits[i]);
		add_nth_lookup(rule, "port", lengths, i, true);
	}
}

static void add_antispoof(struct ruleset_chain *chain, const struct rules_lengths *lengths)
{
	const struct rules_family *family = lengths->family;
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_family(rule, family); /* first: the other family's packets then cost no look-up */
	add_from_bridge(rule);
	add_strange(rule, lengths, family->source);
	if (lengths->n) {
		add_whole(rule, family, family->source, 4);
		add_nth_lookup(rule, "homes", lengths, 0, true);
	}
	if (family == &rules_ipv6) /* every interface has one (RFC 4291 section 2.1) */
		add_net6(rule, family->source, 0, LINK_LOCAL, 10, true);
	add_verdict(rule, NF_DROP);
	set_comment(rule, "source is not of this bridge");
}

/* A link-local source is of no scope, so it reaches its own subnet only, as neighbour discovery
 * does, and no other address of this host. */
static void add_link_local(struct ruleset_chain *chain, const struct rules_lengths *lengths)
{
	struct ruleset_rule *rule = ruleset_add_rule(chain);
	uint8_t destination = rules_ipv6.destination;

	add_family(rule, &rules_ipv6);
	add_net6(rule, rules_ipv6.source, 0, LINK_LOCAL, 10, false);
	add_from_bridge(rule);
	add_strange(rule, lengths, destination);
	add_net6(rule, destination, 4, LINK_LOCAL, 10, true);
	add_net6(rule, destination, 4, MULTICAST, 8, true);
	add_verdict(rule, NF_DROP);
	set_comment(rule, "link-local source, address of another link");
}

static void add_masquerade(struct ruleset_chain *chain, const struct rules_lengths *lengths)
{
	const struct rules_family *family = lengths->family;
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_family(rule, family);
	add_whole(rule, family, family->source, 0);
	add_nth_lookup(rule, "pool", lengths, 0, false);
	add_whole(rule, family, family->destination, 0);
	add_nth_lookup(rule, "pool", lengths, 0, true);
	/* what is switched inside a bridge (multicast, with br_netfilter) keeps its source */
	ruleset_add_expr(rule, RULESET_META, NFT_META_OIFNAME, IFNAMSIZ);
	add_lookup(rule, "bridges", true);
	for (size_t i = 0; i < lengths->n; i++) {
		rules_add_address(rule, family, family->source, 0, lengths->bits[i]);
		add_nth_lookup(rule, "internal", lengths, i, true);
	}
	ruleset_add_expr(rule, RULESET_MASQUERADE, 0, 0);
	set_comment(rule, "from containers to the world");
}

static void add_reach_as(struct ruleset_chain *chain, const struct rules_lengths *lengths)
{
	const struct rules_family *family = lengths->family;

	for (size_t i = 0; i < lengths->n; i++) {
		struct ruleset_rule *rule = ruleset_add_rule(chain);
		struct ruleset_expr *expr;

		add_family(rule, family);
		rules_add_address(rule, family, family->destination, 0, lengths->bits[i]);
		add_whole(rule, family, family->source, second_reg(family));
		add_nth_lookup(rule, "reach_as", lengths, i, false);
		expr = &rule->exprs[rule->n_exprs - 1];
		expr->op = RULESET_MAP;
		expr->dreg = 0;
		ruleset_add_expr(rule, RULESET_SNAT, 0, family->bytes);
		set_comment(rule, "container of two networks");
	}
}

static void add_is_mesh(struct ruleset_rule *rule, uint32_t key, const char *mesh)
{
	char name[IFNAMSIZ] = "";

	(void)jaco_str_copy(name, sizeof(name), mesh); /* bounded when the configuration was read */
	ruleset_add_match(rule, RULESET_META, key, name, IFNAMSIZ);
}

static void add_not_from(struct ruleset_rule *rule, const char *iface)
{
	add_is_mesh(rule, NFT_META_IIFNAME, iface);
	rule->exprs[rule->n_exprs - 1].invert = true;
}

/* Begin a rule for packets that come from neither a bridge nor the mesh. */
static struct ruleset_rule *add_from_outside(struct ruleset_chain *chain,
					     const struct rules_family *family, const char *mesh)
{
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_family(rule, family);
	if (mesh)
		add_not_from(rule, mesh);
	add_from_bridge(rule);
	rule->exprs[rule->n_exprs - 1].invert = true;
	return rule;
}

/* Only replies get in from outside; published ports end at proxyd and are not forwarded.  These
 * rules come first, since the later ones trust a source in the pool.  They test the direction and
 * not the state, so that they also end a connection that was opened while they were missing. */
static void add_outside(struct ruleset_chain *chain, const struct rules_lengths *lengths,
			const char *mesh)
{
	static const uint8_t reply = IP_CT_DIR_REPLY;
	const struct rules_family *family = lengths->family;
	struct ruleset_rule *rule = add_from_outside(chain, family, mesh);

	add_container(rule, lengths, family->destination);
	add_whole(rule, family, family->source, 0);
	add_nth_lookup(rule, "pool", lengths, 0, true);
	ruleset_add_expr(rule, RULESET_CT_DIR, 0, 0);
	add_cmp(rule, 0, false, &reply, 1);
	add_verdict(rule, NF_ACCEPT);
	set_comment(rule, "reply to a container");
	rule = add_from_outside(chain, family, mesh);
	add_container(rule, lengths, family->destination);
	add_verdict(rule, NF_DROP);
	set_comment(rule, "from outside the cluster");
}

/* A gateway answers DNS queries for its scope.  Only this host's subnets are paired with
 * themselves.  The whole pool is not used, since the host's address may be in it by mistake. */
static void add_outside_to_gateway(struct ruleset_chain *chain, const struct rules_lengths *lengths,
				   const char *mesh)
{
	const struct rules_family *family = lengths->family;
	char name[RULESET_NAME_BYTES];

	for (size_t i = 0; i < lengths->n; i++) {
		struct ruleset_rule *rule = add_from_outside(chain, family, mesh);

		add_not_from(rule, "lo");
		rules_add_address(rule, family, family->destination, 0, lengths->bits[i]);
		rules_add_address(rule, family, family->destination, second_reg(family),
				  lengths->bits[i]);
		rules_pair_name(name, lengths, i, i);
		add_lookup(rule, name, false);
		add_state(rule, false);
		add_verdict(rule, NF_DROP);
		set_comment(rule, "from outside the cluster");
	}
}

/* IPv6 has no rp_filter: without this, a neighbour on any interface could pose as a node. */
static void add_management_antispoof(struct ruleset_chain *chain, const struct ruleset_input *input)
{
	const char *const trusted[] = {"lo", input->mesh};
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_family(rule, &rules_ipv6);
	add_in_net6(rule, rules_ipv6.source, &input->nodes6, false);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(trusted) && trusted[i]; i++)
		add_not_from(rule, trusted[i]);
	add_verdict(rule, NF_DROP);
	set_comment(rule, "forged management address");
}

/* Two nodes that cannot reach each other do it by way of this one (relay.h of meshd), and judge by
 * their own scopes what comes. */
static void add_relay(struct ruleset_chain *chain, const char *mesh)
{
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_is_mesh(rule, NFT_META_IIFNAME, mesh);
	add_is_mesh(rule, NFT_META_OIFNAME, mesh);
	add_verdict(rule, NF_ACCEPT);
	set_comment(rule, "between other nodes");
}

/* A node's own address leads to it directly, so answers to it have to come back here. */
static void add_relay_source(struct ruleset_chain *chain, const char *mesh)
{
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_family(rule, &rules_ipv4);
	add_whole(rule, &rules_ipv4, rules_ipv4.source, 0);
	add_lookup(rule, "nodes", false);
	add_is_mesh(rule, NFT_META_OIFNAME, mesh);
	ruleset_add_expr(rule, RULESET_MASQUERADE, 0, 0);
	set_comment(rule, "between other nodes");
}

/* A TCP segment that opens a connection, or with @invert any other one. */
static void add_is_syn(struct ruleset_rule *rule, bool invert)
{
	static const uint8_t flags = TCP_FLAG_SYN | TCP_FLAG_RST, syn = TCP_FLAG_SYN,
			     tcp = IPPROTO_TCP;

	ruleset_add_match(rule, RULESET_META, NFT_META_L4PROTO, &tcp, 1);
	ruleset_add_expr(rule, RULESET_TRANSPORT, TCP_FLAGS, 1);
	add_mask(rule, 0, &flags, 1);
	add_cmp(rule, 0, invert, &syn, 1);
}

/* A bridge that has just begun to use conntrack has connections that look new. */
static void add_redirects(struct ruleset *ruleset, const struct rules_lengths *const *families,
			  size_t n)
{
	struct ruleset_chain *chain = ruleset_add_base(ruleset, "remembered_addresses", "nat",
						       NF_INET_PRE_ROUTING, PRIORITY_DSTNAT);
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_is_syn(rule, true);
	add_verdict(rule, NF_ACCEPT);
	set_comment(rule, "an open connection stays where it is");
	for (size_t f = 0; f < n; f++) {
		const struct rules_family *family = families[f]->family;

		rule = ruleset_add_rule(chain);
		add_family(rule, family);
		add_from_bridge(rule);
		add_whole(rule, family, family->destination, 0);
		add_nth_lookup(rule, "remembered", families[f], 0, false);
		rule->exprs[rule->n_exprs - 1].op = RULESET_MAP;
		ruleset_add_expr(rule, RULESET_DNAT, 0, family->bytes);
		set_comment(rule, "address of a replaced replica");
	}
}

/* RFC 9293 section 3.7.1: the path through a tunnel is narrower than the container's interface.
 * @way: NFT_META_OIFNAME or NFT_META_IIFNAME. */
static void add_clamp(struct ruleset_chain *chain, uint32_t way, const char *mesh)
{
	struct ruleset_rule *rule = ruleset_add_rule(chain);

	add_is_mesh(rule, way, mesh);
	add_is_syn(rule, false);
	ruleset_add_expr(rule, RULESET_PATH_MSS, 0, 0);
	ruleset_add_expr(rule, RULESET_SWAP16, 0, 0);
	ruleset_add_expr(rule, RULESET_SET_MSS, 0, 0);
	set_comment(rule, "segments fit the mesh");
}

void rules_add_chains(struct ruleset *ruleset, const struct rules_lengths *ipv4,
		      const struct rules_lengths *ipv6, const struct ruleset_input *input)
{
	static const struct {
		const char *name;
		uint32_t hook;
	} filters[] = {{"forward", NF_INET_FORWARD}, {"input", NF_INET_LOCAL_IN}};
	const struct rules_lengths *const families[] = {ipv4, ipv6};
	const char *mesh = input->mesh;
	size_t n = ipv6->n ? 2 : 1;
	struct ruleset_chain *chain;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(filters); i++) {
		chain = ruleset_add_base(ruleset, filters[i].name, "filter", filters[i].hook,
					 PRIORITY_FILTER);
		for (size_t f = 0; f < n; f++) {
			if (filters[i].hook == NF_INET_FORWARD)
				add_outside(chain, families[f], mesh);
			else
				add_outside_to_gateway(chain, families[f], mesh);
			add_same_scope(chain, families[f]);
			if (filters[i].hook == NF_INET_FORWARD)
				add_reach(chain, families[f]);
			if (filters[i].hook == NF_INET_FORWARD && mesh && f == 0)
				add_relay(chain, mesh);
			add_other_scope(chain, families[f]);
			add_internal(chain, families[f]);
		}
		if (input->nodes6.bits)
			add_management(chain, &input->nodes6);
	}
	chain = ruleset_add_base(ruleset, "prerouting", "filter", NF_INET_PRE_ROUTING,
				 PRIORITY_RAW);
	add_antispoof(chain, ipv4);
	add_antispoof(chain, ipv6); /* without IPv6 networks too */
	if (ipv6->n)
		add_link_local(chain, ipv6);
	if (input->nodes6.bits)
		add_management_antispoof(chain, input);
	add_redirects(ruleset, families, n);
	chain = ruleset_add_base(ruleset, "postrouting", "nat", NF_INET_POST_ROUTING,
				 PRIORITY_SRCNAT);
	for (size_t f = 0; f < n; f++) {
		add_reach_as(chain, families[f]);
		add_masquerade(chain, families[f]);
	}
	if (!mesh)
		return;
	add_relay_source(chain, mesh);
	chain = ruleset_add_base(ruleset, "clamp", "filter", NF_INET_FORWARD, PRIORITY_MANGLE);
	add_clamp(chain, NFT_META_OIFNAME, mesh);
	/* A SYN-ACK is clamped to the path of its sender.  Where ours is narrower, ICMP tells IPv4
	 * senders, but ICMPv6 cannot tell less than 1280: clamp what comes in to our own path. */
	if (ipv6->n)
		add_clamp(chain, NFT_META_IIFNAME, mesh);
}
