/* SPDX-License-Identifier: Apache-2.0
 *
 * report_disk.h - divides the used disk space of a node into parts, each with the command that
 * frees it.  Pure over a view.
 *
 * No command removes data in use, or what a rollback, a takeover or an open loss needs. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

extern const char *const jaco_report_disk_prefixes[];

/* @usage is the answer of @node.  Its volumes may include directories, and the first size of each
 * counts.  The result borrows from @usage and @view. */
struct wire_disk_report jaco_report_disk(const struct jaco_view *view, const char *node,
					 const struct wire_disk_usage *usage,
					 struct jaco_arena *arena);
