/* SPDX-License-Identifier: Apache-2.0
 *
 * promotion.h - decides whether a standby may take over, and what that loses. */
#pragma once

#include "daemons/raftd/request/api.h"

/* Complete @operation, whose part and abandons are the user's, from the standby of that service.
 * @out_question gets the loss that the user must accept, or NULL.  Errors: UNKNOWN_SERVICE,
 * PATH_NOT_FOUND - it has no standby; CONFLICT, UNAVAILABLE - that cannot take over now. */
int promotion_draft(struct raftd *raftd, struct jaco_arena *arena,
		    const struct wire_deployment *deployment, struct wire_operation *operation,
		    const char **out_question, struct jaco_err *err);

/* Reserve the standby for @operation.  The transaction fails if its record changes first. */
int promotion_claim(struct draft *txn, const struct wire_operation *operation,
		    struct jaco_err *err);

/* For the switch: delete the record.  Errors: CONFLICT - the service's data has changed. */
int promotion_finish(struct draft *txn, const struct wire_deployment *deployment,
		     const struct wire_operation *operation, struct jaco_err *err);

/* A question for the user if a standby has the data that @restore is to bring back; else NULL. */
const char *promotion_describe_instead(struct raftd *raftd, struct jaco_arena *arena,
				       const struct wire_deployment *deployment,
				       const struct wire_operation *restore);

/* Does @service have a complete standby on an active node, so that a drain can move it? */
bool promotion_is_possible(struct raftd *raftd, struct jaco_arena *arena,
			   const struct wire_deployment *deployment,
			   const struct wire_service *service);
