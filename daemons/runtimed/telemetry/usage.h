/* SPDX-License-Identifier: Apache-2.0
 *
 * usage.h - reports the CPU and memory usage of the containers and the node as metrics.
 *
 * A metrics request samples the containers one at a time, and the next request returns the results.
 * So nothing is sampled unless the metrics are read. */
#pragma once

struct jaco_buf;
struct runtimed;

/* Append the last samples, and start a new round. */
void usage_render(struct runtimed *rt, struct jaco_buf *out);
void usage_fini(struct runtimed *rt);

/* Busy seconds of all processors since boot, from proc_stat(5); 0: not known. */
double usage_read_busy(void);
