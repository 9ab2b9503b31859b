/* SPDX-License-Identifier: Apache-2.0
 *
 * promotion.h - starts and ends promotions, as libjaco/rules/takeover.h decides. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"
#include "libjaco/model/manifest/manifest.h"

/* Complete @operation, whose part and abandons are the user's, from the standby of that service.
 * @out_question gets the loss that the user must accept, or NULL.  Errors: UNKNOWN_SERVICE,
 * PATH_NOT_FOUND - it has no standby; CONFLICT, UNAVAILABLE - that cannot take over now. */
int promotion_draft(const struct api_facts *facts, const struct wire_deployment *deployment,
		    struct wire_operation *operation, const char **out_question,
		    struct jaco_err *err);

/* Reserve the standby for @operation.  The transaction fails if its record changes first. */
int promotion_claim(struct draft *txn, const struct api_facts *facts,
		    const struct wire_operation *operation, struct jaco_err *err);

/* For the switch: delete the record.  If nothing was lost, the old primary becomes the standby.
 * Errors: CONFLICT - the service's data has changed. */
int promotion_finish(struct draft *txn, const struct api_facts *facts,
		     const struct wire_deployment *deployment, const struct jaco_manifest *manifest,
		     struct wire_operation *operation, struct jaco_err *err);

/* A question for the user if a standby has the data that @restore is to bring back; else NULL. */
const char *promotion_describe_instead(const struct api_facts *facts,
				       const struct wire_deployment *deployment,
				       const struct wire_operation *restore);

/* Add the standbys that a drain of @host would promote to @out. */
void promotion_list_for_drain(const struct api_facts *facts, const char *host,
			      struct wire_drain_plan *out);
