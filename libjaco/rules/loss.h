/* SPDX-License-Identifier: Apache-2.0
 *
 * loss.h - decides whether a cluster survives the loss of nodes.  Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define JACO_LOSS_STANDBYS_MAX 256 /* whose primary or copy is on one node, as in obs_standbys */

/* The number of voters that a cluster of @n_members aims for. */
static inline size_t jaco_loss_count_voters(size_t n_members)
{
	size_t odd = n_members == 0 ? 1 : n_members - 1 + n_members % 2;

	return odd > 7 ? 7 : odd;
}

static inline bool jaco_loss_has_majority(size_t n_voters, size_t n_gone)
{
	return n_gone == 0 || n_gone * 2 < n_voters;
}

/* Can the loss of one other node stop a service with a standby, among @n_members healthy ones? */
static inline bool jaco_loss_can_fence(size_t n_members)
{
	return n_members > 1 && !jaco_loss_has_majority(jaco_loss_count_voters(n_members), 1);
}
