/* SPDX-License-Identifier: Apache-2.0
 *
 * images.h - restores images that no registry has from the backups of their deployments. */
#pragma once

#include "cli/backup/backups.h"

struct backup_image {
	struct wire_backup_open backup;
	const char *name;
	const char *id; /* the image id in the engine it was saved from */
};

struct backup_images {
	struct backup_image *items;
	size_t n;
};

/* Append and print the images of the deployments in @parts that no node has. */
int images_find_missing(struct cli *cli, const struct backup_parts *parts,
			struct backup_images *out, struct jaco_err *err);

/* Send the image to one node; the other nodes copy it from there. */
int images_restore(struct cli *cli, const struct backup_image *image, struct jaco_err *err);
