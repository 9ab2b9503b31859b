/* SPDX-License-Identifier: Apache-2.0
 *
 * exposed.c - see exposed.h. */
#include "daemons/runtimed/slot/exposed.h"

#include "daemons/runtimed/decide/world.h"
#include "libjaco/base/str.h"

static bool exposed_argv_eq(const struct jaco_argv *a, const struct jaco_argv *b)
{
	if (a->is_set != b->is_set || a->n != b->n)
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (!jaco_str_eq(a->items[i], b->items[i]))
			return false;
	return true;
}

static bool exposed_has_same_command(const struct slot *slot, uint64_t revision)
{
	const struct spec *spec =
		spec_get(&slot->rt->specs, slot->rt->view, slot->deployment, revision);
	const struct jaco_service *other =
		spec && spec->manifest ? jaco_manifest_service(spec->manifest, slot->service_name)
				       : NULL;

	return other && exposed_argv_eq(&other->command, &slot->service->command) &&
	       exposed_argv_eq(&other->entrypoint, &slot->service->entrypoint);
}

/* A slow start looks like a port that never opens, so an open port is the better evidence. */
static void exposed_add_replica(const struct slot *slot, const struct wire_obs_replica *replica,
				struct health_image_port *found)
{
	for (size_t i = 0; i < replica->generations.n && !found->port; i++) {
		const struct wire_obs_gen *gen = &replica->generations.v[i];

		if (JACO_HAS(gen, obs_gen, image_port) &&
		    exposed_has_same_command(slot, gen->revision))
			*found = (struct health_image_port){true, (uint16_t)gen->image_port};
	}
}

void exposed_inherit(struct slot *slot)
{
	char prefix[JACO_KEY_MAX];

	slot->has_inherited = true;
	if (slot->service->default_probe_port)
		return;
	world_observed_prefix(prefix, slot->deployment, slot->service_name);
	JACO_VIEW_FOREACH_RECORD(slot->rt->view, prefix, wire_obs_replica, replica)
		if (jaco_str_eq(replica->deployment, slot->deployment) &&
		    jaco_str_eq(replica->service, slot->service_name))
			exposed_add_replica(slot, replica, &slot->inherited);
}

struct health_image_port exposed_recall(struct slot *slot)
{
	if (slot->image_port.is_known)
		return slot->image_port;
	exposed_inherit(slot);
	return slot->inherited;
}
