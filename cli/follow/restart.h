/* SPDX-License-Identifier: Apache-2.0
 *
 * restart.h - waiting for the end of a restart. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/wire/wire.h"

/* How far a restart is.  Borrowed from the view. */
struct restart_progress {
	bool is_known;                   /* the view has it already */
	bool is_gone;                    /* the deployment was deleted */
	size_t n_left;                   /* wanted replicas that are not new yet */
	const struct wire_replica *next; /* one that is not; NULL: there is no record of any */
	const struct wire_replica *kept; /* its new container failed while a release is paused */
	const struct wire_rollout *stopped; /* the rollout was given up; NULL: it goes on */
};

/* Pure.  @revision: of the store, when the restart of @what was committed. */
struct restart_progress restart_look(const struct jaco_view *view,
				     const struct wire_deployment_ref *what, uint64_t revision);

/* Say which replicas are new until all are.  Errors: TIMEOUT; HEALTH_GATE_FAILED or another code of
 * the rollout; DEPLOYMENT_NOT_FOUND - it was deleted meanwhile; UNAVAILABLE. */
int restart_wait(struct cli *cli, const struct wire_deployment_ref *what, uint64_t revision,
		 int64_t timeout_ms, struct jaco_err *err);
