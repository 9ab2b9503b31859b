/* SPDX-License-Identifier: Apache-2.0
 *
 * restore_database.h - jaco backup restore --database: restores one database while its server runs,
 * or downloads it. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/wire/wire.h"

int restore_database_run(struct cli *cli, struct jaco_err *err);

/* After the switch of @operation, print how to return to each copy of its database, and how to
 * delete it.  This also prints with -q, since nothing else lists them. */
void restore_database_explain_copies(struct cli *cli, const struct wire_operation *operation);
