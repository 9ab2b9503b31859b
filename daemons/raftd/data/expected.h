/* SPDX-License-Identifier: Apache-2.0
 *
 * expected.h - changes the record of a deployment's copies (libjaco/rules/copies.h) when a person
 * replaces, gives up or deletes data. */
#pragma once

#include "daemons/raftd/request/api_facts.h"
#include "daemons/raftd/store/draft.h"

/* All are engine names or paths. */
struct expected_switch {
	struct wire_strs places;   /* that the deployment uses from now on */
	struct wire_strs replaced; /* that neither it nor a rollback will use again */
	const char *node;          /* has @places; NULL: they stay where they are */
	bool leaves_rest; /* their users give up their other data, unless it has a backup */
};

/* Record @change for the new record @deployment; only once in a transaction.  The parts with those
 * places no longer offer the backups of deleted volumes.  Errors: NODE_NOT_FOUND. */
int expected_switch(struct draft *txn, const struct api_facts *facts,
		    const struct wire_deployment *deployment, const struct expected_switch *change,
		    struct jaco_err *err);

/* The volumes of @deployment are deleted: it may start empty, and their backups are offered. */
void expected_delete_volumes(struct draft *txn, const struct api_facts *facts,
			     const char *deployment);

/* Give up the missing data of the service, volume or directory @name.
 * Errors: PATH_NOT_FOUND - none of it is missing. */
int expected_start_empty(struct draft *txn, const struct api_facts *facts,
			 const struct wire_deployment *deployment, const char *name,
			 struct jaco_err *err);
