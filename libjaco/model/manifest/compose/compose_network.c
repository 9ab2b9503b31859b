/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_network.c - networks:, network_mode:, links: and extra_hosts: of a service. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/name.h"
#include "libjaco/model/netmatch.h"

/* compose calls the implicit network "default", the cluster calls it "_default". */
static const char *network_name(const char *name)
{
	return strcmp(name, "default") == 0 ? JACO_DEFAULT_NETWORK : name;
}

struct attachment_form {
	struct jaco_attachment a;
	struct jaco_opt_i64 priority, gw_priority;
};

#define NO_ADDRESS "ignored: clients have to use the name of the service"

/* What no engine takes is no reason here to refuse the file. */
static void fill_address(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct attachment_form *form = out;
	const char *text = NULL;

	if (jaco_read_is_unset(node) || !jaco_read_text(read, node, &text) || !text || !*text)
		return;
	form->a.address_pos = node->pos;
	if (!jaco_ipv4_parse(text, &form->a.address))
		jaco_read_warn(read, node->pos, "\"%.60s\" is not an IPv4 address: " NO_ADDRESS,
			       text);
}

static void fill_address6(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct attachment_form *form = out;
	char canonical[JACO_NETMATCH_TEXT_BYTES];
	struct jaco_netmatch_ip ip;
	const char *text = NULL;

	if (jaco_read_is_unset(node) || !jaco_read_text(read, node, &text) || !text || !*text)
		return;
	form->a.address6_pos = node->pos;
	if (!jaco_netmatch_ip_parse(text, &ip) || jaco_netmatch_ip_is_v4(&ip)) {
		jaco_read_warn(read, node->pos, "\"%.60s\" is not an IPv6 address: " NO_ADDRESS,
			       text);
		return;
	}
	(void)jaco_netmatch_ip_render(canonical, &ip);
	form->a.address6 = jaco_arena_strdup(read->arena, canonical);
}

static const struct jaco_key_row attachment_rows[] = {
	{"aliases", JACO_HONOURED, jaco_fill_set,
	 offsetof(struct attachment_form, a) + offsetof(struct jaco_attachment, aliases)},
	{"driver_opts", JACO_HONOURED, jaco_fill_pairs,
	 offsetof(struct attachment_form, a) + offsetof(struct jaco_attachment, driver_opts)},
	{"gw_priority", JACO_HONOURED, jaco_fill_i64,
	 offsetof(struct attachment_form, gw_priority)},
	{"interface_name", JACO_IGNORED, NULL, 0, "the engine names the interface"},
	{"ipv4_address", JACO_HONOURED, fill_address},
	{"ipv6_address", JACO_HONOURED, fill_address6},
	{"link_local_ips", JACO_IGNORED, NULL, 0, "link_local_ips are " NO_ADDRESS},
	{"mac_address", JACO_HONOURED, jaco_compose_fill_mac,
	 offsetof(struct attachment_form, a) + offsetof(struct jaco_attachment, mac_address)},
	{"priority", JACO_HONOURED, jaco_fill_i64, offsetof(struct attachment_form, priority)},
	{NULL},
};

static bool read_attachment(struct jaco_read *read, const struct jaco_yaml_entry *entry,
			    struct jaco_attachment *out)
{
	struct attachment_form form = {0};
	const struct jaco_yaml_node *node = entry->value;
	struct jaco_err err;

	if (entry->key) {
		form.a.network = network_name(entry->key);
		form.a.pos = entry->pos;
		jaco_fill_rows(read, node, attachment_rows, &form, "a network of a service");
	} else {
		if (jaco_read_is_unset(node))
			jaco_read_skip_empty(read, node);
		if (!jaco_read_is_scalar(read, node) || jaco_read_is_unset(node))
			return false;
		form.a.network = network_name(node->text);
		form.a.pos = node->pos;
	}
	if (jaco_name_check_network(form.a.network, &err) < 0)
		return jaco_read_error(read, form.a.pos, NULL, "%s", err.text);
	form.a.priority = form.priority.value;
	form.a.gw_priority = form.gw_priority.value;
	*out = form.a;
	return true;
}

void jaco_compose_fill_networks(struct jaco_read *read, const struct jaco_yaml_node *node,
				void *out)
{
	struct compose_service *service = out;
	struct jaco_service *s = &service->s;
	size_t kept = 0;

	if (jaco_read_is_unset(node))
		return;
	if (node->kind == JACO_YAML_SCALAR && !jaco_read_is_seq(read, node))
		return;
	if (node->n > JACO_NETWORKS_PER_SERVICE) {
		jaco_read_error_code(read, JACO_LIMIT_EXCEEDED, node->pos, "use fewer networks",
				     "a service may be in at most %d networks",
				     JACO_NETWORKS_PER_SERVICE);
		return;
	}
	s->attachments = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*s->attachments));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);)
		kept += read_attachment(read, entry, &s->attachments[kept]);
	JACO_SORT(s->attachments, kept, network);
	s->n_attachments = 0;
	for (size_t i = 0; i < kept; i++)
		if (s->n_attachments == 0 || strcmp(s->attachments[s->n_attachments - 1].network,
						    s->attachments[i].network) != 0)
			s->attachments[s->n_attachments++] = s->attachments[i];
	service->has_networks_key = s->n_attachments > 0;
}

void jaco_compose_fill_network_mode(struct jaco_read *read, const struct jaco_yaml_node *node,
				    void *out)
{
	struct compose_service *service = out;
	const char *mode = NULL;

	if (!jaco_read_text(read, node, &mode) || !mode || !*mode)
		return;
	service->network_mode_pos = node->pos;
	if (strcmp(mode, "bridge") == 0 || strcmp(mode, "default") == 0)
		return; /* the deployment's own */
	service->network_mode = mode;
	if (strcmp(mode, "none") == 0) {
		service->s.network_mode = JACO_NETMODE_NONE;
	} else if (strcmp(mode, "host") == 0) {
		service->s.network_mode = JACO_NETMODE_HOST;
	} else if (jaco_str_starts(mode, "service:") && mode[8]) {
		service->s.network_mode = JACO_NETMODE_SERVICE;
		service->s.network_service = mode + 8;
	} else if (jaco_str_starts(mode, "container:") && mode[10]) {
		service->s.network_mode = JACO_NETMODE_SERVICE; /* resolve_shared.c finds it */
		service->s.network_service = mode + 10;
	} else {
		jaco_read_error(read, node->pos,
				"use bridge, none, host or \"service:<name>\", or list the network "
				"under networks:",
				"network_mode \"%.80s\" is not supported", mode);
	}
}

void jaco_compose_fill_links(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_service *service = out;
	struct jaco_strings items;

	if (!jaco_read_strings(read, node, &items))
		return;
	service->links = jaco_arena_alloc_n(read->arena, items.n + 1, sizeof(*service->links));
	for (size_t i = 0; i < items.n; i++) {
		const char *colon = strchr(items.items[i], ':');
		size_t n = colon ? (size_t)(colon - items.items[i]) : strlen(items.items[i]);

		service->links[service->n_links++] = (struct compose_link){
			.service = jaco_arena_strndup(read->arena, items.items[i], n),
			.alias = colon && colon[1] ? colon + 1 : NULL,
			.pos = node->kind == JACO_YAML_SEQ ? node->entries[i].value->pos
							   : node->pos,
		};
	}
}

static bool is_address(const char *text)
{
	uint32_t addr;

	return strcmp(text, "host-gateway") == 0 || jaco_ipv4_parse(text, &addr) ||
	       jaco_ipv6_is(text);
}

static void add_host(struct jaco_read *read, struct jaco_pairs *hosts, struct jaco_pos pos,
		     const char *name, const char *address)
{
	size_t n;

	address += strspn(address, " \t");
	n = strlen(address);
	while (n > 0 && jaco_ascii_is_space(address[n - 1]))
		n--;
	address = jaco_arena_strndup(read->arena, address, n);
	if (n > 2 && address[0] == '[' && address[n - 1] == ']')
		address = jaco_arena_strndup(read->arena, address + 1, n - 2);
	if (!*name || !is_address(address)) {
		jaco_read_error(read, pos, "write \"name:10.0.0.1\" or \"name:host-gateway\"",
				"\"%.60s\" has no valid address", name);
		return;
	}
	for (size_t i = 0; i < hosts->n; i++)
		if (strcmp(hosts->items[i].key, name) == 0) {
			hosts->items[i].value = jaco_arena_printf(read->arena, "%s,%s",
								  hosts->items[i].value, address);
			return;
		}
	hosts->items[hosts->n++] = (struct jaco_pair){.key = name, .value = address};
}

static size_t count_scalars(const struct jaco_yaml_node *node)
{
	size_t n = 0;

	for (size_t i = 0; i < node->n; i++)
		n += node->entries[i].value->kind == JACO_YAML_SEQ ? node->entries[i].value->n : 1;
	return n;
}

static void add_host_entry(struct jaco_read *read, struct jaco_pairs *hosts,
			   const struct jaco_yaml_entry *entry)
{
	const struct jaco_yaml_node *node = entry->value;

	if (entry->key && node->kind == JACO_YAML_SEQ) {
		for (size_t i = 0; i < node->n; i++)
			if (jaco_read_is_scalar(read, node->entries[i].value))
				add_host(read, hosts, node->entries[i].value->pos, entry->key,
					 node->entries[i].value->text);
		return;
	}
	if (!jaco_read_is_scalar(read, node))
		return;
	if (entry->key) {
		add_host(read, hosts, node->pos, entry->key, node->text);
	} else {
		size_t n = strcspn(node->text, "=:");

		add_host(read, hosts, node->pos, jaco_arena_strndup(read->arena, node->text, n),
			 node->text[n] ? node->text + n + 1 : "");
	}
}

/* A few hundred names at most make sense; the search per name above is bounded by this. */
#define EXTRA_HOSTS_MAX 1000

void jaco_compose_fill_extra_hosts(struct jaco_read *read, const struct jaco_yaml_node *node,
				   void *out)
{
	struct compose_service *service = out;
	struct jaco_pairs hosts = {0};
	size_t n;

	if (jaco_read_is_unset(node))
		return;
	if (node->kind == JACO_YAML_SCALAR && !jaco_read_is_seq(read, node))
		return;
	n = count_scalars(node);
	if (n > EXTRA_HOSTS_MAX) {
		jaco_read_error_code(read, JACO_LIMIT_EXCEEDED, node->pos, "use a DNS server",
				     "at most %d extra hosts are read", EXTRA_HOSTS_MAX);
		return;
	}
	hosts.items = jaco_arena_alloc_n(read->arena, n + 1, sizeof(*hosts.items));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);)
		add_host_entry(read, &hosts, entry);
	jaco_pairs_sort(&hosts);
	service->s.extra_hosts = hosts;
}
