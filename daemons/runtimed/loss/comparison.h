/* SPDX-License-Identifier: Apache-2.0
 *
 * comparison.h - feeds the digests of the data in use to a jaco-copy that reads the former copy. */
#pragma once

#include "daemons/runtimed/loss/former.h"

/* Its owner zeroes it. */
struct comparison {
	struct runtimed *rt;
	struct copier *copier;
	struct relay_in *digests;
	char node[JACO_HOST_MAX + 1], deployment[JACO_DEPLOYMENT_MAX + 1];
	uint64_t id;
	const struct copier_ops *ops;
	void *ctx;
};

/* After former_check(), with the @node of former_find_successor().  If @ops has on_line, it gets
 * the result (copy/differ.h); otherwise on_output gets the archive.  on_start is not used. */
void comparison_begin(struct comparison *comparison, struct runtimed *rt,
		      const struct wire_operation *takeover, const char *node,
		      const struct copier_ops *ops, void *ctx);

/* No callback follows.  It need not have begun. */
void comparison_end(struct comparison *comparison);
