/* SPDX-License-Identifier: Apache-2.0
 *
 * copy_follow.h - the copy's side of a copy (copy.h): requests the passes, and stores and reports
 * what the copy has. */
#pragma once

#include "daemons/runtimed/standby/driver.h"

/* The steps follow, seal and end of driver.h.  The second returns true once the files are ready,
 * and leaves report.sealed to its caller. */
void copy_follow_step(struct standby *standby);
bool copy_follow_seal(struct standby *standby);
void copy_follow_end(struct standby *standby);

/* Stream the description of the copy, until the caller disconnects.  Errors: UNAVAILABLE. */
int copy_follow_describe(struct standby *standby, struct jaco_call *call,
			 const struct wire_standby_pass *req, struct jaco_err *err);
