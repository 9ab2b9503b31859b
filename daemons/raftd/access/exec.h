/* SPDX-License-Identifier: Apache-2.0
 *
 * exec.h - authorizes and audits commands that run in a container. */
#pragma once

#include "daemons/raftd/request/api.h"

/* Check that @call may run a command in @service, as it is in @revision.
 * Errors: PERMISSION_DENIED, INTERNAL. */
int exec_check_service(struct raftd *raftd, struct jaco_call *call, const char *deployment,
		       const char *service, uint64_t revision, struct jaco_err *err);

/* Authorize the exec request, write it to the audit log, then call @then.
 *
 * A command has all the rights of its container, so a container with access outside its deployment
 * requires the right to deploy such a service.  Arguments are not logged: they may hold a password.
 *
 * Without quorum, the request proceeds unaudited if both caller and container are on this node.
 *
 * Errors: PERMISSION_DENIED, REPLICA_NOT_FOUND, and those of a write. */
int exec_admit(struct raftd *raftd, struct jaco_call *call, const struct wire_exec_open *open,
	       api_committed_fn *then, struct jaco_err *err);

/* Is a `jaco run` that was admitted for the service and revision of @query open on this node?  The
 * node needs its secrets for that long, although it has no replica. */
bool exec_is_running_here(const struct raftd *raftd, const struct wire_secrets_query *query);
