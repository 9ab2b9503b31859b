/* SPDX-License-Identifier: Apache-2.0
 *
 * primaries.c - a primary can only move to its standby, so relief for one node may take a chain of
 * switches.  Each step takes the shortest chain from the fullest node that has one. */
#include "cli/cluster/primaries.h"

#include "libjaco/base/limits.h"

struct primaries {
	struct primaries_pair *pairs;
	size_t n, max;
	size_t counts[JACO_NODES_MAX];
};

static size_t primaries_node(const struct primaries_pair *pair)
{
	return pair->switches ? pair->standby : pair->primary;
}

/* Move one primary from @from to a node that has fewer than @below. */
static bool primaries_relieve(struct primaries *all, size_t from, size_t below)
{
	struct primaries_pair *via[JACO_NODES_MAX] = {NULL};
	size_t queue[JACO_NODES_MAX] = {from}, n_queued = 1, at = 0;

	for (; at < n_queued && all->counts[queue[at]] >= below; at++)
		for (size_t i = 0; i < all->n; i++) {
			struct primaries_pair *pair = &all->pairs[i];
			size_t to = pair->switches ? pair->primary : pair->standby;

			if (!pair->may_switch || primaries_node(pair) != queue[at] || to == from)
				continue;
			if (!via[to])
				queue[n_queued++] = to;
			else if (!pair->switches || primaries_node(via[to]) != queue[at])
				continue;
			via[to] = pair; /* taking a switch back is better than another one */
		}
	if (at == n_queued)
		return false;
	/* the emptiest node has usually just handed its primaries over */
	for (size_t i = at + 1; at > 0 && i < n_queued; i++)
		if (primaries_node(via[queue[i]]) == from &&
		    via[queue[i]]->switches == via[queue[at]]->switches &&
		    all->counts[queue[i]] < all->counts[queue[at]])
			at = i;
	all->counts[from]--;
	all->counts[queue[at]]++;
	for (struct primaries_pair *pair = via[queue[at]], *next; pair; pair = next) {
		next = via[primaries_node(pair)];
		pair->switches = !pair->switches;
	}
	return true;
}

static bool primaries_step(struct primaries *all)
{
	for (size_t count = all->n; count > all->max; count--)
		for (size_t node = 0; node < JACO_NODES_MAX; node++)
			if (all->counts[node] == count && (primaries_relieve(all, node, all->max) ||
							   primaries_relieve(all, node, count - 1)))
				return true;
	return false;
}

bool primaries_spread(struct primaries_pair *pairs, size_t n, size_t max)
{
	struct primaries all = {.pairs = pairs, .n = n, .max = max};

	for (size_t i = 0; i < n; i++)
		all.counts[primaries_node(&pairs[i])]++;
	while (primaries_step(&all))
		continue;
	for (size_t node = 0; node < JACO_NODES_MAX; node++)
		if (all.counts[node] > max)
			return false;
	return true;
}
