/* SPDX-License-Identifier: Apache-2.0
 *
 * takeover.c - decides in three steps.
 *
 * 1. A standby may take over if its node works and its copy is complete.  A broken copy is accepted
 *    only if the primary cannot do its part either.  So is the data of an old primary that has
 *    not caught up, and only from a person.
 * 2. The takeover loses changes if the primary cannot send them and the copy is not synchronous.
 * 3. It is automatic for a drain, and after a fault of the primary's node, if the standby's disk
 *    has room.  If it loses changes, that needs failover: reschedule, a copy within max_loss, and a
 *    primary that is gone and cannot acknowledge more.
 *
 * If the service would not be the same there, a takeover is never automatic.  A person can choose
 * it when the primary cannot do its part, provided that the service can start at all. */
#include "libjaco/rules/takeover.h"

#include "libjaco/base/assert.h"

/* Is the service certain to work on the standby's node? */
static bool takeover_has_place(const struct jaco_takeover_facts *facts)
{
	return !facts->has_gap && !facts->is_local && !facts->is_standby_full;
}

static int64_t takeover_wait_ms(const struct jaco_takeover_facts *facts,
				const struct jaco_takeover *verdict)
{
	/* With only its engine dead, the service may still run and acknowledge changes. */
	bool is_gone = facts->primary && facts->primary != JACO_TAKEOVER_NO_ENGINE;
	bool is_silent = is_gone || facts->has_ended;
	bool is_loss_accepted =
		!verdict->loses || (is_silent && facts->may_lose && !facts->is_behind);
	int64_t after_ms = facts->reschedule_after_ms;

	/* A drain waits for a stuck standby: each attempt would stop the service in vain. */
	if (facts->is_primary_draining && verdict->serves_drain && !is_gone && !facts->is_stuck)
		return 0;
	if (verdict->refusal || !facts->primary || after_ms < 0 || !is_loss_accepted ||
	    !takeover_has_place(facts) || !facts->is_complete)
		return JACO_TAKEOVER_NEVER;
	if (facts->primary == JACO_TAKEOVER_REMOVED)
		return 0;
	/* Its fence runs out meanwhile, so a node that returns until then loses nothing. */
	if (facts->is_primary_down)
		return verdict->loses ? JACO_TAKEOVER_FENCE_MS : 0;
	return is_gone && !verdict->loses && after_ms > JACO_TAKEOVER_MS ? JACO_TAKEOVER_MS
									 : after_ms;
}

/* A failure that follows the service to a second node is not the fault of a node. */
static bool takeover_escapes(const struct jaco_takeover_facts *facts,
			     const struct jaco_takeover *verdict)
{
	bool is_lossless = !verdict->refusal && !verdict->cause && verdict->is_synchronous;
	bool has_better_node = facts->is_standby_active && takeover_has_place(facts);
	bool is_allowed = !facts->has_taken_over && facts->reschedule_after_ms >= 0;

	return facts->is_failing && is_lossless && has_better_node && is_allowed;
}

struct jaco_takeover jaco_takeover_decide(const struct jaco_takeover_facts *facts)
{
	struct jaco_takeover verdict = {.refusal = facts->standby, .cause = facts->primary};

	if (facts->is_detached || facts->lacks_data)
		verdict.cause = JACO_TAKEOVER_NO_DATA;
	if (!verdict.cause && facts->is_forced)
		verdict.cause = JACO_TAKEOVER_FORCED;
	if (!verdict.refusal && !facts->is_complete && !(facts->is_previous && verdict.cause))
		verdict.refusal = JACO_TAKEOVER_INCOMPLETE;
	if (!verdict.refusal && !verdict.cause && facts->is_broken)
		verdict.refusal = JACO_TAKEOVER_BROKEN;
	if (!verdict.refusal && (facts->is_gap_fatal || (facts->has_gap && !verdict.cause)))
		verdict.refusal = JACO_TAKEOVER_UNFIT;
	verdict.is_synchronous = facts->is_synchronous && !facts->is_detached;
	verdict.copied = verdict.is_synchronous ? 0 : facts->copied;
	verdict.loses = verdict.cause && !verdict.is_synchronous;
	verdict.serves_drain = !verdict.refusal && !verdict.loses && facts->is_standby_active &&
			       verdict.cause != JACO_TAKEOVER_NO_DATA && takeover_has_place(facts);
	verdict.escapes = takeover_escapes(facts, &verdict);
	verdict.wait_ms = verdict.escapes ? 0 : takeover_wait_ms(facts, &verdict);
	if (facts->primary == JACO_TAKEOVER_UNREACHABLE && verdict.wait_ms == JACO_TAKEOVER_NEVER)
		verdict.serves_drain = false;
	JACO_ASSERT(verdict.wait_ms == JACO_TAKEOVER_NEVER || !verdict.refusal);
	JACO_ASSERT(verdict.wait_ms == JACO_TAKEOVER_NEVER || !verdict.loses || facts->may_lose);
	return verdict;
}
