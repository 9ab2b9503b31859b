/* SPDX-License-Identifier: Apache-2.0
 *
 * loss.h - decides what the loss of a node costs a service.  Pure. */
#pragma once

#include <stddef.h>

#include "libjaco/rules/takeover.h"

#define JACO_LOSS_STANDBYS_MAX 256 /* whose primary or copy is on one node, as in obs_standbys */

struct jaco_loss_facts {
	size_t n_voters, n_voters_gone; /* gone: the node, and those that are unreachable already */
	bool is_elsewhere;              /* the service runs on another node */
	bool is_fenced;                 /* it runs only while a majority confirms that */
	const struct jaco_takeover_facts *standby; /* of its data; NULL: it has none */
};

enum jaco_loss_outcome {
	JACO_LOSS_NOTHING,     /* it keeps running */
	JACO_LOSS_FENCED,      /* it is stopped, although its node works */
	JACO_LOSS_NO_MAJORITY, /* it is down, and nothing replaces it */
	JACO_LOSS_PLACEMENT,   /* it moves if its data and its placement allow that */
	JACO_LOSS_TAKEOVER,    /* its standby takes over */
	JACO_LOSS_PROMOTION,   /* it is down until the user promotes its standby */
};

struct jaco_loss {
	enum jaco_loss_outcome outcome;
	bool loses;      /* the standby lacks changes: */
	uint64_t copied; /* those after this time; 0: unknown */
};

struct jaco_loss jaco_loss_decide(const struct jaco_loss_facts *facts);

/* Can the loss of one other node stop a service with a standby, among @n_members healthy ones? */
bool jaco_loss_can_fence(size_t n_members);

/* The number of voters that a cluster of @n_members aims for. */
static inline size_t jaco_loss_count_voters(size_t n_members)
{
	size_t odd = n_members == 0 ? 1 : n_members - 1 + n_members % 2;

	return odd > 7 ? 7 : odd;
}
