/* SPDX-License-Identifier: Apache-2.0
 *
 * build.h - computes the contents of the nftables table from the cluster's state.
 *
 * Pure. */
#pragma once

#include "daemons/fwd-nft/rules/ruleset.h"

/* Fill the empty @ruleset from @input.  @at_least is the loaded ruleset, or NULL.  Its declared set
 * sizes are kept while they suffice, so that adding a subnet does not replace the table.
 * Errors: LIMIT_EXCEEDED - more subnets or prefix lengths than ruleset.h allows;
 * VALIDATION_FAILED - two subnets overlap, a host bit is set, or a bridge name is unusable. */
int build_ruleset(struct ruleset *ruleset, const struct ruleset_input *input,
		  const struct ruleset *at_least, struct jaco_err *err);
