/* SPDX-License-Identifier: Apache-2.0
 *
 * log_export.h - sends the log lines of this node's replicas to otlp_endpoint (otlp_logs).
 *
 * One request is in progress at a time, and only the lines for the next one are read ahead.  The
 * rest stay in the engine's log files, so they survive restarts and outages of the receiver. */
#pragma once

struct jaco_buf;
struct runtimed;

/* Drop lines that were not accepted yet.  The next pass reads them again. */
void log_export_stop(struct runtimed *rt);

/* Why log lines are delayed or dropped; NULL until a problem has lasted for 30 s. */
const struct jaco_err *log_export_problem(const struct runtimed *rt);

void log_export_metrics(const struct runtimed *rt, struct jaco_buf *out);
