/* SPDX-License-Identifier: Apache-2.0
 *
 * volume_switch.h - makes the revision that switches a deployment to other volumes. */
#pragma once

#include "daemons/raftd/request/api_facts.h"
#include "daemons/raftd/store/draft.h"

struct volume_switch {
	const char *deployment;
	struct wire_dict volumes;     /* name in the compose file -> name in the engine */
	struct wire_strs directories; /* paths that were moved to @node */
	const char *node;             /* has them, and their services move there; NULL: they stay */
	bool leaves_rest;             /* they go there without the rest of their data */
	struct wire_strs rewound;     /* the services that get older data */
	const char *who;              /* identity, for the history and the audit log */
	const char *why;              /* message of the new revision, such as "backup restore" */
};

/* Add to @txn the switch of a deployment to other volumes: their records, and a new revision with
 * the same files.  The services that mount them are replaced; all else stays, also `jaco stop` and
 * the target of a rollback.  A failed health gate does not switch back: call this again for that.
 *
 * The transaction fails with a conflict if the deployment changes first.  It gets an audit record
 * unless the caller sets one.  The caller checks that @change->who may use these volumes, and must
 * not write the deployment's record in the same transaction.  A switch that is already in effect
 * is valid; without volumes, it does nothing.
 *
 * @out_revision  the deployment's revision after the commit; may be NULL
 *
 * Errors: DEPLOYMENT_NOT_FOUND; VALIDATION_FAILED - no such volume, or an invalid engine name;
 * UNAVAILABLE - a member's version is too old. */
int volume_switch(struct draft *txn, const struct api_facts *facts,
		  const struct volume_switch *change, uint64_t *out_revision, struct jaco_err *err);

/* Add to @txn the protection that is due for @deployment (admission/cover.h).  If that changes
 * anything, it is a revision like that of a switch, but no container is replaced. */
int volume_switch_cover(struct draft *txn, const struct api_facts *facts, const char *deployment,
			struct jaco_err *err);
