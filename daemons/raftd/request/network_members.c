/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/request/network_members.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

static void members_add(struct network_members *members, const struct wire_deployment *deployment,
			const char *name, struct jaco_arena *arena)
{
	for (size_t i = 0; i < deployment->networks.n; i++) {
		const struct wire_network *network = &deployment->networks.v[i];

		if (!jaco_str_eq(network->shared, name))
			continue;
		members->any = jaco_arena_strdup(arena, deployment->name);
		members->has_ipv6 |= network->ipv6;
		if (!network->external && !(network->copy && members->declarer)) {
			members->is_declarer_copy = network->copy;
			members->declarer = members->any;
			members->is_internal = network->internal;
		}
	}
}

int network_members_read(struct raftd *raftd, const char *name, const char *except,
			 struct jaco_arena *arena, struct network_members *out,
			 struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena scratch = JACO_ARENA_INIT;
	struct store *store = &raftd->node.store;
	struct wire_shared_network record;
	int rc;

	*out = (struct network_members){.created = 0};
	if (store_get(store, jaco_keys_network(arena, name), &wire_shared_network_desc, &scratch,
		      &record, &out->created, err) < 0)
		return jaco_err_pass(err);
	RAFTD_FOREACH(raftd, "/deployment/", wire_deployment, deployment, &scratch, rc, err) {
		if (!deployment.deleting && !jaco_str_eq(deployment.name, except))
			members_add(out, &deployment, name, arena);
		jaco_arena_reset(&scratch);
	}
	return rc;
}

bool network_members_exist(const struct network_members *members)
{
	return members->created || members->any;
}
