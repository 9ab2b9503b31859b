/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback.h - carries out rules/rollback.h: returns the values that were set, and keeps those
 * passwords and databases of the revision in force that cannot go back. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* The earliest revision since which only values were set. */
uint64_t rollback_find_values_of(const struct apply *apply);

/* Change @apply->files, which are still those of the target, and @apply->env.  Fill
 * @apply->rollback and the answer.
 *
 * @then   a copy of the target's compose document, with its real values
 * @table  the target's variables
 * @uses   the table that says where the target uses them
 *
 * Errors: VALIDATION_FAILED - an automatic rollback would change nothing. */
int rollback_decide(struct apply *apply, struct jaco_yaml_node *then,
		    const struct wire_variables *table, const struct wire_variables *uses,
		    struct jaco_err *err);

/* Is the scalar at @path one of the revision in force? */
bool rollback_keeps_path(const struct apply *apply, const char *path);

/* Check that each service but the kept databases gets the target's image.  Before a rollback with
 * data, check too that a node has it.  Errors: CONFLICT, IMAGE_PULL_FAILED. */
int rollback_check_images(const struct apply *apply, struct jaco_err *err);

/* Make @txn fail if a database that may go back starts its new version meanwhile. */
void rollback_put(const struct apply *apply, struct draft *txn);
