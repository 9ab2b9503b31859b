/* SPDX-License-Identifier: Apache-2.0
 *
 * sizes.h - answers volume.sizes.  The engine measures the volumes on request, and then a copier
 * the directories that replicas use.  All callers that wait share one measurement. */
#pragma once

struct jaco_err;
struct runtimed;

/* End the measurement, if there is one, and its calls; they fail unless @why is NULL. */
void sizes_end(struct runtimed *rt, const struct jaco_err *why);
