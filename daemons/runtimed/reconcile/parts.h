/* SPDX-License-Identifier: Apache-2.0
 *
 * parts.h - calls one function of each part (slot/part.h), in the order of slot/parts.def. */
#pragma once

#include "daemons/runtimed/slot/state.h"

void parts_open(struct runtimed *rt);
void parts_check(struct slot *slot);
int64_t parts_visit(struct slot *slot, int64_t now_ms); /* returns the earliest time */
void parts_sweep(struct runtimed *rt, struct pass *pass);
void parts_release(struct runtimed *rt);
void parts_stop(struct runtimed *rt, const struct jaco_err *why);
void parts_close(struct runtimed *rt);
