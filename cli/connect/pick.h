/* SPDX-License-Identifier: Apache-2.0
 *
 * pick.h - resolves DEPLOYMENT/SERVICE, DEPLOYMENT/SERVICE/REPLICA or REPLICA to one container.
 * REPLICA is a full name or, after its service, a number. */
#pragma once

#include "cli/command/cli.h"

/* Prefer a healthy replica, then a running one; with @may_be_down, fall back to any replica.
 *
 * Errors: REPLICA_NOT_FOUND, DEPLOYMENT_NOT_FOUND, UNKNOWN_SERVICE; UNAVAILABLE - no replica is
 * running, with the reason; and any error of a call to the cluster. */
int pick_container(struct cli *cli, const char *ref, bool may_be_down, struct wire_replica_row *out,
		   struct jaco_err *err);

/* Set the target of @open for `jaco run`: a replica as above, or else the service itself, if it is
 * stopped, asleep or scaled to 0.  Errors: as above, and those of jaco_oneoff_place(). */
int pick_for_run(struct cli *cli, const char *ref, struct wire_exec_open *open,
		 struct jaco_err *err);
