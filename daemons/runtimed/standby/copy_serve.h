/* SPDX-License-Identifier: Apache-2.0
 *
 * copy_serve.h - the original's side of a copy (copy.h): sends a pass when the other node calls.
 *
 * A pass is committed only if it shows the state of one moment: nothing changed between two walks,
 * or the writers were frozen or stopped during the last walk and no file changed meanwhile. */
#pragma once

#include "daemons/runtimed/standby/driver.h"

/* Begin a pass; the stream ends with it.  Errors, also of the stream: CONFLICT - the session cannot
 * continue, so start a new one; PATH_NOT_FOUND - a volume is missing; UNAVAILABLE - try again. */
int copy_serve_open(struct standby *standby, struct jaco_call *call,
		    const struct wire_standby_pass *req, struct jaco_err *err);

void copy_serve_step(struct standby *standby);
void copy_serve_end(struct standby *standby);
