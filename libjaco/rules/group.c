/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/group.h"

#include "libjaco/base/assert.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/copies.h"
#include "libjaco/wire/records.h"

/* --- one deployment --- */

static size_t group_find_root(size_t *parents, size_t i)
{
	while (parents[i] != i)
		i = parents[i] = parents[parents[i]];
	return i;
}

static void group_unite(size_t *parents, const struct wire_deployment *deployment,
			const struct wire_service *a, const struct wire_service *b)
{
	size_t root = group_find_root(parents, (size_t)(a - deployment->services.v));

	parents[group_find_root(parents, (size_t)(b - deployment->services.v))] = root;
	JACO_ASSERT(group_find_root(parents, (size_t)(b - deployment->services.v)) ==
		    group_find_root(parents, (size_t)(a - deployment->services.v))); /* rule 1 */
}

size_t *jaco_group_divide(const struct wire_deployment *deployment, jaco_group_ties_fn *ties,
			  const void *ctx, struct jaco_arena *arena)
{
	size_t n = deployment->services.n;
	size_t *parents = jaco_arena_alloc_n(arena, n + 1, sizeof(*parents));

	for (size_t i = 0; i < n; i++)
		parents[i] = i;
	for (size_t i = 0; i < n; i++) {
		const struct wire_service *guest = &deployment->services.v[i];
		const struct wire_service *owner = jaco_records_find_owner(deployment, guest);

		if (owner && ties(ctx, NULL, guest) && ties(ctx, NULL, owner))
			group_unite(parents, deployment, owner, guest);
	}
	for (size_t i = 0; i < deployment->pieces.n; i++) {
		const struct wire_piece *piece = &deployment->pieces.v[i];
		const struct wire_service *first = NULL, *user;

		for (size_t k = 0; (user = jaco_records_get_user(deployment, piece, k)); k++) {
			if (!ties(ctx, piece, user))
				continue;
			first = first ? first : user;
			group_unite(parents, deployment, first, user);
		}
	}
	for (size_t i = 0; i < n; i++)
		parents[i] = group_find_root(parents, i);
	return parents;
}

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

bool jaco_group_is_spread(const struct jaco_view *view, const struct wire_deployment *deployment,
			  const char *place)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_copies copies;

	if (!deployment || *place == '/' || !jaco_records_piece(deployment, place))
		return false;
	copies = jaco_copies_read(view, deployment, &arena);
	return jaco_copies_is_split(&copies, place);
}

/* The raft id of the server that had the data before the cluster was restored; or 0. */
static uint64_t group_find_lost_node(const struct jaco_view *view,
				     const struct wire_deployment *deployment, const char *place,
				     struct jaco_arena *arena)
{
	struct jaco_copies copies = jaco_copies_read(view, deployment, arena);
	const struct wire_copy *copy = JACO_FIND(copies.v, copies.n, .place, place);

	return copy && !copy->node ? copy->node_id : 0;
}

/* A deployment that has never run will start where the data is. */
bool jaco_group_shares(const struct jaco_view *view, const struct wire_deployment *own,
		       const struct wire_deployment *other, const char *place)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_strs here, there;
	uint64_t was_here, was_there;

	if (!other || other->deleting || jaco_group_list_users(other, place, &arena).n == 0 ||
	    jaco_group_is_spread(view, other, place))
		return false;
	here = group_list_nodes(view, own, place, &arena);
	there = group_list_nodes(view, other, place, &arena);
	for (size_t i = 0; i < here.n; i++)
		if (wire_strs_has(&there, here.v[i]))
			return true;
	was_here = group_find_lost_node(view, own, place, &arena);
	was_there = group_find_lost_node(view, other, place, &arena);
	return was_here && was_there ? was_here == was_there : here.n == 0 || there.n == 0;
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

/* --- what moves together --- */

static bool group_ties_for_move(const void *ctx, const struct wire_piece *piece,
				const struct wire_service *service)
{
	return piece ? piece->name != NULL : jaco_records_fits_one_node(service);
}

/* Add the groups that @services have in @deployment.  False: they were members already. */
static bool group_add(struct jaco_group *group, const struct wire_deployment *deployment,
		      struct wire_strs services, struct jaco_arena *arena)
{
	struct jaco_group_part *part =
		JACO_FIND(group->v, group->n, .deployment->name, deployment->name);
	const size_t *roots = jaco_group_divide(deployment, group_ties_for_move, NULL, arena);
	size_t n_before = part ? part->services.n : 0;

	if (!part) {
		part = JACO_ARENA_APPEND(arena, group->v, group->n);
		*part = (struct jaco_group_part){.deployment = deployment};
	}
	for (size_t i = 0; i < services.n; i++) {
		const struct wire_service *one = jaco_records_service(deployment, services.v[i]);

		if (!one || wire_strs_has(&part->services, one->name))
			continue;
		wire_strs_add(&part->services, one->name, arena);
		for (size_t k = 0; k < deployment->services.n; k++)
			if (roots[k] == roots[one - deployment->services.v])
				wire_strs_add(&part->services, deployment->services.v[k].name,
					      arena);
	}
	return part->services.n > n_before;
}

bool jaco_group_has_piece(const struct jaco_group_part *part, const struct wire_piece *piece)
{
	for (size_t i = 0; piece->name && i < part->services.n; i++)
		if (jaco_records_is_user(piece, part->services.v[i]))
			return true;
	return false;
}

/* Add the users that other deployments have for the data of @part.  False: none was new. */
static bool group_add_guests(struct jaco_group *group, const struct jaco_view *view,
			     struct jaco_group_part part, struct jaco_arena *arena)
{
	const struct wire_deployment *own = part.deployment;
	bool has_grown = false;

	for (size_t i = 0; i < own->sharers.n; i++) {
		const struct wire_deployment *other =
			jaco_keys_find_deployment(view, own->sharers.v[i]);

		for (size_t k = 0; other && k < own->pieces.n; k++) {
			const char *place = own->pieces.v[k].place;

			if (jaco_group_has_piece(&part, &own->pieces.v[k]) &&
			    jaco_group_shares(view, own, other, place))
				has_grown |= group_add(group, other,
						       jaco_group_list_users(other, place, arena),
						       arena);
		}
	}
	return has_grown;
}

/* Does @part have either all users of each piece that can be moved, or none? */
static bool group_is_whole(const struct jaco_group_part *part)
{
	const struct wire_deployment *deployment = part->deployment;

	for (size_t i = 0; i < deployment->pieces.n; i++) {
		const struct wire_piece *piece = &deployment->pieces.v[i];
		const struct wire_service *user;
		size_t n = 0, n_members = 0;

		for (; piece->name && (user = jaco_records_get_user(deployment, piece, n)); n++)
			n_members += wire_strs_has(&part->services, user->name);
		if (n_members > 0 && n_members < n)
			return false;
	}
	return true;
}

struct jaco_group jaco_group_find(const struct jaco_view *view,
				  const struct wire_deployment *deployment,
				  struct wire_strs services, struct jaco_arena *arena)
{
	struct jaco_group group = {.n = 0};
	bool has_grown = group_add(&group, deployment, services, arena);

	while (has_grown) {
		has_grown = false;
		for (size_t i = 0; i < group.n; i++)
			has_grown |= group_add_guests(&group, view, group.v[i], arena);
	}
	for (size_t i = 0; i < group.n; i++) {
		JACO_ASSERT(group_is_whole(&group.v[i]));         /* rule 1 */
		JACO_ASSERT(i == 0 || group.v[i].services.n > 0); /* rule 2 */
	}
	return group;
}
