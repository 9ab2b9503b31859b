/* SPDX-License-Identifier: Apache-2.0
 *
 * redeploy.h - chooses the revision of a rollback. */
#pragma once

#include "daemons/deployd/admission/admission.h"

/* Read the revision that @req returns to, and describe the choice in @answer.
 * Errors: NO_PREVIOUS_REVISION, REVISION_NOT_FOUND; CONFLICT - the deployment is stopped. */
int redeploy_read_rollback_target(const struct api_facts *facts, const struct wire_rollback *req,
				  struct wire_revision *out, struct wire_rolled_back *answer,
				  struct jaco_err *err);
