/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/switch.h"

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/group.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/records.h"

struct jaco_switch jaco_switch_read(const struct wire_operation *operation,
				    struct jaco_arena *arena)
{
	return (struct jaco_switch){.places = jaco_operation_list_places(operation, arena),
				    .node = operation->node,
				    .is_in_place = jaco_operation_is_directory(operation) &&
						   operation->from_node,
				    .is_alone = operation->backup_of != NULL,
				    .leaves_rest = jaco_operation_type(operation)->changes_node};
}

/* The time keeps epochs above the numbers of revisions, and rising after a restore of the state. */
uint64_t jaco_switch_make_epoch(const struct jaco_view *view, uint64_t now_ms)
{
	uint64_t epoch = now_ms;

	JACO_VIEW_FOREACH_RECORD(view, "/data/", wire_data, record)
		epoch = JACO_MAX(epoch, record->epoch + 1);
	return epoch;
}

/* --- other deployments --- */

/* Does @other stay behind when the users that @owner has for @places move? */
static bool switch_is_outside(const struct jaco_view *view, const struct wire_deployment *owner,
			      const struct wire_deployment *other, const struct wire_dict *places,
			      struct jaco_arena *arena)
{
	struct wire_strs all = {.n = 0};
	struct jaco_group group;

	for (size_t i = 0; i < places->n; i++) {
		struct wire_strs users = jaco_group_list_users(owner, places->v[i].key, arena);

		for (size_t k = 0; k < users.n; k++)
			wire_strs_add(&all, users.v[k], arena);
	}
	group = jaco_group_find(view, owner, all, arena);
	return all.n > 0 && !JACO_FIND(group.v, group.n, .deployment->name, other->name);
}

/* A move also takes the data that only the other deployments of its group have. */
struct wire_dict jaco_switch_select(const struct jaco_view *view,
				    const struct wire_deployment *owner,
				    const struct wire_deployment *other,
				    const struct wire_dict *places, struct jaco_arena *arena)
{
	struct wire_dict shared = {.n = 0};

	for (size_t i = 0; i < places->n; i++)
		if (jaco_group_shares(view, owner, other, places->v[i].key) &&
		    (jaco_records_piece(owner, places->v[i].key) ||
		     !switch_is_outside(view, owner, other, places, arena)))
			wire_dict_add(&shared, places->v[i].key, places->v[i].value, arena);
	return shared;
}

struct jaco_switch jaco_switch_share(const struct jaco_view *view,
				     const struct wire_deployment *owner,
				     const struct wire_deployment *other,
				     const struct jaco_switch *change, struct jaco_arena *arena)
{
	struct jaco_switch shared = *change;

	shared.places = change->is_alone
				? (struct wire_dict){.n = 0}
				: jaco_switch_select(view, owner, other, &change->places, arena);
	shared.leaves_rest = false;
	return shared;
}

/* --- services --- */

static bool switch_reaches(const struct wire_service *service, const struct wire_strs *users)
{
	for (size_t i = 0; service && i < service->depends_on.n; i++)
		if (wire_strs_has(users, service->depends_on.v[i].service))
			return true;
	return service && wire_strs_has(users, service->name);
}

bool jaco_switch_require_jobs(struct wire_deployment *deployment, const struct wire_strs *users)
{
	bool has_job = false;

	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_job *job = deployment->services.v[i].job;

		if (!job || !job->prepares ||
		    !switch_reaches(jaco_records_service(deployment, job->prepares), users))
			continue;
		job->required = ++job->asked;
		has_job = true;
	}
	return has_job;
}

struct wire_strs jaco_switch_services(struct wire_deployment *deployment,
				      const struct jaco_manifest *manifest,
				      const struct jaco_switch *change, uint64_t epoch,
				      struct jaco_arena *arena)
{
	struct wire_strs users = {.n = 0};

	for (size_t k = 0; k < change->places.n; k++) {
		const char *place = change->places.v[k].key;
		struct wire_strs listed = jaco_group_list_users(deployment, place, arena);

		for (size_t i = 0; i < deployment->services.n; i++) {
			struct wire_service *service = &deployment->services.v[i];
			const struct jaco_service *written =
				manifest ? jaco_manifest_service(manifest, service->name) : NULL;

			if (!wire_strs_has(&listed, service->name) &&
			    !jaco_pieces_access(written, place, JACO_REACH_INSIDE))
				continue;
			wire_strs_add(&users, service->name, arena);
			service->epoch = change->is_in_place ? service->epoch : epoch;
		}
	}
	if (change->is_older)
		(void)jaco_switch_require_jobs(deployment, &users);
	return users;
}

/* --- copies --- */

static void switch_add_copy(struct jaco_copies *copies, const struct wire_piece *piece,
			    const struct wire_node *node)
{
	struct wire_copy copy = {.place = piece->place,
				 .node = node->host,
				 .node_id = node->raft_id,
				 .written = true};
	const struct wire_service *user;

	copy.users.v = jaco_arena_alloc_n(copies->arena, piece->writers.n + piece->readers.n + 1,
					  sizeof(*copy.users.v));
	for (size_t i = 0; (user = jaco_records_get_user(copies->deployment, piece, i)); i++)
		if (!user->job && !user->disposable && !jaco_records_has_copies(user) &&
		    (piece->writers.n > 0 || !jaco_copies_is_bound(copies, user->name)))
			copy.users.v[copy.users.n++] = user->name;
	(void)jaco_copies_add(copies, copy);
}

bool jaco_switch_uses_any(const struct wire_deployment *deployment, const char *service,
			  const struct wire_strs *places)
{
	for (size_t i = 0; i < places->n; i++)
		if (jaco_records_is_user(jaco_records_piece(deployment, places->v[i]), service))
			return true;
	return false;
}

/* Does the switch take data away from @host?  The users on other nodes stay where they are. */
static bool switch_is_source(const struct jaco_copies *copies, const char *host,
			     const struct jaco_switch *change)
{
	for (const struct wire_copy *copy = copies->v; copy < copies->v + copies->n; copy++)
		if (jaco_str_eq(copy->node, host) && wire_dict_get(&change->places, copy->place))
			return true;
	return false;
}

static void switch_leave_rest(const struct jaco_copies *copies, struct wire_copy *copy,
			      const struct wire_strs *places, const struct jaco_switch *change)
{
	struct wire_strs staying = {
		.v = jaco_arena_alloc_n(copies->arena, copy->users.n + 1, sizeof(*staying.v))};

	if (jaco_str_eq(copy->node, change->node) || jaco_copies_find_backup(copies, copy->place))
		return;
	if (jaco_copies_is_anonymous(copies, copy) && !switch_is_source(copies, copy->node, change))
		return;
	for (size_t i = 0; i < copy->users.n; i++)
		if (!jaco_switch_uses_any(copies->deployment, copy->users.v[i], places))
			staying.v[staying.n++] = copy->users.v[i];
	copy->users = staying;
}

struct wire_strs jaco_switch_copies(struct jaco_copies *copies, const struct jaco_switch *change)
{
	const struct wire_deployment *deployment = copies->deployment;
	const struct jaco_copies_member *member = jaco_copies_member(copies, change->node);
	struct wire_strs places = {.n = 0}, replaced = {.n = 0};
	size_t n = 0;

	for (size_t i = 0; i < change->places.n; i++) {
		const struct wire_pair *one = &change->places.v[i];

		wire_strs_add(&places, one->value, copies->arena);
		if (!change->keeps_old && !jaco_str_eq(one->key, one->value))
			wire_strs_add(&replaced, one->key, copies->arena);
	}
	for (size_t i = 0; change->leaves_rest && i < copies->n; i++)
		switch_leave_rest(copies, &copies->v[i], &places, change);
	for (size_t i = 0; i < copies->n; i++) {
		struct wire_copy copy = copies->v[i];

		if (!jaco_path_is_below_any(copy.place, replaced.v, replaced.n) &&
		    !(member && jaco_path_is_below_any(copy.place, places.v, places.n)))
			copies->v[n++] = copy;
	}
	copies->n = n;
	for (size_t i = 0; member && i < deployment->pieces.n; i++)
		if (!deployment->pieces.v[i].disposable &&
		    wire_strs_has(&places, deployment->pieces.v[i].place))
			switch_add_copy(copies, &deployment->pieces.v[i], member->node);
	return places;
}
