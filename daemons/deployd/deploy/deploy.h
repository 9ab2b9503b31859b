/* SPDX-License-Identifier: Apache-2.0
 *
 * deploy.h - runs an apply: reads the facts, lets admission decide, and sends raftd the result. */
#pragma once

#include "daemons/deployd/admission/admission.h"

struct deployd;

/* What admission has decided, for deploy_cause.finish. */
struct deploy_result {
	struct deployd *deployd;
	struct jaco_call *call;
	const struct api_facts *facts;
	const struct deploy_cause *cause;
	const struct wire_applied *plan;
	enum admission_outcome outcome;
	struct draft *txn;
};

/* Apply the files of @req and reply to @call.  Errors: those of deploy.apply. */
int deploy_run(struct deployd *deployd, struct jaco_call *call, const struct wire_apply *req,
	       const struct deploy_cause *cause, struct jaco_err *err);
