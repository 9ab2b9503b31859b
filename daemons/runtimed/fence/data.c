/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/fence/data.h"

#include <string.h>

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/pieces.h"

static bool data_is_same_repository(const char *a, const char *b)
{
	const char *slash = strrchr(a, '/');
	size_t n = (size_t)(slash ? slash - a : 0);

	n += strcspn(a + n, ":@");
	return strncmp(a, b, n) == 0 && strchr(":@", b[n]) != NULL; /* also matches the NUL */
}

/* Host directories are often shared on purpose, so they count only between related services. */
static bool data_slots_conflict(const struct slot *slot, const struct slot *other)
{
	const struct jaco_service *a = slot->service, *b = other->service;
	bool has_binds = a->n_mounts && b->n_mounts &&
			 (jaco_str_eq(slot->deployment, other->deployment) ||
			  data_is_same_repository(a->image, b->image));

	for (size_t i = 0; i < a->n_mounts; i++) {
		const char *place =
			a->mounts[i].read_only ? NULL : jaco_pieces_place(&a->mounts[i]);

		if (place && jaco_pieces_access(b, place, JACO_REACH_EXACT) == JACO_ACCESS_WRITE &&
		    (*place != '/' || (has_binds && !jaco_pieces_is_system(place))))
			return true;
	}
	return false;
}

/* True if its service or deployment was deleted.  It may still run for its dependents. */
static bool data_is_service_deleted(const struct slot *slot)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);

	for (size_t i = 0; deployment && !deployment->deleting && i < deployment->services.n; i++)
		if (jaco_str_eq(deployment->services.v[i].name, slot->service_name))
			return false;
	return true;
}

/* True if the next generation of its replica is to run on this node. */
static bool data_has_successor(const struct slot *slot)
{
	for (const struct slot *other = slot_first(slot->rt, slot->id); other;
	     other = other->sibling)
		if (other != slot && other->intent == PLAN_RUN)
			return true;
	return false;
}

/* Several replicas of one service on a node share its volumes on purpose. */
static bool data_is_one_per_node(const struct jaco_service *service)
{
	switch (service->placement) {
	case JACO_PLACE_GLOBAL:
		return true;
	case JACO_PLACE_HOSTS:
		return service->per_host <= 1;
	case JACO_PLACE_SPREAD:
	case JACO_PLACE_PACK:
	case JACO_PLACE_END:
		break;
	}
	return service->replicas <= 1;
}

/* True if the manifest intends both to run side by side. */
static bool data_is_companion(const struct slot *slot, const struct slot *other)
{
	if (!jaco_str_eq(slot->deployment, other->deployment))
		return false;
	return jaco_str_eq(slot->service_name, other->service_name)
		       ? !data_is_one_per_node(slot->service)
		       : jaco_manifest_service(slot->spec->manifest, other->service_name) != NULL;
}

/* True if @slot replaces @other after a service or deployment rename, or a change of placement. */
static bool data_takes_over_from(const struct slot *slot, const struct slot *other)
{
	return other->service && !slot->is_once && data_slots_conflict(slot, other) &&
	       !data_is_companion(slot, other) &&
	       (jaco_str_eq(slot->deployment, other->deployment) ||
		data_is_service_deleted(other)) &&
	       !data_has_successor(other);
}

static bool data_is_exclusive_with(const struct slot *slot, const struct slot *other)
{
	return jaco_str_eq(other->id, slot->id) &&
	       (slot->service->is_stateful || slot->service->is_single || other->c.keeps_data ||
		slot->fence.ms);
}

/* Test rare conditions first, and view lookups last. */
static bool data_is_held_by(const struct slot *slot, const struct slot *other)
{
	return other != slot && slot_may_run(other) &&
	       (data_is_exclusive_with(slot, other) || data_takes_over_from(slot, other)) &&
	       (other->intent != PLAN_RUN || data_is_service_deleted(other));
}

bool data_is_in_use(const struct slot *slot)
{
	const struct slot *other;

	if (slot->is_filling)
		return false;
	if (slot_is_replaced(slot))
		return true;
	for (other = slot_first(slot->rt, slot->id); other; other = other->sibling)
		if (data_is_held_by(slot, other))
			return true;
	if (slot->service->n_mounts == 0) /* it shares nothing with other replicas */
		return false;
	TAILQ_FOREACH(other, &slot->rt->slots, entry)
		if (data_is_held_by(slot, other))
			return true;
	return false;
}
