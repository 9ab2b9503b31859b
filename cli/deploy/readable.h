/* SPDX-License-Identifier: Apache-2.0
 *
 * readable.h - stops an apply after which a database would not read the files that it has. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* The files only raise the doubt; the running container is asked.  Without an answer, the apply
 * continues.  Errors: VALIDATION_FAILED. */
int readable_check(struct cli *cli, const struct jaco_manifest *manifest, bool only_warns,
		   struct jaco_err *err);
