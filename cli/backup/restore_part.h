/* SPDX-License-Identifier: Apache-2.0
 *
 * restore_part.h - reads and checks one part of jaco backup restore. */
#pragma once

#include "cli/backup/backups.h"
#include "libjaco/model/manifest/manifest.h"

struct restore {
	const struct backup_part *part;
	const char *id; /* of its backup; NULL: the latest */
	uint64_t at;    /* instead: the log is replayed up to this time */
	uint64_t writer; /* the revision whose server wrote that log; 0: the current one does */
	bool is_fresh;   /* the deployment of --as is made for this restore */
	bool has_siblings; /* the command restores other parts too */
	struct wire_revision revision;
	const struct jaco_manifest *manifest;
	const struct jaco_backup *backup;
	const struct jaco_service *service; /* the database, or a user of the files; or NULL */
	const char *target;                 /* where that user mounts them; or NULL */
	bool was_lost;                      /* its database had no data before the restore */
	bool is_dated;                      /* its age has been printed */
};

/* Read the settings of the part from the current revision, and its service from the writer's. */
int restore_read(struct cli *cli, struct restore *restore, struct jaco_err *err);

/* Errors: CONFLICT - a volume is on a file server, or on several nodes. */
int restore_check_volumes(struct cli *cli, const struct restore *restore, struct jaco_err *err);

/* Errors: CONFLICT - the user has declined; those of cli_confirm(). */
int restore_confirm(struct cli *cli, const char *question, struct jaco_err *err);
