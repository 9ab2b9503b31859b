/* SPDX-License-Identifier: Apache-2.0
 *
 * logging.h - decides when MariaDB and MySQL get the binary log, for point_in_time or a standby.
 *
 * That restarts them, so it begins only with the apply of a user.  Other releases keep it. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Before the files are resolved. */
void logging_allow(struct apply *apply);

/* After that: true if it would be of no use, and the files must be resolved again without it. */
bool logging_withdraw(struct apply *apply);

/* At last.  Errors: UNAVAILABLE - the files ask for it, and a member cannot do it. */
int logging_settle(struct apply *apply, struct jaco_err *err);

/* State the price for each database that runs without it so far. */
void logging_warn(struct apply *apply);
