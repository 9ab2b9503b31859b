/* SPDX-License-Identifier: Apache-2.0
 *
 * ruleset.h - what the table `inet jaco` must hold, as plain data.
 *
 * Pure: no descriptor, clock, log or global.  The rules are constant; everything about scopes is an
 * element of a set, so neither a packet nor a change costs more when there are more scopes.
 * The same structures hold what was read back from the kernel, so
 * that comparing (drift.c), printing (render.c) and asking (eval.c) work on both.
 *
 * A scope is the set of all pairs (source subnet, destination subnet) between which packets may
 * pass on this host: one of the two is always this host's own, because the mesh is direct and
 * nobody relays, so a scope of k hosts costs 2k - 1 pairs and a scope without a subnet here costs
 * nothing.  The members of a shared network keep their own subnets and bridges, and form one scope.
 * Ruled out, measured on nft 1.0.6: carrying a scope number in a register from a map to a set.  The
 * kernel takes it, but `nft list ruleset` then aborts (netlink_parse_concat_expr: consumed > 0).
 *
 * A container in several networks has one default route, so what it sends to another node's subnet
 * of its second network carries its address of the first, and what it answers there enters by the
 * bridge of the first.  Where such containers live, `homes` lets the answers in, `reach` lets the
 * questions pass, `reach_as` gives them the right source and `reach_back` lets their answers
 * return; nothing of it is visible on another node.  The same holds for the subnets of other
 * members of a shared network on this host.
 *
 * Look-ups use addresses masked to a prefix length.  Each length in use has its own sets, because a
 * masked address without its length is ambiguous: 10.0.1.5 masked to /23 is 10.0.0.0, the key of
 * another scope's /24.
 *
 * IPv6 has the same rules with sets of its own, whose names end in 6; they exist only while some
 * subnet has IPv6.  Ruled out: the last 32 bits of an IPv6 address in the IPv4 sets.  The kernel
 * takes that, but nft 1.0.6 refuses to load what it printed itself, and with it the whole
 * /etc/nftables.conf. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/base/limits.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/netmatch.h"

#define RULESET_TABLE        "jaco"
#define RULESET_TYPE_IPV4    7 /* datatype numbers of nft(8); the kernel only stores them */
#define RULESET_TYPE_IPV6    8
#define RULESET_TYPE_IFACE   41
#define RULESET_TYPE_BITS    6   /* of each field in the type of a concatenation */
#define RULESET_NAME_BYTES   32  /* ours are short; a longer foreign name is cut when read back */
#define RULESET_COMMENT_MAX  240 /* kernel: 256 bytes of user data with its headers */
#define RULESET_EXPRS_MAX    48  /* three per prefix length and a few */
#define RULESET_KEY_MAX      32  /* interface name and address, or two addresses */
#define RULESET_REGS         16  /* 32-bit registers, NFT_REG32_00 to NFT_REG32_15 */
#define RULESET_LENGTHS_MAX  9   /* prefix lengths in use at once: ipam_prefix is 20 to 28 */
#define RULESET_SUBNETS_MAX  65536
#define RULESET_SIZE_MIN     1024 /* declared size of a hash set: growing it replaces the table */

/* One subnet of the cluster. */
struct ruleset_subnet {
	struct jaco_cidr cidr;
	const char *deployment; /* with @network: its scope */
	const char *network;
	const char *host;
	const char *bridge; /* this host's bridge; NULL for other hosts' subnets */
	bool is_internal;   /* network with `internal: true` */
	struct jaco_netmatch cidr6; /* bits 0: it has IPv4 only */
	const char *shared; /* its scope instead: a shared network; NULL: it is private */
};

/* A container of this host with addresses in more than one network. */
struct ruleset_home {
	struct jaco_netmatch_ip addresses[2 * JACO_NETWORKS_PER_SERVICE]; /* both families */
	size_t n;
};

/* New connections of containers to @from go to @to; both are of one family. */
struct ruleset_redirect {
	struct jaco_netmatch_ip from, to;
};

struct ruleset_input {
	struct jaco_cidr pool;                /* ipam_pool */
	struct jaco_netmatch pool6;           /* the same in IPv6; bits 0: no subnet has it */
	uint8_t prefix;                       /* ipam_prefix */
	const struct ruleset_subnet *subnets; /* any order */
	size_t n_subnets;
	const uint32_t *nodes; /* mesh addresses of members that lie inside the pool, or NULL */
	size_t n_nodes;
	struct jaco_netmatch nodes6; /* the network of their management addresses; bits 0: none */
	const struct ruleset_home *homes;
	size_t n_homes;
	const struct ruleset_redirect *redirects; /* remembered addresses */
	size_t n_redirects;
	const char *mesh; /* interface to the other nodes, or NULL */
};

/* What an expression of a rule does; registers are numbered by 32-bit words, 0 to 15. */
enum ruleset_op {
	RULESET_META,       /* reg <- meta @key, @len bytes */
	RULESET_PAYLOAD,    /* reg <- @len bytes of the network header at offset @key */
	RULESET_CT_STATE,   /* reg <- conntrack state bits */
	RULESET_CT_DIR,     /* reg <- IP_CT_DIR_*, one byte; end of rule without a connection */
	RULESET_MASK,       /* dreg <- reg & @data, @len bytes */
	RULESET_CMP,        /* end of rule unless reg equals (@invert: differs from) @data */
	RULESET_LOOKUP,     /* end of rule unless reg's key is (@invert: is not) in @set */
	RULESET_MAP,        /* dreg <- what @set has for reg's key; end of rule when it has not */
	RULESET_TRANSPORT,  /* reg <- @len bytes of the transport header at offset @key */
	RULESET_PATH_MSS,   /* reg <- largest TCP segment of the route's MTU */
	RULESET_SWAP16,     /* reg <- 16 bits in network order */
	RULESET_SET_MSS,    /* the TCP option becomes reg, if that is smaller (the kernel looks) */
	RULESET_TRACE,      /* the kernel reports the packet's path, unless reg is 0 (trace.h) */
	RULESET_COUNTER,    /* counts; the values are not compared */
	RULESET_VERDICT,    /* @key is NF_ACCEPT or NF_DROP */
	RULESET_SNAT,       /* source becomes reg, an address of @len bytes */
	RULESET_DNAT,       /* the same for the destination */
	RULESET_MASQUERADE, /* source becomes the outgoing interface's address */
	RULESET_OTHER,      /* read back, and nothing of ours; @set names it */
};

struct ruleset_expr {
	enum ruleset_op op;
	uint8_t reg;
	uint8_t dreg;
	uint8_t len;
	bool invert;
	uint32_t key;
	uint8_t data[16]; /* network order, as in the packet */
	char set[RULESET_NAME_BYTES]; /* of a foreign verdict: the chain it leads to */
	uint64_t packets; /* RULESET_COUNTER, read back */
};

struct ruleset_rule {
	struct ruleset_expr exprs[RULESET_EXPRS_MAX];
	size_t n_exprs;
	char comment[RULESET_COMMENT_MAX + 1];
	uint64_t handle; /* read back */
};

struct ruleset_chain {
	char name[RULESET_NAME_BYTES];
	char type[RULESET_NAME_BYTES]; /* "filter" or "nat"; "" when not a base chain */
	uint32_t hook;                 /* NF_INET_* */
	int32_t priority;
	uint32_t policy; /* NF_ACCEPT or NF_DROP */
	struct ruleset_rule *rules;
	size_t n_rules;
	size_t cap;
};

struct ruleset_elem {
	uint8_t key[RULESET_KEY_MAX]; /* network order; unused bytes zero */
	uint8_t data[16];             /* maps: an address, in network order */
	bool is_end;                  /* interval sets: first address after the interval */
	const char *comment;          /* NULL or text of the ruleset's arena */
};

struct ruleset_set {
	char name[RULESET_NAME_BYTES];
	uint32_t key_type; /* nft datatype numbers, for `nft list` only */
	uint8_t key_bytes;
	uint8_t field_bytes[2]; /* of a concatenated key; 0, 0 otherwise */
	bool is_interval;
	bool is_map;   /* of addresses, as long as the key's last field */
	uint32_t size; /* declared; 0 = none */
	struct ruleset_elem *elems; /* sorted by key, ends before starts */
	size_t n_elems;
	size_t cap;
};

/* Of one family, IPv4 in its mapped form; bits 0: @subnet does not have it. */
struct jaco_netmatch ruleset_net(const struct ruleset_subnet *subnet, bool is_v4);

/* Owns everything it points at.  Sets and chains stand in the order they are created. */
struct ruleset {
	struct ruleset_set *sets;
	size_t n_sets;
	size_t sets_cap;
	struct ruleset_chain *chains;
	size_t n_chains;
	size_t chains_cap;
	uint32_t table_flags; /* NFT_TABLE_F_*, read back; ours has none */
	struct jaco_arena arena;
};

#define RULESET_INIT ((struct ruleset){.sets = NULL})

void ruleset_fini(struct ruleset *ruleset);
#define ruleset_cleanup ruleset_fini

/* NULL when there is none.  Borrowed. */
struct ruleset_set *ruleset_find_set(const struct ruleset *ruleset, const char *name);
struct ruleset_chain *ruleset_find_chain(const struct ruleset *ruleset, const char *name);

/* Of a map's data: the length of the key's last field, and nft(8)'s number for such addresses. */
uint8_t ruleset_data_bytes(const struct ruleset_set *map);
uint32_t ruleset_data_type(const struct ruleset_set *map);

/* Append; the result is borrowed and valid until the next append of its kind. */
struct ruleset_set *ruleset_add_set(struct ruleset *ruleset, const char *name);
struct ruleset_chain *ruleset_add_chain(struct ruleset *ruleset, const char *name);
struct ruleset_rule *ruleset_add_rule(struct ruleset_chain *chain);
struct ruleset_elem *ruleset_add_elem(struct ruleset_set *set);

/* A base chain that accepts what no rule drops. */
struct ruleset_chain *ruleset_add_base(struct ruleset *ruleset, const char *name, const char *type,
				       uint32_t hook, int32_t priority);

/* Append an expression of @op with @key and @len; and one that compares what it loads with the @n
 * bytes at @data. */
struct ruleset_expr *ruleset_add_expr(struct ruleset_rule *rule, enum ruleset_op op, uint32_t key,
				      uint8_t len);
void ruleset_add_match(struct ruleset_rule *rule, enum ruleset_op op, uint32_t key,
		       const void *data, uint8_t n);

/* What the counters of @rule have seen, read back. */
uint64_t ruleset_packets(const struct ruleset_rule *rule);

/* Sort the elements as the comparison expects; needed after a read-back only. */
void ruleset_sort_elems(struct ruleset_set *set);
int ruleset_elem_cmp(const struct ruleset_elem *a, const struct ruleset_elem *b);

/* NULL when absent.  The set must be sorted. */
const struct ruleset_elem *ruleset_find_elem(const struct ruleset_set *set, const uint8_t *key,
					     size_t key_bytes);
