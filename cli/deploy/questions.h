/* SPDX-License-Identifier: Apache-2.0
 *
 * questions.h - shows what deployd asks about data, and collects the answers. */
#pragma once

#include "cli/deploy/deploy.h"

/* Answer the questions of @plan in @req, by request->adopt or at the terminal.  A dry run leaves
 * them open.  Returns 1 if the files must be read again, else 0.
 * Errors: VALIDATION_FAILED - nobody has answered. */
int questions_answer(struct cli *cli, struct deploy_request *request,
		     const struct jaco_manifest *manifest, struct wire_applied plan,
		     struct wire_apply *req, struct jaco_err *err);

/* Print the questions of @got as warnings.  @manifest is needed only for a dry run. */
void questions_warn(struct cli *cli, const struct jaco_manifest *manifest, struct wire_applied got);

/* Ask the question that a rollback has failed with, and clear @err.
 * Errors: VALIDATION_FAILED - the user has not agreed. */
int questions_confirm(struct cli *cli, struct wire_strs *answers, struct jaco_err *err);
