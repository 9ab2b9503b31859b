/* SPDX-License-Identifier: Apache-2.0
 *
 * deploy.h - runs an apply: reads the facts, lets admission decide, and commits the result. */
#pragma once

#include "daemons/raftd/admission/admission.h"

/* Apply the files of @req and reply to @call.  Errors: those of deploy.apply. */
int deploy_run(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
	       const struct deploy_cause *cause, struct jaco_err *err);
