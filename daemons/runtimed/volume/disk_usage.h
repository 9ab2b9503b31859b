/* SPDX-License-Identifier: Apache-2.0
 *
 * disk_usage.h - answers node.disk with the engine's account of its disk, and the sizes of logs.
 * Callers share one measurement. */
#pragma once

struct jaco_err;
struct runtimed;

/* End the measurement, and fail its calls. */
void disk_usage_end(struct runtimed *rt, const struct jaco_err *why);
