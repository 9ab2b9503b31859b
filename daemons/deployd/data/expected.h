/* SPDX-License-Identifier: Apache-2.0
 *
 * expected.h - changes the record of a deployment's copies (libjaco/rules/copies.h) when a person
 * replaces, gives up or deletes data. */
#pragma once

#include "daemons/deployd/data/switch.h"
#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"

/* Record @change for the new record @deployment; only once in a transaction.  The parts with those
 * places no longer offer the backups of deleted volumes.  Errors: NODE_NOT_FOUND. */
int expected_switch(struct draft *txn, const struct api_facts *facts,
		    const struct wire_deployment *deployment, const struct jaco_switch *change,
		    struct jaco_err *err);

/* The volumes of @deployment are deleted: it may start empty, and their backups are offered. */
void expected_delete_volumes(struct draft *txn, const struct api_facts *facts,
			     const char *deployment);

/* Give up the missing data of the service, volume or directory @name.
 * Errors: PATH_NOT_FOUND - none of it is missing. */
int expected_start_empty(struct draft *txn, const struct api_facts *facts,
			 const struct wire_deployment *deployment, const char *name,
			 struct jaco_err *err);

/* The node on which @deployment, which may be deleted, has written to @place; or NULL. */
const char *expected_find_node(const struct jaco_view *view, const char *deployment,
			       const char *place);
