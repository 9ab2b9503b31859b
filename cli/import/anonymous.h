/* SPDX-License-Identifier: Apache-2.0
 *
 * anonymous.h - finds the anonymous volumes that an import takes along. */
#pragma once

#include "cli/deploy/adopt.h"
#include "cli/import/import_compare.h"

/* List in @out the anonymous volumes of @project that may have data.  With @is_verbose, print each
 * one, and those that cannot be imported.
 *
 * Errors: PATH_NOT_FOUND - no node has them. */
int anonymous_find(struct cli *cli, const struct import_project *project, bool is_verbose,
		   struct adopt_anonymous *out, struct jaco_err *err);
