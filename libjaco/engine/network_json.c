/* SPDX-License-Identifier: Apache-2.0
 *
 * network_json.c - builds Docker's create request for a network, and checks existing networks. */
#include "libjaco/engine/engine.h"

#include <jansson.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_out.h"

/* From this API minor version on, Docker's default gateway mode has a raw rule for each container,
 * which drops the mesh's packets.  Its nftables backend rewrites that chain at each start of a
 * container, without our exception.  The mode "routed" has none, and keeps ports closed. */
#define API_RAW_DROP 48

static json_t *network_labels(const struct engine_network_spec *spec, const char *subnet)
{
	return json_pack("{s:s, s:s, s:s, s:s}", "jaco.cluster_id", spec->cluster_id,
			 "jaco.deployment", spec->deployment, "jaco.network", spec->network,
			 "jaco.subnet", subnet);
}

/* IPv4 comes first: engine_json_network() and earlier versions read it there. */
static json_t *network_ipam_config(const struct engine_network_spec *spec, const char *subnet,
				   const char *gateway)
{
	json_t *list = json_pack("[{s:s, s:s}]", "Subnet", subnet, "Gateway", gateway);

	if (spec->subnet6)
		json_array_append_new(list, json_pack("{s:s, s:s}", "Subnet", spec->subnet6,
						      "Gateway", spec->gateway6));
	return list;
}

/* Never set "internal": the engine's rules for it would also drop mesh traffic.  fwd-nft isolates
 * such networks instead. */
void engine_network_json(const struct engine_network_spec *spec, const struct engine_info *engine,
			 struct jaco_buf *out)
{
	char subnet[JACO_CIDR_TEXT_BYTES], gateway[JACO_IPV4_TEXT_BYTES];
	json_t *options = json_pack("{s:s, s:s, s:s}", "com.docker.network.bridge.name",
				    spec->bridge, "com.docker.network.bridge.enable_ip_masquerade",
				    "false", "com.docker.network.bridge.enable_icc", "true");
	json_t *root;

	jaco_cidr_render(subnet, spec->subnet);
	jaco_ipv4_render(gateway, spec->gateway);
	if (spec->mtu)
		json_object_set_new(options, "com.docker.network.driver.mtu",
				    json_sprintf("%u", spec->mtu));
	if (engine_has_api(engine, API_RAW_DROP))
		json_out_str(options, "com.docker.network.bridge.gateway_mode_ipv4", "routed");
	if (spec->subnet6 && engine_has_api(engine, API_RAW_DROP))
		json_out_str(options, "com.docker.network.bridge.gateway_mode_ipv6", "routed");
	root = json_pack("{s:s, s:s, s:b, s:o, s:o, s:{s:s, s:o}}", "Name", spec->engine_name,
			 "Driver", "bridge", "CheckDuplicate", 1, "Labels",
			 network_labels(spec, subnet), "Options", options, "IPAM", "Driver",
			 "default", "Config", network_ipam_config(spec, subnet, gateway));
	JACO_ASSERT(root);
	if (spec->subnet6)
		json_object_set_new(root, "EnableIPv6", json_true());
	json_out_dump(root, false, out);
	json_decref(root);
}

bool engine_network_matches(const struct engine_network_spec *spec,
			    const struct engine_network *net, const char **out_what)
{
	char subnet[JACO_CIDR_TEXT_BYTES], gateway[JACO_IPV4_TEXT_BYTES];
	const char *subnet6 = spec->subnet6 ? spec->subnet6 : net->subnet6;

	jaco_cidr_render(subnet, spec->subnet);
	jaco_ipv4_render(gateway, spec->gateway);
	*out_what = !jaco_str_eq(net->cluster_id, spec->cluster_id) ? "cluster"
		    : !jaco_str_eq(net->subnet, subnet)             ? "subnet"
		    : !jaco_str_eq(net->gateway, gateway)           ? "gateway"
		    : !jaco_str_eq(net->bridge, spec->bridge)       ? "bridge name"
		    : net->has_masquerade                           ? "masquerading"
		    : spec->mtu && net->mtu != spec->mtu            ? "mtu"
		    : !jaco_str_eq(net->subnet6, subnet6)           ? "IPv6 subnet"
								    : NULL;
	return !*out_what;
}
