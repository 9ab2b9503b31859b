/* SPDX-License-Identifier: Apache-2.0
 *
 * loss.c - goes through the consequences of a lost node in this order:
 *
 * 1. A service on another node keeps running, unless it is fenced and the majority is gone.
 * 2. Without a majority, nothing replaces a service of the lost node.
 * 3. A standby that may take over does so, automatically or when the user promotes it.
 * 4. Otherwise placement decides. */
#include "libjaco/rules/loss.h"

static struct jaco_loss loss_of_primary(struct jaco_takeover_facts standby)
{
	struct jaco_takeover takeover;

	standby.primary = JACO_TAKEOVER_UNREACHABLE;
	takeover = jaco_takeover_decide(&standby);
	if (takeover.refusal)
		return (struct jaco_loss){.outcome = JACO_LOSS_PLACEMENT};
	return (struct jaco_loss){.outcome = takeover.wait_ms == JACO_TAKEOVER_NEVER
						     ? JACO_LOSS_PROMOTION
						     : JACO_LOSS_TAKEOVER,
				  .loses = takeover.loses,
				  .copied = takeover.copied};
}

struct jaco_loss jaco_loss_decide(const struct jaco_loss_facts *facts)
{
	bool has_majority = facts->n_voters_gone == 0 || facts->n_voters_gone * 2 < facts->n_voters;

	if (facts->is_elsewhere)
		return (struct jaco_loss){.outcome = facts->is_fenced && !has_majority
							     ? JACO_LOSS_FENCED
							     : JACO_LOSS_NOTHING};
	if (!has_majority)
		return (struct jaco_loss){.outcome = JACO_LOSS_NO_MAJORITY};
	return facts->standby ? loss_of_primary(*facts->standby)
			      : (struct jaco_loss){.outcome = JACO_LOSS_PLACEMENT};
}

bool jaco_loss_can_fence(size_t n_members)
{
	struct jaco_loss_facts facts = {.n_voters = jaco_loss_count_voters(n_members),
					.n_voters_gone = 1,
					.is_elsewhere = true,
					.is_fenced = true};

	return n_members > 1 && jaco_loss_decide(&facts).outcome == JACO_LOSS_FENCED;
}
