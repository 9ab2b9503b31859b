/* SPDX-License-Identifier: Apache-2.0
 *
 * actors.h - does in a future what the scheduler expects of deployd and the nodes.  They take no
 * time, and nothing fails that works now. */
#pragma once

#include "daemons/schedd/forecast/future.h"

/* Each working node starts and stops its containers, as far as their dependencies allow. */
void actors_run_containers(struct future *future);

/* Record the promotion that standby_plan() has requested. */
void actors_submit(struct future *future, const struct wire_operation_submit *request);

/* Switch the data of each promotion or move that only waits for working nodes. */
void actors_run_operations(struct future *future);
