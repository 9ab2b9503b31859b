/* SPDX-License-Identifier: Apache-2.0
 *
 * restore_aside.h - prepares the deployment of jaco backup restore --as. */
#pragma once

#include "cli/backup/restore_part.h"

/* Create the deployment @name for the @n parts of one deployment, or ask if it exists.  One part
 * gets only its service, and several get the whole application.  Returns 1 if it was created. */
int restore_aside_prepare(struct cli *cli, struct restore *restores, size_t n, const char *name,
			  struct jaco_err *err);
