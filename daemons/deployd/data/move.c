/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/data/move.h"

#include "daemons/deployd/data/expected.h"
#include "daemons/deployd/data/volume.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/group.h"
#include "libjaco/rules/needs.h"
#include "libjaco/rules/sites.h"
#include "libjaco/wire/records.h"

#define QUESTIONS_MAX 64 /* of the reply */

struct move {
	const struct api_facts *facts;
	struct jaco_arena *arena;
	const struct wire_operation *asked;
	const struct wire_deployment *deployment;
	const struct jaco_manifest *manifest;
	const struct wire_node *target;
	struct jaco_copies copies;
	struct wire_strs carried;     /* the places of all data of the group */
	const char *guest;            /* the name of @deployment, if another one was asked for */
	struct jaco_strings together; /* volumes, with or without data */
	struct jaco_strings in_use;   /* those that a replica on the old node mounts */
	struct move_plan *out;
};

static void move_ask(const struct move *move, const char *question)
{
	if (move->out->questions.n < QUESTIONS_MAX)
		wire_strs_add(&move->out->questions, question, move->arena);
}

/* --- services --- */

/* The nodes of a service's replicas, each in its newest generation. */
static struct wire_strs move_list_hosts(const struct move *move, const char *deployment,
					const char *service)
{
	const char *prefix = deploy_replicas_prefix(move->arena, deployment, service);
	struct wire_strs hosts = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(move->facts->view, prefix, wire_replica, replica)
		if (replica->generations.n > 0)
			wire_strs_add(&hosts,
				      replica->generations.v[replica->generations.n - 1].host,
				      move->arena);
	return hosts;
}

static enum jaco_access move_access(const struct move *move, const struct jaco_service *service)
{
	return jaco_pieces_access_to_any(move->manifest, service, &move->together);
}

static struct jaco_needs_gap move_find_gap(const struct move *move, const char *service)
{
	struct jaco_needs_move change = {move->asked->from_node, move->asked->node,
					 .services = {&service, 1}, .carried = move->carried,
					 .counts_doubts = true};
	struct jaco_needs_gap gap = jaco_needs_find_gap(&move->copies, &change);

	gap.deployment = move->guest;
	return gap;
}

/* Has a takeover of shared data left @service on the new node, without this data? */
static bool move_is_awaited(const struct move *move, const struct jaco_service *service)
{
	for (size_t i = 0; i < move->copies.n; i++) {
		const struct wire_copy *copy = &move->copies.v[i];

		if (jaco_str_eq(copy->node, move->asked->from_node) &&
		    wire_strs_has(&copy->users, service->name) &&
		    jaco_copies_check(&move->copies, copy) == JACO_COPY_BARRED)
			return true;
	}
	return false;
}

/* A writer on another node has the current data: that on the old node would be a stale copy. */
static int move_check_service(struct move *move, const struct jaco_service *service,
			      struct jaco_err *err)
{
	const struct wire_service *stored = deploy_service(move->deployment, service->name);
	const struct wire_service *owner =
		stored ? jaco_records_find_owner(move->deployment, stored) : NULL;
	struct wire_strs hosts = move_list_hosts(move, move->deployment->name, service->name);
	const char *from = move->asked->from_node;
	struct jaco_needs_gap gap = move_find_gap(move, service->name);
	const char *lack =
		gap.need ? jaco_needs_describe(&gap, move->asked->node, move->arena) : NULL;

	/* replicas that each have their own data cannot be placed individually */
	if (stored && move_access(move, service) &&
	    (!jaco_records_fits_one_node(stored) ||
	     (hosts.n > 1 && jaco_records_has_copies(stored))))
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s has several replicas, and each may have its own data; only "
				    "a single copy can move",
				    service->name);
	if (stored && jaco_needs_check_placement(stored, move->target, err) < 0)
		return -(int)err->code;
	if (owner && jaco_needs_check_placement(owner, move->target, err) < 0)
		return jaco_err_pass(err);
	if (move->guest && gap.place && !service->job) /* nobody could agree for it */
		return jaco_err_set(err, JACO_CONFLICT, "%s",
				    jaco_needs_describe(&gap, move->asked->node, move->arena));
	if (lack && gap.is_fatal)
		return jaco_err_set(err, JACO_CONFLICT, "%s", lack);
	if (lack)
		move_ask(move, jaco_arena_printf(move->arena, "%s.", lack));
	gap.need = NULL;
	if (gap.place)
		move_ask(move, jaco_arena_printf(
				       move->arena, "%s.",
				       jaco_needs_describe(&gap, move->asked->node, move->arena)));
	if (service->job)
		return 0;
	if (wire_strs_has(&hosts, from))
		jaco_pieces_add_names(&move->in_use, service, move->arena);
	for (size_t i = 0; i < hosts.n && move_access(move, service) == JACO_ACCESS_WRITE; i++)
		if (!jaco_str_eq(hosts.v[i], from) && !move_is_awaited(move, service))
			return jaco_err_set(err, JACO_CONFLICT, "%s has its data on %s, not on %s",
					    service->name, hosts.v[i], from);
	return 0;
}

/* --- volumes --- */

/* Data that several deployments mount is copied once. */
static void move_add(const struct move *move, const char *name, const char *place)
{
	struct move_plan *out = move->out;

	if (!JACO_FIND(out->v, out->n, .from, place))
		*JACO_ARENA_APPEND(move->arena, out->v, out->n) = (struct wire_operation_volume){
			.name = name, .from = place, .deployment = move->guest};
}

/* For a volume that the old node does not have. */
static int move_check_absent(const struct move *move, const struct jaco_volume *volume,
			     struct jaco_err *err)
{
	const struct wire_operation *asked = move->asked;

	if (!move->guest && jaco_str_eq(volume->name, asked->part))
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no data of %s/%s",
				    asked->from_node, asked->deployment, asked->part);
	JACO_VIEW_FOREACH_RECORD(move->facts->view, "/node/", wire_node, node)
		if (volume_is_on_node(move->facts, node->host, volume->engine_name))
			return jaco_err_set(err, JACO_CONFLICT, "%s is on %s, and %s on %s",
					    asked->part, asked->from_node, volume->name,
					    node->host);
	return 0;
}

/* The copy takes the place of the directory that the new node has at that path. */
static int move_check_directory_users(const struct move *move, const struct wire_deployment *other,
				      const char *path, struct jaco_err *err)
{
	for (size_t i = 0; i < other->services.n; i++) {
		const struct wire_service *service = &other->services.v[i];
		struct wire_strs hosts;

		if (service->job || !wire_strs_has(&service->directories, path))
			continue;
		hosts = move_list_hosts(move, other->name, service->name);
		if (wire_strs_has(&hosts, move->asked->node))
			return jaco_err_set(err, JACO_CONFLICT, "%s/%s has its own %s on %s",
					    other->name, service->name, path, move->asked->node);
	}
	return 0;
}

static int move_check_directory(const struct move *move, const struct jaco_directory *directory,
				struct jaco_err *err)
{
	JACO_VIEW_FOREACH_RECORD(move->facts->view, "/deployment/", wire_deployment, other) {
		if (jaco_str_eq(other->name, move->deployment->name))
			continue;
		if (move_check_directory_users(move, other, directory->path, err) < 0)
			return -(int)err->code;
	}
	move_add(move, directory->name, directory->path);
	return 0;
}

int move_check_directories(const struct api_facts *facts, const struct wire_operation *operation,
			   struct jaco_err *err)
{
	struct move move = {.facts = facts, .arena = facts->arena, .asked = operation};

	for (size_t i = 0; i < operation->volumes.n; i++) {
		const char *path = operation->volumes.v[i].from;

		if (path[0] != '/')
			continue;
		JACO_VIEW_FOREACH_RECORD(facts->view, "/deployment/", wire_deployment, other)
			if (!jaco_str_eq(other->name, operation->deployment) &&
			    move_check_directory_users(&move, other, path, err) < 0)
				return jaco_err_pass(err);
	}
	return 0;
}

static int move_check_volume(const struct move *move, const char *name, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = move->manifest;
	const struct jaco_volume *volume = jaco_manifest_volume(manifest, name);
	const struct jaco_directory *directory = jaco_manifest_directory(manifest, name);

	if (directory)
		return move_check_directory(move, directory, err);
	if (!volume)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no volume %s",
				    move->deployment->name, name);
	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (&manifest->volumes[i] != volume &&
		    jaco_str_eq(manifest->volumes[i].engine_name, volume->engine_name))
			return jaco_err_set(err, JACO_CONFLICT,
					    "volumes %s and %s both have name: %s in the compose "
					    "file. Merge them into one volume first",
					    name, manifest->volumes[i].name, volume->engine_name);
	if (!jaco_str_is_in(name, move->in_use.items, move->in_use.n) &&
	    !volume_is_on_node(move->facts, move->asked->from_node, volume->engine_name))
		return move_check_absent(move, volume, err);
	if (volume->is_external && !volume->is_kept &&
	    !JACO_FIND(move->out->v, move->out->n, .from, volume->engine_name))
		move_ask(move, jaco_arena_printf(move->arena,
						 "volume %s is external, so others may be using %s "
						 "on %s; %s gets its own copy.",
						 volume->name, volume->engine_name,
						 move->asked->from_node, move->deployment->name));
	move_add(move, name, volume->engine_name);
	return 0;
}

static int move_check_target(struct move *move, struct jaco_err *err)
{
	const char *host = move->asked->node;

	move->target = jaco_keys_find_node(move->facts->view, host);
	if (!move->target)
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", host);
	if (move->target->intent != JACO_NODE_INTENT_ACTIVE)
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s is cordoned. Run: jaco node uncordon %s", host, host);
	return 0;
}

/* Has a switch taken @piece to the new node already? */
static bool move_has_arrived(const struct move *move, const struct wire_piece *piece)
{
	const struct wire_data *record = jaco_data_find(&move->copies.data, piece->place);

	return record && record->epoch && jaco_str_eq(record->node, move->asked->node) &&
	       !jaco_sites_has(&move->copies, jaco_copies_locate(&move->copies, NULL, piece->place),
			       move->asked->from_node);
}

/* @move has the manifest of @part. */
static int move_check_part(struct move move, const struct jaco_group_part *part,
			   struct jaco_err *err)
{
	move.deployment = part->deployment;
	move.copies = jaco_copies_read_current(move.facts->view, move.deployment, move.arena);
	if (!move.guest)
		jaco_strings_add(move.arena, &move.together, move.asked->part);
	for (size_t i = 0; i < move.deployment->pieces.n; i++) {
		const struct wire_piece *piece = &move.deployment->pieces.v[i];

		if (jaco_group_has_piece(part, piece) && !move_has_arrived(&move, piece) &&
		    !jaco_str_is_in(piece->name, move.together.items, move.together.n))
			jaco_strings_add(move.arena, &move.together, piece->name);
	}
	for (size_t i = 0; i < move.manifest->n_services; i++)
		if (wire_strs_has(&part->services, move.manifest->services[i].name) &&
		    move_check_service(&move, &move.manifest->services[i], err) < 0)
			return jaco_err_pass(err);
	for (size_t i = 0; i < move.together.n; i++)
		if (move_check_volume(&move, move.together.items[i], err) < 0)
			return jaco_err_pass(err);
	return 0;
}

/* The record of an earlier release has neither the table of data nor the sharers. */
static struct jaco_group move_find_group(const struct move *move)
{
	struct wire_deployment *own =
		jaco_arena_memdup(move->arena, move->deployment, sizeof(*own));
	const struct jaco_manifest *manifest = move->manifest;
	const char *name = move->asked->part;
	struct wire_strs users = {.n = 0};

	jaco_records_set_pieces(own, manifest, move->arena);
	own->sharers = move->facts->sharers;
	for (size_t i = 0; i < manifest->n_services; i++)
		if (jaco_pieces_access_to_any(manifest, &manifest->services[i],
					      &(struct jaco_strings){&name, 1}))
			wire_strs_add(&users, manifest->services[i].name, move->arena);
	return jaco_group_find(move->facts->view, own, users, move->arena);
}

int move_plan(const struct api_facts *facts, const struct wire_operation *move,
	      const struct wire_deployment *deployment, const struct jaco_manifest *manifest,
	      struct move_plan *out, struct jaco_err *err)
{
	struct move work = {.facts = facts,
			    .arena = facts->arena,
			    .asked = move,
			    .deployment = deployment,
			    .manifest = manifest,
			    .out = out};
	struct jaco_group group = move_find_group(&work);

	*out = (struct move_plan){.n = 0};
	if (move_check_target(&work, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < group.n; i++)
		for (size_t k = 0; k < group.v[i].deployment->pieces.n; k++)
			if (jaco_group_has_piece(&group.v[i], &group.v[i].deployment->pieces.v[k]))
				wire_strs_add(&work.carried,
					      group.v[i].deployment->pieces.v[k].place, work.arena);
	if (move_check_part(work, &group.v[0], err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 1; i < group.n; i++) {
		work.guest = group.v[i].deployment->name;
		work.manifest = deploy_read_manifest(facts, group.v[i].deployment, err);
		if (!work.manifest || move_check_part(work, &group.v[i], err) < 0)
			return jaco_err_wrap(err, "%s uses this data too, and cannot follow it",
					     work.guest);
	}
	return 0;
}

int move_recheck(const struct api_facts *facts, const struct wire_operation *move,
		 const struct wire_deployment *deployment, const struct jaco_manifest *manifest,
		 struct jaco_err *err)
{
	struct move_plan now;

	if (move->reverted) /* the services have run on that node before */
		return 0;
	if (move_plan(facts, move, deployment, manifest, &now, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < now.n; i++)
		if (!JACO_FIND(move->volumes.v, move->volumes.n, .from, now.v[i].from))
			return jaco_err_set(
				err, JACO_CONFLICT,
				"volume %s came into use during the copy, and would stay "
				"behind",
				now.v[i].name);
	return 0;
}

static int move_check_returning(const struct api_facts *facts, const struct jaco_group_part *part,
				struct jaco_needs_move change, struct jaco_err *err)
{
	const struct wire_node *target = jaco_keys_find_node(facts->view, change.to);
	struct jaco_copies copies = jaco_copies_read(facts->view, part->deployment, facts->arena);
	struct jaco_needs_gap gap;

	for (size_t i = 0; target && i < part->services.n; i++) {
		const struct wire_service *service =
			jaco_records_service(part->deployment, part->services.v[i]);

		if (!service->job && jaco_needs_check_placement(service, target, err) < 0)
			return jaco_err_pass(err);
	}
	change.services = part->services;
	gap = jaco_needs_find_gap(&copies, &change);
	return gap.service ? jaco_err_set(err, JACO_CONFLICT, "%s",
					  jaco_needs_describe(&gap, change.to, facts->arena))
			   : 0;
}

int move_check_return(const struct api_facts *facts, const struct wire_operation *undo,
		      const struct wire_deployment *deployment, struct jaco_err *err)
{
	const struct wire_operation_volume *first = undo->volumes.v;
	const struct wire_piece *piece = jaco_records_piece(deployment, first->from);
	struct jaco_needs_move change = {
		expected_find_node(facts->view, deployment->name, first->from), undo->node};
	struct jaco_group group;

	if (!piece || !piece->name || !change.from || jaco_str_eq(change.from, change.to))
		return 0;
	for (size_t i = 0; i < undo->volumes.n; i++)
		wire_strs_add(&change.carried, undo->volumes.v[i].from, facts->arena);
	group = jaco_group_find(facts->view, deployment,
				jaco_group_list_users(deployment, first->from, facts->arena),
				facts->arena);
	for (size_t i = 0; i < group.n; i++) {
		if (move_check_returning(facts, &group.v[i], change, err) >= 0)
			continue;
		jaco_err_detail(err, "hint", "first run: jaco volume move %s/%s %s",
				deployment->name, piece->name, change.to);
		return jaco_err_wrap(err, "the previous data is on %s", change.to);
	}
	return 0;
}
