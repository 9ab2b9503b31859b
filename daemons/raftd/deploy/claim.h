/* SPDX-License-Identifier: Apache-2.0
 *
 * claim.h - takes the routes and ports of a deployment in the transaction of its apply.
 *
 * The transaction compares each of them, so two applies that race for one port cannot both win. */
#pragma once

#include "daemons/raftd/deploy/apply.h"

/* Write the routes and ports of @revision, and delete those that it no longer has.
 * Errors: internal. */
int claim_ingress(struct draft *txn, const struct apply *apply, uint64_t revision,
		  struct jaco_err *err);
