/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/group.h"

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/copies.h"
#include "libjaco/wire/records.h"

/* --- deployments that share data --- */

/* Only data with a name can be switched. */
static bool group_mounts_data_of(const struct wire_deployment *guest,
				 const struct wire_deployment *owner)
{
	for (size_t i = 0; i < owner->pieces.n; i++) {
		const struct wire_piece *piece = &owner->pieces.v[i];

		if (!piece->name)
			continue;
		if (jaco_records_piece(guest, piece->place))
			return true;
		for (size_t k = 0; *piece->place == '/' && k < guest->pieces.n; k++)
			if (jaco_path_is_below(guest->pieces.v[k].place, piece->place))
				return true;
	}
	return false;
}

struct wire_strs jaco_group_list_sharers(const struct jaco_view *view,
					 const struct wire_deployment *deployment,
					 struct jaco_arena *arena)
{
	struct wire_strs names = {.n = 0};

	if (deployment->pieces.n == 0 || deployment->preview_of)
		return names;
	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, other)
		if (!other->deleting && !other->preview_of &&
		    (group_mounts_data_of(other, deployment) ||
		     group_mounts_data_of(deployment, other)) &&
		    !jaco_str_eq(other->name, deployment->name))
			wire_strs_add(&names, other->name, arena);
	return names;
}

struct wire_strs jaco_group_list_users(const struct wire_deployment *deployment, const char *place,
				       struct jaco_arena *arena)
{
	struct wire_strs names = {.n = 0};
	const struct wire_service *user;

	for (size_t i = 0; i < deployment->pieces.n; i++) {
		const struct wire_piece *piece = &deployment->pieces.v[i];

		for (size_t k = 0; jaco_path_is_below(piece->place, place) &&
				   (user = jaco_records_get_user(deployment, piece, k));
		     k++)
			wire_strs_add(&names, user->name, arena);
	}
	return names;
}

/* The nodes of the copies that @deployment has used at @place, or else those of its users.  A copy
 * from before a restore of the cluster is on no node. */
static struct wire_strs group_list_nodes(const struct jaco_view *view,
					 const struct wire_deployment *deployment,
					 const char *place, struct jaco_arena *arena)
{
	struct jaco_copies copies = jaco_copies_read(view, deployment, arena);
	struct wire_strs users = jaco_group_list_users(deployment, place, arena);
	struct wire_strs nodes = {.n = 0};
	bool is_recorded = false;

	for (size_t i = 0; i < copies.n; i++) {
		if (!jaco_path_is_below(copies.v[i].place, place))
			continue;
		is_recorded = true;
		if (copies.v[i].node)
			wire_strs_add(&nodes, copies.v[i].node, arena);
	}
	for (size_t i = 0; !is_recorded && i < users.n; i++) {
		const char *last = jaco_copies_find_last(&copies, users.v[i]);

		if (last)
			wire_strs_add(&nodes, last, arena);
	}
	return nodes;
}

/* A deployment that has never run will start where the data is. */
bool jaco_group_shares(const struct jaco_view *view, const struct wire_deployment *own,
		       const struct wire_deployment *other, const char *place)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_strs here, there;

	if (!other || other->deleting || jaco_group_list_users(other, place, &arena).n == 0)
		return false;
	here = group_list_nodes(view, own, place, &arena);
	there = group_list_nodes(view, other, place, &arena);
	for (size_t i = 0; i < here.n; i++)
		if (wire_strs_has(&there, here.v[i]))
			return true;
	return here.n == 0 || there.n == 0;
}

static bool group_is_writer(const struct wire_deployment *deployment, const char *service,
			    const char *place)
{
	for (size_t i = 0; i < deployment->pieces.n; i++)
		if (jaco_path_is_below(deployment->pieces.v[i].place, place) &&
		    wire_strs_has(&deployment->pieces.v[i].writers, service))
			return true;
	return false;
}

const struct wire_service *jaco_group_find_protector(const struct jaco_view *view,
						     const struct wire_deployment **deployment,
						     const char *service)
{
	const struct wire_deployment *guest = *deployment;
	const struct wire_service *record =
		guest->sharers.n > 0 ? jaco_records_service(guest, service) : NULL;

	for (size_t i = 0; record && !jaco_records_has_copies(record) && i < guest->sharers.n;
	     i++) {
		const struct wire_deployment *other =
			jaco_keys_find_deployment(view, guest->sharers.v[i]);

		for (size_t k = 0; other && k < other->services.n; k++) {
			const struct wire_standby_policy *policy = other->services.v[k].standby;

			for (size_t at = 0; policy && at < policy->data.n; at++) {
				const char *place = policy->data.v[at].value;

				if (!group_is_writer(guest, service, place) ||
				    !jaco_group_shares(view, guest, other, place))
					continue;
				*deployment = other;
				return &other->services.v[k];
			}
		}
	}
	return NULL;
}
