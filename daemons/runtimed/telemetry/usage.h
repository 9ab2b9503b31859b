/* SPDX-License-Identifier: Apache-2.0
 *
 * usage.h - reports the CPU and memory usage of the containers and the node as metrics.
 *
 * A metrics request reads the cgroups of the containers.  Where that fails, it queries the engine
 * for one container at a time, which may take a second each; later requests return those results.
 * So nothing is sampled unless the metrics are read. */
#pragma once

struct jaco_buf;
struct runtimed;

/* Sample the containers, and append the results so far. */
void usage_render(struct runtimed *rt, struct jaco_buf *out);

/* Busy seconds of all processors since boot, from proc_stat(5); 0: not known. */
double usage_read_busy(void);
