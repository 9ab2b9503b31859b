/* SPDX-License-Identifier: Apache-2.0
 *
 * needs.h - compares what a service needs with what the nodes have.  Pure over a view.
 *
 * service.needs has the list, and copies.h the data.  Placement, rollouts, standbys, drains and
 * moves all ask here. */
#pragma once

#include "libjaco/rules/copies.h"

/* Why a service would not be the same on another node.  Borrows from the view. */
struct jaco_needs_gap {
	const char *service;          /* NULL: it would be the same */
	const struct wire_need *need; /* that the other node lacks; or NULL, and */
	const char *place;            /* this data stays behind */
	bool is_fatal;                /* no container can start there */
	const char *deployment; /* of @service, if that only shares data with the one that moves */
};

/* Must a node look at the path need.what? */
static inline bool jaco_needs_is_path(const struct wire_need *need)
{
	return need->what && *need->what == '/';
}

/* The members that are known to lack @need.  The members of @copies must have been read. */
uint64_t jaco_needs_list_lacking(const struct jaco_copies *copies, const struct wire_need *need);

/* Do all members report an engine that lacks @need? */
bool jaco_needs_has_no_engine(const struct jaco_copies *copies, const struct wire_need *need);

/* The first need without which no container of @service starts on @host; or NULL. */
const struct wire_need *jaco_needs_find_unmet(const struct jaco_copies *copies,
					      const struct wire_service *service, const char *host);

/* Check that the hosts and constraints of @service allow @node.  Errors: CONFLICT. */
int jaco_needs_check_placement(const struct wire_service *service, const struct wire_node *node,
			       struct jaco_err *err);

/* A change of nodes. */
struct jaco_needs_move {
	const char *from, *to;
	struct wire_strs services; /* all that move, see group.h */
	struct wire_strs carried;  /* the places of the data that moves too */
	/* A person decides, so any data that may stay counts, and is reported beside a need. */
	bool counts_doubts;
};

/* A fatal gap comes first, then files that @move->to lacks, then data that stays. */
struct jaco_needs_gap jaco_needs_find_gap(const struct jaco_copies *copies,
					  const struct jaco_needs_move *move);

/* "device /dev/ttyUSB0" */
const char *jaco_needs_name(const struct wire_need *need, struct jaco_arena *arena);

/* "web needs device /dev/ttyUSB0, which n2 lacks" */
const char *jaco_needs_describe(const struct jaco_needs_gap *gap, const char *to,
				struct jaco_arena *arena);
