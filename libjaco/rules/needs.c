/* SPDX-License-Identifier: Apache-2.0
 *
 * needs.c - judges each need by these rules:
 *
 * 1. A node lacks something only if it has looked and says so.
 * 2. A device, the directory of a bound volume, an external volume and the CPUs must exist.
 * 3. Files at a path, the address of a port, and a feature of the engine count only if some node
 *    has them.  So a path that all nodes have, or none, is the system's and ties no service.
 * 4. A service that changes its node must find there the files that it had, and take along all
 *    data that it has written. */
#include "libjaco/rules/needs.h"

#include <inttypes.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/constraint.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/wire/records.h"

/* --- one need --- */

/* A sandbox may hide /tmp, so a node does not call a path there missing.  But if another node sees
 * that path, it is not hidden. */
static struct jaco_copies_found needs_look(const struct jaco_copies *copies,
					   const struct jaco_copies_member *member,
					   const char *what)
{
	struct jaco_copies_found found = jaco_copies_look(copies, member, what);

	if (found.content == JACO_CONTENT_UNKNOWN && jaco_copies_find_place(member, what) &&
	    jaco_pieces_is_hidden(what) && !jaco_str_starts(what, "/dev/") &&
	    jaco_copies_list_providers(copies, what))
		found.content = JACO_CONTENT_MISSING;
	return found;
}

/* Podman accepts any number of CPUs. */
static bool needs_is_lacking(const struct jaco_copies *copies, const struct wire_need *need,
			     const struct jaco_copies_member *member)
{
	const struct wire_obs_engine *engine =
		jaco_view_getf(copies->view, "/obs/node/%s/engine", member->node->host);
	struct jaco_copies_found found = needs_look(copies, member, need->what ? need->what : "");

	switch (need->kind) {
	case JACO_NEED_DEVICE:
	case JACO_NEED_DIRECTORY:
	case JACO_NEED_VOLUME:
		return found.content == JACO_CONTENT_MISSING;
	case JACO_NEED_FILES:
		return found.content == JACO_CONTENT_MISSING ||
		       (found.content == JACO_CONTENT_EMPTY && !found.is_file && !found.is_shared);
	case JACO_NEED_CPUS:
		return engine && jaco_str_eq(engine->kind, "docker") && engine->cpus &&
		       engine->cpus < need->amount;
	case JACO_NEED_ENGINE:
		return engine && engine->api_offered && engine->api_offered < need->amount;
	case JACO_NEED_END:
		break;
	}
	return false;
}

static uint64_t needs_list_without(const struct jaco_copies *copies, const struct wire_need *need)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < copies->n_members; i++)
		if (needs_is_lacking(copies, need, &copies->members[i]))
			nodes |= UINT64_C(1) << i;
	return nodes;
}

static bool needs_are_all(const struct jaco_copies *copies, uint64_t nodes)
{
	return nodes && (size_t)__builtin_popcountll(nodes) == copies->n_members;
}

bool jaco_needs_has_no_engine(const struct jaco_copies *copies, const struct wire_need *need)
{
	return need->kind == JACO_NEED_ENGINE &&
	       needs_are_all(copies, needs_list_without(copies, need));
}

/* An external volume that was in use and is gone is missing data, which has its own remedies. */
uint64_t jaco_needs_list_lacking(const struct jaco_copies *copies, const struct wire_need *need)
{
	uint64_t nodes = needs_list_without(copies, need);

	if (!need->what && need->kind != JACO_NEED_CPUS)
		return 0;
	if (nodes && need->kind == JACO_NEED_FILES &&
	    !jaco_copies_list_providers(copies, need->what))
		return 0;
	if (needs_are_all(copies, nodes) &&
	    (need->kind == JACO_NEED_ENGINE ||
	     (need->kind == JACO_NEED_VOLUME && jaco_copies_is_used(copies, NULL, need->what))))
		return 0;
	return nodes;
}

static bool needs_is_unmet(const struct jaco_copies *copies, const struct wire_need *need,
			   const struct jaco_copies_member *member)
{
	return member && needs_is_lacking(copies, need, member) &&
	       jaco_needs_list_lacking(copies, need);
}

const struct wire_need *jaco_needs_find_unmet(const struct jaco_copies *copies,
					      const struct wire_service *service, const char *host)
{
	for (size_t i = 0; i < service->needs.n; i++)
		if (service->needs.v[i].kind != JACO_NEED_FILES &&
		    needs_is_unmet(copies, &service->needs.v[i], jaco_copies_member(copies, host)))
			return &service->needs.v[i];
	return NULL;
}

/* --- a change of nodes --- */

/* The record remembers the files of a node that cannot report, or has lost its disk. */
static bool needs_had_files(const struct jaco_copies *copies, const char *service, const char *path,
			    const char *host)
{
	const struct jaco_copies_member *member = jaco_copies_member(copies, host);
	const struct wire_piece *piece = jaco_records_piece(copies->deployment, path);
	struct jaco_copies_found found = member ? jaco_copies_look(copies, member, path)
						: (struct jaco_copies_found){JACO_CONTENT_UNKNOWN};

	if (found.is_file || found.is_shared)
		return true;
	if (jaco_pieces_find_address(path))
		return found.content != JACO_CONTENT_MISSING;
	if (piece && piece->writers.n > 0)
		return false; /* it is data */
	return jaco_copies_is_used(copies, service, path) || found.content == JACO_CONTENT_FILLED;
}

static bool needs_is_carried(const struct jaco_needs_move *move, const char *place)
{
	return place && jaco_path_is_below_any(place, move->carried.v, move->carried.n);
}

static bool needs_is_missed(const struct jaco_copies *copies, const struct jaco_needs_move *move,
			    const char *service, const struct wire_need *need)
{
	const struct jaco_copies_member *to = jaco_copies_member(copies, move->to);

	if (!to || needs_is_carried(move, need->what))
		return false;
	if (need->kind != JACO_NEED_FILES || !need->what)
		return needs_is_unmet(copies, need, to);
	return needs_is_lacking(copies, need, to) &&
	       needs_had_files(copies, service, need->what, move->from);
}

static bool needs_uses_carried(const struct jaco_copies *copies, const struct jaco_needs_move *move,
			       const char *service)
{
	for (size_t i = 0; i < copies->deployment->pieces.n; i++) {
		const struct wire_piece *piece = &copies->deployment->pieces.v[i];

		if (needs_is_carried(move, piece->place) &&
		    jaco_copies_is_used(copies, service, piece->place))
			return true;
	}
	return false;
}

/* A directory without an id has never had files.  All nodes see the same network mount.  A reader
 * on a third node can stay with its anonymous volume, unless it has found files in what moves. */
static bool needs_is_left(const struct jaco_copies *copies, const struct jaco_needs_move *move,
			  const char *service, const struct wire_copy *copy)
{
	const struct wire_piece *piece = jaco_records_piece(copies->deployment, copy->place);
	const struct jaco_copies_member *to = jaco_copies_member(copies, move->to);
	bool is_own = copy->written && wire_strs_has(&copy->users, service) &&
		      (jaco_str_eq(copy->node, move->from) ||
		       (jaco_copies_is_anonymous(copies, copy) &&
			(move->counts_doubts || needs_uses_carried(copies, move, service)))) &&
		      (!piece || jaco_records_is_user(piece, service));
	bool is_carried = needs_is_carried(move, copy->place);
	const struct wire_service *user = jaco_records_service(copies->deployment, service);
	const struct wire_need *need = JACO_FIND(user->needs.v, user->needs.n, .what, copy->place);
	/* a switch leaves an older copy at the same path, which looks like the user's settings */
	bool has_older_copies = piece && piece->writers.n == 0 && user->epoch;
	bool is_provided = to && need && need->settings && !has_older_copies &&
			   !needs_is_lacking(copies, need, to);

	if (!is_own || is_provided || is_carried || (*copy->place == '/' && !copy->id))
		return false;
	return !to ||
	       !(jaco_copies_locate(copies, service, copy->place) >> (to - copies->members) & 1);
}

/* The record has no data of jobs, caches and several replicas, nor of a node that cannot look. */
static const char *needs_find_unrecorded(const struct jaco_copies *copies,
					 const struct jaco_needs_move *move, const char *service,
					 const struct jaco_copies_member *from)
{
	const char *prefix = jaco_copies_replicas(copies, service);
	const struct wire_obs_gen *seen;

	for (size_t i = 0; i < copies->deployment->pieces.n; i++) {
		const struct wire_piece *piece = &copies->deployment->pieces.v[i];

		if (!piece->name && !needs_is_carried(move, piece->place) &&
		    wire_strs_has(&piece->writers, service) &&
		    !(from && jaco_copies_look(copies, from, piece->place).is_shared))
			return piece->place;
	}
	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica) {
		(void)jaco_copies_find_container(copies->view, replica, &seen);
		if (seen && seen->keeps_data && seen->volumes.n == 0) /* it cannot list them */
			return JACO_REPLICA_VOLUME_PREFIX;
		for (size_t i = 0; from && seen && i < seen->volumes.n; i++) {
			const struct wire_obs_place *files =
				jaco_copies_find_place(from, seen->volumes.v[i]);

			if (files && files->content != JACO_CONTENT_EMPTY &&
			    !jaco_records_piece(copies->deployment, files->place))
				return files->place;
		}
	}
	return NULL;
}

static const char *needs_find_left(const struct jaco_copies *copies,
				   const struct jaco_needs_move *move,
				   const struct wire_service *service)
{
	for (size_t i = 0; !service->job && i < copies->n; i++)
		if (needs_is_left(copies, move, service->name, &copies->v[i]))
			return copies->v[i].place;
	if (!move->counts_doubts && !(service->standby_of && service->replicas > 1))
		return NULL;
	return needs_find_unrecorded(copies, move, service->name,
				     jaco_copies_member(copies, move->from));
}

/* A job finds its node at each run. */
struct jaco_needs_gap jaco_needs_find_gap(const struct jaco_copies *copies,
					  const struct jaco_needs_move *move)
{
	struct jaco_needs_gap gap = {.service = NULL};

	for (size_t i = 0; i < move->services.n && !gap.is_fatal; i++) {
		const struct wire_service *service =
			jaco_records_service(copies->deployment, move->services.v[i]);

		if (!service)
			continue;
		for (size_t k = 0; !service->job && k < service->needs.n && !gap.is_fatal; k++) {
			const struct wire_need *need = &service->needs.v[k];

			if (needs_is_missed(copies, move, service->name, need))
				gap = (struct jaco_needs_gap){service->name, need, NULL,
							      need->kind != JACO_NEED_FILES};
		}
		if (gap.service && !(move->counts_doubts && gap.service == service->name))
			continue;
		gap.place = needs_find_left(copies, move, service);
		if (gap.place)
			gap.service = service->name;
	}
	return gap;
}

/* --- words --- */

const char *jaco_needs_name(const struct wire_need *need, struct jaco_arena *arena)
{
	static const char *const nouns[JACO_NEED_END] = {[JACO_NEED_DEVICE] = "device",
							 [JACO_NEED_DIRECTORY] = "directory",
							 [JACO_NEED_VOLUME] = "external volume",
							 [JACO_NEED_FILES] = "the content of",
							 [JACO_NEED_ENGINE] =
								 "an engine that supports"};

	if (jaco_pieces_find_address(need->what))
		return jaco_arena_printf(arena, "address %s", jaco_pieces_find_address(need->what));
	if (need->kind == JACO_NEED_CPUS)
		return jaco_arena_printf(arena, "%" PRIu64 " CPUs", need->amount);
	return jaco_arena_printf(arena, "%s %s", nouns[need->kind], need->what ? need->what : "");
}

const char *jaco_needs_describe(const struct jaco_needs_gap *gap, const char *to,
				struct jaco_arena *arena)
{
	const char *service =
		gap->deployment ? jaco_arena_printf(arena, "%s/%s", gap->deployment, gap->service)
				: gap->service;

	if (gap->need)
		return jaco_arena_printf(arena, "%s needs %s, which %s lacks", service,
					 jaco_needs_name(gap->need, arena), to);
	return jaco_arena_printf(arena, "%s has data in %s, which is not copied to %s", service,
				 jaco_str_starts(gap->place, JACO_REPLICA_VOLUME_PREFIX)
					 ? "an anonymous volume"
					 : gap->place,
				 to);
}

static const char *needs_find_label(const void *ctx, const char *name)
{
	return wire_dict_get(&((const struct wire_node *)ctx)->labels, name);
}

int jaco_needs_check_placement(const struct wire_service *service, const struct wire_node *node,
			       struct jaco_err *err)
{
	struct jaco_constraint_node place = {.name = node->host,
					     .arch = node->arch ? node->arch : "",
					     .label = needs_find_label,
					     .ctx = node};

	if (service->placement == JACO_PLACE_HOSTS && !wire_strs_has(&service->hosts, node->host))
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s is pinned to other hosts: add %s to its hosts: first",
				    service->name, node->host);
	for (size_t i = 0; i < service->constraints.n; i++)
		if (!jaco_constraint_holds(service->constraints.v[i], &place))
			return jaco_err_set(err, JACO_CONFLICT,
					    "%s cannot move to %s because of the constraint %s",
					    service->name, node->host, service->constraints.v[i]);
	return 0;
}
