/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/network_members.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

static void members_add(struct network_members *members, const struct wire_deployment *deployment,
			const char *name)
{
	for (size_t i = 0; i < deployment->networks.n; i++) {
		const struct wire_network *network = &deployment->networks.v[i];

		if (!jaco_str_eq(network->shared, name))
			continue;
		members->any = deployment->name;
		members->has_ipv6 |= network->ipv6;
		if (!network->external && !(network->copy && members->declarer)) {
			members->is_declarer_copy = network->copy;
			members->declarer = members->any;
			members->is_internal = network->internal;
		}
	}
}

struct network_members network_members_read(const struct jaco_view *view, const char *name,
					    const char *except)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_view_entry *record =
		jaco_view_entry(view, jaco_keys_network(&arena, name));
	struct network_members members = {.created = record ? record->revision : 0};

	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, deployment)
		if (!deployment->deleting && !jaco_str_eq(deployment->name, except))
			members_add(&members, deployment, name);
	return members;
}

bool network_members_exist(const struct network_members *members)
{
	return members->created || members->any;
}
