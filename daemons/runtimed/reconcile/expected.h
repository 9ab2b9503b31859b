/* SPDX-License-Identifier: Apache-2.0
 *
 * expected.h - looks for the data that a replica has used before its container starts, since the
 * engine would create an empty volume or directory in its place.  rules/copies.h decides. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Tell the plan whether @slot, which must have a service, still has to find its data. */
void expected_add_facts(struct slot *slot, struct plan_facts *facts);

/* The step PLAN_FIND_DATA. */
void expected_find(struct slot *slot);

/* True if @path is certainly missing on this node. */
bool expected_is_absent(const char *path);
