/* SPDX-License-Identifier: Apache-2.0
 *
 * podman.c - where Podman's API differs from Docker's.  Reference: Podman 4 and 5 API,
 * "libpod/networks/create".
 *
 * Its bridge always masquerades and it cannot be told not to; fwd-nft's own chain comes first and
 * keeps the source of what stays in the pool.  What Docker's API calls a bridge's name is never
 * answered, so a label tells it again. */
#include "libjaco/engine/engine.h"

#include <string.h>

#include <jansson.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_out.h"

void engine_podman_network_json(const struct engine_network_spec *spec, struct jaco_buf *out)
{
	char subnet[JACO_CIDR_TEXT_BYTES], gateway[JACO_IPV4_TEXT_BYTES];
	json_t *options = json_object();
	json_t *root;

	jaco_cidr_render(subnet, spec->subnet);
	jaco_ipv4_render(gateway, spec->gateway);
	if (spec->mtu)
		json_object_set_new(options, "mtu", json_sprintf("%u", spec->mtu));
	root = json_pack(
		"{s:s, s:s, s:s, s:b, s:b, s:o, s:[{s:s, s:s}], s:{s:s, s:s, s:s, s:s, s:s}}",
		"name", spec->engine_name, "driver", "bridge", "network_interface", spec->bridge,
		"dns_enabled", 0, "internal", 0, "options", options, "subnets", "subnet", subnet,
		"gateway", gateway, "labels", "jaco.cluster_id", spec->cluster_id,
		"jaco.deployment", spec->deployment, "jaco.network", spec->network, "jaco.subnet",
		subnet, ENGINE_PODMAN_BRIDGE, spec->bridge);
	JACO_ASSERT(root);
	if (spec->subnet6) {
		json_object_set_new(root, "ipv6_enabled", json_true());
		json_array_append_new(json_object_get(root, "subnets"),
				      json_pack("{s:s, s:s}", "subnet", spec->subnet6, "gateway",
						spec->gateway6));
	}
	json_out_dump(root, false, out);
	json_decref(root);
}

int engine_podman_status(int status, const char *message)
{
	static const struct {
		const char *cause;
		int status;
	} causes[] = {
		{"no such container", 404},
		{"network not found", 404},
		{"network is being used", 409},
	};

	if (status == 500 && strstr(message, "that name is already in use"))
		return 409; /* and it goes on with advice */
	for (size_t i = 0; status == 500 && i < JACO_ARRAY_SIZE(causes); i++)
		if (jaco_str_ends(message, causes[i].cause))
			return causes[i].status;
	return status;
}
