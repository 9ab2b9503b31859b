/* SPDX-License-Identifier: Apache-2.0
 *
 * operation.h - interprets the record of an operation on data, such as a restore or a move.
 * Pure.
 *
 * deployd writes the record (operation/operation.c), schedd advances its phase (data/operation.h),
 * and the runtimed of its node fills the volumes (operation/operation.h). */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/daemon/view.h"
#include "libjaco/model/recipe/single.h"
#include "libjaco/wire/wire.h"

#define JACO_OPERATION_SERIAL "/serial/operation"

/* The number under which the files of an upgrade are stored until its switch applies them. */
#define JACO_REVISION_STAGED UINT32_MAX

/* Ends the refusal of data that cannot be exchanged. */
#define JACO_OPERATION_COPY_ADVICE                                                                 \
	"Change its files with jaco cp or jaco exec; jaco backup restore --output FILE "           \
	"downloads a backup"

/* What differs between the kinds.  deployd has a table of their drafts, and runtimed one of how
 * each source fills the data. */
struct jaco_operation_type {
	const char *command; /* that cancels it with --cancel */
	const char *done;    /* "moved" */
	bool has_hold;       /* it reads the data in use, whose writers stop for the end of that */
	bool changes_node;   /* of its services */
	bool replaces;       /* they get other files, and an undo brings the previous ones back */
	bool rewinds;        /* those files may be older, so the @older-data jobs run */
};

const struct jaco_operation_type *jaco_operation_type(const struct wire_operation *operation);

const char *jaco_operation_key(const char *deployment, uint64_t id, struct jaco_arena *arena);

/* The engine name of the volume that @operation fills for the volume @name of the compose file.
 * The id makes it unique in the cluster, and the time does so among clusters. */
const char *jaco_operation_name_volume(const struct wire_operation *operation, const char *name,
				       struct jaco_arena *arena);

/* Has it neither switched nor failed?  Other operations on its data wait for that. */
bool jaco_operation_is_pending(const struct wire_operation *operation);

/* May it have lost writes, and has nobody dismissed that? */
bool jaco_operation_has_open_loss(const struct wire_operation *operation);

/* Does it replace host directories instead of volumes?  A move may have both. */
bool jaco_operation_is_directory(const struct wire_operation *operation);

/* Does its node exchange its database or directories with those in use, in phase switch?
 * Files go straight into a directory that is empty, and stay next to one that cannot be renamed. */
bool jaco_operation_exchanges(const struct wire_operation *operation);

/* What the steps for the single database of @operation need. */
struct jaco_single jaco_operation_read_single(const struct wire_operation *operation);

/* The id of the copy in which it has kept the previous content of that database; or NULL. */
const char *jaco_operation_name_copy(const struct wire_operation *operation,
				     struct jaco_arena *arena);

/* Must the containers on @host that write to its old data be stopped?  That is so for the last
 * copy of a move or a promotion, for the conversion of an upgrade, and while directories are
 * exchanged. */
bool jaco_operation_holds(const struct wire_operation *operation, const char *host);

/* Must @deployment be stopped for a rollback with data?  That is so from the moment when all its
 * operations have their data until the last one has switched. */
bool jaco_operation_stops(const struct jaco_view *view, const char *deployment);

/* Is it a planned promotion whose services stop or start again?  That takes seconds, so the
 * ingress delays the deployment's requests instead of letting them fail. */
bool jaco_operation_pauses(const struct wire_operation *operation);

/* The place of each current copy, with the one that it has after the switch. */
struct wire_dict jaco_operation_list_places(const struct wire_operation *operation,
					    struct jaco_arena *arena);

/* The name under which the previous data of @volume is kept after the switch.  For a directory,
 * that is the data which the operation's node had at its path. */
const char *jaco_operation_previous(const struct wire_operation *operation,
				    const struct wire_operation_volume *volume,
				    struct jaco_arena *arena);

/* The entry for @operation in the report of its node, which may be NULL; NULL if it has none. */
const struct wire_obs_operation *jaco_operation_find_work(const struct wire_operation *operation,
							  const struct wire_obs_operations *seen);

/* The way back after the switch of @operation, as a switch of its own. */
struct wire_operation jaco_operation_reverse(const struct wire_operation *operation,
					     struct jaco_arena *arena);

/* The latest operation whose switch has left @volume on @node as the previous data; or NULL. */
const struct wire_operation *jaco_operation_find_replacer(const struct jaco_view *view,
							  const char *volume, const char *node);

/* The latest operation that has replaced data of @part, or of the volume with that name; with
 * @database, only that one.  NULL if there is no record of one, or if a major upgrade or an
 * operation on all databases has replaced the data since. */
const struct wire_operation *jaco_operation_find_undoable(const struct jaco_view *view,
							  const struct wire_deployment *deployment,
							  const char *part, const char *database,
							  struct jaco_arena *arena);
