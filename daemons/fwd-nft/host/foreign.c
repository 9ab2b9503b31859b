/* SPDX-License-Identifier: Apache-2.0
 *
 * foreign.c - keeps JACO's accept rules in the chains of engines and host firewalls. */
#include "daemons/fwd-nft/host/foreign.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <net/if.h>
#include <string.h>

#include "daemons/fwd-nft/kernel/batch.h"
#include "daemons/fwd-nft/kernel/readback.h"
#include "daemons/fwd-nft/rules/rules.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define BRIDGES     "jaco-" /* name prefix of our bridges */
#define DNS_PORT    53
#define PORT_OFFSET 2 /* of the destination port in UDP and TCP headers */
#define BASES_MAX   32

enum rule_type { FROM_MESH, TO_MESH, BETWEEN_BRIDGES, DNS_UDP, DNS_TCP, N_RULE_TYPES };

#define RULES_MAX (N_RULE_TYPES + 3) /* per chain; the DNS rules exist only for IPv4 */

enum kind {
	KIND_FILTER,  /* both mesh rules, always */
	KIND_RAW,     /* FROM_MESH, if the engine drops packets to the pool there */
	KIND_NAT,     /* TO_MESH, if the engine masquerades pool addresses there */
	KIND_INPUT,   /* host chain that may drop: the DNS rules */
	KIND_FORWARD, /* host chain that may drop: both mesh rules, unless DOCKER-USER has them */
};

/* A chain of an engine or of the host that may need our rules. */
struct place {
	uint8_t family;
	const char *table;
	const char *chain;
	enum kind kind;
	uint32_t policy; /* the chain's policy; host chains only */
};

static const struct place places[] = {
	{NFPROTO_IPV4, "filter", "DOCKER-USER", KIND_FILTER}, /* iptables-nft, all versions */
	{NFPROTO_IPV4, "raw", "PREROUTING", KIND_RAW},        /* iptables-nft, 28 and later */
	{NFPROTO_IPV4, "docker-bridges", "filter-FORWARD", KIND_FILTER}, /* nftables backend, 29 */
	{NFPROTO_IPV4, "docker-bridges", "raw-PREROUTING", KIND_RAW},
	{NFPROTO_IPV4, "nat", "POSTROUTING", KIND_NAT},       /* netavark's iptables backend */
	{NFPROTO_IPV6, "filter", "DOCKER-USER", KIND_FILTER}, /* Docker 27 and later */
	{NFPROTO_IPV6, "raw", "PREROUTING", KIND_RAW},
	{NFPROTO_IPV6, "docker-bridges", "filter-FORWARD", KIND_FILTER},
	{NFPROTO_IPV6, "docker-bridges", "raw-PREROUTING", KIND_RAW},
	{NFPROTO_IPV6, "nat", "POSTROUTING", KIND_NAT},
	{NFPROTO_INET, "netavark", "POSTROUTING", KIND_NAT}, /* netavark's nftables backend */
};

static const struct jaco_netmatch *foreign_pool(const struct foreign_want *want,
						const struct rules_family *family)
{
	return family == &rules_ipv4 ? &want->pool : &want->pool6;
}

static void foreign_match_pool(struct ruleset_rule *rule, const struct rules_family *family,
			       uint8_t offset, const struct jaco_netmatch *pool)
{
	size_t skip = sizeof(pool->ip.b) - family->bytes;

	rules_add_address(rule, family, offset, 0, (uint8_t)(pool->bits - skip * 8));
	memcpy(ruleset_add_expr(rule, RULESET_CMP, 0, family->bytes)->data, pool->ip.b + skip,
	       family->bytes);
}

static void foreign_end_rule(struct ruleset_rule *rule, const char *comment)
{
	ruleset_add_expr(rule, RULESET_COUNTER, 0, 0);
	ruleset_add_expr(rule, RULESET_VERDICT, NF_ACCEPT, 0);
	(void)jaco_str_copy(rule->comment, sizeof(rule->comment), comment);
}

/* Encoded as iptables-nft encodes -i/-o and -s/-d.  In an inet table, an IPv6 rule must match the
 * family too, or it would compare the payload of IPv4 packets. */
static void foreign_make_mesh_rule(struct ruleset_rule *rule, enum rule_type rule_type,
				   uint8_t table_family, const struct rules_family *family,
				   const struct foreign_want *want)
{
	char name[IFNAMSIZ] = "";

	memcpy(name, want->mesh, strnlen(want->mesh, IFNAMSIZ - 1));
	if (table_family == NFPROTO_INET && family == &rules_ipv6)
		ruleset_add_match(rule, RULESET_META, NFT_META_NFPROTO, &family->protocol, 1);
	ruleset_add_match(rule, RULESET_META,
			  rule_type == FROM_MESH ? NFT_META_IIFNAME : NFT_META_OIFNAME, name,
			  IFNAMSIZ);
	foreign_match_pool(rule, family,
			   rule_type == FROM_MESH ? family->destination : family->source,
			   foreign_pool(want, family));
	foreign_end_rule(rule, FOREIGN_MESH);
}

/* -i jaco-+ -o jaco-+.  Raw prerouting has no output interface yet, and iptables allows no input
 * interface in postrouting. */
static void foreign_make_bridges_rule(struct ruleset_rule *rule, const struct place *place,
				      const struct rules_family *family,
				      const struct foreign_want *want)
{
	if (place->family == NFPROTO_INET)
		ruleset_add_match(rule, RULESET_META, NFT_META_NFPROTO, &family->protocol, 1);
	if (place->kind != KIND_NAT)
		ruleset_add_match(rule, RULESET_META, NFT_META_IIFNAME, BRIDGES, strlen(BRIDGES));
	if (place->kind != KIND_RAW)
		ruleset_add_match(rule, RULESET_META, NFT_META_OIFNAME, BRIDGES, strlen(BRIDGES));
	if (place->kind == KIND_RAW || place->kind == KIND_NAT)
		foreign_match_pool(rule, family,
				   place->kind == KIND_RAW ? family->destination : family->source,
				   foreign_pool(want, family));
	foreign_end_rule(rule, FOREIGN_BRIDGES);
}

/* -i jaco-+ -d <pool> -p udp --dport 53; table inet also sees IPv6, whose header differs. */
static void foreign_make_dns_rule(struct ruleset_rule *rule, enum rule_type rule_type,
				  uint8_t family, const struct foreign_want *want)
{
	uint8_t protocol = rule_type == DNS_UDP ? IPPROTO_UDP : IPPROTO_TCP, ipv4 = NFPROTO_IPV4;
	uint16_t port = htons(DNS_PORT);

	if (family == NFPROTO_INET)
		ruleset_add_match(rule, RULESET_META, NFT_META_NFPROTO, &ipv4, 1);
	ruleset_add_match(rule, RULESET_META, NFT_META_IIFNAME, BRIDGES, strlen(BRIDGES));
	foreign_match_pool(rule, &rules_ipv4, rules_ipv4.destination, &want->pool);
	ruleset_add_match(rule, RULESET_META, NFT_META_L4PROTO, &protocol, 1);
	ruleset_add_match(rule, RULESET_TRANSPORT, PORT_OFFSET, &port, sizeof(port));
	foreign_end_rule(rule, FOREIGN_NAMES);
}

static bool foreign_is_jaco_rule(const struct ruleset_rule *rule)
{
	return jaco_str_eq(rule->comment, FOREIGN_MESH) ||
	       jaco_str_eq(rule->comment, FOREIGN_NAMES) ||
	       jaco_str_eq(rule->comment, FOREIGN_BRIDGES);
}

static bool foreign_rule_eq(const struct ruleset_rule *a, const struct ruleset_rule *b)
{
	if (a->n_exprs != b->n_exprs)
		return false;
	for (size_t i = 0; i < a->n_exprs; i++)
		if (a->exprs[i].op != b->exprs[i].op || a->exprs[i].key != b->exprs[i].key ||
		    a->exprs[i].invert != b->exprs[i].invert ||
		    memcmp(a->exprs[i].data, b->exprs[i].data, sizeof(a->exprs[i].data)) != 0)
			return false;
	return true;
}

static const struct rules_family *foreign_pool_family(const struct jaco_netmatch *pool)
{
	return jaco_netmatch_ip_is_v4(&pool->ip) ? &rules_ipv4 : &rules_ipv6;
}

/* Does @rule match the address at @offset against a value inside @pool?  iptables-nft loads and
 * compares only as many bytes as the prefix has. */
static bool foreign_matches_pool(const struct ruleset_rule *rule, uint32_t offset,
				 const struct jaco_netmatch *pool)
{
	size_t bytes = foreign_pool_family(pool)->bytes;
	bool is_loaded = false, is_inside = false;
	struct jaco_netmatch_ip address = pool->ip;

	for (size_t i = 0; i < rule->n_exprs; i++) {
		const struct ruleset_expr *expr = &rule->exprs[i];

		if (expr->op == RULESET_CMP && is_loaded && expr->len <= bytes && !expr->invert) {
			/* bytes beyond the prefix are zero */
			memcpy(address.b + sizeof(address.b) - bytes, expr->data, bytes);
			is_inside = jaco_netmatch_contains(pool, &address);
		}
		if (expr->op != RULESET_MASK)
			is_loaded = expr->op == RULESET_PAYLOAD && expr->key == offset &&
				    expr->len <= bytes;
	}
	return is_inside;
}

/* The final verdict of @rule, or -1 if it ends otherwise, for example in a jump. */
static int64_t foreign_verdict(const struct ruleset_rule *rule)
{
	const struct ruleset_expr *last = rule->n_exprs ? &rule->exprs[rule->n_exprs - 1] : NULL;

	return last && last->op == RULESET_VERDICT && !*last->set ? (int64_t)last->key : -1;
}

bool foreign_may_drop(const struct ruleset_chain *chain)
{
	if (chain->policy == NF_DROP)
		return true;
	for (size_t i = 0; i < chain->n_rules; i++)
		if (!foreign_is_jaco_rule(&chain->rules[i]) &&
		    foreign_verdict(&chain->rules[i]) != NF_ACCEPT)
			return true;
	return false;
}

bool foreign_drops_ours(const struct ruleset_chain *chain, const struct jaco_netmatch *pool)
{
	for (size_t i = 0; i < chain->n_rules; i++)
		if (!foreign_is_jaco_rule(&chain->rules[i]) &&
		    foreign_verdict(&chain->rules[i]) == NF_DROP &&
		    foreign_matches_pool(&chain->rules[i], foreign_pool_family(pool)->destination,
					 pool))
			return true;
	return false;
}

bool foreign_translates_ours(const struct ruleset_chain *chain, const struct jaco_netmatch *pool)
{
	for (size_t i = 0; i < chain->n_rules; i++)
		if (!foreign_is_jaco_rule(&chain->rules[i]) &&
		    foreign_verdict(&chain->rules[i]) < 0 &&
		    foreign_matches_pool(&chain->rules[i], foreign_pool_family(pool)->source, pool))
			return true;
	return false;
}

static bool foreign_jumps_to(const struct ruleset_chain *chain, const char *target)
{
	for (size_t i = 0; i < chain->n_rules; i++)
		for (size_t k = 0; k < chain->rules[i].n_exprs; k++)
			if (chain->rules[i].exprs[k].op == RULESET_VERDICT &&
			    jaco_str_eq(chain->rules[i].exprs[k].set, target))
				return true;
	return false;
}

/* Docker's iptables backend accepts the frames within each bridge, behind one of these jumps.
 * A switch to its nftables backend removes them, and leaves the jump to DOCKER-USER. */
static bool foreign_has_docker_rules(const struct ruleset_chain *chain)
{
	return foreign_jumps_to(chain, "DOCKER-FORWARD") ||
	       foreign_jumps_to(chain, "DOCKER-ISOLATION-STAGE-1");
}

static bool foreign_needs_rule(const struct place *place, enum rule_type rule_type,
			       const struct ruleset_chain *chain, const struct jaco_netmatch *pool)
{
	bool is_forwarded = rule_type != DNS_UDP && rule_type != DNS_TCP;

	switch (place->kind) {
	case KIND_FILTER:
		return is_forwarded;
	case KIND_RAW:
		return is_forwarded && rule_type != TO_MESH && foreign_drops_ours(chain, pool);
	case KIND_NAT:
		return is_forwarded && rule_type != FROM_MESH &&
		       foreign_translates_ours(chain, pool);
	case KIND_INPUT:
		return !is_forwarded && foreign_pool_family(pool) == &rules_ipv4 &&
		       foreign_may_drop(chain);
	case KIND_FORWARD:
		/* Docker puts the jump to DOCKER-USER first, so our rules there apply */
		return is_forwarded && foreign_may_drop(chain) &&
		       (!foreign_jumps_to(chain, "DOCKER-USER") ||
			(rule_type == BETWEEN_BRIDGES && !foreign_has_docker_rules(chain)));
	}
	JACO_UNREACHABLE();
}

/* Build the rules that @chain needs.  Returns their number. */
static size_t foreign_make_rules(struct ruleset_rule rules[static RULES_MAX],
				 const struct place *place, const struct ruleset_chain *chain,
				 const struct foreign_want *want)
{
	static const struct rules_family *const families[] = {&rules_ipv4, &rules_ipv6};
	size_t n = 0;

	for (size_t f = 0; want->mesh && f < JACO_ARRAY_SIZE(families); f++) {
		const struct jaco_netmatch *pool = foreign_pool(want, families[f]);

		if (!pool->bits ||
		    (place->family != families[f]->protocol && place->family != NFPROTO_INET))
			continue;
		for (int i = 0; i < N_RULE_TYPES; i++) {
			if ((i == BETWEEN_BRIDGES && !want->crosses_bridges &&
			     place->kind != KIND_FORWARD) ||
			    !foreign_needs_rule(place, i, chain, pool))
				continue;
			JACO_ASSERT(n < RULES_MAX);
			if (place->kind == KIND_INPUT)
				foreign_make_dns_rule(&rules[n++], i, place->family, want);
			else if (i == BETWEEN_BRIDGES)
				foreign_make_bridges_rule(&rules[n++], place, families[f], want);
			else
				foreign_make_mesh_rule(&rules[n++], i, place->family, families[f],
						       want);
		}
	}
	return n;
}

/* Add the changes that @chain needs to @batch. */
static void foreign_plan_chain(struct batch *batch, const struct place *place,
			       const struct ruleset_chain *chain, const struct foreign_want *want)
{
	struct ruleset_rule rules[RULES_MAX] = {0};
	bool is_present[RULES_MAX] = {false}, is_behind = false;
	size_t n = foreign_make_rules(rules, place, chain, want);

	for (size_t i = 0; i < chain->n_rules; i++) {
		bool keep = false;

		if (!foreign_is_jaco_rule(&chain->rules[i])) {
			/* our rules must come first, or the host may drop the packet before them */
			is_behind |= place->kind == KIND_INPUT || place->kind == KIND_FORWARD;
			continue;
		}
		for (size_t k = 0; k < n && !keep && !is_behind; k++)
			if (!is_present[k] && foreign_rule_eq(&chain->rules[i], &rules[k]))
				keep = is_present[k] = true;
		if (!keep)
			batch_add_rule_removal(batch, place->family, place->table, place->chain,
					       chain->rules[i].handle);
	}
	for (size_t i = 0; i < n; i++)
		if (!is_present[i])
			batch_add_rule(batch, place->family, place->table, place->chain, &rules[i]);
}

static int foreign_sync_chain(struct jaco_netlink *nl, const struct place *place,
			      const struct foreign_want *want, unsigned *changed,
			      struct jaco_err *err)
{
	struct ruleset_chain chain = {.rules = NULL};
	jaco_auto(batch) struct batch batch = BATCH_INIT;
	bool exists = false;
	int rc;

	if (!jaco_str_copy(chain.name, sizeof(chain.name), place->chain))
		return 0; /* name too long for any engine or firewall we know */
	chain.policy = place->policy;
	rc = readback_chain(nl, place->family, place->table, &chain, &exists, err);
	if (rc == 0 && exists) {
		batch_begin(&batch, nl);
		foreign_plan_chain(&batch, place, &chain, want);
	}
	jaco_free(chain.rules);
	if (rc < 0 || batch.n_messages == 0)
		return rc;
	*changed += (unsigned)batch.n_messages;
	return batch_send(&batch, nl, err);
}

static bool foreign_is_engine_chain(const struct readback_base *base)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(places); i++)
		if (places[i].family == base->family && jaco_str_eq(places[i].table, base->table) &&
		    jaco_str_eq(places[i].chain, base->chain))
			return true;
	return false;
}

/* Sync our rules in the host's own input or forward base chains, whichever tool created them. */
static int foreign_sync_host_chains(struct jaco_netlink *nl, uint32_t hook,
				    const struct foreign_want *want, unsigned *changed,
				    struct jaco_err *err)
{
	struct readback_base bases[BASES_MAX];
	struct jaco_err failed = JACO_ERR_INIT;
	size_t n = 0;
	int rc = 0;

	if (readback_bases(nl, hook == NF_INET_FORWARD ? NFPROTO_UNSPEC : NFPROTO_IPV4, hook, bases,
			   BASES_MAX, &n, err) < 0)
		return jaco_err_wrap(err, "the host's filters");
	for (size_t i = 0; i < n; i++) {
		struct place place = {.family = bases[i].family,
				      .table = bases[i].table,
				      .chain = bases[i].chain,
				      .kind = hook == NF_INET_FORWARD ? KIND_FORWARD : KIND_INPUT,
				      .policy = bases[i].policy};

		/* if one chain is refused, continue with the others */
		if (foreign_is_engine_chain(&bases[i]) ||
		    foreign_sync_chain(nl, &place, want, changed, &failed) >= 0)
			continue;
		if (rc == 0) {
			*err = failed;
			jaco_err_detail(err, "table", "%s", place.table);
			rc = jaco_err_wrap(err, "chain %s %s", place.table, place.chain);
		}
	}
	return rc;
}

int foreign_assert(struct jaco_netlink *nl, const struct foreign_want *want, unsigned *out_changed,
		   struct jaco_err *err)
{
	unsigned changed = 0;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(places); i++)
		if (foreign_sync_chain(nl, &places[i], want, &changed, err) < 0)
			return jaco_err_wrap(err, "engine chain %s %s", places[i].table,
					     places[i].chain);
	if (foreign_sync_host_chains(nl, NF_INET_LOCAL_IN, want, &changed, err) < 0 ||
	    foreign_sync_host_chains(nl, NF_INET_FORWARD, want, &changed, err) < 0)
		return -(int)err->code;
	*out_changed = changed;
	return 0;
}
