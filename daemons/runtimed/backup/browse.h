/* SPDX-License-Identifier: Apache-2.0
 *
 * browse.h - prepares the containers that work on single files of a backup (browse.sh). */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Check the fields of @req that concern a path.  Errors: VALIDATION_FAILED. */
int browse_check(struct runtimed *rt, const struct wire_backup_open *req, struct jaco_err *err);

/* The arguments of the script for @req, which has a path. */
struct jaco_strings browse_make_command(const struct wire_backup_open *req,
					struct jaco_arena *arena);

/* Copy jaco-files to the slot's directory @dir, if the script of @job may need it.  A failure is
 * logged, and the script fails if it does. */
void browse_install_program(const struct jaco_service *job, const char *dir);
