/* SPDX-License-Identifier: Apache-2.0
 *
 * member_plan.c - additions, then promotions, removals, the leader's own leave, and demotions
 * last. */
#include "daemons/raftd/member/member_plan.h"

#include "libjaco/rules/loss.h"

bool member_is_settled(const struct member_fact *facts, size_t n)
{
	size_t n_wanted = 0, n_voters = 0;

	for (size_t i = 0; i < n; i++) {
		if (facts[i].is_wanted != facts[i].is_in)
			return false;
		n_wanted += facts[i].is_wanted;
		n_voters += facts[i].is_wanted && facts[i].is_voter;
	}
	return n_voters == jaco_loss_count_voters(n_wanted);
}

/* The first by name that may become a voter, or NULL.  With an even number of voters each of two
 * halves can stop the cluster, so an odd number grows only when two are ready. */
static const struct member_fact *to_promote(const struct member_fact *facts, size_t n,
					    size_t n_voters)
{
	const struct member_fact *first = NULL;
	size_t n_ready = 0;

	for (size_t i = 0; i < n; i++) {
		if (!facts[i].is_wanted || !facts[i].is_in || facts[i].is_voter ||
		    !facts[i].is_caught_up || !facts[i].is_reachable)
			continue;
		if (n_ready++ == 0)
			first = &facts[i];
	}
	return n_ready >= 1 + n_voters % 2 ? first : NULL;
}

/* The last by name, never the leader. */
static const struct member_fact *to_demote(const struct member_fact *facts, size_t n, uint64_t self)
{
	for (size_t i = n; i > 0; i--)
		if (facts[i - 1].is_wanted && facts[i - 1].is_voter && facts[i - 1].raft_id != self)
			return &facts[i - 1];
	return NULL;
}

static const struct member_fact *heir(const struct member_fact *facts, size_t n, uint64_t self)
{
	for (size_t i = 0; i < n; i++)
		if (facts[i].is_wanted && facts[i].is_voter && facts[i].is_reachable &&
		    facts[i].raft_id != self)
			return &facts[i];
	return NULL;
}

/* Others who go first, the leader last. */
static const struct member_fact *to_remove(const struct member_fact *facts, size_t n, uint64_t self)
{
	const struct member_fact *found = NULL;

	for (size_t i = 0; i < n; i++)
		if (!facts[i].is_wanted && facts[i].is_in &&
		    (!found || found->raft_id == self))
			found = &facts[i];
	return found;
}

enum member_step member_plan(const struct member_fact *facts, size_t n, uint64_t self,
			     uint64_t *out_id)
{
	size_t n_wanted = 0, n_voters = 0, target;
	const struct member_fact *promoted, *gone = to_remove(facts, n, self);
	const struct member_fact *demoted = to_demote(facts, n, self), *next;

	for (size_t i = 0; i < n; i++) {
		n_wanted += facts[i].is_wanted;
		n_voters += facts[i].is_wanted && facts[i].is_voter;
		if (facts[i].is_wanted && !facts[i].is_in) {
			*out_id = facts[i].raft_id;
			return MEMBER_ADD;
		}
	}
	target = jaco_loss_count_voters(n_wanted);
	promoted = to_promote(facts, n, n_voters);
	if (n_voters < target && promoted) {
		*out_id = promoted->raft_id;
		return MEMBER_PROMOTE;
	}
	/* Before a demotion: the one that goes may be dead, and must not be half of a majority. */
	if (gone && gone->raft_id != self && (!gone->is_voter || n_voters > 0)) {
		*out_id = gone->raft_id;
		return MEMBER_REMOVE;
	}
	/* A leader that leaves demotes nobody.  The others may already refuse it, and then need
	 * every remaining voter to elect its successor. */
	if (n_voters > target && demoted && !gone) {
		*out_id = demoted->raft_id;
		return MEMBER_DEMOTE;
	}
	if (!gone || n_voters == 0)
		return MEMBER_NONE;
	next = heir(facts, n, self);
	*out_id = next ? next->raft_id : 0;
	return next ? MEMBER_HAND_OVER : MEMBER_NONE;
}
