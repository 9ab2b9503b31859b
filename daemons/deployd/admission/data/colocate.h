/* SPDX-License-Identifier: Apache-2.0
 *
 * colocate.h - keeps an apply from separating a service from data: it takes anonymous volumes over,
 * and finds the services that must change their node.  libjaco/rules/sites.h decides where to. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Read @apply->copies, for the revision in force. */
void colocate_read(struct apply *apply);

/* The copy of the anonymous volume that the only replica of @service has at @target, whether or not
 * it has files; place NULL if there is none. */
struct wire_copy colocate_find_anonymous(const struct apply *apply, const char *service,
					 const char *target);

/* Add to @apply->req the anonymous volumes that new named volumes are mounted over. */
void colocate_adopt(struct apply *apply);

/* What keeps the replicas of @record on one node of several, as a part of a sentence; or NULL.
 * @record is a service of @copies->deployment, whose files are @manifest. */
const char *colocate_describe_tie(const struct jaco_copies *copies,
				  const struct jaco_manifest *manifest,
				  const struct wire_service *record);

/* Sets @apply->moves, and turns @apply->copies to the new revision.
 * Errors: CONFLICT - a service would need data from two nodes. */
int colocate_decide(struct apply *apply, struct jaco_err *err);
