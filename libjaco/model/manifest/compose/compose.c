/* SPDX-License-Identifier: Apache-2.0
 *
 * compose.c - the top level of a compose document: services, networks, volumes, configs, secrets.
 */
#include "libjaco/model/manifest/compose/compose.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/ip6.h"
#include "libjaco/model/manifest/advice.h"
#include "libjaco/model/name.h"

bool jaco_compose_check_services(struct jaco_read *read, const struct jaco_yaml_node *node)
{
	if (node->n <= JACO_SERVICES_MAX)
		return true;
	return jaco_read_error_code(read, JACO_LIMIT_EXCEEDED, node->pos, "split the deployment",
				    "%zu services, at most %d fit into a deployment",
				    node->n, JACO_SERVICES_MAX);
}

static int compare_services(const void *a, const void *b)
{
	const struct compose_service *const *left = a;
	const struct compose_service *const *right = b;

	return strcmp((*left)->s.name, (*right)->s.name);
}

static void read_one_service(struct jaco_read *read, const struct jaco_yaml_entry *entry,
			     struct compose_doc *doc)
{
	struct compose_service *service = jaco_arena_alloc(read->arena, sizeof(*service));
	struct jaco_err err;

	service->s.name = entry->key;
	service->s.pos = entry->pos;
	if (jaco_name_check_service(entry->key, &err) < 0)
		jaco_read_error(read, entry->pos, NULL, "%s", err.text);
	if (!jaco_yaml_is_null(entry->value) && !jaco_read_is_map(read, entry->value))
		return;
	jaco_compose_read_service(read, entry->value, service);
	doc->services[doc->n_services++] = service;
}

static void fill_services(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_doc *doc = out;

	if (jaco_yaml_is_null(node) || !jaco_read_is_map(read, node) ||
	    !jaco_compose_check_services(read, node))
		return;
	doc->services =
		jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(struct compose_service *));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		if (!jaco_str_starts(entry->key, "x-"))
			read_one_service(read, entry, doc);
	}
	if (doc->n_services > 1)
		qsort(doc->services, doc->n_services, sizeof(struct compose_service *),
		      compare_services);
}

/* -- networks ----------------------------------------------------------------------------- */

struct network_form {
	struct compose_network net;
	const char *driver;
	struct jaco_pos driver_pos;
	const struct jaco_yaml_node *ipam; /* read when enable_ipv6 is known */
};

/* "external: true", or the older {name: shared}. */
static void read_external(struct jaco_read *read, const struct jaco_yaml_node *node, bool *out_is,
			  const char **out_name)
{
	const struct jaco_yaml_node *name = jaco_yaml_get(node, "name");

	if (node->kind != JACO_YAML_MAP)
		jaco_fill_bool(read, node, out_is);
	else
		*out_is = true;
	if (name)
		(void)jaco_read_text(read, name, out_name);
}

static void fill_external(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_network *net = out;

	read_external(read, node, &net->n.is_external, &net->n.public_name);
}

static void fill_driver(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct network_form *form = out;

	form->driver_pos = node->pos;
	jaco_fill_text(read, node, &form->driver);
}

/* What stands beside the subnet of an ipam: block; @first is the subnet's first address. */
static void check_ipam(struct jaco_read *read, const struct jaco_yaml_node *config,
		       const struct jaco_netmatch_ip *first)
{
	const struct jaco_yaml_node *gateway = jaco_yaml_get(config, "gateway");
	const struct jaco_yaml_entry *range = jaco_yaml_entry(config, "ip_range");
	struct jaco_netmatch_ip ip;

	if (range && !jaco_read_is_unset(range->value))
		jaco_read_warn(read, range->pos,
			       "ip_range is ignored: services without ipv4_address get any free "
			       "address of the subnet");
	if (gateway && gateway->kind == JACO_YAML_SCALAR &&
	    jaco_netmatch_ip_parse(gateway->text, &ip) && memcmp(&ip, first, sizeof(ip)) != 0)
		jaco_read_warn(read, gateway->pos,
			       "the gateway is the first address of the subnet, not %.40s",
			       gateway->text);
}

static void read_subnet(struct jaco_read *read, const struct jaco_yaml_node *config,
			const struct jaco_yaml_node *subnet, struct jaco_network *network)
{
	struct jaco_netmatch_ip first;
	struct jaco_cidr cidr;

	if (jaco_cidr_parse(subnet->text, &cidr, NULL) < 0 || cidr.bits == 0) {
		jaco_read_warn(read, subnet->pos,
			       "\"%.60s\" is not an IPv4 subnet; the network gets one from "
			       "JACO's pool",
			       subnet->text);
		return;
	}
	network->subnet = jaco_cidr_network(cidr);
	network->subnet_pos = subnet->pos;
	first = jaco_netmatch_ip_of_v4(jaco_cidr_first(cidr) + 1);
	check_ipam(read, config, &first);
}

/* Not of loopback, links, groups or IPv4: global unicast (RFC 4291) or unique local (RFC 4193). */
static bool is_for_containers(const struct jaco_netmatch *net)
{
	uint8_t first = net->ip.b[0];

	return net->bits >= 3 && net->bits <= JACO_IP6_PREFIX_BITS &&
	       ((first & 0xe0) == 0x20 || (first & 0xfe) == 0xfc);
}

static void read_subnet6(struct jaco_read *read, const struct jaco_yaml_node *config,
			 const struct jaco_yaml_node *subnet, struct jaco_network *network)
{
	struct jaco_netmatch_ip first;
	char text[JACO_NETMATCH_TEXT_BYTES];
	struct jaco_netmatch net;

	if (jaco_netmatch_parse(subnet->text, &net, NULL) < 0 || !is_for_containers(&net)) {
		jaco_read_warn(read, subnet->pos,
			       "\"%.60s\" is not an IPv6 subnet of /%d or larger in fc00::/7 or "
			       "2000::/3; the network gets one from JACO's pool",
			       subnet->text, JACO_IP6_PREFIX_BITS);
		return;
	}
	net = jaco_netmatch_network(net);
	first = jaco_ip6_gateway(&net);
	check_ipam(read, config, &first);
	jaco_netmatch_render(text, &net);
	network->subnet6 = jaco_arena_strdup(read->arena, text);
	if (!network->subnet.bits)
		network->subnet_pos = subnet->pos;
}

static void fill_ipam(struct jaco_read *read, const struct jaco_yaml_node *node,
		      void *out)
{
	*(const struct jaco_yaml_node **)out = node;
}

/* The first subnet of each family; container networks have one, and no other. */
static void read_ipam(struct jaco_read *read, const struct jaco_yaml_node *ipam,
		      struct jaco_network *network)
{
	const struct jaco_yaml_node *list =
		ipam && ipam->kind == JACO_YAML_MAP ? jaco_yaml_get(ipam, "config") : NULL;

	for (size_t i = 0; list && list->kind == JACO_YAML_SEQ && i < list->n; i++) {
		const struct jaco_yaml_node *config = list->entries[i].value;
		const struct jaco_yaml_node *subnet =
			config->kind == JACO_YAML_MAP ? jaco_yaml_get(config, "subnet") : NULL;

		if (!subnet || subnet->kind != JACO_YAML_SCALAR || jaco_read_is_unset(subnet))
			continue;
		if (!strchr(subnet->text, ':') && !network->subnet.bits)
			read_subnet(read, config, subnet, network);
		else if (strchr(subnet->text, ':') && network->has_ipv6 && !network->subnet6)
			read_subnet6(read, config, subnet, network);
	}
}

/* All are ignored, but the author of these two relies on something being closed. */
static void fill_network_options(struct jaco_read *read, const struct jaco_yaml_node *node,
				 void *out)
{
	for (size_t i = 0; node->kind == JACO_YAML_MAP && i < node->n; i++) {
		const struct jaco_yaml_entry *option = &node->entries[i];

		if (jaco_str_ends(option->key, ".host_binding_ipv4") &&
		    !jaco_str_eq(option->value->text, "0.0.0.0"))
			*(const char **)out = option->value->text;
		if (jaco_str_ends(option->key, ".enable_icc") && jaco_read_is_off(option->value))
			jaco_read_warn(read, option->pos,
				       "this option is ignored, and closes nothing; use separate "
				       "networks");
	}
}

static const struct jaco_key_row network_rows[] = {
	{"attachable", JACO_IGNORED, NULL},
	{"driver", JACO_HONOURED, fill_driver},
	{"driver_opts", JACO_HONOURED, fill_network_options,
	 offsetof(struct network_form, net.n) + offsetof(struct jaco_network, binding)},
	{"enable_ipv4", JACO_IGNORED, NULL},
	{"enable_ipv6", JACO_HONOURED, jaco_fill_bool,
	 offsetof(struct network_form, net.n) + offsetof(struct jaco_network, has_ipv6)},
	{"external", JACO_HONOURED, fill_external, offsetof(struct network_form, net)},
	{"internal", JACO_HONOURED, jaco_fill_bool,
	 offsetof(struct network_form, net.n) + offsetof(struct jaco_network, is_internal)},
	{"ipam", JACO_HONOURED, fill_ipam, offsetof(struct network_form, ipam)},
	{"labels", JACO_HONOURED, jaco_fill_pairs,
	 offsetof(struct network_form, net.n) + offsetof(struct jaco_network, labels)},
	{"name", JACO_HONOURED, jaco_fill_text,
	 offsetof(struct network_form, net.n) + offsetof(struct jaco_network, public_name)},
	{NULL},
};

static void check_network(struct jaco_read *read, const struct jaco_yaml_entry *entry,
			  const struct network_form *form)
{
	const struct compose_network *net = &form->net;

	if (net->n.is_external && !net->n.public_name)
		jaco_read_error(read, entry->pos, "add name: with the name of the shared network",
				"external network \"%.60s\" has no name", entry->key);
	if (!form->driver || strcmp(form->driver, "default") == 0)
		return;
	if (strcmp(form->driver, "bridge") != 0 && strcmp(form->driver, "overlay") != 0)
		jaco_read_error(read, form->driver_pos, "remove it, or use network_mode: host",
				"network driver \"%.40s\" is not supported", form->driver);
}

static void fill_networks(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_doc *doc = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_map(read, node) ||
	    !jaco_compose_check_count(read, node, COMPOSE_NETWORKS_MAX, "networks"))
		return;
	doc->networks = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*doc->networks));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		struct network_form form = {0};
		struct jaco_err err;

		if (jaco_str_starts(entry->key, "x-"))
			continue;
		form.net.n.name =
			strcmp(entry->key, "default") == 0 ? JACO_DEFAULT_NETWORK : entry->key;
		form.net.n.pos = entry->pos;
		if (jaco_name_check_network(entry->key, &err) < 0)
			jaco_read_error(read, entry->pos, NULL, "%s", err.text);
		if (!jaco_read_is_unset(entry->value) && jaco_read_is_map(read, entry->value)) {
			jaco_read_rows(read, entry->value, network_rows, &form, "a network");
			jaco_read_push(read, "ipam");
			read_ipam(read, form.ipam, &form.net.n);
			jaco_read_pop(read);
			check_network(read, entry, &form);
		}
		doc->networks[doc->n_networks++] = form.net;
	}
}

/* -- volumes ------------------------------------------------------------------------------ */

struct volume_form {
	struct jaco_volume v;
	const char *literal_name;
	const char *external_name;
};

static void fill_volume_driver(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	const char *driver = NULL;

	if (jaco_read_text(read, node, &driver) && driver && *driver &&
	    strcmp(driver, "local") != 0 && strcmp(driver, "default") != 0)
		jaco_read_error(read, node->pos,
				"use driver: local, with driver_opts for NFS and the like",
				"volume driver \"%.40s\" is not supported", driver);
}

static void fill_volume_external(struct jaco_read *read, const struct jaco_yaml_node *node,
				 void *out)
{
	struct volume_form *form = out;

	read_external(read, node, &form->v.is_external, &form->external_name);
}

static const struct jaco_key_row volume_rows[] = {
	{"driver", JACO_HONOURED, fill_volume_driver},
	{"driver_opts", JACO_HONOURED, jaco_fill_pairs,
	 offsetof(struct volume_form, v.driver_opts)},
	{"external", JACO_HONOURED, fill_volume_external},
	{"labels", JACO_HONOURED, jaco_fill_pairs, offsetof(struct volume_form, v.labels)},
	{"name", JACO_HONOURED, jaco_fill_text, offsetof(struct volume_form, literal_name)},
	{NULL},
};

static const char *volume_engine_name(struct jaco_read *read, const struct volume_form *form)
{
	char name[JACO_ENGINE_NAME_BYTES];

	if (form->external_name)
		return form->external_name;
	if (form->literal_name)
		return form->literal_name;
	if (form->v.is_external)
		return form->v.name;
	(void)jaco_engine_name_render(name, read->deployment, form->v.name);
	return jaco_arena_strdup(read->arena, name);
}

static void fill_volumes(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_doc *doc = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_map(read, node) ||
	    !jaco_compose_check_count(read, node, COMPOSE_VOLUMES_MAX, "volumes"))
		return;
	doc->volumes = jaco_arena_alloc_n(read->arena, COMPOSE_VOLUMES_MAX, sizeof(*doc->volumes));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		struct volume_form form = {.v = {.name = entry->key, .pos = entry->pos}};
		struct jaco_err err;

		if (jaco_str_starts(entry->key, "x-"))
			continue;
		if (jaco_name_check_volume(entry->key, &err) < 0)
			jaco_read_error(read, entry->pos, NULL, "%s", err.text);
		jaco_fill_rows(read, entry->value, volume_rows, &form, "a volume");
		form.v.engine_name = volume_engine_name(read, &form);
		if (strstr(form.v.engine_name, "{{"))
			jaco_advice_add(read->findings, entry->pos, jaco_read_path(read), NULL,
					jaco_arena_printf(read->arena,
							  "JACO does not expand the template in "
							  "\"%.80s\", so the engine will refuse "
							  "this volume",
							  form.v.engine_name));
		form.v.has_name = form.literal_name || form.external_name;
		doc->volumes[doc->n_volumes++] = form.v;
	}
	JACO_SORT(doc->volumes, doc->n_volumes, name);
}

/* Older versions listed an undeclared volume by its name and then ignored the entry, so what that
 * names is stale. */
const char *jaco_manifest_volume_key(const struct jaco_volume *volume, struct jaco_arena *arena)
{
	return volume->is_undeclared ? jaco_arena_printf(arena, "+%s", volume->name) : volume->name;
}

void jaco_compose_keep_name(const struct compose_doc *doc, struct jaco_volume *volume)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *name =
		jaco_pairs_get(&doc->kept_names, jaco_manifest_volume_key(volume, &arena));

	if (!name)
		return;
	volume->is_kept = true;
	volume->said_name = volume->engine_name;
	volume->engine_name = name;
}

/* Behind the volumes, where the cluster has put it: that is their name, whatever people said. */
static void fill_kept(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_doc *doc = out;

	if (!jaco_read_is_map(read, node))
		return;
	jaco_fill_pairs(read, node, &doc->kept_names);
	for (size_t i = 0; i < doc->n_volumes; i++)
		jaco_compose_keep_name(doc, &doc->volumes[i]);
}

/* Pin images to the digests that follow_tag found. */
static void fill_followed(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_doc *doc = out;
	const char *digest = NULL;

	if (!jaco_read_is_map(read, node))
		return;
	for (size_t i = 0; i < doc->n_services; i++) {
		struct jaco_service *service = &doc->services[i]->s;
		const struct jaco_yaml_node *value = jaco_yaml_get(node, service->name);

		if (!value || !service->image || !jaco_read_text(read, value, &digest) || !digest)
			continue;
		service->image = jaco_arena_printf(read->arena, "%s@%s", service->image, digest);
		service->is_followed = true;
	}
}

static void fill_configs(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	jaco_compose_read_blobs(read, node, false, out);
}

static void fill_secrets(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	jaco_compose_read_blobs(read, node, true, out);
}

static void fill_include(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	if (!jaco_read_is_unset(node))
		jaco_read_error(read, node->pos, "apply with the jaco command, which resolves it",
				"include must be resolved by the client");
}

static const struct jaco_key_row protect_rows[] = {
	{"backup", JACO_SILENT, NULL}, /* read as a part of jaco.yaml */
	{"notes", JACO_HONOURED, jaco_fill_pairs, offsetof(struct compose_doc, protect_notes)},
	{"services", JACO_SILENT, NULL},
	{NULL},
};

/* It is the last key of the document, and replaces the notes of the command. */
static void fill_derived(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	((struct compose_doc *)out)->protect_notes.n = 0;
	jaco_fill_rows(read, node, protect_rows, out, JACO_DERIVED_KEY);
}

static const struct jaco_key_row document_rows[] = {
	{"configs", JACO_HONOURED, fill_configs},
	{"include", JACO_HONOURED, fill_include},
	{"jobs", JACO_REFUSED, NULL, 0,
	 "move each job to services:, and list it with its schedule under jobs: in jaco.yaml"},
	{"models", JACO_REFUSED, NULL, 0, "run the model as a service"},
	{"name", JACO_IGNORED, NULL}, /* the deployment has one */
	{"networks", JACO_HONOURED, fill_networks},
	{"secrets", JACO_HONOURED, fill_secrets},
	{"services", JACO_HONOURED, fill_services},
	{"version", JACO_SILENT, NULL},
	{"volumes", JACO_HONOURED, fill_volumes},
	{JACO_ANONYMOUS_KEY, JACO_HONOURED, jaco_compose_fill_anonymous},
	{JACO_BINARY_LOG_KEY, JACO_SILENT, NULL}, /* read with the backups */
	{JACO_DERIVED_KEY, JACO_HONOURED, fill_derived},
	{JACO_DIRECTORIES_KEY, JACO_HONOURED, jaco_compose_fill_directories},
	{JACO_FOLLOWED_KEY, JACO_HONOURED, fill_followed, 0, NULL},
	{JACO_PAGES_KEY, JACO_HONOURED, jaco_compose_fill_pages,
	 offsetof(struct compose_doc, error_pages), NULL},
	{JACO_PATHS_KEY, JACO_HONOURED, jaco_compose_fill_paths},
	{JACO_PROTECT_KEY, JACO_HONOURED, .rows = protect_rows, .text = JACO_PROTECT_KEY},
	{"x-jaco-volumes", JACO_HONOURED, fill_kept},
	{NULL},
};

/* Before version 2 the services stood at the top level. */
static bool looks_like_version_1(const struct jaco_yaml_node *root)
{
	for (size_t i = 0; i < root->n; i++)
		if (jaco_yaml_get(root->entries[i].value, "image") ||
		    jaco_yaml_get(root->entries[i].value, "build"))
			return true;
	return false;
}

void jaco_compose_read(struct jaco_read *read, const struct jaco_yaml_node *root,
		       struct compose_doc *out)
{
	*out = (struct compose_doc){0};
	if (jaco_yaml_is_null(root)) {
		jaco_read_error(read, root->pos, "add services: with at least one service",
				"the compose file is empty");
		return;
	}
	if (!jaco_read_is_map(read, root))
		return;
	if (!jaco_yaml_get(root, "services") && looks_like_version_1(root)) {
		jaco_read_error_code(read, JACO_LEGACY_COMPOSE_FIELD, root->pos,
				     "indent everything under services:",
				     "services are at the top level, as in compose format 1");
		return;
	}
	jaco_read_rows(read, root, document_rows, out, "a compose file");
	if (out->n_services == 0 && read->findings->n_errors == 0)
		jaco_read_error(read, root->pos, "add services: with at least one service",
				"the compose file has no services");
}
