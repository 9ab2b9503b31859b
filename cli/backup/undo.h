/* SPDX-License-Identifier: Apache-2.0
 *
 * undo.h - jaco backup restore --undo: returns to the data that a restore, an import or a reset has
 * kept.  That needs no storage. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/wire/wire.h"

/* Undo the last replacement of @ref, and wait up to @ms for its services.  Returns 1 with the
 * record; 0 if @ref has several parts, or is a database whose log must be replayed instead. */
int undo_run(struct cli *cli, const char *ref, int64_t ms, struct wire_operation *out,
	     struct jaco_err *err);
