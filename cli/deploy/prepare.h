/* SPDX-License-Identifier: Apache-2.0
 *
 * prepare.h - resolves the files of an apply, and sends the images and bundles that they name. */
#pragma once

#include "cli/deploy/manifest.h"

/* Build and send the images, and note them in @files.  Returns what a command returns. */
int prepare_build(struct cli *cli, struct manifest_request *files, struct jaco_err *err);

/* Resolve @files and, unless @dry_run, send their bundles.  Errors: as
 * manifest_resolve_fitting(). */
int prepare_files(struct cli *cli, struct manifest_request *files, bool dry_run,
		  struct jaco_findings *findings, struct jaco_resolved *out, struct jaco_err *err);
