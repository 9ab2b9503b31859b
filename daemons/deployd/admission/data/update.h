/* SPDX-License-Identifier: Apache-2.0
 *
 * update.h - finds the backed-up parts that new images may convert, and has them backed up before
 * the release.  operation/rollback_data.h brings them back. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* The backup of @part; or NULL.  Accepts a NULL @manifest. */
const struct jaco_backup *update_find_backup(const struct jaco_manifest *manifest,
					     const char *part);

/* Add the parts that @service may convert: the databases of @manifest, and those in its own files.
 * Its other files, such as uploads, count only @with_files. */
void update_add_parts(const struct jaco_manifest *manifest, const struct jaco_service *service,
		      bool with_files, struct wire_strs *parts, struct jaco_arena *arena);

/* Set @apply->next.converts and @apply->backups.  The images must have been chosen. */
void update_decide(struct apply *apply);

/* Start the backups of @apply->backups with the new revision @deployment. */
void update_put(const struct apply *apply, struct wire_deployment *deployment);

/* The part that @job backs up; NULL: it is another job, or a service. */
const struct jaco_backup *update_get_part(const struct jaco_service *job);

/* Is @backup that of a database server, which any service may migrate? */
bool update_is_database(const struct jaco_manifest *manifest, const struct jaco_backup *backup);

/* Does @service write to the volume or directory of @backup? */
bool update_writes_files(const struct jaco_manifest *manifest, const struct jaco_service *service,
			 const struct jaco_backup *backup);

/* Can the saved log of @backup restore the present? */
bool update_has_log(const struct apply *apply, const struct jaco_backup *backup);

/* May the release migrate with a pulled image?  It has a new one, or changes no built service. */
bool update_pulls(const struct apply *apply);
