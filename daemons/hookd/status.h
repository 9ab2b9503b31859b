/* SPDX-License-Identifier: Apache-2.0
 *
 * status.h - answers status.report with the report that `jaco status` prints. */
#pragma once

#include "libjaco/daemon/daemon.h"

/* Start to answer @call; @req must live in its arena.  Errors: UNAVAILABLE - no current view. */
int status_answer(struct jaco_daemon *daemon, struct jaco_call *call,
		  const struct wire_status_query *req, struct jaco_err *err);
