/* SPDX-License-Identifier: Apache-2.0
 *
 * network.c - rows of how the container is reached, and the engine networks it is in. */
#include "libjaco/engine/create/row.h"

#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_out.h"

/* The host's end of our bridge; an engine without a bridge of its own has no other. */
static bool is_our_gateway(const struct create_out *o, const char *at, size_t n)
{
	static const char word[] = "host-gateway";

	return o->in->n_networks > 0 && n == strlen(word) && memcmp(at, word, n) == 0;
}

static void put_extra_hosts(struct create_out *o)
{
	const struct jaco_pairs *hosts = &o->service->extra_hosts;
	json_t *list = json_array();

	for (size_t i = 0; i < hosts->n; i++) {
		const char *at = hosts->items[i].value;

		while (*at) { /* several addresses are joined by commas */
			size_t n = strcspn(at, ",");
			char gateway[JACO_IPV4_TEXT_BYTES];
			bool is_ours = is_our_gateway(o, at, n);

			if (is_ours)
				jaco_ipv4_render(gateway, o->in->networks[0].gateway);
			json_array_append_new(list,
					      json_sprintf("%s:%.*s", hosts->items[i].key,
							   is_ours ? (int)strlen(gateway) : (int)n,
							   is_ours ? gateway : at));
			at += n + (at[n] == ',');
		}
	}
	json_out_list(o->host, "ExtraHosts", list);
}

static json_t *address_text(uint32_t address)
{
	char text[JACO_IPV4_TEXT_BYTES];

	jaco_ipv4_render(text, address);
	return json_string(text);
}

/* In our networks dnsd answers at the gateways, and asks a service's own servers for it.  Anywhere
 * else there is nobody between. */
static void put_dns(struct create_out *o)
{
	json_t *list = json_array();

	if (o->service->network_mode != JACO_NETMODE_NETWORKS)
		json_out_set_strings(o->host, "Dns", &o->service->dns);
	for (size_t i = 0; i < o->in->n_networks; i++)
		json_array_append_new(list, address_text(o->in->networks[i].gateway));
	json_out_list(o->host, "Dns", list);
	json_out_set_strings(o->host, "DnsSearch", &o->service->dns_search);
	json_out_set_strings(o->host, "DnsOptions", &o->service->dns_opt);
}

/* The service's own mac_address belongs to its first network. */
static const char *network_mac_address(const struct jaco_service *service, size_t index)
{
	if (index < service->n_attachments && service->attachments[index].mac_address)
		return service->attachments[index].mac_address;
	return index == 0 ? service->mac_address : NULL;
}

static json_t *endpoint(const struct create_input *in, size_t index)
{
	const struct jaco_service *service = in->service;
	const struct jaco_attachment *a =
		index < service->n_attachments ? &service->attachments[index] : NULL;
	json_t *config = json_object();

	json_object_set_new(config, "IPAMConfig",
			    json_pack("{s:o, s:s*}", "IPv4Address",
				      address_text(in->networks[index].address), "IPv6Address",
				      in->networks[index].address6));
	if (engine_has_api(in->engine, JACO_API_ENDPOINT_MAC))
		json_out_str(config, "MacAddress", network_mac_address(service, index));
	if (a)
		json_out_set_pairs(config, "DriverOpts", &a->driver_opts);
	if (a && a->gw_priority && engine_has_api(in->engine, JACO_API_GW_PRIORITY))
		json_object_set_new(config, "GwPriority", json_integer(a->gw_priority));
	return config;
}

static void put_networks(struct create_out *o)
{
	const struct create_network *first = o->in->networks;

	switch (o->service->network_mode) {
	case JACO_NETMODE_NONE:
		json_out_str(o->host, "NetworkMode", "none");
		return;
	case JACO_NETMODE_HOST:
		json_out_str(o->host, "NetworkMode", "host");
		return;
	case JACO_NETMODE_SERVICE: {
		char mode[JACO_NAME_MAX + 16];

		jaco_str_format(mode, sizeof(mode), "service:%s", o->service->network_service);
		create_set_namespace(o, "NetworkMode", mode);
		return;
	}
	case JACO_NETMODE_NETWORKS:
		break;
	}
	JACO_ASSERT(o->in->n_networks > 0);
	json_out_str(o->host, "NetworkMode", first->engine_name);
	json_object_set_new(
		o->root, "NetworkingConfig",
		json_pack("{s:{s:o}}", "EndpointsConfig", first->engine_name, endpoint(o->in, 0)));
}

static void put_mac_address(struct create_out *o)
{
	if (!engine_has_api(o->in->engine, JACO_API_ENDPOINT_MAC))
		json_out_str(o->root, "MacAddress", network_mac_address(o->service, 0));
}

const struct create_row create_network_rows[] = {
	{"extra_hosts", put_extra_hosts},
	{"dns", put_dns},
	{"dns_search", NULL},
	{"dns_opt", NULL},
	{"networks", put_networks},
	{"network_mode", NULL},
	{"mac_address", put_mac_address},
	{NULL, NULL},
};

void create_connect_json(const struct create_input *in, size_t index, const char *container_id,
			 struct jaco_buf *out)
{
	json_auto_t *root = json_pack("{s:s, s:o}", "Container", container_id, "EndpointConfig",
				      endpoint(in, index));

	json_out_dump(root, false, out);
}
