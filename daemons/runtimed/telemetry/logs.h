/* SPDX-License-Identifier: Apache-2.0
 *
 * logs.h - streams the logs of this node's containers to clients. */
#pragma once

struct jaco_err;
struct runtimed;

/* Let the streams that wait for later containers look for them.  Call it in every pass. */
void logs_follow_slots(struct runtimed *rt);

/* End all log streams with the error @why. */
void logs_stop_all(struct runtimed *rt, const struct jaco_err *why);
