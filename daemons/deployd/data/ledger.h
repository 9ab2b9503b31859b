/* SPDX-License-Identifier: Apache-2.0
 *
 * ledger.h - edits the records of data (libjaco/rules/data.h) in one transaction.
 *
 * Open it, enter each deployment that is concerned, change the records, leave each deployment, and
 * close it.  Entering and leaving a deployment also converts its older records (legacy.h). */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"
#include "libjaco/rules/data.h"

struct ledger {
	struct draft *txn;
	const struct api_facts *facts;
	struct jaco_data data; /* working copies of all records; adding one moves them */
	uint64_t epoch;        /* for the switches of this transaction */
};

struct ledger ledger_open(struct draft *txn, const struct api_facts *facts);

/* @deployment is a copy of the stored one, or has only a name.  @manifest is its current one, or
 * NULL. */
void ledger_enter(struct ledger *ledger, struct wire_deployment *deployment,
		  const struct jaco_manifest *manifest);

/* The record that has @place and names @deployment.  If there is none, a new one. */
struct wire_data *ledger_get(struct ledger *ledger, const char *deployment, const char *place);

/* Let @name refer to @record, and to no other. */
void ledger_bind(struct ledger *ledger, struct wire_data *record, struct wire_data_name name);

/* Move the names that @deployment has in @from to @to.  If that is NULL, they are dropped. */
void ledger_transfer(struct ledger *ledger, const char *deployment, struct wire_data *from,
		     struct wire_data *to);

/* Set the ids and the epoch of @deployment, which the caller then writes. */
void ledger_leave(struct ledger *ledger, struct wire_deployment *deployment);

/* Write the records that have changed, and delete those without a name. */
void ledger_close(struct ledger *ledger);

/* The volumes of @deployment are deleted.  Others keep their names for the data that stays. */
void ledger_forget(struct draft *txn, const struct api_facts *facts, const char *deployment);
