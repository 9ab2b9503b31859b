/* SPDX-License-Identifier: Apache-2.0
 *
 * rights.h - decides, by the rows of rights.def, which requests a token may send. */
#pragma once

#include "daemons/raftd/raftd.h"

/* jaco_server.admit.  Errors: PERMISSION_DENIED; VALIDATION_FAILED - daemon.call carries a request
 * that cannot be decoded. */
int rights_admit(void *ctx, struct jaco_call *call, const struct jaco_method *method,
		 const void *req, struct jaco_err *err);

/* Set the fields of @req that tell another daemon the deployments of @call.  Returns a copy in the
 * call's arena, or @req itself if no field is set. */
const void *rights_fill(const struct jaco_call *call, const struct jaco_desc *desc,
			const void *req);
