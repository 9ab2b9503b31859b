/* SPDX-License-Identifier: Apache-2.0
 *
 * build.c - builds the sets of `table inet jaco` from the cluster's subnets.
 *
 * `pool` is the whole ipam_pool, not just the known subnets.  A subnet that another node claimed a
 * moment ago is unknown here, and its packets must be dropped rather than pass as external traffic.
 *
 * IPv4 and IPv6 get the same sets, each filled from the subnets that have that family. */
#include "daemons/fwd-nft/rules/build.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/fwd-nft/rules/rules.h"
#include "libjaco/base/assert.h"
#include "libjaco/model/ip6.h"

/* The subnets grouped by scope (one network of one deployment, or a shared network). */
struct scopes {
	uint32_t *of;  /* scope of each subnet, by input index */
	size_t *start; /* first index of each scope in @members; n + 1 entries */
	const struct ruleset_subnet **members; /* by scope, then by address */
	size_t n;
};

/* The build state of one address family. */
struct family_state {
	struct ruleset *ruleset;
	const struct ruleset_input *input;
	struct jaco_netmatch pool;
	struct rules_lengths lengths;
	const struct ruleset_subnet **sorted; /* subnets with this family, by address */
	size_t n;
	const struct scopes *scopes;
};

/* ---- addresses ---- */

static struct jaco_netmatch build_subnet_net(const struct family_state *fam,
					     const struct ruleset_subnet *subnet)
{
	return ruleset_net(subnet, fam->lengths.family == &rules_ipv4);
}

static int build_net_cmp(const struct jaco_netmatch *a, const struct jaco_netmatch *b)
{
	int order = memcmp(a->ip.b, b->ip.b, sizeof(a->ip.b));

	return order ? order : a->bits - b->bits;
}

/* The prefix length of @subnet in this family; 0 if it has no such address. */
static uint8_t build_prefix_len(const struct family_state *fam, const struct ruleset_subnet *subnet)
{
	return fam->lengths.family == &rules_ipv6 ? subnet->cidr6.bits : subnet->cidr.bits;
}

/* Write @ip in network byte order.  Returns the position of the key's next field. */
static uint8_t *build_put_ip(const struct family_state *fam, uint8_t *out,
			     const struct jaco_netmatch_ip *ip)
{
	size_t n = fam->lengths.family->bytes;

	memcpy(out, ip->b + sizeof(ip->b) - n, n);
	return out + n;
}

static uint8_t *build_put_subnet(const struct family_state *fam, uint8_t *out,
				 const struct ruleset_subnet *subnet)
{
	uint32_t address = htonl(subnet->cidr.addr);

	if (fam->lengths.family == &rules_ipv6)
		return build_put_ip(fam, out, &subnet->cidr6.ip);
	memcpy(out, &address, sizeof(address)); /* hot path of a large build */
	return out + sizeof(address);
}

/* ---- sets ---- */

enum shape { PAIR, PORT, ADDRESS, BRIDGE };

static struct ruleset_set *build_add_set(const struct family_state *fam, const char *name,
					 enum shape shape)
{
	struct ruleset_set *set = ruleset_add_set(fam->ruleset, name);
	uint8_t type = fam->lengths.family->type, bytes = fam->lengths.family->bytes;
	bool has_bridge = shape == PORT || shape == BRIDGE;

	set->key_type = has_bridge ? RULESET_TYPE_IFACE : type;
	set->key_bytes = has_bridge ? IFNAMSIZ : bytes;
	if (shape == ADDRESS || shape == BRIDGE)
		return set;
	set->key_type = set->key_type << RULESET_TYPE_BITS | type;
	set->field_bytes[0] = set->key_bytes;
	set->field_bytes[1] = bytes;
	set->key_bytes = (uint8_t)(set->key_bytes + bytes);
	return set;
}

/* Add the set @stem for the @i-th prefix length, for example "reach6_64". */
static struct ruleset_set *build_add_length_set(const struct family_state *fam, const char *stem,
						size_t i, enum shape shape)
{
	char name[RULESET_NAME_BYTES];

	rules_set_name(name, stem, &fam->lengths, i);
	return build_add_set(fam, name, shape);
}

static struct ruleset_set *build_find_length_set(const struct family_state *fam, const char *stem,
						 size_t i)
{
	char name[RULESET_NAME_BYTES];

	rules_set_name(name, stem, &fam->lengths, i);
	return ruleset_find_set(fam->ruleset, name);
}

static size_t build_length_index(const struct rules_lengths *lengths, uint8_t bits)
{
	size_t i = 0;

	while (i < lengths->n && lengths->bits[i] != bits)
		i++;
	JACO_ASSERT(i < lengths->n); /* build_find_lengths() saw every subnet */
	return i;
}

/* "<deployment>/<network>@<host>"; formatting it with printf was a third of a large build. */
static const char *build_subnet_name(struct jaco_arena *arena, const struct ruleset_subnet *subnet)
{
	size_t d = strlen(subnet->deployment), n = strlen(subnet->network);
	size_t h = strlen(subnet->host);
	char *text = jaco_arena_alloc(arena, d + n + h + 3), *at = text;

	memcpy(at, subnet->deployment, d);
	at += d;
	*at++ = '/';
	memcpy(at, subnet->network, n);
	at += n;
	*at++ = '@';
	memcpy(at, subnet->host, h);
	return text;
}

/* Add the pair to the set for its two prefix lengths.  These sets start at index @first, in the
 * order of add_same_scope().  The element's comment names the source subnet. */
static void build_add_pair(const struct family_state *fam, size_t first,
			   const struct ruleset_subnet *from, const struct ruleset_subnet *to)
{
	size_t s = build_length_index(&fam->lengths, build_prefix_len(fam, from));
	size_t d = build_length_index(&fam->lengths, build_prefix_len(fam, to));
	struct ruleset_elem *elem =
		ruleset_add_elem(&fam->ruleset->sets[first + s * fam->lengths.n + d]);

	build_put_subnet(fam, build_put_subnet(fam, elem->key, from), to);
	if (from == to || !from->bridge)
		elem->comment = build_subnet_name(&fam->ruleset->arena, from);
}

static int build_scope_cmp(const struct ruleset_subnet *a, const struct ruleset_subnet *b)
{
	int order;

	if (a->shared || b->shared)
		return a->shared && b->shared ? strcmp(a->shared, b->shared) : a->shared ? 1 : -1;
	order = strcmp(a->deployment, b->deployment);
	return order ? order : strcmp(a->network, b->network);
}

static int build_by_scope(const void *a, const void *b)
{
	const struct ruleset_subnet *const *x = a, *const *y = b;

	return build_scope_cmp(*x, *y);
}

static void build_number_scopes(struct scopes *scopes, const struct ruleset_input *input,
				struct jaco_arena *arena)
{
	size_t n = input->n_subnets;
	const struct ruleset_subnet **ordered = jaco_arena_alloc_n(arena, n + 1, sizeof(*ordered));
	bool is_sorted = true;

	for (size_t i = 0; i < n; i++) {
		ordered[i] = &input->subnets[i];
		/* a view is already sorted by deployment, network and host */
		is_sorted =
			is_sorted && (i == 0 || build_scope_cmp(ordered[i - 1], ordered[i]) <= 0);
	}
	if (!is_sorted)
		qsort(ordered, n, sizeof(*ordered), build_by_scope);
	scopes->of = jaco_arena_alloc_n(arena, n + 1, sizeof(*scopes->of));
	scopes->start = jaco_arena_alloc_n(arena, n + 2, sizeof(*scopes->start));
	for (size_t i = 0; i < n; i++) {
		if (i == 0 || build_scope_cmp(ordered[i - 1], ordered[i]) != 0)
			scopes->start[scopes->n++] = i;
		scopes->of[ordered[i] - input->subnets] = (uint32_t)scopes->n - 1;
	}
	scopes->start[scopes->n] = n;
}

static void build_group_members(struct scopes *scopes, const struct ruleset_input *input,
				const struct ruleset_subnet *const *sorted,
				struct jaco_arena *arena)
{
	size_t *fill = jaco_arena_alloc_n(arena, scopes->n + 1, sizeof(*fill));

	scopes->members = jaco_arena_alloc_n(arena, input->n_subnets + 1, sizeof(*scopes->members));
	for (size_t i = 0; i < input->n_subnets; i++) {
		uint32_t scope = scopes->of[sorted[i] - input->subnets];

		scopes->members[scopes->start[scope] + fill[scope]++] = sorted[i];
	}
}

/* Iterating over sources, then destinations, in address order yields sorted sets.  Only IPv6 needs
 * a sort, because subnets from a compose file may be out of order. */
static void build_scopes(const struct family_state *fam)
{
	const struct rules_lengths *lengths = &fam->lengths;
	const struct scopes *scopes = fam->scopes;
	size_t first = fam->ruleset->n_sets;
	char name[RULESET_NAME_BYTES];

	for (size_t s = 0; s < lengths->n; s++) {
		for (size_t d = 0; d < lengths->n; d++) {
			rules_pair_name(name, lengths, s, d);
			build_add_set(fam, name, PAIR);
		}
	}
	for (size_t i = 0; i < fam->n; i++) {
		const struct ruleset_subnet *from = fam->sorted[i];
		uint32_t scope = scopes->of[from - fam->input->subnets];

		for (size_t k = scopes->start[scope]; k < scopes->start[scope + 1]; k++) {
			const struct ruleset_subnet *to = scopes->members[k];

			if ((from->bridge || to->bridge) && build_prefix_len(fam, to))
				build_add_pair(fam, first, from, to);
		}
	}
	for (size_t i = first; i < fam->ruleset->n_sets && lengths->family == &rules_ipv6; i++)
		ruleset_sort_elems(&fam->ruleset->sets[i]);
}

/* Build the sets for the @i-th prefix length: this host's bridges and its internal networks. */
static void build_length_sets(const struct family_state *fam, size_t i)
{
	struct ruleset_set *port, *internal;

	build_add_length_set(fam, "port", i, PORT);
	internal = build_add_length_set(fam, "internal", i, ADDRESS);
	port = internal - 1;
	for (size_t k = 0; k < fam->input->n_subnets; k++) {
		const struct ruleset_subnet *subnet = &fam->input->subnets[k];
		struct ruleset_elem *elem;

		/* packets from remote containers are filtered on their own host */
		if (build_prefix_len(fam, subnet) != fam->lengths.bits[i] || !subnet->bridge)
			continue;
		elem = ruleset_add_elem(port);
		memcpy(elem->key, subnet->bridge, strlen(subnet->bridge));
		build_put_subnet(fam, elem->key + IFNAMSIZ, subnet);
		if (subnet->is_internal)
			build_put_subnet(fam, ruleset_add_elem(internal)->key, subnet);
	}
	ruleset_sort_elems(port);
	ruleset_sort_elems(internal);
}

/* Advance the network address in @key past the end of its /@bits.  Returns false on overflow. */
static bool build_interval_end(uint8_t *key, size_t n, uint8_t bits)
{
	size_t i = bits ? (bits - 1u) / 8 : 0;
	unsigned sum = key[i] + (bits ? 1u << (7 - (bits - 1) % 8) : 256u);

	key[i] = (uint8_t)sum;
	while (sum > 0xff && i > 0) {
		sum = key[--i] + 1u;
		key[i] = (uint8_t)sum;
	}
	return sum <= 0xff;
}

/* Append @net, which must not start before any interval in @set. */
static void build_add_interval(const struct family_state *fam, struct ruleset_set *set,
			       const struct jaco_netmatch *net)
{
	uint8_t bytes = fam->lengths.family->bytes;
	struct ruleset_elem start = {.is_end = false}, end;
	const struct ruleset_elem *last = set->n_elems ? &set->elems[set->n_elems - 1] : NULL;
	bool has_end;

	build_put_ip(fam, start.key, &net->ip);
	end = start;
	has_end = build_interval_end(end.key, bytes, (uint8_t)(net->bits - (128 - bytes * 8)));
	end.is_end = true;
	if (last && (!last->is_end || memcmp(last->key, start.key, bytes) > 0))
		return; /* inside the previous interval */
	if (last && memcmp(last->key, start.key, bytes) == 0)
		set->n_elems--; /* adjacent: extend the previous interval */
	else
		*ruleset_add_elem(set) = start;
	if (has_end)
		*ruleset_add_elem(set) = end;
}

/* Covers ipam_pool, subnets left from an earlier pool, and subnets from compose files. */
static void build_pool(const struct family_state *fam)
{
	struct ruleset_set *set = build_add_length_set(fam, "pool", 0, ADDRESS);
	bool is_placed = false;

	set->is_interval = true;
	for (size_t i = 0; i < fam->n; i++) {
		struct jaco_netmatch net = build_subnet_net(fam, fam->sorted[i]);

		if (jaco_netmatch_contains(&fam->pool, &net.ip))
			continue;
		if (!is_placed && build_net_cmp(&net, &fam->pool) > 0) {
			build_add_interval(fam, set, &fam->pool);
			is_placed = true;
		}
		build_add_interval(fam, set, &net);
	}
	if (!is_placed)
		build_add_interval(fam, set, &fam->pool);
}

/* Sort and remove duplicates, to match what the kernel stores. */
static void build_sort_unique(struct ruleset_set *set)
{
	size_t kept = 0;

	ruleset_sort_elems(set);
	for (size_t i = 0; i < set->n_elems; i++)
		if (kept == 0 || ruleset_elem_cmp(&set->elems[kept - 1], &set->elems[i]) != 0)
			set->elems[kept++] = set->elems[i];
	set->n_elems = kept;
}

/* Build the sets that exist only once: `bridges` serves both families, and `nodes` is IPv4 only. */
static void build_hosts(const struct family_state *ipv4)
{
	struct ruleset_set *set = build_add_set(ipv4, "bridges", BRIDGE);

	/* collect the bridges from the port sets */
	for (size_t i = 0; i < ipv4->lengths.n; i++) {
		const struct ruleset_set *port = build_find_length_set(ipv4, "port", i);

		for (size_t k = 0; k < port->n_elems; k++)
			memcpy(ruleset_add_elem(set)->key, port->elems[k].key, IFNAMSIZ);
	}
	build_sort_unique(set);
	set = build_add_set(ipv4, "nodes", ADDRESS);
	for (size_t i = 0; i < ipv4->input->n_nodes; i++) {
		struct jaco_netmatch_ip ip = jaco_netmatch_ip_of_v4(ipv4->input->nodes[i]);

		build_put_ip(ipv4, ruleset_add_elem(set)->key, &ip);
	}
	build_sort_unique(set);
}

/* The local subnet that contains @address, or NULL. */
static const struct ruleset_subnet *build_find_local_subnet(const struct family_state *fam,
							    const struct jaco_netmatch_ip *address)
{
	size_t low = 0, high = fam->n;
	struct jaco_netmatch net;

	while (low < high) { /* find the last subnet that starts at or before @address */
		size_t middle = low + (high - low) / 2;

		net = build_subnet_net(fam, fam->sorted[middle]);
		if (memcmp(net.ip.b, address->b, sizeof(address->b)) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == 0 || !fam->sorted[low - 1]->bridge)
		return NULL;
	net = build_subnet_net(fam, fam->sorted[low - 1]);
	return jaco_netmatch_contains(&net, address) ? fam->sorted[low - 1] : NULL;
}

/* @own is the container's address in the scope of @remote.  @first is its address on another
 * network, which it may also use as the source. */
static void build_add_reach(const struct family_state *fam, const struct jaco_netmatch_ip *first,
			    const struct jaco_netmatch_ip *own, const struct ruleset_subnet *remote)
{
	size_t i = build_length_index(&fam->lengths, build_prefix_len(fam, remote));
	struct ruleset_elem *elem = ruleset_add_elem(build_find_length_set(fam, "reach", i));

	build_put_subnet(fam, build_put_ip(fam, elem->key, first), remote);
	elem = ruleset_add_elem(build_find_length_set(fam, "reach_back", i));
	build_put_ip(fam, build_put_subnet(fam, elem->key, remote), first);
	/* nft(8) can list a masked field of a map key only if that field comes first */
	elem = ruleset_add_elem(build_find_length_set(fam, "reach_as", i));
	build_put_ip(fam, build_put_subnet(fam, elem->key, remote), first);
	build_put_ip(fam, elem->data, own);
}

/* Is @subnet the target of a redirect from elsewhere?  Clients use their default route then. */
static bool build_is_redirect_target(const struct family_state *fam,
				     const struct ruleset_subnet *subnet)
{
	struct jaco_netmatch net = build_subnet_net(fam, subnet);

	for (size_t i = 0; i < fam->input->n_redirects; i++)
		if (jaco_netmatch_contains(&net, &fam->input->redirects[i].to) &&
		    !jaco_netmatch_contains(&net, &fam->input->redirects[i].from))
			return true;
	return false;
}

static void build_add_multihomed(const struct family_state *fam, const struct ruleset_home *home)
{
	const struct ruleset_subnet *subnets[JACO_ARRAY_SIZE(home->addresses)];
	const struct scopes *scopes = fam->scopes;

	for (size_t i = 0; i < home->n; i++)
		subnets[i] = build_find_local_subnet(fam, &home->addresses[i]);
	for (size_t from = 0; from < home->n; from++) {
		for (size_t own = 0; own < home->n; own++) {
			struct ruleset_elem *elem;
			uint32_t scope;

			if (!subnets[from] || !subnets[own] || subnets[from] == subnets[own])
				continue;
			elem = ruleset_add_elem(build_find_length_set(fam, "homes", 0));
			memcpy(elem->key, subnets[from]->bridge, strlen(subnets[from]->bridge));
			build_put_ip(fam, elem->key + IFNAMSIZ, &home->addresses[own]);
			if (build_is_redirect_target(fam, subnets[own]))
				build_add_reach(fam, &home->addresses[from], &home->addresses[own],
						subnets[own]);
			scope = scopes->of[subnets[own] - fam->input->subnets];
			for (size_t k = scopes->start[scope]; k < scopes->start[scope + 1]; k++)
				if (scopes->members[k] != subnets[own] &&
				    scopes->members[k] != subnets[from] &&
				    build_prefix_len(fam, scopes->members[k]))
					build_add_reach(fam, &home->addresses[from],
							&home->addresses[own], scopes->members[k]);
		}
	}
}

static void build_multihomed(const struct family_state *fam)
{
	size_t first = fam->ruleset->n_sets;

	build_add_length_set(fam, "homes", 0, PORT);
	for (size_t i = 0; i < fam->lengths.n; i++) {
		build_add_length_set(fam, "reach", i, PAIR);
		build_add_length_set(fam, "reach_back", i, PAIR);
		build_add_length_set(fam, "reach_as", i, PAIR)->is_map = true;
	}
	for (size_t i = 0; i < fam->input->n_homes; i++)
		build_add_multihomed(fam, &fam->input->homes[i]);
	for (size_t i = first; i < fam->ruleset->n_sets; i++)
		build_sort_unique(&fam->ruleset->sets[i]);
}

static void build_redirects(const struct family_state *fam)
{
	struct ruleset_set *map = build_add_length_set(fam, "remembered", 0, ADDRESS);

	map->is_map = true;
	for (size_t i = 0; i < fam->input->n_redirects; i++) {
		const struct ruleset_redirect *redirect = &fam->input->redirects[i];
		struct ruleset_elem *elem;

		if (jaco_netmatch_ip_is_v4(&redirect->from) != (fam->lengths.family == &rules_ipv4))
			continue;
		elem = ruleset_add_elem(map);
		build_put_ip(fam, elem->key, &redirect->from);
		build_put_ip(fam, elem->data, &redirect->to);
	}
	build_sort_unique(map);
}

static void build_family_sets(const struct family_state *fam)
{
	build_scopes(fam);
	for (size_t i = 0; i < fam->lengths.n; i++)
		build_length_sets(fam, i);
	build_pool(fam);
	if (fam->lengths.family == &rules_ipv4)
		build_hosts(fam);
	build_multihomed(fam);
	build_redirects(fam);
}

/* Leave room for each set to double, since growing a set means replacing the table.  A declared
 * size also lets the kernel use its fixed-size hash, which is cheaper per packet. */
static void build_declare_sizes(struct ruleset *ruleset, const struct ruleset *at_least)
{
	for (size_t i = 0; i < ruleset->n_sets; i++) {
		struct ruleset_set *set = &ruleset->sets[i];
		const struct ruleset_set *old = at_least ? ruleset_find_set(at_least, set->name) :
							   NULL;
		uint32_t size = RULESET_SIZE_MIN;

		if (set->is_interval)
			continue;
		while (size < 2 * set->n_elems)
			size *= 2;
		set->size = old && old->size >= set->n_elems && old->size >= RULESET_SIZE_MIN ?
			    old->size : size;
	}
}

/* ---- input ---- */

/* LSD radix sort on the IPv4 address.  With 12,000 subnets, a comparison sort takes as long as the
 * rest of the build. */
static void build_sort_ipv4(const struct ruleset_subnet **subnets, size_t n,
			    struct jaco_arena *arena)
{
	const struct ruleset_subnet **from = subnets;
	const struct ruleset_subnet **to = jaco_arena_alloc_n(arena, n + 1, sizeof(*to));

	for (unsigned shift = 0; shift < 32; shift += 8) {
		size_t at[257] = {0};
		const struct ruleset_subnet **swap = from;

		for (size_t i = 0; i < n; i++)
			at[(from[i]->cidr.addr >> shift & 0xff) + 1]++;
		for (size_t i = 1; i < JACO_ARRAY_SIZE(at); i++)
			at[i] += at[i - 1];
		for (size_t i = 0; i < n; i++)
			to[at[from[i]->cidr.addr >> shift & 0xff]++] = from[i];
		from = to;
		to = swap;
	}
	/* four passes: the result is back in @subnets */
}

static int build_check_subnet(const struct ruleset_subnet *subnet, const struct jaco_netmatch *net,
			      struct jaco_err *err)
{
	struct jaco_netmatch network = jaco_netmatch_network(*net);
	char text[JACO_NETMATCH_TEXT_BYTES];
	const char *why = NULL;

	if (net->bits > 128 || memcmp(&network.ip, &net->ip, sizeof(network.ip)) != 0)
		why = "has host bits set";
	else if (subnet->bridge && (!*subnet->bridge || strlen(subnet->bridge) >= IFNAMSIZ))
		why = "its bridge is not a valid interface name";
	if (!why)
		return 0;
	jaco_netmatch_render(text, net);
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "subnet %s: %s", text, why);
}

static int build_add_length(struct rules_lengths *lengths, uint8_t bits, struct jaco_err *err)
{
	for (size_t i = 0; i < lengths->n; i++)
		if (lengths->bits[i] == bits)
			return 0;
	if (lengths->n == RULESET_LENGTHS_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "more than %d prefix lengths are in use", RULESET_LENGTHS_MAX);
	lengths->bits[lengths->n++] = bits;
	return 0;
}

/* The configured length first, then longest to shortest, so that equal input gives equal rules. */
static int build_find_lengths(struct family_state *fam, struct jaco_err *err)
{
	struct rules_lengths *lengths = &fam->lengths;

	lengths->bits[lengths->n++] =
		fam->input->prefix + (lengths->family == &rules_ipv6 ? JACO_IP6_PREFIX_BITS : 0);
	for (size_t i = 0; i < fam->input->n_subnets; i++) {
		uint8_t bits = build_prefix_len(fam, &fam->input->subnets[i]);

		if (bits && build_add_length(lengths, bits, err) < 0)
			return -(int)err->code;
	}
	for (size_t i = 2; i < lengths->n; i++) {
		for (size_t k = i; k > 1 && lengths->bits[k] > lengths->bits[k - 1]; k--) {
			uint8_t swap = lengths->bits[k];

			lengths->bits[k] = lengths->bits[k - 1];
			lengths->bits[k - 1] = swap;
		}
	}
	return 0;
}

static int build_by_net6(const void *a, const void *b)
{
	const struct ruleset_subnet *const *x = a, *const *y = b;

	return build_net_cmp(&(*x)->cidr6, &(*y)->cidr6);
}

/* Start from the IPv4 order, which is also the IPv6 order unless a compose file sets a subnet. */
static void build_sort_ipv6(struct family_state *fam, const struct family_state *ipv4)
{
	bool is_sorted = true;

	for (size_t i = 0; i < ipv4->n; i++) {
		if (!ipv4->sorted[i]->cidr6.bits)
			continue;
		fam->sorted[fam->n++] = ipv4->sorted[i];
		is_sorted =
			is_sorted && (fam->n < 2 || build_by_net6(&fam->sorted[fam->n - 2],
								  &fam->sorted[fam->n - 1]) <= 0);
	}
	if (!is_sorted)
		qsort(fam->sorted, fam->n, sizeof(fam->sorted[0]), build_by_net6);
}

/* Reject invalid and overlapping subnets, which would make a masked address ambiguous. */
static int build_check_overlaps(const struct family_state *fam, struct jaco_err *err)
{
	struct jaco_netmatch last = {.bits = 128};

	for (size_t i = 0; i < fam->n; i++) {
		const struct ruleset_subnet *a = i ? fam->sorted[i - 1] : NULL;
		const struct ruleset_subnet *b = fam->sorted[i];
		struct jaco_netmatch net = build_subnet_net(fam, b);

		if (build_check_subnet(b, &net, err) < 0)
			return -(int)err->code;
		if (a && jaco_netmatch_contains(&last, &net.ip))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "subnets of %s/%s@%s and %s/%s@%s overlap",
					    a->deployment, a->network, a->host, b->deployment,
					    b->network, b->host);
		last = net;
	}
	return 0;
}

/* For IPv6, @ipv4 is the already sorted IPv4 state; for IPv4 it is NULL. */
static int build_prepare_family(struct family_state *fam, const struct family_state *ipv4,
				struct jaco_err *err)
{
	const struct ruleset_input *input = fam->input;
	struct jaco_arena *arena = &fam->ruleset->arena;

	fam->sorted = jaco_arena_alloc_n(arena, input->n_subnets + 1, sizeof(*fam->sorted));
	if (ipv4) {
		build_sort_ipv6(fam, ipv4);
	} else {
		for (size_t i = 0; i < input->n_subnets; i++)
			fam->sorted[i] = &input->subnets[i];
		fam->n = input->n_subnets;
		build_sort_ipv4(fam->sorted, fam->n, arena);
	}
	return build_check_overlaps(fam, err) < 0 ? -(int)err->code : build_find_lengths(fam, err);
}

int build_ruleset(struct ruleset *ruleset, const struct ruleset_input *input,
		  const struct ruleset *at_least, struct jaco_err *err)
{
	struct scopes scopes = {.n = 0};
	struct family_state ipv4 = {.ruleset = ruleset,
			    .input = input,
			    .pool = jaco_netmatch_of_cidr(jaco_cidr_network(input->pool)),
			    .lengths = {.family = &rules_ipv4},
			    .scopes = &scopes};
	struct family_state ipv6 = ipv4;

	JACO_ASSERT(ruleset->n_sets == 0 && ruleset->n_chains == 0);
	ipv6.pool = input->pool6;
	ipv6.lengths.family = &rules_ipv6;
	if (input->n_subnets > RULESET_SUBNETS_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "more than %d subnets",
				    RULESET_SUBNETS_MAX);
	if (build_prepare_family(&ipv4, NULL, err) < 0 ||
	    (input->pool6.bits && build_prepare_family(&ipv6, &ipv4, err) < 0))
		return -(int)err->code;
	build_number_scopes(&scopes, input, &ruleset->arena);
	build_group_members(&scopes, input, ipv4.sorted, &ruleset->arena);
	build_family_sets(&ipv4);
	if (input->pool6.bits)
		build_family_sets(&ipv6);
	build_declare_sizes(ruleset, at_least);
	rules_add_chains(ruleset, &ipv4.lengths, &ipv6.lengths, input);
	return 0;
}
