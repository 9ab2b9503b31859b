/* SPDX-License-Identifier: Apache-2.0
 *
 * original.h - finds a deployment with another --name that would write to a volume or a directory
 * of the one that its jaco.yaml names, or repeat its jobs. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* The name of that one, or NULL.  Stored files have lost it.  @record, of the copy, may be NULL. */
const char *original_find(const struct wire_apply *req, const struct wire_deployment *record);

/* The deployment that @files preview, or else that one; or NULL. */
const char *original_find_any(const struct wire_apply *req, const struct documents *files,
			      const struct wire_deployment *record);

/* The facts must have its revisions.  Errors: CONFLICT, see guard.h. */
int original_check(struct apply *apply, struct jaco_err *err);

/* Decide whether the jobs of apply->after run on their schedules.
 * Errors: UNAVAILABLE - they must not, but a member has a release that would run them. */
int original_decide_jobs(struct apply *apply, struct jaco_err *err);
