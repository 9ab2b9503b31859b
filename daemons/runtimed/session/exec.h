/* SPDX-License-Identifier: Apache-2.0
 *
 * exec.h - serves interactive sessions with the containers of this node. */
#pragma once

struct jaco_err;
struct runtimed;

/* Fail all sessions with @why, and disconnect their commands. */
void exec_stop_all(struct runtimed *rt, const struct jaco_err *why);
