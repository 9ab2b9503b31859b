/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_dns.c - dns: the servers a service has of its own for names of the outside.
 *
 * They are not written into the container: its resolver is dnsd, which knows the names of services
 * and asks these for the rest. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/resolve/resolve.h"

void jaco_compose_fill_dns(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_service *service = out;
	struct jaco_strings items;
	size_t kept = 0;

	if (!jaco_read_strings(read, node, &items) || items.n == 0)
		return;
	service->dns_pos = node->pos;
	if (!jaco_compose_check_count(read, node, JACO_DNS_PER_SERVICE, "DNS servers"))
		return;
	for (size_t i = 0; i < (node->kind == JACO_YAML_SEQ ? node->n : 1); i++) {
		const struct jaco_yaml_node *item =
			node->kind == JACO_YAML_SEQ ? node->entries[i].value : node;
		uint32_t addr;

		if (jaco_read_is_unset(item))
			jaco_read_skip_empty(read, item);
		else if (!jaco_ipv4_parse(item->text, &addr) && !jaco_ipv6_is(item->text))
			jaco_read_error(read, item->pos, "write the address of a DNS server",
					"\"%.60s\" is not an IP address", item->text);
		else
			items.items[kept++] = item->text;
	}
	items.n = kept;
	service->s.dns = items;
}

/* An empty text overrides the search list of the node with nothing, which engines write as ".". */
void jaco_compose_fill_dns_search(struct jaco_read *read, const struct jaco_yaml_node *node,
				  void *out)
{
	struct jaco_strings *search = out;

	if (!jaco_read_strings(read, node, search))
		return;
	if (search->n == 0 && node->kind == JACO_YAML_SCALAR && !jaco_yaml_is_null(node))
		jaco_strings_add(read->arena, search, ".");
	for (size_t i = 0; i < search->n; i++)
		if (!*search->items[i])
			search->items[i] = ".";
}

static bool is_loopback(const char *text)
{
	uint32_t addr;

	if (jaco_ipv4_parse(text, &addr))
		return addr >> 24 == 127 || addr == 0;
	return jaco_str_eq(text, "::1") || jaco_str_eq(text, "::");
}

/* Was it written as ipv4_address or ipv6_address of some service? */
static bool is_static(const struct resolve *resolve, const char *address)
{
	for (size_t i = 0; i < resolve->compose->n_services; i++) {
		const struct jaco_yaml_node *networks =
			jaco_yaml_get(resolve->compose->services[i]->map, "networks");

		for (size_t j = 0; networks && networks->kind == JACO_YAML_MAP && j < networks->n;
		     j++) {
			const char *ip = jaco_yaml_text(networks->entries[j].value,
							strchr(address, ':') ? "ipv6_address"
									     : "ipv4_address");

			if (jaco_str_eq(ip, address))
				return true;
		}
	}
	return false;
}

void jaco_resolve_dns(struct resolve *resolve, struct compose_service *service)
{
	struct jaco_strings *dns = &service->s.dns;
	size_t kept = 0;

	if (dns->n == 0)
		return;
	if (service->s.network_mode == JACO_NETMODE_SERVICE) {
		jaco_resolve_warn(resolve, service->dns_pos, service->s.name, "dns",
				  "dns is ignored: the service whose network is shared sets it");
		dns->n = 0;
	}
	if (service->s.network_mode != JACO_NETMODE_NETWORKS)
		return;
	for (size_t i = 0; i < dns->n; i++) {
		const char *why = is_loopback(dns->items[i])          ? "the container itself"
				  : is_static(resolve, dns->items[i]) ? "a service's"
								      : NULL;

		if (why)
			jaco_resolve_warn(resolve, service->dns_pos, service->s.name, "dns",
					  "%.60s is %s: JACO's resolver does not query it",
					  dns->items[i], why);
		else
			dns->items[kept++] = dns->items[i];
	}
	dns->n = kept;
}
