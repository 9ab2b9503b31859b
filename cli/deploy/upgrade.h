/* SPDX-License-Identifier: Apache-2.0
 *
 * upgrade.h - asks before an apply converts a database to a new major version, and follows the
 * conversion.  The cluster runs it, so the command may be killed at any moment. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/wire/wire.h"

/* Has the cluster refused an apply or a rollback with @err only because the user must agree? */
bool upgrade_is_question(const struct jaco_err *err);

/* Print what the conversion in the plan @got takes, if it has one. */
void upgrade_say_plan(struct cli *cli, const struct wire_applied *got);

/* Print that, and let the user agree.  Errors: VALIDATION_FAILED - the user has not. */
int upgrade_confirm(struct cli *cli, const struct wire_applied *got, struct jaco_err *err);

/* Follow the conversion that @got has started up to its switch, and set the revision of @got.
 * With @wait_ms < 0, only say that it runs.  Errors: CONTAINER_EXITED - it failed. */
int upgrade_follow(struct cli *cli, struct wire_applied *got, int64_t wait_ms,
		   struct jaco_err *err);

/* Ask the question @err of a rollback, and clear it.  Errors: VALIDATION_FAILED - declined. */
int upgrade_confirm_return(struct cli *cli, struct jaco_err *err);

/* After the rollback @got: say where the data of the newer version is kept. */
void upgrade_say_unused(struct cli *cli, const struct wire_applied *got);
