/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback_data.h - serves deploy.rollback_data: returns code and data to an earlier revision.
 *
 * It submits a group of operations, one for each part.  They fill new volumes while the services
 * run, and then wait in phase hold.  schedd stops the deployment (jaco_operation_stops()), the
 * revision is applied, each operation switches as usual, and the deployment starts again.  So
 * neither release ever runs on the data of the other, and until the revision, a failure changes
 * nothing. */
#pragma once

#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/api_facts.h"

/* Serve operation.switch for @operation, which has a group and is in phase hold.  A refusal of the
 * revision is returned without a reply, and the caller fails the operation. */
int rollback_data_apply(struct deployd *deployd, const struct api_facts *facts,
			struct jaco_call *call, const struct wire_operation_ref *req,
			const struct wire_operation *operation, struct jaco_err *err);
