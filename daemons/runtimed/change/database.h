/* SPDX-License-Identifier: Apache-2.0
 *
 * database.h - serves database.check: runs recipe/query.sh in the container of a database. */
#pragma once

#include "daemons/runtimed/slot/state.h"

/* Fail all calls in progress with @why. */
void database_stop_all(struct runtimed *rt, const struct jaco_err *why);
