/* SPDX-License-Identifier: Apache-2.0
 *
 * switch.h - makes other copies of data the current ones, for every deployment that uses them.
 *
 * Each restore, import, move, promotion and undo ends here, and so does an apply that names other
 * volumes.  The files were admitted before, so they are not checked against the cluster again: a
 * takeover must not fail because of a route or a node that is unrelated to the data. */
#pragma once

#include "daemons/deployd/data/ledger.h"
#include "libjaco/rules/switch.h"

/* The services of other deployments that use @places of @owner, each as <deployment>/<service>.
 * Errors: PERMISSION_DENIED - the token of @call does not cover them; CONFLICT - one cannot
 * follow, which does not stop a promotion. */
int switch_list_guests(const struct api_facts *facts, const struct jaco_call *call,
		       const struct wire_deployment *owner, const struct wire_dict *places,
		       bool is_promotion, struct wire_strs *out, struct jaco_err *err);

/* Switch the records, and write the other deployments.  The caller has entered the stored
 * deployment @owner with its current @manifest, and writes that one.
 * Errors: NODE_NOT_FOUND; the files of a deployment do not load. */
int switch_records(struct ledger *ledger, const struct wire_deployment *owner,
		   const struct jaco_manifest *manifest, const struct jaco_switch *change,
		   struct jaco_err *err);

/* @service has older data in the same copies: run the jobs with the schedule @older-data.
 * @deployment is a copy of the stored one, and is written if it has such a job. */
void switch_prepare_for_older(struct draft *txn, const struct api_facts *facts,
			      struct wire_deployment *deployment, const char *service);

/* All of a switch.  @owner is a copy of the stored deployment, and is updated and written.  The
 * transaction fails with a conflict if a deployment changes first.  Errors: as above. */
int switch_put(struct draft *txn, const struct api_facts *facts, struct wire_deployment *owner,
	       const struct jaco_switch *change, struct jaco_err *err);
