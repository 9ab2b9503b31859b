/* SPDX-License-Identifier: Apache-2.0
 *
 * operation.h - does this node's share of restores and moves, and publishes the progress.
 *
 * For each record that names this node, it creates the new volumes, has a source (fill.h) fill
 * them, and removes them if the operation fails.  schedd/data/operation.h describes the phases. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* True if @slot must be stopped because it writes to data that an operation holds.  This follows
 * from the record alone, so it survives a restart of any daemon. */
bool operation_blocks(const struct slot *slot);

/* How much longer @slot runs in spite of that, so that a planned switch fails no request. */
int64_t operation_grace_ms(const struct slot *slot);

/* Does @slot mount the old data of @record?  The copies that fill volumes do not count. */
bool operation_is_used_by(const struct wire_operation *record, const struct slot *slot);

/* True while a container on this node may still write to the old data of @record. */
bool operation_has_writers(const struct runtimed *rt, const struct wire_operation *record);
