/* SPDX-License-Identifier: Apache-2.0
 *
 * latest.h - reports what only the cluster knows about the latest backup of a part. */
#pragma once

#include "cli/backup/backups.h"

/* If the latest backup of @part has shrunk, warn and name the one before.  @node reads the
 * storage. */
void latest_warn_shrunk(struct cli *cli, const char *node, const struct backup_part *part);

/* Unchanged files get no hourly backup.  Repeat the first of @rows, with the last time at which it
 * was found to be current. */
void latest_extend(struct cli *cli, const struct backup_part *part, struct backup_rows *rows);
