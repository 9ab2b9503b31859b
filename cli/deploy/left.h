/* SPDX-License-Identifier: Apache-2.0
 *
 * left.h - stops an apply that would give a service other files, or none, at a path where it has
 * data, and lets the user take that data along. */
#pragma once

#include "cli/deploy/deploy.h"

/* Add to @files->kept_paths the directories of @manifest that a deleted deployment of its name had
 * adopted.  Returns 1 if the files must be read again, else 0. */
int left_recall(struct cli *cli, struct manifest_request *files,
		const struct jaco_manifest *manifest, struct jaco_err *err);

/* Decide about each such volume or directory of @req, by request->adopt or by asking.  A dry run
 * only warns.  Data that is taken along stays where it is, and the new name refers to it: volumes
 * are added to @req, and directories to request->files.kept_paths.
 *
 * Returns 1 if the files must be read again, else 0.
 * Errors: VALIDATION_FAILED - nobody has decided. */
int left_offer(struct cli *cli, struct deploy_request *request,
	       const struct jaco_manifest *manifest, struct wire_apply *req, struct jaco_err *err);
