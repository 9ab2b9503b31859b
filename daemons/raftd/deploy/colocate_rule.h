/* SPDX-License-Identifier: Apache-2.0
 *
 * colocate_rule.h - finds the one node of services that share data, after one of them got a mount.
 *
 * Pure.  Services that mount the same data form a group, also through a chain of mounts.  A group
 * belongs on the node that has its data.  Services without data follow; data never does. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "libjaco/base/arena.h"

/* Where a service or its data is. */
struct colocate_site {
	const char *node;  /* NULL: nowhere yet */
	bool is_scattered; /* on other nodes too */
};

struct colocate_mount {
	size_t service;
	const char *name;  /* for messages */
	const char *place; /* the engine's volume or the path; NULL: no other service can have it */
	const char *movable; /* its name for jaco volume move; NULL: it has none */
	struct colocate_site site;
	bool is_new; /* the containers of the service do not have it */
};

struct colocate_service {
	struct colocate_site site;
	const char *goes_to; /* the result; NULL: it stays, or may start anywhere */
};

struct colocate {
	struct colocate_service *services;
	size_t n_services;
	struct colocate_mount *mounts;
	size_t n_mounts; /* at least one */
};

/* Data of one group on two nodes.  No service of that group moves. */
struct colocate_conflict {
	const struct colocate_mount *home, *away; /* @home is the one that cannot move, if any */
	size_t service;                           /* one that has a new mount */
};

/* Sets goes_to, and returns the conflicts.  A group is left alone if it has no new mount, or if
 * some of its data has several copies already. */
struct colocate_conflict *colocate_rule_apply(struct colocate *all, struct jaco_arena *arena,
					      size_t *out_n);
