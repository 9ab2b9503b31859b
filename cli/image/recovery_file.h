/* SPDX-License-Identifier: Apache-2.0
 *
 * recovery_file.h - keeps recovery files, which have the keys to all backups, out of projects and
 * images.  Earlier versions wrote one into the current directory. */
#pragma once

#include "cli/command/cli.h"

/* In the first line of every recovery file. */
#define RECOVERY_FILE_MARK "backups of a JACO cluster"

/* An unused path for a recovery file of @cluster, in the user's configuration directory, which this
 * creates.  @out_first is the path that it prefers, used or not.
 * Errors: VALIDATION_FAILED - HOME is not set; INTERNAL. */
const char *recovery_file_choose(struct cli *cli, const char *cluster, const char **out_first,
				 struct jaco_err *err);

/* Is @path a recovery file?  Only files with "recovery" in their name are opened. */
bool recovery_file_is(const char *path);

/* Warn about a recovery file in the same directory as the file @neighbour. */
void recovery_file_warn_beside(struct cli *cli, const char *neighbour);

/* Warn if the new recovery file @path is in a project or in a Git checkout. */
void recovery_file_warn_written(struct cli *cli, const char *path);

/* Errors: VALIDATION_FAILED - the directory @context has a recovery file that a build can copy. */
int recovery_file_check_context(struct cli *cli, const char *context, struct jaco_err *err);
