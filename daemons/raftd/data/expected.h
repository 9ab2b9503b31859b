/* SPDX-License-Identifier: Apache-2.0
 *
 * expected.h - ends the wait for expected data (libjaco/rules/expected.h) when a person replaces,
 * gives up or deletes it. */
#pragma once

#include "daemons/raftd/request/api.h"

/* Accept whatever is now in @names, which are engine names or paths that @deployment uses.  The
 * parts that contain them no longer wait, and no longer offer the backups of deleted volumes.
 * Errors: INTERNAL. */
int expected_accept(struct draft *txn, const struct wire_deployment *deployment,
		    const struct wire_strs *names, struct jaco_err *err);

/* As expected_accept(), for directories that are now on @host.  They are expected there at once:
 * no node lists directories, and the service may not run for a long time.
 * Errors: NODE_NOT_FOUND, INTERNAL. */
int expected_accept_on(struct draft *txn, const struct wire_deployment *deployment,
		       const struct wire_strs *paths, const char *host, struct jaco_err *err);

/* The volumes of @deployment are deleted: it may start empty, and their backups are offered.
 * Errors: INTERNAL. */
int expected_delete_volumes(struct draft *txn, const char *deployment, struct jaco_err *err);
