/* SPDX-License-Identifier: Apache-2.0
 *
 * missing.h - finds data that has a backup and is missing or was deleted, and offers the backup. */
#pragma once

#include "cli/data/backups.h"

/* Reduce @parts to those that are missing and have a backup, and print them. */
int missing_filter(struct cli *cli, struct backup_parts *parts, struct jaco_err *err);

/* After an apply: name the command that restores the missing or deleted data of @deployment. */
void missing_offer(struct cli *cli, const char *deployment);

/* Before the latest backup of @part is restored: warn if it was made after its volumes were
 * deleted, and name the last one before that. */
void missing_warn(struct cli *cli, const char *node, const struct backup_part *part);

/* jaco start --empty: give up the missing data of @deployment, or of @part if that is not NULL.
 * Errors: CONFLICT - nothing is missing, or the data is on an unreachable member. */
int missing_start_empty(struct cli *cli, const char *deployment, const char *part,
			struct jaco_err *err);
