/* SPDX-License-Identifier: Apache-2.0
 *
 * top_paths.h - sums the nodes' requests by path, and finds the slowest and most failing.  Pure. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/strmap.h"
#include "libjaco/wire/wire.h"

/* Zero it before use. */
struct top_paths {
	struct jaco_arena arena;
	struct jaco_strmap sums; /* by path and route */
	struct wire_dict problems;
};

/* The callback of wire_proxyd_load_paths; @ctx is a struct top_paths. */
void top_paths_on_load(void *ctx, const void *event);

/* Borrows from @paths. */
struct wire_top_paths top_paths_rank(struct top_paths *paths);

/* @paths can then be used again. */
void top_paths_fini(struct top_paths *paths);
