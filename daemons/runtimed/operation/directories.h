/* SPDX-License-Identifier: Apache-2.0
 *
 * directories.h - puts the host directories that an operation has filled in place, or removes them.
 *
 * A directory is filled next to its path, where this node may have older data. */
#pragma once

#include "daemons/runtimed/helper/copier.h"
#include "libjaco/wire/wire.h"

/* Start a copier with a @task of copy/main.c that takes NAME NEW KEPT, such as "place".  It
 * prints a line when it has finished, and may be repeated.  NULL: @record has no directories. */
struct copier *directories_begin(struct runtimed *rt, const struct wire_operation *record,
				 const char *task, const struct copier_ops *ops, void *ctx);
