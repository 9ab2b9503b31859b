/* SPDX-License-Identifier: Apache-2.0
 *
 * former.h - runs jaco-copy on a former copy (libjaco/rules/former.h), or on its successor. */
#pragma once

#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/slot/state.h"

/* Check that this node has the former copy of @takeover, which may be NULL, and that nothing uses
 * it.  Errors: PATH_NOT_FOUND; CONFLICT; UNAVAILABLE - that will end. */
int former_check(const struct runtimed *rt, const struct wire_operation *takeover,
		 struct jaco_err *err);

/* The reachable node with all the data that has replaced it; or NULL. */
const char *former_find_successor(const struct runtimed *rt, const struct wire_operation *takeover);

/* Run "digests" on the data in use.  This node is that of former_find_successor(). */
struct copier *former_begin_digests(struct runtimed *rt, const struct wire_operation *takeover,
				    const struct copier_ops *ops, void *ctx);

/* After former_check(): run "export", or else "compare". */
struct copier *former_begin_reader(struct runtimed *rt, const struct wire_operation *takeover,
				   bool exports, const struct copier_ops *ops, void *ctx);

/* After former_check(): copy volume @index to the empty volume @target. */
struct copier *former_begin_duplicate(struct runtimed *rt, const struct wire_operation *takeover,
				      size_t index, const char *target,
				      const struct copier_ops *ops, void *ctx);
