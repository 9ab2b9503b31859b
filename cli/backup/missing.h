/* SPDX-License-Identifier: Apache-2.0
 *
 * missing.h - finds data that has a backup and is missing or was deleted, and offers the backup. */
#pragma once

#include "cli/backup/backups.h"
#include "libjaco/rules/expected.h"

/* The numbers of parts that are not known to be present, and cannot be restored now. */
struct missing_left {
	size_t n_away;  /* on an unreachable member, or on a standby */
	size_t n_other; /* without a backup, or a node has not reported */
};

/* Reduce @parts to those that are missing and have a backup, and print them. */
int missing_filter(struct cli *cli, struct backup_parts *parts, struct missing_left *out_left,
		   struct jaco_err *err);

/* A copy of what the cluster knows of a part: the view changes during calls. */
struct missing {
	enum jaco_copy_state state;
	const char *node;
	const char *promotable; /* a service whose standby is newer than the backup; or NULL */
	uint64_t saved, deleted, accepted; /* wall times; 0: never */
	uint64_t created;                  /* of the deployment; only from missing_read_part() */
};

/* The data counts as present if the cluster cannot be asked. */
struct missing missing_read_part(struct cli *cli, const struct backup_part *part);

/* After an apply: name the command that restores the missing or deleted data of @deployment. */
void missing_offer(struct cli *cli, const char *deployment);

/* Before the latest backup of @part is restored: warn if it was made after its volumes were
 * deleted, and name the last one before that. */
void missing_warn(struct cli *cli, const char *node, const struct backup_part *part);

/* jaco start --empty: give up the missing data of @deployment, or of @part if that is not NULL.
 * If @part has its data, ask, and then replace that with nothing.
 * Errors: CONFLICT - that is not confirmed, or the data is on an unreachable member. */
int missing_start_empty(struct cli *cli, const char *deployment, const char *part,
			struct jaco_err *err);

struct backup_image {
	struct wire_backup_open backup;
	const char *name;
	const char *id; /* the image id in the engine it was saved from */
	bool is_untagged; /* another image has its name */
};

struct backup_images {
	struct backup_image *items;
	size_t n;
};

/* Append and print the images of the deployments in @parts that no node has. */
int missing_find_images(struct cli *cli, const struct backup_parts *parts,
			struct backup_images *out, struct jaco_err *err);

/* Send the image to one node; the other nodes copy it from there. */
int missing_restore_image(struct cli *cli, const struct backup_image *image, struct jaco_err *err);
