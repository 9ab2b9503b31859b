/* SPDX-License-Identifier: Apache-2.0
 *
 * logs.h - streams the logs of this node's containers to clients. */
#pragma once

struct jaco_err;
struct runtimed;

/* End all log streams with the error @why. */
void logs_stop_all(struct runtimed *rt, const struct jaco_err *why);
