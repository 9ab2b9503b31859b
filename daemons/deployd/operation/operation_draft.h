/* SPDX-License-Identifier: Apache-2.0
 *
 * operation_draft.h - checks the request for an operation on data, and builds its record. */
#pragma once

#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/api_facts.h"

/* Fill @out for operation @id on @deployment.  Its texts may be borrowed from @facts.
 * @out_questions gets the consequences that the user must accept, and @out_warnings the others.
 * Errors: VALIDATION_FAILED, PATH_NOT_FOUND, NODE_NOT_FOUND, PERMISSION_DENIED, CONFLICT. */
int operation_draft(const struct api_facts *facts, struct jaco_call *call,
		    const struct wire_operation_submit *req,
		    const struct wire_deployment *deployment, uint64_t id,
		    struct wire_operation *out, struct wire_strs *out_questions,
		    struct wire_strs *out_warnings, struct jaco_err *err);

/* Set @operation->guests.  Errors: those of switch_list_guests(); CONFLICT - an earlier operation
 * of their deployments has the same data. */
int operation_draft_guests(const struct api_facts *facts, const struct jaco_call *call,
			   const struct wire_deployment *deployment,
			   struct wire_operation *operation, struct jaco_err *err);
