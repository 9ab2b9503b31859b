/* SPDX-License-Identifier: Apache-2.0
 *
 * report_rollback.h - describes a failed rollout and the ways back, by rules/way_back.h. */
#pragma once

#include "libjaco/daemon/view.h"

/* The command that rolls @deployment back.  It names its target, so a repetition changes nothing.
 * NULL: there is no revision to return to, that one has failed, or nothing can return. */
const char *jaco_report_rollback(const struct jaco_view *view,
				 const struct wire_deployment *deployment,
				 struct jaco_arena *arena);

/* "`COMMAND`, which ..." for each way back to @revision; NULL where there is none. */
struct jaco_report_ways {
	const char *plain, *with_data;
};

struct jaco_report_ways jaco_report_ways(const struct jaco_view *view,
					 const struct wire_deployment *deployment,
					 uint64_t revision, struct jaco_arena *arena);

/* "gives up the writes since 2027-01-05 04:15:17 UTC, 18m before the release" */
const char *jaco_report_loss(uint64_t since_ms, uint64_t release_ms, struct jaco_arena *arena);

/* What the automatic rollback in force has taken back and kept, each part after "; ". */
const char *jaco_report_undone(const struct jaco_view *view,
			       const struct wire_deployment *deployment, struct jaco_arena *arena);

/* Is the rollout paused for a person's choice, since the data may no longer fit the old release? */
bool jaco_report_needs_choice(const struct wire_deployment *deployment,
			      const struct wire_rollout *rollout);

/* Describe a rollout that did not complete, and why.  @out_remedy gets the remedy. */
const char *jaco_report_rollout(const struct jaco_view *view,
				const struct wire_deployment *deployment,
				const struct wire_rollout *rollout, const char **out_remedy,
				struct jaco_arena *arena);

/* The revision to which the ways back lead; 0: none.  After a rollback onto migrated data, that is
 * its own target, and only the way with the data is left. */
uint64_t jaco_report_find_target(const struct jaco_view *view,
				 const struct wire_deployment *deployment);

/* Was the revision that has failed and was taken back itself a rollback, to way_back.revision? */
bool jaco_report_has_failed_rollback(const struct wire_deployment *deployment);

/* Is older code no way out?  A rollback has failed, or has returned code that once worked to data
 * that may have been migrated since. */
bool jaco_report_is_stranded(const struct jaco_view *view,
			     const struct wire_deployment *deployment);
