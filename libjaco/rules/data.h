/* SPDX-License-Identifier: Apache-2.0
 *
 * data.h - says which copy of a volume or directory is the current one.  Pure over a view.
 *
 * 1. Data that was adopted or switched has one record, /data/<id>, for all deployments that use it.
 *    Other data is where the files say.
 * 2. The record lists the names by which files refer to it.  So every revision finds the current
 *    copy, also after a rollback or a deletion.
 * 3. A switch changes the record and raises its epoch.  Revisions and spec hashes stay the same.
 * 4. Each container belongs to an epoch, and mounts the copies of that epoch.  schedd replaces one
 *    that is older than its service's, and runtimed does not start it.
 *
 * deployd writes the records, with switch.h.  copies.h adds what containers and nodes have
 * shown. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

/* The texts and lists of these records are borrowed from the view. */
struct jaco_data {
	struct wire_data *v;
	size_t n;
};

/* The records that name @deployment. */
struct jaco_data jaco_data_read(const struct jaco_view *view,
				const struct wire_deployment *deployment, struct jaco_arena *arena);

/* The same for the deployment @name, which need not exist. */
struct jaco_data jaco_data_read_named(const struct jaco_view *view, const char *name,
				      struct jaco_arena *arena);

/* The record whose current copy is @place; or NULL. */
struct wire_data *jaco_data_find(const struct jaco_data *data, const char *place);

/* The record of which @place is or was a copy; or NULL.  @volume is its name in the files. */
const struct wire_data *jaco_data_trace(const struct jaco_data *data, const char *place,
					const char *volume);

/* Do the files of @deployment refer to a record by the name @volume, or did they? */
bool jaco_data_has_name(const struct jaco_data *data, const char *deployment, const char *volume);

/* The name by which @deployment refers to @volume. */
struct wire_data_name jaco_data_name(const char *deployment, const struct jaco_volume *volume);

bool jaco_data_is_same_name(const struct wire_data_name *a, const struct wire_data_name *b);

/* The record that @volume of @deployment refers to; or NULL.  @out_name may be NULL. */
struct wire_data *jaco_data_lookup(const struct jaco_data *data, const char *deployment,
				   const struct jaco_volume *volume,
				   const struct wire_data_name **out_name);

/* The name by which another deployment, even a deleted one, keeps @record when the volumes of
 * @deployment are deleted; or NULL.  One that only borrows a volume of @deployment does not. */
const struct wire_data_name *jaco_data_find_keeper(const struct wire_data *record,
						   const char *deployment);

/* Let @manifest mount the copies of @epoch.  Their names are copied to @arena. */
void jaco_data_resolve(const struct jaco_data *data, uint64_t epoch,
		       const struct jaco_manifest *manifest, struct jaco_arena *arena);

/* Make @place the current copy of @record.  @node may be NULL. */
void jaco_data_switch(struct wire_data *record, const char *place, const char *node, uint64_t epoch,
		      struct jaco_arena *arena);

/* Does the container of @gen mount a copy that is no longer the current one?  @service may be
 * NULL. */
bool jaco_data_is_replaced(const struct jaco_view *view, const struct wire_deployment *deployment,
			   const struct wire_service *service, const struct wire_replica_gen *gen);

/* --- data_legacy.c: the records of earlier releases, until deployd has converted them --- */

/* What a view needs for the records in either form. */
#define JACO_DATA_PREFIXES "/data/", "/volume/"

/* Add the older records of @deployment to @data.  They have no id. */
void jaco_data_add_legacy(struct jaco_data *data, const struct jaco_view *view,
			  const struct wire_deployment *deployment, struct jaco_arena *arena);

/* The epoch of the last switch of the data of @service; 0: there was none. */
uint64_t jaco_data_get_epoch(const struct jaco_view *view, const struct wire_deployment *deployment,
			     const struct wire_service *service);

/* The epoch of a container, rollout or operation whose record has @epoch and @revision.  The number
 * of a revision stands in for a missing one; real epochs begin far above all such numbers. */
static inline uint64_t jaco_data_epoch(uint64_t epoch, uint64_t revision)
{
	return epoch > revision ? epoch : revision;
}

/* Is @place the current copy of any record, in either form? */
bool jaco_data_is_current(const struct jaco_view *view, const char *place);
