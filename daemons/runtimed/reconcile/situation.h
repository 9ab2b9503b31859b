/* SPDX-License-Identifier: Apache-2.0
 *
 * situation.h - gathers what plan_next() needs to know about a replica. */
#pragma once

#include "daemons/runtimed/prepare/gate.h"
#include "daemons/runtimed/slot/slot.h"

/* A cluster that neither lists this node nor has removed it says nothing about its containers. */
bool situation_is_sure(const struct runtimed *rt);

/* @f->unmet may point to @unmet afterwards. */
void situation_gather(struct slot *slot, const struct gate_state *gate, int64_t now, char *unmet,
		      size_t unmet_bytes, struct plan_facts *f);
