/* SPDX-License-Identifier: Apache-2.0
 *
 * zone.c - looking into a snapshot: once or twice for every question. */
#include "daemons/dnsd/zone/zone_table.h"

#include "libjaco/base/str.h"

#define REVERSE_LABELS  6  /* d.c.b.a.in-addr.arpa */
#define REVERSE6_LABELS 34 /* 32 digits and ip6.arpa */
#define IN_ADDR_BYTES   14 /* wire form of in-addr.arpa */
#define IP6_BYTES       10 /* wire form of ip6.arpa */

const struct zone *zone_table_find(const struct zone_table *table, const char *deployment,
				   const char *network)
{
	for (size_t i = 0; i < table->n_zones; i++)
		if (jaco_str_eq(table->zones[i].deployment, deployment) &&
		    jaco_str_eq(table->zones[i].network, network))
			return &table->zones[i];
	return NULL;
}

size_t zone_table_scopes(const struct zone_table *table)
{
	return table->n_zones;
}

size_t zone_siblings(const struct zone *zone, uint32_t source,
		     const struct zone *const **out_zones)
{
	return sources_find(&zone->table->sources, source, out_zones);
}

unsigned zone_resolver(const struct zone *zone, uint32_t source)
{
	return resolvers_find(&zone->table->resolvers, source);
}

const struct resolver_list *zone_table_resolvers(const struct zone_table *table, size_t *out_n)
{
	*out_n = table->resolvers.n_lists;
	return table->resolvers.lists;
}

bool zone_is_neighbour(const struct zone *zone, uint32_t source)
{
	struct jaco_netmatch_ip ip = jaco_netmatch_ip_of_v4(source);

	return jaco_netmatch_any(zone->neighbours, zone->n_neighbours, &ip);
}

uint32_t zone_serial(const struct zone *zone)
{
	return zone->table->serial;
}

const char *zone_deployment(const struct zone *zone)
{
	return zone->deployment;
}

bool zone_is_internal(const struct zone *zone)
{
	return zone->is_internal;
}

const struct zone_entry *zone_find(const struct zone *zone, const uint8_t *name, size_t name_n)
{
	return names_find(&zone->names, name, name_n);
}

/* Is @name at or below @suffix, at a label border?  Returns the offset of the suffix, or -1. */
static long suffix_offset(const uint8_t *name, size_t name_n, const uint8_t *suffix,
			  size_t suffix_n)
{
	size_t at = 0;

	while (at < name_n && name_n - at > suffix_n)
		at += name[at] + 1u;
	if (at < name_n && name_n - at == suffix_n &&
	    packet_name_equals(suffix, name + at, suffix_n))
		return (long)at;
	return -1;
}

/* One decimal octet in a label, without leading zeros; -1 when it is none. */
static int label_octet(const uint8_t *label)
{
	int v = 0;

	if (label[0] < 1 || label[0] > 3 || (label[0] > 1 && label[1] == '0'))
		return -1;
	for (unsigned i = 1; i <= label[0]; i++) {
		if (label[i] < '0' || label[i] > '9')
			return -1;
		v = v * 10 + (label[i] - '0');
	}
	return v <= 255 ? v : -1;
}

/* The address of d.c.b.a.in-addr.arpa (RFC 1035 section 3.5). */
static bool reverse_ipv4(const uint8_t *name, size_t name_n, struct jaco_netmatch_ip *out)
{
	static const uint8_t in_addr[IN_ADDR_BYTES + PACKET_SLACK] = "\7in-addr\4arpa";
	long tail = suffix_offset(name, name_n, in_addr, IN_ADDR_BYTES);
	size_t at = 0;

	*out = (struct jaco_netmatch_ip){{[10] = 0xff, [11] = 0xff}};
	for (unsigned i = 0; i < 4; i++) {
		int octet = (long)at < tail ? label_octet(name + at) : -1;

		if (octet < 0)
			return false;
		out->b[15 - i] = (uint8_t)octet;
		at += name[at] + 1u;
	}
	return (long)at == tail;
}

/* The address of 32 hexadecimal digits, the last one first, and ip6.arpa (RFC 3596 section 2.5). */
static bool reverse_ipv6(const uint8_t *name, size_t name_n, struct jaco_netmatch_ip *out)
{
	static const uint8_t ip6[IP6_BYTES + PACKET_SLACK] = "\3ip6\4arpa";
	char digits[2 * sizeof(*out) + 1] = "";

	if (name_n != 4 * sizeof(*out) + IP6_BYTES ||
	    !packet_name_equals(ip6, name + 4 * sizeof(*out), IP6_BYTES))
		return false;
	for (size_t i = 0; i < 2 * sizeof(*out); i++)
		digits[2 * sizeof(*out) - 1 - i] = (char)name[2 * i + 1];
	return jaco_hex_decode(digits, out->b, sizeof(*out));
}

/* Only the common table has subnets outside the pool. */
static const struct zone_table *zone_common_table(const struct zone *zone)
{
	const struct zone_directory *directory = zone->table->directory;

	return directory && directory->common ? directory->common : zone->table;
}

/* The last label of such a name is its deployment. */
static bool zone_is_foreign(const struct zone *zone, const uint8_t *name, size_t name_n)
{
	const struct zone_table *table;
	char label[UINT8_MAX + 1];
	size_t at = 0;

	if (names_find(&zone_common_table(zone)->foreign, name, name_n))
		return true;
	if (!zone->table->directory || name_n < 2)
		return false;
	while (at + name[at] + 2u < name_n)
		at += name[at] + 1u;
	for (size_t i = 0; i < name[at]; i++)
		label[i] = jaco_ascii_lower((char)name[at + 1 + i]);
	label[name[at]] = '\0';
	table = jaco_strmap_find(&zone->table->directory->tables, label);
	return table && names_find(&table->foreign, name, name_n);
}

static bool is_our_reverse(const struct zone *zone, const uint8_t *name, size_t name_n,
			   unsigned n_labels)
{
	const struct zone_table *table = zone_common_table(zone);
	struct jaco_netmatch_ip ip;

	return ((n_labels == REVERSE_LABELS && reverse_ipv4(name, name_n, &ip)) ||
		(n_labels == REVERSE6_LABELS && reverse_ipv6(name, name_n, &ip))) &&
	       jaco_netmatch_any(table->ranges, table->n_ranges, &ip);
}

enum zone_kind zone_classify(const struct zone *zone, const uint8_t *name, size_t name_n,
			     unsigned n_labels)
{
	if (n_labels == 1)
		return ZONE_REFUSED;
	if (zone_owner_offset(zone, name, name_n) > 0 || zone_is_foreign(zone, name, name_n))
		return ZONE_REFUSED;
	if (is_our_reverse(zone, name, name_n, n_labels))
		return ZONE_REFUSED;
	return ZONE_NOTHING;
}

size_t zone_owner_offset(const struct zone *zone, const uint8_t *name, size_t name_n)
{
	const struct zone_table *table = zone->table;
	long at = suffix_offset(name, name_n, table->domain, table->domain_n);

	if (at < 0 && table->alias_zone_n > 0)
		at = suffix_offset(name, name_n, table->alias_zone, table->alias_zone_n);
	return at < 0 ? 0 : (size_t)at;
}
